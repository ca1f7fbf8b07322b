"""Ends the written files of a worker of multiprocessing.

A forked worker leaves by os._exit(), without exit handlers and finalizers. A pool may also end its
workers by SIGTERM.
"""

import io
import os
import signal
import sys
import threading
import traceback
import weakref
from collections.abc import Callable
from types import FrameType
from typing import Any

from dogfs._unwinding import warn

_AFTER_OTHER_FINALIZERS = -1000
# These run before the remaining files are finalized. The argument is whether the worker failed.
EXIT_HANDLERS: list[Callable[[bool], None]] = []
_FILES: weakref.WeakSet[Any] = weakref.WeakSet()
_TEXT_LAYERS: weakref.WeakSet[Any] = weakref.WeakSet()
_watched_pid = 0

os.register_at_fork(after_in_child=_FILES.clear)
os.register_at_fork(after_in_child=_TEXT_LAYERS.clear)


def is_worker() -> bool:
    parent_process = getattr(sys.modules.get("multiprocessing"), "parent_process", None)
    return parent_process is not None and parent_process() is not None


def watch(file: Any) -> None:
    """Does nothing outside a worker."""
    global _watched_pid
    if not is_worker():
        return
    (_TEXT_LAYERS if isinstance(file, io.TextIOBase) else _FILES).add(file)
    _replace_handler(signal.SIG_DFL, _warn_and_terminate)
    if _watched_pid != os.getpid():
        _watched_pid = os.getpid()
        finalize = sys.modules["multiprocessing.util"].Finalize
        finalize(None, _at_exit, (_worker_frame(),), exitpriority=_AFTER_OTHER_FINALIZERS)


def note_close(file: object) -> None:
    """A handler in Python cannot interrupt native code, so it stays only while a file is open."""
    _FILES.discard(file)
    if _watched_pid and not _FILES:
        _replace_handler(_warn_and_terminate, signal.SIG_DFL)


def _replace_handler(old: Any, new: Any) -> None:
    is_main = threading.current_thread() is threading.main_thread()
    if is_main and signal.getsignal(signal.SIGTERM) == old:
        signal.signal(signal.SIGTERM, new)


def _warn_and_terminate(number: int, _: object) -> None:
    try:
        for name in sorted({file.name for file in list(_FILES)}):
            warn(f"{name} was still open when its worker was terminated, so its new bytes may be "
                 "lost; close the file, or end the pool with close() and join()")
    finally:
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)


def _other_threads() -> list[threading.Thread]:
    return [each for each in threading.enumerate()
            if each.is_alive() and not each.daemon and each is not threading.current_thread()]


def _worker_frame() -> FrameType | None:
    """The frame in which multiprocessing runs this worker, and works out its exit code."""
    stack = traceback.walk_stack(sys._current_frames().get(threading.main_thread().ident or 0))
    return next((frame for frame, _ in stack
                 if frame.f_code.co_qualname == "BaseProcess._bootstrap"), None)


def _has_failed(worker: FrameType | None) -> bool:
    """Python 3.11 runs finalizers while the exception passes, and 3.13 after it is handled."""
    if isinstance(error := sys.exception(), SystemExit):
        return error.code not in (None, 0)
    return error is not None or (worker is not None and worker.f_locals.get("exitcode") != 0)


def _at_exit(worker: FrameType | None) -> None:
    has_failed = _has_failed(worker)
    if not has_failed and sys.modules["multiprocessing"].get_start_method(True) == "spawn":
        return  # a spawned worker ends as any program does
    if _other_threads():  # multiprocessing waits for them only after this finalizer
        threading.Thread(target=_finish, args=(has_failed,), daemon=False).start()
    else:
        _finish(has_failed)


def _finish(has_failed: bool) -> None:
    while threads := _other_threads():
        threads[0].join()
    for handler in EXIT_HANDLERS:
        handler(has_failed)
    for file in [*_TEXT_LAYERS, *_FILES]:
        file.__del__()
