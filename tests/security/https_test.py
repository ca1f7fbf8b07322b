"""The certificates of a gateway, from the cluster and from files, and downloads that pause.

Usage: https_test.py PROGRAM [-v] [-k PATTERN]
"""

import base64
import contextlib
import dataclasses
import http.client
import io
import random
import re
import ssl
import subprocess
import time
import unittest
import zipfile

from secure_cluster import SMALL, SecureCase, Server, eventually

# isort: split
from s3_signer import Signer

DAY = 86400
EXPIRY = 'dogfs_certificate_expiry_timestamp_seconds{certificate="https"}'
FILES = ("--tls-cert", "chain.pem", "--tls-key", "key.pem")
AUTHORITY = ("[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\npolicy=any\n"
             "[any]\ncommonName=supplied\n")


def metric(client: Signer, name: str) -> int:
    pair = base64.b64encode(f"{client.access_key}:{client.secret_key}".encode()).decode()
    text = client.send("GET", "/-/metrics", headers={"Authorization": "Basic " + pair}).body
    return int(text.decode().split(f"\n{name} ")[1].split()[0])


def accepts(client: Signer, trust: ssl.SSLContext, name: str = "localhost") -> bool:
    with (contextlib.suppress(ssl.SSLCertVerificationError), client.connect() as connection,
          trust.wrap_socket(connection, server_hostname=name)):
        return True
    return False


class Https(SecureCase):
    OPTIONS = (*SMALL, "--gateway")
    GATEWAY = ("gateway", "--listen", "127.0.0.1:0", "--root-key", "cluster/root-key.json")

    def start(self, trust: ssl.SSLContext, *flags: str) -> tuple[Server, Signer]:
        server = self.cluster.serve(*self.GATEWAY, *flags)
        self.addCleanup(server.kill)
        server.wait_for("console on")
        host = re.findall(r"console on (\S+)", server.said())[0]
        return server, dataclasses.replace(self.cluster.s3(), host=host, tls=trust)

    def authority(self) -> ssl.SSLContext:
        """Returns a TLS context that trusts only the newest certificate authority."""
        pem = self.cluster.dogfs("admin", "authority", "pem").decode()
        trust = ssl.create_default_context(cadata=re.split(r"(?<=\n)(?=-----BEGIN)", pem)[0])
        trust.verify_flags |= ssl.VERIFY_X509_STRICT
        return trust

    def certificate(self, begins: int, ends: int) -> str:
        """Creates a certificate for key.pem. The dates are in seconds since 1970."""
        place = self.cluster.place
        (place / "index").write_text("")
        (place / "ca.conf").write_text(AUTHORITY)
        dates = [time.strftime("%Y%m%d%H%M%SZ", time.gmtime(at)) for at in (begins, ends)]
        key = ("-key" if (place / "key.pem").exists() else
               "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout")
        for command in [f"req -new {key} key.pem -subj /CN=test -out request",
                        "ca -batch -config ca.conf -selfsign -keyfile key.pem -in request -notext "
                        f"-md sha256 -rand_serial -outdir . -out made -startdate {dates[0]} "
                        f"-enddate {dates[1]}"]:
            subprocess.run(["openssl", *command.split()], cwd=place, capture_output=True,
                           check=True)
        return (place / "made").read_text()

    def install(self, chain: str) -> None:
        (self.cluster.place / "next.pem").write_text(chain)
        (self.cluster.place / "next.pem").replace(self.cluster.place / "chain.pem")

    def test_a_file_is_used_only_within_its_dates(self) -> None:
        now = int(time.time())
        expired = self.certificate(now - 2 * DAY, now - DAY)
        bad = {"chain.pem expired at": expired,
               "not valid before": self.certificate(now + DAY, now + 2 * DAY),
               "issuer 1": self.certificate(now - DAY, now + 3 * DAY) + expired}
        self.install(self.certificate(now - DAY, now + DAY))
        careless = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        careless.check_hostname, careless.verify_mode = False, ssl.CERT_NONE
        server, client = self.start(careless, *FILES)
        for cause, chain in bad.items():
            self.install(chain)
            self.assertEqual(metric(client, EXPIRY), now + DAY)
            server.wait_for(cause)
            self.assertIn(cause, self.cluster.run(*self.GATEWAY, *FILES).stderr.decode())
        self.install(self.certificate(int(time.time()) + 2, now + 9 * DAY))
        eventually(lambda: metric(client, EXPIRY) == now + 9 * DAY, "it is used once it is valid")

    def test_the_certificate_follows_the_authority(self) -> None:
        old = self.authority()
        _, client = self.start(old, "--tls-from-cluster", "--tls-names", "files.test,192.0.2.1",
                               "--domain", "s3.test")
        self.assertAlmostEqual(metric(client, EXPIRY), time.time() + 90 * DAY, delta=3600)
        for name in ["files.test", "192.0.2.1", "s3.test", "box.s3.test", "other.test"]:
            self.assertEqual(accepts(client, old, name), name != "other.test", name)
        self.cluster.dogfs("admin", "authority", "replace", "next-recovery.json")
        new = self.authority()
        eventually(lambda: accepts(client, new), "the new authority signs")
        self.assertTrue(accepts(client, old))
        self.cluster.dogfs("admin", "authority", "retire")
        eventually(lambda: not accepts(client, old), "the old authority is left out")
        self.assertTrue(accepts(client, new))

    def test_only_a_proven_gateway_is_certified(self) -> None:
        cluster = self.new_cluster(*self.OPTIONS)
        gateway = ("gateway", "--listen", "127.0.0.1:0", "--tls-from-cluster")
        own = (*gateway, "--root-key", "cluster/gateway/root-key.json")
        self.assertIn(b"security allow", cluster.run(*own).stderr)
        self.assert_fails(cluster.run(*own, "--tls-names", "a:9000"), 2, "a:9000")
        cluster.dogfs("admin", "security", "allow")
        self.assertIn(b"root key", cluster.run(*gateway, "--root-key", "other.json").stderr)
        cluster.serve(*own).wait_for("has certified")

    def test_paused_downloads_hold_no_memory_and_go_on(self) -> None:
        content = random.Random(1).randbytes(12_000_001)
        plain = self.cluster.s3()
        plain.ask("PUT", "/box")
        plain.ask("PUT", "/box/plain", content)
        plain.ask("PUT", "/box/sealed", content, {"x-amz-server-side-encryption": "AES256"})
        for client in [plain, self.start(self.authority(), "--tls-from-cluster")[1]]:
            bodies = self.read_with_pause(client, "/api/v1/archive?path=/box", "/box/plain",
                                          "/box/sealed", "/api/v1/files/box/sealed")
            with zipfile.ZipFile(io.BytesIO(bodies.pop(0))) as archive:
                bodies += [archive.read(name) for name in ("box/plain", "box/sealed")]
            self.assertEqual([body == content for body in bodies], [True] * 5)

    def read_with_pause(self, client: Signer, *targets: str) -> list[bytes]:
        begun = []
        for target in targets:
            connection = client.connect()
            if client.tls:
                connection = client.tls.wrap_socket(connection, server_hostname="localhost")
            self.enterContext(connection).sendall(client.head_of("GET", target, {}))
            answer = http.client.HTTPResponse(connection)
            answer.begin()
            self.assertEqual(answer.status, 200, target)
            begun.append((answer.read(100_000), answer))
        eventually(lambda: metric(client, "dogfs_http_reserved_bytes") == 0, "memory is free")
        return [first + answer.read() for first, answer in begun]


if __name__ == "__main__":
    unittest.main()
