"""Versions that several clients remove at once, and versions under native commands."""

import json
from concurrent.futures import ThreadPoolExecutor

from s3_case import S3Case, texts_of

ROUNDS = 60


class Versions(S3Case):
    def remove_at_once(self, targets: list[str]) -> None:
        with ThreadPoolExecutor(len(targets)) as pool:
            list(pool.map(lambda target: self.ask("DELETE", target, status=204), targets))

    def mark(self, key: str) -> str:
        return f"{key}?versionId={self.ask('DELETE', key, status=204).headers['x-amz-version-id']}"

    def test_a_version_that_becomes_the_latest_is_removed_all_the_same(self) -> None:
        self.set_versioning()
        for _ in range(ROUNDS):
            self.remove_at_once([self.put("/a") for _ in range(8)][::-1])
            self.assertEqual(self.keys(), [])

    def test_the_version_behind_removed_markers_is_the_object(self) -> None:
        self.set_versioning()
        self.put("/a")
        for _ in range(ROUNDS):
            self.remove_at_once([self.mark("/a"), self.mark("/a"), self.put("/a", "other")])
            self.assert_kept("/a")

    def test_a_version_that_gets_a_marker_is_removed_all_the_same(self) -> None:
        self.set_versioning()
        for number in range(ROUNDS):
            version = self.put(f"/{number}")
            self.remove_at_once([f"/{number}", version])
            self.ask("GET", version, status=404)

    def test_a_new_marker_hides_what_the_removal_of_another_uncovers(self) -> None:
        self.set_versioning()
        for number in range(ROUNDS):
            key = f"/{number}"
            self.put(key)
            self.remove_at_once([key, self.mark(key)])
            self.ask("GET", key, status=404)

    def test_native_commands_make_versions(self) -> None:
        self.set_versioning()
        first, second = self.put("/d/a"), self.put("/d/e/b")
        for words in (["put", "-", self.bucket + "/d/a"], ["rm", "-r", self.bucket + "/d"]):
            self.assertEqual(self.native(*words).stderr, "")
        self.assertEqual(self.keys("?list-type=2"), [])
        self.assertEqual(sorted(texts_of(self.ask("GET", "?versions"), "Size")), ["4", "4", "5"])
        self.assert_kept(first)
        self.assert_kept(second)

    def test_fsck_checks_noncurrent_versions(self) -> None:
        self.set_versioning()
        for key in ("/d/a", "/d/a", "/d/a", "/d/ab", "/d/ab", "/e", "/e"):
            self.put(key, "x" * 100_000)
        self.mark("/e")
        for path, count in (("", 7), ("/d", 5), ("/d/a", 3)):
            done = self.native("fsck", self.bucket + path, "--names-only", "--json")
            self.assertEqual(json.loads(done.stdout.splitlines()[-1])["files"], count, path)
