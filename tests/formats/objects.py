"""What is stored through S3 in clusters that have a gateway, and what S3 answers about it."""

import base64
import hashlib
import json
import pathlib
import re
import sys

from cluster import UNDER_CUSTOMER_KEY, Cluster
from cluster_text import Row

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "gateway"))
from s3_signer import Signer  # noqa: E402

OBJECTS_SINCE, LOCKS_SINCE, ENCRYPTION_SINCE = 8, 9, 12
OLD_VERSIONS, MIGRATED_SINCE = "/%s3-versions", 11
PART_BYTES = 5 << 20  # the least that S3 takes for a part that is not the last
USER_KEY = {"access_key": "EXAMPLEKEYOFALICE",
            "secret_key": "example-secret-of-alice-for-all-ports"}
CUSTOMER_KEY = b"an example of a customer's key.."

VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
LIFECYCLE = (b"<LifecycleConfiguration><Rule><ID>scratch</ID><Status>Enabled</Status>"
             b"<Filter><Prefix>scratch/</Prefix></Filter><Expiration><Days>30</Days></Expiration>"
             b"</Rule></LifecycleConfiguration>")
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
     "Resource": "arn:aws:s3:::bucket/public/*"}]}).encode()

_HEADERS = re.compile(r"etag|content-type|last-modified|"
                      r"x-amz-(meta-.*|version-id|delete-marker|object-lock-.*|tagging-count|"
                      r"server-side-encryption.*)")
# The elements of an XML answer that hold stored facts. A later release may add other elements.
_FACTS = re.compile(rb"<(Key|Value|VersionId|IsLatest|ETag|Size|UploadId|PartNumber|Status|Days|"
                    rb"Code)>([^<]*)<")


def signer_of(cluster: Cluster, key: Row | None = None) -> Signer:
    """Returns an S3 client that signs with `key`, by default the root key."""
    home = cluster.directory / "gateway"
    pair = key or json.loads(next(cluster.directory.rglob("root-key.json")).read_text())
    return Signer((home / "address").read_text().strip(), pair["access_key"], pair["secret_key"])


def send(s3: Signer, method: str, target: str, body: bytes = b"",
         headers: dict[str, str] | None = None) -> bytes:
    """Sends a request. Returns the response's body, or its ETag if the body is empty."""
    digest = base64.b64encode(hashlib.md5(body).digest()).decode()
    answer = s3.ask(method, target, body, {"content-md5": digest} | (headers or {}))
    if answer.status >= 300:
        raise AssertionError(f"{method} {target}: {answer.status} {answer.body!r}")
    return answer.body or str(answer.headers.get("etag", "")).encode()


def upload_parts(s3: Signer, path: str, parts: list[bytes]) -> tuple[str, bytes]:
    """The target of the multipart upload, and the request that completes it."""
    upload = dict(_FACTS.findall(send(s3, "POST", f"{path}?uploads")))[b"UploadId"]
    target = f"{path}?uploadId={upload.decode()}"
    listed = b"".join(
        b"<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>"
        % (number, send(s3, "PUT", f"{target}&partNumber={number}", part))
        for number, part in enumerate(parts, 1))
    return target, b"<CompleteMultipartUpload>%s</CompleteMultipartUpload>" % listed


def store_encrypted(s3: Signer) -> list[Row]:
    """An object for each kind of key. Returns the requests that read the objects."""
    sse = "x-amz-server-side-encryption"
    customer = {
        f"{sse}-customer-algorithm": "AES256",
        f"{sse}-customer-key": base64.b64encode(CUSTOMER_KEY).decode(),
        f"{sse}-customer-key-md5": base64.b64encode(hashlib.md5(CUSTOMER_KEY).digest()).decode()}
    kinds = {"default": {sse: "AES256"}, "customer": customer,
             "named": {sse: "aws:kms", f"{sse}-aws-kms-key-id": "payroll"}}
    for kind, headers in kinds.items():
        send(s3, "PUT", f"/bucket/encrypted/{kind}", f"under the {kind} key".encode(), headers)
    return [*({"get": f"/bucket/encrypted/{kind}", "key": None} for kind in kinds),
            {"get": UNDER_CUSTOMER_KEY, "key": None, "headers": customer}]


