"""The programs fit the rules of their systemd units. tests/guest runs those units under systemd.

    python3 tests/process/units_test.py PROGRAM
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
from patience import PATIENCE  # noqa: E402

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "tools/package"


def setting(unit, name):
    return " ".join(re.findall(rf"(?m)^{name}=(.*)$", unit.read_text())).split()


class Units(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *words, **variables):
        return subprocess.run(words, cwd=self.place, env=os.environ | variables, text=True,
                              capture_output=True, timeout=PATIENCE, check=False)

    def test_a_server_whose_name_is_not_known_yet_is_restarted(self):
        if self.call("unshare", "-rmn", "true").returncode != 0:
            self.skipTest("needs user namespaces")
        (self.place / "sources").write_text("hosts: files\n")
        for kind, own in (("meta", "--id=1"), ("chunk", "--name=a")):
            done = self.call("unshare", "-rmn", "sh", "-ec",
                             'mount --bind sources /etc/nsswitch.conf; exec "$0" "$@"',
                             PROGRAM, kind, own, "--listen=late.invalid:7001",
                             "--join=127.0.0.1:7000", "--data", kind)
            self.assertIn("cannot listen on late.invalid", done.stderr)
            final = setting(PACKAGE / f"dogfs-{kind}.service", "RestartPreventExitStatus")
            self.assertNotIn(str(done.returncode), ["0", *final])

    def test_the_gateway_may_list_the_addresses_for_its_certificate(self):
        self.assertIn("AF_NETLINK",
                      setting(PACKAGE / "dogfs-gateway.service", "RestrictAddressFamilies"))

    def test_all_servers_outlast_the_service_of_a_mount(self):
        for name, relation in (("meta", "Before"), ("chunk", "Before"), ("chunk@", "Before"),
                               ("mount@", "After"), ("mount@", "Wants")):
            self.assertIn("dogfs-servers.target",
                          setting(PACKAGE / f"dogfs-{name}.service", relation))

    @unittest.skipUnless(shutil.which("systemd-escape"), "needs systemd")
    def test_mounts_from_fstab_come_after_the_servers(self):
        (self.place / "fstab").write_text("a:1:/ /srv/my\\040dogs fuse.dogfs ro,_netdev 0 0\n"
                                          "a:1:/ /early fuse.dogfs ro 0 0\n"
                                          "a:/ /other nfs _netdev 0 0\n")
        self.call(PACKAGE / "dogfs-fstab-generator", "units", SYSTEMD_FSTAB="fstab")
        (drop_in,) = self.place.glob("units/*.mount.d/*")
        self.assertEqual(drop_in.parent.name, "srv-my\\x20dogs.mount.d")
        self.assertEqual(setting(drop_in, "After"),
                         ["dogfs-servers.target", "modprobe@fuse.service"])

    def test_servers_do_not_wait_for_a_home_that_they_serve(self):
        (self.place / "fstab").write_text("a:1:/ /home fuse.dogfs hard 0 0\n")
        self.call(PACKAGE / "dogfs-fstab-generator", "units", SYSTEMD_FSTAB="fstab")
        for name in ("meta", "chunk", "chunk@"):
            drop_in = self.place / f"units/dogfs-{name}.service.d/dogfs.conf"
            self.assertEqual(setting(drop_in, "ProtectHome"), ["no"])
            self.assertEqual(setting(drop_in, "ReadOnlyPaths"), ["/"])


if __name__ == "__main__":
    unittest.main()
