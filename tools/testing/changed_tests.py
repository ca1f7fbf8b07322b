"""The tests that a change can break, by the link table in CMakeLists.txt (tools/test --changed).

    python3 tools/testing/changed_tests.py REVISION

It prints the unit tests that link a file which differs from REVISION, those with the fewest
libraries first. Then `programs` if the tests of the real programs are concerned, and `lint`.
"""

import pathlib
import runpy
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
Table = runpy.run_path(str(ROOT / "tools/lint/layers.py"))["Table"]
BUILD_FILES = ("CMakeLists.txt", "CMakePresets.json", "tools/cmake/")
LINT_FILES = ("tools/lint/", "tests/lint/")
PROCESS_TEST = "process_test"


def git(*words: str) -> list[str]:
    done = subprocess.run(["git", "-C", ROOT, *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        reason = done.stderr.strip().partition("\n")[0]
        sys.exit(f"tools/test: git cannot tell what changed: {reason}\n"
                 "--changed needs a git checkout and a revision of it. Run tools/test without it.")
    return [name for name in done.stdout.split("\0") if name]


def tests_of(files: list[str], cmake: str) -> list[str]:
    table = Table(cmake)
    kinds = {name: row[0] for name, row in table.rows.items()}
    units = [name for name, kind in kinds.items() if kind == "test" and name != PROCESS_TEST]
    programs = [name for name, kind in kinds.items() if kind == "program"] + [PROCESS_TEST]
    rows: set[str] = set()
    real = False
    for file in files:
        owner = table.owner(file)
        if file.startswith(BUILD_FILES) or file.rpartition("/")[0] == "tests":
            rows.update(kinds)
        elif file.startswith("scenarios/"):
            rows.add("sim_run")  # sim_run has the scenarios' schema and tests
        elif owner and not file.endswith(".md"):
            rows.update({owner, f"{owner}_generated"} if file.endswith(".proto") else {owner})
        elif not file.startswith(LINT_FILES):
            real = True  # scripts, their tests, and pages whose commands are tested
    chosen = [name for name in units if rows & table.reach(name)]
    chosen.sort(key=lambda name: len(table.reach(name)))
    if real or any(rows & table.reach(name) for name in programs):
        chosen.append("programs")
    return [*chosen, "lint"] if files else []


if __name__ == "__main__":
    changed = git("ls-files", "-z", "--others", "--exclude-standard")
    changed += git("diff", "-z", "--name-only", "--no-renames", "--relative", sys.argv[1], "--")
    print("\n".join(tests_of(changed, (ROOT / "CMakeLists.txt").read_text())))