def store_objects(cluster: Cluster, medium: bytes) -> list[Row]:
    """Returns the GET requests that show the objects, each with its answer."""
    s3 = signer_of(cluster)
    send(s3, "PUT", "/bucket")
    send(s3, "PUT", "/bucket?policy", POLICY)
    send(s3, "PUT", "/bucket?lifecycle", LIFECYCLE)
    send(s3, "PUT", "/bucket/a/note", b"a note", {
        "content-type": "text/plain", "x-amz-meta-colour": "blue", "x-amz-tagging": "kind=note"})
    send(s3, "POST", *upload_parts(s3, "/bucket/multipart", [b"p" * PART_BYTES, medium]))
    unfinished, _ = upload_parts(s3, "/bucket/unfinished", [medium])
    send(s3, "PUT", "/versioned")
    send(s3, "PUT", "/versioned?versioning", VERSIONING)
    first = s3.ask("PUT", "/versioned/changed", medium).headers["x-amz-version-id"]
    send(s3, "PUT", "/versioned/changed", b"the second version")
    send(s3, "PUT", "/versioned/deleted", b"behind a delete marker")
    send(s3, "DELETE", "/versioned/deleted")
    targets = ["/bucket?list-type=2", "/bucket?policy", "/bucket?lifecycle", "/bucket?uploads",
               "/bucket/a/note", "/bucket/a/note?tagging", "/bucket/multipart", unfinished,
               "/versioned?versioning", "/versioned?versions", "/versioned/changed",
               f"/versioned/changed?versionId={first}", "/versioned/deleted"]
    if cluster.version() >= LOCKS_SINCE:
        send(s3, "PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"})
        send(s3, "PUT", "/locked/record", b"a record", {
            "x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-legal-hold": "ON",
            "x-amz-object-lock-retain-until-date": "2120-01-01T00:00:00Z"})
        targets.append("/locked/record")
    rows: list[Row] = [{"get": target, "key": None} for target in targets]
    if cluster.version() >= ENCRYPTION_SINCE:
        rows += store_encrypted(s3)
    cluster.dogfs("admin", "user", "add", "alice", "--policies", "own-buckets",
                  "--access-key", USER_KEY["access_key"], "--secret-key", USER_KEY["secret_key"])
    send(signer_of(cluster, USER_KEY), "PUT", "/alices")
    send(signer_of(cluster, USER_KEY), "PUT", "/alices/own", b"of a user")
    rows += [{"get": target, "key": USER_KEY} for target in ("/alices/own", "/bucket/a/note")]
    return [row | {"answer": answer_to(cluster, row)} for row in rows]


def check_migrated(cluster: Cluster, path: str, stat: Row) -> None:
    """A file of OLD_VERSIONS is a version of its key now, with the same id and bytes."""
    bucket, _, below = path.partition(OLD_VERSIONS)
    version = stat["xattrs"].get("s3.version", "null")
    key = below.partition("/%s3-own/")[0]
    answer = signer_of(cluster).ask("GET", f"{bucket}{key}?versionId={version}")
    if "s3.marker" in stat["xattrs"]:
        assert answer.headers.get("x-amz-delete-marker") == "true", path
    else:
        assert hashlib.sha256(answer.body).hexdigest() == stat["sha256"], path


def answer_to(cluster: Cluster, request: Row) -> Row:
    s3 = signer_of(cluster, request["key"])
    answer = s3.ask("GET", request["get"], headers=request.get("headers", {}))
    seen: Row = {"status": answer.status}
    if "xml" in answer.headers.get("content-type", ""):
        return seen | {"facts": [  # an error only repeats what the request named
            b"=".join(fact).decode() for fact in _FACTS.findall(answer.body)
            if answer.status < 400 or fact[0] == b"Code"]}
    seen |= {name.lower(): value for name, value in answer.headers.items()
             if _HEADERS.fullmatch(name.lower())}
    return seen | {"sha256": hashlib.sha256(answer.body).hexdigest()}
