"""Runs a compiler command. If the command precompiles a header, writes HEADER.pch.sum, which ccache
reads in place of HEADER.pch (compiler_cache.cmake).

    python3 header_digest.py CHECKOUT COMMAND ...

The digest covers the compiler's options and the contents of all included files, but not the place
of the checkout.
"""

import hashlib
import os
import pathlib
import re
import subprocess
import sys


def inputs_in(depfile: pathlib.Path) -> list[pathlib.Path]:
    """The prerequisites of the Make rule that the compiler wrote."""
    rule = os.fsdecode(depfile.read_bytes()).replace("\\\n", " ").partition(": ")[2]
    words = re.findall(r"(?:\\.|\S)+", rule)
    return [pathlib.Path(re.sub(r"\\([ #])", r"\1", word).replace("$$", "$")) for word in words]


def main(checkout: str, *command: str) -> int:
    if "-emit-pch" not in command or "-MF" not in command:
        return subprocess.call(command)
    result = pathlib.Path(command[command.index("-o") + 1] + ".sum")
    result.write_text(os.urandom(16).hex())  # if interrupted, this matches no cached object
    began_ns = result.stat().st_mtime_ns
    if status := subprocess.call(command):
        return status
    digest = hashlib.sha256(os.fsencode("\0".join(command).replace(checkout, "")))
    for file in inputs_in(pathlib.Path(command[command.index("-MF") + 1])):
        digest.update(hashlib.sha256(file.read_bytes()).digest())
        if file.stat().st_ctime_ns > began_ns:
            return 0  # the compiler may have read an earlier text
    result.write_text(digest.hexdigest())
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
