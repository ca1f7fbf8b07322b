"""Which sources the build compiles as one file. The rules are those of tools/cmake/units.cmake, and
the lists are in batches.cmake and unit_exceptions.cmake beside it. The folders of DOGFS_COLD count
with their batch, so that they can return to it. A batch that the build cuts into pieces counts as
whole, because a new source moves the cuts."""

import collections
import functools
import re
from collections.abc import Iterable

from commands import ROOT
from layers import Table


@functools.cache
def listed(variable: str) -> frozenset[str]:
    """Reads one named list from unit_exceptions.cmake."""
    text = (ROOT / "tools/cmake/unit_exceptions.cmake").read_text()
    return frozenset(text.partition(f"set({variable}")[2].partition(")")[0].split())


def renamed() -> set[tuple[str, str]]:
    """(file, name) for each private name that the file's unit renames."""
    text = (ROOT / "tools/cmake/unit_exceptions.cmake").read_text()
    rows = re.findall(r"^dogfs_private_names\((\S+)([^)]*)\)", text, re.M)
    return {(file, name) for file, names in rows for name in names.split()}


def units_of(files: Iterable[str], table: Table) -> list[list[str]]:
    text = (ROOT / "tools/cmake/batches.cmake").read_text()
    batches = re.findall(r"^dogfs_batch\((\S+)\s+\w+\s+WITH([^)]*)\)", text, re.M)
    batch_of = {row: batch for batch, rows in batches for row in rows.split()}
    alone = listed("DOGFS_ALONE") | listed("DOGFS_HOT")
    units = collections.defaultdict(list)
    for file in sorted(files):
        row = table.owner(file)
        batch = file if file in alone or row is None else batch_of.get(row, row)
        units[batch, file in listed("DOGFS_SECOND_UNIT")].append(file)
    return list(units.values())
