"""SSE-C: only the customer's key reads an object, and the cluster keeps nothing that tells it."""

import base64
import dataclasses
import hashlib
import subprocess

import network
from s3_case import texts_of
from s3_tls import TlsCase

from encryption.case import MINE, OTHER, SSE, EncryptionCase, customer_key, of_source

CHECKSUMS = {"x-amz-checksum-mode": "ENABLED"}
LARGE = "large" * (1 << 20)


def sha256(data: bytes) -> str:
    return base64.b64encode(hashlib.sha256(data).digest()).decode()


class CustomerKeys(EncryptionCase):
    def test_every_read_needs_the_very_key(self) -> None:
        self.put("/plain")
        for text in ["kept", ""]:
            self.put("/a", text, MINE)
            for key, wrong in [("/a", {}), ("/a", OTHER), ("/plain", MINE)]:
                source = {"x-amz-copy-source": self.bucket + key} | of_source(wrong)
                self.ask("HEAD", key, "", wrong, 400)
                for method, target, headers in [
                        ("GET", key, wrong | {"if-none-match": "*"}),
                        ("GET", key + "?attributes", wrong | {"x-amz-object-attributes": "ETag"}),
                        ("PUT", "/b", source),
                        ("PUT", self.begin("/b", {}) + "&partNumber=1", source)]:
                    self.assert_refused("InvalidRequest", method, target, headers)
        self.ask("GET", "/a?tagging")
        self.ask("DELETE", "/a", status=204)
        self.assertEqual(self.keys(), ["plain"])

    def test_operations_that_need_no_key_accept_one(self) -> None:
        self.put("/a", "kept", MINE)
        for target in ["?list-type=2", "?versions", "?uploads", "?location", "/a?tagging"]:
            self.ask("GET", target, "", OTHER)
        self.ask("DELETE", "/a", "", OTHER, 204)

    def test_a_broken_key_is_refused_and_not_repeated(self) -> None:
        key, md5 = SSE + "-customer-key", SSE + "-customer-key-md5"
        for code, change in [
                ("InvalidEncryptionAlgorithmError", {SSE + "-customer-algorithm": "AES128"}),
                ("InvalidArgument", {md5: OTHER[md5]}), ("InvalidArgument", {md5: ""}),
                ("InvalidArgument", {key: MINE[key][:24]}), ("InvalidArgument", {key: "?"})]:
            answer = self.ask("PUT", "/a", "secret", MINE | change, 400)
            self.assertEqual(texts_of(answer, "Code"), [code])
            self.assertNotIn(MINE[key][:20].encode(), answer.body)
        self.assertEqual(self.keys(), [])

    def test_disks_and_logs_hold_neither_the_key_nor_a_digest(self) -> None:
        key, guess = customer_key(3), b"my PIN is 4711"
        checksum = {"x-amz-checksum-sha256": sha256(guess)}
        self.put("/a", guess.decode(), key | checksum)
        self.ask("PUT", "/copy", "", key | of_source(key) | {
            "x-amz-copy-source": self.bucket + "/a", "x-amz-checksum-algorithm": "MD5"})
        upload = self.begin("/parts", key | {"x-amz-checksum-algorithm": "SHA256"})
        self.ask("PUT", upload + "&partNumber=1", guess.decode(), key | checksum)
        self.assertEqual(texts_of(self.ask("GET", upload, "", key), "ChecksumSHA256"),
                         [sha256(guess)])
        self.ask("POST", upload, self.completion(upload), key)
        self.ask("GET", "/plain", "", key, 404)
        for target in ["/a", "/parts?partNumber=1"]:
            head = self.root.ask("HEAD", self.bucket + target, b"", key | CHECKSUMS)
            self.assertEqual(head.headers["x-amz-checksum-sha256"], sha256(guess))
        self.assertEqual(len(set(texts_of(self.ask("GET", ""), "ETag"))), 3)
        secrets = [base64.b64decode(key[SSE + "-customer-key" + end]) for end in ("", "-md5")]
        for algorithm in ("md5", "sha256"):
            digest = hashlib.new(algorithm, guess).digest()
            secrets += [digest, hashlib.new(algorithm, digest).digest()]
        self.assertEqual(self.files_with(guess, *(
            spelled for secret in secrets
            for spelled in (secret, secret.hex().encode(), base64.b64encode(secret)))), [])

    def test_all_parts_have_the_key_of_their_upload(self) -> None:
        self.put("/source", "0123456789", OTHER)
        upload = self.begin("/a", MINE)
        for wrong in [{}, OTHER]:
            self.assert_refused("InvalidRequest", "PUT", upload + "&partNumber=1", wrong)
        tags = {self.ask("PUT", upload + "&partNumber=1", LARGE, MINE).headers["etag"]
                for _ in range(2)}
        self.assertEqual(len(tags), 1)
        self.ask("PUT", upload + "&partNumber=2", "", MINE | of_source(OTHER) | {
            "x-amz-copy-source": self.bucket + "/source", "x-amz-copy-source-range": "bytes=2-4"})
        parts = self.completion(upload)
        self.assert_refused("InvalidRequest", "GET", upload, OTHER)
        self.assert_refused("InvalidRequest", "POST", upload, OTHER, parts)
        self.ask("POST", upload, parts)
        self.assert_holds("/a", LARGE + "234", MINE)
        self.assert_refused("InvalidPart", "GET", "/a?partNumber=3", {})
        self.assertEqual(self.ask("GET", "/a?partNumber=2", "", MINE, 206).body, b"234")

    def test_a_completion_with_checksums_needs_the_key(self) -> None:
        upload = self.begin("/a", MINE | {"x-amz-checksum-algorithm": "SHA512"})
        self.ask("PUT", upload + "&partNumber=1", "kept", MINE)
        parts = self.completion(upload)
        self.assert_refused("InvalidRequest", "POST", upload, {}, parts)
        joined = hashlib.sha512(hashlib.sha512(b"kept").digest()).digest()
        for _ in range(2):
            self.assertEqual(texts_of(self.ask("POST", upload, parts, MINE), "ChecksumSHA512"),
                             [base64.b64encode(joined).decode() + "-1"])

    def test_other_ways_in_say_why_they_cannot_read_and_can_move(self) -> None:
        self.put("/a", headers=MINE)
        for answer in [self.gateway.ask("GET", f"/files{self.bucket}/a"),
                       self.gateway.ask("GET", f"/archive?path={self.bucket}"),
                       self.gateway.ask("POST", "/share",
                                        {"path": self.bucket + "/a", "seconds": 60})]:
            self.assertIn(b"customer key", self.expect(answer, 400).body)
        self.assertIn("customer", self.native("cat", self.bucket + "/a").stderr)
        self.expect(self.gateway.ask("POST", "/move", {"from": self.bucket + "/a",
                                                       "to": self.bucket + "/b"}), 200)
        self.assert_holds("/b", "kept", MINE)
        head = self.ask("HEAD", "/b", "", MINE | CHECKSUMS)
        self.assertIn("x-amz-checksum-crc64nvme", head.headers)

    def test_a_rest_copy_is_judged_by_the_encryption_of_its_source(self) -> None:
        self.put("/plain")
        self.put("/secret", headers=MINE)
        user = self.user_who_may("*", condition={"Null": {f"s3:{SSE}-customer-algorithm": "true"}})
        key = {"access_key": user.access_key, "secret_key": user.secret_key}
        session = self.gateway.ask("POST", "/session", key).json
        token = {"Authorization": "Bearer " + session["token"]}
        for route in ["/copy", "/move"]:
            for source, status in [("/plain", 200), ("/secret", 403)]:
                paths = {"from": self.bucket + source, "to": self.bucket + route + source[1:]}
                self.expect(self.gateway.ask("POST", route, paths, token), status)


