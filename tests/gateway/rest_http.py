"""HTTP of the REST API, by RFC 9110."""

import concurrent.futures

from rest_case import BucketCase


class Http(BucketCase):
    def files(self) -> list[str]:
        """An object, and a file outside all buckets."""
        return [f"/files{self.bucket}/file", f"/files{self.bucket}-file"]

    def store(self, path: str, content: bytes) -> str:
        self.ask("PUT", path, content)
        return str(self.ask("HEAD", path).headers["ETag"])

    def test_a_download_is_resumed_only_with_the_same_file(self) -> None:
        for path in self.files():
            etag = self.store(path, b"aaaa")
            self.ask("GET", path, status=206, Range="bytes=2-", If_Range=etag)
            self.ask("GET", path, Range="bytes=2-", If_Range="W/" + etag)
            self.store(path, b"bbbb")
            self.assertEqual(self.ask("GET", path, Range="bytes=2-", If_Range=etag).body, b"bbbb")
            self.ask("GET", path, status=412, If_Match=etag)
            self.ask("HEAD", path, Range="bytes=2-")

    def test_writes_meet_their_conditions(self) -> None:
        for path in self.files():
            self.ask("PUT", path, b"x", 412, If_Match="*")
            self.ask("DELETE", path, None, 404, If_Match="*")
            stale = self.store(path, b"old")
            etag = self.store(path, b"precious")
            for method, body in (("PUT", b"x"), ("DELETE", None)):
                for query in ("", "?forever=true") if method == "DELETE" else ("",):
                    for match in (stale, "W/" + etag):
                        self.ask(method, path + query, body, 412, If_Match=match)
                    for none in ("*", f"{stale}, W/{etag}"):
                        self.ask(method, path + query, body, 412, If_None_Match=none)
            self.ask("PUT", path, b"ious", 400, Content_Range="bytes 4-7/8")
            self.assertEqual(self.ask("GET", path).body, b"precious")
            self.ask("PUT", path, b"new", If_Match=f"{stale}, {etag}")
            self.ask("PUT", path, b"newer", If_None_Match=etag)
            self.ask("DELETE", path, If_Match=self.ask("HEAD", path).headers["ETag"])
            self.ask("GET", path, status=404)

    def test_one_of_many_writers_with_the_same_etag_wins(self) -> None:
        for path in self.files():
            match = {"If-Match": self.store(path, b"first")}
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                writes = [pool.submit(self.gateway.ask, "PUT", path, b"%d" % n, match)
                          for n in range(8)]
            self.assertEqual(sorted(write.result().status for write in writes), [200] + [412] * 7)

    def test_an_append_changes_the_etag(self) -> None:
        for path in self.files():
            etags = set()
            for _ in range(3):
                self.ask("POST", path.replace("/files", "/append"), b"record")
                etags.add(self.ask("HEAD", path).headers["ETag"])
            self.assertEqual(len(etags), 3)

    def test_answers_have_the_required_headers(self) -> None:
        stranger = self.gateway.request("GET", "/api/v1/stat")
        self.assertEqual((stranger.status, stranger.headers["WWW-Authenticate"].split()[0]),
                         (401, "Bearer"))
        wrong = self.gateway.ask("POST", self.files()[0], b"")
        self.assertEqual((wrong.status, wrong.headers["Allow"]), (405, "GET, HEAD, PUT, DELETE"))
        etag = self.store(self.files()[0], b"x")
        same = self.ask("GET", self.files()[0], status=304, If_None_Match=etag)
        self.assertEqual((same.headers["Cache-Control"], same.headers["ETag"]), ("no-store", etag))
        self.assertIn("Authorization", same.headers["Vary"])

    def test_head_answers_as_get_does(self) -> None:
        self.put("file")
        for route in ("/list", "/stat", "/archive", "/rights", "/bucket/tags", "/openapi.json"):
            path = f"{route}?path={self.bucket}"
            self.assertEqual(int(self.ask("HEAD", path).headers["Content-Length"]),
                             len(self.ask("GET", path).body))

    def test_a_preview_is_never_a_page(self) -> None:
        text = "text/plain; charset=utf-8"
        for name, stored, sent in (("a.html", "text/html", text), ("a.svg", "image/svg+xml", text),
                                   ("a.PDF", "text/html", "application/pdf"),
                                   ("film", "video/webm; codecs=vp9", "video/webm")):
            path = f"/files{self.bucket}/{name}"
            self.ask("PUT", path, b"<script>alert(1)</script>", Content_Type=stored)
            headers = self.ask("GET", path + "?preview=true").headers
            self.assertEqual((headers["Content-Type"], headers["X-Content-Type-Options"]),
                             (sent, "nosniff"))
            self.assertRegex(headers["Content-Security-Policy"], "; sandbox$")
            self.assertRegex(headers["Content-Disposition"], "^inline")
            self.assertRegex(self.ask("GET", path).headers["Content-Disposition"], "^attachment")
