"""The usual linters, on files that were added since the first release: clang-tidy, shellcheck,
ruff, and mypy on Python outside of tests. Older files keep the form that they have, also
when they move; first_release.txt lists them, so that no git history is needed.

    python3 tools/lint/linters.py [--only LINTER] [FILE ...]      all new files, if none is named

ruff and mypy come from PyPI, into build/linters.
"""

import argparse
import os
import pathlib
import sys

import tidy
from commands import ROOT as ROOT
from commands import CommandFailed, output_of
from cpp_files import name_of

FIRST_RELEASE = ROOT / "tools/lint/first_release.txt"
PYTHON_TOOLS = ROOT / "build/linters"
LINTERS = ("shellcheck", "ruff", "mypy", "clang-tidy")
# Newer modules may use those of the first release, which have no types.
MYPY = ["--strict", "--no-error-summary", "--follow-imports=silent",
        "--config-file", ROOT / "tools/lint/mypy.ini",
        "--untyped-calls-exclude=layers", "--untyped-calls-exclude=source"]


def files_in(root: pathlib.Path) -> set[str]:
    found = set()
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name == ".ci" or
                      not (name.startswith(".") or name in ("build", "__pycache__"))]
        found |= {os.path.relpath(os.path.join(folder, name), root) for name in files}
    return found


def added(files: set[str], old: set[str]) -> set[str]:
    """An old file that is gone has moved to the nearest unlisted file of its name."""
    new = files - old
    for gone in sorted(old - files):
        namesakes = [path for path in new if os.path.basename(path) == os.path.basename(gone)]
        if namesakes:
            new.remove(max((len(os.path.commonpath([path, gone])), path) for path in namesakes)[1])
    return new


def first_release() -> set[str]:
    return {line for line in FIRST_RELEASE.read_text().splitlines() if not line.startswith("#")}


def new_files() -> list[pathlib.Path]:
    names = sorted(added(files_in(ROOT), first_release()))
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def is_script(path: pathlib.Path, interpreter: bytes) -> bool:
    with path.open("rb") as file:
        first = file.readline()
    return first.startswith(b"#!") and interpreter in first


def install_python_tools() -> None:
    wanted = ROOT / "tools/lint/requirements.txt"
    done = PYTHON_TOOLS / "requirements.txt"
    if done.is_file() and done.read_bytes() == wanted.read_bytes():
        return
    output_of([sys.executable, "-m", "venv", "--clear", PYTHON_TOOLS], "build/linters")
    output_of([PYTHON_TOOLS / "bin/pip", "install", "--disable-pip-version-check", "--no-compile",
               "-r", wanted], name_of(wanted))
    done.write_bytes(wanted.read_bytes())


def run_linter(linter: str, files: list[pathlib.Path]) -> None:
    """Runs a linter, and raises CommandFailed if it fails."""
    if linter == "clang-tidy":
        tidy.check([name_of(file) for file in files if file.suffix == ".cc"])
        return
    command: list[object] = [linter]
    if linter == "shellcheck":
        files = [f for f in files
                 if f.suffix == ".sh" or is_script(f, b"bash") or is_script(f, b"/sh")]
    else:
        install_python_tools()
        files = [f for f in files if f.suffix == ".py" or is_script(f, b"python")]
        command = [PYTHON_TOOLS / "bin/ruff", "check", "--quiet"]
    if linter == "mypy":
        files = [f for f in files if "tests" not in f.relative_to(ROOT).parts]
        command = [PYTHON_TOOLS / "bin/mypy", *MYPY]
    print(f"{linter}: {len(files)} files", flush=True)
    if files:
        print(output_of([*command, *files]), end="")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=LINTERS)
    parser.add_argument("files", nargs="*", type=pathlib.Path, metavar="FILE")
    given = parser.parse_args()
    files = [file.resolve() for file in given.files] or new_files()
    failed = []
    for linter in [given.only] if given.only else LINTERS:
        try:
            run_linter(linter, files)
        except CommandFailed as failure:
            print(failure, flush=True)
            failed.append(linter)
    if failed:
        print(f"linters that failed: {', '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
