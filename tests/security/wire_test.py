"""The ports of a secure cluster: what their traffic reveals, and how they handle other kinds of TLS
and handshakes that never end.

    python3 tests/security/wire_test.py PROGRAM

It runs in a network namespace of its own, so that the capture holds only its own traffic. Where
none can be made (that takes CAP_SYS_ADMIN and ip), the capture is skipped.
"""

import contextlib
import os
import pathlib
import resource
import select
import socket
import ssl
import subprocess
import sys
import threading
import unittest

ALONE = ["unshare", "--net", "sh", "-c", 'ip link set lo up && IN_NAMESPACE=1 exec "$@"', "sh"]
if "IN_NAMESPACE" not in os.environ and subprocess.run(
        [*ALONE, "true"], capture_output=True, check=False).returncode == 0:
    os.execvp(ALONE[0], [*ALONE, sys.executable, *sys.argv])

from secure_cluster import DENIED, PATIENCE, SMALL, SecureCase, eventually  # noqa: E402

TEXT = b"the quick brown dog "
ALL_PROTOCOLS, RECEIVE_BUFFER_FORCE = 3, 33  # ETH_P_ALL, SO_RCVBUFFORCE
HALF_OPEN = 4000


@contextlib.contextmanager
def capture():
    """Gives a list that holds all packets of the loopback device afterwards."""
    packets = []
    stopping = threading.Event()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS)) as tap:
        with contextlib.suppress(PermissionError):
            tap.setsockopt(socket.SOL_SOCKET, RECEIVE_BUFFER_FORCE, 256 << 20)
        tap.bind(("lo", 0))
        tap.settimeout(0.02)

        def record():
            while True:
                try:
                    packets.append(tap.recv(1 << 17))
                except TimeoutError:
                    if stopping.is_set():
                        return

        recorder = threading.Thread(target=record)
        recorder.start()
        try:
            yield packets
        finally:
            stopping.set()
            recorder.join()


def client_context(newest=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = newest
    return context


def client_hello():
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        client_context().wrap_bio(ssl.MemoryBIO(), sent).do_handshake()
    return sent.read()


class Wire(SecureCase):
    def connect(self, server="meta-1"):
        host, port = self.cluster.address(server).split(":")
        return socket.create_connection((host, int(port)), timeout=PATIENCE)

    def ask_over_tls_without_a_certificate(self, server):
        """A relay puts TLS on the connections of a client that has no key."""
        machine = self.machine()
        with socket.create_server(("127.0.0.1", 0)) as relay, contextlib.ExitStack() as opened:
            client = machine.serve("ls", "--cluster", f"127.0.0.1:{relay.getsockname()[1]}")
            other_end = {}
            while client.process.poll() is None:
                for ready in select.select([relay, *other_end], [], [], 0.05)[0]:
                    if ready is relay:
                        plain = opened.enter_context(relay.accept()[0])
                        tls = opened.enter_context(
                            client_context().wrap_socket(self.connect(server)))
                        other_end |= {plain: tls, tls: plain}
                    elif came := ready.recv(1 << 16):
                        other_end[ready].sendall(came)
                    else:
                        del other_end[ready]
            self.assertEqual((tls.version(), tls.session.has_ticket), ("TLSv1.3", False))
        return client

    def traffic(self, *options):
        with capture() as packets:
            cluster = self.new_cluster(*SMALL, *options)
            cluster.dogfs("mkdir", "/kennel-of-the-dog")
            for count in (5, 1000, 150_000):
                path = f"/kennel-of-the-dog/{count}"
                cluster.dogfs("put", "-", path, given=TEXT * count)
                self.assertEqual(cluster.dogfs("cat", path), TEXT * count)
            cluster.dogfs("append", "-", "/kennel-of-the-dog/log", given=TEXT * 10)
            cluster.dogfs("cluster", "down")
        self.assertGreater(sum(map(len, packets)), 2 * len(TEXT) * 150_000)
        return b"".join(packets)

    @unittest.skipUnless("IN_NAMESPACE" in os.environ, "no network namespace can be made")
    def test_neither_bytes_nor_names_are_in_the_traffic_as_they_are_in_an_open_cluster(self):
        plain, secure = self.traffic(), self.traffic("--secure")
        for known in (TEXT, b"kennel-of-the-dog"):
            self.assertTrue(known in plain, known)
            self.assertFalse(known in secure, known)

    def test_a_client_without_a_certificate_hears_why_it_is_refused(self):
        client = self.ask_over_tls_without_a_certificate("meta-1")
        self.assertEqual(client.process.returncode, DENIED, client.said())
        self.assertIn("dogfs login", client.said())

    def test_older_versions_of_tls_are_refused(self):
        with self.connect() as plain, self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION"):
            client_context(ssl.TLSVersion.TLSv1_2).wrap_socket(plain)

    def test_thousands_of_half_open_handshakes_leave_a_server_serving_in_bounded_memory(self):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        if most < 3 * HALF_OPEN:
            self.skipTest("the limit on descriptors is too low")
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        pid = (self.cluster.directory / "meta-1/pid").read_text().split()[0]
        process = pathlib.Path("/proc") / pid

        def resident_mib():
            return int((process / "statm").read_text().split()[1]) * resource.getpagesize() >> 20

        before, peak, hello = resident_mib(), 0, client_hello()
        with contextlib.ExitStack() as stalled:
            for number in range(HALF_OPEN):
                connection = stalled.enter_context(self.connect())
                connection.sendall(hello[:20] if number % 2 else hello)
                if number % 100 == 0:
                    connection.recv(1)  # the server has got this far
                    peak = max(peak, resident_mib())
                if number % 1000 == 999:
                    self.cluster.dogfs("mkdir", f"/served-{number}")
        self.assertLess(peak - before, 128)
        eventually(lambda: len(list((process / "fd").iterdir())) < 100, "the server lets go")


if __name__ == "__main__":
    unittest.main()
