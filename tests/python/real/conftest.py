"""Fixtures of the tests on real clusters. DOGFS_PROGRAM names the program `dogfs`."""

import itertools
import os
import socket

import fsspec.config
import pytest
from real_cluster import RealCluster

import dogfs

NUMBERS = itertools.count()


def running(place, *options):
    cluster = RealCluster(place, *options)
    yield cluster
    cluster.run("cluster", "down")


@pytest.fixture(scope="session")
def open_cluster(tmp_path_factory):
    yield from running(tmp_path_factory.mktemp("open"))


@pytest.fixture(scope="session")
def secure_cluster(tmp_path_factory):
    yield from running(tmp_path_factory.mktemp("secure"), "--secure")


@pytest.fixture(autouse=True)
def no_cluster_of_the_user(monkeypatch, tmp_path):
    for name in os.environ.keys() - {"DOGFS_PROGRAM", "DOGFS_LIBRARY_DIR"}:
        if name.startswith("DOGFS_"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))


@pytest.fixture
def cluster(secure_cluster):
    return secure_cluster


@pytest.fixture
def files(cluster):
    with dogfs.Client(cluster.directory, timeout=120) as client:
        yield client


@pytest.fixture
def top(files):
    """Creates a new directory in the cluster for one test."""
    path = f"/test-{next(NUMBERS)}"
    files.mkdir(path)
    return path


@pytest.fixture
def fs(cluster, monkeypatch):
    """The file system that dogfs:// leads to."""
    monkeypatch.setenv("DOGFS_CLUSTER", str(cluster.directory))
    monkeypatch.setitem(fsspec.config.conf, "dogfs", {"timeout": 120})
    return dogfs.DogFileSystem()


@pytest.fixture
def dead_address():
    """A port of this test that refuses connections."""
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{unused.getsockname()[1]}"
