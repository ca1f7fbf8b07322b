"""A real cluster whose metadata are split into four groups, moved, and exported.

    python3 tests/process/groups_test.py PROGRAM

The cases of Partitioned share a cluster, and run in their order.
"""

import json
import pathlib
import random
import shutil
import sys
import time
import typing
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "security"))
from secure_cluster import SMALL, WAIT_UNTIL_HEALTHY, LocalCluster, Row, eventually  # noqa: E402

METADATA = [f"meta-{number}" for number in range(1, 6)]
NAMES = [f"n{number:02}" for number in range(40)]  # so many that each group gets some
USAGE, NOT_FOUND, IN_THE_WAY, REFUSED = 2, 3, 4, 6  # exit codes


def noise(size: int) -> bytes:
    return random.Random(size).randbytes(size)


class GroupsCase(unittest.TestCase):
    cluster: LocalCluster

    def groups(self) -> list[Row]:
        """Waits until all have leaders: a new leader of the root group has yet to hear them."""
        def led() -> list[Row]:
            rows = self.cluster.rows("admin", "groups")
            return rows if all(row["leader"] for row in rows) else []

        return eventually(led, "each group has a leader")

    def move(self, group: int, *words: str) -> None:
        self.cluster.dogfs("admin", "groups", "move", group, *words, patient=True)

    def assert_fails(self, code: int, text: str, *words: object) -> None:
        done = self.cluster.run(*words)
        self.assertEqual(done.returncode, code, (words, done.stderr))
        self.assertIn(text, done.stderr.decode(), words)


