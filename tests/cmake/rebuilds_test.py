"""What a build compiles after an edit and in a second checkout, and which compiler it refuses. A
small project uses the CMake files of DogFS.

    python3 tests/cmake/rebuilds_test.py
"""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
FILES = {
    ".gitignore": "build\n",
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
project(small LANGUAGES C CXX)
set(DOGFS_BATCH 100)
include(tools/cmake/toolchain.cmake)
include(tools/cmake/targets.cmake)
dogfs_library(base base LINK fmt::fmt)
dogfs_library(upper upper LINK base)
dogfs_program(program main LINK upper)
""",
    "tools/cmake/batches.cmake": "dogfs_batch(upper FULL WITH base)\ndogfs_batch(program NONE)\n",
    "tools/cmake/unit_exceptions.cmake": "dogfs_private_names(upper/b.cc kOwn)\n",
    "base/precompiled.h": '#include "base/shared.h"\n',
    "base/shared.h": "#pragma once\nconstexpr int kShared = 1;\nint a();\nint b();\n",
    "base/a.cc": "static const int kOwn = 2;\nint a() { return kOwn; }\n",
    "upper/b.cc": '#include "base/shared.h"\nstatic const int kOwn = 30;\n'
                  "int b() { return a() + kOwn; }\n",
    "main/main.cc": '#include "base/shared.h"\nextern "C" int printf(const char*, ...);\n'
                    'int main() { printf("%d %d", kShared, b()); }\n',
}
UNIT, MAIN = "dogfs_upper_main_0.cc", "program_main_0.cc"


class Rebuilds(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.checkout = self.place / "first"
        shutil.copytree(SOURCE / "tools/cmake", self.checkout / "tools/cmake")
        for name, text in FILES.items():
            (self.checkout / name).parent.mkdir(exist_ok=True)
            (self.checkout / name).write_text(text)
        # ccache starts the compiler through this script, so the log lacks the hits.
        (self.place / "note").write_text(f'#!/bin/sh\necho "$@" >>"{self.place}/log"\nexec "$@"\n')
        (self.place / "note").chmod(0o755)
        self.run_command("git", "init")
        self.commit()

    def run_command(self, *words, code=0):
        cache = {"CCACHE_DIR": f"{self.place}/cache", "CCACHE_PREFIX": f"{self.place}/note"}
        done = subprocess.run(words, env=os.environ | cache, cwd=self.checkout, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def commit(self):
        self.run_command("git", "add", "--all")
        self.run_command("git", "-c", "user.name=Test", "-c", "user.email=test@localhost", "-c",
                         "commit.gpgsign=false", "commit", "--no-verify", "--message", "step")

    def edit(self, name, old, new):
        (self.checkout / name).write_text((self.checkout / name).read_text().replace(old, new))

    def configure(self, *options, code=0):
        return self.run_command("cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_BUILD_TYPE=Release",
                                "--toolchain", "tools/cmake/find_clang.cmake", *options, code=code)

    def build(self, prints):
        """The sources that the compiler really read, apart from the precompiled header."""
        (self.place / "log").write_text("")
        self.configure()
        self.run_command("cmake", "--build", "build")
        self.assertEqual(self.run_command("build/program"), prints)
        words = (self.place / "log").read_text().split()
        return {os.path.basename(word) for word in words if word.endswith(".cc")} - {"empty.cc"}

    def test_an_edited_source_leaves_its_unit_until_another_does(self):
        self.assertEqual(self.build("1 32"), {UNIT, MAIN})
        self.edit("base/a.cc", "2", "4")
        self.assertEqual(self.build("1 34"), {UNIT, "a.cc"})
        self.edit("base/a.cc", "4", "5")
        self.assertEqual(self.build("1 35"), {"a.cc"})
        self.commit()
        self.assertEqual(self.build("1 35"), set())
        self.edit("upper/b.cc", "30", "60")
        self.assertEqual(self.build("1 65"), {UNIT, "b.cc"})
        self.edit("base/a.cc", "5", "6")
        self.assertEqual(self.build("1 66"), {UNIT, "a.cc"})

    def add_sources(self, count):
        for number in range(count):
            (self.checkout / f"upper/n{number:02}.cc").write_text(
                f"int n{number}() {{ return 100; }}\n")
        self.commit()

    def test_the_first_edit_cuts_a_large_unit_for_good(self):
        self.add_sources(73)
        first, second, third = (f"dogfs_upper_main_0_{number}.cc" for number in (1, 2, 3))
        self.assertEqual(self.build("1 32"), {UNIT, MAIN})
        self.edit("base/a.cc", "2", "4")
        self.assertEqual(self.build("1 34"), {first, second, third, "a.cc"})
        self.commit()
        self.assertEqual(self.build("1 34"), set())
        self.edit("upper/n72.cc", "100", "200")
        self.assertEqual(self.build("1 34"), {third, "n72.cc"})

    def test_an_edit_compiles_only_its_own_unit_of_a_batch_with_several(self):
        self.edit("tools/cmake/unit_exceptions.cmake", "\n", "\nset(DOGFS_UNITS_OF_dogfs_upper 2)")
        self.add_sources(5)
        self.assertEqual(self.build("1 32"), {UNIT, "dogfs_upper_main_1.cc", MAIN})
        self.edit("upper/b.cc", "30", "60")
        self.assertEqual(self.build("1 62"), {UNIT, "b.cc"})

    def move_to_clone(self, name):
        self.run_command("git", "clone", ".", self.place / name)
        self.checkout = self.place / name

    def test_a_second_checkout_reuses_objects_but_no_stale_object(self):
        self.move_to_clone("with a blank")
        self.build("1 32")
        self.move_to_clone("plain")
        self.build("1 32")
        self.move_to_clone("deeper/second")
        self.assertEqual(self.build("1 32"), set())
        self.edit("upper/b.cc", "30", "60")
        self.commit()
        self.build("1 62")
        self.edit("base/shared.h", "= 1", "= 7")
        self.build("7 62")

    @unittest.skipUnless(shutil.which("g++"), "g++ is not installed")
    def test_gcc_is_refused(self):
        self.assertIn("GCC cannot build DogFS", self.configure("-DCMAKE_CXX_COMPILER=g++", code=1))


if __name__ == "__main__":
    unittest.main()
