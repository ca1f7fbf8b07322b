"""Work that several tests do on mounts."""

import multiprocessing
import pathlib
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable, Iterable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from patience import PATIENCE  # noqa: E402

FORK = multiprocessing.get_context("fork")


def shell(script: str, place: pathlib.Path, **options) -> str:
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=place, text=True,
                          capture_output=True, timeout=3 * PATIENCE, check=False, **options)
    assert done.returncode == 0, f"{script}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
    return done.stdout


def together(work: Callable[..., None], *places: pathlib.Path,
             meanwhile: Callable[[], None] = lambda: time.sleep(0.01)) -> None:
    """Runs `work` in one process per directory, since locks belong to processes."""
    workers = [FORK.Process(target=work, args=(place, number))
               for number, place in enumerate(places)]
    for worker in workers:
        worker.start()
    end = time.monotonic() + PATIENCE
    try:
        while any(worker.is_alive() for worker in workers) and time.monotonic() < end:
            meanwhile()
        codes = [worker.exitcode for worker in workers]
    finally:
        for worker in workers:
            worker.kill()
    assert codes == [0] * len(places), f"the workers ended with {codes}"


def make_ledger(place: pathlib.Path) -> None:
    base = sqlite3.connect(place / "ledger")
    base.executescript("create table total(n); insert into total values (0);"
                       "create table rows(n integer primary key, writer, filling)")
    base.close()


def add_to_ledger(place: pathlib.Path, writer: int, transactions: Iterable[object]) -> None:
    base = sqlite3.connect(place / "ledger", timeout=PATIENCE, isolation_level=None)
    for _ in transactions:
        base.executescript(f"""begin immediate; update total set n = n + 1;
            insert into rows select n, {writer}, randomblob(300) from total; commit""")
        time.sleep(0.005)  # SQLite polls for its lock, and the other writer has to get it
    base.close()


def ledger_of(place: pathlib.Path) -> tuple[str, int, int, int]:
    """The integrity check, the total, the rows, and how many writers they have."""
    base = sqlite3.connect(place / "ledger", timeout=PATIENCE)
    try:
        return (base.execute("pragma integrity_check").fetchone()[0],
                *base.execute("select (select n from total), count(*), count(distinct writer)"
                              "from rows").fetchone())
    finally:
        base.close()
