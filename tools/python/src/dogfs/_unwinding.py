"""Decides whether a written file is being closed because its `with` block has failed.

This package's file objects learn that from the arguments of __exit__(). The wrappers of fsspec,
pandas, pyarrow and the standard library drop those arguments and only call close(), so for them the
call stack is inspected. Any other code on the stack may have handled the exception, and then the
file is stored.
"""

import dis
import inspect
import io
import os
import sys
import traceback
import warnings
from collections.abc import Iterator
from types import FrameType

# No __exit__() of a file in these packages suppresses an exception.
_WRAPPER_PACKAGES = {"dogfs", "fsspec", "pandas", "pyarrow", "gzip", "bz2", "lzma", "compression",
                     "zipfile", "tarfile", "codecs"}
_WRITER_PACKAGES = _WRAPPER_PACKAGES | {"shutil", "json", "csv", "pickle", "numpy", "torch",
                                        "joblib", "polars", "yaml"}
# The methods of file systems that write a whole file.
_COPIES = {"put_file", "pipe", "pipe_file", "write_text"}
_CALLS_EXIT_WITH_EXCEPTION = dis.opmap.get("WITH_EXCEPT_START")


def warn(message: str) -> None:
    """Never raises: that would hide the program's own exception, or be lost in a finalizer."""
    try:
        warnings.warn(message, RuntimeWarning, stacklevel=2)
    except RuntimeWarning:
        print(f"dogfs: {message}", file=sys.stderr)


def _is_layer(value: object, outcome: "Outcome") -> bool:
    if isinstance(value, io.TextIOWrapper):
        value = value.buffer
    return isinstance(value, io.IOBase) and getattr(value, "_outcome", None) is outcome


def _interrupts_writer(error: BaseException, outcome: "Outcome | None") -> bool:
    """Whether the file's block is a library's own, or a library was working on the file."""
    for depth, (frame, _) in enumerate(traceback.walk_tb(error.__traceback__)):
        if str(frame.f_globals.get("__name__")).partition(".")[0] not in _WRITER_PACKAGES:
            continue
        values = frame.f_locals.values()
        if depth == 0 or (outcome and any(_is_layer(each, outcome) for each in values)):
            return True
    return False


def _is_successful_exit(error: BaseException) -> bool:
    if isinstance(error, SystemExit):
        return error.code in (None, 0)
    return type(error).__name__ == "Exit" and getattr(error, "exit_code", None) == 0  # Click, Typer


def _failure(error: BaseException | None, outcome: "Outcome | None") -> str | None:
    """Closing a generator and exiting with status 0 also raise exceptions, but are no failures.

    An exit does fail in the middle of a library's write, as from a signal handler.
    """
    if error is None or isinstance(error, GeneratorExit):
        return None
    if _is_successful_exit(error) and not _interrupts_writer(error, outcome):
        return None
    return f"an exception ({type(error).__name__}) ended its `with` block"


def _callers() -> Iterator[tuple[str, FrameType]]:
    """Each frame of this thread with the name of its module, innermost first."""
    frame = inspect.currentframe()
    while frame := frame and frame.f_back:
        yield str(frame.f_globals.get("__name__")), frame


def _exception_argument(frame: FrameType) -> BaseException | None:
    names, rest, _, values = inspect.getargvalues(frame)
    arguments = [*map(values.get, names), *values.get(rest or "", ())]
    return next((each for each in arguments if isinstance(each, BaseException)), None)


def failure_of_wrapper(outcome: "Outcome | None" = None) -> str | None:
    """The failure, if the caller is a known wrapper that is leaving a failed `with` block."""
    for module, frame in _callers():
        code = frame.f_code
        # An __exit__() written in C, such as TextIOWrapper's, has no frame. Only the instruction
        # of its caller distinguishes it from a close() in an `except` clause.
        if code.co_code[frame.f_lasti] == _CALLS_EXIT_WITH_EXCEPTION:
            return _failure(sys.exception(), outcome)
        is_wrapper = (module.partition(".")[0] in _WRAPPER_PACKAGES
                      or (module, code.co_qualname) == ("contextlib", "closing.__exit__"))
        if not is_wrapper or code.co_name == "__del__":
            break
        if code.co_name == "__exit__":
            return _failure(_exception_argument(frame), outcome)
        # pandas also closes files in `finally` clauses, with the exception passing through.
        trace = sys.exc_info()[2]
        if module.startswith("pandas.io.") and trace is not None and trace.tb_frame is frame:
            return "an exception ended the write of pandas"
    return None


def opener_always_closes() -> bool:
    """Whether a copy, pandas or ParquetWriter opens a file. Only a failure leaves it open."""
    for module, frame in _callers():
        if module.partition(".")[0] not in ("dogfs", "fsspec") and module != "pyarrow.fs":
            return module.startswith(("pandas.io.", "pyarrow.parquet."))
        if frame.f_code.co_name in _COPIES:
            return True
    return False


class Outcome:
    """How the writing of a file has ended. All layers of the file share one Outcome."""

    def __init__(self) -> None:
        self.failure: str | None = None  # why the file must not be stored
        self._decided = False
        self._pid = os.getpid()

    def decide(self, failure: str | None) -> None:
        """The first decision stands, because the outermost layer makes it."""
        if not self._decided:
            self._decided, self.failure = True, failure

    def decide_at_exit(self, error: BaseException | None) -> None:
        child_exits = error is not None and self._pid != os.getpid()
        self.decide("it belongs to the parent process" if child_exits else _failure(error, self))

    def decide_at_close(self) -> None:
        if not self._decided:
            self.decide(failure_of_wrapper(self))
