"""A cluster on this machine, one chunk server larger than its files need, with a
gateway, for tests that speak HTTP to it."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from types import TracebackType
from typing import Any, Self

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import PATIENCE  # noqa: E402
from patience import WAIT_UNTIL_HEALTHY as WAIT_UNTIL_HEALTHY  # noqa: E402
from patience import eventually as eventually  # noqa: E402

# The number of metadata groups. Popped, because a server warns of unknown variables.
GROUPS = os.environ.pop("DOGFS_TEST_GROUPS", "")


class Answer:
    """The status, headers and body of an HTTP response, including an error response."""

    def __init__(self, response: Any) -> None:
        self.status: int = response.status
        self.headers = response.headers
        self.body: bytes = response.read()

    @property
    def json(self) -> Any:
        return json.loads(self.body)


class LocalGateway:
    def __init__(self, program: str, rebuild_after: str = "2s",
                 shape: str = "--chunk 7") -> None:
        self.shape = shape.split()
        self.rebuild_after = rebuild_after
        self.program = pathlib.Path(program).resolve()
        self.place = tempfile.TemporaryDirectory(prefix="dogfs-gateway-")
        self.directory = pathlib.Path(self.place.name) / "cluster"
        self.token = ""

    def __enter__(self) -> Self:
        self.run("cluster", "up", "--gateway-port", "0", *self.shape,
                 *(("--groups", GROUPS) if GROUPS and "--groups" not in self.shape else ()),
                 "--rebuild-after", self.rebuild_after, "--dir", str(self.directory))
        home = self.directory / "gateway"
        self.address = "http://" + (home / "address").read_text().strip()
        keys = self.directory if "--secure" in self.shape else home
        self.key = json.loads((keys / "root-key.json").read_text())
        self.token = self.ask("POST", "/session", self.key).json["token"]
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.run("cluster", "down", "--dir", str(self.directory))
        self.place.cleanup()

    def run(self, *words: str) -> str:
        """Runs a dogfs command on this cluster."""
        target = [] if words[0] == "cluster" else ["--cluster", str(self.directory)]
        done = subprocess.run([self.program, *words, *target], text=True, capture_output=True,
                              timeout=PATIENCE, check=False)
        if done.returncode != 0:
            raise AssertionError(f"dogfs {' '.join(words)}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def request(self, method: str, path: str, body: bytes | None = None,
                headers: dict[str, str] | None = None) -> Answer:
        """Sends an HTTP request as given, without adding credentials."""
        request = urllib.request.Request(self.address + path, body, headers or {}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as response:
                return Answer(response)
        except urllib.error.HTTPError as refused:
            return Answer(refused)

    def ask(self, method: str, path: str, body: Any = None,
            headers: dict[str, str] | None = None) -> Answer:
        """Calls the REST API as the logged-in user. A body other than bytes is sent as JSON."""
        sent = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        all_headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return self.request(method, "/api/v1" + path, sent, all_headers | (headers or {}))
