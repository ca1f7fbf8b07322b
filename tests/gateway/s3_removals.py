"""Conditional deletes, and who may reach noncurrent versions."""

import urllib.parse

from s3_case import S3Case, texts_of, xml


class Removals(S3Case):
    def test_delete_heeds_its_conditions(self) -> None:
        self.put("/a")
        there = self.ask("HEAD", "/a").headers
        right = {"if-match": there["etag"], "x-amz-if-match-size": "4",
                 "x-amz-if-match-last-modified-time": there["last-modified"]}
        for name, wrong in zip(right, ['"0"', "5", "Sat, 01 Jan 2000 00:00:00 GMT"], strict=True):
            self.ask("DELETE", "/a", "", right | {name: wrong}, 412)
        self.ask("DELETE", "/a", "", {"x-amz-if-match-size": "four"}, 400)
        self.assert_kept("/a")
        self.ask("DELETE", "/a", "", right, 204)
        self.assertEqual(self.keys(), [])

    def test_multi_delete_judges_each_key(self) -> None:
        self.set_versioning()
        self.put("/a")
        tag = self.ask("PUT", "/b", "other").headers["etag"]
        asked = xml("Delete", *(xml("Object", Key=key, ETag=tag) for key in "ab"))
        answer = self.ask("POST", "?delete", asked)
        self.assertEqual(texts_of(answer, "Code"), ["PreconditionFailed"])
        self.assertEqual(self.keys(""), ["a"])

    def test_null_character_does_not_name_a_shorter_key(self) -> None:
        self.put("/a")
        asked = xml("Delete", xml("Object", Key="a&#0;b"))
        self.root.ask("POST", self.bucket + "?delete", asked.encode())
        self.assert_kept("/a")

    def test_copy_of_a_version_needs_its_permission(self) -> None:
        self.set_versioning()
        source = {"x-amz-copy-source": self.bucket + self.put("/a")}
        self.put("/a", "newer")
        user = self.user_who_may("GetObject", "PutObject")
        self.expect(user.ask("PUT", self.bucket + "/b", b"", source), 403)
        self.put("/a", "", source)
        self.assert_kept("/a")

    def test_deleted_null_version_needs_the_permission_for_versions(self) -> None:
        version = self.put("/a")
        self.set_versioning()
        self.ask("DELETE", "/a", status=204)
        self.expect(self.user_who_may("GetObject").ask("GET", self.bucket + version), 403)

    def test_noncurrent_versions_have_no_path(self) -> None:
        self.set_versioning()
        self.put("/a")
        self.put("/a", "newer")
        self.assertEqual(self.gateway.run("find", self.bucket).split()[-1:], [self.bucket + "/a"])
        self.assertNotIn("%s3", self.gateway.run("find", self.bucket))

    def test_rest_keeps_versions_of_keys_of_any_shape(self) -> None:
        self.set_versioning()
        for number, name in enumerate(["plain", "100%25", "a//b", "k" * 300]):
            with self.subTest(name[:10]):
                version = self.put(f"/{number}/{name}")
                found = self.gateway.run("find", f"{self.bucket}/{number}")
                path = urllib.parse.quote(max(found.splitlines(), key=len))
                self.gateway.ask("PUT", "/files" + path, b"newer")
                self.assert_kept(version)

    def test_multi_delete_judges_the_version_that_it_removes(self) -> None:
        self.set_versioning()
        version = self.put("/a")
        self.put("/a", "newer", {"x-amz-tagging": "use=scratch"})
        scratch = {"StringEquals": {"s3:ExistingObjectTag/use": "scratch"}}
        user = self.user_who_may("DeleteObjectVersion", condition=scratch)
        self.expect(user.ask("DELETE", self.bucket + version), 403)
        asked = xml("Delete", xml("Object", Key="a", VersionId=version.split("=")[1]))
        user.ask("POST", self.bucket + "?delete", asked.encode())
        self.assert_kept(version)

    def test_rest_keeps_the_versions_in_a_removed_directory(self) -> None:
        self.set_versioning()
        version = self.put("/dir/a")
        self.gateway.ask("DELETE", f"/files{self.bucket}/dir?recursive=true")
        self.assert_kept(version)

    def test_native_put_makes_a_version_with_another_etag(self) -> None:
        self.set_versioning()
        version = self.put("/a", headers={"content-type": "text/plain"})
        before = self.ask("HEAD", "/a").headers
        (self.place / "new").write_text("other")
        self.gateway.run("put", str(self.place / "new"), self.bucket + "/a")
        after = self.ask("HEAD", "/a").headers
        self.assertEqual(after["content-type"], "text/plain")
        self.assertNotEqual(after["etag"], before["etag"])
        self.assert_kept(version)
