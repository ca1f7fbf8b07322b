"""A build notices replaced system headers, libraries and compilers, though they are older than what
was built from them. A small project uses the toolchain of DogFS, with a "system" of its own.

    python3 tests/cmake/system_changes_test.py
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
LONG_AGO = 1_000_000_000

PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small LANGUAGES C CXX)
include("{source}/tools/cmake/toolchain.cmake")
include("{system}/package.cmake")
include_directories(SYSTEM "{system}")
add_executable(program main.cc)
target_precompile_headers(program PRIVATE <precompiled.h>)
target_compile_definitions(program PRIVATE PACKAGE=${{PACKAGE}})
target_link_libraries(program "{system}/libnumber.a")
add_executable(bystander bystander.cc)
"""
MAIN = """
#include <plain.h>
extern "C" int printf(const char*, ...);
extern "C" int library();
int main() { printf("%d %d %d %d %d", precompiled(), PLAIN, library(), PACKAGE, COMPILER); }
"""


class SystemChanges(unittest.TestCase):
    settings: tuple[str, ...] = ()

    def setUp(self):
        self.place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs-system."))
        self.addCleanup(shutil.rmtree, self.place)
        self.system, project = self.place / "system", self.place / "project"
        self.tree = project / "build"
        self.system.mkdir()
        project.mkdir()
        (project / "CMakeLists.txt").write_text(PROJECT.format(source=SOURCE, system=self.system))
        (project / "main.cc").write_text(MAIN)
        (project / "bystander.cc").write_text("int main() {}\n")
        self.install("precompiled.h", b"inline int precompiled() { return 1; }\n")
        self.install("plain.h", b"#define PLAIN 1\n")
        self.install("package.cmake", b"set(PACKAGE 1)\n")
        self.install_library(1)
        self.install_compiler(1)
        self.run_command("cmake", "-G", "Ninja", "-S", project, "-B", self.tree, *self.settings,
                         "-DCMAKE_C_COMPILER=clang-19", f"-DCMAKE_CXX_COMPILER={self.system}/c++")
        self.build("1 1 1 1 1")

    def run_command(self, *words):
        done = subprocess.run(words, env=os.environ | {"CCACHE_DIR": str(self.place / "cache")},
                              cwd=self.place, text=True, capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def install(self, name, content, time=LONG_AGO):
        """As dpkg does: a new file, with the time of its package, renamed over the old one."""
        new = self.system / "new"
        new.write_bytes(content)
        new.chmod(0o755)
        os.utime(new, (time, time))
        new.replace(self.system / name)

    def install_library(self, number):
        (self.place / "number.c").write_text(f"int library(void) {{ return {number}; }}\n")
        self.run_command("clang-19", "-c", "number.c")
        self.run_command("ar", "rcs", "number.a", "number.o")
        self.install("libnumber.a", (self.place / "number.a").read_bytes())

    def install_compiler(self, number):
        self.install("c++", f'#!/bin/sh\nexec clang++-19 -DCOMPILER={number} "$@"\n'.encode())

    def build(self, prints):
        """The names of the files that were compiled or linked."""
        said = self.run_command("ninja", "-C", self.tree)
        self.assertEqual(self.run_command(self.tree / "program"), prints, said)
        return set(re.findall(r"(?m)(?:Building|Linking) CXX \w+ (?:\S*/)?(\S+)$", said))

    def test_headers(self):
        self.install("precompiled.h", b"inline int precompiled() { return 22; }\n", LONG_AGO - 1)
        self.assertEqual(self.build("22 1 1 1 1"), {"cmake_pch.hxx.pch", "main.cc.o", "program"})
        self.install("precompiled.h", b"inline int precompiled() { return 33; }\n", LONG_AGO - 1)
        self.build("33 1 1 1 1")  # size and time are the same
        self.install("plain.h", b"#define PLAIN 2\n")
        self.assertEqual(self.build("33 2 1 1 1"), {"main.cc.o", "program"})
        self.install("precompiled.h", b"inline int precompiled() { return 33; }\n", LONG_AGO - 2)
        (self.tree / "CMakeFiles/program.dir/main.cc.o").unlink()
        self.build("33 2 1 1 1")  # only the time differs
        self.install("plain.h", b"#define PLAIN 2\n")
        self.assertEqual(self.build("33 2 1 1 1"), set())  # the same file was installed again

    def test_library_package_and_compiler(self):
        self.install_library(2)
        self.assertEqual(self.build("1 1 2 1 1"), {"program"})
        self.install("package.cmake", b"set(PACKAGE 2)\n")
        self.assertNotIn("bystander", self.build("1 1 2 2 1"))
        self.install_compiler(2)
        self.assertIn("bystander.cc.o", self.build("1 1 2 2 2"))
        self.assertEqual(self.build("1 1 2 2 2"), set())


class WithoutCompilerCache(SystemChanges):
    settings = ("-DCCACHE_PROGRAM=",)


if __name__ == "__main__":
    unittest.main()
