"""What the mount and the simulator assume of the kernel, checked against Linux."""

import concurrent.futures
import contextlib
import ctypes
import errno
import fcntl
import itertools
import mmap
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time

from mounted import PROGRAM, SMALL, MountCase, eventually, is_mounted
from workloads import shell, together

FLAGS = {"a": os.O_APPEND, "c": os.O_CREAT, "x": os.O_EXCL, "t": os.O_TRUNC}


def expand(runs):
    return b"".join(run[0].replace("0", "\0").encode() * int(run[2:]) for run in runs.split(","))


def abridge(data):
    return ",".join(f"{chr(byte) if byte else 0}*{len(list(run))}"
                    for byte, run in itertools.groupby(data))


def chunk_servers_of(cluster):
    return [row["pid"] for row in cluster.rows("cluster", "status")
            if row.get("name", "").startswith("chunk-")]


@contextlib.contextmanager
def frozen(processes):
    for process in processes:
        os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            os.kill(process, signal.SIGCONT)


class ScriptedMount:
    """Makes the calls of kernel_calls.txt."""

    def __init__(self, mount):
        self.mount = mount
        self.files, self.mappings = {}, {}
        self.fetched = self.modified = 0
        self.chunk_servers = chunk_servers_of(mount.cluster)

    def call(self, name, *words):
        top = self.mount.directory
        if name == "wait":
            time.sleep(1.2)
        elif name == "fetched":
            before, self.fetched = self.fetched, self.mount.metric("read_bytes_total")
            return "no" if before == self.fetched else "yes"
        elif name == "list":
            return ",".join(sorted(os.listdir(top)))
        elif name == "open":
            access = {"r": os.O_RDONLY, "w": os.O_WRONLY, "rw": os.O_RDWR}[words[2].rstrip("acxt")]
            flags = sum(FLAGS.get(flag, 0) for flag in words[2])
            self.files[words[0]] = os.open(top / words[1], access | flags)
        elif name in ("mkdir", "link", "rename", "unlink", "rmdir"):
            getattr(os, name)(*(top / word for word in words))
        else:
            values = (int(word) if word.isdigit() else expand(word) for word in words[1:])
            return self.call_on_file(name, self.files[words[0]], *values)
        return None

    def call_on_file(self, name, file, *values):
        calls = {"read": lambda offset, length: abridge(os.pread(file, length, offset)),
                 "seek-data": lambda offset: os.lseek(file, offset, os.SEEK_DATA),
                 "seek-hole": lambda offset: os.lseek(file, offset, os.SEEK_HOLE),
                 "size": lambda: os.fstat(file).st_size,
                 "truncate": lambda length: os.ftruncate(file, length),
                 "flock": lambda: fcntl.flock(file, fcntl.LOCK_SH),
                 "fsync": lambda: os.fsync(file),
                 "close-duplicate": lambda: os.close(os.dup(file))}
        if name in calls:
            return calls[name](*values)
        return getattr(self, name.replace("-", "_"))(file, *values)

    def write(self, file, offset, data):
        assert os.pwrite(file, data, offset) == len(data)

    def set_append(self, file):
        fcntl.fcntl(file, fcntl.F_SETFL, os.O_APPEND)

    def sendfile(self, file, offset, length):
        with tempfile.TemporaryFile() as copy:
            sent = os.sendfile(copy.fileno(), file, offset, length)
            return abridge(os.pread(copy.fileno(), sent, 0))

    def mtime(self, file):
        before, self.modified = self.modified, os.fstat(file).st_mtime_ns
        return "same" if before == self.modified else "changed"

    def map(self, file, offset, data):
        if file not in self.mappings:
            self.mappings[file] = mmap.mmap(file, 0)
        self.mappings[file][offset:offset + len(data)] = data

    def close(self, file):
        if file in self.mappings:
            self.mappings.pop(file).close()
        os.close(file)

    def crash(self, file, offset, data):
        worker = self.mount.process()
        with frozen(self.chunk_servers):
            self.write(file, offset, data)
            self.mount.signal(signal.SIGKILL)
        eventually(lambda: self.mount.process() not in (0, worker), "another worker")


