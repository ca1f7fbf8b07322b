"""Object lock holds through S3, REST and the native commands."""

from s3_case import HOLD, S3Case, date_in, retained, texts_of, wait_until, xml
from s3_signer import with_query

BYPASS = {"x-amz-bypass-governance-retention": "true"}


class Locks(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.enable_lock()
        self.locked = self.put("/dir/file", headers=retained())
        self.path = self.bucket + "/dir/file"

    def test_compliance_can_only_be_extended(self) -> None:
        for mode, seconds, status in [("COMPLIANCE", 600, 403), ("GOVERNANCE", 9000, 403),
                                      ("COMPLIANCE", -600, 400), ("COMPLIANCE", 9000, 200)]:
            document = xml("Retention", Mode=mode, RetainUntilDate=date_in(seconds))
            self.ask("PUT", "/dir/file?retention", document, BYPASS, status)
        self.ask("PUT", "/dir/file?retention", xml("Retention"), BYPASS, 403)
        self.ask("PUT", "?versioning", xml("VersioningConfiguration", Status="Suspended"), {}, 409)

    def test_version_outlives_what_s3_does_to_its_key(self) -> None:
        self.ask("DELETE", self.locked, "", BYPASS, 403)
        self.put("/dir/file/below")
        self.ask("DELETE", self.put("/dir/file", "newer"), status=204)
        self.ask("DELETE", "/dir/file", status=204)
        named = xml("Object", Key="dir/file", VersionId=self.locked.split("=")[1])
        answer = self.ask("POST", "?delete", xml("Delete", named), BYPASS)
        self.assertEqual(texts_of(answer, "Code"), ["AccessDenied"])
        self.ask("DELETE", "", status=409)
        self.assert_kept(self.locked)

    def test_locking_and_bypassing_need_their_permissions(self) -> None:
        version = self.put("/a", headers=retained("GOVERNANCE"))
        user = self.user_who_may("PutObject", "DeleteObjectVersion")
        for headers, status in [({}, 200), (HOLD, 403), (retained(), 403)]:
            self.expect(user.ask("PUT", self.bucket + "/b", b"", headers), status)
        self.expect(user.ask("DELETE", self.bucket + version, b"", BYPASS), 403)
        self.ask("DELETE", version, status=403)
        self.ask("DELETE", version, "", BYPASS, 204)

    def test_legal_hold_lasts_until_it_is_lifted(self) -> None:
        version = self.put("/a", headers=HOLD)
        self.ask("DELETE", version, "", BYPASS, 403)
        self.ask("PUT", "/a?legal-hold", xml("LegalHold", Status="OFF"))
        self.ask("DELETE", version, status=204)

    def test_retention_ends(self) -> None:
        path = self.bucket + "/a"
        wait_until("a put arrives before its retention ends",
                   lambda: self.root.ask("PUT", path, b"", retained(seconds=2)).status == 200)
        version = f"{path}?versionId={self.ask('HEAD', '/a').headers['x-amz-version-id']}"
        wait_until("it can be removed", lambda: self.root.ask("DELETE", version).status == 204)

    def test_default_retention_covers_every_upload(self) -> None:
        self.enable_lock(xml("Rule", xml("DefaultRetention", Mode="GOVERNANCE", Days=1)))
        self.put("/put")
        self.put("/copy", "", {"x-amz-copy-source": self.path})
        self.ask("POST", *self.begin_upload("/parts"))
        self.gateway.ask("PUT", f"/files{self.bucket}/rest", b"kept")
        for key in ["/put", "/copy", "/parts", "/rest"]:
            self.assertEqual(texts_of(self.ask("GET", key + "?retention"), "Mode"), ["GOVERNANCE"])

    def test_rest_keeps_the_version(self) -> None:
        for method, path, body in [
                ("POST", "/move", {"from": self.bucket + "/dir", "to": self.bucket + "-other"}),
                ("PUT", "/files" + self.path, b"other"),
                ("DELETE", f"/files{self.path}?forever=true", None)]:
            self.expect(self.gateway.ask(method, path, body), 200)
            self.assert_kept(self.locked)
        self.expect(self.gateway.ask("DELETE", f"/files{self.bucket}?recursive=true&forever=true"),
                    403)
        self.assert_kept(self.locked)

    def test_native_commands_make_new_versions(self) -> None:
        path, other = self.path, self.bucket + "/other"
        for words in [("rm", path), ("put", "-", path), ("append", "-", path),
                      ("truncate", path, "1"), ("cp", other, path), ("mv", other, path),
                      ("mv", path, self.bucket + "-away"), ("concat", path, other),
                      ("concat", other, path)]:
            with self.subTest(words):
                self.put("/other", "other")
                version = self.put("/dir/file", headers=retained())
                done = self.native(*words)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assert_kept(version)
                self.ask("DELETE", version, "", BYPASS, 403)

    def test_native_commands_cannot_take_the_lock_away(self) -> None:
        for words in [("label", self.path, "xattr:s3.retention"), ("mv", self.bucket, "/away"),
                      ("rm", "-r", "--forever", self.bucket)]:
            with self.subTest(words):
                self.assertRegex(self.native(*words).stderr, "locked|retention")
                self.assert_kept(self.locked)

    def test_labels_do_not_hide_a_locked_version(self) -> None:
        for label in ["xattr:s3.marker=1", "xattr:s3.version=other"]:
            with self.subTest(label):
                version = self.put("/a", headers=retained())
                self.native("label", self.bucket + "/a", label)
                self.assert_kept(version)

    def test_upload_can_be_aborted_after_a_refused_completion(self) -> None:
        upload, parts = self.begin_upload("/dir/file", retained())
        self.ask("POST", upload, parts, {"if-none-match": "*"}, 412)
        self.ask("DELETE", upload, status=204)
        self.assertEqual(self.keys("?uploads"), [])

    def test_lock_in_the_query_of_a_link_is_not_ignored(self) -> None:
        link = self.root.link("PUT", with_query(self.bucket + "/a", retained()))
        if self.root.send("PUT", link, b"kept").status == 200:
            self.ask("GET", "/a?retention")

    def test_empty_put_is_a_new_version_of_a_key_with_a_slash(self) -> None:
        version = self.put("/folder/", headers=retained())
        self.put("/folder/", "")
        self.assert_kept(version)
        self.assertEqual(self.ask("GET", "/folder/").body, b"")
