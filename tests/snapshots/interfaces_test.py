"""Tree snapshots as their users meet them, on real clusters.

    python3 tests/snapshots/interfaces_test.py PROGRAM [-k WORD]

The test needs root, /dev/fuse, and libdogfs beside the program. Docstrings name the bug reports of
other systems that a test repeats.
"""

import base64
import errno
import fcntl
import hashlib
import os
import pathlib
import pickle
import shutil
import stat
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "rules"))
from interfaces import Interfaces, Refused, why_no_mounts, xml_values  # noqa: E402
from mounted import SMALL, MachineCase, MountedCluster, eventually  # noqa: E402

# user::rw-, user:61003:r--, group::r--, mask::r--, other::---
ACL = bytes.fromhex("02000000 01000600ffffffff 020004004bee0000 04000400ffffffff "
                    "10000400ffffffff 20000000ffffffff")


def described(top):
    """All that a program can tell of a tree, but for inode numbers, atime and ctime."""
    facts, first_names = {}, {}
    for path in [top, *sorted(top.rglob("*"))]:
        status, name = path.lstat(), str(path.relative_to(top))
        facts[name] = [oct(status.st_mode), status.st_uid, status.st_gid, status.st_rdev,
                       status.st_mtime_ns, first_names.setdefault(status.st_ino, name)]
        if path.is_symlink():
            facts[name].append(os.readlink(path))
            continue
        facts[name].append({key: os.getxattr(path, key) for key in os.listxattr(path)})
        if path.is_file():
            facts[name] += [hashlib.md5(path.read_bytes()).hexdigest(), status.st_blocks]
    return facts


