"""Clients of S3 that people use, each as a program that puts, gets, lists and removes."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import sys
import time
import typing

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import PATIENCE  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
INSTALLED = HERE.parents[1] / "build/clients"


class Refused(Exception):
    """A client's command failed. The exception's text is the command's output."""


class Door(typing.NamedTuple):
    """A gateway's address and the key for it."""

    address: str  # "127.0.0.1:9000"
    access_key: str
    secret: str

    @property
    def url(self) -> str:
        return f"http://{self.address}"


class Client:
    """A third-party S3 client. `missing` reports when its program is not installed."""

    program = ""
    refusal = "403|SignatureDoesNotMatch"  # matches the client's error for a wrong key

    def __init__(self, door: Door, place: pathlib.Path) -> None:
        self.door, self.place = door, place

    @classmethod
    def missing(cls) -> str:
        return "" if shutil.which(cls.program) else f"{cls.program} is not installed"

    def environment(self) -> dict[str, str]:
        return {"AWS_ENDPOINT_URL": self.door.url, "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": self.door.access_key,
                "AWS_SECRET_ACCESS_KEY": self.door.secret, "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_MAX_ATTEMPTS": "2", "HOME": str(self.place)}

    def run(self, *words: object, cwd: pathlib.Path | None = None) -> str:
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        done = subprocess.run([str(word) for word in words], env=kept | self.environment(), cwd=cwd,
                              capture_output=True, text=True, timeout=PATIENCE, check=False)
        if done.returncode != 0:
            raise Refused(f"{words}: exit code {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        raise NotImplementedError

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        raise NotImplementedError

    def keys(self, bucket: str) -> set[str]:
        raise NotImplementedError

    def remove(self, bucket: str, key: str) -> None:
        raise NotImplementedError

    def close(self) -> None:
        """Stops any process that the client has left running."""


class AwsCli(Client):
    program = str(INSTALLED / "python/bin/aws")

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        self.run(self.program, "s3", "cp", "--no-progress", file, f"s3://{bucket}/{key}")

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.run(self.program, "s3", "cp", "--no-progress", f"s3://{bucket}/{key}", file)

    def keys(self, bucket: str) -> set[str]:
        listed = self.run(self.program, "s3api", "list-objects-v2", "--bucket", bucket,
                          "--query", "Contents[].[Key]", "--output", "text")
        return set(listed.split()) - {"None"}

    def remove(self, bucket: str, key: str) -> None:
        self.run(self.program, "s3", "rm", f"s3://{bucket}/{key}")


class Script(Client):
    """An S3 library, driven by a script beside this file."""

    words: tuple[object, ...] = ()
    folder: pathlib.Path | None = None

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        self.run(*self.words, "put", file, bucket, key, cwd=self.folder)

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.run(*self.words, "get", bucket, key, file, cwd=self.folder)

    def keys(self, bucket: str) -> set[str]:
        return set(self.run(*self.words, "list", bucket, cwd=self.folder).split())

    def remove(self, bucket: str, key: str) -> None:
        self.run(*self.words, "remove", bucket, key, cwd=self.folder)


class Boto3(Script):
    program = str(INSTALLED / "python/bin/python")
    words = (program, HERE / "with_boto3.py")

    def send_form(self, file: pathlib.Path, bucket: str, key: str) -> str:
        return self.run(*self.words, "form", file, bucket, key)


class JavaScript(Script):
    program = "npm"
    words = ("node", HERE / "with_sdk.mjs")
    folder = INSTALLED / "node"


class S3cmd(Client):
    program = str(INSTALLED / "python/bin/s3cmd")

    def s3cmd(self, *words: object) -> str:
        return self.run(self.program, "--no-ssl", "--no-progress", "--config=/dev/null",
                        f"--host={self.door.address}", f"--host-bucket={self.door.address}",
                        f"--access_key={self.door.access_key}", f"--secret_key={self.door.secret}",
                        "--region=us-east-1", *words)

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        self.s3cmd("put", file, f"s3://{bucket}/{key}")

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.s3cmd("get", "--force", f"s3://{bucket}/{key}", file)

    def keys(self, bucket: str) -> set[str]:
        start = f"s3://{bucket}/"
        listed = self.s3cmd("ls", "--recursive", start).split()
        return {word.removeprefix(start) for word in listed if word.startswith(start)}

    def remove(self, bucket: str, key: str) -> None:
        self.s3cmd("rm", f"s3://{bucket}/{key}")


class Curl(Client):
    program = "curl"

    def curl(self, *words: object) -> str:
        return self.run(self.program, "--silent", "--show-error", "--fail-with-body",
                        "--aws-sigv4", "aws:amz:us-east-1:s3",
                        "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                        "--user", f"{self.door.access_key}:{self.door.secret}", *words)

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        self.curl("--upload-file", file, f"{self.door.url}/{bucket}/{key}")

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.curl("--output", file, f"{self.door.url}/{bucket}/{key}")

    def keys(self, bucket: str) -> set[str]:
        parts = self.curl(f"{self.door.url}/{bucket}").split("<Key>")[1:]
        return {part.partition("</Key>")[0] for part in parts}

    def remove(self, bucket: str, key: str) -> None:
        self.curl("--request", "DELETE", f"{self.door.url}/{bucket}/{key}")


class Rclone(Client):
    program = "rclone"

    def environment(self) -> dict[str, str]:
        start = "RCLONE_CONFIG_DOGFS_"
        return super().environment() | {
            start + "TYPE": "s3", start + "PROVIDER": "Other", start + "ENDPOINT": self.door.url,
            start + "ACCESS_KEY_ID": self.door.access_key, start + "REGION": "us-east-1",
            start + "SECRET_ACCESS_KEY": self.door.secret, "RCLONE_CONFIG": "/dev/null",
            "RCLONE_RETRIES": "1", "RCLONE_LOW_LEVEL_RETRIES": "1"}

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        self.run(self.program, "copyto", "--s3-upload-cutoff=50M", file, f"dogfs:{bucket}/{key}")

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.run(self.program, "copyto", f"dogfs:{bucket}/{key}", file)

    def keys(self, bucket: str) -> set[str]:
        return set(self.run(self.program, "lsf", "-R", "--files-only", f"dogfs:{bucket}").split())

    def remove(self, bucket: str, key: str) -> None:
        self.run(self.program, "deletefile", f"dogfs:{bucket}/{key}")


class Hadoop(Client):
    """Hadoop's file system shell over s3a."""

    program = "mvn"
    jars = INSTALLED / "hadoop"

    def shell(self, *words: object) -> str:
        settings = {
            "endpoint": self.door.url, "endpoint.region": "us-east-1", "path.style.access": "true",
            "access.key": self.door.access_key, "secret.key": self.door.secret,
            "aws.credentials.provider": "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider",
            "buffer.dir": self.place, "attempts.maximum": 1, "retry.limit": 1}
        (self.place / "core-site.xml").write_text("<configuration/>")  # the shell insists on one
        # Each command is a short process, which the optimising compiler would only slow down.
        return self.run("java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                        "-cp", f"{self.place}:{self.jars}/*",
                        "org.apache.hadoop.fs.FsShell",
                        *(f"-Dfs.s3a.{name}={value}" for name, value in settings.items()), *words)

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        if directory := key.rpartition("/")[0]:
            self.shell("-mkdir", "-p", f"s3a://{bucket}/{directory}")
        self.shell("-put", "-f", file, f"s3a://{bucket}/{key}")

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        self.shell("-get", f"s3a://{bucket}/{key}", file)

    def keys(self, bucket: str) -> set[str]:
        start = f"s3a://{bucket}/"
        lines = self.shell("-ls", "-R", start).splitlines()
        return {line.partition(start)[2] for line in lines if line.startswith("-")}

    def remove(self, bucket: str, key: str) -> None:
        self.shell("-rm", f"s3a://{bucket}/{key}")

    @classmethod
    def install(cls) -> None:
        wanted, done = HERE / "pom.xml", cls.jars / "pom.xml"
        if cls.missing() or (done.is_file() and done.read_bytes() == wanted.read_bytes()):
            return
        shutil.rmtree(cls.jars, ignore_errors=True)
        subprocess.run(["mvn", "--batch-mode", "--quiet", "--file", wanted,
                        "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies",
                        f"-DoutputDirectory={cls.jars}"], check=True)
        done.write_bytes(wanted.read_bytes())


class Restic(Client):
    """Keeps backups in a bucket; the test gives its commands."""

    program = "restic"


class S3fs(Client):
    """A bucket as a directory of Linux. The first use mounts it."""

    program = "s3fs"
    refusal = "Failed to connect by sigv4"  # s3fs then tries an older signature

    def __init__(self, door: Door, place: pathlib.Path) -> None:
        super().__init__(door, place)
        self.mounted = pathlib.Path(place / f"s3fs-{door.secret[:4]}")

    @classmethod
    def missing(cls) -> str:
        if not os.access("/dev/fuse", os.W_OK):
            return "there is no /dev/fuse"
        return super().missing()

    def directory(self, bucket: str) -> pathlib.Path:
        if self.mounted.is_dir():
            return self.mounted
        self.mounted.mkdir()
        password = self.place / "s3fs-password"
        password.write_text(f"{self.door.access_key}:{self.door.secret}")
        password.chmod(0o600)
        log = self.place / "s3fs.log"
        self.run(self.program, bucket, self.mounted, "-o", f"url={self.door.url}",
                 "-o", "use_path_request_style", "-o", f"passwd_file={password}",
                 "-o", "endpoint=us-east-1", "-o", f"logfile={log}", "-o", "retries=1")
        until = time.monotonic() + PATIENCE  # s3fs daemonizes before it has mounted
        while not os.path.ismount(self.mounted):
            said = log.read_text() if log.is_file() else ""
            if time.monotonic() > until or "result of checking service" in said:
                raise Refused(said)
            time.sleep(0.1)
        return self.mounted

    def put(self, file: pathlib.Path, bucket: str, key: str) -> None:
        target = self.directory(bucket) / key
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, target)

    def get(self, bucket: str, key: str, file: pathlib.Path) -> None:
        shutil.copyfile(self.directory(bucket) / key, file)

    def keys(self, bucket: str) -> set[str]:
        top = self.directory(bucket)
        return {str(file.relative_to(top)) for file in top.rglob("*") if file.is_file()}

    def remove(self, bucket: str, key: str) -> None:
        (self.directory(bucket) / key).unlink()

    def close(self) -> None:
        if os.path.ismount(self.mounted):
            subprocess.run(["umount", self.mounted], check=True, timeout=PATIENCE)


def install() -> None:
    """Tests that run at the same time take turns."""
    INSTALLED.mkdir(parents=True, exist_ok=True)
    with (INSTALLED / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        install_changed()


def install_changed() -> None:
    """Installs the PyPI and npm packages whenever their lists have changed."""
    python, node = INSTALLED / "python", INSTALLED / "node"
    wanted, done = HERE / "requirements.txt", python / "requirements.txt"
    if not done.is_file() or done.read_bytes() != wanted.read_bytes():
        subprocess.run([sys.executable, "-m", "venv", "--clear", python], check=True)
        subprocess.run([python / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                        "--no-compile", "-r", wanted], check=True)
        done.write_bytes(wanted.read_bytes())
    wanted, done = HERE / "package.json", node / "package.json"
    if JavaScript.missing() or (done.is_file() and done.read_bytes() == wanted.read_bytes()):
        return
    shutil.rmtree(node, ignore_errors=True)
    partly = INSTALLED / "node.new"
    partly.mkdir(parents=True, exist_ok=True)
    (partly / "package.json").write_bytes(wanted.read_bytes())
    subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund"], cwd=partly,
                   check=True)
    partly.rename(node)
