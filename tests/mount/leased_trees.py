"""Tests leases on directories. The cases are part of CachedTrees, and share its cluster."""

import os
import signal
import sys
import time

from mounted import eventually
from workloads import shell


class LeasedTrees:
    def queries_of(self, command, mount):
        before = mount.metric("queries_total")
        shell(command, mount.directory)
        return mount.metric("queries_total") - before

    def leasing_mount(self):
        mount = self.own_mount()
        eventually(lambda: not (mount.directory / "missing").exists()
                   and mount.metric("leased_directories") == 1, "a lease")
        return mount

    def test_a_tree_that_one_mount_uses_alone_costs_almost_no_query(self):
        shell("mkdir -p source/pack; cd source; for i in $(seq 20); do echo x=$i >pack/m$i.py;"
              "echo from . import m$i; done >pack/__init__.py; git init -q; git add .;"
              "git -c user.name=a -c user.email=a@b commit -qm first",
              self.cluster.place)
        mount = self.leasing_mount()
        self.assertLessEqual(
            self.queries_of(f"git clone -q '{self.cluster.place}/source' tree", mount), 50)
        commands = ("git -C tree --no-optional-locks status", "ls -lR",
                    f"cd tree; {sys.executable} -SB -c 'import pack'")
        for command in commands:
            shell(command, mount.directory)
        time.sleep(1.1)  # the kernel's caches end
        for command in (*commands, "rm -rf tree"):
            self.assertLessEqual(self.queries_of(command, mount), 5, command)

    def test_every_kind_of_change_recalls_a_lease(self):
        changes = {
            "write": lambda name: (self.a / name).write_text("newer"),
            "chmod": lambda name: (self.a / name).chmod(0o600),
            "xattr": lambda name: os.setxattr(self.a / name, "user.a", b"1"),
            "put": lambda name: self.cluster.dogfs("put", __file__, f"{self.path}/{name}"),
            "append": lambda name: self.cluster.dogfs("append", __file__, f"{self.path}/{name}"),
        }

        def seen(path):
            with open(path) as file:
                return file.read(), os.fstat(file.fileno()).st_mode, os.listxattr(path)

        mount = self.leasing_mount()
        shell(f"for d in {' '.join(changes)}; do mkdir $d; echo old >$d/f; done", mount.directory)
        for kind, change in changes.items():
            before = seen(mount.directory / kind / "f")
            change(f"{kind}/f")
            self.assertNotEqual(seen(mount.directory / kind / "f"), before, kind)
        self.assertGreater(mount.metric("recalled_leases_total"), 0)

    def test_a_native_removal_of_a_tree_recalls_the_leases_below(self):
        mount = self.leasing_mount()
        shell("mkdir -p x/y; echo old >x/y/f; cat x/y/f", mount.directory)
        self.cluster.dogfs("rm", "-r", f"{self.path}/x")
        self.assertRaises(FileNotFoundError, (mount.directory / "x/y/f").read_text)

    def test_a_frozen_holder_stops_no_writer_and_then_sees_the_change(self):
        mount = self.leasing_mount()
        mount.signal(signal.SIGSTOP)
        (self.a / "missing").touch()
        mount.signal(signal.SIGCONT)
        self.assertTrue((mount.directory / "missing").exists())

    def test_the_list_of_mounts_shows_the_holders(self):
        holder, plain = self.leasing_mount(), self.own_mount("--no-leases")
        os.listdir(plain.directory)

        def counts():
            rows = self.cluster.rows("admin", "mounts")
            leased = {row["mount_point"]: row["leased_directories"] for row in rows}
            return [leased.get(str(mount.directory)) for mount in (holder, plain)]

        eventually(lambda: counts() == [1, 0], "the holder in the list")
