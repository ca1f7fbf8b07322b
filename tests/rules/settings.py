"""The settings of a directory, each with the promise that must hold after every step.

A setting has a bucket. Its cells are below `ruled`. Copies, renames and links take their sources
from `free`, which stores one unencrypted replica.
"""

import json
import os
import re

import steps
from interfaces import Refused


class Setting:
    size = 20_000  # the size of a written file: too large to be inline
    options = ()  # options for `dogfs admin policy`
    bucket_headers = {}
    keeps_versions = False

    def __init__(self, via):
        self.via = via
        self.bucket = "/" + type(self).__name__.lower()
        self.ruled, self.free = self.bucket + "/ruled", self.bucket + "/free"
        via.s3("PUT", self.bucket, headers=self.bucket_headers)
        via.command("mkdir", self.ruled)
        via.command("mkdir", self.free, "--policy", "rep-1")
        if self.options:
            via.command("admin", "policy", self.ruled, *self.options)

    def new_data(self):
        return os.urandom(self.size)

    def prepare(self, cell):
        pass

    def check(self, cell):
        raise NotImplementedError

    def blocks_of(self, path):
        return self.via.rest("GET", "/shards?path=" + path)["blocks"]


class StoragePolicy(Setting):
    options = ("--policy", "rep-3")

    def check(self, cell):
        found = {(block["policy"], len(block["shards"])) for block in self.blocks_of(cell.path)}
        if found != {("rep-3", 3)}:
            origin = [step for step in cell.done if step in steps.WRITERS and step != steps.append]
            assert origin and origin[-1] in steps.NAMINGS, f"the blocks are {found}"
            told = json.loads(self.via.command("stat", cell.path, "--json"))
            assert (told["policy"], told.get("weaker_than")) == ("rep-1", "rep-3"), \
                "stat does not say that the file is weaker than its directory"


class Dedup(Setting):
    size = (1 << 20) + 1  # too large for a pack
    options = ("--content", "dedup")

    def __init__(self, via):
        super().__init__(via)
        self.data = os.urandom(self.size)
        via.python.put(self.ruled + "/first", self.data)
        self.blocks = [block["block"] for block in self.blocks_of(self.ruled + "/first")]

    def new_data(self):
        return self.data

    def check(self, cell):
        if cell.done[-1] in steps.UPLOADS:
            assert [block["block"] for block in self.blocks_of(cell.path)] == self.blocks, \
                "equal data is stored twice"
        assert self.via.python.get(self.ruled + "/first", 0, 100) == self.data[:100], \
            "a shared block has changed"


class Encryption(Setting):
    options = ("--encrypt",)

    def check(self, cell):
        assert "x-amz-server-side-encryption" in self.via.s3("HEAD", cell.path).headers, \
            "the file is not encrypted"


class Quota(Setting):
    limit = Setting.size * 3 // 2

    def prepare(self, cell):
        self.via.rest("PUT", "/quota", {"path": cell.directory, "bytes": self.limit})

    def check(self, cell):
        # files.md: appended data counts once its block is sealed, so one record may pass the limit.
        counted = len(cell.content) - self.size * (cell.done[-1] == steps.append)
        assert counted <= self.limit, "the file exceeds the quota"


class SmallQuota(Quota):
    limit = Setting.size // 2

    def prepare(self, cell):
        super().prepare(cell)
        cell.start_with(bytes(self.limit))


class PrivateFile(Setting):
    def prepare(self, cell):
        cell.start_with(self.new_data())
        os.chown(cell.mounted, 61001, 61002)
        os.chmod(cell.mounted, 0o600)

    def check(self, cell):
        with open(cell.mounted, "rb") as file:
            status = os.fstat(file.fileno())
        if not set(cell.done) & set(steps.NAMINGS):
            assert (status.st_uid, status.st_gid, status.st_mode) == (61001, 61002, 0o100600), \
                f"the file has owner {status.st_uid} and mode {status.st_mode:o}"


class Versions(Setting):
    keeps_versions = True

    def __init__(self, via):
        super().__init__(via)
        via.s3("PUT", self.bucket + "?versioning",
               b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")

    def versions_of(self, cell):
        """Returns the versions of the cell's file, oldest first."""
        key = cell.path.removeprefix(self.bucket + "/")
        listed = self.via.s3("GET", f"{self.bucket}?versions&prefix={key}").body.decode()
        return [f"{cell.path}?versionId={version}"
                for version in re.findall("<Version>.*?<VersionId>([^<]*)", listed)][::-1]

    def check(self, cell):
        found = [self.via.s3("GET", version).body for version in self.versions_of(cell)]
        assert found == cell.history, \
            f"versions of {[*map(len, found)]} bytes, not those of {[*map(len, cell.history)]}"


class Retention(Versions):
    bucket_headers = {"x-amz-bucket-object-lock-enabled": "true"}

    def __init__(self, via):
        super().__init__(via)
        via.s3("PUT", self.bucket + "?object-lock",
               b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
               b"<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>"
               b"</ObjectLockConfiguration>")

    def check(self, cell):
        super().check(cell)
        for version in self.versions_of(cell):
            try:
                self.via.s3("DELETE", version)
            except Refused as refused:
                assert refused.code == "AccessDenied", refused
            else:
                raise AssertionError("a version was deleted despite the default retention")


SETTINGS = [StoragePolicy, Dedup, Encryption, Quota, SmallQuota, PrivateFile, Versions, Retention]
