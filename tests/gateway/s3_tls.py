"""A second gateway of the cluster serves TLS, and follows changes of its certificate."""

import contextlib
import dataclasses
import random
import re
import ssl
import subprocess

from s3_case import S3Case, wait_until
from s3_signer import PATIENCE


class TlsCase(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.certificate, self.key = self.place / "certificate.pem", self.place / "key.pem"
        trust = self.renew()
        host = self.start_gateway("127.0.0.1", "--tls-cert", str(self.certificate),
                                  "--tls-key", str(self.key))
        self.secure = dataclasses.replace(self.root, host=host, tls=trust)

    def start_gateway(self, address: str, *options: str) -> str:
        """Returns the address with its port."""
        log = self.place / f"log-{address}"
        with log.open("w") as output:
            process = self.enterContext(subprocess.Popen(
                [self.gateway.program, "gateway", "--cluster", self.gateway.directory,
                 "--root-key", self.gateway.directory / "gateway/root-key.json",
                 "--listen", f"{address}:0", *options],
                stdout=output, stderr=output))
        self.addCleanup(process.kill)
        serves = re.compile(r"console on \D*([\d.]+:\d+)")
        wait_until("it serves", lambda: serves.search(log.read_text()) or process.poll())
        self.assertIsNone(process.poll(), log.read_text())
        return str(serves.findall(log.read_text())[0])

    def renew(self, name: str = "IP:127.0.0.1") -> ssl.SSLContext:
        """Writes a new certificate and key. Returns a context that trusts only them."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test", "-addext",
                        f"subjectAltName={name}", "-keyout", self.key, "-out", self.certificate],
                       capture_output=True, timeout=PATIENCE, check=True)
        return ssl.create_default_context(cafile=self.certificate)


class Tls(TlsCase):
    def test_serves_after_broken_handshakes(self) -> None:
        for junk in [b"GET / HTTP/1.1\r\n\r\n", b"\x16\x03\x01\xff\xff" + bytes(100)]:
            with self.secure.connect() as connection, contextlib.suppress(ConnectionError):
                connection.sendall(junk)
                self.assertNotIn(b"200 OK", connection.recv(100))
        content = random.Random(1).randbytes(5_000_001)
        self.expect(self.secure.ask("PUT", self.bucket + "/a", content), 200)
        self.assertTrue(self.secure.ask("GET", self.bucket + "/a").body == content)

    def test_serves_clients_that_want_short_records_or_other_ciphers(self) -> None:
        content = random.Random(2).randbytes(5_000_001)
        self.expect(self.secure.ask("PUT", self.bucket + "/a", content), 200)
        request = self.secure.head_of("GET", self.bucket + "/a", {"connection": "close"})
        for options in ["-maxfraglen 512", "-ciphersuites TLS_CHACHA20_POLY1305_SHA256",
                        "-maxfraglen 512 -tls1_2 -cipher ECDHE-ECDSA-AES256-SHA384"]:
            answer = subprocess.run(
                ["openssl", "s_client", "-quiet", "-connect", self.secure.host, *options.split()],
                input=request, capture_output=True, timeout=PATIENCE, check=False)
            self.assertTrue(answer.stdout.endswith(content), (options, answer.stderr))

    def test_der_is_named_and_a_final_zero_byte_is_harmless(self) -> None:
        renewed = dataclasses.replace(self.secure, tls=self.renew())
        text = self.certificate.read_text()
        self.certificate.write_bytes(ssl.PEM_cert_to_DER_cert(text))
        self.expect(self.secure.ask("GET", self.bucket), 200)
        wait_until("it is named", lambda: "in DER" in (self.place / "log-127.0.0.1").read_text())
        self.certificate.write_text(text + "\0")
        self.expect(renewed.ask("GET", self.bucket), 200)

    def test_old_certificate_stays_until_a_new_one_is_whole(self) -> None:
        old = self.certificate.read_bytes()
        renewed = dataclasses.replace(self.secure, tls=self.renew())
        new = self.certificate.read_bytes()
        for broken in [b"", new[:200], old]:  # the old one does not fit the new key
            self.certificate.write_bytes(broken)
            self.expect(self.secure.ask("GET", self.bucket), 200)
        self.certificate.unlink()
        self.expect(self.secure.ask("GET", self.bucket), 200)
        self.certificate.write_bytes(new)
        self.expect(renewed.ask("GET", self.bucket), 200)
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.secure.ask("GET", self.bucket)
