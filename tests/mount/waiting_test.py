"""Programs on real mounts while the whole cluster is down.

    python3 tests/mount/waiting_test.py PROGRAM [-k NAME]

OUTAGE sets the seconds without a cluster; the default is 6, which is three times the timeout.
The programs are processes of their own: a child of this process would wait to close its files.
"""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest

from mounted import PATIENCE, MountCase, eventually

OUTAGE = float(os.environ.get("OUTAGE", "6"))
# Logs until its input ends, and prints how many lines. It handles a timer's signals meanwhile.
LOGGER = """
import ctypes, os, select, signal, sys
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.3, 0.3)
log, lines = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT | os.O_APPEND), 0
while not select.select([0], [], [], 0.05)[0]:
    os.write(log, b"%0199d\\n" % lines)
    lines += 1
    assert "synced" not in sys.argv[1] or ctypes.CDLL(None).fsync(log) == 0
print(lines)
"""
# Each step builds a library from the library of the step before.
BUILD = """
cd "$1"; : >lib0.a
for step in {1..12}; do
  mkdir "step$step"; seq "$((step * 3000))" >"step$step/source"
  gzip -c "step$step/source" >"step$step/object"
  cat "lib$((step - 1)).a" "step$step/object" >new; mv new "lib$step.a"; rm -r "step$step"
  [ "$step" != 8 ] || read -r
  sleep 0.1
done
"""
# Prepares, and makes one call when it is told to.
WAITER = """
import fcntl, os, resource, signal, sys
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
signal.signal(signal.SIGUSR1, lambda *_: None)
path = sys.argv[1]
file = os.open(path + "/file", os.O_RDWR)
print(flush=True); input(); print(flush=True)
exec(sys.argv[2])
"""
FATAL_SIGNALS = signal.SIGKILL, signal.SIGKILL, signal.SIGTERM, signal.SIGABRT
CALLS = ("os.stat(path + '/missing')", "os.mkdir(path + '/new')", "os.listdir(path)",
         "os.read(file, 10)", "os.ftruncate(file, 1)", "fcntl.flock(file, fcntl.LOCK_EX)",
         "os.open(f'/proc/self/fd/{file}', os.O_RDONLY)",
         "os.write(file, b'kept'); os.fsync(file)", "os.write(file, b'kept'); os.close(file)",
         "os.write(file, b'kept'); os._exit(0)")


class Waiting(MountCase):
    def start(self, *words):
        process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        for step in (process.stdin.close, process.stdout.close, process.kill):
            self.addCleanup(step)
        return process

    @contextlib.contextmanager
    def outage(self):
        self.cluster.dogfs("cluster", "down", "--dir", self.cluster.directory)
        try:
            yield
        finally:
            self.cluster.dogfs("cluster", "up", "--dir", self.cluster.directory)
            self.cluster.dogfs("status", "--wait", "healthy")

    def test_a_build_and_loggers_outlast_an_outage(self):
        hard, soft = self.own_mount("--hard", "--timeout", "2s"), self.own_mount("--timeout", "2s")
        loggers = {name: self.start(sys.executable, "-c", LOGGER, mount.directory / name)
                   for name, mount in (("log", hard), ("synced-log", hard), ("soft-log", soft))}
        eventually(lambda: set(loggers) <= set(os.listdir(self.a)), "the logs")
        build = self.start("bash", "-euc", BUILD, "build", hard.directory)
        eventually((self.a / "lib2.a").exists, "the first steps of the build")
        with self.outage():
            print(file=build.stdin, flush=True)
            time.sleep(OUTAGE)
            self.assertEqual([one.poll() for one in (build, *loggers.values())], [None] * 4)
        self.assertEqual(build.wait(PATIENCE), 0)
        self.assertEqual(subprocess.check_output(["zcat", self.a / "lib12.a"]).split(),
                         [b"%d" % (n + 1) for step in range(13) for n in range(step * 3000)])
        logged = {name: int(one.communicate(timeout=PATIENCE)[0]) for name, one in loggers.items()}
        eventually(lambda: hard.metric("dirty_bytes") + soft.metric("dirty_bytes") == 0, "commits")
        for name, lines in logged.items():
            self.assertEqual(list(map(int, (self.a / name).read_text().split())), [*range(lines)])
        self.assertEqual([mount.metric("failed_commits_total") for mount in (hard, soft)], [0, 0])

    def test_a_killed_program_ends_whatever_it_waits_for(self):
        # A lease would answer some of the calls without a wait.
        mounts = [self.own_mount("--no-leases", how) for how in ("--hard", "--timeout=1h")]
        waiters = []
        for mount in mounts:
            for call in CALLS:
                name = str(len(waiters))
                (self.a / name).mkdir()
                (self.a / name / "file").write_bytes(bytes(9000))
                waiter = self.start(sys.executable, "-c", WAITER, mount.directory / name, call)
                waiter.stdout.readline()
                waiters.append((waiter, self.a / name / "file", call))
        with self.outage():
            for waiter, _, _ in waiters:
                print(file=waiter.stdin, flush=True)
                waiter.stdout.readline()
                sleeps_in = pathlib.Path(f"/proc/{waiter.pid}/status")
                eventually(lambda status=sleeps_in: "running" not in status.read_text(), "a wait")
                waiter.send_signal(signal.SIGUSR1)  # the kernel reports only the first signal
            time.sleep(1.5)
            for number, (waiter, _, call) in enumerate(waiters):
                self.assertTrue(waiter.poll() is None or "_exit" in call, call)
                waiter.send_signal(FATAL_SIGNALS[number % len(FATAL_SIGNALS)])
            for waiter, _, _ in waiters:
                waiter.wait(PATIENCE)
        eventually(lambda: sum(mount.metric(name) for mount in mounts
                               for name in ("open_files", "dirty_bytes")) == 0, "the releases")
        for _, file, call in waiters:
            subprocess.run(["flock", "-w", str(PATIENCE), file, "true"], check=True)
            self.assertEqual(file.read_bytes().startswith(b"kept"), "kept" in call, call)
        self.assertEqual([mount.metric("restarts_total") for mount in mounts], [0, 0])


if __name__ == "__main__":
    unittest.main()
