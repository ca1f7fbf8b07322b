"""Unresponsive servers, Ctrl-C, threads, forks and process exit."""

import concurrent.futures
import contextlib
import multiprocessing
import random
import signal
import threading
import time

import pytest
from real_cluster import run_python

import dogfs

CONTENT = random.Random(2).randbytes(1_000_000)
pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")


@contextlib.contextmanager
def when_a_call_waits(act):
    """Calls `act` once, when a wait in the C library returns while its call is still pending."""
    library, acts = dogfs._native.client_library(), [act]
    wait = library.dogfs_wait

    def watched(*arguments):
        if (status := wait(*arguments)) == dogfs._native._PENDING and acts:
            acts.pop()()
        return status

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(library, "dogfs_wait", watched)
        yield


@contextlib.contextmanager
def interrupted():
    """The block must end by Ctrl-C, while its call is still waiting for a server."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with (pytest.raises(KeyboardInterrupt),
              when_a_call_waits(lambda: signal.raise_signal(signal.SIGINT))):
            yield
    finally:
        signal.signal(signal.SIGINT, before)


def in_fork(work):
    child = multiprocessing.get_context("fork").Process(target=work)
    child.start()
    child.join(300)
    child.kill()
    assert child.exitcode == 0


def test_a_change_without_an_answer_is_unknown_and_a_read_is_unavailable(open_cluster):
    with dogfs.Client(open_cluster.directory, timeout=0.5) as files:
        deadline = time.monotonic() + 300
        while True:
            with contextlib.suppress(dogfs.Unavailable, dogfs.UnknownOutcome):
                files.put("/before", b"")
                break
            assert time.monotonic() < deadline
        with open_cluster.paused("metadata"):
            with pytest.raises(dogfs.UnknownOutcome):
                files.rename("/before", "/after")
            with pytest.raises(dogfs.Unavailable):
                files.exists("/before")


def test_a_change_that_reached_no_server_is_refused(dead_address):
    with pytest.raises(dogfs.Unavailable), dogfs.Client(dead_address, timeout=0.1) as files:
        files.put("/file", b"")


def test_ctrl_c_ends_a_call_to_a_dead_cluster(dead_address):
    with interrupted(), dogfs.Client(dead_address, timeout=600) as files:
        files.listdir()


def test_ctrl_c_ends_reads_and_the_file_stays_open(cluster, files, top):
    path = f"{top}/file"
    files.put(path, CONTENT)
    with files.open(path) as file:
        with cluster.paused("chunk"):
            for read in (file.read, lambda: files.get(path),
                         lambda: list(files.get_many([path] * 50))):
                with interrupted():
                    read()
        assert file.read() == CONTENT


def test_ctrl_c_ends_writes_and_nothing_is_stored(cluster, files, top):
    file = files.open(f"{top}/streamed", "wb")
    with cluster.paused("chunk"):
        with interrupted():
            files.put(f"{top}/put", CONTENT * 9)
        with interrupted():
            while True:
                file.write(CONTENT)
    with pytest.raises(OSError, match="interrupted"):
        file.close()
    files.put(f"{top}/later", CONTENT)
    assert files.listdir(top) == ["later"]


def test_closing_a_client_ends_the_call_of_another_thread(dead_address):
    files = dogfs.Client(dead_address, timeout=600)
    closer = threading.Thread(target=files.close)
    with pytest.raises(ValueError, match="closed"), when_a_call_waits(closer.start):
        files.stat("/")


def test_threads_share_a_client_a_file_and_a_counter(files, top):
    counter = f"{top}/counter"
    files.put_many({f"{top}/file": CONTENT, counter: b"0"})

    def work(number):
        assert shared.read_at(number * 9999, 70_000) == CONTENT[number * 9999:][:70_000]
        files.append(f"{top}/log", b"%02d\n" % number)
        while True:
            version = files.stat(counter).version
            with contextlib.suppress(dogfs.PreconditionFailed):
                return files.put(counter, b"%d" % (int(files.get(counter)) + 1), if_version=version)

    with files.open(f"{top}/file") as shared, concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(work, range(40)))
    assert files.get(counter) == b"40"
    assert sorted(map(int, files.get(f"{top}/log").split())) == list(range(40))


def test_a_fork_reads_open_files_and_leaves_written_files_to_its_parent(files, top):
    files.put_many({f"{top}/same": CONTENT, f"{top}/changed": b"old"})
    same, changed = files.open_raw(f"{top}/same", hold=True), files.open_raw(f"{top}/changed")
    writer, log = files.open(f"{top}/new", "wb"), files.open(f"{top}/log", "ab")
    writer.write(CONTENT * 3)
    log.write(b"parent ")
    files.put(f"{top}/changed", b"new")

    def child():
        assert same.read() == CONTENT
        with pytest.raises(dogfs.PreconditionFailed):
            changed.read()
        with pytest.raises(ValueError, match="only the parent"):
            writer.close()
        log.write(b"child ")
        log.close()
        in_fork(lambda: files.put(f"{top}/grandchild", b""))
        files.close()

    in_fork(child)
    assert files.listdir(top) == ["changed", "grandchild", "log", "same"]
    writer.close()
    log.close()
    assert (same.read(), changed.read()) == (CONTENT, b"old")
    assert (files.get(f"{top}/new"), files.get(f"{top}/log")) == (CONTENT * 3, b"child parent ")


def test_forks_under_load_neither_hang_nor_disturb_the_parent(fs, top):
    fs.pipe(f"{top}/file", CONTENT)
    stop = threading.Event()

    def check():
        assert fs.cat(f"{top}/file") == CONTENT

    def load(name):
        while not stop.is_set():
            fs.pipe(f"{top}/{name}", CONTENT[:70_000])
            check()

    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        loads = [pool.submit(load, name) for name in "abc"]
        try:
            for _ in range(12):
                in_fork(check)
        finally:
            stop.set()
    assert [each.exception() for each in loads] == [None] * 3


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_a_pool_of_processes_takes_a_client(files, top, method):
    files.put(f"{top}/file", CONTENT)
    with multiprocessing.get_context(method).Pool(2) as pool:
        assert pool.map(files.get, [f"{top}/file"] * 4) == [CONTENT] * 4


@pytest.mark.parametrize("daemon", ["a thread waits", ""])
def test_a_process_ends_with_open_clients_files_and_calls(cluster, files, top, dead_address,
                                                          daemon):
    files.put(f"{top}/file", CONTENT)
    done = run_python("""
        import contextlib, os, sys, threading, dogfs
        cluster, top, dead, daemon = sys.argv[1:]
        files = dogfs.Client(cluster)
        reader, writer = files.open(f"{top}/file", hold=True), files.open(f"{top}/half", "wb")
        writer.write(reader.read() * 5)
        calls = files.get_many([f"{top}/file"] * 99)
        next(calls)
        if os.fork() == 0:
            sys.exit(0 if files.exists(top) else 1)
        assert os.wait()[1] == 0

        def wait_for_ever():
            with contextlib.suppress(ValueError):
                dogfs.Client(dead, timeout=600).stat("/")
        if daemon:
            threading.Thread(target=wait_for_ever, daemon=True).start()
        files.stat(top)
        sys.exit(3)
        """, cluster.directory, top, dead_address, daemon)
    assert done.returncode == 3 and "Traceback" not in done.stderr, done.stderr
    # Python never collects the globals of a daemon thread that still runs.
    assert daemon or f"{top}/half is not stored, because it was not closed" in done.stderr
    assert files.listdir(top) == ["file"]
