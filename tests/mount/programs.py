"""Ordinary programs on mounts of a secure cluster with four groups, in an encrypted directory."""

import errno
import mmap
import os
import pathlib
import random

from mounted import SMALL, MountCase
from workloads import shell

MIB = 1 << 20
SOURCES = pathlib.Path(__file__).resolve().parents[2] / "core/base"


class EncryptedCase(MountCase):
    OPTIONS = (*SMALL, "--secure", "--groups", "4")
    TOP = "/secret"

    @classmethod
    def prepare(cls):
        cls.cluster.dogfs("mkdir", cls.TOP)
        cls.cluster.dogfs("admin", "policy", cls.TOP, "--encrypt")


class Programs(EncryptedCase):
    def make_tree(self) -> pathlib.Path:
        tree = self.cluster.place / self._testMethodName
        shell(f"""cp -r {SOURCES} {tree} && cd {tree} && mkdir -m 2750 more && mkfifo more/pipe
            ln error.h more/hard && ln -s ../error.h more/soft && ln -s nowhere dangling
            mknod more/null c 1 3 && chown -h daemon:daemon time.h dangling && chmod 4711 ids.h
            head -c 3000000 /dev/urandom >'more/grüße & co' && touch -d 1960-01-01 empty""",
              self.cluster.place)
        return tree

    def assert_same_tree(self, source: pathlib.Path, copy: pathlib.Path) -> None:
        listing = (r"find . -printf '%p %y %m %u %g %l %Ts\n';"
                   r"find . ! -type d -printf '%p %n %s\n'")
        self.assertEqual(*(sorted(shell(listing, place).splitlines()) for place in (source, copy)))
        self.assertEqual(shell(f"rsync -aHcni {source}/ {copy}/", source), "")

    def test_tar(self):
        tree = self.make_tree()
        shell(f"tar -C {tree} --format=posix -c . | tar -xp", self.a)
        self.assert_same_tree(tree, self.own_mount("--shared").directory)

    def test_rsync(self):
        tree = self.make_tree()
        shell(f"rsync -aH {tree}/ ./", self.a)
        shell("echo more >>error.h && rm buffer.h", tree)
        shell(f"rsync -aH --inplace --no-whole-file --delete {tree}/ ./", self.a)
        self.assert_same_tree(tree, self.own_mount("--shared").directory)

    def test_git(self):
        commit = "git -c user.name=test -c user.email=test@example.org commit -qam"
        shell(f"cp -r {SOURCES} origin && cd origin && git init -q && git add . && {commit} first",
              self.cluster.place)
        shell(f"git clone -q --no-local {self.cluster.place}/origin clone && cd clone &&"
              f"echo more >>error.h && {commit} second && git gc -q", self.a)
        self.assertEqual(shell("git clone -q clone again && cd again && git fsck --strict &&"
                               "git status --porcelain && git log --format=%s", self.b),
                         "second\nfirst\n")

    def test_cmake(self):
        (self.a / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(hello C)\nadd_executable(hello main.c)")
        for code in (3, 4):
            (self.a / "main.c").write_text(f"int main(void) {{ return {code}; }}\n")
            shell("CC=clang-19 cmake -G Ninja -B build && cmake --build build", self.a)
            self.assertEqual(shell("build/hello || echo $?", self.b), f"{code}\n")
        self.assertIn("no work to do", shell("cmake --build build", self.a))

    def test_mapped_pages_that_are_written_after_close(self):
        (self.a / "f").write_bytes(bytes(MIB))
        with open(self.a / "f", "r+b") as file:
            mapped = mmap.mmap(file.fileno(), 0)
        mapped[5000:5004] = b"late"
        mapped.close()
        self.assertEqual((self.b / "f").read_bytes(), bytes(5000) + b"late" + bytes(MIB - 5004))

    def test_extended_attributes(self):
        (self.a / "f").touch()
        os.setxattr(self.a / "f", "user.colour", b"\0\xffred")
        self.assertEqual(os.listxattr(self.b / "f"), ["user.colour"])
        self.assertEqual(os.getxattr(self.b / "f", "user.colour"), b"\0\xffred")
        self.assert_errno(errno.EEXIST, os.setxattr, self.b / "f", "user.colour", b"",
                          os.XATTR_CREATE)
        os.removexattr(self.b / "f", "user.colour")
        self.assert_errno(errno.ENODATA, os.getxattr, self.a / "f", "user.colour")

    def test_a_copy_moves_no_bytes(self):
        content = random.Random(1).randbytes(5 * MIB)
        (self.a / "f").write_bytes(content)
        before = self.second.metric("read_bytes_total")
        with open(self.b / "f", "rb") as source, open(self.b / "copy", "wb") as copy:
            self.assertEqual(os.copy_file_range(source.fileno(), copy.fileno(), 4 * MIB, 77, 5),
                             4 * MIB)
        self.assertEqual(self.second.metric("read_bytes_total"), before)
        self.assertEqual((self.a / "copy").read_bytes(), bytes(5) + content[77:4 * MIB + 77])

    def test_random_changes_agree_with_a_local_file(self):
        draw = random.Random(7)
        paths = (self.a / "f", self.cluster.place / "model")
        files = [self.enterContext(open(path, "w+b", buffering=0)).fileno() for path in paths]
        for step in range(400):
            offset, size = draw.randrange(2 * MIB), draw.choice((1, 100, 5000, 300000, 1500000))
            kind, content = draw.randrange(10), draw.randbytes(size)
            for file in files:
                if kind == 0:
                    os.ftruncate(file, offset)
                elif kind == 1:
                    os.copy_file_range(file, file, size, offset, offset + size + 3)
                elif kind == 2:
                    os.posix_fallocate(file, offset, size)
                else:
                    os.pwrite(file, content, offset)
            if step % 3 == 0:
                os.fsync(files[0])
            if step % 30 == 0:
                self.assertTrue((self.b / "f").read_bytes() == paths[1].read_bytes(), step)
        os.fsync(files[0])
        self.assertTrue(self.cluster.dogfs("cat", self.path + "/f") == paths[1].read_bytes())

    def test_merging_costs_under_a_byte_for_each_byte_of_random_writes(self):
        draw, writes = random.Random(3), 4096
        model = bytearray(draw.randbytes(16 * MIB))
        (self.a / "f").write_bytes(model)
        before = self.first.metric("merged_bytes_total")
        with open(self.a / "f", "r+b", buffering=0) as file:
            for step in range(writes):
                offset, page = draw.randrange(4096) * 4096, draw.randbytes(4096)
                model[offset:offset + 4096] = page
                os.pwrite(file.fileno(), page, offset)
                if step % 64 == 63:
                    os.fsync(file.fileno())
        merged = self.first.metric("merged_bytes_total") - before
        self.assertGreater(merged, writes * 2048)
        self.assertLess(merged, writes * 3072 + 6 * MIB)
        self.assertTrue((self.b / "f").read_bytes() == model)

    def test_a_file_that_is_removed_elsewhere_keeps_its_key(self):
        self.cluster.dogfs("trash", "1d")
        for name, content in (("small", b"PLAIN-SECRET"), ("large", b"PLAIN-SECRET" * 5000)):
            (self.a / name).touch()
            with open(self.a / name, "r+b", buffering=0) as file:
                os.unlink(self.b / name)
                file.truncate(0)
                file.write(content)
                os.fsync(file.fileno())
        self.assertEqual(shell("! grep -rlF PLAIN-SECRET .", self.cluster.directory), "")
