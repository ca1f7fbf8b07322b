"""Checks the keyword options of fsspec's methods, so that no condition or key is ignored."""

import difflib
import re
from collections.abc import Collection, Mapping
from typing import Any

from dogfs._unwinding import warn
from dogfs.client import WriteOptions

WRITE = tuple(WriteOptions.__annotations__)
COPY = ("if_absent", "if_version", "parents")
MOVE = ("if_absent", "parents")
TEXT = ("encoding", "errors", "newline")
# fsspec and its callers give these options to any file system. None of them protects data.
_HINTS = {*TEXT, "block_size", "blocksize", "buffering", "cache_type", "cache_options", "size",
          "fill_cache", "default_cache", "refresh", "callback", "batch_size",
          "chunksize", "max_concurrency", "recursive", "maxdepth", "on_error", "auto_mkdir",
          "exist_ok", "content_type", "ContentType"}
_PROTECTS_A_READ = re.compile(
    r"^(if|sse|mode$)|.key|customer|version|generation|etag|checksum|verify|overwrite|snapshot",
    re.I)
_PROTECTS_A_CHANGE = re.compile(
    r"acl|grant|perm|owner|crypt|kms|lock|retain|retention|hold|md5|sha\d|crc|match|exist|excl"
    r"|clobber|replace|replica|append|atomic|commit|condition|consisten|dry|compress", re.I)


def _may_protect(name: str) -> bool:
    """Also true for a misspelling of one of DogFS's own options."""
    return bool(_PROTECTS_A_READ.search(name) or _PROTECTS_A_CHANGE.search(name)
                or difflib.get_close_matches(name.lower(), WRITE))


def checked(operation: str, given: Mapping[str, Any], known: Collection[str]) -> dict[str, Any]:
    """The known options among the given options.

    An unsupported option raises TypeError if it may protect data. Any other only causes a
    warning, because programs for earlier releases pass such options.
    """
    for name, value in given.items():
        if name not in known and name not in _HINTS and value is not None:
            advice = f"its options are: {', '.join(known)}" if known else "leave it out"
            if _may_protect(name):
                raise TypeError(f"{operation} on DogFS takes no option {name!r}; {advice}")
            warn(f"{operation} on DogFS ignores the option {name!r}; {advice}")
    return {name: value for name, value in given.items() if name in known}


def checked_read(given: Mapping[str, Any]) -> dict[str, Any]:
    """Libraries pass many tuning options to reads, so only protective options are checked."""
    protective = {name: value for name, value in given.items() if _PROTECTS_A_READ.search(name)}
    return checked("a read", protective, ("customer_key", "hold"))