def make_every_kind(top):
    (top / "private/empty").mkdir(parents=True)
    for name, size in ("none", 0), ("tiny", 10), ("private/packed", 20_000), ("large", 1_100_000):
        (top / name).write_bytes(os.urandom(size))
    with open(top / "sparse", "wb") as file:
        file.seek(3 << 20)
        file.write(os.urandom(9000))
    os.link(top / "large", top / "private/link")
    os.symlink("private", top / "symlink")
    os.mkfifo(top / "pipe")
    os.mknod(top / "device", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    for name, mode in ("private", 0o2750), ("tiny", 0o4711):
        os.chown(top / name, 61001, 61002)
        os.chmod(top / name, mode)
        os.setxattr(top / name, "user.colour", b"brown")
    os.setxattr(top / "none", "system.posix_acl_access", ACL)
    os.setxattr(top / "private", "system.posix_acl_default", ACL)


@unittest.skipIf(why_no_mounts(), why_no_mounts())
class Snapshots(MachineCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.via = Interfaces(cls.addClassCleanup, "--meta", 1, "--chunk", 3, "--policy", "rs-2-1",
                             "--groups", os.environ.get("DOGFS_TEST_GROUPS", "4"))
        cls.cluster, cls.files = cls.via.cluster, cls.via.python

    def setUp(self):
        self.path = "/" + self._testMethodName.replace("_", "-")[5:35].strip("-")
        self.via.s3("PUT", self.path)

    def snapshot(self, verb, *words, below=""):
        return self.cluster.rows("snapshot", verb, self.path + below, *words)

    def put(self, name, data=b"old"):
        self.files.put(f"{self.path}/{name}", data, parents=True)

    def fresh_mount(self, path, *options):
        mount = self.cluster.mount("--shared", "--path", path, *options)
        self.addCleanup(mount.close)
        return mount.directory

    def test_a_mount_holds_its_snapshot(self):
        self.put("file")
        self.snapshot("create", "read")
        self.fresh_mount(self.path, "--snapshot", "read")
        listed = [row for row in self.snapshot("list") if row["name"] == "read"]
        self.assertIn("mount on", listed[0]["readers"][0])
        self.files.delete_snapshot(self.path, "read")
        self.snapshot("create", "unread")
        self.files.at_snapshot("unread").get(self.path + "/file")
        self.files.delete_snapshot(self.path, "unread")

    def test_an_existing_snapshot_is_kept(self):
        self.snapshot("create", "kept")
        self.assertIn("keep_until", self.snapshot("keep", "kept", "--keep-until", "90d")[0])
        with self.assertRaisesRegex(OSError, "--keep-until"):
            self.files.delete_snapshot(self.path, "kept")

    def test_every_kind_of_file_comes_back(self):
        """juicefs-csi-driver 1555: a clone loses owners and modes."""
        top, path = self.via.mounted(self.path + "/tree"), self.path + "/tree"
        make_every_kind(top)
        self.snapshot("create", "good")
        good = described(self.fresh_mount(path))
        self.assertEqual(self.snapshot("restore", "good")[-1]["files"], 0)
        shutil.rmtree(top / "private")
        os.symlink("/etc", top / "private")
        (top / "symlink").unlink()
        (top / "symlink/new").mkdir(parents=True)
        os.chown(top / "tiny", 0, 0)
        with open(top / "sparse", "r+b") as file:
            file.write(b"same length and time")
        os.utime(top / "sparse", ns=(0, good["sparse"][4]))
        spoiled = described(self.fresh_mount(path))
        self.assertEqual(described(self.fresh_mount(path, "--snapshot", "good")), good)
        plan, done = (self.snapshot("restore", "good", *words)[-1] for words in (["-n"], []))
        self.assertEqual(plan | {"saved": done["saved"]}, done)
        self.assertEqual(described(self.fresh_mount(path)), good)
        for files in 9, 0:
            cloned = self.snapshot("restore", "good", "--to", "/clone/of/tree", below="/tree")
            self.assertEqual((cloned[-1]["files"], "saved" in cloned[-1]), (files, False))
        self.snapshot("restore", done["saved"]["name"])
        self.assertEqual(described(self.fresh_mount(path)), spoiled)
        self.snapshot("delete", "good", done["saved"]["name"])
        self.assertEqual(described(self.fresh_mount("/clone/of/tree")), good)

    def test_list_says_what_a_deletion_frees(self):
        def sizes():
            return [row["exclusive_bytes"] for row in self.snapshot("list")]

        for name, size in ("in-one", 1_100_000), ("in-both", 1_200_000), ("stays", 1_300_000):
            self.put(name, bytes(size))
        for snapshot, name in ("first", "in-one"), ("second", "in-both"):
            self.snapshot("create", snapshot)
            self.cluster.dogfs("truncate", f"{self.path}/{name}", "100000")
        eventually(lambda: sizes() == [1_000_000, 0], "the sizes")
        self.snapshot("delete", "first")
        eventually(lambda: sizes() == [1_100_000], "the size of the last snapshot")

    def test_stored_again_with_its_rights(self):
        self.put("tree/file", bytes(9000))
        top = self.via.mounted(self.path + "/tree")
        (top / "file").chmod(0o660)
        os.setxattr(top, "system.posix_acl_default", ACL)
        self.snapshot("create", "s")
        self.cluster.dogfs("mkdir", "/strong", "--policy", "rep-3")
        self.snapshot("restore", "s", "--to", "/strong", below="/tree")
        self.assertEqual(described(self.via.mounted("/strong")), described(top))

    def test_a_diff_has_every_hard_link(self):
        """The situation of Ceph's bug report 70953."""
        top = self.via.mounted(self.path)
        for name in "a/file", "gone", "same":
            self.put(name)
        os.link(top / "a/file", top / "link")
        self.snapshot("create", "one")
        (top / "link").write_bytes(b"new")
        (top / "gone").rename(top / "come")
        self.snapshot("create", "two")
        for later in ["two"], []:
            self.assertEqual(
                {row["path"].removeprefix(self.path): row["change"]
                 for row in self.snapshot("diff", "one", *later)},
                {"/a/file": "modified", "/link": "modified", "/gone": "removed", "/come": "added"})
        self.files.remove(self.path + "/a", recursive=True)
        for below, changes in ("/a", ["removed"] * 2), ("/link", ["modified"]), ("/same", []):
            rows = self.snapshot("diff", "one", below=below)
            self.assertEqual([row["change"] for row in rows], changes)
        self.assertEqual([row["name"] for row in self.snapshot("list")], ["one", "two"])

    def test_readers_see_the_old_files(self):
        file, local = self.path + "/a/file", self.cluster.place / "local"
        self.put("a/file", old := os.urandom(30_000))
        self.files.create_snapshot(self.path, "s")
        self.files.remove(self.path, recursive=True)

        def read(verb, *words):
            return self.cluster.dogfs(verb, "--snapshot", "s", *words)

        self.assertEqual(read("cat", self.path + "/*/file"), old)
        for words in ("ls", "-l", self.path + "/a"), ("stat", file), ("du", self.path):
            self.assertIn(b"30000", read(*words, "--json"))
        for verb in "find", "tree", "why", "sum":
            read(verb, self.path if verb in ("find", "tree") else file)
        read("sync", "dogfs:" + self.path, local)
        read("get", "-r", self.path + "/a", local / "b")
        self.assertEqual([(local / name / "file").read_bytes() for name in "ab"], [old, old])
        self.assert_fails(self.cluster.run("sync", "--snapshot", "s", local, "dogfs:/"), 2)
        self.assert_fails(self.cluster.run("ls", "--snapshot", "s", "/"), 3)
        then = pickle.loads(pickle.dumps(self.files.at_snapshot("s")))
        with then.open(file, hold=True) as opened:
            self.assertEqual((opened.read(), then.get(file, -5)), (old, old[-5:]))
        self.assertEqual((then.listdir(self.path), then.stat(file).size), (["a"], len(old)))
        self.assertEqual([(one.path, one.name) for one in then.snapshots(file)], [(self.path, "s")])
        mounted = self.fresh_mount(self.path, "--snapshot", "s") / "a/file"
        with open(mounted, "rb") as opened:
            fcntl.lockf(opened, fcntl.LOCK_SH)
            self.assertEqual(opened.read(), old)
        for change in (lambda: then.put("/x", b""), lambda: then.open("/x", "w"),
                       lambda: then.mkdir("/x"), mounted.unlink):
            with self.assertRaises(OSError) as caught:
                change()
            self.assertEqual(caught.exception.errno, errno.EROFS)
        self.snapshot("restore", "s", below="/a/file")
        self.files.delete_snapshot(self.path, "s")
        self.assertRaises(FileNotFoundError, then.get, file)
        self.assertEqual(self.files.get(file), old)

    def test_versions_and_locks_stay(self):
        self.path, s3 = "/vault", self.via.s3
        s3("PUT", self.path, headers={"x-amz-bucket-object-lock-enabled": "true"})
        keys, held = ["a", "a/b", "c", "d/", "e//f"], {"x-amz-object-lock-legal-hold": "ON"}
        for key in keys:
            s3("PUT", f"/vault/{key}", b"old" * (key != "d/"), held | {"x-amz-meta-dog": key})
        listing = s3("GET", self.path).body
        self.snapshot("create", "s")
        for key in keys:
            s3("DELETE", f"/vault/{key}")
        for key in "a", "c/new":
            s3("PUT", f"/vault/{key}", b"new", held)
        before = set(xml_values(s3("GET", "/vault?versions"), "VersionId"))
        self.snapshot("restore", "s")
        self.assertEqual(s3("GET", self.path).body, listing)
        self.assertLess(before, set(xml_values(s3("GET", "/vault?versions"), "VersionId")))
        self.assertEqual(self.snapshot("restore", "s")[-1]["files"], 0)
        self.snapshot("restore", "s", "--to", "/copy")
        self.assertEqual([s3("GET", "/copy/" + key).headers["x-amz-meta-dog"] for key in keys],
                         keys)
        self.assertRaises(Refused, s3, "GET", "/copy?object-lock")

    def test_encryption_names_old_bytes(self):
        key, prefix = os.urandom(32), "x-amz-server-side-encryption-customer-"
        customer = {prefix + "algorithm": "AES256", prefix + "key": base64.b64encode(key).decode(),
                    prefix + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}
        self.via.s3("PUT", self.path + "/theirs", bytes(9000), customer)
        self.put("file", bytes(9000))

        def named(name):
            self.snapshot("create", name)
            rows = self.cluster.rows("admin", "policy", self.path, "--encrypt", "--existing")
            return [one["name"] for row in rows for one in row.get("snapshots", [])]

        self.assertEqual([named("plain"), named("first")], [["plain"]] * 2)
        self.cluster.dogfs("admin", "key", "rotate", "default")
        self.assertEqual(named("second"), ["plain", "first", "second"])
        self.cluster.dogfs("rm", self.path + "/*")
        self.snapshot("restore", "plain")
        self.assertIn("x-amz-server-side-encryption",
                      self.via.s3("GET", self.path + "/file").headers)
        self.assertEqual(self.via.s3("GET", self.path + "/theirs", headers=customer).body,
                         bytes(9000))

    def test_several_pages_of_names(self):
        names = [f"{i:04}" for i in range(1020)]
        self.files.put_many({f"{self.path}/{name}": b"" for name in names})
        self.snapshot("create", "s")
        self.cluster.dogfs("rm", self.path + "/??00", self.path + "/1019")
        for name in "0999a", "z":
            self.put(name)
        self.assertEqual(self.snapshot("restore", "s", "--keep-new")[-1]["files"], 12)
        self.assertEqual(self.snapshot("restore", "s")[-1]["removals"], 2)
        self.assertEqual(self.files.listdir(self.path), names)

    def test_mistakes_change_nothing(self):
        self.put("a/file")
        self.snapshot("create", "s", "--keep-until", "1d")
        self.put("new")
        path, user = self.path, self.cluster.add_user("ada", "readwrite")
        for code, *words in (
                (4, "create", path, "s"), (2, "create", path, "a/b"), (3, "create", "/none", "s"),
                (2, "create", path, "t", "--keep-until", "2040"), (5, "delete", path, "s"),
                (3, "delete", path + "/a", "s"), (2, "delete", path, ""),
                (3, "restore", path + "/new", "s"), (3, "restore", "/", "s"),
                (2, "restore", path, "s", "--to", "/.users"), (2, "restore", path, "s", "--to", ""),
                (4, "restore", path + "/a/file", "s", "--to", path, "--delete"),
                (2, "schedule", path, "--every", "0"), (2, "schedule", path, "--keep", "3"),
                (2, "schedule", path, "--every", "1h", "--keep", "3m"),
                (3, "schedule", "/none", "--every", "1h"), (3, "schedule", path, "--remove")):
            with self.subTest(words):
                self.assert_fails(self.cluster.run("snapshot", *words), code)
        for words in ("create", path, "t"), ("restore", path, "s"), ("schedule",):
            self.assert_denied(self.cluster.run("snapshot", *words, key=user))
        self.assertEqual(self.cluster.dogfs("cat", "--snapshot", "s", path + "/a/file", key=user),
                         b"old")
        self.assertEqual((self.files.listdir(path), len(self.snapshot("list"))), (["a", "new"], 1))


class Servers(MachineCase):
    def test_schedules_outlive_a_restart(self):
        """The situation of Ceph's bug report 45115."""
        cluster = self.new_cluster(*SMALL)

        def scheduled():
            return [row["name"] for row in cluster.rows("snapshot", "list")][1:]

        cluster.dogfs("mkdir", "/d")
        cluster.dogfs("snapshot", "create", "/d", "mine")
        cluster.dogfs("snapshot", "schedule", "/d", "--every", "1s", "--keep", "2")
        last = eventually(scheduled, "a scheduled snapshot")[-1]
        for verb in "kill", "start":
            cluster.dogfs("cluster", verb, "meta-1")
        eventually(lambda: scheduled()[0] > last, "later snapshots")
        cluster.dogfs("rm", "-r", "/d")
        eventually(lambda: cluster.rows("snapshot", "schedule")[0]["failure"], "a failure")
        eventually(lambda: len(scheduled()) == 2, "the retention")
        cluster.dogfs("snapshot", "restore", "/d", "mine")
        eventually(lambda: not cluster.rows("snapshot", "schedule")[0]["failure"], "a success")

    def test_fsck_names_snapshot_and_path(self):
        """The situation of the bug report HDFS-9231."""
        cluster = MountedCluster()
        self.addCleanup(cluster.close)
        # The shards are found by their size, so a slow server must not cause stand-in replicas.
        cluster.environment |= {"DOGFS_SUSPECT_AFTER": "1m", "DOGFS_DEAD_AFTER": "2m"}
        cluster.up("--meta", 1, "--chunk", 3, "--policy", "rs-2-1")
        cluster.dogfs("admin", "stand-ins", "off")
        cluster.dogfs("mkdir", "/d")
        cluster.dogfs("put", "-", "/d/file", given=bytes(1_100_000))
        cluster.dogfs("snapshot", "create", "/d", "monday")
        cluster.dogfs("rm", "/d/file")
        cluster.dogfs("fsck", "--deep")
        if not why_no_mounts():  # no mount has enabled mounts here
            mount = cluster.mount("--path", "/d", "--snapshot", "monday")
            self.assertEqual([len(one.read_bytes()) for one in mount.directory.iterdir()],
                             [1_100_000])
        for shard in cluster.directory.glob("chunk-[12]/**/*"):
            if shard.is_file() and 500_000 < shard.stat().st_size < 600_000:
                with open(shard, "r+b") as file:
                    file.seek(100_000)
                    file.write(b"damage")
        for words in ["--deep"], []:
            self.assert_fails(cluster.run("fsck", *words), 7, "/d/file (snapshot monday of /d)")


if __name__ == "__main__":
    unittest.main()
