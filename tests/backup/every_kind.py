"""Fills a cluster with every kind of file, and says what S3 and a mount show of it."""

import base64
import hashlib
import json
import os
import pathlib
import random
import re
import stat
import struct
import sys
import urllib.parse
import xml.etree.ElementTree as ElementTree

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "mount"))
import mounted as mounted  # noqa: E402

VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
SETTINGS = {
    "tagging": "<Tagging><TagSet><Tag><Key>team</Key><Value>dogs</Value></Tag></TagSet></Tagging>",
    "cors": "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin>"
            "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>",
    "lifecycle": "<LifecycleConfiguration><Rule><ID>a</ID><Filter><Prefix>tmp/</Prefix></Filter>"
                 "<Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule>"
                 "</LifecycleConfiguration>",
    "policy": json.dumps({"Version": "2012-10-17", "Statement": [{
        "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
        "Resource": "arn:aws:s3:::photos/closed/*"}]}),
}
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 4, 61003, 4, 0, -1, 16, 4, -1, 32, 0, -1)


def md5(data):
    return base64.b64encode(hashlib.md5(data).digest()).decode()


CUSTOMER = {"x-amz-server-side-encryption-customer-" + name: value for name, value in (
    ("algorithm", "AES256"), ("key", base64.b64encode(b"k" * 32).decode()),
    ("key-md5", md5(b"k" * 32)))}


def s3(signer, method, target, body=b"", headers=None):
    answer = signer.ask(method, target, body,
                        ({"content-md5": md5(body)} if body else {}) | (headers or {}))
    assert answer.status < 300, (method, target, answer.body)
    return answer


def upload_parts(signer, path, parts, headers):
    begun = s3(signer, "POST", path + "?uploads", headers=headers).body.decode()
    target = f"{path}?uploadId={re.search('<UploadId>([^<]*)', begun)[1]}"
    listed = ""
    for number, part in enumerate(parts, 1):
        etag = s3(signer, "PUT", f"{target}&partNumber={number}", part, headers).headers["etag"]
        listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
    s3(signer, "POST", target,
       f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode(), headers)


def fill_buckets(cluster, alice, data):
    root = cluster.s3()
    s3(root, "PUT", "/photos")
    s3(root, "PUT", "/photos/dog", b"the null version")
    s3(root, "PUT", "/photos?versioning", VERSIONING)
    for name, document in SETTINGS.items():
        s3(root, "PUT", f"/photos?{name}", document.encode())
    for key in "dog", "dog", "dog/tail", "folder/", "a//b", "gone/deep/key", "caf%C3%A9":
        s3(root, "PUT", "/photos/" + key, data(20_000 * (key != "folder/")),
           {"content-type": "image/jpeg", "x-amz-meta-by": "ann", "x-amz-tagging": "age=3"})
    upload_parts(root, "/photos/dog", [data(1 << 21)], {})
    s3(root, "PUT", "/photos/dog", b"the last dog")
    s3(root, "DELETE", "/photos/gone/deep/key")
    for size in 0, 10, 50_000:
        s3(root, "PUT", "/photos/customer", data(size), CUSTOMER)
    first = data(5 << 20)
    upload_parts(root, "/photos/customer-parts", [first, b"end"][len(first) < 5 << 20:], CUSTOMER)
    s3(root, "PUT", "/vault", headers={"x-amz-bucket-object-lock-enabled": "true"})
    for _ in range(2):
        s3(root, "PUT", "/vault/retained", data(99), {
            "x-amz-object-lock-mode": "COMPLIANCE",
            "x-amz-object-lock-retain-until-date": "2099-01-01T00:00:00Z"})
    s3(root, "PUT", "/vault/held", b"held", {"x-amz-object-lock-legal-hold": "ON"})
    s3(cluster.s3(alice), "PUT", "/alices")
    s3(cluster.s3(alice), "PUT", "/alices/own", b"of alice")


