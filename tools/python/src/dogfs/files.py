"""The file objects that Client.open() gives."""

import collections
import errno
import io
import operator
import os
from collections.abc import Callable, Iterable
from types import TracebackType
from typing import Any

from dogfs import _native, _workers
from dogfs._unwinding import Outcome, failure_of_wrapper, warn
from dogfs.errors import PreconditionFailed, UnknownOutcome

_READ_BUFFER_BYTES = 128 << 10
_READS_AT_ONCE = 8
_WRITE_BUFFER_BYTES = 1 << 20
_RECORD_BYTES_MAX = 1 << 20


class RawReader(io.RawIOBase):
    """One version of a file: every read gives bytes of that version, or raises.

    Any number of threads may call read_at() at once. In the child of a fork the file opens again.
    """

    mode = "rb"
    _handle = 0
    _holder: _native.Call | None = None

    def __init__(self, connect: Callable[[], _native.Connection], path: str,
                 options: dict[str, _native.Option]) -> None:
        self.name = path
        self._connect, self._options = connect, options
        self._position = 0
        self._connection, self._handle, self._contents, self.size = self._open()

    @property
    def identity(self) -> tuple[str, int]:
        """A value that changes when the file is replaced, truncated, appended to or written."""
        return self._contents, self.size

    def _open(self) -> tuple[_native.Connection, int, str, int]:
        connection = self._connect()
        with connection.begin("open", _native.encoded(self.name),
                              _native.options(**self._options)) as call:
            call.wait(self.name)
            return connection, call.number(), call.text(), call.entries()[0].size

    def _open_again(self) -> None:
        connection, handle, contents, size = self._open()
        if (contents, size) != self.identity:
            connection.release(handle)
            raise PreconditionFailed(errno.ESTALE, "the file has changed since the parent process "
                                     "opened it; open the file again", self.name)
        self._handle = handle
        self._connection = connection
        if self._holder is not None:
            self.hold_soon()

    def hold_soon(self) -> None:
        """As `hold` of open(), but no read waits for the hold, and its failure is no error."""
        self._holder = self._connection.begin("open", _native.encoded(self.name),
                                              _native.options(**self._options | {"hold": True}))

    def _begin_read(self, offset: int, into: object, size: int) -> _native.Call:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._connection.inherited:
            self._open_again()
        return self._connection.begin("read", self._handle, min(offset, self.size), into, size)

    def _room_for(self, offset: int, size: int) -> bytes:
        if operator.index(offset) < 0 or operator.index(size) < 0:
            raise ValueError(f"offset and size cannot be negative, and are {offset} and {size}")
        return _native.unfilled_bytes(max(0, min(size, self.size - offset)))

    def read_at(self, offset: int, size: int) -> bytes:
        """Read without moving the position. Fewer bytes come only at the end of the file."""
        return self.read_many([(offset, size)])[0]

    def read_many(self, ranges: Iterable[tuple[int, int]]) -> list[bytes]:
        """As read_at() for each pair of offset and size, several at once."""
        under_way: collections.deque[tuple[bytes, _native.Call]] = collections.deque()
        results = []

        def finish_oldest() -> None:
            content, call = under_way.popleft()
            with call:
                results.append(content[:call.wait(self.name).number()])

        try:
            for offset, size in ranges:
                content = self._room_for(offset, size)
                under_way.append((content, self._begin_read(offset, content, len(content))))
                _native.map_pages(content)
                if len(under_way) == _READS_AT_ONCE:
                    finish_oldest()
            while under_way:
                finish_oldest()
        finally:
            for _, call in under_way:
                call.free()
        return results

    def read(self, size: int | None = -1, /) -> bytes:
        content = self.read_at(self._position, self.size if size is None or size < 0 else size)
        self._position += len(content)
        return content

    def readall(self) -> bytes:
        return self.read()

    def readinto(self, into: Any, /) -> int:
        memory = _native.writable(into)
        with self._begin_read(self._position, memory, len(memory)) as call:
            count = call.wait(self.name).number()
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
        if self._holder is not None:
            self._holder.free()  # which closes a file that nobody has waited for
        super().close()


class Reader(io.BufferedReader):
    """A RawReader with a buffer, for lines and small reads."""

    def __init__(self, raw: RawReader) -> None:
        super().__init__(raw, _READ_BUFFER_BYTES)
        self.size = raw.size
        self.read_at = raw.read_at


