"""What the tests of server-side encryption share: headers for each kind, and a named key."""

import base64
import hashlib

from local_gateway import Answer
from s3_case import S3Case, texts_of, xml
from s3_signer import Headers

SSE = "x-amz-server-side-encryption"
KEY_ID = SSE + "-aws-kms-key-id"


def customer_key(seed: int) -> Headers:
    key = hashlib.sha256(f"customer {seed}".encode()).digest()
    return {SSE + "-customer-algorithm": "AES256",
            SSE + "-customer-key": base64.b64encode(key).decode(),
            SSE + "-customer-key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}


AES = {SSE: "AES256"}
KMS = {SSE: "aws:kms", KEY_ID: "backups"}
MINE, OTHER = customer_key(1), customer_key(2)


def offered(kind: Headers) -> Headers:
    """Returns the SSE-C headers that a read of an object of this kind must send."""
    return {name: value for name, value in kind.items() if "customer" in name}


def of_source(kind: Headers) -> Headers:
    return {name.replace("x-amz-", "x-amz-copy-source-"): value
            for name, value in offered(kind).items()}


def setting(method: str = "", key: str = "", blocked: str = "") -> str:
    default = xml("ApplyServerSideEncryptionByDefault", SSEAlgorithm=method, KMSMasterKeyID=key)
    return xml("ServerSideEncryptionConfiguration", xml(
        "Rule", default if method else "",
        xml("BlockedEncryptionTypes", EncryptionType=blocked) if blocked else ""))


class EncryptionCase(S3Case):
    @classmethod
    def setUpClass(cls) -> None:
        if "backups" not in cls.gateway.run("admin", "key", "list"):
            cls.gateway.run("admin", "key", "create", "backups")

    def assert_kind(self, answer: Answer, kind: Headers) -> None:
        told = {name.lower(): value for name, value in answer.headers.items()
                if name.lower().startswith(SSE)}
        self.assertEqual(told, {name: value for name, value in kind.items()
                                if name != SSE + "-customer-key"})

    def assert_holds(self, target: str, text: str, kind: Headers) -> None:
        answer = self.ask("GET", target, "", offered(kind))
        self.assertTrue(answer.body == text.encode(), f"{target} has other bytes")
        self.assert_kind(answer, kind)

    def assert_refused(self, code: str, method: str, target: str, headers: Headers,
                       body: str = "") -> None:
        answer = self.root.ask(method, self.bucket + target, body.encode(), headers)
        self.assertGreaterEqual(answer.status, 400, (method, target, headers))
        self.assertEqual(texts_of(answer, "Code"), [code], answer.body)

    def begin(self, key: str, headers: Headers) -> str:
        begun = self.ask("POST", key + "?uploads", "", headers)
        return f"{key}?uploadId={texts_of(begun, 'UploadId')[0]}"

    def completion(self, upload: str) -> str:
        tags = texts_of(self.ask("GET", upload), "ETag")
        return xml("CompleteMultipartUpload",
                   *(xml("Part", PartNumber=i, ETag=tag) for i, tag in enumerate(tags, 1)))

    def files_with(self, *texts: bytes) -> list[tuple[str, bytes]]:
        """Searches all data directories and logs of the cluster for these texts."""
        found = []
        for path in self.gateway.directory.rglob("*"):
            try:
                content = path.read_bytes()
            except OSError:  # a directory, or a file that is gone by now
                continue
            found += [(str(path), text) for text in texts if text in content]
        return found
