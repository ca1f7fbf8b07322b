"""The gateway speaks HTTP as RFC 9110 and RFC 9112 describe it."""

import re

from s3_case import S3Case


class Http(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        self.put("/a", headers={"x-amz-acl": "public-read"})

    def talk(self, text: str) -> str:
        """Sends the text, and reads until the gateway closes the connection."""
        with self.root.connect() as connection, connection.makefile("rb") as answers:
            connection.sendall(text.replace("\n", "\r\n").encode())
            return answers.read().decode()

    def statuses(self, text: str) -> list[str]:
        return re.findall(r"HTTP/1\.1 (\d+) ", self.talk(text))

    def test_absolute_target_after_an_empty_line(self) -> None:
        answer = self.talk(
            f"\nGET http://h{self.bucket}/a HTTP/1.1\nHost: h\nConnection: close\n\n")
        self.assertTrue(answer.endswith("\r\n\r\nkept"), answer)

    def test_refused_head_ends_the_connection_and_changes_nothing(self) -> None:
        for lines, status in [("Content-Length: 0", "400"),
                              ("Host: h\nHost: h\nContent-Length: 0", "400"),
                              ("Host: h\nContent-Length: 0\nContent-Length: 5", "400"),
                              ("Host: h\nContent-Length : 0", "400"),
                              ("Host: h\nTransfer-Encoding: gzip, chunked", "501")]:
            with self.subTest(lines):
                self.assertEqual(self.statuses(f"PUT {self.bucket}/a HTTP/1.1\n{lines}\n\n0\n\n"),
                                 [status])
        self.assert_kept("/a")
        self.expect(self.root.send("GET", "/" + "x" * 17_000), 414)

    def test_http_1_0_keeps_the_connection_only_on_request_and_gets_no_continue(self) -> None:
        answers = self.talk(f"GET {self.bucket}/a HTTP/1.0\nConnection: keep-alive\n"
                            f"Expect: 100-continue\n\nGET {self.bucket}/a HTTP/1.0\n\n")
        self.assertEqual(re.findall(r"HTTP/1\.1 (\d+) ", answers), ["200", "200"])
        self.assertEqual(re.findall(r"connection: (\S+)", answers), ["keep-alive", "close"])

    def test_repeated_lines_are_one_list_and_trailers_are_no_headers(self) -> None:
        head = self.root.head_of("PUT", self.bucket + "/b",
                                 {"x-amz-meta-dog": "rex,max", "transfer-encoding": "chunked"})
        text = head.decode().replace("\r", "").replace("rex,max", "rex\nx-amz-meta-dog: max")
        self.assertEqual(self.statuses(
            text + "2\nke\n2;x=y\npt\n0\nx-amz-meta-cat: tom\n\n"
            f"GET {self.bucket}/a HTTP/1.0\n\n"), ["200", "200"])
        answer = self.ask("GET", "/b")
        self.assertEqual((answer.body, answer.headers["x-amz-meta-dog"]), (b"kept", "rex,max"))
        self.assertNotIn("x-amz-meta-cat", answer.headers)

    def test_sandbox_does_not_depend_on_accept(self) -> None:
        for accept in ["text/html", "image/*"]:
            answer = self.ask("GET", "/a", headers={"accept": accept})
            self.assertIn("sandbox", answer.headers["content-security-policy"])

    def test_monitoring_names_its_methods_and_its_scheme(self) -> None:
        self.assertIn("GET", self.expect(self.root.send("POST", "/-/live"), 405).headers["allow"])
        self.expect(self.root.send("OPTIONS", "/-/live"), 200)
        refused = self.expect(self.root.send("GET", "/-/metrics"), 401)
        self.assertIn("Basic", refused.headers["www-authenticate"])
