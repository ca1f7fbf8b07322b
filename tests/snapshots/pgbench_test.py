"""PostgreSQL runs pgbench with all its files on a mount of four metadata groups. Each snapshot is
restored elsewhere, and must recover with equal sums and with every earlier commit.

    python3 tests/snapshots/pgbench_test.py PROGRAM

SNAPSHOTS sets the number of snapshots; the default is 2. PostgreSQL is Debian's package.
"""

import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "mount"))
from databases_test import POSTGRESQL, Postgres  # noqa: E402
from mounted import MountCase, eventually  # noqa: E402

SNAPSHOTS = int(os.environ.get("SNAPSHOTS", "2"))
COMMITS = "select count(*) from pgbench_history;"
SUMS = ("select sum(abalance) from pgbench_accounts; select sum(tbalance) from pgbench_tellers;"
        "select sum(bbalance) from pgbench_branches; select sum(delta) from pgbench_history;")


@unittest.skipUnless(POSTGRESQL, "needs the package postgresql")
class Pgbench(MountCase):
    OPTIONS = ("--meta", 1, "--chunk", 3, "--policy", "rs-2-1", "--groups", 4)
    MOUNT_OPTIONS = ("--shared", "--hard")

    def start(self, postgres, directory):
        (postgres.place / "data").unlink(missing_ok=True)
        (postgres.place / "data").symlink_to(directory)
        eventually(lambda: postgres.ask("select 1"), "the start of PostgreSQL")

    def prepared_postgres(self):
        postgres = Postgres(self.cluster.place / "postgres")
        self.addCleanup(postgres.stop, signal.SIGQUIT)
        eventually(lambda: postgres.ask("select 1"), "the start of PostgreSQL")
        self.assertEqual(postgres.launch("pgbench", "-ih", postgres.place, "postgres").wait(), 0)
        for name in "template0", "template1":  # two thirds of all files
            postgres.ask(f"alter database {name} is_template false; drop database {name};")
        postgres.stop(signal.SIGINT)
        data = (postgres.place / "data").rename(postgres.place / "prepared")
        subprocess.run(["cp", "-aT", data, self.a], check=True)
        return postgres

    def test_database(self):
        postgres = self.prepared_postgres()
        self.start(postgres, self.a)
        bench = postgres.launch("pgbench", "-n", "-c4", "-T3600", "-h", postgres.place, "postgres")
        self.addCleanup(bench.wait)
        self.addCleanup(bench.kill)
        bounds = [(0, 0)]
        for number in range(SNAPSHOTS):
            if number % 3 == 1:
                postgres.ask("checkpoint")
            eventually(lambda: postgres.ask(COMMITS)[0] > bounds[-1][1] + 20, "commits")
            (least,) = postgres.ask(COMMITS)
            self.cluster.dogfs("snapshot", "create", self.path, number)
            # Each client may have a commit on the disk that no query sees yet.
            bounds.append((least, postgres.ask(COMMITS)[0] + 4))
        self.assertIsNone(bench.poll())
        for number, (least, most) in enumerate(bounds[1:]):
            postgres.stop(signal.SIGQUIT)
            began = time.monotonic()
            (done,) = self.cluster.rows("snapshot", "restore", self.path, number,
                                        "--to", f"/clone-{number}")
            took = time.monotonic() - began
            self.start(postgres, self.second.directory / f"clone-{number}")
            commits, *sums = postgres.ask(COMMITS + SUMS)
            print(f"snapshot {number}: {done['files']} files restored in {took:.1f} s, "
                  f"{commits} commits, sums {sums}", flush=True)
            self.assertEqual(sums, sums[:1] * 4)
            self.assertTrue(least <= commits <= most, (least, commits, most))


if __name__ == "__main__":
    unittest.main()
