"""The S3 API with one real client, for the first tier of tools/test: rclone mirrors a tree to the
gateway of a local cluster, and back. clients_test.py has the other clients.

    python3 tests/gateway/rclone_test.py PROGRAM
"""

import pathlib
import random
import sys
import tempfile
import unittest

from clients import Door, Rclone, Refused
from local_gateway import LocalGateway

PROGRAM = sys.argv.pop(1)
SIZES = {"empty": 0, "a/small": 1000, "a/b/with space & ü": 70_000, "multipart": 12 << 20}
IN_PARTS = ("--s3-upload-cutoff=5M", "--s3-chunk-size=5M")


def contents(tree):
    return {str(file.relative_to(tree)): file.read_bytes()
            for file in tree.rglob("*") if file.is_file()}


@unittest.skipIf(Rclone.missing(), Rclone.missing())
class Mirror(unittest.TestCase):
    def test_a_tree_is_mirrored_and_comes_back(self):
        place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dogfs-rclone.")))
        gateway = self.enterContext(LocalGateway(PROGRAM))
        door = Door(gateway.address.removeprefix("http://"), gateway.key["access_key"],
                    gateway.key["secret_key"])
        client, tree, there = Rclone(door, place), place / "tree", "dogfs:bucket/tree"
        for name, size in SIZES.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes(random.Random(size).randbytes(size))
        client.run("rclone", "mkdir", "dogfs:bucket")
        client.run("rclone", "sync", *IN_PARTS, tree, there)

        (tree / "empty").unlink()
        (tree / "a/small").write_text("replaced")
        client.run("rclone", "sync", *IN_PARTS, tree, there)
        client.run("rclone", "copy", there, place / "back")
        self.assertTrue(contents(place / "back") == contents(tree), "the copy differs")
        self.assertEqual(gateway.run("cat", "/bucket/tree/a/small"), "replaced")

        with self.assertRaisesRegex(Refused, Rclone.refusal):
            Rclone(door._replace(secret="a" * len(door.secret)), place).keys("bucket")


if __name__ == "__main__":
    unittest.main()
