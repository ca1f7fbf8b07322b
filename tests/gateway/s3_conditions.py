"""Conditional changes and multipart uploads: what they answer, and which rights they need."""

from s3_case import S3Case, texts_of, xml


class Conditions(S3Case):
    def test_a_conditional_deletion_needs_an_object(self) -> None:
        self.ask("DELETE", "/k", headers={"if-match": "*"}, status=404)
        self.set_versioning()
        self.put("/k")
        self.ask("DELETE", "/k", headers={"if-match": "*"}, status=204)
        self.ask("DELETE", "/k", headers={"if-match": "*"}, status=412)

    def test_comparing_an_etag_needs_the_right_to_read(self) -> None:
        self.put("/k")
        match = {"if-match": self.ask("HEAD", "/k").headers["etag"]}
        writer = self.user_who_may("PutObject", "DeleteObject")
        for method in ("PUT", "DELETE"):
            self.expect(writer.ask(method, self.bucket + "/k", b"", match), 403)
        for fact in ({"x-amz-if-match-size": "1"},
                     {"x-amz-if-match-last-modified-time": "Thu, 01 Jan 1970 00:00:01 GMT"}):
            self.expect(writer.ask("DELETE", self.bucket + "/k", b"", fact), 403)
        self.expect(writer.ask("PUT", self.bucket + "/k", b"", {"if-match": "*"}), 200)

    def test_only_the_star_satisfies_a_policy_that_forbids_overwriting(self) -> None:
        self.put("/k")
        user = self.user_who_may("PutObject", condition={"Null": {"s3:if-none-match": "false"}})
        for value, status in (('"other"', 403), ('"*"', 403), ("*", 412)):
            self.expect(user.ask("PUT", self.bucket + "/k", b"", {"if-none-match": value}), status)
        self.assert_kept("/k")

    def test_an_upload_belongs_to_its_initiator(self) -> None:
        foreign, _ = self.begin_upload("/k")
        user = self.user_who_may("PutObject")
        self.ask("PUT", "?acl", headers={"x-amz-acl": "public-read-write"})
        begun = self.expect(user.ask("POST", self.bucket + "/k?uploads"), 200)
        own = f"/k?uploadId={texts_of(begun, 'UploadId')[0]}"
        for method, status in (("GET", 200), ("DELETE", 204)):
            self.expect(user.ask(method, self.bucket + foreign), 403)
            self.expect(user.ask(method, self.bucket + own), status)

    def test_a_repeated_completion_is_judged_as_the_first(self) -> None:
        acl = "bucket-owner-full-control"
        target, document = self.begin_upload("/k", {"x-amz-acl": acl})
        user = self.user_who_may("PutObject", condition={"StringEquals": {"s3:x-amz-acl": acl}})
        for _ in range(2):
            self.expect(user.ask("POST", self.bucket + target, document.encode()), 200)

    def test_a_space_between_cdata_sections_is_part_of_the_key(self) -> None:
        for key in ("/ab", "/a%20b"):
            self.put(key)
        document = xml("Delete", "\n", xml("Object", "\n", Key="<![CDATA[a]]> <![CDATA[b]]>"))
        self.ask("POST", "?delete", document)
        self.assertEqual(self.keys("?list-type=2"), ["ab"])
