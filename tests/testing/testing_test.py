"""tools/test and .ci/run: which tests a change picks, how results and skips are counted, and the
network that a test gets. The scripts run on a small project whose tests do as they are told.

    python3 tests/testing/testing_test.py
"""

import os
import pathlib
import re
import runpy
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]

PRESETS = """{"version": 6,
"configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build/release"}],
"buildPresets": [{"name": "release", "configurePreset": "release"}]}"""
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small NONE)
enable_testing()
foreach(target dogfs dogfs-sim dogfs-bench dogfs_example_blocking dogfs_capability_probe libdogfs
               process_test unit_test long_test)
  add_custom_target(${target})
endforeach()
function(add name label)
  add_test(NAME ${name} COMMAND python3 tools/testing/timed.py ${name} ${ARGN}
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "${label}")
endfunction()
add(unit_test unit true)
add(unit_test.slow "unit;slow" test ! -e slow-broken)
add(long_test "unit;long" true)
add(long_test.rest "unit;long" test ! -e broken)
add(process_test.staging "" sh -c "printf '\\\\33\\\\377' && test ! -e broken")
add(some_test kills python3 cases.py -v)
add(none_test "" python3 cases.py -v -k absent)
add(console_test outside false)
"""
CASES = """
import unittest
class Cases(unittest.TestCase):
    def test_present(self): pass
    def test_absent(self): self.skipTest("there's no such thing here")
unittest.main()
"""
# Starts a server that leaves its parent and works for 0.6 s. With `lasts` it outlives the test.
SERVER = """#!/usr/bin/env python3
import os, sys, time
done, working = os.pipe()
if os.fork() == 0:
    os.setsid()
    if os.fork() == 0:
        while time.process_time() < 0.6: pass
        os.close(working)
        if "lasts" in sys.argv: sys.stdin.read()
    os._exit(0)
