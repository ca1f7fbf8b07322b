"""Clusters that released programs left behind, all their servers killed at once, are opened by this
build: what was stored is there, and they go on, before `dogfs admin upgrade` and after it.

    python3 tests/formats/formats_test.py PROGRAM

Each runs as a copy of its directory, for the servers of a copy are given free addresses.
"""

import contextlib
import fcntl
import hashlib
import os
import pathlib
import shutil
import sys
import tempfile
import time
import unittest

import cluster_text
import mounted_files
import objects
import past_files
import version_load
from cluster import (
    GROWING,
    GROWING_LINES,
    GROWING_SINCE,
    UNDER_CUSTOMER_KEY,
    Cluster,
    eventually,
    lines,
)

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
TEXTS = {path.stem: cluster_text.load(path)
         for path in sorted(pathlib.Path(__file__).resolve().parent.glob("*.txt"))}
VERSIONS = {text.about["version"] for text in TEXTS.values()}
RELEASED_VERSION = 18  # the newest cluster version of the latest release
# For each release, the cluster with the most kinds of files.
MOUNTED = [TEXTS[name] for name in ("de32b9c_version_5", "89f93b8_version_9",
                                    "2c24ecc_version_12_groups", "fc789e5_version_14_groups",
                                    "77febd7_version_18_groups")]

# These attributes change by themselves when append blocks are sealed and converted.
PASSING = {"appending", "blocks"}
# A minute after its start a gateway removes this record and creates it again, once an hour.
TURN = "/.users/turns/lifecycle"
STARTED = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
CAN_MOUNT = os.geteuid() == 0 and os.access("/dev/fuse", os.R_OK | os.W_OK)


