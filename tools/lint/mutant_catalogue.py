"""Reads the catalogue of mutants (sim/mutants/README.md), and checks it against the product.

    python3 tools/lint/mutant_catalogue.py ROOT                  only checks
    python3 tools/lint/mutant_catalogue.py ROOT --copies FOLDER  writes the edited product there
    python3 tools/lint/mutant_catalogue.py ROOT --table FILE     writes the rows of mutants.cc

The build runs the last two (tools/cmake/mutants.cmake).
"""

import argparse
import bisect
import itertools
import json
import pathlib
import re
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from source import Source

PRODUCT = ("core/", "nodes/", "net/")
COPIED = (".h", ".cc", ".def")
_SWITCH_HEADER = '#include "sim/mutants/mutation.h"\n'
_SWITCH = re.compile(r'\bMUTANT\(\s*"([^"]*)"\s*\)')
_ORACLE_NAME = re.compile(r'case Oracle::\w+: return "(\w+)"')
_COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'\\?"'""", re.S)
_ENTRY_KEYS = {"bug": str, "oracles": list, "needs": str, "staged": bool, "test": str,
               "edits": list}
_EDIT_KEYS = {"file": str, "find": str, "replace": str}


class CatalogueError(Exception):
    """An entry that cannot be used. The message names the entry, the cause and the next step."""


@dataclass(frozen=True)
class Entry:
    id: str
    area: pathlib.Path
    keys: dict[str, Any]

    def error(self, text: str) -> CatalogueError:
        before = self.area.read_text(encoding="utf-8-sig").partition(f"[{self.id}]")[0]
        line = before.count("\n") + 1
        return CatalogueError(f"sim/mutants/{self.area.name}:{line}: [mutant] {self.id}: {text}")


@dataclass(frozen=True)
class Edit:
    entry: Entry
    begin: int
    end: int
    replacement: str


def _code_of(text: str) -> str:
    """The text at the same length, with comments blanked. A literal's spaces become significant."""
    return _COMMENT_OR_LITERAL.sub(
        lambda m: " " * len(m[0]) if m[0][0] == "/" else m[0].replace(" ", "\0"), text)


def _statements_in(piece: str) -> int:
    depth = count = 0
    for mark in re.findall(r"[(){};]", _COMMENT_OR_LITERAL.sub("", piece)):
        depth += (mark in "({") - (mark in ")}")
        count += depth == 0 and mark in ";}"
    return count


class SearchedText:
    """A source in which pieces are found whatever their white space and comments."""

    def __init__(self, text: str) -> None:
        self._code = _code_of(text)
        lines = self._code.split("\n")
        squeezed = ["".join(line.split()) for line in lines]
        self._squeezed = "".join(squeezed)
        self._starts = [0, *itertools.accumulate(len(line) + 1 for line in lines)]
        self._squeezed_starts = [0, *itertools.accumulate(map(len, squeezed))]

    def places_of(self, piece: str) -> Iterator[tuple[int, int]]:
        """The offsets at which the piece begins and ends. It never matches a part of a word."""
        wanted = "".join(_code_of(piece).split())
        at = self._squeezed.find(wanted) if wanted else -1
        while at >= 0:
            begin, end = self._offset(at), self._offset(at + len(wanted) - 1) + 1
            if not self._is_inside_word(begin) and not self._is_inside_word(end):
                yield begin, end
            at = self._squeezed.find(wanted, at + 1)

    def is_lone_body(self, offset: int) -> bool:
        """Whether the statement there belongs to an `if`, `else` or loop without braces."""
        return re.search(r"(\)|\belse)\Z", self._code[:offset].rstrip()[-5:]) is not None

    def _offset(self, squeezed_offset: int) -> int:
        line = bisect.bisect_right(self._squeezed_starts, squeezed_offset) - 1
        text = self._code[self._starts[line] : self._starts[line + 1]]
        columns = [column for column, letter in enumerate(text) if not letter.isspace()]
        return self._starts[line] + columns[squeezed_offset - self._squeezed_starts[line]]

    def _is_inside_word(self, offset: int) -> bool:
        return offset > 0 and re.fullmatch(r"\w\w", self._code[offset - 1 : offset + 1]) is not None


