"""The linters and the check that files compile alone: a failure shows its cause, and a missing
include is found. They run on a small project, with a script in place of clang-tidy.

    python3 tests/lint/linters_test.py
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
FILES = {
    "CMakeLists.txt": "".join(f"dogfs_library({name} core/{name} LINK fmt)\n" for name in "abc"),
    ".clang-tidy": "",
    "tools/cmake/batches.cmake": "",
    "tools/cmake/unit_exceptions.cmake": "",
    "core/a/one.h": "#pragma once\nint one();\n",
    "core/a/two.h": "#pragma once\nint two();\n",
    "core/a/one.cc": '#include "core/a/one.h"\n#include "core/a/two.h"\nint one() { return 1; }\n',
    "core/a/two.cc": '#include "core/a/one.h"\n#include "core/a/two.h"\nint two() { return 2; }\n',
    "bin/protoc": "#!/bin/sh\n",
}


class Case(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copytree(SOURCE / "tools/lint", self.place / "tools/lint")
        for name, text in FILES.items():
            self.write(name, text)

    def write(self, name, text):
        (self.place / name).parent.mkdir(parents=True, exist_ok=True)
        (self.place / name).write_text(text)
        (self.place / name).chmod(0o755)

    def check(self, code, script, *words):
        variables = {"XDG_CACHE_HOME": f"{self.place}/.cache",
                     "PATH": f"{self.place}/bin:{os.environ['PATH']}"}
        done = subprocess.run([sys.executable, f"tools/lint/{script}", *words], cwd=self.place,
                              env=os.environ | variables, capture_output=True, text=True,
                              timeout=300, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout


class Tidy(Case):
    def tidy(self, code, does, version=1):
        self.write("bin/clang-tidy-22",
                   f'#!/bin/sh\n[ "$1" != --version ] || exec echo version {version}\n{does}\n')
        return self.check(code, "linters.py", "--only", "clang-tidy")

    def test_a_tool_that_fails_in_silence_has_failed(self):
        self.assertIn("clang-tidy-22 on core/a/one.cc failed with exit code 3, and printed nothing",
                      self.tidy(1, "exit 3"))
        said = self.tidy(1, "echo so far; kill -KILL $$")
        self.assertRegex(said, "was ended by signal 9 .*out of memory.*\nso far")
        self.assertTrue(said.endswith("linters that failed: clang-tidy\n"), said)

    def test_a_group_that_fails_is_shown_though_its_parts_pass(self):
        said = self.tidy(0, 'case "$5" in */build/*) echo a collision; exit 1 ;; esac')
        self.assertIn("failed with exit code 1:\na collision", said)

    def test_a_pass_holds_until_a_header_or_the_tool_changes(self):
        self.assertIn("2 of 2 new files", self.tidy(0, ""))
        self.assertIn("0 of 2 new files", self.tidy(0, ""))
        self.assertIn("2 of 2 new files", self.tidy(0, "", version=2))
        self.write("core/a/two.h", "#pragma once\n")
        self.assertIn("2 of 2 new files", self.tidy(0, "", version=2))

    def test_batches_are_read_together_unless_private_names_collide(self):
        self.write("core/b/b.cc", "namespace {\nint three() {\n}\n}\n")
        self.assertIn("; 1 groups", self.tidy(1, "exit 1"))
        self.write("core/c/c.cc", "namespace {\nint two() {\n}\n}\n")
        self.assertIn("; 2 groups", self.tidy(1, "exit 1"))


class Alone(Case):
    def commit(self):
        for words in (["init"], ["add", "core"], ["commit", "--no-verify", "--message", "sources"]):
            subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@localhost", "-c",
                            "commit.gpgsign=false", *words], cwd=self.place, check=True,
                           capture_output=True)

    def test_no_neighbour_supplies_a_missing_include(self):
        self.write("core/a/three.cc", '#include "core/a/one.h"\nint three() { return two(); }\n')
        self.write("core/a/four.h", "#pragma once\ninline int four() { return one(); }\n")
        said = self.check(1, "alone.py", "--all")
        self.assertIn("do not compile alone: core/a/four.h, core/a/three.cc\n", said)
        self.assertIn("4 of 6 files passed before; compiling 2", self.check(1, "alone.py"))

    def test_the_newest_change_of_code_is_within_the_bound(self):
        for number in range(70):
            self.write(f"core/b/{number:02}.h", "int any();\n")
        self.commit()
        for number in range(69):
            self.write(f"core/b/{number:02}.h", "int any();\n// a comment\n")
        self.write("core/b/69.h", "Missing any();\n")
        self.commit()
        said = self.check(1, "alone.py")
        self.assertIn("44 files are left", said)
        self.assertIn("do not compile alone: core/b/69.h\n", said)
        self.assertIn("compiling 1\n", self.check(1, "alone.py"))  # no further files


if __name__ == "__main__":
    unittest.main()
