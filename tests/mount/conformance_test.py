"""pjdfstest and fsx on a secure cluster with four groups, in an encrypted directory.

    cargo install pjdfstest fsx
    python3 tests/mount/conformance_test.py PROGRAM [-k NAME]

Both are Rust programs, which tools/test does not install. OPERATIONS sets how many fsx makes.
"""

import errno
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
# The C library knows no LINK_MAX for FUSE, so pjdfstest skips this. A case below tests the limit.
SKIPPED_ON_FUSE = {"link::link_count_max"}
FSX = """flen = 1048576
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
        """The mount must pass all that the local disk passes. Sockets need the short path."""
        local = self.cluster.place / "local"
        local.mkdir()
        expected = self.passed_in(local)
        self.assertGreater(len(expected), 300)
        mounted = self.own_mount("--shared").directory
        self.assertEqual(expected - self.passed_in(mounted), SKIPPED_ON_FUSE)

    def test_a_file_has_at_most_1000_names(self):
        (self.a / "0").touch()
        for number in range(1, 1000):
            os.link(self.a / "0", self.a / str(number))
        self.assertEqual((self.b / "999").stat().st_nlink, 1000)
        self.assert_errno(errno.EMLINK, os.link, self.a / "0", self.a / "1000")

    def test_fsx(self):
        (self.cluster.place / "fsx.toml").write_text(FSX)
        operations = os.environ.get("OPERATIONS", "100000")
        shell(f"fsx -f fsx.toml -N {operations} -S 1 -P . {self.a}/f", self.cluster.place)


if __name__ == "__main__":
    unittest.main()
