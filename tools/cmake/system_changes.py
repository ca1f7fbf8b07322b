"""Makes Ninja rebuild what was built from system files that have changed since.

Ninja rebuilds an output when an input is newer. But dpkg gives a file the time at which its package
was made, so an updated header is usually older than the objects built from its predecessor. This
script runs before every build (system_changes.cmake). It keeps size, time and digest of each file
outside the project that the build has read, in system/files.json, and discards the outputs that
depend on a file that differs:

    a header                      the objects and precompiled headers that include it
    a library, the linker         the programs that are linked with it
    protoc                        the sources that it wrote
    the compiler                  all objects
    a package's files for CMake   the configuration
"""

import argparse
import array
import hashlib
import json
import os
import pathlib
import re
import struct
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

DEPS_LOG_HEADER = b"# ninjadeps\n" + struct.pack("=i", 4)
CONFIGURATION = "build.ninja"


class Step(NamedTuple):
    """An output of the build, and the system files that it is made from."""

    output: str
    inputs: set[str]
    is_program: bool = False


class Version(NamedTuple):
    """A file's version. Clang refuses a precompiled header even if only an input's time differs."""

    size: int = -1  # -1: the file is missing
    modified_ns: int = 0
    digest: str = ""
    changed_ns: int = 0  # st_ctime: no program can set it, so an equal one saves reading the file

    def is_like(self, other: "Version") -> bool:
        return self[:3] == other[:3]


def version_of(path: str, known: Version | None) -> Version:
    try:
        status = os.stat(path)
        now = Version(status.st_size, status.st_mtime_ns, "", status.st_ctime_ns)
        if known and now == known._replace(digest=""):
            return known
        return now._replace(digest=hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest())
    except OSError:
        return Version()


def compilations(build: pathlib.Path, own: tuple[str, ...]) -> Iterator[Step]:
    """Reads Ninja's log of included files, whose format is described in its src/deps_log.h.
    `ninja -t deps` prints the same, but takes seconds for the million lines of a whole build."""
    file = build / ".ninja_deps"
    log = file.read_bytes() if file.exists() else b""
    if log and not log.startswith(DEPS_LOG_HEADER):
        print(f"{file} has an unknown format: clean this build after an update of system headers")
        return
    paths: list[str] = []
    included: dict[int, bytes] = {}
    at = len(DEPS_LOG_HEADER)
    while at + 4 <= len(log):
        (head,) = struct.unpack_from("=I", log, at)
        size = head & 0x7FFFFFFF
        record = log[at + 4:at + 4 + size]
        at += 4 + size
        if len(record) < size:
            break  # a build was killed here
        if head == size:  # a path, padding, a checksum
            paths.append(os.fsdecode(record[:-4].rstrip(b"\0")))
        else:  # the output's number, its time, the numbers of its inputs
            included[struct.unpack_from("=i", record)[0]] = record[12:]
    system = {number for number, path in enumerate(paths) if is_system(path, own)}
    for output, inputs in included.items():
        numbers = system.intersection(array.array("i", inputs))
        yield Step(paths[output], {paths[number] for number in numbers})


def other_steps(build: pathlib.Path, own: tuple[str, ...], linking: set[str]) -> Iterator[Step]:
    """Reads the build steps from the lines `build OUTPUTS: RULE INPUTS` of build.ninja."""
    def words(text: str) -> list[str]:
        return [re.sub(r"\$([ :$])", r"\1", word) for word in re.findall(r"(?:\$.|[^ $])+", text)]

    text = os.fsdecode((build / CONFIGURATION).read_bytes())
    for outputs, rule, inputs in re.findall(r"(?m)^build ((?:\$.|[^:$\n])+): (\S+)(.*)", text):
        is_program = "EXECUTABLE_LINKER" in rule
        if is_program or rule in ("CUSTOM_COMMAND", "RERUN_CMAKE"):
            system = {path for path in words(inputs.partition(" || ")[0]) if is_system(path, own)}
            for output in words(outputs.partition(" | ")[0]):
                yield Step(output, system | linking if is_program else system, is_program)


