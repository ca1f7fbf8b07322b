"""A chunk server with many shards starts without reading them, and the tools for stopped servers
find them all. Prints the counts from which the manual calculates a large disk.

    python3 tests/process/large_disk_test.py PROGRAM [--shards COUNT]
"""

import argparse
import os
import pathlib
import re
import signal
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "security"))
from secure_cluster import WAIT_UNTIL_HEALTHY, MachineCase, eventually, free_address  # noqa: E402

PARSER = argparse.ArgumentParser()
PARSER.add_argument("--shards", type=int, default=1000, help="a multiple of 1000")
OPTIONS, sys.argv[1:] = PARSER.parse_known_args()
TREE_FILES = 1000
READS_OF_SMALL_STORE = 500  # the program's libraries, and the shards that wait for a batch


def usage(server):
    """Calls of read, seconds of CPU time, and resident KiB."""
    process = pathlib.Path("/proc", str(server.process.pid))
    ticks = sum(map(int, (process / "stat").read_text().split()[13:15]))
    return (int(re.findall(r"syscr: (\d+)", (process / "io").read_text())[0]),
            ticks / os.sysconf("SC_CLK_TCK"),
            int(re.findall(r"VmRSS:\s+(\d+)", (process / "status").read_text())[0]))


class LargeDisk(MachineCase):
    def setUp(self):
        self.host = self.machine()
        self.meta = self.host.environment["DOGFS_CLUSTER"] = free_address()
        self.host.serve("meta", "--id", 1, "--listen", self.meta, "--join", self.meta,
                        "--data", "meta")
        eventually(lambda: not self.host.run("admin", "init", self.meta, "--policy",
                                             "rep-1").returncode, "a cluster")

    def start(self, occasion):
        address = free_address()  # so that the status is not that of the last process
        server = self.host.serve("chunk", "--name", "large", "--listen", address, "--join",
                                 self.meta, "--data", "disk", "--scrub-kib", 0)
        self.host.dogfs(*WAIT_UNTIL_HEALTHY)
        reads, seconds, kib = usage(server)
        print(f"{occasion}: {reads} reads, {seconds} s of CPU, {kib} KiB resident")
        self.assertLessEqual(reads, max(OPTIONS.shards // 100, READS_OF_SMALL_STORE))
        return server

    def test_a_start_reads_few_files(self):
        server = self.start("empty")
        self.host.dogfs("admin", "inline", 0)
        (self.host.place / "tree").mkdir()
        for number in range(TREE_FILES):
            (self.host.place / "tree" / str(number)).write_text(f"file {number}")
        for tree in range(OPTIONS.shards // TREE_FILES):
            self.host.dogfs("put", "-r", "--no-pack", "tree", f"/{tree}")
        shards = self.host.place / "disk/shards"
        eventually(lambda: len(list(shards.glob("*.shard"))) < max(128, OPTIONS.shards // 512),
                   "the last batch")
        for stop in (signal.SIGKILL, signal.SIGTERM):
            server.process.send_signal(stop)
            server.process.wait()
            server = self.start(f"{OPTIONS.shards} shards, after {stop.name}")
        print(len(list(shards.glob("batch-*"))), "subdirectories,",
              len(list(shards.glob("*.shard"))), "shards outside them")
        self.assertEqual(self.host.dogfs("cat", "/0/7"), b"file 7")
        self.assertEqual(self.host.rows("admin", "clock", "--accept")[0]["doubt_seconds"], 0)
        server.kill()
        if OPTIONS.shards == TREE_FILES:
            self.assertEqual(self.host.rows("chunk", "inspect", "disk")[-1]["shards"], TREE_FILES)
            self.host.dogfs("admin", "rescue", "disk", "--into", "rescued")
            files = [path for path in (self.host.place / "rescued").rglob("*") if path.is_file()]
            self.assertLessEqual({b"file %d" % number for number in range(TREE_FILES)},
                                 {file.read_bytes() for file in files})


if __name__ == "__main__":
    unittest.main()
