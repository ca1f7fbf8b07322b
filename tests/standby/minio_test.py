"""A standby follows a real MinIO under writers and through a restart, and then takes over by the
commands of the manual. Not part of CI.

    micromamba create -y -p build/minio -c conda-forge minio-server
    python3 tests/standby/minio_test.py PROGRAM build/minio/bin/minio [SEED]
"""

import concurrent.futures
import pathlib
import subprocess
import sys
import unittest

from sites import StandbyCase, Writer, ask, contents, eventually, printed_lines, run_script

# isort: split
from s3_signer import Signer
from secure_cluster import SMALL, free_address

MINIO = pathlib.Path(sys.argv.pop(1)).resolve()
SEED = int(sys.argv.pop(1)) if sys.argv[1:2] and sys.argv[1].isdigit() else 1
BUCKETS = ("locked", "plain")


class FromMinio(StandbyCase):
    def start_minio(self):
        variables = {"MINIO_ROOT_USER": self.source.access_key, "MINIO_BROWSER": "off",
                     "MINIO_ROOT_PASSWORD": self.source.secret_key, "MINIO_UPDATE": "off"}
        self.minio = subprocess.Popen(
            [MINIO, "server", "--quiet", "--address", self.source.host, self.home.place / "data"],
            env=self.home.environment | variables)
        self.addCleanup(self.minio.wait)
        self.addCleanup(self.minio.kill)
        ask(self.source, "GET", "/")

    def test_the_move_loses_nothing(self):
        self.home, standby = self.machine(), self.new_cluster("--secure", *SMALL, "--gateway")
        self.source = Signer(free_address(), "minio-test", "a-secret-for-tests")
        self.start_minio()
        writer = Writer(self.source, SEED)
        writer.write(100)
        standby.environment |= {"AWS_ACCESS_KEY_ID": self.source.access_key, "no_proxy": "*",
                                "AWS_SECRET_ACCESS_KEY": self.source.secret_key}
        follow, *take_over = printed_lines("import.md", "Move with seconds of downtime")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            work = pool.submit(writer.write, 600)
            run_script(standby, follow.replace("minio.example.org:9000", self.source.host))
            self.wait_by_lag(standby, *BUCKETS)
            work.result()
            self.assert_caught_up(self.source, standby, *BUCKETS)
            before = writer.accepted
            work = pool.submit(writer.write, 600)
            eventually(lambda: writer.accepted > before + 200, "more changes")
            self.minio.kill()
            self.minio.wait()
            self.start_minio()
            work.result()
        ask(self.source, "PUT", "/plain/tree/leaf", b"leaf")
        self.wait_by_lag(standby, *BUCKETS)
        # The deletion of a prefix gives no event for its keys.
        ask(self.source, "DELETE", "/plain/tree", headers={"x-minio-force-delete": "true"})
        for line in take_over:
            run_script(standby, line)
        for bucket in BUCKETS:
            self.assert_same(contents(standby.s3(), bucket), contents(self.source, bucket))
        self.assertEqual(standby.rows("import", "status"), [])

    def test_keys_that_minio_does_not_list(self):
        self.home, standby = self.machine(), self.new_cluster("--secure", *SMALL, "--gateway")
        self.source = Signer(free_address(), "minio-test", "a-secret-for-tests")
        self.start_minio()
        for path in "/nested", "/nested/a", "/nested/d/x":
            ask(self.source, "PUT", path)
        url = f"http://{self.source.host}/nested"
        follower = self.follow(standby, self.source, url, "--delete")
        self.addCleanup(follower.kill)
        self.wait_by_lag(standby, "nested")
        ask(self.source, "PUT", "/nested/a/b", b"below")
        ask(self.source, "PUT", "/nested/d", b"above")
        standby.dogfs("import", "status", "--wait")
        found = [ask(standby.s3(), "GET", f"/nested/{key}").body for key in ("a/b", "d", "d/x")]
        self.assertEqual(found, [b"below", b"above", b""])


if __name__ == "__main__":
    unittest.main()
