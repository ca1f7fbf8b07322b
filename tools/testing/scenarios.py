"""Runs scenario files for tools/test, as many at a time as there are processors, so that none
idles between two files.

    python3 tools/testing/scenarios.py PROGRAM SEEDS RESULTS FILE ...

RESULTS gets a line for each file, in the form of results.py.
"""

import concurrent.futures
import os
import pathlib
import subprocess
import sys

TIMED = pathlib.Path(__file__).with_name("timed.py")


def run(program: str, seeds: str, file: str) -> str:
    command = [program, "sim", "run", file, "--seeds", seeds]
    done = subprocess.run([sys.executable, "-S", TIMED, file, *command], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    ending = f"failed with exit code {done.returncode}: {file}\n" if done.returncode else ""
    print(f"+ {' '.join(command)}\n{done.stdout}{ending}", end="", flush=True)
    result = "failed" if done.returncode else "passed"
    return f"{result} {file}\n"


def main(program: str, seeds: str, results: str, *files: str) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        lines = pool.map(lambda file: run(program, seeds, file), files)
        pathlib.Path(results).write_text("".join(lines))


if __name__ == "__main__":
    main(*sys.argv[1:])