class Formats(unittest.TestCase):
    def open(self, text: cluster_text.Text) -> Cluster:
        place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs-formats."))
        self.addCleanup(shutil.rmtree, place)
        for name in ("original", "copy"):
            cluster_text.restore(text, place / name, place / "original")
        cluster = Cluster(PROGRAM, place / "copy")
        self.addCleanup(cluster.control, "down")
        has_gateway = (cluster.directory / "gateway").exists()
        cluster.control("up", *(("--gateway-port", 0) if has_gateway else ()))
        return cluster

    def check_stat(self, now: cluster_text.Row, path: str, expected: cluster_text.Row) -> None:
        self.assertEqual({name: now.get(name) for name in expected}, expected, path)

    def check_beside_turn(self, cluster: Cluster, path: str, expected: cluster_text.Row,
                          had_turn: bool) -> None:
        """Checks TURN or an ancestor. It may differ only if a gateway renewed TURN in this test."""
        def turn() -> list[cluster_text.Row]:
            with contextlib.suppress(AssertionError):
                return cluster.rows("stat", TURN)
            return []

        try:
            self.check_stat(cluster.stored(path)["stat"], path, expected)
        except AssertionError:
            if eventually(turn, f"{TURN} exists")[0]["modified"] < STARTED:
                raise
            if not had_turn:  # the record and its directory are new
                expected = expected | {"du_entries": expected["du_entries"] + 2}
            renewed = ("modified", "version") if path != "/.users" else ()
            self.check_stat(cluster.stored(path)["stat"], path,
                            {name: held for name, held in expected.items() if name not in renewed})

    def check_stored(self, cluster: Cluster, text: cluster_text.Text) -> None:
        self.assertTrue(text.stored)
        migrated = cluster.version() >= objects.MIGRATED_SINCE
        paths = {row["stored"] for row in text.stored}
        stats = cluster.stats([path for path in sorted(paths) if path != TURN and
                               not (migrated and objects.OLD_VERSIONS in path)])
        for row in text.stored:
            path, names = row["stored"], row["stat"].keys() - PASSING
            if migrated and objects.OLD_VERSIONS in path:
                if row["stat"]["type"] == "file":
                    objects.check_migrated(cluster, path, row["stat"])
                continue
            if migrated and path + objects.OLD_VERSIONS in paths:
                names.remove("du_entries")  # the directories of the old versions go
            expected = {name: row["stat"][name] for name in names}
            if pathlib.PurePath(TURN).is_relative_to(path):
                self.check_beside_turn(cluster, path, expected, TURN in paths)
            else:
                self.check_stat(stats[path], path, expected)
        self.assertEqual(bool(text.requests), text.about["version"] >= objects.OBJECTS_SINCE)
        for request in text.requests:
            now = objects.answer_to(cluster, request)
            self.assertEqual({name: now.get(name) for name in request["answer"]},
                             request["answer"], request["get"])

    def check_past(self, cluster: Cluster, text: cluster_text.Text) -> None:
        self.assertEqual(bool(text.past), text.about["version"] >= past_files.SNAPSHOTS_SINCE)
        if text.past:
            self.assertEqual(past_files.describe(cluster), text.past)

    def check_growing(self, cluster: Cluster) -> None:
        """Checks that the file has at least its acknowledged lines, and accepts more appends."""
        found = cluster.dogfs("cat", GROWING)
        count = found.count(b"\n")
        self.assertGreaterEqual(count, GROWING_LINES)
        self.assertEqual(found, lines(0, count))
        cluster.dogfs("append", "-", GROWING, "--lines", given=lines(count, count + 10))
        self.assertEqual(cluster.dogfs("cat", GROWING), lines(0, count + 10))

    def check_new_file(self, cluster: Cluster, name: str) -> None:
        put = name.encode() * 50_000
        cluster.dogfs("put", "-", f"/{name}", given=put)
        self.assertEqual(cluster.dogfs("cat", f"/{name}"), put)

    def check_login(self, cluster: Cluster) -> None:
        """A user's stored key opens the native ports, with that user's rights."""
        alice = Cluster(PROGRAM, cluster.directory)
        alice.environment |= {f"DOGFS_{name.upper()}": text
                              for name, text in objects.USER_KEY.items()}
        self.assertEqual(alice.dogfs("cat", "/alices/own"), b"of a user")
        self.assertRaisesRegex(AssertionError, "exit code 5", alice.dogfs, "cat", "/vault/small")

    def check_mounted(self, cluster: Cluster, text: cluster_text.Text) -> None:
        """A mount reads every file, and changes each in place without harm to its copies."""
        top = self.enterContext(mounted_files.mount_of(cluster))
        files = [row for row in text.stored if "sha256" in row["stat"] and
                 not row["stored"].startswith("/.") and "%s3-" not in row["stored"]]
        self.assertTrue(files)
        written: dict[int, str] = {}  # SHA-256 by inode, for the other names of a hard link
        for row in files:
            path = top / row["stored"][1:]
            content = path.read_bytes()
            inode = path.stat().st_ino
            self.assertEqual(hashlib.sha256(content).hexdigest(),
                             written.get(inode, row["stat"]["sha256"]), path)
            middle = len(content) // 2
            with open(path, "r+b") as file:
                file.seek(middle)
                file.write(b"new")
            changed = content[:middle] + b"new" + content[middle + 3:]
            self.assertTrue(cluster.dogfs("cat", row["stored"]) == changed, path)
            written[inode] = hashlib.sha256(changed).hexdigest()
        if any(row["stored"] == UNDER_CUSTOMER_KEY for row in text.stored):
            self.assertRaises(PermissionError, (top / UNDER_CUSTOMER_KEY[1:]).read_bytes)

    def upgrade(self, cluster: Cluster) -> None:
        """Servers say which build they run within a second or two of their start."""
        def is_accepted() -> bool:
            try:
                cluster.dogfs("admin", "upgrade")
            except AssertionError as refused:
                if "has not said" not in str(refused):
                    raise
                return False
            return True

        eventually(is_accepted, "the servers say which build they run")

    def check(self, text: cluster_text.Text) -> None:
        version = text.about["version"]
        cluster = self.open(text)
        for moment in ("before", "after"):
            if moment == "after":
                cluster.control("down")
                cluster.control("up")
                self.upgrade(cluster)
                version = max(VERSIONS)
            self.assertGreaterEqual(cluster.version(), version)
            self.check_stored(cluster, text)
            self.check_past(cluster, text)
            self.check_new_file(cluster, moment)
            if "--secure" in text.about.get("options", ()):
                self.check_login(cluster)
            if text.about["version"] >= GROWING_SINCE:
                self.check_growing(cluster)
            self.assertEqual(bool(text.mounted),
                             text.about["version"] >= mounted_files.MOUNTS_SINCE)
            if CAN_MOUNT and text.mounted:
                with mounted_files.mount_of(cluster) as top:
                    self.assertEqual(mounted_files.describe(top), text.mounted)
        if CAN_MOUNT and text in MOUNTED:
            self.check_mounted(cluster, text)
            self.check_past(cluster, text)


