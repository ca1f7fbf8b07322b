"""Tests which requests a mount answers from its caches, with --cache and without."""

import errno
import fcntl
import os
import sys
import time

from leased_trees import LeasedTrees
from mounted import MountCase
from workloads import shell


class CachedTrees(LeasedTrees, MountCase):
    def cached_mount(self, lifetime="1h"):
        """A lease would show others' changes at once, and hide how --cache ends its answers."""
        return self.own_mount("--cache", lifetime, "--no-leases")

    def test_a_second_import_asks_almost_nothing(self):
        shell("mkdir pack; for i in $(seq 20); do echo x=$i >pack/m$i.py;"
              "echo from . import m$i; done >pack/__init__.py;"
              f"{sys.executable} -m compileall -q pack", self.a)
        mount = self.cached_mount()
        counts = []
        for pause in (0, 1.2):  # the kernel's caches end
            time.sleep(pause)
            before = mount.metric("queries_total")
            shell(f"{sys.executable} -SB -c 'import pack; assert pack.m20.x == 20'",
                  mount.directory)
            counts.append(mount.metric("queries_total") - before)
        self.assertGreater(counts[0], 40)
        self.assertLessEqual(counts[1], 3)

    def test_own_changes_show_at_once(self):
        said = shell("test ! -e f; ls; echo 1 >f; ls; cat f; echo 22 >g; mv g f; cat f;"
                     "echo 3 >>f; cat f; chmod 600 f; stat -c %a f; rm f; test ! -e f; ls",
                     self.cached_mount().directory)
        self.assertEqual(said.split(), ["f", "1", "22", "22", "3", "600"])

    def test_a_missing_name_ends_with_a_refusal_or_a_lock(self):
        (self.a / "lock").touch()
        cached = self.cached_mount().directory
        with open(cached / "lock") as lock:
            for name, end in (
                    ("d", lambda: self.assert_errno(errno.EEXIST, os.mkdir, cached / "d")),
                    ("e", lambda: fcntl.flock(lock, fcntl.LOCK_EX))):
                self.assertFalse((cached / name).exists())
                (self.a / name).mkdir()
                self.assertFalse((cached / name).exists())
                end()
                self.assertTrue((cached / name).exists())

    def test_a_missing_name_ends_with_the_stated_time(self):
        cached = self.cached_mount("1s").directory
        self.assertFalse((cached / "f").exists())
        (self.a / "f").touch()
        time.sleep(1)
        self.assertTrue((cached / "f").exists())

    def test_a_writer_finds_a_tree_that_was_made_anew(self):
        shell("mkdir -p x/y; echo old >x/y/f", self.a)
        cached = self.cached_mount().directory
        (cached / "x/y/f").read_text()
        shell("rm -r x; mkdir -p x/y; echo new >x/y/f", self.a)
        shell("echo made >x/y/g; echo more >>x/y/f", cached)
        self.assertEqual(shell("cat x/y/*", self.a).split(), ["new", "more", "made"])

    def test_a_replaced_directory_is_not_listed_as_empty(self):
        shell("mkdir 1 2; touch 1/old 2/new; ln -s 1 current", self.a)
        cached = self.cached_mount().directory
        (cached / "current/old").read_text()
        shell("ln -s 2 next; mv -T next current; rm -r 1", self.a)
        time.sleep(1.1)  # the kernel's caches end
        self.assertEqual(os.listdir(cached / "current"), ["new"])

    def test_a_directory_shows_the_names_that_prevent_its_removal(self):
        shell("mkdir d e other", self.a)
        cached = self.cached_mount().directory
        for name, remove in (("d", os.rmdir), ("e", (cached / "other").rename)):
            self.assertEqual(os.listdir(cached / name), [])
            (self.a / name / "f").touch()
            self.assert_errno(errno.ENOTEMPTY, remove, cached / name)
            self.assertEqual(os.listdir(cached / name), ["f"])

    def test_without_the_option_a_miss_hides_no_new_file(self):
        def create(path):
            self.assert_errno(errno.EEXIST, os.open, path, os.O_CREAT | os.O_EXCL)

        for number, use in enumerate((os.stat, lambda path: path.read_text(), create)):
            self.assertFalse((self.b / str(number)).exists())
            (self.a / str(number)).touch()
            use(self.b / str(number))

    def test_without_the_option_a_miss_hides_no_new_directory_on_a_path(self):
        for number, create in enumerate((os.mkdir, lambda path: path.touch(exist_ok=False))):
            self.assertFalse((self.b / str(number)).exists())
            (self.a / str(number)).mkdir()
            create(self.b / str(number) / "new")

    def test_a_creation_after_a_miss_needs_no_second_query(self):
        mount = self.cached_mount()
        self.assertFalse((mount.directory / "new").exists())
        before = mount.metric("queries_total")
        (mount.directory / "new").touch(exist_ok=False)
        self.assertEqual(mount.metric("queries_total"), before)

    def test_a_removal_keeps_the_other_names_of_its_directory(self):
        shell("touch $(seq 40)", self.a)
        mount = self.cached_mount()
        shell("ls -l; sleep 1.1", mount.directory)  # the kernel's caches end
        self.assertLessEqual(self.queries_of("rm $(seq 40)", mount), 3)
