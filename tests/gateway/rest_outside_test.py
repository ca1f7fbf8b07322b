"""The REST API, judged by other people's programs: its description by openapi-spec-validator from
PyPI, which is installed into build/openapi, and an archive of more than 4 GiB by Python's zipfile.

    python3 tests/gateway/rest_outside_test.py PROGRAM
"""

import pathlib
import random
import subprocess
import sys
import tempfile
import unittest
import urllib.request
import zipfile

import network
from local_gateway import PATIENCE, LocalGateway

PROGRAM = sys.argv.pop(1)
SOURCE = pathlib.Path(__file__).resolve().parents[2]
INSTALLED = SOURCE / "build/openapi"
VALIDATOR = "openapi-spec-validator==0.9.0"
MIB = 1 << 20


def setUpModule() -> None:
    if not (INSTALLED / "bin/pip").is_file():
        subprocess.run([sys.executable, "-m", "venv", "--clear", INSTALLED], check=True)
    subprocess.run([INSTALLED / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                    "--no-compile", VALIDATOR], check=True)
    network.enter()


class Outside(unittest.TestCase):
    def test_the_description_is_valid_openapi(self) -> None:
        subprocess.run([INSTALLED / "bin/openapi-spec-validator",
                        SOURCE / "nodes/gateway/rest/openapi.json"], check=True)

    def test_an_archive_may_be_larger_than_4_gib(self) -> None:
        """Copies share their blocks, and the archive is saved with holes, so it needs no space."""
        gateway = self.enterContext(LocalGateway(PROGRAM))
        last = random.Random(1).randbytes(1000)
        gateway.ask("POST", "/directories", {"path": "/large"})
        gateway.ask("PUT", "/files/large/0", bytes(64 * MIB))
        for number in range(1, 65):
            gateway.ask("POST", "/copy", {"from": "/large/0", "to": f"/large/{number}"})
        gateway.ask("PUT", "/files/large/last", last)
        request = urllib.request.Request(gateway.address + "/api/v1/archive?path=/large",
                                         headers={"Authorization": f"Bearer {gateway.token}"})
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer, \
                tempfile.TemporaryFile() as saved:
            zeros = bytes(MIB)
            while piece := answer.read(MIB):
                if piece == zeros:
                    saved.seek(MIB, 1)
                else:
                    saved.write(piece)
            with zipfile.ZipFile(saved) as archive:
                self.assertEqual(len(archive.namelist()), 66)
                self.assertGreater(archive.getinfo("large/last").header_offset, 1 << 32)
                self.assertEqual(archive.read("large/last"), last)
                self.assertEqual(archive.read("large/9"), bytes(64 * MIB))


if __name__ == "__main__":
    unittest.main()