def is_system(path: str, own: tuple[str, ...]) -> bool:
    return path.startswith("/") and not path.startswith(own)


def said_by(*command: str) -> str:
    try:
        return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env=os.environ | {"LC_ALL": "C"},
                              text=True, errors="replace", check=False).stdout
    except OSError:
        return ""


def compiler_files(compiler: str) -> list[str]:
    """Clang's program is small; the compiler proper is in its two libraries."""
    return [compiler, *re.findall(r"lib(?:clang|LLVM)\S* => (/\S+)", said_by("ldd", compiler))]


def header_directories(compiler: str) -> list[str]:
    """These directories change when a newer standard library is installed beside the old one."""
    said = said_by(compiler, "-E", "-v", "-x", "c++", "-")
    listed = said.partition("<...> search starts here:")[2].partition("End of search list")[0]
    return [os.path.realpath(line.strip()) for line in listed.strip().splitlines()]


def discard(step: Step, build: pathlib.Path) -> None:
    output = build / step.output
    if not step.is_program:
        output.unlink(missing_ok=True)
    elif output.exists():
        os.utime(output, (1, 1))  # older than its objects; it can be used until it is linked again


def replace_text(file: pathlib.Path, text: str) -> None:
    partly = file.with_suffix(".new")
    partly.write_text(text)
    partly.replace(file)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Discards outputs of changed system files.")
    parser.add_argument("--source", type=pathlib.Path, required=True)
    parser.add_argument("--build", type=pathlib.Path, required=True, help="holds build.ninja")
    parser.add_argument("--project", type=pathlib.Path, required=True,
                        help="the part of the build that belongs to DogFS")
    parser.add_argument("--compiler", required=True)
    parser.add_argument("--linking", nargs="*", default=[], help="files that every link reads")
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    build, folder = options.build, options.project / "system"
    record, stamp = folder / "files.json", folder / "packages.stamp"
    folder.mkdir(exist_ok=True)
    own = (f"{options.source}/", f"{build}/")
    objects = list(compilations(build, own))
    steps = [*objects, *other_steps(build, own, set(options.linking))]
    compiler = compiler_files(options.compiler)

    try:
        known = {path: Version(*row) for path, row in json.loads(record.read_text()).items()}
        checked_ns = record.stat().st_mtime_ns
    except (OSError, ValueError, TypeError):
        known = {}
        made = [build / step.output for step in objects] + [build / CONFIGURATION]
        checked_ns = min(file.stat().st_mtime_ns for file in made if file.exists())
    paths = set(compiler).union(*(step.inputs for step in steps))
    now = {path: version_of(path, known.get(path)) for path in paths}
    # A file that the last build was the first to read is not in the record yet.
    changed = {path for path, version in now.items()
               if (not version.is_like(known[path]) if path in known
                   else version.changed_ns > checked_ns)}

    # The compiler cache takes this file for the compiler's identity (toolchain.cmake).
    identity = folder / "compiler.txt"
    lines = [now[path].digest for path in compiler] + header_directories(options.compiler)
    described = "".join(f"{line}\n" for line in lines)
    stale = [step for step in steps if not changed.isdisjoint(step.inputs)]
    if identity.exists() and identity.read_text() != described:
        changed.add(options.compiler)
        stale += objects

    if any(step.output == CONFIGURATION for step in stale) or not stamp.exists():
        stamp.touch()
    ours = {step.output: step for step in stale if step.output != CONFIGURATION and
            (build / step.output).is_relative_to(options.project)}
    for step in ours.values():
        discard(step, build)
    if ours:
        others = f" and {len(changed) - 1} more" if len(changed) > 1 else ""
        print(f"The system has changed ({min(changed)}{others}); outputs to rebuild: {len(ours)}")
    replace_text(identity, described)
    replace_text(record, json.dumps(now))  # last, so that an interrupted check is done again
    return 0


if __name__ == "__main__":
    sys.exit(main())
