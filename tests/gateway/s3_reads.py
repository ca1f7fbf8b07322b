"""Reads through a gateway: its cache, its readahead, and a gateway of several threads."""

import base64
import concurrent.futures
import hashlib
import pathlib
import random
import re
import subprocess
import urllib.request

from s3_case import S3Case, wait_until
from s3_signer import PATIENCE, Signer


class Reads(S3Case):
    def metric(self, name, address=None):
        pair = base64.b64encode(":".join(self.key_pair()).encode()).decode()
        request = urllib.request.Request((address or self.gateway.address) + "/-/metrics",
                                         headers={"Authorization": "Basic " + pair})
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            lines = answer.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if re.match(name + r"[ {]", line))

    def store(self, seed, size):
        body = random.Random(seed).randbytes(size)
        self.expect(self.root.ask("PUT", self.bucket + "/k", body), 200)
        return body

    def ranged(self, text):
        return self.ask("GET", "/k", headers={"range": "bytes=" + text}, status=206).body

    def test_a_footer_comes_from_the_cache_until_the_object_is_replaced(self):
        before = self.metric("dogfs_http_cache_hit_bytes_total")
        for seed in (1, 2):
            body = self.store(seed, 3 << 20)
            for _ in range(20):
                self.assertEqual(self.ranged("-5000"), body[-5000:])
        wait_until("the cache has served the footer",
                   lambda: self.metric("dogfs_http_cache_hit_bytes_total") > before)

    def test_ranges_in_order_are_right(self):
        body = self.store(3, 5 << 20)
        got = b"".join(self.ranged(f"{at}-{at + 99_999}") for at in range(0, len(body), 100_000))
        self.assertEqual(got, body)

    def test_tiny_chunks_stay_within_the_memory(self):
        count = 1_500_000
        headers = {"content-encoding": "aws-chunked", "x-amz-decoded-content-length": str(count),
                   "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER"}
        process = self.start_gateway("127.0.0.1:0")
        client = Signer(self.address_of(process), *self.key_pair())
        body = b"1\r\nx\r\n" * count + b"0\r\n\r\n"
        self.expect(client.ask("PUT", self.bucket + "/k", body, headers), 200)
        self.assertEqual(self.ask("GET", "/k").body, b"x" * count)
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+)", status).group(1)), 128 << 10)

    def key_pair(self):
        return self.gateway.key["access_key"], self.gateway.key["secret_key"]

    def address_of(self, process):
        return re.search(r"console on (\S+?:\d+)", process.stderr.readline()).group(1)

    def start_gateway(self, listen, *words):
        key = self.gateway.directory / "gateway" / "root-key.json"
        command = [self.gateway.program, "gateway", "--cluster", self.gateway.directory,
                   "--root-key", key, "--listen", listen, *words]
        process = self.enterContext(subprocess.Popen(command, text=True, stderr=subprocess.PIPE))
        self.addCleanup(process.terminate)
        return process

    def test_threads_share_a_port_and_their_metrics_with_nobody_else(self):
        process = self.start_gateway("127.0.0.1:0", "--threads", "3")
        address = self.address_of(process)
        bodies = [random.Random(i).randbytes((1 << 20) + i * 333_333) for i in range(16)]

        def round_trip(number):
            client = Signer(address, *self.key_pair())
            target = f"{self.bucket}/{number}"
            etag = self.expect(client.ask("PUT", target, bodies[number]), 200).headers["etag"]
            self.assertEqual(etag, f'"{hashlib.md5(bodies[number]).hexdigest()}"')
            self.assertEqual(client.ask("GET", target).body, bodies[number])

        with concurrent.futures.ThreadPoolExecutor(len(bodies)) as pool:
            list(pool.map(round_trip, range(len(bodies))))
        for name, sum_of_all in [("dogfs_http_requests_total", 2 * len(bodies)),
                                 ("dogfs_http_received_bytes_total", sum(map(len, bodies)))]:
            wait_until(f"{name} counts all threads", lambda name=name, wanted=sum_of_all:
                       self.metric(name, "http://" + address) == wanted)
        second = self.start_gateway(address, "--threads", "3")
        self.assertNotEqual(second.wait(PATIENCE), 0)
        self.assertIn("in use", second.stderr.read())
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), 0)

    def test_more_threads_need_more_memory(self):
        process = self.start_gateway("127.0.0.1:0", "--threads", "2", "--memory", "256MiB")
        self.assertEqual(process.wait(PATIENCE), 2)
        self.assertIn("--memory", process.stderr.read())
