"""Versions of one key that several clients remove at once."""

from concurrent.futures import ThreadPoolExecutor

from s3_case import S3Case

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
