"""Measures what SQLite's overwrites write and hold on small disks, and fails on any error.

    unshare -mn python3 tests/mount/overwrites.py PROGRAM [--full PERCENT] [--times N] ...

Three chunk servers with rs-2-1 get a tmpfs each. A database that does not grow and another file
with a snapshot fill them. SQLite then updates random rows until it has written --times the size of
all disks. It needs root, and runs for minutes, so CI leaves it out.
"""

import argparse
import base64
import contextlib
import dataclasses
import pathlib
import random
import re
import shutil
import sqlite3
import subprocess
import time

from mounted import Mount, MountedCluster, eventually, free_address
from secure_cluster import Signer, key_in

MIB = 1 << 20
ROW_BYTES = 4000  # a row fills a page
OVERHEAD = 1.5  # of rs-2-1


@dataclasses.dataclass
class SmallDisks:
    cluster: MountedCluster
    directories: list[pathlib.Path]
    gateway: str = dataclasses.field(default_factory=free_address)

    def used(self) -> int:
        return sum(shutil.disk_usage(directory).used for directory in self.directories)

    def sent_from_files(self, server: str) -> int:
        key = key_in(self.cluster.place / "dogfs-root-key.json")
        login = base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()
        answer = Signer(self.gateway, "", "").send("GET", f"/-/metrics/servers/{server}",
                                                   headers={"authorization": f"Basic {login}"})
        return int(re.findall(rb"(?m)^dogfs_rpc_stored_bytes_total\S* (\d+)", answer.body)[0])

    def written(self) -> int:
        """The bytes of the chunk servers' write calls. Linux counts sendfile(2) among them."""
        total = 0
        for directory, server in zip(self.directories, self.cluster.servers[1:4], strict=True):
            words = pathlib.Path(f"/proc/{server.process.pid}/io").read_text().split()
            total += int(words[words.index("wchar:") + 1]) - self.sent_from_files(directory.name)
        return total


def start_cluster(asked: argparse.Namespace, cleanup: contextlib.ExitStack) -> SmallDisks:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    cluster = cleanup.enter_context(contextlib.closing(MountedCluster()))
    leader = cluster.environment["DOGFS_CLUSTER"] = free_address()
    cluster.serve("meta", "--id", 1, "--listen", leader, "--join", leader, "--data", "meta")
    eventually(lambda: cluster.run("admin", "init", leader, "--policy", "rs-2-1").returncode == 0,
               "a cluster")
    disks = SmallDisks(cluster, [cluster.place / f"chunk-{number}" for number in (1, 2, 3)])
    for disk in disks.directories:
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={asked.disk}m", "none", disk],
                       check=True)
        cleanup.callback(subprocess.run, ["umount", "--lazy", disk], check=True)
        server = cluster.serve("chunk", "--name", disk.name, "--listen", free_address(),
                               "--join", leader, "--data", disk)
        cleanup.callback(server.kill)
    eventually(lambda: b"3 of 3 chunk" in cluster.run("status").stdout, "the chunk servers")
    cluster.dogfs("admin", "policy", "/", "--block", "2MiB")
    cluster.serve("gateway", "--listen", disks.gateway).wait_for(disks.gateway)
    return disks


def fill(disks: SmallDisks, asked: argparse.Namespace) -> list[bytes]:
    """Stores both files, and returns the rows of the database."""
    noise = random.Random(1)
    rows = [noise.randbytes(ROW_BYTES) for _ in range(asked.database * MIB // 4096)]
    with contextlib.closing(sqlite3.connect(disks.cluster.place / "db")) as database, database:
        database.execute("create table pages (id integer primary key, content blob)")
        database.executemany("insert into pages values (?, ?)", enumerate(rows))
    disks.cluster.dogfs("put", "db", "/db")
    missing = 3 * asked.disk * MIB * asked.full // 100 - disks.used()
    disks.cluster.dogfs("mkdir", "/other")
    disks.cluster.dogfs("put", "-", "/other/file", given=bytes(max(0, int(missing / OVERHEAD))))
    disks.cluster.dogfs("snapshot", "create", "/other", "kept")
    return rows


def overwrite(disks: SmallDisks, mount: Mount, rows: list[bytes],
              asked: argparse.Namespace) -> None:
    noise, capacity = random.Random(2), 3 * asked.disk * MIB
    used, written, began = disks.used(), disks.written(), time.monotonic()
    peak, slowest = used, 0.0
    with contextlib.closing(sqlite3.connect(mount.directory / "db")) as database:
        database.execute(f"pragma journal_mode = {asked.journal}")
        while (own := mount.metric("written_bytes_total")) < asked.times * capacity:
            started = time.monotonic()
            with database:
                for row in noise.sample(range(len(rows)), asked.rows):
                    rows[row] = noise.randbytes(ROW_BYTES)
                    database.execute("update pages set content = ? where id = ?", (rows[row], row))
            slowest = max(slowest, time.monotonic() - started)
            peak = max(peak, disks.used())
    print(f"SQLite wrote {own / MIB:.0f} MiB in {time.monotonic() - began:.0f} s; "
          f"the slowest transaction took {slowest:.1f} s")
    print(f"the disks have {capacity // MIB} MiB: {used / capacity:.0%} full at first, "
          f"{peak / capacity:.0%} at most")
    time.sleep(asked.rest)
    print(f"for each byte: {(disks.written() - written) / own:.2f} written, "
          f"{(peak - used) / own:.2f} held at most, "
          f"{(disks.used() - used) / own:.2f} held after {asked.rest} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--disk", type=int, default=24, help="MiB of each disk")
    parser.add_argument("--database", type=int, default=16, help="MiB of the database")
    parser.add_argument("--full", type=int, default=70, help="percent of the disks, at first")
    parser.add_argument("--times", type=float, default=5)
    parser.add_argument("--rows", type=int, default=128, help="rows in a transaction")
    parser.add_argument("--journal", choices=("delete", "truncate", "wal"), default="delete")
    parser.add_argument("--rest", type=int, default=70, help="seconds before the last reading")
    asked = parser.parse_args()
    with contextlib.ExitStack() as cleanup:
        disks = start_cluster(asked, cleanup)
        rows = fill(disks, asked)
        overwrite(disks, disks.cluster.mount(), rows, asked)
        disks.cluster.dogfs("get", "/db", "copy")
        with contextlib.closing(sqlite3.connect(disks.cluster.place / "copy")) as copy:
            stored = [content for (content,) in copy.execute("select content from pages")]
        assert stored == rows, "the database differs from the committed rows"


if __name__ == "__main__":
    main()
