"""Tree snapshots through REST, and their buckets in S3."""

from rest_case import BucketCase, statement


class Snapshots(BucketCase):
    def take(self) -> str:
        self.ask("POST", "/snapshots", {"path": self.bucket, "name": "monday"})
        self.addCleanup(self.ask, "DELETE", f"/snapshots?path={self.bucket}&name=monday")
        return self.bucket + "--snap-monday"

    def test_a_file_is_restored(self) -> None:
        self.put("a/one", "a/two")
        self.take()
        path = self.bucket + "/a/one"
        self.s3(self.root, "PUT", path, b"new")
        listing = f"/snapshots/files?path={self.bucket}/a&name=monday&limit=1"
        self.assertEqual(self.names(listing), ["one", "two"])
        wanted, other = {"path": path, "name": "monday"}, self.user_denied()
        self.ask("GET", listing, status=403, **other.rest)
        self.ask("POST", "/snapshots/restore", wanted, 403, **other.rest)
        self.ask("POST", "/snapshots/restore", wanted, 409)
        self.ask("POST", "/snapshots/restore", wanted | {"name": "never"}, 404)
        saved = self.ask("POST", "/snapshots/restore", wanted | {"replace": True}).json["saved"]
        self.assertEqual(self.s3(self.root, "GET", path).body, b"a/one")
        listed = self.ask("GET", f"/snapshots?path={self.bucket}").json["snapshots"]
        self.assertEqual({row["exclusive_bytes"] for row in listed}, {0})
        self.assertEqual([one["name"] for one in listed][-2:], ["monday", saved])
        self.ask("DELETE", f"/snapshots?path={self.bucket}/a&name={saved}")

    def test_a_retention_needs_a_future_date(self) -> None:
        self.take()
        for date in "soon", "2001-01-31T00:00:00Z", "9999-01-31T00:00:00Z":
            wanted = {"path": self.bucket, "name": "monday", "keep_until": date}
            self.ask("POST", "/snapshots/keep", wanted, 400)

    def test_s3_reads_and_copies_but_changes_nothing(self) -> None:
        self.keep_versions()
        key, old = self.bucket + "/key", bytes(range(256)) * 100
        version = self.s3(self.root, "PUT", key, old).headers["x-amz-version-id"]
        self.put("key")
        then = self.take()
        self.put("new")
        self.s3(self.root, "DELETE", f"{key}?versionId={version}", status=204)
        self.assertEqual(self.keys(then), ["key"])
        self.assertIn(version.encode(), self.s3(self.root, "GET", then + "?versions").body)
        source = f"{then}/key?versionId={version}"
        self.assertEqual(self.s3(self.root, "GET", source).body, old)
        self.s3(self.root, "PUT", key, x_amz_copy_source=source)
        for method, target in (("PUT", "/key"), ("DELETE", "/key"), ("POST", "/key?uploads"),
                               ("DELETE", "/key?tagging"), ("DELETE", "?policy"), ("DELETE", "")):
            self.s3(self.root, method, then + target, status=403)
        self.s3(self.root, "HEAD", then)
        self.s3(self.root, "PUT", then, status=400)
        self.s3(self.root, "GET", then + "x", status=404)
        self.assertEqual(self.s3(self.root, "GET", key).body, old)

    def test_only_todays_policies_allow(self) -> None:
        key = self.bucket + "/key"
        self.s3(self.root, "PUT", key, b"old", x_amz_acl="public-read", x_amz_tagging="open=yes")
        then = self.take() + "/key"
        reader = self.user(statement("Allow", "GetObject", key[1:]))
        by_acl = self.user(statement("Allow", "GetObject", then[1:]))
        by_tag = self.user(statement("Allow", "GetObject", "*",
                                     StringEquals={"s3:ExistingObjectTag/open": "yes"}))
        denied = self.user_denied(statement("Deny", "GetObject", key[1:]))
        self.s3(by_acl.s3, "GET", key)
        self.s3(self.root, "DELETE", key, status=204)
        self.s3(reader.s3, "GET", then)
        for user in by_acl, by_tag, denied:
            self.s3(user.s3, "GET", then, status=403)
        for method, status in ("DELETE", 204), ("PUT", 200):
            self.s3(self.root, method, self.bucket, status=status)
            self.s3(reader.s3, "GET", then, status=403)
            self.assertEqual(self.s3(self.root, "GET", then).body, b"old")
