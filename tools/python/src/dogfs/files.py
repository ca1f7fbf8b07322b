"""The file objects that Client.open() gives."""

import io
import operator
import os
import warnings
from collections.abc import Callable
from types import TracebackType
from typing import Any

from dogfs import _native
from dogfs.errors import PreconditionFailed

_READ_BUFFER_BYTES = 128 << 10
_WRITE_BUFFER_BYTES = 1 << 20


class RawReader(io.RawIOBase):
    """One version of a file: every read gives bytes of that version, or raises.

    Any number of threads may call read_at() at once. In the child of a fork the file opens again.
    """

    mode = "rb"
    _handle = 0

    def __init__(self, connect: Callable[[], _native.Connection], path: str,
                 options: dict[str, _native.Option]) -> None:
        self.name = path
        self._connect, self._options = connect, options
        self._position = 0
        self._connection, self._handle, self._identity, self.size = self._open()

    def _open(self) -> tuple[_native.Connection, int, str, int]:
        connection = self._connect()
        with connection.begin("open", _native.encoded(self.name),
                              _native.options(**self._options)) as call:
            call.wait(self.name)
            return connection, call.number(), call.text(), call.entries()[0].size

    def _open_again(self) -> None:
        connection, handle, identity, size = self._open()
        if (identity, size) != (self._identity, self.size):
            connection.release(handle)
            raise PreconditionFailed(f"{self.name} has changed since the parent process opened it; "
                                     "open the file again")
        self._handle = handle
        self._connection = connection

    def _read(self, offset: int, into: object, size: int) -> int:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._connection.inherited:
            self._open_again()
        if size == 0 or offset >= self.size:
            return 0
        with self._connection.begin("read", self._handle, offset, into, size) as call:
            return call.wait(self.name).number()

    def read_at(self, offset: int, size: int) -> bytes:
        """Read without moving the position. Fewer bytes come only at the end of the file."""
        offset, size = operator.index(offset), operator.index(size)
        if offset < 0 or size < 0:
            raise ValueError(f"offset and size cannot be negative, and are {offset} and {size}")
        content = bytes(max(0, min(size, self.size - offset)))  # filled before anybody sees it
        return content[:self._read(offset, content, len(content))]

    def read(self, size: int | None = -1, /) -> bytes:
        content = self.read_at(self._position, self.size if size is None or size < 0 else size)
        self._position += len(content)
        return content

    def readall(self) -> bytes:
        return self.read()

    def readinto(self, into: Any, /) -> int:
        memory = _native.writable(into)
        count = self._read(self._position, memory, len(memory))
        self._position += count
        return count

    def seek(self, offset: int, whence: int = os.SEEK_SET, /) -> int:
        origins = {os.SEEK_SET: 0, os.SEEK_CUR: self._position, os.SEEK_END: self.size}
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if whence not in origins or origins[whence] + offset < 0:
            raise ValueError(f"seek({offset}, {whence}) leads to no place in {self.name}")
        self._position = origins[whence] + operator.index(offset)
        return self._position

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def close(self) -> None:
        if self._handle and not self.closed:
            self._connection.release(self._handle)
        super().close()


class Reader(io.BufferedReader):
    """A RawReader with a buffer, for lines and small reads."""

    def __init__(self, raw: RawReader) -> None:
        super().__init__(raw, _READ_BUFFER_BYTES)
        self.size = raw.size
        self.read_at = raw.read_at


class Writer(io.BufferedIOBase):
    """A file that appears, whole, at close().

    Nothing is stored after discard(), after a failed write, if a `with` block ends by an exception,
    or if the file is never closed. One thread at a time may write.
    """

    mode = "wb"
    _handle = 0

    def __init__(self, connection: _native.Connection, path: str,
                 options: dict[str, _native.Option]) -> None:
        self.name = path
        self._connection = connection
        self._buffer = bytearray()
        self._written = 0
        self._broken = False
        with connection.begin("create", _native.encoded(path), _native.options(**options)) as call:
            self._handle = call.wait(path).number()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        if kind is None:
            self.close()
        else:
            self.discard()

    def __del__(self) -> None:
        forgotten = self._handle and not self.closed and not self._broken
        self.discard()
        if forgotten and not self._connection.inherited:
            warnings.warn(f"{self.name} was not closed, so it is not stored; use a `with` block",
                          RuntimeWarning, stacklevel=2)

    def _check(self) -> None:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._connection.inherited:
            raise ValueError(f"{self.name} was opened before fork(); only the parent can write it")
        if self._broken:
            raise OSError(f"a write to {self.name} has failed or was interrupted, so nothing is "
                          "stored; write the file again")

    def _send(self, data: _native.Bytes) -> None:
        memory = _native.readable(data)
        with self._connection.begin("write", self._handle, memory, len(memory)) as call:
            call.wait(self.name)

    def _send_buffer(self) -> None:
        if self._buffer:
            buffered, self._buffer = self._buffer, bytearray()
            self._send(buffered)

    def write(self, data: Any, /) -> int:
        self._check()
        memory = _native.readable(data)
        self._broken = True  # until all of the bytes are taken
        if len(self._buffer) + len(memory) > _WRITE_BUFFER_BYTES:
            self._send_buffer()
        if len(memory) > _WRITE_BUFFER_BYTES:
            self._send(memory if isinstance(memory, bytes) else memoryview(memory))
        else:
            self._buffer += memory
        self._written += len(memory)
        self._broken = False
        return len(memory)

    def tell(self) -> int:
        return self._written

    def writable(self) -> bool:
        return True

    def close(self) -> None:
        """Store the file. Raises as Client.put() does."""
        if self.closed:
            return
        try:
            self._check()
            self._send_buffer()
            with self._connection.begin("commit", self._handle) as call:
                call.wait(self.name)
        finally:
            self.discard()

    def discard(self) -> None:
        """Close the file without storing it."""
        if self._handle and not self.closed:
            self._connection.release(self._handle)
        super().close()


class TextWriter(io.TextIOWrapper):
    """Text over a Writer, which alone would be stored whatever ends the wrapper."""

    def __init__(self, writer: Writer, encoding: str, errors: str | None,
                 newline: str | None) -> None:
        super().__init__(writer, encoding, errors, newline)
        self.discard = writer.discard

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        if kind is not None:
            self.discard()
        self.close()

    def __del__(self) -> None:
        """Leave the file to the Writer, which discards it."""
