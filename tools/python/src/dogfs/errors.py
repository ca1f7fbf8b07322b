"""The errors that Python has no class for, and the error of each status of the C interface."""

import errno


class UnknownOutcome(OSError):
    """The change may or may not have been made. Look before you repeat it.

    After every other error of a change, nothing was changed.
    """


class Unavailable(ConnectionError):
    """The cluster cannot serve the request now. Nothing was changed, so try again."""


class PreconditionFailed(OSError):
    """A condition did not hold: mostly, the file has another version than `if_version`."""


class Killed(BaseException):
    """A fault of a simulated cluster has killed the program. Its later calls change nothing."""


_INVALID, _CLOSED, _KILLED = 1, 11, 17
# Indexed by the statuses of dogfs/c.h. OSError picks its own subclass by the errno.
_OS_ERRORS: dict[int, tuple[type[OSError], int]] = {
    2: (OSError, errno.ENOENT),
    3: (OSError, errno.EEXIST),
    4: (PreconditionFailed, errno.ESTALE),
    5: (OSError, errno.EACCES),
    6: (Unavailable, errno.EHOSTDOWN),
    7: (UnknownOutcome, errno.ETIMEDOUT),
    8: (OSError, errno.EBADMSG),
    9: (OSError, errno.ENOSPC),
    12: (OSError, errno.EFBIG),
    13: (OSError, errno.ENOTSUP),
    14: (OSError, errno.EISDIR),
    15: (OSError, errno.ENOTDIR),
    16: (OSError, errno.ENOTEMPTY),
}


def error_for(status: int, message: str, path: str | None) -> BaseException:
    """The exception for a call that has failed."""
    if status in (_INVALID, _CLOSED):
        return ValueError(message)
    if status == _KILLED:
        return Killed(message)
    kind, number = _OS_ERRORS.get(status, (OSError, errno.EIO))
    return kind(number, message) if path is None else kind(number, message, path)
