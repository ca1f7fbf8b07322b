"""990 stalled requests of one user neither delay another user nor break --memory. Prints the
other user's latencies and the gateway's peak resident memory.

Usage: fairness_test.py PROGRAM [-v] [-k PATTERN]
"""

import base64
import concurrent.futures
import contextlib
import re
import resource
import socket
import statistics
import sys
import time
import unittest

from local_gateway import LocalGateway
from s3_case import S3Case

MIB = 1 << 20
MEMORY = 256 * MIB  # the default of --memory
STALLED = 990
IDLE = 10  # further connections, which reach the limit
ROUNDS = 20
# Far above the noise of a busy machine, and below the 5 s after which any slow client is evicted.
DELAY_MAX = 3.0


class Fairness(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.expect(self.root.ask("PUT", self.bucket + "/large", bytes(32 * MIB),
                                  {"x-amz-acl": "public-read"}), 200)
        self.greedy = self.user_who_may("GetObject", "PutObject")

    def metric(self, name: str) -> int:
        pair = base64.b64encode(f"{self.root.access_key}:{self.root.secret_key}".encode()).decode()
        text = self.root.send("GET", "/-/metrics", headers={"Authorization": "Basic " + pair}).body
        return int(float(re.findall(rf"\n{name} (\S+)", text.decode())[0]))

    def seconds_for(self, method: str, key: str, size: int) -> float:
        begun = time.monotonic()
        self.expect(self.root.ask(method, self.bucket + key, bytes(size)), 200)
        return time.monotonic() - begun

    def measure(self, label: str) -> None:
        small, large, peak = [], [], 0
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for _ in range(ROUNDS):
                small += [self.seconds_for("PUT", "/s", 1000), self.seconds_for("GET", "/s", 0)]
                large += pool.map(self.seconds_for, ["PUT"] * 2, ["/l1", "/l2"], [4 * MIB] * 2)
                peak = max(peak, self.metric("process_resident_memory_bytes"))
                time.sleep(0.3)
        figures = (f"{name} median {statistics.median(times) * 1000:.1f} ms, "
                   f"worst {max(times) * 1000:.0f} ms"
                   for name, times in [("1 kB", small), ("4 MiB", large)])
        print(f"\n{label}: {'; '.join(figures)}; peak RSS {peak // MIB} MiB", file=sys.stderr)
        self.assertLess(max(small + large), DELAY_MAX)
        self.assertLess(peak, MEMORY)

    def stall(self, label: str, text: bytes) -> None:
        with contextlib.ExitStack() as connections:
            for number in range(STALLED + IDLE):
                connection = connections.enter_context(self.root.connect())
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 10)
                connection.sendall(text if number < STALLED else b"")
            time.sleep(1)
            self.measure(label)
        time.sleep(1)

    def upload(self, size: int) -> bytes:
        return self.greedy.head_of("PUT", self.bucket + "/x", {"content-length": str(size)}) + b"x"

    def test_alone(self) -> None:
        self.measure("alone")

    def test_large_uploads(self) -> None:
        self.stall("large uploads that do not send", self.upload(100 * MIB))

    def test_small_uploads(self) -> None:
        self.stall("small uploads that do not send", self.upload(MIB // 2))

    def test_downloads(self) -> None:
        self.stall("downloads that do not read",
                   self.greedy.head_of("GET", self.bucket + "/large", {}))

    def test_anonymous_downloads(self) -> None:
        self.stall("anonymous downloads that do not read",
                   f"GET {self.bucket}/large HTTP/1.1\r\nHost: h\r\n\r\n".encode())

    def test_downloads_with_long_heads(self) -> None:
        headers = {f"header-{i:09}": "x" * 10 for i in range(490)}
        self.stall("downloads with 490 headers",
                   self.greedy.head_of("GET", self.bucket + "/large", {})[:-2] +
                   "".join(f"{name}: {value}\r\n" for name, value in headers.items()).encode() +
                   b"\r\n")

    def test_idle_connections(self) -> None:
        self.stall("idle connections", self.greedy.head_of("HEAD", self.bucket + "/large", {}))

    def test_unfinished_heads(self) -> None:
        self.stall("unfinished heads", b"GET / HTTP/1.1\r\n" + (b"a:" + b"b" * 26 + b"\r\n") * 500)


if __name__ == "__main__":
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    with LocalGateway(sys.argv.pop(1)) as S3Case.gateway:
        unittest.main()
