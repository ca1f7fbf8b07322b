"""Only core/base/outcome.cc lists the codes that are worth a retry (core/base/README.md). Lists
that are written by hand drift apart. The simulator and the tests may have their own."""

import re
from collections.abc import Iterator

from source import Source

_PRODUCT = ("core/", "nodes/", "net/", "tools/")
_TABLES = (
    "core/base/outcome.cc",
    # These translate each code for an interface.
    "core/base/error.cc",
    "core/base/error_coding.cc",
    "nodes/gateway/objects/errors.cc",
    "nodes/gateway/rest/rest_service.cc",
    "nodes/mount/errors.cc",
    "tools/c/client/calls.cc",
    "tools/dogfs/cli/exit_code.h",
)
_ADVICE = "ask next_step() or is_transient() of core/base/outcome.h"
_CODE = r"\bCode::(k(?:Unavailable|Unknown|Deadline|NotLeader|Closed))\b"
_TEST = re.compile(rf"(?:\bis\(|[=!]=)\s*{_CODE}|{_CODE}\s*[=!]=")
# Each pair is a stretch of code, and a mention of a transient code that counts in it.
_LISTS = (
    (re.compile(r"[^;{}]+"), _TEST),
    (re.compile(r"^( *)switch \(.*?^\1\}", re.M | re.S), re.compile(rf"\bcase {_CODE}")),
    (re.compile(r"\{(?:\s*Code::k\w+,?)+\s*\}"), re.compile(_CODE)),
)


def check(source: Source) -> Iterator[tuple[int, str, str]]:
    """Finds statements, switches and braced lists that name two or more transient codes."""
    if not source.is_cpp or not source.path.startswith(_PRODUCT) or source.path in _TABLES:
        return
    if len(set(re.findall(_CODE, source.code))) < 2:
        return
    for stretches, mention in _LISTS:
        for stretch in stretches.finditer(source.code):
            found = list(mention.finditer(source.code, stretch.start(), stretch.end()))
            codes = sorted({code for match in found for code in match.groups() if code})
            if len(codes) > 1:
                yield source.line_at(found[0].start()), ", ".join(codes), _ADVICE
