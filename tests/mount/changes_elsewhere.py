"""Tests a mount whose kernel has cached data that another mount has just changed."""

import errno
import fcntl
import os
import pathlib
import pwd
import struct
import time
import unittest

from mounted import MountCase
from samba_share import HAS_SAMBA, shared_by_samba
from workloads import shell

NOBODY = "setpriv --reuid nobody --regid nogroup --clear-groups"


class ChangesElsewhere(MountCase):
    def test_a_rotated_log_is_not_overwritten(self):
        (self.a / "log").write_text("old")
        (self.b / "log").stat()
        shell("mv log log.1; : >log", self.a)
        (self.b / "log.1").stat()
        (self.b / "log").write_text("new")
        self.assertEqual([(self.a / name).read_text() for name in ("log", "log.1")], ["new", "old"])

    def test_an_open_log_keeps_its_records_without_its_name(self):
        log, records = self.path + "/log", b"record\n" * 2000
        for removal in (("put", "-", log), ("rm", log)):
            self.cluster.dogfs("append", "-", log, given=records)
            with open(self.b / "log", "rb") as file:
                self.cluster.dogfs(*removal, given=b"")
                os.listxattr(file.fileno())  # fetches the file's new status
                self.assertEqual(file.read(), records)

    def test_a_linked_snapshot_is_not_overwritten(self):
        shell("echo old >f; ln f snapshot", self.a)
        (self.b / "f").stat()
        shell("echo new >t; mv t f", self.a)
        (self.b / "snapshot").read_text()
        (self.b / "f").write_text("edit")
        self.assertEqual((self.a / "snapshot").read_text(), "old\n")

    def test_truncate_spares_a_file_that_was_replaced(self):
        shell("echo old >f; echo new >t", self.a)
        with open(self.a / "f") as old:
            (self.b / "f").stat()
            os.rename(self.a / "t", self.a / "f")
            os.truncate(self.b / "f", 1)
            self.assertEqual(((self.a / "f").read_text(), old.read()), ("n", "old\n"))

    def test_open_checks_the_new_mode(self):
        (self.a / "f").write_text("public")
        said = shell(f"{NOBODY} cat {self.b}/f; chmod 600 f; echo secret >f;"
                     f"! {NOBODY} cat {self.b}/f", self.a)
        self.assertEqual(said, "public")

    def test_sendfile_gets_the_new_length(self):
        (self.a / "f").write_text("a" * 10)
        (self.b / "f").read_text()
        shell("echo -n bbbbb >>f", self.a)
        with open(self.b / "f", "rb") as source, open(self.b / "copy", "wb") as copy:
            self.assertEqual(os.sendfile(copy.fileno(), source.fileno(), 0, 99), 15)

    def test_listings_do_not_keep_old_pages_alive(self):
        (self.a / "f").write_text("a" * 9000)
        before = (self.a / "f").stat()
        with open(self.b / "f", "rb", buffering=0) as file:
            file.read(1)
            (self.a / "f").write_text("b" * 9000)
            os.utime(self.a / "f", ns=(before.st_atime_ns, before.st_mtime_ns))
            for _ in range(6):
                os.listdir(self.b)
                time.sleep(0.25)
            self.assertEqual(file.read(1), b"b")

    def test_close_ends_the_lock_of_an_open_file_description(self):
        lock = struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0)
        with open(self.a / "f", "w") as other:
            for _ in range(10):
                with open(self.a / "f", "r+") as file:
                    fcntl.fcntl(file, fcntl.F_OFD_SETLK, lock)
                in_the_way = fcntl.fcntl(other, fcntl.F_OFD_GETLK, lock)
                self.assertEqual(struct.unpack("h", in_the_way[:2])[0], fcntl.F_UNLCK)

    def test_one_mount_wins_the_rename_of_any_kind_of_job(self):
        jobs = {"directory": "mkdir job", "linked": "touch job; ln job copy",
                "symbolic": "ln -s nowhere job", "replacing": "touch job taken"}
        for kind, making in jobs.items():
            with self.subTest(kind):
                shell(f"mkdir {kind}; cd {kind}; {making}", self.a)
                os.listdir(self.b / kind)
                os.rename(self.a / kind / "job", self.a / kind / "taken")
                self.assert_errno(errno.ENOENT, os.rename, self.b / kind / "job",
                                  self.b / kind / "taken")

    def test_a_rename_of_two_names_that_have_just_moved_succeeds(self):
        shell("echo 1 >one; echo 2 >two", self.b)
        shell("mv one source; mv two target", self.a)
        os.rename(self.b / "source", self.b / "target")
        self.assertEqual(shell("cat *", self.a), "1\n")

    def test_calls_in_a_replaced_directory_reach_the_new_directory(self):
        calls = [os.mkdir, os.mkfifo, pathlib.Path.touch, lambda path: os.symlink("x", path),
                 lambda path: os.link(self.b / "f", path),
                 lambda path: os.rename(self.b / "f", path)]
        (self.a / "f").touch()
        for number, call in enumerate(calls):
            with self.subTest(number):
                (self.b / str(number)).mkdir()
                shell(f"rmdir {number}; mkdir {number}", self.a)
                call(self.b / str(number) / "new")
                self.assertEqual(os.listdir(self.a / str(number)), ["new"])

    def test_an_open_directory_that_was_removed_is_empty(self):
        (self.b / "gone").mkdir()
        gone = os.open(self.b / "gone", os.O_RDONLY)
        self.addCleanup(os.close, gone)
        (self.a / "gone").rmdir()
        for pause in (0, 1.1):  # with cached attributes, and without
            time.sleep(pause)
            os.fstat(gone)
            self.assert_errno(errno.ENOENT, lambda: os.stat("f", dir_fd=gone))
            self.assert_errno(errno.ENOENT, lambda: os.mkdir("f", dir_fd=gone))
            self.assert_errno(errno.ENOENT, lambda: os.open("f", os.O_CREAT, dir_fd=gone))
        self.assertEqual((os.fstat(gone).st_nlink, os.listdir(gone)), (0, []))

    def test_a_program_runs_once_it_is_executable(self):
        (self.a / "f").write_text("#!/bin/sh\necho runs")
        self.assertEqual(shell(f"cat f >/dev/null; chmod +x {self.a}/f; ./f", self.b), "runs\n")

    @unittest.skipUnless(HAS_SAMBA, "needs the packages samba, samba-vfs-modules and smbclient")
    def test_a_client_of_samba_and_another_mount_see_the_changes_of_each_other(self):
        (place := self.cluster.place / "samba").mkdir()
        (place / "report").write_bytes(report := os.urandom(300_000))
        (place / "note").write_text("a stream")
        os.chown(self.a, pwd.getpwnam("nobody").pw_uid, -1)
        with shared_by_samba(self.a, place) as client:
            client("mkdir box; put report draft; put note draft:note; rename draft box/report")
            stored = self.b / "box/report"
            self.assertEqual((stored.read_bytes(), stored.owner()), (report, "nobody"))
            self.assertIn("security.NTACL", os.listxattr(stored))
            (self.b / "box/reply").write_text("thanks")
            client("cd box; get reply; get report:note stream; rm report")
        self.assertEqual(shell("cat reply stream", place), "thanksa stream")
        self.assertEqual(os.listdir(self.b / "box"), ["reply"])
