"""Clients of S3 that people use, against the gateway of a real local cluster: each stores files,
reads, lists, overwrites and removes them, and is refused with a wrong key.

    python3 tests/gateway/clients_test.py PROGRAM

Those from PyPI, npm and Maven are installed into build/clients; others are skipped where they are
missing.
"""

import hashlib
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest

import clients
import network
from clients import Client, Door, Refused
from local_gateway import LocalGateway

PROGRAM = sys.argv.pop(1)
SOURCE = pathlib.Path(__file__).resolve().parents[2]
LARGE = 70 << 20  # two blocks; in parts for every client that has parts, whose largest are 64 MiB


def digest(file: pathlib.Path) -> str:
    with file.open("rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()


class Clients(unittest.TestCase):
    place: pathlib.Path
    gateway: LocalGateway
    door: Door

    @classmethod
    def setUpClass(cls) -> None:
        clients.install()
        clients.Hadoop.install()
        network.enter()
        cls.place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs-clients."))
        cls.addClassCleanup(shutil.rmtree, cls.place)
        cls.gateway = cls.enterClassContext(LocalGateway(PROGRAM))
        cls.door = Door(cls.gateway.address.removeprefix("http://"),
                        cls.gateway.key["access_key"], cls.gateway.key["secret_key"])
        source = random.Random(1)
        for name, size in (("small", 1000), ("other", 70_000), ("large", LARGE)):
            (cls.place / name).write_bytes(source.randbytes(size))

    def client(self, kind: type[Client], secret: str = "") -> Client:
        if reason := kind.missing():
            self.skipTest(reason)
        door = self.door._replace(secret=secret or self.door.secret)
        client = kind(door, self.place)
        self.addCleanup(client.close)
        return client

    def make_bucket(self, name: str) -> str:
        self.gateway.run("mkdir", f"/{name}")
        return name

    def check_file(self, client: Client, bucket: str, key: str, file: str) -> None:
        client.put(self.place / file, bucket, key)
        back = self.place / "back"
        client.get(bucket, key, back)
        self.assertEqual(digest(back), digest(self.place / file))
        back.unlink()

    def check(self, kind: type[Client]) -> None:
        client = self.client(kind)
        bucket = self.make_bucket(f"of-{kind.__name__.lower()}")
        self.check_file(client, bucket, "a/b.txt", "small")
        self.check_file(client, bucket, "a/b.txt", "other")
        self.check_file(client, bucket, "large", "large")
        self.assertEqual(client.keys(bucket), {"a/b.txt", "large"})
        client.remove(bucket, "a/b.txt")
        client.remove(bucket, "large")
        self.assertEqual(client.keys(bucket), set())
        with self.assertRaises(Refused) as refused:
            self.client(kind, "a" * len(self.door.secret)).keys(bucket)
        self.assertRegex(str(refused.exception), kind.refusal)

    def test_aws_cli(self) -> None:
        self.check(clients.AwsCli)

    def test_boto3(self) -> None:
        self.check(clients.Boto3)

    def test_javascript(self) -> None:
        self.check(clients.JavaScript)

    def test_s3cmd(self) -> None:
        self.check(clients.S3cmd)

    def test_curl(self) -> None:
        self.check(clients.Curl)

    def test_rclone(self) -> None:
        self.check(clients.Rclone)

    def test_s3fs(self) -> None:
        self.check(clients.S3fs)

    def test_hadoop(self) -> None:
        self.check(clients.Hadoop)

    def test_form_of_a_web_page(self) -> None:
        client = self.client(clients.Boto3)
        assert isinstance(client, clients.Boto3)
        bucket = self.make_bucket("of-forms")
        said = client.send_form(self.place / "small", bucket, "a form.txt")
        self.assertIn("<Key>a form.txt</Key>", said)
        back = self.place / "form"
        client.get(bucket, "a form.txt", back)
        self.assertEqual(digest(back), digest(self.place / "small"))

    def test_rclone_syncs_a_tree(self) -> None:
        client = self.client(clients.Rclone)
        there = f"dogfs:{self.make_bucket('of-trees')}/core"
        client.run("rclone", "sync", SOURCE / "core", there)
        client.run("rclone", "check", SOURCE / "core", there)
        again = client.run("rclone", "sync", "--dry-run", "--verbose", SOURCE / "core", there)
        self.assertNotIn("Skipped copy", again)

    def test_every_operation_of_botocore_is_understood_or_refused(self) -> None:
        client = self.client(clients.Boto3)
        self.gateway.run("admin", "webhook", "add", "model", self.gateway.address)
        client.run(client.program, clients.HERE / "with_service_model.py")

    def test_restic_backs_up_and_restores(self) -> None:
        client = self.client(clients.Restic)
        bucket = self.make_bucket("of-backups")
        password = self.place / "restic-password"
        password.write_text("secret")
        restic = ("restic", "--repo", f"s3:{self.door.url}/{bucket}/backups",
                  "--password-file", password, "--no-cache")
        client.run(*restic, "init")
        client.run(*restic, "backup", SOURCE / "core", SOURCE / "nodes")
        self.assertIn("no errors were found", client.run(*restic, "check", "--read-data"))
        restored = self.place / "restored"
        client.run(*restic, "restore", "latest", "--target", restored)
        for tree in ("core", "nodes"):
            there = str(SOURCE / tree)
            differ = subprocess.run(["diff", "--recursive", there, f"{restored}{there}"],
                                    capture_output=True, text=True, check=False)
            self.assertEqual(differ.stdout, "")


if __name__ == "__main__":
    unittest.main()
