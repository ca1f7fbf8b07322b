"""Files whose writers are stopped, or share a file system: copies, threads and workers."""

import asyncio
import concurrent.futures
import contextlib
import shutil
import sys
import threading

import fsspec
import pandas
import pyarrow.dataset
import pytest
from real_cluster import run_python
from ways_to_write import TABLE


class Exits(fsspec.callbacks.Callback):
    """Calls sys.exit(0) inside a library, as a handler of SIGTERM does."""

    def __str__(self, *_):
        sys.exit(0)

    relative_update = read = __str__


def copy_into_block(opened, write):
    with opened as file:
        write(file)


CUT = pandas.DataFrame({"cell": ["first", Exits()]})
WRITERS = {
    "put": lambda fs, path: fs.put_file(__file__, path, callback=Exits()),
    "to_csv": lambda fs, path: CUT.to_csv(f"dogfs:/{path}"),
    "to_csv_of_a_file": lambda fs, path: copy_into_block(fsspec.open(f"dogfs:/{path}", "w"),
                                                         CUT.to_csv),
    "shutil": lambda fs, path: copy_into_block(fs.client.open(path, "wb"),
                                               lambda file: shutil.copyfileobj(Exits(), file)),
}


@pytest.mark.parametrize("name", WRITERS)
def test_an_exit_inside_a_writer_keeps_the_old_file_and_no_other(fs, top, name):
    fs.pipe(f"{top}/f", b"old")
    with pytest.warns(RuntimeWarning, match="/f is not stored"), pytest.raises(SystemExit):
        with fs.open(f"{top}/log", "wb") as log:
            log.write(b"begun")
            WRITERS[name](fs, f"{top}/f")
    assert (fs.cat(f"{top}/f"), fs.cat(f"{top}/log")) == (b"old", b"begun")


def test_a_put_in_a_daemon_thread_is_not_stored_at_exit(fs, top):
    done = run_python(f"""
import fsspec, sys, threading
begun = threading.Event()
class Stalls(fsspec.callbacks.Callback):
    def relative_update(self, count):
        begun.set()
        threading.Event().wait()
threading.Thread(target=fsspec.filesystem("dogfs").put_file, daemon=True,
                 args=({__file__!r}, "{top}/f", Stalls())).start()
begun.wait()""")
    assert "/f is not stored" in done.stderr and not fs.exists(f"{top}/f")


def test_each_thread_has_its_own_transaction(fs, top):
    meeting = threading.Barrier(3, timeout=120)

    def write(name):
        with contextlib.suppress(KeyError):
            with contextlib.nullcontext() if name == "plain" else fs.transaction:
                meeting.wait()
                fs.pipe(f"{top}/{name}", b"")
                stored_at_once = fs.exists(f"{top}/{name}")
                meeting.wait()
                if name == "failed":
                    raise KeyError
        return stored_at_once

    with pytest.warns(match="failed is not"), concurrent.futures.ThreadPoolExecutor(3) as pool:
        assert list(pool.map(write, ["failed", "plain", "whole"])) == [False, True, False]
    assert fs.find(top) == [f"{top}/plain", f"{top}/whole"]


def test_a_transaction_covers_native_threads_and_threads_with_its_context(fs, top):
    fs.start_transaction()
    pyarrow.dataset.write_dataset(TABLE, top, filesystem=fs, format="csv", partitioning=["kind"])
    asyncio.run(asyncio.to_thread(fs.pipe, f"{top}/f", b""))
    assert fs.find(top) == []
    fs.end_transaction()
    assert len(fs.find(top)) == 3


def test_a_forked_worker_stores_each_open_file_or_names_it(fs, top):
    done = run_python(f"""
import fsspec, multiprocessing, os, signal, threading
fs = fsspec.filesystem("dogfs")
def work(name):
    global file
    opener = fs.client.open if name.startswith("client") else fs.open
    file = opener("{top}/" + name, "a" if name == "client-log" else "w")
    if name == "thread":
        write = lambda: (threading.main_thread().join(), file.write("text"))
        return threading.Thread(target=write).start()
    file.write("text")
    if name == "failed":
        raise KeyError
    if name == "terminated":
        signal.raise_signal(signal.SIGTERM)
for name in "plain", "thread", "client-log", "client", "failed", "terminated":
    worker = multiprocessing.get_context("fork").Process(target=work, args=(name,))
    worker.start()
    worker.join()
    print(worker.exitcode)""")
    assert done.stdout.split() == ["0", "0", "0", "0", "1", "-15"]
    stored = {f"{top}/{name}": b"text" for name in ("plain", "thread", "client-log")}
    assert fs.cat(f"{top}/*") == stored
    for name in ("client", "failed", "terminated"):
        assert f"RuntimeWarning: {top}/{name} " in done.stderr
