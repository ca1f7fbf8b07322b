"""What the subjects of s3_test.py share: one cluster, and a bucket for each test."""

import dataclasses
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from xml.etree import ElementTree

from local_gateway import Answer, LocalGateway, eventually
from s3_signer import PATIENCE, Headers, Signer

NUMBERS = itertools.count()
HOLD = {"x-amz-object-lock-legal-hold": "ON"}


def xml(name: str, *children: str, **texts: object) -> str:
    inner = "".join(f"<{tag}>{text}</{tag}>" for tag, text in texts.items())
    return f"<{name}>{inner}{''.join(children)}</{name}>"


def texts_of(answer: Answer, name: str) -> list[str]:
    return [one.text or "" for one in ElementTree.fromstring(answer.body).findall(".//{*}" + name)]


def date_in(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))


def retained(mode: str = "COMPLIANCE", seconds: int = 3600) -> Headers:
    return {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": date_in(seconds)}


def wait_until(what: str, holds: Callable[[], object]) -> None:
    eventually(holds, what)


class S3Case(unittest.TestCase):
    gateway: LocalGateway

    def setUp(self) -> None:
        key = self.gateway.key
        self.root = Signer(self.gateway.address.removeprefix("http://"),
                           key["access_key"], key["secret_key"])
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bucket = f"/bucket-{next(NUMBERS)}"
        self.ask("PUT", "")

    def expect(self, answer: Answer, status: int) -> Answer:
        self.assertEqual(answer.status, status, answer.body[:300])
        return answer

    def ask(self, method: str, target: str, body: str = "", headers: Headers | None = None,
            status: int = 200) -> Answer:
        """Sends a request with the root key. `target` is appended to the bucket's name."""
        return self.expect(self.root.ask(method, self.bucket + target, body.encode(), headers),
                           status)

    def put(self, key: str, body: str = "kept", headers: Headers | None = None) -> str:
        """Returns the target of the new version."""
        answer = self.ask("PUT", key, body, headers)
        return f"{key}?versionId={answer.headers.get('x-amz-version-id', 'null')}"

    def assert_kept(self, target: str) -> None:
        self.assertEqual(self.ask("GET", target).body, b"kept")

    def keys(self, listing: str = "?versions") -> list[str]:
        return texts_of(self.ask("GET", listing), "Key")

    def set_versioning(self, status: str = "Enabled") -> None:
        self.ask("PUT", "?versioning", xml("VersioningConfiguration", Status=status))

    def enable_lock(self, rule: str = "") -> None:
        self.set_versioning()
        self.ask("PUT", "?object-lock",
                 xml("ObjectLockConfiguration", rule, ObjectLockEnabled="Enabled"))

    def begin_upload(self, key: str, headers: Headers | None = None) -> tuple[str, str]:
        """Uploads one part. Returns the upload's target, and the document that completes it."""
        begun = self.ask("POST", key + "?uploads", "", headers)
        target = f"{key}?uploadId={texts_of(begun, 'UploadId')[0]}"
        tag = self.ask("PUT", target + "&partNumber=1", "kept").headers["etag"]
        return target, xml("CompleteMultipartUpload", xml("Part", PartNumber=1, ETag=tag))

    def user_who_may(self, *actions: str, condition: object = None) -> Signer:
        name = f"user-{next(NUMBERS)}"
        key = self.gateway.ask("POST", "/users", {"name": name, "policies": []}).json
        resource = "arn:aws:s3:::" + self.bucket[1:]
        policy = {"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Principal": {"AWS": f"arn:aws:iam:::user/{name}"},
            "Action": [f"s3:{action}" for action in actions],
            "Resource": [resource, resource + "/*"],
            **({"Condition": condition} if condition else {})}]}
        self.ask("PUT", "?policy", json.dumps(policy), status=204)
        return dataclasses.replace(self.root, access_key=key["access_key"],
                                   secret_key=key["secret_key"])

    def native(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a dogfs command, which is allowed to fail."""
        key = {"AWS_ACCESS_KEY_ID": self.root.access_key,
               "AWS_SECRET_ACCESS_KEY": self.root.secret_key}
        return subprocess.run([self.gateway.program, *words, "--cluster", self.gateway.directory],
                              input="other", text=True, capture_output=True, timeout=PATIENCE,
                              env=os.environ | key, check=False)

    def started(self, *words: str) -> subprocess.Popen[bytes]:
        """A command of dogfs that reads its input from the test."""
        return subprocess.Popen([self.gateway.program, *words, "--cluster", self.gateway.directory],
                                stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