def _check_keys(entry: Entry, given: object, known: dict[str, Any], needed: list[str]) -> None:
    if not isinstance(given, dict):
        raise entry.error("a table is expected here; sim/mutants/README.md shows an entry")
    for key, value in given.items():
        if key not in known:
            raise entry.error(f"the key {key!r} is unknown; use {', '.join(known)}")
        if not isinstance(value, known[key]):
            raise entry.error(f"{key} must be a {known[key].__name__}")
    for key in needed:
        if key not in given:
            raise entry.error(f"the key {key} is missing; add it")


def _check_form(entry: Entry) -> None:
    if not re.fullmatch(r"M[0-9]{1,4}", entry.id):
        raise entry.error("the id is malformed; write M and an unused number below 10000")
    _check_keys(entry, entry.keys, _ENTRY_KEYS, ["bug"])
    if not entry.keys.get("oracles") and "test" not in entry.keys:
        raise entry.error("nothing hunts this mutant; give its oracles, or the test that plants it")
    for edit in entry.keys.get("edits", []):
        _check_keys(entry, edit, _EDIT_KEYS, list(_EDIT_KEYS))


def read_entries(root: pathlib.Path) -> list[Entry]:
    """The entries of all areas, in the order of their numbers."""
    entries: dict[str, Entry] = {}
    for area in sorted(root.glob("sim/mutants/[!.]*.toml")):
        try:
            tables = tomllib.loads(area.read_text(encoding="utf-8-sig"))
        except (tomllib.TOMLDecodeError, UnicodeDecodeError) as error:
            raise CatalogueError(
                f"sim/mutants/{area.name}:1: [mutant] not TOML in UTF-8: {error}") from None
        for name, keys in tables.items():
            entry = Entry(name, area, keys)
            _check_form(entry)
            if name in entries:
                raise entry.error(f"{entries[name].area.name} has this id, too; choose another")
            entries[name] = entry
    known = _ORACLE_NAME.findall(_text_of(root / "sim/check/violation.cc"))
    for entry in entries.values():
        for oracle in entry.keys.get("oracles", []):
            if oracle not in known:
                raise entry.error(f"there is no oracle {oracle!r}; sim/check/violation.cc has them")
    return sorted(entries.values(), key=lambda entry: int(entry.id[1:]))


def _text_of(path: pathlib.Path) -> str:
    return path.read_text(encoding="utf-8-sig", errors="surrogateescape") if path.is_file() else ""


def _check_switches(root: pathlib.Path, entries: list[Entry]) -> Iterator[CatalogueError]:
    ids, switched = {entry.id for entry in entries}, set()
    for entry in entries:
        for edit in entry.keys.get("edits", []):
            named = set(_SWITCH.findall(_code_of(edit["replace"])))
            switched |= named
            for unknown in sorted(named - ids):
                yield entry.error(f"an edit has a switch of {unknown}, which has no entry; add one")
    scenarios = "".join(map(_text_of, root.glob("scenarios/**/*.json")))
    for entry in entries:
        if entry.keys.get("staged") and f'"{entry.id}"' not in scenarios:
            yield entry.error("no scenario hunts this staged mutant; add it to some `catches`")
        if entry.id not in switched:
            yield entry.error(f'no edit has its switch; write MUTANT("{entry.id}") in `replace`')
        test = entry.keys.get("test")
        if test is not None and f'"{entry.id}"' not in _text_of(root / test):
            yield entry.error(f"{test} does not plant it; name the test that does")