class Partitioned(GroupsCase):
    files: typing.ClassVar[dict[str, bytes]] = {}

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up("--meta", len(METADATA), "--chunk", 3, "--policy", "rs-2-1",
                       "--block", "1MiB")

    def put(self, path: str, content: bytes) -> None:
        (self.cluster.place / "source").write_bytes(content)
        self.cluster.dogfs("put", "source", path)
        self.files[path] = content

    def rename(self, old: str, new: str) -> None:
        self.cluster.dogfs("mv", old, new)
        for path in [path for path in self.files if f"{path}/".startswith(f"{old}/")]:
            self.files[new + path.removeprefix(old)] = self.files.pop(path)

    def check_files(self) -> None:
        """Checks that the cluster has exactly the expected files and bytes."""
        copy = self.cluster.place / "copy"
        shutil.rmtree(copy, ignore_errors=True)
        copy.mkdir()
        for top in self.cluster.dogfs("ls", "/").decode().split():
            if not top.startswith("."):
                self.cluster.dogfs("get", "-r", "/" + top, copy)
        found = {f"/{path.relative_to(copy)}": path.read_bytes()
                 for path in copy.rglob("*") if path.is_file()}
        self.assertEqual(sorted(found), sorted(self.files))
        self.assertEqual([path for path in found if found[path] != self.files[path]], [])

    def wait_until_healthy(self) -> None:
        self.cluster.dogfs(*WAIT_UNTIL_HEALTHY)

    def test_01_a_plan_changes_nothing(self) -> None:
        plan, = self.cluster.rows("admin", "groups", "split", "--into", 4, "--dry-run")
        self.assertTrue(plan["plan"] and plan["dry_run"])
        only, = self.groups()
        self.assertEqual((only["group"], sorted(only["members"])), (0, METADATA))
        self.assertIn(only["leader"], METADATA)
        self.assertLessEqual({"rows", "memory", "load"}, set(only))
        self.assertNotIn(b"groups", self.cluster.dogfs("status", patient=True))

    def test_02_files_from_before_a_split_are_read_after_it(self) -> None:
        self.cluster.dogfs("mkdir", "-p", *(f"/old/{name}/deep" for name in NAMES[:8]))
        for name in NAMES[:8]:
            self.put(f"/old/{name}/deep/inline", name.encode())
        self.put("/old/n00/packed", noise(20_000))
        self.put("/old/n01/large", noise(5_000_000))
        *plans, done = self.cluster.rows("admin", "groups", "split", "--into", 4)
        self.assertEqual((len(plans), done), (3, {"done": True}))
        self.assertEqual([row["group"] for row in self.groups()], [0, 16384, 32768, 49152])
        self.check_files()
        eventually(lambda: b"4 of 4 available" in self.cluster.dogfs(*WAIT_UNTIL_HEALTHY),
                   "the status counts the groups")
        self.cluster.dogfs("admin", "groups", "split", "--into", 4)
        self.assertEqual(len(self.groups()), 4)

    def test_03_a_striped_directory_is_listed_in_order_and_summed(self) -> None:
        before = [row["files"] for row in self.groups()]
        local = self.cluster.place / "striped"
        local.mkdir()
        for number, name in enumerate(NAMES):
            self.files[f"/striped/{name}"] = noise(1 + 500 * number)
            (local / name).write_bytes(self.files[f"/striped/{name}"])
        self.cluster.dogfs("put", "-r", local, "/")
        self.assertEqual(self.cluster.dogfs("ls", "/striped").decode().split(), NAMES)
        used, = self.cluster.rows("du", "-s", "/striped")
        self.assertEqual((used["entries"], used["bytes"]),
                         (len(NAMES), sum(path.stat().st_size for path in local.iterdir())))
        eventually(lambda: all(row["files"] > files
                               for row, files in zip(self.groups(), before, strict=True)),
                   "each group has some of the new files")

    def test_04_renames_and_copies_cross_groups(self) -> None:
        for name in NAMES[6:14]:
            self.rename(f"/striped/{name}", f"/striped/renamed-{name}")
        for name in NAMES[:4]:
            self.rename(f"/old/{name}", f"/striped/tree-{name}")
        for source in ("/striped/tree-n00/packed", "/striped/tree-n01/large"):
            for name in NAMES[:4]:
                target = f"/striped/{pathlib.PurePath(source).name}-{name}"
                self.cluster.dogfs("cp", source, target)
                self.files[target] = self.files[source]
            self.cluster.dogfs("rm", "--forever", source)
            del self.files[source]
        self.rename("/striped", "/moved")
        self.assertNotEqual(self.cluster.run("mv", "/moved", "/moved/tree-n00/loop").returncode, 0)
        self.check_files()

    def test_05_a_quota_over_all_groups_is_exact(self) -> None:
        self.cluster.dogfs("mkdir", "/limited")
        self.cluster.dogfs("quota", "/limited", "--entries", 6)
        for name in NAMES[:6]:
            self.put(f"/limited/{name}", b"fits")
        for name in NAMES[6:12]:
            self.assert_fails(REFUSED, "dogfs quota", "put", "source", f"/limited/{name}")
        self.cluster.dogfs("rm", "--forever", "/limited/n00")
        del self.files["/limited/n00"]
        self.put("/limited/last", b"fits")
        self.assertEqual(self.cluster.rows("quota", "/limited")[0]["used_entries"], 6)

    def test_05_hundreds_of_files_of_all_groups_are_joined(self) -> None:
        parts = {f"p{number:03}": bytes([number % 256]) * 5000 for number in range(300)}
        source = self.cluster.place / "parts"
        source.mkdir()
        for name, content in parts.items():
            (source / name).write_bytes(content)
        self.cluster.dogfs("sync", source, "dogfs:/parts")
        self.cluster.dogfs("concat", *(f"/parts/{name}" for name in parts))
        self.files["/parts/p000"] = b"".join(parts.values())
        self.check_files()

    def test_06_a_group_moves(self) -> None:
        for members in (METADATA[:3], METADATA[2:]):
            before = self.groups()[1]["members"]
            self.move(16384, *members, "--dry-run")
            self.assertEqual(self.groups()[1]["members"], before)
            self.move(16384, *members)
            moved = self.groups()[1]
            self.assertEqual((sorted(moved["members"]), moved["moving"]), (members, False))
        self.check_files()

    def test_07_the_groups_outlive_a_leader(self) -> None:
        eventually(lambda: self.groups()[1]["leader"] in METADATA[2:], "a member leads")
        leader = self.groups()[1]["leader"]
        self.cluster.dogfs("cluster", "kill", leader)
        for name in NAMES[:8]:
            self.put(f"/moved/later-{name}", name.encode())
        self.check_files()
        self.cluster.dogfs("cluster", "start", leader)
        self.wait_until_healthy()

    def test_08_status_names_a_group_without_a_quorum(self) -> None:
        def findings() -> list[Row]:
            if self.cluster.run("admin", "group").returncode != 0:  # the root group elects
                return []
            return [found for found in self.cluster.rows("status", patient=True)[0]["findings"]
                    if found["code"] == "GROUP_NO_QUORUM" and "16384" in found["what"]]

        for server in METADATA[3:]:
            self.cluster.dogfs("cluster", "kill", server)
        eventually(lambda: any("meta-4, meta-5" in found["next"] and "/" in found["what"]
                               for found in findings()), "servers and a directory are named")
        self.assertEqual(self.cluster.run("status", "--check", patient=True).returncode, 2)
        self.cluster.dogfs("cluster", "start", "meta-4")
        eventually(lambda: b"no majority without" in self.cluster.run(
            "admin", "remove", "meta-4", "--dry-run").stderr, "the group cannot spare meta-4")
        self.cluster.up()
        self.wait_until_healthy()

    def test_09_wrong_input_changes_nothing(self) -> None:
        def shape() -> list[object]:
            return [(row["group"], row["members"], row["auto"]) for row in self.groups()]

        before = shape()
        for code, text, words in (
                (USAGE, "not a group", "split first"),
                (USAGE, "not a group", "split 65536"),
                (NOT_FOUND, "no group 7", "split 7"),
                (USAGE, "1 to 1024", "split --into 0"),
                (USAGE, "1 to 1024", "split --into 1025"),
                (USAGE, "--into", "split 0 --into 8"),
                (IN_THE_WAY, "do not merge", "split --into 2"),
                (USAGE, "SERVER", "move 16384"),
                (NOT_FOUND, "no group 7", "move 7 meta-1 meta-2 meta-3"),
                (NOT_FOUND, "meta-9", "move 16384 meta-1 meta-2 meta-9"),
                (USAGE, "neither on nor off", "auto maybe"),
                (USAGE, "merge", "merge")):
            with self.subTest(words):
                self.assert_fails(code, text, "admin", "groups", *words.split())
        for words in ("0 meta-1 meta-2 meta-3", "16384 meta-1 meta-2 chunk-1"):
            refused = self.cluster.run("admin", "groups", "move", *words.split())
            self.assertIn(refused.returncode, (USAGE, NOT_FOUND, IN_THE_WAY), words)
        self.assertEqual(shape(), before)

    def test_10_auto_is_switched(self) -> None:
        for words, automatic in (("on --dry-run", False), ("on", True), ("off", False)):
            self.cluster.dogfs("admin", "groups", "auto", *words.split())
            self.assertEqual({row["auto"] for row in self.groups()}, {automatic}, words)

    def test_10a_a_file_of_many_blocks_is_copied_and_moved_between_groups(self) -> None:
        self.cluster.dogfs("mkdir", "/many")
        self.put("/many/file", noise(5_000))
        for _ in range(10):
            self.cluster.dogfs("cp", "/many/file", "/many/half")
            self.cluster.dogfs("concat", "/many/file", "/many/half")
            self.files["/many/file"] *= 2
        self.assertEqual(self.cluster.rows("stat", "/many/file")[0]["blocks"], 1024)
        for name in NAMES[:3]:
            self.cluster.dogfs("cp", "/many/file", f"/many/{name}")
            self.cluster.dogfs("rm", "/many/file")
            self.cluster.dogfs("mv", f"/many/{name}", "/many/file")
        self.check_files()
        self.cluster.dogfs("rm", "-r", "/many")
        del self.files["/many/file"]

    def export_and_lose_the_metadata(self) -> None:
        self.cluster.dogfs("admin", "export", "names.jsonl")
        self.assertNotEqual(self.cluster.run("admin", "import", "names.jsonl").returncode, 0)
        for server in METADATA:
            self.cluster.dogfs("cluster", "kill", server)
            shutil.rmtree(self.cluster.directory / server / "data")
        shutil.rmtree(self.cluster.directory / "founded")
        for server in METADATA:
            self.cluster.dogfs("cluster", "start", server)
        eventually(lambda: self.cluster.run("ls", "/").returncode == 0, "a new leader")

    def test_11_an_export_fills_a_new_cluster_with_other_groups(self) -> None:
        self.export_and_lose_the_metadata()
        self.cluster.dogfs("admin", "import", "names.jsonl")
        self.cluster.up()
        self.assertEqual(len(self.groups()), 1)
        self.check_files()
        self.cluster.dogfs("admin", "groups", "split")
        self.assertEqual(len(self.groups()), 2)
        self.check_files()

    def test_12_an_export_is_imported_straight_into_groups(self) -> None:
        self.export_and_lose_the_metadata()
        self.cluster.dogfs("admin", "groups", "split", "--into", 4)
        lines = (self.cluster.place / "names.jsonl").read_text().splitlines(keepends=True)
        (self.cluster.place / "cut.jsonl").write_text("".join(lines[:-1]))
        self.assert_fails(USAGE, "cut short", "admin", "import", "cut.jsonl")
        self.assertEqual(self.cluster.dogfs("ls", "/"), b"")
        self.cluster.dogfs("admin", "import", "names.jsonl")
        self.cluster.up()
        self.assertEqual(len(self.groups()), 4)
        self.assert_fails(IN_THE_WAY, "already holds", "admin", "import", "names.jsonl")
        self.put("/imported", noise(2_000_000))
        self.check_files()