class Writer(io.BufferedIOBase):
    """A file that appears, whole, at close().

    Nothing is stored after discard(), after a failed write, if an exception ends the file's `with`
    block, or if the file is never closed. One thread at a time may write.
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
        self._outcome = Outcome()
        with connection.begin("create", _native.encoded(path), _native.options(**options)) as call:
            self._handle = call.wait(path).number()
        _workers.watch(self)

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self._outcome.decide_at_exit(error)
        self.close()

    def __del__(self) -> None:
        self._dealloc_warn(self)
        self.close()

    def _dealloc_warn(self, _: object) -> None:
        """The wrappers of the module io call this when they are collected, and then close()."""
        self._outcome.decide("it was not closed; use a `with` block")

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
        memory = _native.readable(data)
        if not self.closed and (self._outcome.failure or (self._broken and failure_of_wrapper())):
            return len(memory)  # a wrapper's last bytes must not hide the first exception
        self._check()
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
        self._outcome.decide_at_close()
        if self._outcome.failure:
            self.discard()
            if self._handle and not self._connection.inherited:
                warn(f"{self.name} is not stored, because {self._outcome.failure}")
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
        _workers.note_close(self)


class TextWriter(io.TextIOWrapper):
    """A text file that tells its binary file how the `with` block has ended."""

    def __init__(self, file: Any, **text_options: Any) -> None:
        super().__init__(file, **text_options)
        self._outcome: Outcome = file._outcome

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self._outcome.decide_at_exit(error)
        self.close()


class Appender(io.BufferedIOBase):
    """A file that grows by records, at flush(), at close() and whenever 1 MiB is full.

    The bytes of one write() of up to 1 MiB stay together, however many programs append. The next
    flush() repeats a record that was refused, but never a record whose outcome is unknown. One
    thread at a time may write.
    """

    mode = "ab"

    def __init__(self, append: Callable[[bytes], int], life: Callable[[], tuple[int, int]],
                 path: str, size: int) -> None:
        """`life` gives the process id, and how often a simulated fault has killed the program."""
        self.name = path
        self._append = append
        self._buffer = bytearray()
        self._end = size
        self._life, self._life_of_buffer = life, life()
        _workers.watch(self)

    def close(self) -> None:
        super().close()
        _workers.note_close(self)

    def __del__(self) -> None:
        try:
            self.close()
        except (OSError, ValueError) as error:
            warn(f"{self.name} was not closed, and its last bytes may be lost: {error}")

    def discard(self) -> None:
        """Close the file without appending the bytes that are still buffered."""
        self._buffer.clear()
        self.close()

    def _has_lost_its_program(self) -> bool:
        return self._life_of_buffer[1] != self._life()[1]

    def _dealloc_warn(self, _: object) -> None:
        """A collected text wrapper must not append the bytes of a killed program."""
        if self._has_lost_its_program():
            self.discard()

    def _drop_foreign_buffer(self) -> None:
        """Drop buffered bytes that belong to this fork's parent, or to a killed program."""
        if self._life_of_buffer != self._life():
            self._buffer, self._life_of_buffer = bytearray(), self._life()

    def write(self, data: Any, /) -> int:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        self._drop_foreign_buffer()
        memory = memoryview(_native.readable(data))
        for offset in range(0, len(memory), _RECORD_BYTES_MAX):
            piece = memory[offset:offset + _RECORD_BYTES_MAX]
            if len(self._buffer) + len(piece) > _RECORD_BYTES_MAX:
                self._make_room(offset)
            self._buffer += piece
        return len(memory)

    def _make_room(self, taken: int) -> None:
        """`taken` bytes of a write are stored or in the buffer."""
        try:
            self.flush()
        except OSError as error:
            if taken <= _RECORD_BYTES_MAX and not isinstance(error, UnknownOutcome):
                del self._buffer[len(self._buffer) - taken:]
                raise
            self._buffer.clear()
            raise UnknownOutcome(errno.ETIMEDOUT, "a part of the bytes may have been appended: "
                                 f"{error.strerror}", self.name) from error

    def flush(self) -> None:
        super().flush()
        self._drop_foreign_buffer()
        if not self._buffer:
            return
        record, self._buffer = bytes(self._buffer), bytearray()
        try:
            self._end = self._append(record) + len(record)
        except OSError as error:
            if not isinstance(error, UnknownOutcome):
                self._buffer += record
            raise

    def tell(self) -> int:
        """Other programs' records count from the next flush()."""
        return self._end + len(self._buffer)

    def writable(self) -> bool:
        return True