os.close(working)
os.read(done, 1)
"""
# tools/install_packages for a user who may not install.
DENIED = """#!/bin/sh
case "$*" in --missing) echo iproute2 ;; "--build --check") ;; *) exit 3 ;; esac
"""


class Changed(unittest.TestCase):
    def distances(self, *files):
        tests_of = runpy.run_path(str(SOURCE / "tools/testing/changed_tests.py"))["tests_of"]
        return tests_of(list(files), (SOURCE / "CMakeLists.txt").read_text())

    def picked(self, *files):
        return list(self.distances(*files))

    def near(self, *files):
        return [name for name, distance in self.distances(*files).items()
                if distance == "near" and name != "catalogue"]

    def test_each_file_has_one_nearest_test(self):
        self.assertEqual(self.near("core/namespace/rules/invariants.cc"), ["namespace_test"])
        self.assertEqual(self.near("core/namespace/store/tables.h", "core/ec/codec.cc"),
                         ["ec_test", "namespace_test"])
        self.assertEqual(self.near("core/proto/wire.proto"), ["proto_test"])
        self.assertEqual(self.near("nodes/client/client.cc"), ["nodes_test"])
        self.assertEqual(self.near("scenarios/quickstart.json"), ["sim_test"])
        self.assertEqual(self.near("tests/kill/kill_test.cc"), ["kill_test"])
        self.assertEqual(self.near("tools/manual/tasks/s3.md"), [])

    def test_a_library_picks_what_links_it_and_its_own_test_first(self):
        picked = self.picked("core/raft/log.cc")
        self.assertEqual(picked[0], "raft_test")
        self.assertLessEqual({"sim_test", "programs"}, set(picked))
        self.assertNotIn("ec_test", picked)

    def test_a_test_picks_itself(self):
        self.assertEqual(self.picked("tests/core/ec/codec_test.cc"), ["ec_test", "lint"])
        self.assertEqual(self.picked("tests/process/tree_test.cc"),
                         ["process_test", "programs", "lint"])

    def test_no_changed_file_goes_unchecked(self):
        self.assertEqual(self.distances("tools/mount/worker.cc")["dogfs"], "built")
        self.assertEqual(self.distances("tests/gateway/console_test.py")["console_test"], "outside")
        for file in ("core/raft/log.cc", "sim/mutants/raft.toml"):
            self.assertEqual(self.distances(file)["catalogue"], "near")
        self.assertIn("sim_test", self.picked("tools/manual/reference/scenarios.md"))

    def test_files_that_are_no_sources(self):
        self.assertEqual(self.picked(), [])
        self.assertEqual(self.picked("tools/manual/tasks/s3.md"), ["programs", "lint"])
        self.assertIn("rpc_test", self.picked("core/proto/wire.proto"))
        self.assertIn("sim_test", self.picked("scenarios/schema.json"))
        self.assertIn("base_test", self.picked("tools/cmake/targets.cmake"))


class Counts(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dogfs ")))
        for name in ("tools/test", "tools/build", "tools/testing/results.py",
                     "tools/testing/scenarios.py", "tools/testing/timed.py",
                     "tools/testing/shares.txt", ".ci/run"):
            (self.place / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(SOURCE / name, self.place / name)
        for name, text in (("CMakePresets.json", PRESETS), ("CMakeLists.txt", PROJECT),
                           ("cases.py", CASES), ("tools/install_packages", DENIED)):
            self.write(name, text)

    def write(self, name, text):
        (self.place / name).write_text(text)
        os.chmod(self.place / name, 0o755)

    def check(self, command, code, last_line):
        done = subprocess.run(command, shell=True, cwd=self.place, capture_output=True, text=True,
                              errors="replace", check=False)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (code, last_line),
                         done.stdout + done.stderr)
        return done.stdout

    def test_skips_are_named_and_are_no_passes(self):
        said = self.check("tools/test --part packages --part release --part programs", 0,
                          "4 passed, 0 failed, 3 skipped")
        self.assertIn("skipped none_test: test_absent: there's no such thing here\n", said)
        self.assertIn("skipped process_test.staging: the package iproute2 is not installed\n", said)

    def test_a_failure_counts_and_the_rest_runs(self):
        self.write("broken", "")
        self.check("tools/test --part release", 0, "3 passed, 0 failed, 1 skipped")
        said = self.check("tools/test --part release --part programs", 1,
                          "3 passed, 1 failed, 2 skipped")
        self.assertEqual(said.splitlines()[-2], "failed in programs: process_test.staging")
        self.assertRegex((self.place / "build/test/times.txt").read_text(),
                         r"(?s)\nprograms +FAILED +\d+:\d\d +\d+:\d\d .* s  some_test ")
        self.check("tools/test --quick", 0, "2 passed, 0 failed")

    def test_a_quick_verdict_comes_from_the_nearest_test_without_its_slow_cases(self):
        self.write("tools/testing/changed_tests.py", 'print("unit_test near\\nlong_test far")')
        self.check("tools/test --changed", 0, "4 passed, 0 failed")
        self.write("slow-broken", "")
        said = self.check("tools/test --changed --quick", 0, "1 passed, 0 failed, 1 skipped")
        self.assertRegex(said, r"(?s)\n== unit_test passed, .*\nskipped by --quick: .*long_test\n")
        said = self.check("tools/test --changed", 1, "1 passed, 1 failed")
        self.assertIn("\n== unit_test FAILED, ", said)

    def test_a_changed_program_is_built_and_a_changed_outside_test_runs(self):
        self.write("tools/testing/changed_tests.py", 'print("no-such-target built")')
        self.check("tools/test --changed --quick", 1, "0 passed, 1 failed")
        self.write("CMakeLists.txt", PROJECT + "add_custom_target(dogfs_manual)\n"
                   "add_custom_target(libdogfs-sim)\nadd_custom_target(dogfs-csi)\n")
        self.write("tools/testing/changed_tests.py", 'print("console_test outside")')
        self.assertIn("failed in changed: console_test",
                      self.check("tools/test --changed", 1, "0 passed, 1 failed"))

    def test_both_halves_of_a_long_test_run_in_the_second_tier(self):
        self.write("broken", "")
        said = self.check("tools/test --part long", 1, "1 passed, 1 failed")
        self.assertIn("failed in long: long_test.rest\n", said)
        usage = subprocess.check_output([self.place / "tools/test", "--help"], text=True)
        self.assertRegex(usage, r"parts of the second tier:.* long\b")

    def test_a_share_skips_only_the_tests_and_parts_of_other_shares(self):
        self.write("broken", "")
        self.write("tools/testing/shares.txt", "# 3 none_test\n1 process_test.staging\n\n2 long\n")
        command = "tools/test --part long --part programs --share "
        said = self.check(command + "1", 1, "0 passed, 1 failed, 2 skipped")
        self.assertIn("skipped long: it is in share 2\n", said)
        self.assertIn("failed in programs: process_test.staging\n", said)
        said = self.check(command + "2", 1, "1 passed, 1 failed, 2 skipped")
        self.assertIn("skipped process_test.staging: it is in share 1\n", said)
        self.assertIn("failed in long: long_test.rest\n", said)
        for wrong in ("3", "", "'#'"):
            said = self.check(f"{command}{wrong} 2>&1; echo $?", 0, "2")
            self.assertIn("--share needs the number of a share", said)

    def test_the_commit_selects_the_share_of_ci(self):
        self.write("tools/test", '#!/bin/sh\necho "options: $*."; echo "1 passed, 0 failed"\n')
        self.assertIn("options: --remaining.", self.check(".ci/run", 0, "2 passed, 0 failed"))
        (self.place / ".git").mkdir()
        self.write("git", '#!/bin/sh\necho "$COMMIT"\n')
        for commit, given, share in (("00000009", "", 1), ("0000000a", "", 2), ("fffffffe", "", 3),
                                     ("00000009", "3", 3)):
            said = self.check(f'COMMIT={commit}ff PATH="$PWD:$PATH" .ci/run {given}', 0,
                              "2 passed, 0 failed")
            self.assertIn(f"options: --remaining --share {share}.", said)

    def test_each_name_in_the_shares_is_one_test_or_part_of_the_second_tier(self):
        lines = (SOURCE / "tools/testing/shares.txt").read_text().splitlines()
        names = [name for line in lines if line[:1].isdigit() for name in line.split()[1:]]
        self.assertEqual(len(names), len(set(names)))
        usage = subprocess.check_output([self.place / "tools/test", "--help"], text=True)
        known = re.search(r"parts of the second tier:(.*)", usage)[1].split()
        known += re.findall(r"(?m)^dogfs_script_test\((\w+)(?!.*LABEL kills)",
                            (SOURCE / "CMakeLists.txt").read_text())
        known += [f"process_test.{file.name.removesuffix('_test.cc')}"
                  for file in (SOURCE / "tests/process").rglob("*_test.cc")]
        self.assertEqual(set(names) - set(known), set())

    def test_each_scenario_counts(self):
        for folder in ("scenarios/long", "scenarios/service", "build/release"):
            (self.place / folder).mkdir(parents=True)
        for name in ("good", "bad", "service/other", "long/slow", "schema"):
            self.write(f"scenarios/{name}.json", "")
        self.write("build/release/dogfs", '#!/bin/sh\ntest "$3" != scenarios/bad.json\n')
        said = self.check("tools/test --part scenarios", 1, "0 passed, 1 failed")
        self.assertIn(" s  scenarios/bad.json (scenarios)\n", said)
        self.check("tools/test --part other-scenarios", 0, "2 passed, 0 failed")
        self.assertIn("failed in scenarios: scenarios/bad.json\n", said)

    def test_a_part_and_its_tests_have_the_cpu_time_of_their_servers(self):
        self.write("cases.py", SERVER)
        self.check("tools/test --part release", 0, "3 passed, 0 failed")
        times = (self.place / "build/test/times.txt").read_text()
        self.assertRegex(times, r"\nrelease +ok +\d+:\d\d +(?!0:00)\d+:\d\d ")
        costs = {name: float(cpu) for cpu, name in re.findall(r"(\S+) s of CPU .* s  (\S+)", times)}
        self.assertEqual(sorted(costs), ["some_test", "unit_test", "unit_test.slow"])
        self.assertGreaterEqual(costs["some_test"], 0.6)

    def test_ci_prints_the_twenty_costliest_tests_of_both_tiers(self):
        self.write("tools/test", '#!/bin/sh\necho "1 passed, 0 failed"\n'
                   "seq -f '%g s of CPU in 1 s' $# 2 30 >build/test/times.txt\n")
        said = self.check(".ci/run", 0, "2 passed, 0 failed")
        self.assertEqual(re.findall(r"(\d+) s of CPU", said), [str(n) for n in range(30, 10, -1)])

    def test_ci_adds_both_tiers(self):
        tiers = '#!/bin/sh\nif [ -z "$1" ]; then echo "3 passed, 0 failed"; else {}; fi\n'
        self.write("tools/test", tiers.format('echo "4 passed, 0 failed, 1 skipped"'))
        self.check(".ci/run", 0, "7 passed, 0 failed, 1 skipped")
        self.write("tools/test", tiers.format("exit 9"))
        said = self.check(".ci/run", 1, "3 passed, 1 failed")
        self.assertEqual(said.splitlines()[-2],
                         "failed in the second tier: it broke off with exit code 9")


class Timed(unittest.TestCase):
    COMMAND = (sys.executable, SOURCE / "tools/testing/timed.py", "a name", sys.executable, "-c")

    def test_a_server_that_outlives_its_test_counts(self):
        with tempfile.NamedTemporaryFile("r") as record:
            with subprocess.Popen([*self.COMMAND, SERVER, "lasts"], stdin=subprocess.PIPE,
                                  env={**os.environ, "DOGFS_TIMES": record.name}) as test:
                self.assertEqual(test.wait(), 0)
            cpu, _, name = record.read().split(" ", 2)
        self.assertEqual(name, "a name\n")
        self.assertGreaterEqual(float(cpu), 0.6)

    def test_a_hang_up_reaches_the_test(self):
        hang_up = "import os, time; time.sleep(0.1); os.kill(os.getppid(), 1); time.sleep(600)"
        done = subprocess.run([*self.COMMAND, hang_up], capture_output=True, check=False)
        self.assertEqual(done.returncode, -signal.SIGHUP)

    def test_it_ends_as_the_test_does(self):
        self.assertEqual(subprocess.call([*self.COMMAND, "exit(7)"]), 7)
        for ending in (signal.SIGTERM, signal.SIGKILL):
            kill = f"import os; os.kill(os.getpid(), {ending.value})"
            self.assertEqual(subprocess.call([*self.COMMAND, kill]), -ending)


class OwnNetwork(unittest.TestCase):
    def test_a_port_that_is_taken_outside_is_free_inside(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            inside = (f"import os, socket; server = socket.create_server({taken.getsockname()}); "
                      "socket.create_connection(server.getsockname()); "
                      "print(os.geteuid()); exit(7)")
            done = subprocess.run(
                [sys.executable, SOURCE / "tools/testing/own_network.py", sys.executable, "-c",
                 inside], capture_output=True, text=True, check=False)
        if "no namespace is allowed" in done.stderr:
            self.skipTest("this user may not make a network namespace")
        self.assertEqual((done.returncode, done.stdout), (7, f"{os.geteuid()}\n"), done.stderr)


if __name__ == "__main__":
    unittest.main()
