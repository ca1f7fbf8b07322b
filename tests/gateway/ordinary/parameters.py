"""Reads and uploads ignore the query parameters of applications, and no others."""

from s3_case import S3Case
from s3_strangers import send_form


class Parameters(S3Case):
    def test_reads_ignore_foreign_parameters(self) -> None:
        self.put("/a", headers={"x-amz-acl": "public-read"})
        for query in ("rev=9", "1234", "w=", "id=5", "location=footer", "prefix=p", "x-id=Mine",
                      "X-Amz-Storage-Class=GLACIER", "response-time=4", "part=2", "sale=50%&a=%u0"):
            for method, body in [("GET", b"kept"), ("HEAD", b"")]:
                answer = self.root.send(method, f"{self.bucket}/a?{query}")
                self.assertEqual((answer.status, answer.body), (200, body), query)
        for listing in ("?", "?list-type=2&", "?versions&"):
            self.assertEqual(self.keys(listing + "Version=2006-03-01"), ["a"])
        self.expect(self.root.ask("GET", "/?Version=2006-03-01"), 200)

    def test_idle_options_of_listings_are_ignored(self) -> None:
        self.ask("HEAD", "?max-keys=0")
        for query in ("?acl&delimiter=%2F", "?list-type=2&marker="):
            self.ask("GET", query)
        self.ask("GET", "?list-type=2&marker=a", status=501)

    def test_a_signature_covers_no_broken_query(self) -> None:
        signed = self.root.signed("GET", self.bucket, {})
        self.expect(self.root.send("GET", self.bucket + "?acl&a=%", b"", signed), 400)
        self.expect(self.root.send("GET", self.root.link("GET", self.bucket) + "&a=%"), 400)

    def test_an_ignored_parameter_has_no_effect(self) -> None:
        self.put("/a")
        self.assertIsNone(self.ask("GET", "/a?response-refresh=0").headers["refresh"])
        self.ask("GET", "/a?x-amz-acl=public-read")
        self.expect(self.root.send("GET", self.bucket + "/a"), 403)

    def test_a_read_does_not_answer_another_question(self) -> None:
        self.put("/a")
        for target in ("/a?versionid=1", "/a?torrent", "/a?website", "?Prefix=b", "?list-type=3",
                       "?website=1", "?continuation-token=a"):
            self.ask("GET", target, status=501)

    def test_uploads_ignore_foreign_parameters_with_a_value(self) -> None:
        own = "job=7&session=s&response-content-type=a"
        self.put(f"/put?{own}")
        self.put(f"/copy?x-id=CopyObject&{own}", "", {"x-amz-copy-source": self.bucket + "/put"})
        upload, completion = self.begin_upload("/parts")
        self.ask("PUT", f"{upload}&partNumber=1&x-id=UploadPart&{own}", "kept")
        self.ask("POST", f"{upload}&{own}", completion)
        for key in ("/put", "/copy", "/parts"):
            self.assert_kept(key)
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        self.expect(send_form(self, {"key": "form"}, f"?{own}"), 204)

    def test_other_parameters_change_nothing(self) -> None:
        self.put("/a")
        for query in ("job", "job=", "uploadid=1", "PARTNUMBER=1", "ACL=private", "annotation=1",
                      "x-id=RenameObject", "X-Id=CopyObject", "X-Amz-Later=1", "If-None-Match=a"):
            self.ask("PUT", f"/a?{query}", "other", status=501)
        for method, target in [("DELETE", "/a?"), ("DELETE", "?"), ("POST", "?delete&"),
                               ("PUT", "/a?acl&")]:
            self.ask(method, target + "job=7", status=501)
        self.assert_kept("/a")
