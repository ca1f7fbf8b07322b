"""Compiles sources and headers one by one, without making code. A build would not notice a missing
include: another file of the batch, or the precompiled header, supplies it.

    python3 tools/lint/alone.py             the changed files, the newest change first, 30 at most
    python3 tools/lint/alone.py --all       every file
    python3 tools/lint/alone.py FILE ...

A file is skipped if it passed before, and neither it nor a header of the project that it includes
has changed since. So an interrupted run goes on where it was.
"""

import argparse
import collections
import concurrent.futures
import os
import pathlib
import re
import sys
import tempfile

from commands import ROOT, CommandFailed, failure_of, output_of
from cpp_files import COMPILER, Passes, generate_sources, name_of, reached
from linters import files_in

CLANG = "clang++-19"
# The warnings of tools/cmake/toolchain.cmake. Some are not given for a file in a batch.
FLAGS = [*COMPILER, "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Wnon-virtual-dtor", "-Werror",
         "-Wno-missing-designated-field-initializers"]
# A number of files, not a time: the speed of a machine must not decide what is checked.
FILES_MAX = 30
COMMITS = 30  # files of this many recent commits count as changed
# Files share a precompiled header if they agree in which of these costly headers they include.
COSTLY = ("core/base/error.h", "core/namespace/api/commands.h", "<fmt/format.h>", "<chrono>",
          "<boost/asio/awaitable.hpp>", "<nlohmann/json.hpp>", "<CLI/CLI.hpp>")
SHARING_MIN, SHARING_MAX = 3, 50  # files for each precompiled header
DOCTEST = "<doctest/doctest.h>"


def files_of_patch(patch: str) -> tuple[list[str], list[str]]:
    """The files whose code a patch of git changes, and those that it only moves or comments."""
    code: list[str] = []
    other: list[str] = []
    for section in re.split(r"^diff --git ", patch, flags=re.M)[1:]:
        name = section.partition("\n")[0].rpartition(" b/")[2]
        lines = section.partition("\n@@")[2]
        (code if re.search(r"^[+-][ \t]*(?!//)\S", lines, re.M) else other).append(name)
    return code, other


def changes_in_git() -> tuple[list[str], list[str]]:
    """As files_of_patch, of the working tree and the last commits. Raises CommandFailed."""
    patch = ["--patch", "--unified=0", "--find-renames", "--relative", "--no-color",
             "--no-ext-diff", "--src-prefix=a/", "--dst-prefix=b/"]
    sources = ["--", "*.cc", "*.h"]
    oldest = output_of(["git", "rev-list", "--max-count=1", f"--skip={COMMITS}", "HEAD"]).strip()
    untracked = output_of(["git", "ls-files", "--others", "--exclude-standard"]).splitlines()
    code, other = files_of_patch(
        output_of(["git", "diff", *patch, "HEAD", *sources]) +
        output_of(["git", "log", "--format=", *patch, f"{oldest}..HEAD" if oldest else "HEAD",
                   *sources]))
    return untracked + code, other


def changed(files: list[str]) -> list[str]:
    """Those of the files that changed, the most likely to fail first. Without git, all do."""
    try:
        code, other = changes_in_git()
    except CommandFailed as failure:
        print(f"alone: taking the newest files, since {failure}", flush=True)
        code, other = [], sorted(files, key=lambda name: -(ROOT / name).stat().st_mtime)
    wanted = set(files)
    return [name for name in dict.fromkeys(code + other) if name in wanted]


def groups_of(files: list[str]) -> list[list[str]]:
    """Files with many includes in common, the largest group first."""
    alike = collections.defaultdict(list)
    for file in sorted(files):
        alike[tuple(header in reached(file) for header in COSTLY)].append(file)
    groups = []
    for like in alike.values():
        like.sort(key=lambda file: file.endswith(".h"))  # headers have fewer includes to share
        groups += [like[at:at + SHARING_MAX] for at in range(0, len(like), SHARING_MAX)]
    return sorted(groups, key=len, reverse=True)


def common_headers(files: list[str]) -> list[str]:
    """Headers that each of the files includes by some way: precompiled, they hide no missing
    include. doctest is left out, because its place in a file matters."""
    common = set.intersection(*(set(reached(file)) for file in files))
    return [name for name in reached(files[0])
            if name in common and name.endswith((".h", ">")) and not name.endswith(".inc>") and
            DOCTEST not in (name, *reached(name))]


def precompile(files: list[str], folder: str) -> list[str]:
    """The flags that use the header; none if it does not pay or does not compile."""
    if len(files) < SHARING_MIN:
        return []
    header, compiled = pathlib.Path(folder, "common.h"), f"{folder}/common.pch"
    header.write_text("".join(f"#include {name}\n" if name.startswith("<") else
                              f'#include "{name}"\n' for name in common_headers(files)))
    failure = failure_of([CLANG, *FLAGS, "-fpch-instantiate-templates", "-x", "c++-header", header,
                          "-o", compiled], f"the common headers of {files[0]} and others")
    if failure:
        print(f"{failure}\nalone: going on without that precompiled header", flush=True)
    return [] if failure else ["-include-pch", compiled]


def failing(files: list[str], passes: Passes) -> list[str]:
    """Prints every failure."""
    failed = []
    with tempfile.TemporaryDirectory(prefix="dogfs-alone.") as folder:
        command = [CLANG, *FLAGS, *precompile(files, folder), "-fsyntax-only"]
        for file in files:
            if file.endswith(".h"):
                failure = failure_of([*command, "-x", "c++", "-"], file, f'#include "{file}"\n')
            else:
                failure = failure_of([*command, file], file)
            if failure:
                print(failure, flush=True)
                failed.append(file)
            else:
                passes.add(file)
    return failed


def check(files: list[str], whole: bool) -> list[str]:
    """Returns the failing files. With `whole`, all files are checked, changed or not."""
    passes = Passes("alone", [output_of([CLANG, "--version"]), *FLAGS], comments=False)
    unproven = [file for file in files if not passes.holds(file)]
    # The bound comes before the passes, so that a commit's result does not depend on earlier runs.
    due = files if whole else changed(files)[:FILES_MAX]
    chosen = [file for file in due if not passes.holds(file)]
    print(f"alone: {len(files) - len(unproven)} of {len(files)} files passed before; compiling "
          f"{len(chosen)}", flush=True)
    if len(chosen) < len(unproven):
        print(f"alone: {len(unproven) - len(chosen)} files are left for: "
              "python3 tools/lint/alone.py --all", flush=True)
    if not chosen:
        return []
    generate_sources()
    failed = []
    groups = groups_of(chosen)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for done, found in enumerate(pool.map(lambda group: failing(group, passes), groups), 1):
            failed += found
            print(f"alone: {done} of {len(groups)} groups", flush=True)
    return failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("files", nargs="*", type=pathlib.Path, metavar="FILE")
    given = parser.parse_args()
    for file in given.files:
        if not (file.is_file() and file.resolve().is_relative_to(ROOT)):
            parser.error(f"{file} is not a file of this project")
    named = [name_of(file.resolve()) for file in given.files]
    files = named or sorted(name for name in files_in(ROOT) if name.endswith((".cc", ".h")))
    try:
        failed = check(files, given.all or bool(named))
    except CommandFailed as failure:
        print(failure)
        return 1
    if failed:
        print(f"these files do not compile alone: {', '.join(sorted(failed))}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
