"""Runs a test in a network namespace of its own, so that no other process can take its ports.

    python3 tools/testing/own_network.py COMMAND ...

A user other than root needs a user namespace for that, and keeps the user id in it. Where the
system allows neither, the command runs in the machine's network. A test that installs packages is
started without this launcher, and calls enter() once it has them.
"""

import ctypes
import fcntl
import os
import pathlib
import signal
import socket
import struct
import sys

# The namespace has only the loopback interface. It also gets this address (RFC 5737), for tests
# that need an address of the machine outside 127.0.0.0/8.
OTHER_ADDRESS, ALIAS = "198.51.100.77", b"lo:1"
CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCSIFFLAGS, SIOCGIFADDR, SIOCSIFADDR, IFF_UP = 0x8914, 0x8915, 0x8916, 1


def _unshare(flags: int) -> None:
    if ctypes.CDLL(None, use_errno=True).unshare(flags) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _make_namespace() -> None:
    user, group = os.geteuid(), os.getegid()
    if user == 0:  # in a user namespace root could not act as other users
        _unshare(CLONE_NEWNET)
    else:
        _unshare(CLONE_NEWUSER | CLONE_NEWNET)
        for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"),
                           ("gid_map", f"{group} {group} 1")):
            pathlib.Path("/proc/self", name).write_text(text)
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
        fcntl.ioctl(control, SIOCSIFADDR, struct.pack("16sH2x4s16x", ALIAS, socket.AF_INET,
                                                      socket.inet_aton(OTHER_ADDRESS)))


def _is_allowed() -> bool:
    """Tries in a child process: some systems refuse only a later step, which cannot be undone."""
    child = os.fork()
    if child == 0:
        try:
            _make_namespace()
            os._exit(0)
        finally:
            os._exit(1)
    return os.waitpid(child, 0)[1] == 0


def enter() -> None:
    """Moves this process and its future children to a new network. Call it before any thread."""
    if _is_allowed():
        _make_namespace()
    else:
        print("own_network: no namespace is allowed; the test shares the machine's ports",
              file=sys.stderr, flush=True)


def is_entered() -> bool:
    """Whether this process has its own network namespace."""
    try:
        with socket.socket() as control:
            answer = fcntl.ioctl(control, SIOCGIFADDR, struct.pack("16s24x", ALIAS))
    except OSError:
        return False
    return socket.inet_ntoa(answer[20:24]) == OTHER_ADDRESS


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    enter()
    # Python ignores these signals, and the command would inherit that.
    for ignored in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
