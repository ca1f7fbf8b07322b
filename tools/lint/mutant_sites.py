"""Each mutant is described at exactly one of its sites (core/base/mutation.h), and each mutant
that the simulator hunts has a site."""

import re
from collections.abc import Iterable, Iterator

from source import Source

_SITE = re.compile(r'\bMUTANT\(\s*"(\w+)"(,\s*"[^"])?')
_HUNTED = re.compile(r'"(M\d+)"')


def check(sources: Iterable[Source]) -> Iterator[tuple[str, int, str, str]]:
    """Yields the path, the line, the finding and the advice."""
    described: dict[str, str] = {}
    named: dict[str, tuple[str, int]] = {}
    for source in sources:
        if not source.is_cpp:
            continue
        for site in _SITE.finditer(source.text):
            if source.code[site.start()] == " ":  # in a comment
                continue
            place = source.path, source.line_at(site.start())
            named.setdefault(site[1], place)
            if site[2] and site[1] in described:
                yield *place, f"{described[site[1]]} describes {site[1]}, too", \
                    "give only the id here, or choose an unused id"
            elif site[2]:
                described[site[1]] = source.path
        if source.path.startswith("sim/run/"):
            for row in _HUNTED.finditer(source.text):
                named.setdefault(row[1], (source.path, source.line_at(row.start())))
    for name in sorted(named.keys() - described.keys()):
        yield *named[name], f"no site describes {name}", f'write MUTANT("{name}", "the bug")'
