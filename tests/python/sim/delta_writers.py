"""Two processes commit to a Delta table under `dogfs sim serve --run`, and the table is checked.

Every commit that was acknowledged must be there, and no row that nobody wrote.
"""

import collections
import json
import multiprocessing
import os
import sys
import urllib.request

import pyarrow
from deltalake import CommitProperties, DeltaTable, QueryBuilder, write_deltalake

TABLE = f"s3://{os.environ['S3_BUCKET']}/table"
# The pauses of retries are real time, and the simulator's step takes their place.
OPTIONS = {"conditional_put": "etag", "backoff_config.init_backoff": "1ms",
           "backoff_config.max_backoff": "5ms", "backoff_config.base": "2"}
COMMITS = 6


def commit(writer, number):
    rows = pyarrow.table({"writer": [writer] * 3, "commit": [number] * 3, "row": [0, 1, 2]})
    write_deltalake(TABLE, rows, mode="append", storage_options=OPTIONS,
                    commit_properties=CommitProperties(max_commit_retries=30))


def write(writer):
    """Gives the commits that were acknowledged."""
    done = []
    for number in range(COMMITS):
        try:
            commit(writer, number)
            done.append((writer, number))
        except Exception as error:
            print(f"writer {writer}, commit {number}: {error}", file=sys.stderr)
    return done


def create():
    schema = pyarrow.schema([(name, pyarrow.int64()) for name in ("writer", "commit", "row")])
    DeltaTable.create(TABLE, schema, mode="ignore", storage_options=OPTIONS)


def main():
    # delta-rs cannot be used on both sides of a fork, so this process waits until the end.
    with multiprocessing.get_context("fork").Pool(2) as pool:
        pool.apply(create)
        done = set(sum(pool.map(write, [1, 2], chunksize=1), []))
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
        os.environ["AWS_ENDPOINT_URL"] + "/-/sim/heal", data=b"").close()
    table = DeltaTable(TABLE, storage_options=OPTIONS)
    found = pyarrow.table(QueryBuilder().register("t", table).execute("select * from t").read_all())
    rows = collections.Counter((row["writer"], row["commit"]) for row in found.to_pylist())
    print(json.dumps({"type": "table", "acknowledged": len(done), "stored": len(rows),
                      "version": table.version()}), flush=True)
    assert done <= rows.keys(), f"acknowledged commits are lost: {done - rows.keys()}"
    assert rows.keys() <= {(writer, n) for writer in (1, 2) for n in range(COMMITS)}
    assert set(rows.values()) == {3}, f"commits are torn or doubled: {rows}"


if __name__ == "__main__":
    main()
