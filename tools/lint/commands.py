"""Runs the programs of the linters, so that every failure names the program, how it ended and what
it printed."""

import ctypes.util
import functools
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]


class CommandFailed(Exception):
    """A command has failed. The exception's text is the report of the failure."""


def _ending(code: int) -> str:
    if code >= 0:
        return f"failed with exit code {code}"
    hint = "; it may have run out of memory" if -code == signal.SIGKILL else ""
    return f"was ended by signal {-code} ({signal.strsignal(-code)}{hint})"


@functools.cache
def _faster_malloc() -> dict[str, str]:
    """Variables that give clang the allocator that the build gives it."""
    library = ctypes.util.find_library("mimalloc")
    return {"LD_PRELOAD": library, "MIMALLOC_LARGE_OS_PAGES": "1"} if library else {}


def output_of(command: Iterable[object], subject: str = "", given: str = "") -> str:
    """Returns the command's output, or raises CommandFailed with `subject` in its report."""
    words = [str(word) for word in command]
    name = pathlib.Path(words[0]).name + (f" on {subject}" if subject else "")
    variables = (_faster_malloc() if name.startswith("clang") else {}) | dict(os.environ)
    try:
        done = subprocess.run(words, cwd=ROOT, input=given, stdout=subprocess.PIPE, text=True,
                              stderr=subprocess.STDOUT, errors="replace", check=False,
                              env=variables)
    except OSError as error:
        raise CommandFailed(f"{name} did not start: {error}") from error
    if done.returncode != 0:
        said = f":\n{done.stdout.rstrip()}" if done.stdout.strip() else ", and printed nothing"
        raise CommandFailed(f"{name} {_ending(done.returncode)}{said}")
    return done.stdout


def failure_of(command: Iterable[object], subject: str = "", given: str = "") -> str:
    """The report of the command's failure; empty only if it succeeded."""
    try:
        output_of(command, subject, given)
    except CommandFailed as failure:
        return str(failure)
    return ""
