"""Sends every operation, parameter and header of botocore's model of S3 to a gateway. Each must be
understood, or be refused with 501 and change nothing. Address and key come from the environment.

A newer botocore needs no change here for new operations: they must be refused. A new parameter of
a supported operation fails the test until the gateway understands it or REFUSED names it.
"""

import os
import sys
from collections.abc import Iterator
from typing import Any

import botocore.session
from s3_signer import Headers, Signer

SUPPORTED = set("""
    AbortMultipartUpload CompleteMultipartUpload CopyObject CreateBucket CreateMultipartUpload
    DeleteBucket DeleteBucketCors DeleteBucketEncryption DeleteBucketLifecycle
    DeleteBucketOwnershipControls DeleteBucketPolicy DeleteBucketTagging DeleteObject
    DeleteObjectTagging DeleteObjects DeletePublicAccessBlock GetBucketAcl GetBucketCors
    GetBucketEncryption GetBucketLifecycle GetBucketLifecycleConfiguration GetBucketLocation
    GetBucketOwnershipControls GetBucketPolicy GetBucketPolicyStatus GetBucketTagging
    GetBucketVersioning GetObject GetObjectAcl GetObjectAttributes GetObjectLegalHold
    GetObjectLockConfiguration GetObjectRetention GetObjectTagging GetPublicAccessBlock HeadBucket
    HeadObject ListBuckets ListMultipartUploads ListObjectVersions ListObjects ListObjectsV2
    ListParts PutBucketAcl PutBucketCors PutBucketLifecycle PutBucketLifecycleConfiguration
    PutBucketOwnershipControls PutBucketPolicy PutBucketTagging PutBucketVersioning PutObject
    PutObjectAcl PutObjectLegalHold PutObjectLockConfiguration PutObjectRetention PutObjectTagging
    PutPublicAccessBlock UploadPart UploadPartCopy""".split())
# Beginnings of the names that supported operations refuse.
REFUSED = ("x-amz-mfa", "x-amz-if-match-initiated-time", "x-amz-write-offset-bytes",
           "x-amz-object-lock-event-hold", "x-amz-checksum-sha512", "x-amz-checksum-md5",
           "x-amz-checksum-xxhash", "x-amz-bucket-namespace")
# The model requires neither, but without them these requests are ListBuckets.
ALSO_SENT = {"ListDirectoryBuckets": "max-directory-buckets"}
BUCKET = "of-the-model"
NO_BUCKET = "No_Bucket"  # cannot be created, so operations that are understood end with 4xx

signer = Signer(os.environ["AWS_ENDPOINT_URL"].removeprefix("http://"),
                os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
Member = tuple[str, str, str]  # "querystring" or "header", name, value


def members(operation: Any, required: bool) -> Iterator[Member]:
    shape = operation.input_shape
    for name, member in shape.members.items():
        place = member.serialization.get("location")
        sent = member.serialization.get("name", name)
        needed = name in shape.required_members or ALSO_SENT.get(operation.name) == sent
        if needed != required or sent == "Content-Length":
            continue
        value = (getattr(member, "enum", None) or ["1"])[0]
        if place == "querystring":
            yield place, sent, value
        elif place in ("header", "headers"):
            yield "header", sent.lower() + ("a" if place == "headers" else ""), value


def status_of(operation: Any, bucket: str, *more: Member) -> int:
    target = operation.http["requestUri"].replace("{Bucket}", bucket).replace("{Key+}", "key")
    headers: Headers = {}
    for place, name, value in [*members(operation, required=True), *more]:
        if place == "header":
            headers[name] = value
        else:
            target += f"{'&' if '?' in target else '?'}{name}={value}"
    return signer.ask(operation.http["method"], target, b"", headers).status


def faults_of(operation: Any) -> Iterator[str]:
    if operation.name not in SUPPORTED:
        for bucket in (BUCKET, BUCKET + "-empty"):
            if (status := status_of(operation, bucket)) != 501:
                yield f"is not supported, and got {status}"
        return
    if status_of(operation, NO_BUCKET) == 501:
        yield "is refused"
    for member in members(operation, required=False):
        status = status_of(operation, NO_BUCKET, member)
        if "server-side-encryption" in member[1]:
            continue  # refused with 400 or 501, as s3_bad_input.py shows
        value_is_known = member[1:] == ("x-amz-bucket-namespace", "global")
        if (status == 501) != (member[1].startswith(REFUSED) and not value_is_known):
            yield f"got {status} with {member}"
    for member in [("querystring", "notInventedYet", ""), ("header", "x-amz-not-invented", "1")]:
        if (status := status_of(operation, BUCKET, member)) != 501:
            yield f"got {status} with {member}"


def contents() -> list[bytes]:
    return [signer.ask("GET", f"/{BUCKET}{target}").body
            for target in ("?versions", "?uploads", "/key", "-empty?versions")]


def main() -> None:
    for target, body in [(BUCKET, b""), (BUCKET + "-empty", b""), (BUCKET + "/key", b"kept")]:
        if signer.ask("PUT", "/" + target, body).status != 200:
            sys.exit(f"cannot create {target}")
    before = contents()
    model = botocore.session.get_session().get_service_model("s3")
    faults = [f"{name} {fault}" for name in model.operation_names
              for fault in faults_of(model.operation_model(name))]
    faults += [f"the model has no {name}" for name in SUPPORTED - set(model.operation_names)]
    if contents() != before:
        faults.append("a refused request changed a bucket")
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
