"""The file objects that DogFileSystem needs beside those of the client."""

import errno
import io
from collections.abc import Callable
from typing import Any

from fsspec.spec import AbstractBufferedFile

from dogfs._unwinding import Unwinding
from dogfs.errors import PreconditionFailed
from dogfs.files import Appender, RawReader, Writer

_READ_AHEAD_BYTES = 128 << 10
_LINE_PIECE_BYTES = 1 << 10


class DogFile(AbstractBufferedFile):  # type: ignore[misc]
    """One version of a file, for reading. A pickled copy reads that version, or raises."""

    def __init__(self, fs: Any, raw: RawReader, path: str, block_size: int | str | None,
                 options: dict[str, Any]) -> None:
        self._raw, self._options = raw, options
        self._is_plain = "cache_type" not in options
        super().__init__(fs, path, "rb",
                         _READ_AHEAD_BYTES if block_size in (None, "default") else block_size,
                         **{**options, "size": raw.size})

    def __reduce__(self) -> tuple[Any, ...]:
        return _open_again, (self.fs, self.path, self.blocksize, self._options, self._raw.identity,
                             self.loc)

    def _fetch_range(self, start: int, end: int) -> bytes:
        return self._raw.read_at(start, max(0, end - start))

    def read(self, length: int | None = -1) -> bytes:
        size = self.size if length is None or length < 0 else int(length)
        content: bytes
        if self._is_plain and size >= self.blocksize:  # the cache would only add a copy
            content = self._raw.read_at(self.loc, size)
            self.loc += len(content)
        else:
            content = super().read(size)
        return content

    def readline(self, size: int | None = -1) -> bytes:
        """The inherited method fetches a whole block for each line."""
        left = self.size if size is None or size < 0 else size
        pieces = []
        while piece := super().read(min(left, _LINE_PIECE_BYTES)):
            line, end, rest = piece.partition(b"\n")
            pieces.append(line + end)
            self.loc -= len(rest)
            left -= len(piece)
            if end:
                break
        return b"".join(pieces)

    def close(self) -> None:
        super().close()
        if self.closed:
            self._raw.close()


def _open_again(fs: Any, path: str, block_size: int, options: dict[str, Any],
                identity: tuple[str, int], position: int) -> DogFile:
    file: DogFile = fs._open(path, "rb", block_size, **options)
    if file._raw.identity != identity:
        file.close()
        raise PreconditionFailed(errno.ESTALE, "the file has changed since it was opened and "
                                 "pickled; open the file again", path)
    file.seek(position)
    return file


class DeferredWriter(io.BufferedIOBase):
    """A file of a transaction, which changes the cluster at commit()."""

    def __init__(self, path: str, mode: str, opener: Callable[[], Writer | Appender]) -> None:
        self.name, self.mode = path, mode
        self._opener = opener
        self._unwinding = Unwinding()
        self._records: list[bytes] = []
        self._written = 0
        self._discarded = False
        self._writer: Writer | None = None
        if mode != "ab" and isinstance(opened := opener(), Writer):
            self._writer = opened

    def __del__(self) -> None:
        """A Writer that is left over warns by itself."""

    def write(self, data: Any, /) -> int:
        if self.closed:
            raise ValueError(f"{self.name} is closed")
        if self._writer is None:
            self._records.append(memoryview(data).tobytes())
        count = len(self._records[-1]) if self._writer is None else self._writer.write(data)
        self._written += count
        return count

    def tell(self) -> int:
        return self._written

    def writable(self) -> bool:
        return True

    def close(self) -> None:
        if not self.closed and self._unwinding.has_begun():
            self.discard()
        super().close()

    def commit(self) -> None:
        if not self.closed:
            raise ValueError(f"{self.name} is still open, so it is not stored; close each file "
                             "before the transaction ends")
        if self._writer is not None:
            self._writer.close()
        elif not self._discarded:
            records, self._records = self._records, []
            with self._opener() as appender:
                appender.writelines(records)

    def discard(self) -> None:
        self._discarded, self._records = True, []
        if self._writer is not None:
            self._writer.discard()
        super().close()


class CompressingWriter(io.BufferedIOBase):
    """Closes the file behind a compressor. Most compressors leave their file open."""

    def __init__(self, compressor: Any, file: Any) -> None:
        self.name, self.mode = file.name, file.mode
        self._compressor, self._file = compressor, file

    def __del__(self) -> None:
        self._dealloc_warn(self)
        self.close()

    def _dealloc_warn(self, source: object) -> None:
        if isinstance(self._file, Writer):
            self._file._dealloc_warn(source)

    def write(self, data: Any, /) -> int:
        self._compressor.write(data)
        return memoryview(data).nbytes

    def writable(self) -> bool:
        return True

    def close(self) -> None:
        if not self.closed:
            super().close()
            with self._file:
                self._compressor.close()
