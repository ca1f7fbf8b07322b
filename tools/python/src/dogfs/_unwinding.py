"""Tells a file that it is closed because an exception has ended a `with` block.

Text wrappers, gzip, fsspec.open() and pandas all close their file in __exit__(), and drop the
exception. A file that appears at close() would then appear with half of its bytes. An exception
alone is no sign, since a program may close a file in a handler to keep it.
"""

import inspect
import opcode
import sys
from types import FrameType

_CALLS_EXIT_WITH_EXCEPTION = opcode.opmap.get("WITH_EXCEPT_START")


def failing_block() -> FrameType | None:
    """The innermost frame of this thread that is calling __exit__() with an exception."""
    frame = None if sys.exception() is None else inspect.currentframe()
    while frame and frame.f_code.co_code[frame.f_lasti] != _CALLS_EXIT_WITH_EXCEPTION:
        frame = frame.f_back
    return frame


class Unwinding:
    """Made when a file is opened. A block that was failing already does not concern the file."""

    def __init__(self) -> None:
        self._before = failing_block()

    def has_begun(self) -> bool:
        return failing_block() not in (None, self._before)