def locate(root: pathlib.Path,
           entries: list[Entry]) -> tuple[dict[str, list[Edit]], list[CatalogueError]]:
    """The edits of each file, in the order of its text, and the errors of the other edits."""
    errors = list(_check_switches(root, entries))
    texts: dict[str, SearchedText] = {}
    edits: dict[str, list[Edit]] = {}
    for entry, edit in ((owner, one) for owner in entries for one in owner.keys.get("edits", [])):
        file = edit["file"]
        is_copied = file.startswith(PRODUCT) and file.endswith(COPIED) and "./" not in file
        if not is_copied or "//" in file or not (root / file).is_file():
            errors.append(entry.error(f"{file!r} is no source in core, nodes or net; correct it"))
            continue
        if file not in texts:
            texts[file] = SearchedText(_text_of(root / file))
        places = list(texts[file].places_of(edit["find"]))
        beginning = " ".join(edit["find"].split())[:60]
        if len(places) != 1:
            step = "lengthen `find`" if places else "repeat the change in `find` and `replace`"
            errors.append(
                entry.error(f"{beginning!r} matches {len(places)} times in {file}; {step}"))
        elif (texts[file].is_lone_body(places[0][0])
              and _statements_in(edit["replace"]) > max(1, _statements_in(edit["find"]))):
            errors.append(entry.error(f"{beginning!r} is a body without braces in {file}, and the "
                                      "edit adds a statement; put braces around `replace`"))
        else:
            edits.setdefault(file, []).append(Edit(entry, *places[0], edit["replace"]))
    for file, found in edits.items():
        found.sort(key=lambda edit: edit.begin)
        errors += [later.entry.error(f"an edit overlaps an edit of {earlier.entry.id} in {file}; "
                                     "put both switches into one replacement")
                   for earlier, later in itertools.pairwise(found) if later.begin < earlier.end]
    return edits, errors


def edited(text: str, edits: list[Edit]) -> str:
    # A replacement gets lines of its own, since it may begin with # or end with a comment.
    for edit in reversed(edits):
        text = f"{text[:edit.begin]}\n{edit.replacement.strip()}\n{text[edit.end:]}"
    return _SWITCH_HEADER + text if edits else text


def _write_if_changed(path: pathlib.Path, text: str) -> None:
    if not path.is_file() or _text_of(path) != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8", errors="surrogateescape")


def _product_files(root: pathlib.Path) -> set[str]:
    return {path.relative_to(root).as_posix() for top in PRODUCT for path in (root / top).rglob("*")
            if path.suffix in COPIED and path.is_file()}


def write_copies(root: pathlib.Path, edits: dict[str, list[Edit]], folder: pathlib.Path) -> None:
    files = _product_files(root)
    for file in files:
        _write_if_changed(folder / file, edited(_text_of(root / file), edits.get(file, [])))
    for removed in _product_files(folder) - files:
        (folder / removed).unlink()


def table_row(entry: Entry) -> str:
    oracles = ", ".join("Oracle::k" + "".join(word.capitalize() for word in oracle.split("_"))
                        for oracle in entry.keys["oracles"])
    rest = [entry.keys.get("needs", ""), entry.keys.get("staged", False), entry.keys["bug"]]
    return f'add("{entry.id}", {{{oracles}}}, {json.dumps(rest, ensure_ascii=False)[1:-1]});\n'


def check_source(source: Source) -> Iterator[tuple[int, str, str]]:
    """A rule of the lint: yields the line, the finding and the advice."""
    if source.is_cpp and source.path.startswith(PRODUCT) and "MUTANT" in source.text:
        yield (source.line_at(source.text.index("MUTANT")), "a mutant in the product's code",
               "make it an edit in sim/mutants")


def report(root: str, copies: pathlib.Path | None = None,
           table: pathlib.Path | None = None) -> bool:
    """Checks the catalogue, and writes what is asked for. Prints the errors, and is false then."""
    tree = pathlib.Path(root)
    if not tree.is_dir():
        print(f"{tree} is no directory; name the root of a checkout")
        return False
    if copies and (copies / "CMakeLists.txt").exists():
        print(f"{copies} is a checkout, whose sources the copies would replace; name a new folder")
        return False
    try:
        entries = read_entries(tree)
    except CatalogueError as error:
        print(error)
        return False
    if table:
        _write_if_changed(table, "".join(table_row(e) for e in entries if e.keys.get("oracles")))
        return True
    edits, errors = locate(tree, entries)
    for message in errors:
        print(message)
    if copies and not errors:
        write_copies(tree, edits, copies)
    return not errors


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("root", nargs="?", default=pathlib.Path(__file__).resolve().parents[2])
    outputs = parser.add_mutually_exclusive_group()
    outputs.add_argument("--copies", type=pathlib.Path)
    outputs.add_argument("--table", type=pathlib.Path)
    sys.exit(0 if report(**vars(parser.parse_args())) else 1)
