"""A released cluster with snapshots is opened and upgraded, and then gets its space back.

    python3 tests/formats/snapshot_space_test.py PROGRAM [--make]

Its kept files shared their packs with files that are removed. The release has moved the kept files
out, and holds the old packs for a snapshot. --make stores such a cluster with a released PROGRAM,
which waits ten minutes before it moves files.
"""

import argparse
import hashlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

import cluster_text
from cluster import Cluster, eventually
from conversion_test import figure_of, succeeds

TEXT = pathlib.Path(__file__).parent / "snapshots" / "77febd7_version_18.txt"
FILE_BYTES = 64_000
KEPT, REMOVED = 6, 90
# Under rs-2-1: the first contents of the kept files, and the one changed content.
NEEDED_BYTES = (KEPT + 1) * FILE_BYTES * 3 // 2


def content(name: str) -> bytes:
    """Returns bytes that differ for each name, and compress well."""
    return hashlib.sha256(name.encode()).digest() * (FILE_BYTES // 32)


def shard_bytes(cluster: Cluster) -> int:
    """Measures the chunk servers' files, while the servers delete some of them."""
    while True:
        try:
            return sum(path.stat().st_size for path in cluster.directory.glob("chunk-*/data/**/*")
                       if path.is_file())
        except FileNotFoundError:
            continue


def make(cluster: Cluster, place: pathlib.Path) -> None:
    cluster.control("up", "--meta", 1, "--chunk", 3, "--policy", "rs-2-1")
    for directory, count in (("kept", KEPT), ("removed", REMOVED)):
        (place / "tree" / directory).mkdir(parents=True)
        for name in (f"{directory}/{number}" for number in range(count)):
            (place / "tree" / name).write_bytes(content(name))
    cluster.dogfs("put", "-r", place / "tree", "/tree")
    cluster.dogfs("snapshot", "create", "/tree/kept", "monday")
    cluster.dogfs("rm", "/tree/kept/0", "--forever")
    cluster.dogfs("snapshot", "create", "/tree/kept", "tuesday")
    cluster.dogfs("rm", "/tree/kept/1", "--forever")
    cluster.dogfs("put", "-", "/tree/kept/1", given=content("changed"))
    cluster.dogfs("rm", "-r", "/tree/removed", "--forever")
    while figure_of(cluster, "snapshot_bytes", "df") < REMOVED * FILE_BYTES // 2:
        time.sleep(10)
    about = {"version": cluster.version()}
    cluster.control("down")
    cluster_text.save(TEXT, cluster.directory, about, [])


def check_contents(cluster: Cluster) -> None:
    for first, snapshot in enumerate((["--snapshot", "monday"], ["--snapshot", "tuesday"], [])):
        for name in (f"kept/{number}" for number in range(first, KEPT)):
            read = cluster.dogfs("cat", f"/tree/{name}", *snapshot)
            assert read == content(name), (name, snapshot)
    assert cluster.dogfs("cat", "/tree/kept/1") == content("changed")


def start_with_skipping_clock(cluster: Cluster, minutes: pathlib.Path) -> None:
    """Restarts the metadata server, which counts all ages. Skipped time kills no chunk server."""
    minutes.touch()
    library = minutes.with_suffix(".so")
    subprocess.run(["cc", "-shared", "-fPIC", f'-DMINUTES="{minutes}"', "-o", library,
                    TEXT.with_name("skipped_minutes.c")], check=True)
    cluster.control("kill", "meta-1")
    settings = cluster.directory / "meta-1" / "server.json"
    patient = {"suspect_after_seconds": 10**6, "dead_after_seconds": 2 * 10**6}
    settings.write_text(json.dumps(json.loads(settings.read_text()) | patient))
    starter = Cluster(cluster.program, cluster.directory)
    starter.environment |= {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    starter.control("start", "meta-1")


def check(cluster: Cluster) -> None:
    cluster_text.restore(cluster_text.load(TEXT), cluster.directory, cluster.directory)
    cluster.control("up")
    check_contents(cluster)
    assert cluster.version() == 18
    minutes = cluster.directory.with_name("minutes")
    start_with_skipping_clock(cluster, minutes)
    before = shard_bytes(cluster)
    assert before > 5 * NEEDED_BYTES, before
    eventually(lambda: succeeds(cluster, "admin", "upgrade"), "the cluster is upgraded")
    # The release has copied the unchanged files, and nothing records that the copies are equal.
    copied = (KEPT - 2) * FILE_BYTES * 3 // 2

    def is_free_after_a_skip() -> bool:
        os.truncate(minutes, minutes.stat().st_size + 11)
        time.sleep(1.5)  # a move that a skip interrupts loses its reserved block
        return shard_bytes(cluster) < (NEEDED_BYTES + copied) * 1.35

    eventually(is_free_after_a_skip, "the space of the removed files has come back")
    check_contents(cluster)
    print(f"the disks went from {before} to {shard_bytes(cluster)} bytes")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("--make", action="store_true")
    parser.add_argument("-v", action="store_true", help="ignored; ctest gives it to every script")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="dogfs-format.") as place:
        cluster = Cluster(options.program.resolve(), pathlib.Path(place) / "cluster")
        try:
            if options.make:
                make(cluster, pathlib.Path(place))
            else:
                check(cluster)
        finally:
            cluster.control("down")


if __name__ == "__main__":
    main()