class Recovery(GroupsCase):
    def setUp(self) -> None:
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.close)
        self.cluster.up("--secure", "--meta", 5, *SMALL[2:], "--groups", 2)
        self.second = self.groups()[1]["group"]
        self.data = [self.cluster.directory / server / "data" for server in METADATA]
        self.files = {name: noise(500 * size) for size, name in enumerate(NAMES)}
        (self.cluster.place / "tree").mkdir()
        for name, content in self.files.items():
            (self.cluster.place / "tree" / name).write_bytes(content)

    def kill(self, servers: list[str]) -> None:
        time.sleep(1)  # until every member has the last entries
        for server in servers:
            self.cluster.dogfs("cluster", "kill", server)

    def recover_first_two(self) -> bytes:
        """The other servers join with empty directories, and all files are there."""
        said = self.cluster.dogfs("admin", "recover", *self.data[:2], "--unsafe")
        for number, lost in enumerate(self.data[2:]):
            lost.rename(self.cluster.place / f"given-up-{number}")
        self.cluster.up()
        self.cluster.dogfs(*WAIT_UNTIL_HEALTHY)
        self.cluster.dogfs("get", "-r", "/tree", "copy")
        self.assertEqual({path.name: path.read_bytes()
                          for path in self.cluster.place.glob("copy/*")}, self.files)
        return said

    def test_two_survivors_of_five_bring_all_groups_back(self) -> None:
        self.move(self.second, *METADATA[1:4])
        self.cluster.dogfs("put", "-r", "tree", "/tree")
        self.assert_fails(REFUSED, "is in use", "admin", "recover", *self.data[:2], "--unsafe")
        self.kill(METADATA)
        self.assert_fails(IN_THE_WAY, str(self.second), "admin", "recover", self.data[0],
                          "--unsafe")
        self.assertIn(b"the groups agree", self.recover_first_two())
        self.cluster.dogfs("put", "-r", "tree", "/again")
        eventually(lambda: all(len(row["members"]) >= 3 for row in self.groups()), "new members")
        self.kill(METADATA)
        self.assert_fails(IN_THE_WAY, "Leave given-up-0 out", "admin", "recover", self.data[0],
                          "given-up-0", "--unsafe")

    def test_the_log_of_a_former_member_beats_that_of_a_member_who_stopped_early(self) -> None:
        self.kill(METADATA[:1])
        self.cluster.dogfs("put", "-r", "tree", "/tree")
        self.move(self.second, *METADATA[2:])
        self.kill(METADATA[1:])
        self.assertIn(b"may have gone on elsewhere", self.recover_first_two())

    def test_a_damaged_snapshot_gives_way_to_a_sound_copy(self) -> None:
        self.cluster.dogfs("put", "-r", "tree", "/tree")
        self.kill(METADATA)
        for snapshot in self.data[0].glob(f"snapshots/snapshot-{self.second:08x}-*"):
            snapshot.write_bytes(snapshot.read_bytes()[:-1])
        self.assertIn(b"is damaged, and its intact entries are used", self.recover_first_two())


