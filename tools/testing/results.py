"""Reads ctest's JUnit report for tools/test, and prints a line for each result:

    passed NAME
    failed NAME
    skipped NAME: CASE: REASON

To ctest a test passes when it skips its cases, so the skips are taken from the test's output. A
test that skipped all of its cases has not passed.

    python3 tools/testing/results.py REPORT
"""

import os
import pathlib
import re
import sys
from collections.abc import Iterator
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A case of unittest -v, or the reason for which it is skipped.
UNITTEST = re.compile(r"^(\w+) \([\w.]+\)|(?:^|\.\.\. )skipped (['\"])(.*)\2$", re.M)
# A case of doctest, or a message such as MESSAGE("no network namespaces here").
DOCTEST = re.compile(r"^TEST CASE: +(.*)|: MESSAGE: ()(no .* here)$", re.M)
ONLY_FOR_ROOT = re.compile(r'TEST_CASE\(\s*"([^"]*)"\s*\*\s*doctest::skip\(::geteuid\(\) != 0\)')


def skips_in(output: str) -> Iterator[str]:
    for pattern in (UNITTEST, DOCTEST):
        case = "setUpClass"
        for found in pattern.finditer(output):
            if found[1]:
                case = found[1]
            else:
                yield found[3] if case == "setUpClass" else f"{case}: {found[3]}"


def cases_for_root(test: str) -> list[str]:
    """doctest skips in silence, so the cases are looked up in the file of a process test."""
    program, _, file = test.partition(".")
    source = ROOT / f"tests/process/{file}_test.cc"
    if program != "process_test" or not source.is_file():
        return []
    return ONLY_FOR_ROOT.findall(source.read_text())


def results(report: str, is_root: bool) -> Iterator[str]:
    for test in ElementTree.fromstring(report).iter("testcase"):
        name, output = test.attrib["name"], test.findtext("system-out") or ""
        skips = list(skips_in(output))
        if test.get("status") != "run":
            yield f"failed {name}"
        elif not skips or re.search(r"(?m)(^|\.\.\. )ok$|assertions: +[1-9]", output):
            yield f"passed {name}"
        if not is_root:
            skips += [f"{case}: it needs root" for case in cases_for_root(name)]
        yield from (f"skipped {name}: {skip}" for skip in skips)


if __name__ == "__main__":
    text = pathlib.Path(sys.argv[1]).read_text(encoding="utf-8", errors="replace")
    # Tests print characters that XML cannot hold.
    for line in results(re.sub("[\x00-\x08\x0b-\x1f\ufffe\uffff]", "", text), os.geteuid() == 0):
        print(line)
