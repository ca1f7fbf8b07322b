"""tools/quickstart, with a program that is built already, as a person runs it: the file comes back,
the simulator repeats the failure, and what it leaves behind is nothing, or with --keep a cluster
that its own words tell how to use.

    python3 tests/process/quickstart_test.py PROGRAM
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import eventually  # noqa: E402

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs quickstart."))
        self.addCleanup(shutil.rmtree, self.place)
        self.home, self.temporary = self.place / "home", self.place / "tmp"
        (self.place / "build/release").mkdir(parents=True)
        (self.place / "build/release/dogfs").symlink_to(PROGRAM)
        shutil.copytree(SOURCE / "tools", self.place / "tools")
        for directory in (self.home, self.temporary, self.place / "bin"):
            directory.mkdir()
        (self.place / "scenarios").symlink_to(SOURCE / "scenarios")
        cmake = self.place / "bin/cmake"  # there is nothing to build
        cmake.write_text('#!/bin/sh\necho "$@" >>cmake.log\n')
        cmake.chmod(0o755)

    def environment(self):
        found = {k: v for k, v in os.environ.items() if k != "XDG_STATE_HOME"}
        return found | {
            "HOME": str(self.home),
            "TMPDIR": str(self.temporary),
            "PATH": f"{self.place}/bin:{os.environ['PATH']}",
            "DOGFS_CLUSTER": "/of/another/day",
            "DOGFS_POLICY": "rs-10-4",
        }

    def run_quickstart(self, *arguments):
        return subprocess.run(
            [self.place / "tools/quickstart", *arguments],
            env=self.environment(), text=True, capture_output=True)

    def use_a_small_file(self):
        script = self.place / "tools/quickstart"
        text, count = re.subn(r"(?m)^FILE_MIB=\d+", "FILE_MIB=8", script.read_text())
        self.assertEqual(count, 1)
        script.write_text(text)

    def stop(self):
        for cluster in self.temporary.glob("*/cluster"):
            subprocess.run([PROGRAM, "cluster", "down", "--dir", cluster], check=False)

    def test_leaves_nothing_behind(self):
        done = self.run_quickstart()
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "(?s)SHA-256 is the same.*building the rest")
        first, second = re.findall(r"trace hash.* ([0-9a-f]{8,})\n", done.stdout)
        self.assertEqual(first, second)
        self.assertTrue(done.stdout.endswith("dogfs sim play\n"))
        self.assertRegex((self.place / "cmake.log").read_text(),
                         "--preset release\n.* -- dogfs dogfs-sim\n$")
        self.assertEqual(list(self.temporary.iterdir()), [])
        self.assertEqual(list(self.home.iterdir()), [])

    def test_bench_says_how_to_get_its_program(self):
        alone = shutil.copy(PROGRAM, self.place / "bin")
        done = subprocess.run([alone, "bench"], text=True, capture_output=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("tools/build release dogfs-bench", done.stderr)

    def test_gateway_is_started_for_the_cluster(self):
        self.use_a_small_file()
        done = self.run_quickstart("--gateway")
        self.addCleanup(self.stop)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        (address,) = self.temporary.glob("*/cluster/gateway/address")
        self.assertIn(f"http://{address.read_text().strip()}", done.stdout)

    def test_keep_tells_how_to_go_on(self):
        self.use_a_small_file()
        done = self.run_quickstart("--keep")
        self.addCleanup(self.stop)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        _, commands = done.stdout.split("Go on with:")
        script = "set -e; echo text >README.md" + commands.partition("\n\n")[0]

        def run(text):
            return subprocess.run(["bash", "-c", text], env=self.environment(), cwd=self.place,
                                  text=True, capture_output=True)

        # If one of the two metadata servers stalls, there is no leader and no server shows as live.
        status = "".join(script.partition("cluster status")[:2])
        eventually(lambda: run(status).stdout.count("live") >= 6, "six servers are live")
        again = run(script)
        self.assertEqual(again.returncode, 0, again.stdout + again.stderr)
        self.assertIn("quickstart.bin", again.stdout)
        self.assertEqual(list(self.temporary.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
