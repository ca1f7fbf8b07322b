"""Invalid S3 requests are refused and leave no data behind."""

import contextlib
import socket

from s3_case import S3Case


class BadInput(S3Case):
    def tearDown(self) -> None:
        self.assertEqual(self.keys() + self.keys("?uploads"), [])
        self.ask("DELETE", "", status=204)

    def status_of(self, request: bytes) -> int:
        with self.root.connect() as connection, connection.makefile("rb") as answer:
            with contextlib.suppress(OSError):  # the refusal may come before the end
                connection.sendall(request)
                connection.shutdown(socket.SHUT_WR)
            return int(answer.readline().split()[1])

    def test_broken_requests(self) -> None:
        chunked = {"transfer-encoding": "chunked"}
        for headers, body, status in [
                ({"x-long": "x" * 20_000}, b"", 431),
                ({f"h{i}": "x" for i in range(600)}, b"", 400),
                ({"content-length": "-1"}, b"", 400),
                ({"content-length": "9" * 30}, b"", 400),
                ({"content-length": str(2**60)}, b"", 400),
                ({"content-length": "10"}, b"short", 400),
                ({"content-length": "9000000"}, bytes(5_000_000), 400),
                (chunked | {"content-length": "5"}, b"0\r\n\r\n", 400),
                (chunked, b"4\r\nhalf\r\n", 400), (chunked, b"zz\r\n", 400),
                (chunked, b"1;" + b"x" * 100_000, 400)]:
            with self.subTest(headers=str(headers)[:60], body=body[:10]):
                head = self.root.head_of("PUT", self.bucket + "/dir/a", headers)
                self.assertEqual(self.status_of(head + body), status)

    def test_wrong_digests(self) -> None:
        for name, value in [("x-amz-content-sha256", "0" * 64), ("content-md5", "A" * 22 + "=="),
                            ("content-md5", "?"), ("x-amz-checksum-crc32", "AAAAAA==")]:
            self.ask("PUT", "/dir/a", "bytes", {name: value}, 400)

    def test_endless_and_deep_documents(self) -> None:
        head = self.root.head_of("POST", self.bucket + "?delete", {"transfer-encoding": "chunked"})
        self.assertEqual(self.status_of(head + b"ffffffff\r\n" + b" " * 9_000_000), 400)
        for target in ["?lifecycle", "?object-lock", "?versioning"]:
            self.ask("PUT", target, "<a>" * 100_000 + "</a>" * 100_000, status=400)
        self.ask("PUT", "?policy", "[" * 9000 + "]" * 9000, status=400)

    def test_paths_stay_in_their_bucket(self) -> None:
        for path in ["/../a", "/%2E%2E/a", "/.users/keys", "/.trash", self.bucket + "/%zz",
                     self.bucket + "/" + "k" * 1025]:
            self.expect(self.root.ask("PUT", path), 400)
        for source in ["/.users/keys/", self.bucket + "/../.users/"]:
            self.ask("PUT", "/a", "", {"x-amz-copy-source": source}, 404)
        for key in ["../out", "a//b", "./a", "%25s3-versions/a"]:
            self.put("/" + key)
            self.assertEqual(self.keys(), [key.replace("%25", "%")])
            self.ask("DELETE", "/" + key, status=204)
