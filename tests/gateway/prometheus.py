"""A real Prometheus that watches a gateway by the files of tools/monitoring."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any, TypeVar

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import PATIENCE  # noqa: E402

SOURCE = pathlib.Path(__file__).resolve().parents[2]
SHIPPED = SOURCE / "tools/monitoring"
UNPACKED = SOURCE / "build/prometheus"
T = TypeVar("T")


def eventually(what: str, look: Callable[..., T | None], *arguments: object) -> T:
    end = time.monotonic() + PATIENCE
    while not (found := look(*arguments)):
        if time.monotonic() > end:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.2)
    return found


def unpack() -> None:
    """Debian's package. Installing it would start a service on this machine."""
    UNPACKED.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=UNPACKED.parent) as name:
        place = pathlib.Path(name)
        # Private package lists need no root, and are never out of date.
        (place / "lists/partial").mkdir(parents=True)
        apt = ["apt-get", "-qq", "-o", "Acquire::Retries=3", "-o", f"Dir::Cache={place}",
               "-o", f"Dir::State::Lists={place}/lists"]
        subprocess.run([*apt, "update"], check=False)  # an unrelated source may fail
        subprocess.run([*apt, "download", "prometheus"], cwd=place, check=True)
        subprocess.run(["dpkg-deb", "--extract", *place.glob("*.deb"), place / "all"], check=True)
        (place / "all/usr/bin").rename(UNPACKED)


def program(name: str) -> pathlib.Path:
    if not UNPACKED.is_dir():
        unpack()
    return UNPACKED / name


def complaints(*words: str | pathlib.Path, text: str = "") -> str:
    """Returns the errors of `promtool check`, or "" if it passes."""
    done = subprocess.run([program("promtool"), "check", *words], input=text, text=True,
                          capture_output=True, timeout=PATIENCE, check=False)
    return f"exit code {done.returncode}: {done.stdout}{done.stderr}" if done.returncode else ""


class Prometheus:
    def __init__(self, place: pathlib.Path, gateway: str, key: dict[str, str]) -> None:
        """Configures Prometheus as the README says, but with shorter intervals."""
        shutil.copytree(SHIPPED, place)
        (place / "dogfs-secret").write_text(key["secret_key"] + "\n")
        self.configuration, rules = place / "prometheus.yml", place / "alerts.yml"
        text = self.configuration.read_text().replace("127.0.0.1:9000", gateway)
        text = re.sub(r"(scrape_\w+|refresh_interval): \d+s", r"\1: 5s", text)
        text = re.sub(r"(evaluation_interval): \d+s", r"\1: 1s", text)
        self.configuration.write_text(text.replace("ACCESS_KEY", key["access_key"]))
        rules.write_text(re.sub(r" for: \w+", " for: 0s", rules.read_text()))
        self.log = place / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [program("prometheus"), f"--config.file={self.configuration}",
                 f"--storage.tsdb.path={place}/data", "--web.listen-address=127.0.0.1:0"],
                stdout=log, stderr=log)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def address(self) -> str:
        said = self.log.read_text()
        assert self.process.poll() is None, said
        found = re.search(r'"Listening on" address=(\S+)', said)
        return found[1] if found and "Server is ready" in said else ""

    def ask(self, path: str) -> Any:
        address = eventually("the start of Prometheus", self.address)
        with urllib.request.urlopen(f"http://{address}/api/v1/{path}", timeout=PATIENCE) as answer:
            return json.load(answer)["data"]

    def query(self, expression: str) -> list[dict[str, str]]:
        """The labels of each series that has a number."""
        series = self.ask("query?" + urllib.parse.urlencode({"query": expression}))["result"]
        return [one["metric"] for one in series if one["value"][1] != "NaN"]

    def wait_for(self, expression: str) -> list[dict[str, str]]:
        return eventually(f"data of {expression}", self.query, expression)