class Transport(TlsCase, EncryptionCase):
    def test_a_key_from_the_address_of_this_machine_needs_no_tls(self) -> None:
        addresses = ([network.OTHER_ADDRESS] if network.is_entered() else
                     subprocess.check_output(["hostname", "-I"], text=True).split())
        if not addresses or ":" in addresses[0]:
            self.skipTest("this machine has no IPv4 address but loopback")
        near = dataclasses.replace(self.root, host=self.start_gateway(addresses[0]))
        self.expect(near.ask("PUT", self.bucket + "/a", b"kept", MINE), 200)
        self.expect(near.ask("GET", self.bucket + "/a", b"", MINE | {"forwarded": "for=a"}), 400)

    def test_a_key_from_another_machine_needs_tls(self) -> None:
        proxied = {"x-forwarded-for": "192.0.2.7", "x-forwarded-proto": "https"}
        self.assertIn(b"needs HTTPS", self.ask("PUT", "/a", "kept", MINE | proxied, 400).body)
        self.expect(self.secure.ask("PUT", self.bucket + "/a", b"kept", MINE | proxied), 200)
        self.ask("GET", "/a", "", MINE | proxied, 400)
        copy = {"x-amz-copy-source": self.bucket + "/a"} | of_source(MINE)
        self.ask("PUT", "/b", "", copy | proxied, 400)
