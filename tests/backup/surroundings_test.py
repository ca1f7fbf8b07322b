"""`dogfs backup` with input as people type it, and with stores and disks that have limits.

    python3 tests/backup/surroundings_test.py PROGRAM [-k NAME]
"""

import os
import struct
import subprocess
import unittest
from unittest import mock

from every_kind import mounted
from fake_store import FakeStore, Handler

SIMPLE_DISK = """
#include <errno.h>
#include <sys/stat.h>
int fchmod(int file, mode_t mode) { errno = EPERM; return -1; }
int linkat() { errno = EPERM; return -1; }
int fsync(int file) {
  struct stat status;
  fstat(file, &status);
  errno = EINVAL;
  return -S_ISDIR(status.st_mode);
}
"""


class Impatient(Handler):
    """Keeps the last headers, and refuses a large body without reading it."""

    def do_PUT(self):
        self.server.last = self.headers
        if int(self.headers["content-length"]) < 1 << 20:
            self.serve()
        else:
            self.wfile.write(b"HTTP/1.1 507 Full\r\ncontent-length: 0\r\n\r\n")
            self.close_connection = True


class Surroundings(mounted.MachineCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = mounted.MountedCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up(*mounted.SMALL)
        cls.cluster.environment |= {"DOGFS_BACKUP_KEY_FILE": "key", "AWS_ACCESS_KEY_ID": "id",
                                    "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": "",
                                    "no_proxy": "*"}
        cls.dogfs, cls.place = cls.cluster.dogfs, cls.cluster.place
        cls.dogfs("backup", "key", "key")
        cls.dogfs("mkdir", "-p", "/top/folder")
        cls.dogfs("put", "-", "/top/dog", given=b"woof")
        cls.dogfs("chmod", "640", "/top/dog")
        cls.dogfs("backup", "/top", "store")

    def bucket(self):
        store = FakeStore()
        store.RequestHandlerClass = Impatient
        self.addCleanup(store.close)
        return store

    def fails(self, line, code, *texts):
        self.assert_fails(self.cluster.run(*line.split(" ")), code, *texts)

    def test_key_files_as_people_save_them(self):
        key = (self.place / "key").read_text().strip()
        for text, encoding in ((key, "utf-8-sig"), (key + "\r\n", "utf-16"),
                               (f'# backups\n"{key}" # of May\n', "ascii"),
                               (f"{key[:8]} {key[8:32]}\t\n{key[32:].upper()}", "ascii")):
            (self.place / "saved").write_text(text, encoding)
            self.dogfs("backup", "list", "store", "--key-file", "saved")
        (self.place / "saved").write_text(f"{key}\n{key}\n")
        self.fails("backup list store --key-file saved", 2, "no backup key")

    def test_variables_of_the_store_with_line_ends(self):
        store = self.bucket()
        with mock.patch.dict(self.cluster.environment, AWS_ACCESS_KEY_ID="id\n",
                             AWS_DEFAULT_REGION="eu-west-1\r"):
            self.dogfs("backup", "/top", store.url)
        self.assertRegex(store.last["authorization"], r"=id/\d+/eu-west-1/s3")

    def test_a_refusal_before_the_body_is_read(self):
        self.dogfs("mkdir", "/large")
        self.dogfs("put", "-", "/large/film", given=os.urandom(12 << 20))
        self.fails("backup /large " + self.bucket().url, 6, "it is full")

    def test_errors_of_the_store_get_their_own_advice(self):
        store = self.bucket()
        for status, error, code, advice in ((403, "RequestTimeTooSkewed", 5, "clocks"),
                                            (403, "InvalidObjectState", 5, "archived"),
                                            (404, "NoSuchKey", 3, "not in its host"),
                                            (413, "", 1, "proxy")):
            store.refuse("", status, error)
            self.fails("backup /top " + store.url, code, advice)
        refusals = [(400, "BadDigest"), (400, "IncompleteBody")]
        store.meddle = lambda request: "PUT packs" in request and refusals and refusals.pop()
        self.dogfs("backup", "/top", store.url)

    def test_a_store_without_backups_is_not_intact(self):
        self.dogfs("backup", "/top", "emptied")
        next((self.place / "emptied/backups").iterdir()).unlink()
        self.fails("backup verify emptied", 3, "no backups")

    def test_doubtful_arguments_are_refused(self):
        self.fails("snapshot schedule /top --every 24", 2, "no unit")
        self.fails("backup /top store --every 24", 2, "no unit")
        self.fails("backup /top unmounted/store", 3, "mount or create")
        for target in "~/copy", "dogfs:/copy", "":
            self.fails("backup restore store --into " + target, 2, "--into")

    def test_keep_all_keeps_all(self):
        for _ in range(2):
            self.dogfs("backup", "/top", "all", "--keep", "all")
        self.assertEqual(len(self.cluster.rows("backup", "list", "all")), 2)

    def test_a_local_file_in_the_place_of_a_directory_stays(self):
        (self.place / "used/dog").mkdir(parents=True)
        (self.place / "used/folder").write_text("precious")
        self.fails("backup restore store --into used", 4, "move the file", "move the directory")
        self.assertEqual((self.place / "used/folder").read_text(), "precious")

    def test_a_restored_file_inherits_no_acl(self):
        (shared := self.place / "shared").mkdir()
        os.setxattr(shared, "system.posix_acl_default", struct.pack("<I", 2) + b"".join(
            struct.pack("<HHI", tag, 7, os.getuid()) for tag in (1, 2, 4, 16, 32)))
        self.dogfs("backup", "restore", "store", "--into", shared)
        self.assertNotIn("system.posix_acl_access", os.listxattr(shared / "dog"))

    @unittest.skipIf(mounted.why_no_mounts(), mounted.why_no_mounts())
    def test_a_disk_without_modes_links_or_synced_directories(self):
        top = self.cluster.mount().directory / "top"
        os.link(top / "dog", top / "folder/twin")
        self.dogfs("unmount", top.parent)
        library = self.place / "disk.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", library, "-"],
                       input=SIMPLE_DISK.encode(), check=True)
        with mock.patch.dict(self.cluster.environment, LD_PRELOAD=str(library),
                             ASAN_OPTIONS="verify_asan_link_order=0"):
            self.dogfs("backup", "/top", "share")
            done = self.cluster.run("backup", "restore", "share", "--into", "stick")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr.decode(), "(?s)modes and times.*become copies")
        for name in "dog", "folder/twin":
            self.assertEqual((self.place / "stick" / name).read_bytes(), b"woof")


if __name__ == "__main__":
    unittest.main()
