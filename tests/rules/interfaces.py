"""Every interface of one cluster. Each reports a refusal as the same exception."""

import base64
import hashlib
import json
import os
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/mount"), str(ROOT / "tools/python/src")]
from mounted import PROGRAM, MountedCluster  # noqa: E402
from mounted import why_no_mounts as why_no_mounts  # noqa: E402

os.environ.setdefault("DOGFS_LIBRARY_DIR", str(PROGRAM.parent))
import dogfs  # noqa: E402


class Refused(Exception):
    """`code` is an exit code, an S3 error code or the name of an errno; REST gives None."""

    def __init__(self, code, text):
        super().__init__(f"{code}: {text}")
        self.code = code


def xml_values(answer, element):
    return [part.partition("<")[0] for part in answer.body.decode().split(f"<{element}>")[1:]]


class Interfaces:
    def __init__(self, cleanup, *options):
        self.cluster = MountedCluster()
        cleanup(self.cluster.close)
        # A block on a suspect server is not deduplicated, and the machine may be busy.
        self.cluster.environment |= {"DOGFS_SUSPECT_AFTER": "1m", "DOGFS_DEAD_AFTER": "2m"}
        self.cluster.up("--secure", "--gateway", *options)
        self.top = self.cluster.mount("--shared").directory
        self.python = dogfs.Client(self.cluster.directory)
        cleanup(self.python.close)
        self.signer = self.cluster.s3()
        self.login = {}
        session = self.rest("POST", "/session", vars(self.cluster.root()))
        self.login = {"authorization": "Bearer " + session["token"]}

    def mounted(self, path):
        return self.top / path[1:]

    def command(self, *words, given=b""):
        done = self.cluster.run(*words, given=given)
        if done.returncode != 0:
            raise Refused(str(done.returncode), done.stderr.decode())
        return done.stdout

    def s3(self, method, target, body=b"", headers=None):
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        answer = self.signer.ask(method, target, body,
                                 ({"content-md5": digest} if body else {}) | (headers or {}))
        if answer.status >= 300:
            raise Refused("".join(xml_values(answer, "Code")), xml_values(answer, "Message"))
        return answer

    def rest(self, method, route, body=b""):
        sent = body if isinstance(body, bytes) else json.dumps(body).encode()
        answer = self.signer.send(method, "/api/v1" + route, sent, self.login)
        if answer.status >= 300:
            raise Refused(None, answer.body.decode())
        return answer.json if answer.body else None
