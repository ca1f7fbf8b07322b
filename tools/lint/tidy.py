"""clang-tidy, for linters.py. It skips the files whose pass is cached. Most of its time goes into
the headers that files include, so it reads many files as one, in the batches of the build."""

import collections
import concurrent.futures
import functools
import os
import re
import tempfile

import batches
import private_names
from commands import ROOT, CommandFailed, failure_of, output_of
from cpp_files import COMPILER, GENERATED, Passes, generate_sources, reached
from layers import Table
from source import Source

# Newer than the compiler: earlier versions spend most of their time on system headers.
TIDY = "clang-tidy-22"
OPTIONS = ["--quiet", "--warnings-as-errors=*", r"--header-filter=\.cc$",
           f"--config-file={ROOT}/.clang-tidy"]
FLAGS = [*COMPILER, "-ferror-limit=0"]
TOGETHER = 100  # the most files in one run of clang-tidy
DOCTEST = "tests/doctest.h"


@functools.cache
def _declared(name: str) -> list[private_names.Declaration]:
    if not name.endswith((".h", ".cc")):
        return []
    return list(private_names.declarations(Source(name, (ROOT / name).read_text())))


def _names_collide(files: list[str], others: list[str]) -> bool:
    """Whether a private name of `files` is also a name in `others` or in their headers."""
    private = collections.defaultdict(list)
    for own in (found for file in files for found in _declared(file) if found.private):
        private[own.name].append(own)
    seen = {name for other in others for name in (other, *reached(other))}
    return any(own.can_meet(rival) for name in seen for rival in _declared(name)
               for own in private.get(rival.name, ()))


def groups_of(files: list[str]) -> list[list[str]]:
    """The files that are read as one, the largest group first. A group is a batch of the build, or
    several batches of libraries, or of tests, whose private names do not collide."""
    table = Table((ROOT / "CMakeLists.txt").read_text())
    alone = batches.listed("DOGFS_ALONE")
    apart: list[list[str]] = []
    merged: dict[tuple[str, str], list[list[str]]] = collections.defaultdict(list)
    for batch in batches.units_of(files, table):
        row = table.owner(batch[0])
        kind = "" if row is None else table.rows[row][0]
        if kind not in ("library", "test") or batch[0] in alone:
            apart.append(batch)
            continue
        alike = merged[kind, batch[0].partition("/")[0]]
        for group in alike:
            if (len(group) + len(batch) <= TOGETHER and
                    not _names_collide(batch, group) and not _names_collide(group, batch)):
                group += batch
                break
        else:
            alike.append(batch)
    return sorted(sum(merged.values(), apart), key=len, reverse=True)


def as_one_file(files: list[str]) -> str:
    """doctest displaces the product's CHECK, so the product's headers come before any test."""
    headers = dict.fromkeys(name for file in files for name in reached(file))
    first = [name for name in headers if name.endswith(".h") and not name.startswith("tests/")]
    return "".join(f'#include "{ROOT / name}"\n'
                   for name in [*(first if DOCTEST in headers else ()), *files])


def _failure_in(files: list[str]) -> str:
    if len(files) == 1:
        return failure_of([TIDY, *OPTIONS, ROOT / files[0], "--", *FLAGS], files[0])
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=GENERATED) as whole:
        whole.write(as_one_file(files))
        whole.flush()
        return failure_of([TIDY, *OPTIONS, whole.name, "--", *FLAGS],
                          f"{len(files)} files from {files[0]} to {files[-1]}")


def _blamed(files: list[str], failure: str) -> list[str]:
    """The files that a failure names in its errors; the second half if it names none or all."""
    named = set(re.findall(r"^(.+?):\d+:\d+: (?:fatal )?error", failure, re.M))
    found = [file for file in files if str(ROOT / file) in named]
    return found if 0 < len(found) < len(files) else files[len(files) // 2:]


def failing(files: list[str], passes: Passes) -> list[str]:
    """Prints every failure. A group that fails is read again in two parts: a file fails only if it
    fails alone."""
    failure = _failure_in(files)
    if not failure:
        for file in files:
            passes.add(file)
        return []
    if len(files) == 1:
        print(failure, flush=True)
        return files
    apart = _blamed(files, failure)
    print(f"{failure}\nclang-tidy: reading these {len(files)} files again in two parts", flush=True)
    return failing([file for file in files if file not in apart], passes) + failing(apart, passes)


def check(files: list[str]) -> None:
    """Runs clang-tidy on the files. Raises CommandFailed if a command cannot run."""
    if not files:
        return
    # The other lines of the version describe the machine.
    version = [line for line in output_of([TIDY, "--version"]).splitlines() if "version" in line]
    passes = Passes("clang-tidy", [*version, *OPTIONS, *FLAGS, (ROOT / ".clang-tidy").read_text()],
                    comments=True)
    changed = [file for file in files if not passes.holds(file)]
    groups = groups_of(changed)
    print(f"clang-tidy: {len(changed)} of {len(files)} new files changed since they passed; "
          f"{len(groups)} groups", flush=True)
    if not groups:
        return
    generate_sources()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        failed = sum(pool.map(lambda group: failing(group, passes), groups), [])
    if failed:
        raise CommandFailed(f"{TIDY} failed on {', '.join(sorted(failed))}")
