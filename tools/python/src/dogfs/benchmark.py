"""The measurements of `dogfs bench python`: the same reads through dogfs:// and through s3fs.

    python -m dogfs.benchmark CLUSTER ENDPOINT ROWS FILES ROUNDS RESULT_FILE

Both use the key in DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY. DogFS has its default settings; s3fs has
several, of which the fastest counts. They take turns in each round, after a round that warms the
connections. Every result is compared with the bytes that were stored.
"""

import functools
import json
import os
import pathlib
import random
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any

import fsspec.parquet
import pyarrow
import pyarrow.parquet
import s3fs

from dogfs.filesystem import DogFileSystem

_PARQUET = "bench/table.parquet"
_COLUMNS = [f"c{number}" for number in range(20)]
_WANTED = _COLUMNS[2::7]
_CONNECTIONS = (10, 32, 128)
_ROW_GROUP_ROWS = 122_880  # as DuckDB writes them


def _compare(work: str, expected: Any, own: Callable[[], Any],
             yardsticks: dict[str, Callable[[], Any]], rounds: int) -> dict[str, object]:
    ways = {"dogfs": own, **yardsticks}
    times: dict[str, list[float]] = {name: [] for name in ways}
    for _ in range(1 + rounds):
        for name, read in ways.items():
            began = time.perf_counter()
            result = read()
            times[name].append(1000 * (time.perf_counter() - began))
            if result != expected:
                sys.exit(f"{work}: {name} has read other bytes than were stored")
    medians = {name: statistics.median(each[1:]) for name, each in times.items()}
    best = min(yardsticks, key=medians.__getitem__)
    return {"work": work, "dogfs_ms": medians["dogfs"], "s3fs_ms": medians[best],
            "s3fs_settings": best}


def _columns(fs: Any) -> Any:
    return pyarrow.parquet.read_table(_PARQUET, columns=_WANTED, filesystem=fs)


def _prefetched_columns(fs: Any) -> Any:
    """fsspec fetches all ranges at once. pyarrow alone reads one range after another."""
    with fsspec.parquet.open_parquet_file(_PARQUET, fs=fs, columns=_WANTED,
                                          engine="pyarrow") as file:
        return pyarrow.parquet.read_table(file, columns=_WANTED)


def _measure_parquet(own: Any, s3: Callable[..., Any], rows: int,
                     rounds: int) -> list[dict[str, object]]:
    """The columns are random numbers of 64 bits, written with pyarrow's defaults."""
    source = random.Random(1)
    table = pyarrow.table({
        name: pyarrow.Array.from_buffers(pyarrow.int64(), rows,
                                         [None, pyarrow.py_buffer(source.randbytes(8 * rows))])
        for name in _COLUMNS})
    pyarrow.parquet.write_table(table, _PARQUET, _ROW_GROUP_ROWS, filesystem=own)
    work = f"{len(_WANTED)} of {len(_COLUMNS)} columns of {own.size(_PARQUET) >> 20} MiB"
    expected = table.select(_WANTED)
    return [
        _compare(f"{work}, pyarrow", expected, functools.partial(_columns, own),
                 {f"cache {cache}": functools.partial(_columns, s3(default_cache_type=cache))
                  for cache in ("readahead", "none")}, rounds),
        _compare(f"{work}, fsspec.parquet", expected, functools.partial(_prefetched_columns, own),
                 {f"{count} connections": functools.partial(_prefetched_columns, s3(count))
                  for count in _CONNECTIONS}, rounds)]


def _measure_files(own: Any, s3: Callable[..., Any], count: int, kibibytes: int,
                   rounds: int) -> dict[str, object]:
    source = random.Random(kibibytes)
    files = {f"bench/{kibibytes}/{number:07}": source.randbytes(kibibytes << 10)
             for number in range(count)}
    own.pipe(files)
    yardsticks: dict[str, Callable[[], Any]] = {
        f"{at_once} connections": functools.partial(s3(at_once).cat, list(files),
                                                    batch_size=at_once)
        for at_once in _CONNECTIONS}
    return _compare(f"{count} files of {kibibytes} KiB", files,
                    functools.partial(own.cat, list(files)), yardsticks, rounds)


def main(cluster: str, endpoint: str, rows: str, files: str, rounds: str, result: str) -> None:
    def s3(connections: int = 10, **options: Any) -> Any:
        # With max_concurrency above 1, s3fs asks for the size of each file before it reads it.
        return s3fs.S3FileSystem(
            key=os.environ["DOGFS_ACCESS_KEY"], secret=os.environ["DOGFS_SECRET_KEY"],
            endpoint_url=endpoint, client_kwargs={"region_name": "us-east-1"}, max_concurrency=1,
            config_kwargs={"max_pool_connections": connections, "proxies": {}}, **options)

    own = DogFileSystem(cluster)
    figures = [*_measure_parquet(own, s3, int(rows), int(rounds)),
               *(_measure_files(own, s3, int(files), size, int(rounds)) for size in (4, 64))]
    pathlib.Path(result).write_text(json.dumps(figures))


if __name__ == "__main__":
    main(*sys.argv[1:])
