"""SnapshotView: a Client that reads snapshots, over the connection of another client."""

import errno
from typing import Any

from dogfs import _native
from dogfs.client import Client


class SnapshotView(Client):
    def __init__(self, present: Client, name: str) -> None:
        if not name:
            raise ValueError("the name of the snapshot is empty")
        self._present, self._snapshot = present, name
        self._options, self._closed, self._connection = present._options, False, None

    def __reduce__(self) -> Any:
        return SnapshotView, (self._present, self._snapshot)

    @property
    def closed(self) -> bool:
        return self._closed or self._present.closed

    def _effective(self) -> Client:
        return self

    def _connect(self) -> _native.Connection:
        if self._closed:
            raise ValueError("the client is closed; make another")
        return self._present._connect()

    def _check_writable(self, path: str) -> None:
        raise OSError(errno.EROFS, f"the snapshot {self._snapshot} is read-only", path)

    def _begin(self, function: str, path: str, *arguments: object) -> _native.Call:
        if function in ("stat", "list"):
            return super()._begin(function + "_at", path, _native.encoded(self._snapshot or ""),
                                  *arguments)
        if function not in ("get", "list_snapshots"):
            self._check_writable(path)
        return super()._begin(function, path, *arguments)
