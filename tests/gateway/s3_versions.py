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
