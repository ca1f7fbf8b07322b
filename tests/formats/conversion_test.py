"""Released clusters grow to nine chunk servers, are converted to rs-6-3 while servers are killed,
and are then read whole with three servers dead.

    python3 tests/formats/conversion_test.py PROGRAM [--all] [--rate MIB]

By default one cluster is converted, and with --all one of each release. --rate instead compares
the speed of a conversion of so many MiB with that of their repair.
"""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
import typing

import cluster_text
import objects
from cluster import Cluster, eventually

OF_EACH_RELEASE = ("fc789e5_version_15_groups", "2c24ecc_version_12_secure", "89f93b8_version_9",
                   "de32b9c_version_5")
KEPT = ("sha256", "modified", "version")


def succeeds(cluster: Cluster, *words: object) -> bool:
    with contextlib.suppress(AssertionError):
        cluster.dogfs(*words)
        return True
    return False


def figure_of(cluster: Cluster, figure: str, *command: str) -> typing.Any:
    """Reads one value from a command's JSON. Ignores the exit code, which reflects health."""
    with cluster.start(*command, "--json", stdout=subprocess.PIPE) as process:
        return json.loads(process.communicate()[0])[figure]


def grow_to_nine(cluster: Cluster, stack: contextlib.ExitStack) -> None:
    nodes = cluster.status("node")
    join = ",".join(node["address"] for node in nodes if node["name"].startswith("meta"))
    with cluster.start("status", stdout=subprocess.PIPE) as status:
        drained = status.communicate()[0].count(b"\ndrain ")
    for number in range(sum(node["name"].startswith("chunk") for node in nodes) - drained, 9):
        newcomer = Cluster(cluster.program, cluster.directory)
        if (cluster.directory / "admin.profile").exists():
            token = cluster.dogfs("admin", "token", "create", "--role", "chunk")
            newcomer.environment["DOGFS_TOKEN"] = token.decode().strip()
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        server = stack.enter_context(newcomer.start(
            "chunk", "--name", f"new-{number}", "--listen", f"127.0.0.1:{port}", "--join", join,
            "--data", cluster.directory.parent / f"new-{number}", stderr=subprocess.DEVNULL))
        stack.callback(server.kill)
    eventually(lambda: succeeds(cluster, "admin", "policy", "/", "--policy", "rs-6-3"),
               "nine chunk servers have joined")


def convert_under_kills(cluster: Cluster, directories: typing.Iterable[str]) -> None:
    """The throttle keeps the conversion running until all victims have been killed."""
    for path in directories:
        cluster.dogfs("admin", "policy", path, "--policy", "rs-6-3")
    cluster.dogfs("admin", "policy", "/", "--existing", "--rate", "16KiB")
    for victim in ("chunk-1", "meta-1", "chunk-2"):
        cluster.control("kill", victim)
        cluster.control("start", victim)
    cluster.dogfs("admin", "policy", "/", "--existing", "--rate", "1GiB")
    cluster.control("kill", "chunk-3")
    cluster.control("start", "chunk-3")
    cluster.dogfs("admin", "conversions", "--wait")
    eventually(lambda: cluster.status("cluster")[0]["blocks_below_full_width"] == 0,
               "all blocks have nine shards")


def check(cluster: Cluster, requests: list[cluster_text.Row], stack: contextlib.ExitStack) -> int:
    has_gateway = (cluster.directory / "gateway").exists()
    stack.callback(cluster.control, "down")
    cluster.control("up", *(("--gateway-port", 0) if has_gateway else ()))
    eventually(lambda: succeeds(cluster, "admin", "upgrade"), "the cluster is upgraded")
    grow_to_nine(cluster, stack)
    before = [row for row in cluster.all_stored() if not row["stored"].startswith("/.users")]
    convert_under_kills(cluster, (row["stored"] for row in before if row["stat"]["type"] ==
                                  "directory" and row["stat"]["policy"] != "rs-6-3"))
    for victim in ("chunk-1", "chunk-2", "chunk-3"):
        cluster.control("kill", victim)
    files = [row for row in before if "sha256" in row["stat"]]
    after = cluster.stats([row["stored"] for row in files])
    for row in files:
        then, now = row["stat"], after[row["stored"]]
        kept = ("sha256",) if then.get("appending") else KEPT
        assert now["policy"] == "rs-6-3" and all(now[key] == then[key] for key in kept), (then, now)
    for request in requests:
        answer = objects.answer_to(cluster, request)
        assert {name: answer.get(name) for name in request["answer"]} == request["answer"], request
    return len(files)


def compare_rates(cluster: Cluster, mib: int, stack: contextlib.ExitStack) -> None:
    """Compares repair with conversion. Both read each block once; they write 1 and 9 shards."""
    stack.callback(cluster.control, "down")
    cluster.control("up", "--meta", 1, "--chunk", 9, "--policy", "rs-2-1", "--block", "16MiB")
    content = os.urandom(32 << 20)
    for number in range(mib // 32):
        cluster.dogfs("put", "-", f"/{number}", given=content)
    time.sleep(2)  # background work gives way for a second after a client's last call

    def seconds_until_none(figure: str, *command: str) -> float:
        begun = None
        while (left := figure_of(cluster, figure, *command)) or begun is None:
            begun = begun or (time.monotonic() if left else None)
            time.sleep(0.05)
        return time.monotonic() - begun

    cluster.dogfs("admin", "policy", "/", "--policy", "rs-6-3", "--existing")
    conversion = seconds_until_none("blocks_left", "admin", "conversions")
    cluster.control("kill", "chunk-9")
    shutil.rmtree(cluster.directory / "chunk-9" / "data")
    cluster.control("start", "chunk-9", "--replace-lost")
    repair = seconds_until_none("blocks_to_repair", "status")
    print(f"blocks read: conversion {mib / conversion:.0f} MiB/s, repair {mib / repair:.0f} MiB/s")
    print(f"shards written: conversion {1.5 * mib / conversion:.0f} MiB/s, "
          f"repair {mib / 6 / repair:.0f} MiB/s")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--rate", type=int, metavar="MIB")
    parser.add_argument("-v", action="store_true", help="ignored; ctest gives it to every script")
    options = parser.parse_args()
    for name in OF_EACH_RELEASE[:None if options.all else 1]:
        with contextlib.ExitStack() as stack:
            place = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            cluster = Cluster(options.program.resolve(), place / "copy")
            if options.rate:
                compare_rates(cluster, options.rate, stack)
                return
            text = cluster_text.load(pathlib.Path(__file__).with_name(f"{name}.txt"))
            for directory in ("original", "copy"):
                cluster_text.restore(text, place / directory, place / "original")
            print(f"{name}: {check(cluster, text.requests, stack)} files are whole", flush=True)


if __name__ == "__main__":
    main()
