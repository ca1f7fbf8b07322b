"""Every checksum of S3 is verified, kept, copied and listed."""

import base64
import hashlib

from s3_case import S3Case, texts_of, xml

BODY = "123456789"
DIGESTS = {name: hashlib.new(name, BODY.encode()).hexdigest()
           for name in ("md5", "sha1", "sha256", "sha512")} | {
    "crc32": "cbf43926", "crc32c": "e3069283", "crc64nvme": "ae8b14860a799888",
    "xxhash64": "8cb841db40e6ae83", "xxhash3": "72dcb18b67a17dff",
    "xxhash128": "33119477ede5dcd5e9716427681d5860"}
CHECKSUMS = {name: base64.b64encode(bytes.fromhex(text)).decode() for name, text in DIGESTS.items()}


class Checksums(S3Case):
    def checksums_of(self, key: str) -> dict[str, str]:
        headers = self.ask("HEAD", key, "", {"x-amz-checksum-mode": "ENABLED"}).headers
        return {name: headers[f"x-amz-checksum-{name}"] for name in CHECKSUMS
                if f"x-amz-checksum-{name}" in headers}

    def test_each_algorithm_is_verified_kept_and_listed(self) -> None:
        for name, value in CHECKSUMS.items():
            with self.subTest(name):
                header = {f"x-amz-checksum-{name}": value}
                self.put("/a", BODY, header)
                self.assertEqual(texts_of(self.ask("PUT", "/a", "other", header, 400), "Code"),
                                 ["BadDigest"])
                self.assertEqual(self.checksums_of("/a"), {name: value})
                for listing in ("", "?list-type=2", "?versions"):
                    page = self.ask("GET", listing)
                    self.assertEqual(texts_of(page, "ChecksumAlgorithm"), [name.upper()])
                    self.assertEqual(texts_of(page, "ChecksumType"), ["FULL_OBJECT"])

    def test_object_without_a_checksum_gets_crc64nvme(self) -> None:
        self.put("/a", BODY)
        self.assertEqual(self.checksums_of("/a"), {"crc64nvme": CHECKSUMS["crc64nvme"]})
        self.put("/a")
        self.ask("POST", *self.begin_upload("/b"))
        self.assertEqual(self.checksums_of("/b"), self.checksums_of("/a"))

    def test_copy_keeps_the_checksum_or_computes_another(self) -> None:
        self.put("/a", BODY, {"x-amz-checksum-crc32": CHECKSUMS["crc32"]})
        source = {"x-amz-copy-source": self.bucket + "/a"}
        self.put("/b", "", source)
        self.assertEqual(self.checksums_of("/b"), {"crc32": CHECKSUMS["crc32"]})
        for name, value in CHECKSUMS.items():
            copied = self.ask("PUT", "/a", "", source | {"x-amz-checksum-algorithm": name.upper()})
            self.assertEqual(texts_of(copied, "Checksum" + name.upper()), [value])
            self.assertEqual(self.checksums_of("/a"), {name: value})
        self.ask("PUT", "/b", "", source | {"x-amz-checksum-algorithm": "SHA3"}, 400)

    def test_multipart_upload_has_a_composite_checksum(self) -> None:
        begun = self.ask("POST", "/a?uploads", "", {"x-amz-checksum-algorithm": "SHA512"})
        upload = "/a?uploadId=" + texts_of(begun, "UploadId")[0]
        self.ask("PUT", upload + "&partNumber=1", BODY,
                 {"x-amz-checksum-crc32": CHECKSUMS["crc32"]}, 400)
        etag = self.ask("PUT", upload + "&partNumber=1", BODY).headers["etag"]
        self.assertEqual(texts_of(self.ask("GET", "?uploads"), "ChecksumType"), ["COMPOSITE"])
        part = xml("Part", PartNumber=1, ETag=etag, ChecksumSHA512=CHECKSUMS["sha512"])
        self.ask("POST", upload, xml("CompleteMultipartUpload", part))
        whole = hashlib.sha512(bytes.fromhex(DIGESTS["sha512"])).digest()
        self.assertEqual(self.checksums_of("/a"),
                         {"sha512": base64.b64encode(whole).decode() + "-1"})
        self.ask("PUT", "/b", "", {"x-amz-copy-source": self.bucket + "/a",
                                   "x-amz-checksum-algorithm": "SHA512"})
        self.assertEqual(self.checksums_of("/b"), {"sha512": CHECKSUMS["sha512"]})
        self.assertEqual(self.ask("HEAD", "/b").headers["etag"], f'"{DIGESTS["md5"]}"')

    def test_trailer_is_verified_and_must_be_announced(self) -> None:
        framing = {"x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
                   "content-encoding": "aws-chunked", "x-amz-decoded-content-length": "9"}
        announced = framing | {"x-amz-trailer": "x-amz-checksum-xxhash3"}
        for body, headers, status in [(BODY, announced, 200), ("987654321", announced, 400),
                                      ("987654321", framing, 400)]:
            trailer = "x-amz-checksum-xxhash3:" + CHECKSUMS["xxhash3"]
            self.ask("PUT", "/a", f"9\r\n{body}\r\n0\r\n{trailer}\r\n\r\n", headers, status)
        self.assertEqual(self.ask("GET", "/a").body, BODY.encode())