class DamagedLogs(GroupsCase):
    def test_logs_that_each_lost_another_entry_are_merged(self) -> None:
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.close)
        self.cluster.up("--secure", "--meta", 3, "--chunk", 1, "--policy", "rep-1")
        data = [self.cluster.directory / server / "data" for server in METADATA[:3]]
        logs = [next(directory.glob("wal/wal-*")) for directory in data]
        files = [noise(size) for size in range(1000, 1004)]

        def put_into_all_logs(name: str, content: bytes) -> None:
            (self.cluster.place / name).write_bytes(content)
            self.cluster.dogfs("put", name, "/")
            eventually(lambda: all(content in log.read_bytes() for log in logs), "the entry")

        for name, content in zip(NAMES, files, strict=False):
            put_into_all_logs(name, content)
        self.cluster.dogfs("cluster", "down")
        for log, content in zip(logs, files, strict=False):
            log.write_bytes(log.read_bytes().replace(content, content[::-1]))
        self.assert_fails(IN_THE_WAY, "add --force", "admin", "recover", data[0], "--unsafe")
        self.cluster.dogfs("admin", "recover", *data, "--unsafe")
        self.cluster.up()
        self.assertEqual([self.cluster.dogfs("cat", f"/{name}") for name in NAMES[:4]], files)

    def test_the_status_names_the_servers_that_set_their_logs_aside(self) -> None:
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.close)
        self.cluster.up("--meta", 3, "--chunk", 1, "--policy", "rep-1")
        data = [self.cluster.directory / server / "data" for server in METADATA[:3]]
        logs = [next(directory.glob("wal/wal-*")) for directory in data]
        first, last = noise(1000), noise(1001)
        for content in (first, last):
            self.cluster.dogfs("put", "-", f"/{len(content)}", given=content)
            eventually(lambda content=content: all(content in log.read_bytes() for log in logs),
                       "the entry")
        self.cluster.dogfs("cluster", "down")
        for log in logs[:2]:
            log.write_bytes(log.read_bytes().replace(first, first[::-1]))

        def damaged() -> list[Row]:
            lines = self.cluster.run("cluster", "status", "--json").stdout.splitlines()
            rows = [row for row in map(json.loads, lines) if row.get("state") == "damaged"]
            return rows if len(rows) == 2 else []

        for _ in ("the start that finds the damage", "a later start"):
            self.cluster.dogfs("cluster", "down")
            for server in METADATA[:3]:
                self.cluster.run("cluster", "start", server)
            for row in eventually(damaged, "two servers are shown as damaged"):
                self.assertIn("the log was set aside", row["advice"])
                self.assertIn("dogfs admin recover", row["advice"])
        said = self.cluster.run("status").stderr.decode()
        for server in METADATA[:2]:
            self.assertIn(f"{self.cluster.address(server)} has no log after damage", said)
            log = self.cluster.directory / server / "server.log"
            eventually(lambda log=log: "has no log after damage" in log.read_text(), "the warning")
            self.assertNotIn("is mounted", log.read_text())
        self.assertIn("dogfs admin recover", said)


