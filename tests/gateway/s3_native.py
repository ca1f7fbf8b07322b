"""Native commands in buckets that keep versions, have locks or quotas."""

from s3_case import HOLD, S3Case, texts_of, wait_until, xml

MIB = 1 << 20


class Native(S3Case):
    def succeed(self, *words: str) -> None:
        done = self.native(*words)
        self.assertEqual(done.returncode, 0, done.stderr)

    def refuse(self, cause: str, *words: str) -> None:
        done = self.native(*words)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(cause, done.stderr)

    def sizes(self) -> list[int]:
        return [int(size) for size in texts_of(self.ask("GET", "?versions"), "Size")]

    def test_a_reserved_name_hides_no_versions(self) -> None:
        self.enable_lock()
        version = self.put("/a/k", headers=HOLD)
        self.ask("DELETE", "/a/k", status=204)
        self.refuse("reserves", "mkdir", "-p", self.bucket + "/a/%s3-x")
        self.assert_kept(version)

    def test_a_put_keeps_a_directory_with_the_reserved_name(self) -> None:
        self.succeed("mkdir", "-p", self.bucket + "/d/%s3-own")
        self.succeed("put", "-", self.bucket + "/d/%s3-own/file")
        self.assert_kept(self.put("/d"))
        self.assertIn("/file", self.native("find", self.bucket).stdout)

    def test_a_bucket_is_not_replaced_by_a_directory(self) -> None:
        self.enable_lock()
        self.succeed("mkdir", "-p", f"{self.bucket}-staging{self.bucket}")
        self.refuse("bucket with settings", "mv", f"{self.bucket}-staging{self.bucket}", "/")
        self.ask("GET", "?object-lock")

    def test_a_continued_put_makes_one_version(self) -> None:
        self.enable_lock(xml("Rule", xml("DefaultRetention", Mode="GOVERNANCE", Days=1)))
        (self.place / "large").write_bytes(b"x" * (12 * MIB))
        self.succeed("put", str(self.place / "large"), self.bucket + "/k", "--continue",
                     "--piece", "4MiB")
        self.assertEqual(self.keys(), ["k"])
        self.assertEqual(self.ask("HEAD", "/k").headers["x-amz-object-lock-mode"], "GOVERNANCE")

    def test_a_put_keeps_metadata_and_no_legal_hold(self) -> None:
        self.enable_lock()
        self.put("/k", headers=HOLD | {f"x-amz-meta-{n}": "v" for n in range(70)})
        self.succeed("put", "-", self.bucket + "/k")
        headers = self.ask("HEAD", "/k").headers
        self.assertEqual(headers["x-amz-meta-69"], "v")
        self.assertNotIn("x-amz-object-lock-legal-hold", headers)

    def test_each_append_makes_a_version(self) -> None:
        self.set_versioning()
        for _ in range(3):
            self.succeed("append", "-", self.bucket + "/log")
        self.assertEqual(self.sizes(), [15, 10, 5])

    def test_a_writer_does_not_go_on_behind_a_delete_marker(self) -> None:
        self.set_versioning()
        with self.started("append", "--lines", "-", self.bucket + "/log") as writer:
            def refused() -> bool:
                try:
                    assert writer.stdin
                    writer.stdin.write(b"line\n")
                except BrokenPipeError:
                    return True
                return False

            wait_until("a record is stored", lambda: not refused() and any(self.sizes()))
            self.ask("DELETE", "/log", status=204)
            wait_until("the writer is refused", refused)
        self.assertNotEqual(writer.returncode, 0)

    def test_delete_markers_of_missing_keys_count_for_the_quota(self) -> None:
        self.set_versioning()
        self.put("/k")
        self.succeed("quota", self.bucket, "--entries", "1")
        self.assertIn(b"QuotaExceeded", self.root.ask("DELETE", self.bucket + "/missing").body)
        self.ask("DELETE", "/k", status=204)
