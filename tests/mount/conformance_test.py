"""pjdfstest and fsx on a secure cluster with four groups, in an encrypted directory.

    cargo install pjdfstest fsx
    python3 tests/mount/conformance_test.py PROGRAM [-k NAME]

Both are Rust programs, which tools/test does not install. OPERATIONS sets how many fsx makes.
"""

import os
import pathlib
import re
import subprocess
import unittest

from programs import EncryptedCase
from workloads import shell

PJDFSTEST = """[features]
posix_fallocate = {}
rename_ctime = {}
utime_now = {}
utimensat = {}
[settings]
naptime = 0.02
[dummy_auth]
entries = [["nobody", "nogroup"], ["daemon", "daemon"]]
"""
FSX = """flen = 4194304
[opsize]
max = 131072
[weights]
close_open = 1
fsync = 1
fdatasync = 1
posix_fallocate = 1
punch_hole = 1
sendfile = 1
posix_fadvise = 1
copy_file_range = 1
"""


class Conformance(EncryptedCase):
    def passed_in(self, place: pathlib.Path) -> set[str]:
        settings = self.cluster.place / "pjdfstest.toml"
        settings.write_text(PJDFSTEST)
        said = subprocess.run(["pjdfstest", "-c", settings, "-p", place], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace",
                              check=False).stdout
        print(place, *re.findall(r"(?m)^\S+ +FAILED\n.*\n.*|^Summary.*", said), sep="\n")
        return set(re.findall(r"(?m)^(\S+) +ok$", said))

    def test_pjdfstest(self):
        """It passes what the local disk passes. The path is short, since sockets need that."""
        local = self.cluster.place / "local"
        local.mkdir()
        expected = self.passed_in(local)
        self.assertGreater(len(expected), 300)
        self.assertEqual(expected - self.passed_in(self.a), set())

    def test_fsx(self):
        (self.cluster.place / "fsx.toml").write_text(FSX)
        operations = os.environ.get("OPERATIONS", "100000")
        shell(f"fsx -f fsx.toml -N {operations} -S 1 -P . {self.a}/f", self.cluster.place)


if __name__ == "__main__":
    unittest.main()
