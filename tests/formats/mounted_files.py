"""Files that only a mount can store, and a description of such files as a mount shows them."""

import contextlib
import fcntl
import hashlib
import os
import pathlib
import stat
from collections.abc import Iterator

import objects
from cluster import Cluster
from cluster_text import Row

MOUNTS_SINCE = 15
# The first two trees are in the snapshot of the metadata, and the last is in the log behind it.
EARLY_TREES, LATE_TREE = ("early", "vault/mounted"), "late"
LOCKED = "late/locked"  # a mount held its lock when all processes were killed
LINKED_VERSION = "linked/log"  # got a hard link before its bucket began to keep versions
TIMES_NS = (1_000_000_000_000_000_001, 1_100_000_000_000_000_002)


@contextlib.contextmanager
def mount_of(cluster: Cluster) -> Iterator[pathlib.Path]:
    top = cluster.directory.parent / "mount"
    top.mkdir(exist_ok=True)
    cluster.dogfs("mount", top, "--shared")
    try:
        yield top
    finally:
        cluster.start("unmount", "--force", top).wait()


def write_at(path: pathlib.Path, offsets: range, data: bytes) -> None:
    path.touch()
    with open(path, "r+b", buffering=0) as file:
        for offset in offsets:
            os.pwrite(file.fileno(), data, offset)


def store_tree(tree: pathlib.Path, content: bytes) -> None:
    (tree / "inner").mkdir(parents=True)
    (tree / "overwritten").write_bytes(content)
    write_at(tree / "overwritten", range(100, len(content), len(content) // 3), b"changed")
    write_at(tree / "sparse", range(0, 100 << 16, 1 << 16), b"island")  # more than a row holds
    with open(tree / "sparse", "rb") as source, open(tree / "shared", "wb") as copy:
        while os.copy_file_range(source.fileno(), copy.fileno(), 1 << 30):
            pass
    write_at(tree / "shared", range(1), b"I")
    (tree / "private").write_bytes(b"under two names")
    os.chown(tree / "private", 61001, 61002)
    os.chmod(tree / "private", 0o600)
    os.setxattr(tree / "private", "user.bytes", b"\x00\xff")
    os.utime(tree / "private", ns=TIMES_NS)
    os.link(tree / "private", tree / "inner/link")
    os.symlink("inner/link", tree / "symbolic")
    os.mkfifo(tree / "pipe")
    os.mknod(tree / "device", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    (tree / "inner/100% \\xff %FF").write_bytes(b"a name that looks escaped")
    (tree / "moved").write_bytes(b"renamed")
    os.rename(tree / "moved", tree / "inner/moved")


def store_versions(cluster: Cluster, top: pathlib.Path) -> list[Row]:
    """Returns the GET requests that show the versions, each with its answer."""
    s3 = objects.signer_of(cluster)
    objects.send(s3, "PUT", "/linked")
    (top / LINKED_VERSION).write_bytes(b"first")
    os.link(top / LINKED_VERSION, top / "linked/other")
    objects.send(s3, "PUT", "/linked?versioning", objects.VERSIONING)
    objects.send(s3, "PUT", "/" + LINKED_VERSION, b"second")
    for text in (b"saved once", b"saved twice"):
        (top / "linked/saved").write_bytes(text)
    rows: list[Row] = [{"get": target, "key": None}
                       for target in ("/linked?versions", f"/{LINKED_VERSION}?versionId=null")]
    return [row | {"answer": objects.answer_to(cluster, row)} for row in rows]


def leave_open(top: pathlib.Path) -> None:
    """A locked file, and a removed file. The descriptors end with this process."""
    for name in (LOCKED, "late/removed"):
        descriptor = os.open(top / name, os.O_CREAT | os.O_RDWR)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        os.write(descriptor, b"synced under a lock")
        os.fsync(descriptor)
    os.unlink(top / "late/removed")


def describe_entry(path: pathlib.Path) -> Row:
    status = path.lstat()
    row: Row = {name: getattr(status, "st_" + name)
                for name in ("mode", "uid", "gid", "nlink", "size", "rdev", "mtime_ns")}
    if path.is_symlink():
        row["target"] = os.readlink(path)
    elif path.is_file():
        with open(path, "rb", buffering=0) as file:
            row["sha256"] = hashlib.sha256(file.read()).hexdigest()
            row["first_hole"] = file.seek(0, os.SEEK_HOLE)
        row["xattrs"] = {name: os.getxattr(path, name).hex() for name in os.listxattr(path)}
    return row


def describe(top: pathlib.Path) -> list[Row]:
    return [{"mounted": str(path.relative_to(top)), "shown": describe_entry(path)}
            for tree in (*EARLY_TREES, LATE_TREE) for path in sorted((top / tree).rglob("*"))]
