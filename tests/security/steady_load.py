"""Clients that put and get files without a pause, and remember every operation that failed."""

import contextlib
import itertools
import threading
from collections.abc import Callable, Iterator

from secure_cluster import LocalCluster, eventually

SIZES = (100, 20_000, 1_500_000)  # in the inode, in a pack, in a block of its own
Round = Callable[[int, bytes], None]  # stores these bytes and reads them back


def native(cluster: LocalCluster, directory: str) -> Round:
    def one_round(number: int, body: bytes) -> None:
        path = f"{directory}/native-{number % 6}"
        cluster.dogfs("put", "-", path, given=body)
        assert cluster.dogfs("cat", path) == body, path
    return one_round


def through_gateway(cluster: LocalCluster, bucket: str) -> Round:
    s3 = cluster.s3()

    def one_round(number: int, body: bytes) -> None:
        path = f"{bucket}/object-{number % 6}"
        stored = s3.ask("PUT", path, body)
        assert stored.status == 200, (path, stored.status, stored.body)
        read = s3.ask("GET", path)
        assert read.body == body, (path, read.status, read.body[:300])
    return one_round


class Load:
    def __init__(self, clients: tuple[Round, ...]) -> None:
        self.clients = clients
        self.rounds = [0] * len(clients)
        self.failures: list[Exception] = []
        self.stopping = threading.Event()

    def work(self, client: int) -> None:
        for number in itertools.count():
            if self.stopping.wait(0.01):
                return
            try:
                self.clients[client](number, (b"%08d" % number) * (SIZES[number % 3] // 8))
            except Exception as failure:
                self.failures.append(failure)
            self.rounds[client] += 1

    def go_on(self) -> None:
        """Returns when every client has moved files of all sizes once more."""
        goals = [done + len(SIZES) + 1 for done in self.rounds]
        eventually(lambda: all(done >= goal for done, goal in zip(self.rounds, goals, strict=True)),
                   "the clients make progress")
        assert not self.failures, self.failures


@contextlib.contextmanager
def running(*clients: Round) -> Iterator[Load]:
    load = Load(clients)
    threads = [threading.Thread(target=load.work, args=(n,)) for n in range(len(clients))]
    for thread in threads:
        thread.start()
    try:
        load.go_on()
        yield load
        load.go_on()
    finally:
        load.stopping.set()
        for thread in threads:
            thread.join()
    assert not load.failures, load.failures
