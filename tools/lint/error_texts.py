"""No code of the product decides by the text of an error: it asks for the code or the reason
(core/base/README.md). The simulator and the tests may judge texts."""

import re
from collections.abc import Iterator

from source import Source

_PRODUCT = ("core/", "nodes/", "net/", "tools/")
_SUFFIXES = (".h", ".cc", ".py", ".js")
_ADVICE = "decide by the error's code or Reason (core/base/reason.h)"
_LEGACY = ("core/base/error_coding.cc", "legacy_reason")
_OWNER = r"(?:\w+(?:\(\))?(?:\.|->|::))*"
_TEXT = (r"(?:(?:\.|->)(?:message|strerror|what)\b(?:\(\))?"
         r"|\b(?:str|String|to_string)\((?:e|[\w.]*(?:error|failure|refus\w+)(?:\(\))?)\))")
_STEPS = r"(?:\)|\.(?:substr|slice|lower|toLowerCase|strip|trim|c_str)\([^()]*\))*"
_SEARCH = (r"\s*\.(?:contains|r?find\w*|compare|(?:starts|ends)_?[wW]ith|includes|index(?:Of)?"
           r"|match|search)\(")
_SEARCHER = r"\b(?:strstr|strn?cmp|regex_\w+|search|(?:full)?match|test|exec|contains|equal)\("
_ALIAS = re.compile(rf"(?<![\w.>])(\w+)\s*=\s*(?:[\w:]+\()?[\w.>()-]*?{_TEXT}{_STEPS}(?:;|$)", re.M)


def _decisions(text: str) -> re.Pattern[str]:
    whole = rf"{_OWNER}\w*(?:\(\))?{text}(?![\w.(])"
    return re.compile(rf"{text}{_STEPS}{_SEARCH}|{text}(?:\.\w+\(\d[^()]*\))?\s*[=!]="
                      rf"|(?:[=!]=|[\"'] (?:not )?in)\s*{whole}"
                      rf"|{_SEARCHER}(?:[^(),;]*,\s*)?{_OWNER}\w*(?:\(\))?{text}")


def check(source: Source) -> Iterator[tuple[int, str, str]]:
    """Finds searches and comparisons of a message, also through a local variable."""
    if not source.path.startswith(_PRODUCT) or not source.path.endswith(_SUFFIXES):
        return
    code = source.code if source.is_cpp else source.text
    if not re.search(_TEXT, code):
        return
    found = list(_decisions(_TEXT).finditer(code))
    for alias in _ALIAS.finditer(code):
        end = re.compile(r"^\S|\Z", re.M).search(code, alias.end())
        found += _decisions(rf"(?<![\w.>]){alias[1]}\b").finditer(
            code, alias.end(), end.start() if end else len(code))
    for match in found:
        line = source.line_at(match.start())
        if source.path == _LEGACY[0] and any(
                f.name == _LEGACY[1] and f.first_line <= line <= f.last_line
                for f in source.functions):
            continue
        yield line, " ".join(match[0].split()), _ADVICE
