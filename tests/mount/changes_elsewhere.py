"""Tests a mount whose kernel has cached data that another mount has just changed."""

import fcntl
import os
import struct
import time

from mounted import MountCase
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
