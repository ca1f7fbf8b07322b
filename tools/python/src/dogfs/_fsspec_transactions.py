"""The transactions of DogFileSystem. Each belongs to the thread or asyncio task that began it."""

import collections
import contextvars
import dataclasses
import os
import threading
from typing import Any, Self

from fsspec.transaction import Transaction


@dataclasses.dataclass(eq=False)
class _Block:
    """A `with` block, or the time from start() to complete()."""

    fs: Any
    outer: "_Block | None"
    is_with_block: bool
    files: collections.deque[Any] = dataclasses.field(default_factory=collections.deque)


_OPEN_BLOCKS: set[_Block] = set()
_OWN_BLOCKS = contextvars.ContextVar[tuple[_Block, ...]]("dogfs_transactions", default=())
# A child process never reaches the end of its parent's blocks.
os.register_at_fork(after_in_child=_OPEN_BLOCKS.clear)


def _own_block(fs: Any) -> _Block | None:
    blocks = reversed(_OWN_BLOCKS.get())
    return next((each for each in blocks if each.fs is fs and each in _OPEN_BLOCKS), None)


def open_blocks(fs: Any) -> list[_Block]:
    """The blocks to which a file of this thread may belong.

    pyarrow and DuckDB write from native threads, which may work for any of Python's threads.
    """
    if own := _own_block(fs):
        return [own]
    blocks = {each for each in _OPEN_BLOCKS.copy() if each.fs is fs}
    if not blocks or not isinstance(threading.current_thread(), threading._DummyThread):
        return []
    return list(blocks - {each.outer for each in blocks})


def current_block(fs: Any) -> _Block | None:
    blocks = open_blocks(fs)
    if len(blocks) > 1:
        raise RuntimeError("a library's thread writes while several threads have transactions on "
                           "one file system; call fsspec.filesystem() in each thread")
    return blocks[0] if blocks else None


class DogTransaction(Transaction):  # type: ignore[misc]
    """Blocks may nest. A failed block discards its own files, and only the outermost commits."""

    def __init__(self, fs: Any, **_: Any) -> None:
        self.fs = fs
        self._begun: list[_Block] = []

    @property
    def files(self) -> collections.deque[Any]:
        block = current_block(self.fs)
        return block.files if block else collections.deque()

    def __enter__(self) -> Self:
        self._begin(is_with_block=True)
        return self

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: object) -> None:
        if block := self._begun_block():
            _end(block, f"an exception ({kind.__name__}) ended its transaction" if kind else None)

    def start(self) -> None:
        self._begin(is_with_block=False)

    def complete(self, commit: bool = True) -> None:
        if block := self._begun_block() or _own_block(self.fs):
            while block.files and not commit:
                block.files.pop().discard()
            _end(block, None)

    def _begin(self, is_with_block: bool) -> None:
        if (earlier := _own_block(self.fs)) and not earlier.is_with_block:
            _end(earlier, "its transaction was never ended")
        block = _Block(self.fs, _own_block(self.fs), is_with_block)
        _OWN_BLOCKS.set((*(each for each in _OWN_BLOCKS.get() if each in _OPEN_BLOCKS), block))
        _OPEN_BLOCKS.add(block)
        self._begun.append(block)

    def _begun_block(self) -> _Block | None:
        """Threads may share this object, and a generator's block may end in another thread."""
        begun = [each for each in self._begun.copy() if each in _OPEN_BLOCKS]
        blocks = [each for each in begun if each in _OWN_BLOCKS.get()] or begun
        if not blocks:
            return None
        self._begun.remove(blocks[-1])
        return blocks[-1]


def _end(block: _Block, failure: str | None) -> None:
    _OPEN_BLOCKS.discard(block)
    if not failure and block.outer and block.outer in _OPEN_BLOCKS:
        block.outer.files += block.files
        block.files.clear()
    try:
        while block.files and not failure:
            block.files[0].commit()
            block.files.popleft()
    finally:
        while block.files:
            block.files.pop().give_up(failure or "its transaction failed to store an earlier file")
