"""Measures `dogfs backup` on a local cluster, with stores in local directories. No test runs it.

    python3 tests/backup/measure.py PROGRAM speed [MIB FILES]    beside restic on a mount; as root
    python3 tests/backup/measure.py PROGRAM memory [FILES ...]   default: 100000 1000000
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

from every_kind import mounted


def timed(cluster, *words):
    """Gives seconds, the peak of resident memory in MiB, and the last line of the output."""
    begun = time.monotonic()
    process = subprocess.Popen(words, env=cluster.environment, cwd=cluster.place,
                               stdout=subprocess.PIPE, text=True)
    said = process.stdout.read()
    _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, said
    return time.monotonic() - begun, usage.ru_maxrss >> 10, said.strip().rpartition("\n")[2]


def put_files(cluster, path, numbers, size):
    """Stores files with distinct contents, 100 to a directory."""
    tree = tempfile.mkdtemp(dir="/dev/shm" if size < 4096 else cluster.place)
    for number in numbers:
        os.makedirs(f"{tree}/{number // 100}", exist_ok=True)
        with open(f"{tree}/{number // 100}/file-{number}", "wb") as file:
            file.write(os.urandom(size))
    timed(cluster, mounted.PROGRAM, "sync", tree, "dogfs:" + path)
    shutil.rmtree(tree)


def speed(cluster, mib=512, files=5000):
    top = cluster.mount("--shared").directory
    for name, count, size in ("large", 8, mib << 17), ("small", files, 16 << 10):
        put_files(cluster, "/" + name, range(count), size)
        backup = (mounted.PROGRAM, "backup", "/" + name, name, "--json")
        restic = ("restic", "--no-cache", "-q", "-r", "restic-" + name)
        timed(cluster, *restic, "init")
        seconds, peaks, _ = zip(*[timed(cluster, *words) for words in (
            backup, (*restic, "backup", top / name),
            (mounted.PROGRAM, "backup", "restore", name, "--to", f"/{name}-restored"),
            (*restic, "restore", "latest", "--target", top / f"{name}-restic"))], strict=True)
        print(f"{count} files of {size >> 10} KiB: backup {seconds[0]:.2f} s, restic "
              f"{seconds[1]:.2f} s; restore {seconds[2]:.2f} s, restic {seconds[3]:.2f} s; "
              f"their MiB of memory: {peaks}")
    for change in "no change", "1 % changed":
        row = json.loads(timed(cluster, *backup)[2])
        print(f"{change}: sent {100 * row['data_bytes_sent'] / row['bytes']:.2f} % as data, "
              f"{100 * row['metadata_bytes_sent'] / row['bytes']:.2f} % as metadata")
        put_files(cluster, "/small", range(0, files, 100), size)


def memory(cluster, *counts):
    stored = 0
    for count in counts or (100_000, 1_000_000):
        for first in range(stored, count, 20_000):
            put_files(cluster, f"/files/{first}", range(first, min(first + 20_000, count)), 64)
        stored, store = count, f"store-{count}"
        for name, *words in (("first backup", "/files", store), ("unchanged", "/files", store),
                             ("verify", "verify", store), ("prune", "prune", store, "--keep=1"),
                             ("restore", "restore", store, "--to", "/" + store)):
            seconds, peak, _ = timed(cluster, mounted.PROGRAM, "backup", *words)
            print(f"{count} files, {name}: {peak} MiB, {seconds:.1f} s", flush=True)


def main():
    cluster = mounted.MountedCluster()
    try:
        cluster.up(*mounted.SMALL)
        cluster.environment |= {"DOGFS_BACKUP_KEY_FILE": "key", "RESTIC_PASSWORD_FILE": "key"}
        cluster.dogfs("backup", "key", "key")
        cluster.dogfs("mkdir", "/files")
        {"speed": speed, "memory": memory}[sys.argv[1]](cluster, *map(int, sys.argv[2:]))
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
