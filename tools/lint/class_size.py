"""Bounds the public methods of each class of the namespace's store, so that a new subject gets a
class of its own. Overloads, constructors, operators and inherited methods all count."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from source import Source

FOLDER = "core/namespace/store/"
METHODS_MAX = 50

_CLASS = re.compile(r"(?<!enum )\b(class|struct)\s+(?:\[\[\w+\]\]\s*)?(?:\w+::)*(\w+)"
                    r"(?:\s+final)?\s*(:[^{;]*)?\{")
_TOKEN = re.compile(r"\b(?:public|protected|private)\s*:|[{}();]")
# A parenthesis after one of these belongs to a type, an initialiser, a friend or an assertion.
_NO_METHOD = re.compile(r"\b(?:using|friend|static_assert)\b|=|<[^>]*$")


@dataclass(frozen=True)
class _Class:
    name: str
    bases: list[str]
    methods: int
    path: str
    line: int


def _public_methods(code: str, start: int, public: bool) -> int:
    """`start` is the position after the opening brace of the class."""
    methods = depth = 0
    counted = False
    for token in _TOKEN.finditer(code, start):
        mark = token.group(0)
        if depth == 0 and mark == "(" and not counted:
            heading = re.sub(r"\boperator\b.*|\btemplate\s*<.*?>", "", code[start:token.start()])
            counted = not _NO_METHOD.search(heading)
            methods += public and counted
        depth += (mark in "{(") - (mark in "})")
        if depth < 0:
            break
        if depth == 0 and mark != ")":
            start, counted = token.end(), False
            public = mark.startswith("public") if mark.endswith(":") else public
    return methods


def _classes(source: Source) -> Iterator[_Class]:
    code = source.statements
    for found in _CLASS.finditer(code):
        kind, name, bases = found.groups("")
        yield _Class(name, re.findall(r"\w+", bases),
                     _public_methods(code, found.end(), kind == "struct"),
                     source.path, source.line_at(found.start()))


def check(sources: Iterable[Source]) -> Iterator[tuple[str, int, str, str]]:
    """(path, line, found, advice) for each class with too many public methods."""
    classes = [found for source in sources if source.is_cpp and source.path.startswith(FOLDER)
               for found in _classes(source)]
    for checked in classes:
        family = [checked]
        for member in family:
            family += [base for base in classes if base.name in member.bases and base not in family]
        methods = sum(member.methods for member in family)
        if methods > METHODS_MAX:
            yield (checked.path, checked.line, f"{checked.name} has {methods} public methods",
                   f"a class of the store has at most {METHODS_MAX}: split it by subject")