class Up(GroupsCase):
    def setUp(self) -> None:
        self.cluster = LocalCluster()
        self.addCleanup(self.cluster.close)

    def test_a_new_cluster_is_split_and_keeps_its_groups(self) -> None:
        self.cluster.up("--meta", 6, *SMALL[2:], "--groups", 3, "--zones", 3)
        self.assertEqual([(len(row["members"]), row["moving"]) for row in self.groups()],
                         [(6, False), (3, False), (3, False)])
        self.assertEqual([len(set(row["zones"])) for row in self.groups()], [3, 3, 3])
        plan = self.cluster.dogfs("admin", "remove", "meta-6", "--dry-run", patient=True)
        self.assertEqual(plan.count(b"survives the loss of 1, since group 1 has 3 voters"), 2)
        self.assertIn(b"no majority", self.cluster.run(
            "admin", "ok-to-stop", "machine:localhost", patient=True).stderr)
        self.assertIn(b"zone zone-4 has no server",
                      self.cluster.run("admin", "ok-to-stop", "zone:zone-4").stderr)
        self.cluster.dogfs("cluster", "down")
        self.cluster.up("--groups", 3)
        self.assert_fails(IN_THE_WAY, "dogfs admin groups split --into 5",
                          "cluster", "up", "--groups", 5)
        self.assert_fails(IN_THE_WAY, "3 groups", "cluster", "up", "--groups", 1)

    def test_a_wrong_number_creates_nothing(self) -> None:
        for groups in ("0", "1025", "many"):
            self.assert_fails(USAGE, groups, "cluster", "up", "--dir", self.cluster.directory,
                              "--groups", groups)
        self.assertFalse(self.cluster.directory.exists())


if __name__ == "__main__":
    unittest.main()