def fill_tree(home, data):
    (home / "empty-directory").mkdir(parents=True)
    for name, size in ("empty", 0), ("inline", 100), ("packed", 30_000), ("large", 3 << 20):
        (home / name).write_bytes(data(size))
    with open(home / "sparse", "wb") as file:
        for offset in 1 << 20, 3 << 20:
            file.seek(offset)
            file.write(data(1 << 20))
        file.truncate(6 << 20)
    (home / "private").mkdir(0o700)
    (home / "private/link").hardlink_to(home / "packed")
    (home / "symlink").symlink_to("inline")
    os.mkfifo(home / "pipe")
    os.mknod(home / "socket", stat.S_IFSOCK | 0o600)
    os.chown(home / "large", 61001, 61002)
    os.chmod(home / "large", 0o4750)
    os.setxattr(home / "inline", "user.colour", b"brown")
    os.setxattr(home / "inline", "system.posix_acl_access", ACL)
    os.setxattr(home / "private", "system.posix_acl_default", ACL)
    os.utime(home / "empty", ns=(5, 1_234_567_890_123_456_789))


def fill(cluster, top, size_max=1 << 30):
    """Returns the key of a user. `top` is a mount of the whole cluster."""
    generator = random.Random(1)

    def data(size):
        return generator.randbytes(min(size, size_max))

    cluster.dogfs("mkdir", "/logs", "--policy", "rep-3")
    cluster.dogfs("append", "-", "/logs/open", given=b"a record\n")
    cluster.dogfs("quota", "/logs", "--bytes", "5")
    cluster.dogfs("admin", "policy", "/", "--encrypt")
    alice = cluster.add_user("alice", "own-buckets")
    fill_buckets(cluster, alice, data)
    fill_tree(top / "home", data)
    os.mknod(top / "logs/device", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    return alice


def seen_by_s3(signer):
    seen = {}
    for bucket in "photos", "vault", "alices", "home":
        for setting in *SETTINGS, "versioning", "object-lock", "acl", "encryption":
            answer = signer.ask("GET", f"/{bucket}?{setting}")
            seen[f"{bucket}?{setting}"] = md5(answer.body) if answer.status == 200 else ""
        for row in ElementTree.fromstring(s3(signer, "GET", f"/{bucket}?versions").body):
            if (key := row.findtext("{*}Key")) is None:
                continue
            shown = [row.findtext("{*}" + name) for name in
                     ("VersionId", "IsLatest", "LastModified", "ETag", "Size", "Owner/{*}ID")]
            seen.setdefault(f"{bucket}/{key}", []).append(shown)
            if row.tag.endswith("DeleteMarker"):
                continue
            target = f"/{bucket}/{urllib.parse.quote(key)}?versionId={shown[0]}"
            answer = s3(signer, "GET", target, headers=CUSTOMER if "customer" in key else {})
            shown += [md5(answer.body), *sorted(
                f"{name}: {value}" for name, value in answer.headers.items()
                if re.match("content-type|x-amz-(meta|object-lock|server-side|tagging)", name))]
    return seen


def seen_in_directory(top, on_mount=True):
    seen, first_names = {}, {}
    for path in sorted(top.rglob("*")):
        name, status = str(path.relative_to(top)), path.lstat()
        seen[name] = [status.st_mode, status.st_uid, status.st_gid, status.st_mtime_ns,
                      status.st_rdev, first_names.setdefault(status.st_ino, name)]
        if path.is_symlink():
            seen[name].append(os.readlink(path))
            continue
        seen[name] += sorted(f"{attribute}={os.getxattr(path, attribute).hex()}"
                             for attribute in os.listxattr(path))
        if path.is_file() and "customer" not in name:
            seen[name] += [md5(path.read_bytes()), status.st_blocks * 1024 < status.st_size]
        if on_mount:
            seen[name] += [status.st_ctime_ns, status.st_atime_ns, status.st_blocks]
    return seen
