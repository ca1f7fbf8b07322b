#!/usr/bin/env python3
"""Tests of the catalogue of mutants: its edits reach the copies, and each mistake is named."""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/lint"))

import mutant_catalogue  # noqa: E402

SOURCE = """bool Core::commits(Index index) {
  if (term_at(index) !=  // an older entry
      term())
    return false;
  last_index = 1;
  log("http://a");
  return true;
}
"""
TERM = "if (term_at(index) != term()) return false;"


def entry(name="M2", find=TERM, file="core/raft/a.cc", keys='oracles = ["votes"]', switch=None):
    return (f'[{name}]\nbug = "a \\"bug\\""\n{keys}\n[[{name}.edits]]\nfile = "{file}"\n'
            f"find = '{find}'\nreplace = 'if (MUTANT(\"{switch or name}\")) {{}}'\n")


class CatalogueTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.copies = self.root / "build/edited"
        self.write("core/raft/a.cc", SOURCE)
        self.write("nodes/b.h", "int b;\n")
        self.write("sim/check/violation.cc", 'case Oracle::kVotes: return "votes";\n')

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def errors(self, catalogue, **outputs):
        self.write("sim/mutants/raft.toml", catalogue)
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            passed = mutant_catalogue.report(self.root, **outputs)
        self.assertEqual(passed, not printed.getvalue())
        return printed.getvalue()

    def test_an_edit_ignores_white_space_and_comments(self):
        self.assertEqual(self.errors(entry(), copies=self.copies), "")
        self.assertEqual(" ".join((self.copies / "core/raft/a.cc").read_text().split()),
                         '#include "sim/mutants/mutation.h" bool Core::commits(Index index) { '
                         'if (MUTANT("M2")) {} last_index = 1; log("http://a"); return true; }')
        self.assertEqual((self.root / "core/raft/a.cc").read_text(), SOURCE)

    def test_slashes_in_a_literal_are_no_comment(self):
        self.assertEqual(self.errors(entry(find='log("http://a");')), "")
        self.assertIn("matches 0 times", self.errors(entry(find='log("http://b");')))

    def test_copies_follow_the_product_and_the_catalogue(self):
        self.errors(entry(), copies=self.copies)
        unchanged = (self.copies / "nodes/b.h").stat().st_mtime_ns
        self.errors("", copies=self.copies)
        self.assertEqual((self.copies / "core/raft/a.cc").read_text(), SOURCE)
        self.assertEqual((self.copies / "nodes/b.h").stat().st_mtime_ns, unchanged)
        (self.root / "nodes/b.h").unlink()
        self.errors("", copies=self.copies)
        self.assertFalse((self.copies / "nodes/b.h").exists())

    def test_the_table_has_the_hunted_mutants_though_an_edit_is_outdated(self):
        self.write("tests/a_test.cc", 'plant("M3");')
        staged = 'oracles = ["votes"]\nneeds = "kill"\nstaged = true'
        catalogue = entry("M10", "gone", keys=staged) + entry() + entry(
            "M3", "return true;", keys='test = "tests/a_test.cc"')
        self.assertEqual(self.errors(catalogue, table=self.root / "table.inc"), "")
        self.assertEqual((self.root / "table.inc").read_text(),
                         'add("M2", {Oracle::kVotes}, "", false, "a \\"bug\\"");\n'
                         'add("M10", {Oracle::kVotes}, "kill", true, "a \\"bug\\"");\n')

    def test_each_mistake_names_its_entry_and_writes_no_copy(self):
        for catalogue, cause in [
            (entry(find="return maybe;"), "matches 0 times"),
            (entry(find="index = 1;"), "matches 0 times"),  # a part of last_index
            (entry(find="// an older entry"), "matches 0 times"),
            (entry(find='log("http:// a");'), "matches 0 times"),
            (entry(find="return false;").replace("{}'", "{} return false;'"), "without braces"),
            (entry().replace("replace = '", "replace = '// "), "no edit has its switch"),
            (entry(find="return"), "matches 2 times"),
            (entry(file="core/raft/gone.cc"), "is no source"),
            (entry(file="core/raft/../raft/a.cc"), "is no source"),
            (entry(file="sim/check/violation.cc"), "is no source"),
            (entry(switch="M3"), "M3, which has no entry"),
            (entry(switch="M3"), "no edit has its switch"),
            (entry(keys=""), "nothing hunts"),
            (entry(keys='oracles = ["vote"]'), "no oracle 'vote'"),
            (entry(keys='oracles = "votes"'), "must be a list"),
            (entry(keys='oracle = ["votes"]'), "'oracle' is unknown"),
            (entry(keys='test = "nodes/b.h"'), "does not plant it"),
            (entry(keys='oracles = ["votes"]\nstaged = true'), "no scenario hunts"),
            (entry("M1") + entry(find="return false;"), "overlaps an edit of M1"),
        ]:
            with self.subTest(cause=cause, catalogue=catalogue):
                self.assertRegex(self.errors(catalogue, copies=self.copies),
                                 rf"sim/mutants/raft.toml:\d+: \[mutant\] M2: .*{cause}")
                self.assertFalse(self.copies.exists())

    def test_files_of_editors_do_no_harm(self):
        self.write("core/raft/a.cc", "\ufeff" + SOURCE.replace("\n", "\r\n"))
        self.write("sim/mutants/log.toml", "\ufeff# Nothing yet.\r\n")
        (self.root / "sim/mutants/.#raft.toml").symlink_to("an editor's lock")
        self.assertEqual(self.errors(entry(), copies=self.copies), "")
        self.assertNotIn("\ufeff", (self.copies / "core/raft/a.cc").read_text())

    def test_copies_never_replace_a_checkout(self):
        self.write("CMakeLists.txt", "")
        self.assertIn("is a checkout", self.errors(entry(), copies=self.root))
        self.assertEqual((self.root / "core/raft/a.cc").read_text(), SOURCE)

    def test_an_id_is_used_once(self):
        self.write("sim/mutants/log.toml", entry())
        self.assertIn("M2: log.toml has this id", self.errors(entry(find="return true;")))

    def test_a_file_that_is_no_toml_is_named_with_its_line(self):
        self.assertRegex(self.errors(entry() + "bug\n"), "raft.toml.*line 8")


if __name__ == "__main__":
    unittest.main()
