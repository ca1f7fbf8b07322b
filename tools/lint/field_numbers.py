"""A new call has field numbers (core/proto/README.md). A positional encoding cannot gain a field
while servers of two releases run together."""

import re
from collections.abc import Iterator

from source import Source

_PACKED = re.compile(r"\bauto fields\(|\bmetadata::pack\(")
_PACKED_OR_RAW = re.compile(_PACKED.pattern + r"|\bEncoder\b")
_CALLS = re.compile(r"\bMethod::|\brpc::(?:Call|Reply)\b")
# The number of positional encodings in each file whose bytes are released.
_RELEASED = {
    "nodes/metadata/group_balancer.cc": 1,
    "nodes/metadata/group_replica.cc": 2,
    "nodes/metadata/partition/coordinator.cc": 3,
    "nodes/metadata/partition/group_sums.cc": 1,
    "nodes/metadata/partition/participant.cc": 1,
    "nodes/metadata/partition/participant.h": 2,
    "nodes/metadata/partition/read_attempts.cc": 2,
    "nodes/metadata/partition/read_calls.cc": 2,
    "nodes/metadata/partition/read_calls.h": 7,
    "nodes/metadata/requests/request_service.cc": 1,
    "nodes/metadata/snapshots/snapshot_calls.cc": 1,
    "nodes/metadata/snapshots/snapshot_calls.h": 12,
    "nodes/metadata/snapshots/snapshot_server.cc": 1,
    "nodes/metadata/state/cluster_clock.cc": 1,
    "nodes/metadata/state/write_holds.h": 1,
    "nodes/transport/clock/clock_calls.cc": 1,
}


def check(source: Source) -> Iterator[tuple[int, str, str]]:
    """Finds uses of packing.h in nodes, and an Encoder in a file that makes or answers calls."""
    if not source.is_cpp or not source.path.startswith(("nodes/", "core/rpc/")):
        return
    has_calls = "_calls." in source.path or _CALLS.search(source.code)
    found = list((_PACKED_OR_RAW if has_calls else _PACKED).finditer(source.code))
    for match in found[_RELEASED.get(source.path, 0):]:
        yield (source.line_at(match.start()), f"a new positional encoding in this file: {match[0]}",
               "give the message a describe() and a line in core/proto/messages.def")