class Migrations(Formats):
    def test_released_data_is_repaired(self) -> None:
        """Two of the three servers are wiped in turn, and then the third is not needed."""
        text = TEXTS["89f93b8_version_9"]
        cluster = self.open(text)
        self.upgrade(cluster)
        for server in ("chunk-1", "chunk-2"):
            cluster.dogfs("status", "--wait", "healthy")
            cluster.control("kill", server)
            shutil.rmtree(cluster.directory / server / "data")
            cluster.control("start", server, "--replace-lost")
        cluster.dogfs("status", "--wait", "healthy")
        cluster.control("kill", "chunk-3")
        self.check_stored(cluster, text)

    def test_versions_migrate_under_load_and_kills(self) -> None:
        text = TEXTS["89f93b8_version_9_disks"]
        cluster = self.open(text)
        with version_load.running(cluster) as load:
            load.wait_for(1500)
            self.upgrade(cluster)
            for servers in (["meta-1", "meta-2", "meta-3"], ["meta-1"], ["meta-2"], ["meta-3"]):
                for verb in ("kill", "start"):
                    for server in servers:
                        cluster.control(verb, server)
                load.wait_for(100)
        load.check()
        for bucket in ("/versioned", version_load.BUCKET):
            self.assertNotIn("%s3-versions", [row["name"] for row in cluster.rows("ls", bucket)])
        self.check_stored(cluster, text)

    @unittest.skipUnless(CAN_MOUNT, "mounts need root and /dev/fuse")
    def test_files_of_a_released_mount_are_written(self) -> None:
        text = TEXTS["fc789e5_version_15_groups"]
        cluster = self.open(text)
        self.upgrade(cluster)
        top = self.enterContext(mounted_files.mount_of(cluster))
        for tree in (*mounted_files.EARLY_TREES, mounted_files.LATE_TREE):
            for name in ("overwritten", "sparse", "shared", "inner/link"):
                before = cluster.dogfs("cat", f"/{tree}/{name}")
                self.assertNotIn(b"new", before)
                mounted_files.write_at(top / tree / name, range(1), b"new")
                self.assertTrue(cluster.dogfs("cat", f"/{tree}/{name}") == b"new" + before[3:])
            self.assertEqual(cluster.dogfs("cat", f"/{tree}/private"), b"newer two names")
        with contextlib.suppress(PermissionError):  # the other name is a noncurrent version
            mounted_files.write_at(top / "linked/other", range(1), b"new")
        noncurrent = f"/{mounted_files.LINKED_VERSION}?versionId=null"
        self.assertEqual(objects.send(objects.signer_of(cluster), "GET", noncurrent), b"first")
        with open(top / mounted_files.LOCKED, "rb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)  # waits until the dead mount's lease has expired
            self.assertEqual(file.read(), b"synced under a lock")

    def test_released_keys_are_replaced(self) -> None:
        text = TEXTS["2c24ecc_version_12_groups"]
        cluster = self.open(text)
        self.upgrade(cluster)
        cluster.dogfs("admin", "root-key", "replace", cluster.directory.parent / "new.json")
        cluster.control("kill", "gateway")
        cluster.control("start", "gateway")
        cluster.dogfs("admin", "root-key", "retire")
        self.check_login(cluster)
        self.check_stored(cluster, text._replace(  # the users' secrets were sealed anew
            stored=[row for row in text.stored if not row["stored"].startswith("/.users")]))
        cluster.dogfs("admin", "policy", "/vault", "--existing")
        self.assertIn(b"key payroll", cluster.dogfs("stat", "/vault/plain"))
        for row in text.stored:
            if row["stored"].startswith("/vault/"):
                self.assertEqual(cluster.stored(row["stored"])["stat"]["sha256"],
                                 row["stat"]["sha256"])


class Releases(Formats):
    def test_clusters_of_all_versions_are_here(self) -> None:
        self.assertEqual(VERSIONS, set(range(1, RELEASED_VERSION + 1)))


for stem, text in TEXTS.items():
    setattr(Releases, f"test_{stem}", lambda self, text=text: self.check(text))

if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[1:]])