class KernelModel(MountCase):
    OPTIONS = (*SMALL, "--gateway")

    def test_linux_gives_the_results_that_the_model_gives(self):
        mounts = {name: ScriptedMount(self.own_mount()) for name in "ab"}
        script = pathlib.Path(__file__).with_name("kernel_calls.txt").read_text()
        for number, line in enumerate(script.splitlines(), 1):
            if not line or line.startswith("#"):
                continue
            call = line.partition(" = ")[0]
            try:
                result = mounts[call[0]].call(*call.split()[1:])
            except OSError as error:
                result = errno.errorcode[error.errno]
            with self.subTest(line=number):
                self.assertEqual(call if result is None else f"{call} = {result}", line)

    def test_open_files_outlive_a_worker_that_dies_during_an_invalidation(self):
        (self.a / "f").write_bytes(b"f" * 100_000)
        mount = self.own_mount("--hard")
        worker = mount.process()
        file = self.enterContext(open(mount.directory / "f", "rb", buffering=0))

        def is_invalidating():
            os.fstat(file.fileno())
            threads = pathlib.Path(f"/proc/{worker}/task").glob("*/stat")
            return mount.metric("invalidations_total") and any(
                ") D " in thread.read_text() for thread in threads)

        with frozen(chunk_servers_of(self.cluster)):
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_WILLNEED)
            os.chmod(self.a / "f", 0o600)
            eventually(is_invalidating, "an invalidation that waits for the read")
            mount.signal(signal.SIGKILL)
        eventually(lambda: mount.process() not in (0, worker), "another worker")
        self.assertEqual(abridge(file.read()), "f*100000")

    def test_a_former_owner_loses_an_open_file_at_once(self):
        (self.a / "f").touch()
        os.chown(self.a / "f", 5001, 5001)
        with open(self.a / "f", "ab"):
            for owners in ((5002, 5001), (5002, 5002)):
                os.chown(self.a / "f", *owners)
                with open(self.b / "f", "rb") as file:
                    seen = os.fstat(file.fileno())
                self.assertEqual((seen.st_uid, seen.st_gid), owners)

    def test_followers_get_exactly_the_appended_bytes(self):
        lines = [b"%d %s\n" % (number, b"." * (number % 70)) for number in range(600)]
        whole = b"".join(lines)

        def work(place, is_follower):
            with open(place / "log", "rb" if is_follower else "ab", buffering=0) as log:
                for line in [] if is_follower else lines:
                    log.write(line)
                    time.sleep(0.001)
                while is_follower and (offset := log.tell()) < len(whole):
                    assert whole.startswith(log.read(65536), offset)
                    time.sleep(0.0005)

        (self.a / "log").touch()
        together(work, self.a, self.a, self.a, self.b, self.b)

    def test_appends_through_the_pages_stay_whole(self):
        def work(place, writer):
            with open(place / "log", "r+b", buffering=0) as log:
                fcntl.fcntl(log, fcntl.F_SETFL, os.O_APPEND)
                for _ in range(40):
                    log.write(b"%d" % writer * 5001 + b"\n")
                    os.fsync(log.fileno())

        (self.a / "log").touch()
        together(work, self.a, self.b)
        self.assertEqual(sorted(map(abridge, (self.a / "log").read_bytes().split())),
                         ["0*5001"] * 40 + ["1*5001"] * 40)

    def test_one_open_to_last_close_is_one_version(self):
        s3 = self.cluster.s3()
        s3.ask("PUT", "/saves")
        s3.ask("PUT", "/saves?versioning",
               b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        shell("echo 1 >f; echo 22 >f; { /bin/echo 3; /bin/echo 33; } >f; echo 4 >>f",
              self.first.directory / "saves")
        self.assertEqual(re.findall(rb"<Size>(\d+)", s3.ask("GET", "/saves?versions").body),
                         [b"7", b"5", b"3", b"2"])
        saves = self.first.directory / "saves"
        for name, remove in (("removed", os.unlink), ("replaced", (saves / "f").rename)):
            with open(saves / name, "wb", buffering=0) as file:
                file.write(b"not synced")
                remove(saves / name)
            self.assertIn(b"<Size>10<", s3.ask("GET", f"/saves?prefix={name}&versions").body)

    def test_threads_outside_the_namespace_of_the_mount_open_a_changing_file(self):
        mount = self.cluster.mount_point()
        self.enterContext(subprocess.Popen(
            ["unshare", "--pid", "--fork", PROGRAM, "mount", "--foreground", "--path", self.path,
             "--log", mount.log, mount.directory], env=self.cluster.environment,
            stderr=subprocess.DEVNULL))
        self.addCleanup(mount.close)
        eventually(lambda: is_mounted(mount.directory), "the mount")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for number in range(10):
                (self.a / "new").write_text(str(number))
                os.rename(self.a / "new", self.a / "f")
                for text in (str(number), "longer"):
                    (self.a / "f").write_text(text)
                    seen = pool.map(pathlib.Path.read_text, [mount.directory / "f"] * 8)
                    self.assertEqual(set(seen), {text})

    def test_seekdir_skips_and_repeats_no_name(self):
        names = [f"{number:03}" for number in range(300)]
        for name in names:
            os.mknod(self.a / name)
        libc = ctypes.CDLL(None)
        libc.opendir.restype = libc.readdir64.restype = ctypes.c_void_p
        listing = ctypes.c_void_p(libc.opendir(bytes(self.b)))
        self.addCleanup(libc.closedir, listing)

        def entries():
            while entry := libc.readdir64(listing):
                yield ctypes.string_at(entry + 19).decode()  # d_name

        behind = {name: libc.telldir(listing) for name in entries()}
        shell("rm 00? 100 101 150; touch 050a", self.a)
        libc.seekdir(listing, ctypes.c_long(behind["100"]))
        self.assertEqual(list(entries()), names[102:150] + names[151:])
