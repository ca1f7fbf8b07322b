"""The trash of users over REST. s3_trash.py has the trash of a deleted bucket."""

import tempfile
from typing import Any
from urllib.parse import quote

from rest_case import BucketCase, statement


class Trash(BucketCase):
    def trash(self, *keys: str, **headers: Any) -> None:
        for key in keys:
            self.s3(self.root, "PUT", f"{self.bucket}/{key}", key.encode(), **headers)
            self.s3(self.root, "DELETE", f"{self.bucket}/{key}", status=204)

    def entries(self, **headers: Any) -> dict[str, str]:
        """The place in the trash of each key of the bucket."""
        return {entry["was"].removeprefix(self.bucket + "/"): "/.trash/" + entry["name"]
                for entry in self.ask("GET", "/trash", **headers).json["entries"]
                if entry.get("was", "").startswith(self.bucket + "/")}

    def restore(self, key: str, to: str = "", status: int = 200, **headers: Any) -> None:
        body = {"path": f"{self.bucket}/{key}"} | ({"to": f"{self.bucket}/{to}"} if to else {})
        self.ask("POST", "/trash/restore", body, status, **headers)

    def test_the_root_key_restores_a_part_of_a_removed_directory(self) -> None:
        self.trash("old/a")
        for key in ("old/a", "old/b", "old/deep/c"):
            self.ask("PUT", f"/files{self.bucket}/{key}", b"later")
        self.gateway.run("rm", "-r", self.bucket + "/old")
        user = self.user(statement("Allow", "*", "*")).rest
        self.restore("old/b", status=404, **user)
        self.restore("old/none", status=404)
        self.restore("old/a")
        self.restore("old/deep")
        self.ask("GET", f"/files{self.bucket}/old/b", status=404)
        self.restore("old/b", "old/a", 409)
        self.restore("old/b", "new/b")
        for key in ("old/a", "new/b", "old/deep/c"):
            self.assertEqual(self.ask("GET", f"/files{self.bucket}/{key}").body, b"later")

    def test_a_copy_of_a_versioned_bucket_says_that_it_lacks_the_versions(self) -> None:
        self.ask("PUT", f"/files{self.bucket}/d/a", b"first")
        for versioned in (False, True):
            with tempfile.TemporaryDirectory() as local:
                for words in (("sync", "dogfs:" + self.bucket, local),
                              ("get", "-r", self.bucket, local),
                              ("cp", "-r", self.bucket + "/d", self.bucket + "/e")):
                    self.assertEqual("noncurrent" in self.gateway.run(*words, "--json"), versioned)
            self.ask("PUT", "/versioning", {"path": self.bucket, "enabled": True})

    def test_a_user_sees_and_purges_only_own_keys(self) -> None:
        self.trash("alice/a", "alice/b", "alice/kept", "bob/secret")
        alice = self.user(
            statement("Allow", "ListBucket", self.bucket, StringLike={"s3:prefix": "alice/*"}),
            statement("Allow", "*Object", self.bucket + "/*"),
            statement("Deny", "DeleteObject", "*/kept")).rest
        places = self.entries()
        self.assertCountEqual(self.entries(**alice), ["alice/a", "alice/b", "alice/kept"])
        self.assertNotIn(b"secret", self.ask("GET", "/trash", **alice).body)
        self.restore("bob/secret", "alice/stolen", 404, **alice)
        for key, status in (("bob/secret", 404), ("alice/kept", 403), ("alice/a", 200)):
            self.ask("DELETE", "/trash?path=" + quote(places[key]), None, status, **alice)
        self.ask("DELETE", "/trash", status=400)
        self.ask("DELETE", "/trash?path=", status=404)
        self.assertEqual(self.ask("DELETE", "/trash?all=true", **alice).json,
                         {"removed": 1, "kept": 1})
        self.assertCountEqual(self.entries(), ["alice/kept", "bob/secret"])
        self.ask("DELETE", "/trash?all=true")
        self.assertEqual(self.ask("GET", "/trash").json["entries"], [])

    def test_another_name_needs_the_right_to_read(self) -> None:
        self.trash("deep/open", "unread")
        self.trash("tagged", x_amz_tagging="class=secret")
        self.put("deep/open")
        user = self.user_denied(
            statement("Deny", "GetObject", "*/unread"),
            statement("Deny", "GetObject", "*",
                      StringEquals={"s3:ExistingObjectTag/class": "secret"})).rest
        self.restore("deep/open", status=409, **user)
        self.restore("deep/open", "new/name", **user)
        self.restore("unread", "readable", 403, **user)
        self.restore("tagged", "readable", 403, **user)
        self.restore("unread", **user)
        self.assertEqual(self.keys(), ["deep/open", "new/name", "unread"])

    def test_a_users_folder_comes_back_without_earlier_removals(self) -> None:
        self.trash("f/earlier")
        self.put("f/a", "f/sub/b", "f2")
        user, folder = self.user_denied().rest, self.bucket + "/f"
        since = self.ask("DELETE", f"/files{folder}?recursive=true", **user).json["since"]
        self.ask("DELETE", f"/files{folder}2", **user)
        reader = self.user_denied(statement("Deny", "PutObject", "*")).rest
        self.ask("POST", "/trash/restore", {"path": folder, "since": since}, 403, **reader)
        self.ask("POST", "/trash/restore", {"path": folder, "since": since}, **user)
        self.assertEqual(self.keys(), ["f/a", "f/sub/b"])

    def test_grants_come_back_only_where_they_could_be_given(self) -> None:
        self.trash("same", "other", "by-user", "blocked", x_amz_acl="public-read")
        self.restore("same")
        self.restore("other", "renamed")
        self.restore("by-user", **self.user_denied(statement("Deny", "PutObjectAcl", "*")).rest)
        self.ask("PUT", "/bucket/public-access", {"path": self.bucket, "block_public_acls": True})
        self.restore("blocked")
        self.assertEqual({key: self.root.send("GET", f"{self.bucket}/{key}").status
                          for key in self.keys()},
                         {"same": 200, "renamed": 403, "by-user": 403, "blocked": 403})
        self.assertEqual(self.entries(), {})
