"""A local cluster and what is stored in it, for the test of formats and the program that makes the
clusters it opens."""

import hashlib
import io
import json
import os
import pathlib
import subprocess
import sys
import typing

from cluster_text import Row

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import PATIENCE  # noqa: E402
from patience import eventually as eventually  # noqa: E402

# A file that was being appended to when all servers were killed (cluster version 3 and later).
# GROWING_LINES of its lines had been acknowledged.
GROWING, GROWING_SINCE, GROWING_LINES = "/growing", 3, 1000
UNDER_CUSTOMER_KEY = "/bucket/encrypted/customer"  # only S3 reads this file


def lines(first: int, end: int) -> bytes:
    """Returns the given range of lines of the file GROWING."""
    return b"".join(b"line %07d of a growing file\n" % number for number in range(first, end))


class Cluster:
    def __init__(self, program: pathlib.Path, directory: pathlib.Path) -> None:
        self.program, self.directory = program, directory
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith("DOGFS_")}
        self.environment |= {"DOGFS_CLUSTER": str(directory),
                             "XDG_STATE_HOME": str(directory.parent),
                             "XDG_CONFIG_HOME": str(directory.parent)}

    def start(self, *words: object, **options: typing.Any) -> subprocess.Popen[bytes]:
        return subprocess.Popen([str(word) for word in (self.program, *words)],
                                env=self.environment, **options)

    def dogfs(self, *words: object, given: bytes = b"") -> bytes:
        """Runs a dogfs command and returns its output."""
        done = subprocess.run([str(word) for word in (self.program, *words)], input=given,
                              env=self.environment, capture_output=True, timeout=PATIENCE,
                              check=False)
        if done.returncode != 0:
            said = done.stderr.decode(errors="replace")
            raise AssertionError(f"{words}: exit code {done.returncode}: {said}")
        return done.stdout

    def rows(self, *words: object) -> list[Row]:
        return [json.loads(line) for line in self.dogfs(*words, "--json").splitlines()]

    def control(self, verb: str, *words: object) -> None:
        self.dogfs("cluster", verb, *words, "--dir", self.directory)

    def status(self, kind: str) -> list[Row]:
        """Returns the status rows of one kind: "cluster" or "node"."""
        def from_leader() -> bytes:
            with self.start("cluster", "status", "--json", "--dir", self.directory,
                            stdout=subprocess.PIPE) as command:
                output = command.communicate(timeout=PATIENCE)[0]
            return output if command.returncode == 0 else b""

        rows = map(json.loads, eventually(from_leader, "a metadata server leads").splitlines())
        return [row for row in rows if row["type"] == kind]

    def version(self) -> int:
        return int(eventually(lambda: self.status("cluster")[0]["version"], "a leader answers"))

    def stored(self, path: str) -> Row:
        """Returns a path's attributes, with a file's SHA-256 or a directory's usage and quota."""
        return {"stored": path, "stat": self.stats([path])[path]}

    def stats(self, paths: list[str]) -> dict[str, Row]:
        """The same for many paths, in three commands."""
        stats = dict(zip(paths, self.rows("stat", *paths) if paths else [], strict=True))
        plain = [path for path in paths
                 if path != UNDER_CUSTOMER_KEY and "file_type" not in stats[path]]
        files = [path for path in plain if stats[path]["type"] == "file"]
        content = io.BytesIO(self.dogfs("cat", *files) if files else b"")
        for path in files:
            stats[path]["sha256"] = hashlib.sha256(content.read(stats[path]["bytes"])).hexdigest()
        assert not content.read(1), f"{files} have more bytes than their sizes say"
        folders = [path for path in plain if stats[path]["type"] != "file"]
        for path, use in zip(folders, self.rows("du", *folders) if folders else [], strict=True):
            stats[path] |= {f"du_{name}": value for name, value in use.items()}
        return stats

    def all_stored(self, top: str = "/") -> typing.Iterator[Row]:
        types = {f"{top.rstrip('/')}/{row['name']}": row["type"] for row in self.rows("ls", top)}
        for path, stat in self.stats(list(types)).items():
            yield {"stored": path, "stat": stat}
            if types[path] == "directory":
                yield from self.all_stored(path)
