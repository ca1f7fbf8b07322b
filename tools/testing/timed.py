"""Runs a test or a build, and records its CPU time with that of all processes that it started.

    python3 tools/testing/timed.py NAME COMMAND ...

The file that DOGFS_TIMES names gets the line "CPU_SECONDS SECONDS NAME". Servers leave their
parent, so this process adopts them: the kernel adds a process's time to the one that reaps it.
"""

import ctypes
import os
import resource
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
FORWARDED = (signal.SIGTERM, signal.SIGHUP)


def start(command: list[str]) -> int:
    # Python ignores these signals, and the command would inherit that.
    return os.posix_spawnp(command[0], command, os.environ,
                           setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))


def reap_until_end_of(child: int) -> int:
    while True:
        ended, status = os.wait()
        if ended == child:
            return os.waitstatus_to_exitcode(status)


def seconds_of_unreaped_descendants() -> float:
    """A test may end before the servers that it has killed."""
    children: dict[int, list[tuple[int, int]]] = {}
    for process in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{process}/stat", "rb") as stat:
                fields = stat.read().rpartition(b")")[2].split()
        except OSError:
            continue
        if fields:
            own = sum(map(int, fields[11:15]))  # utime, stime, cutime and cstime
            children.setdefault(int(fields[1]), []).append((int(process), own))
    found = children.pop(os.getpid(), [])
    for descendant, _ in found:
        found += children.pop(descendant, [])
    return sum(ticks for _, ticks in found) / os.sysconf("SC_CLK_TCK")


def end_as(code: int) -> None:
    """ctest names the signal that ended a test, so this process ends by the same signal."""
    if code < 0:
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        if -code != signal.SIGKILL:
            signal.signal(-code, signal.SIG_DFL)
        os.kill(os.getpid(), -code)
    sys.exit(code)


def main(name: str, *command: str) -> None:
    record = os.environ.pop("DOGFS_TIMES", None)
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # if it is ignored, the kernel keeps no status
    begin = time.monotonic()
    try:
        child = start(list(command))
    except OSError as error:
        sys.exit(f"{command[0]}: {error.strerror}")
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the terminal sends it to the command too
    for ending in FORWARDED:
        signal.signal(ending, lambda number, _: os.kill(child, number))
    code = reap_until_end_of(child)
    for ending in FORWARDED:
        signal.signal(ending, signal.SIG_IGN)
    if record:
        reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu = reaped.ru_utime + reaped.ru_stime + seconds_of_unreaped_descendants()
        with open(record, "a", encoding="utf-8") as lines:
            lines.write(f"{cpu:.1f} {time.monotonic() - begin:.1f} {name}\n")
    end_as(code)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
