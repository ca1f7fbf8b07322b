"""Every command of README.md and of the pages in tools/manual, taken from their text.

    python3 tests/process/manual_test.py PROGRAM [PAGE ...]

What a fenced block holds is named behind its fence:

    console   is run as printed, in a shell of its page: `$ ` begins a command, `hosta$ ` that of a
              server on another machine, which goes on until the page ends. It succeeds, unless its
              comment says `exit code 6`. The lines below are what it prints; `...` stands for what
              differs each time. A command that only looks is run again until it prints that.
              So is a `dogfs admin` that meets an election or a stalled metadata server.
              A command with `<<'END'` goes on to the line `END`.
              A block with the comment `needs FUSE` is left out where the user cannot mount.
    sh        takes long, or needs a machine of its own: its words and options are looked up.

In the page's shell other machines are addresses of loopback, and directories such as /tmp/dogs lie
in a temporary one. Commands in running text, of every README, are looked up, too.
"""

import fnmatch
import glob
import os
import pathlib
import re
import runpy
import select
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from dataclasses import dataclass, field

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "security"))
import transient  # noqa: E402
from patience import PATIENCE  # noqa: E402

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
PAGES = [SOURCE / "README.md", SOURCE / "tools/bench/measuring.md",
         SOURCE / "tools/campaign/README.md", *sorted((SOURCE / "tools/manual").rglob("*.md"))]

# Blocks without commands.
SHOWN = {"text", "c", "cpp", "python", "cmake", "json", "ini", "nginx"}
# Programs that pages may name though the first tier of tests does not install them.
NOT_INSTALLED = {"aws", "s3cmd", "s3fs", "restic", "promtool", "rsync", "ssh", "scp", "sudo",
                 "docker", "podman", "helm", "kubectl", "pip"}
CAN_MOUNT = os.geteuid() == 0 and os.access("/dev/fuse", os.R_OK | os.W_OK)
HOSTS = ("hosta", "hostb", "hostc", "hostd")
DIRECTORIES = ("/tmp/dogs", "/var/lib/dogfs")
LOOKS = re.compile(
    r"dogfs (admin (group|groups(?! [a-z])|disks|ok-to-stop)|cluster status|df|stat|ls|logs|why"
    r"|trash list)\b")
UNAVAILABLE = 6  # the exit code


@dataclass
class Command:
    line: int
    text: str
    host: str = ""
    prints: list[str] = field(default_factory=list)

    @property
    def exit_code(self) -> int:
        said = re.search(r"# .*\bexit code (\d+)", self.text)
        return int(said.group(1)) if said else 0


@dataclass
class Block:
    line: int
    kind: str
    lines: list[str]

    def commands(self) -> Iterator[Command]:
        command = None
        for number, line in enumerate(self.lines, self.line + 1):
            prompt = re.match(r"(\w*)\$ (.*)", line)
            if prompt:
                if command:
                    yield command
                command = Command(number, prompt.group(2), prompt.group(1))
            elif command and command.text.endswith("\\"):
                command.text = command.text[:-1] + line.lstrip()
            elif command and "<<'END'" in command.text and not command.text.endswith("\nEND"):
                command.text += "\n" + line
            elif command:
                command.prints.append(line)
            else:
                raise AssertionError(f"line {number}: a console block begins with `$ `")
        if command:
            yield command


def blocks_of(page: pathlib.Path) -> Iterator[Block]:
    block = None
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if block is None and line.startswith("```"):
            block = Block(number, line[3:].strip(), [])
        elif block and line == "```":
            yield block
            block = None
        elif block:
            block.lines.append(line)


def running_text(page: pathlib.Path) -> str:
    """The page without its fenced blocks, line numbers kept."""
    return re.sub(r"(?ms)^```.*?^```$", lambda block: "\n" * block.group().count("\n"),
                  page.read_text())


# --- Commands that are run ---


class Shell:
    """A bash that keeps what is exported, and the servers that were started in it."""

    def __init__(self, place: pathlib.Path, environment: dict[str, str]) -> None:
        self.output = place / "output"
        self.servers: dict[tuple[str, str], int] = {}
        self.codes, theirs = os.pipe()
        self.bash = subprocess.Popen(
            ["bash"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True,
            env=environment, cwd=place / "work", pass_fds=[theirs])
        self.status = theirs
        os.close(theirs)

    def tell(self, text: str) -> None:
        assert self.bash.stdin
        self.bash.stdin.write(text + "\n")
        self.bash.stdin.flush()

    def ask(self, text: str) -> str:
        """Runs a command line in the shell, and returns the output of its last command."""
        self.tell(f"{text} >&{self.status}")
        if not select.select([self.codes], [], [], PATIENCE)[0]:
            self.bash.kill()
            raise AssertionError(f"{text}: does not end within {PATIENCE} s")
        return os.read(self.codes, 100).decode()

    def serve(self, command: str, log: pathlib.Path) -> None:
        """Returns when the server listens. One that was at the same address is killed first."""
        address = re.findall(r"--listen (\S+):(\d+)", command)[0]
        if address in self.servers:
            former = self.servers[address]
            self.ask(f"kill -9 {former}; wait {former} 2>/dev/null; echo")
        self.servers[address] = int(self.ask(f"{command} >>{log} 2>&1 </dev/null & echo $!"))
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            with socket.socket() as client:
                if client.connect_ex((address[0], int(address[1]))) == 0:
                    return
            time.sleep(0.05)
        raise AssertionError(f"does not listen:\n{log.read_text()}")

    def run(self, command: str) -> tuple[int, str]:
        code = self.ask(f"{{ {command}\n}} >{self.output} 2>&1 </dev/null; echo $?")
        return int(code), self.output.read_text(errors="replace")

    def close(self) -> None:
        if self.bash.poll() is None:
            self.tell("kill $(jobs -p) 2>/dev/null; wait; exit")
        assert self.bash.stdin
        self.bash.stdin.close()
        self.bash.wait(PATIENCE)
        os.close(self.codes)


def fits(lines: list[str], prints: list[str]) -> bool:
    """Whether lines are as printed in a page, however their columns are spaced."""
    lines = [" ".join(line.split()) for line in lines if line.strip()]
    reached = {0}  # the possible numbers of lines consumed so far
    for line in filter(None, (" ".join(line.split()) for line in prints)):
        if line == "...":
            reached = set(range(min(reached, default=len(lines) + 1), len(lines) + 1))
        else:
            pattern = glob.escape(line).replace("...", "*")
            reached = {i + 1 for i in reached
                       if i < len(lines) and fnmatch.fnmatchcase(lines[i], pattern)}
    return len(lines) in reached


class Page:
    """A directory that looks like a checkout with a build, and a shell in it."""

    def __init__(self, place: pathlib.Path) -> None:
        self.place = place
        for name in ("work/build", "home", "tmp"):
            (place / name).mkdir(parents=True)
        work = place / "work"
        (work / "build/release").symlink_to(PROGRAM.parent)
        (work / "scenarios").symlink_to(SOURCE / "scenarios")
        own = os.getpid()
        network = f"127.{1 + own // 250 % 250}.{own % 250}."
        self.meant = {host: f"{network}{i}" for i, host in enumerate(HOSTS, 1)}
        self.meant |= {name: str(place / "tmp") + name for name in DIRECTORIES}
        environment = {k: v for k, v in os.environ.items() if not k.startswith("DOGFS_")}
        self.shell = Shell(place, environment | {
            "HOME": str(place / "home"), "TMPDIR": str(place / "tmp"),
            "XDG_STATE_HOME": str(place / "home/state"),
            "XDG_CONFIG_HOME": str(place / "home/config"),
            "PATH": f"{work}/build/release:{os.environ['PATH']}"})

    def put_in(self, text: str) -> str:
        for name, meant in self.meant.items():
            text = re.sub(rf"(?<![\w/.]){name}\b", meant, text)
        return text

    def take_out(self, text: str) -> str:
        for name, meant in self.meant.items():
            text = text.replace(meant, name)
        return text

    def run(self, command: Command) -> None:
        text = self.put_in(command.text)
        if command.host:
            self.shell.serve(text, self.place / "servers.log")
            return
        end = time.monotonic() + PATIENCE
        while True:
            code, output = self.shell.run(text)
            lines = self.take_out(output).splitlines()
            # The output decides, since a pipe hides the exit code.
            refused = ("dogfs admin" in text and command.exit_code != UNAVAILABLE
                       and transient.is_refusal(output))
            as_printed = not command.prints or fits(lines, command.prints)
            if code == command.exit_code and as_printed and not refused:
                return
            if not (refused or LOOKS.search(text)) or time.monotonic() >= end:
                said = "\n".join(lines)
                raise AssertionError(f"{command.text}\nexit code {code}, and it prints:\n{said}")
            time.sleep(0.3)

    def close(self) -> None:
        self.shell.close()
        for point in filter(os.path.ismount, (self.place / "work").iterdir()):
            subprocess.run([PROGRAM, "unmount", "--force", point], check=False)
        for shape in self.place.glob("tmp/**/cluster.json"):
            subprocess.run([PROGRAM, "cluster", "down", "--dir", shape.parent],
                           capture_output=True, check=True)


# --- Commands that are looked up ---


class Vocabulary:
    """Commands and options of dogfs, options of scripts, presets, services."""

    def __init__(self) -> None:
        self.helps: dict[tuple[str, ...], str] = {}
        presets = (SOURCE / "CMakePresets.json").read_text()
        self.presets = set(re.findall(r'"name": "(\w+)"', presets))

    def help(self, *commands: str) -> str:
        if commands not in self.helps:
            done = subprocess.run([PROGRAM, *commands, "--help"], text=True, capture_output=True,
                                  check=True, timeout=PATIENCE)
            self.helps[commands] = done.stdout
        return self.helps[commands]

    def commands(self, *above: str) -> set[str]:
        _, _, below = self.help(*above).partition("\nSubcommands:\n")
        return set(re.findall(r"(?m)^  ([a-z0-9-]+)  ", below))

    def options(self, *commands: str) -> set[str]:
        listed = re.findall(r"(?m)^  (-[\w,-]+)", self.help(*commands))
        return {name for names in listed for name in names.split(",")}

    def check_dogfs(self, words: list[str]) -> None:
        commands: tuple[str, ...] = ()
        if "COMMAND" in words:  # a placeholder for any command
            return
        for number, word in enumerate(words):
            below = self.commands(*commands)
            if word in below:
                commands += (word,)
            elif word == "--" and commands == ("bench", "compare"):
                self.check_dogfs(["bench", *words[number + 1:]])
                return
            elif word.startswith("-"):
                self.check_option(word, self.options(*commands), f"dogfs {' '.join(commands)}")
            elif commands == ("backup",) and word.startswith("/"):  # a path, not a subcommand
                continue
            elif below and number == len(commands) and commands not in {("trash",), ("chunk",)}:
                raise AssertionError(f"there is no command `dogfs {' '.join([*commands, word])}`")

    @staticmethod
    def check_option(word: str, options: set[str], of: str) -> None:
        name = word.partition("=")[0]
        letters = {f"-{letter}" for letter in word[1:]}
        if name not in options and f"-{name}" not in options and not letters <= options:
            raise AssertionError(f"{of} has no option {word}")

    def check_script(self, script: str, words: list[str]) -> None:
        text = (SOURCE / script).read_text()
        for word in words:
            if word.startswith("--") and word.partition("=")[0] not in text:
                raise AssertionError(f"{script} has no option {word}")

    def check_preset(self, name: str) -> None:
        if name not in self.presets:
            raise AssertionError(f"there is no preset {name}")

    def check_service(self, words: list[str]) -> None:
        named = [word for word in words if word.startswith("dogfs")]
        if not named:
            raise AssertionError("it names no service of DogFS")
        for name in named:
            unit = "".join(name.partition("@")[:2])  # an instance maps to its template
            unit += "" if unit.endswith(".timer") else ".service"
            if not (SOURCE / "tools/package" / unit).is_file():
                raise AssertionError(f"there is no service {name}")

    def check(self, text: str) -> None:
        """Checks the commands and options of one command line, part by part."""
        for part in re.split(r"\s(?:\||&&)\s", text):
            words = shlex.split(part, comments=True)
            while words and re.match(r"[A-Z_]+=|export$", words[0]):
                words.pop(0)
            if not words:
                continue
            program, *rest = words
            if program.split("/")[-1] == "dogfs":
                self.check_dogfs(rest)
            elif program in ("cmake", "ctest"):
                for option, name in zip(rest, rest[1:], strict=False):
                    if option == "--preset":
                        self.check_preset(name)
            elif program in ("systemctl", "journalctl"):
                self.check_service(rest)
            elif program == "python3":
                self.check_script(rest[0], rest[1:])
            elif (SOURCE / program).is_file():
                self.check_script(program, rest)
                if program == "tools/build":
                    self.check_preset(rest[0])
            elif program not in NOT_INSTALLED and not shutil.which(program):
                raise AssertionError(f"there is no program {program}")


# --- The tests ---


class Manual(unittest.TestCase):
    def test_outputs_are_compared_by_lines_and_columns(self) -> None:
        self.assertTrue(fits(["a", "", "NAME   ROLE", "x 1  leader"],
                             ["...", "NAME ROLE", "x ... leader"]))
        self.assertFalse(fits(["NAME ROLE", "x 1 follower"], ["NAME ROLE", "x ... leader"]))
        self.assertFalse(fits(["x", "y", "z"], ["x", "...", "y"]))

    def test_commands_run_as_printed(self) -> None:
        for page in PAGES:
            commands = [command for block in blocks_of(page) if block.kind == "console"
                        and (CAN_MOUNT or "# needs FUSE" not in block.lines[0])
                        for command in block.commands()]
            with self.subTest(page=page.name), tempfile.TemporaryDirectory(
                    prefix="dogfs-manual.", ignore_cleanup_errors=False) as place:
                self.run_page(page, commands, Page(pathlib.Path(place)))

    def run_page(self, page: pathlib.Path, commands: list[Command], opened: Page) -> None:
        began = time.monotonic()
        wrong = ""
        try:
            for command in commands:
                opened.run(command)
        except AssertionError as failed:
            wrong = f"{page.name}:{command.line}: {failed}"
        finally:
            opened.close()
        if wrong:
            self.fail(wrong)
        seconds = time.monotonic() - began
        print(f"{page.name}: {len(commands)} commands, {seconds:.0f} s", flush=True)

    def test_commands_that_are_not_run_exist(self) -> None:
        words = Vocabulary()
        for page in PAGES:
            for block in blocks_of(page):
                self.assertIn(block.kind, SHOWN | {"console", "sh"}, f"{page.name}:{block.line}")
                if block.kind == "sh":
                    for number, line in enumerate(block.lines, block.line + 1):
                        self.look_up(words, line, f"{page.name}:{number}")

    def test_commands_in_running_text_exist(self) -> None:
        words = Vocabulary()
        found = 0
        for page in {*PAGES, *SOURCE.glob("[!b]*/**/README.md")}:
            text = running_text(page)
            for command in re.finditer(
                    r"(?m)`((?:dogfs|tools/\w+) [^`]+)`|^    (?:\$ )?(dogfs .+)", text):
                number = text.count("\n", 0, command.start()) + 1
                self.look_up(words, " ".join((command.group(1) or command.group(2)).split()),
                             f"{page.relative_to(SOURCE)}:{number}")
                found += 1
        self.assertGreater(found, 0)

    def test_links_lead_to_files_and_the_index_has_every_page(self) -> None:
        index = SOURCE / "tools/manual/README.md"
        manual = set(index.parent.rglob("*.md"))
        linked = {page: {(page.parent / target).resolve() for target in
                         re.findall(r"\]\((?!https?:)([^)#]+)", running_text(page))}
                  for page in {*manual, SOURCE / "README.md"}}
        self.assertEqual(manual - linked[index], {index})
        self.assertEqual([(page.name, target) for page, targets in linked.items()
                          for target in targets if not target.exists()], [])

    def test_the_gallery_names_every_incident_and_its_source(self) -> None:
        page = (SOURCE / "tools/manual/reference/incidents.md").read_text()
        files = {file.stem: file for file in SOURCE.glob("scenarios/incidents/*.json")}
        named = re.findall(r"`([a-z0-9-]+)`(?:<br>| has no source)", page)
        self.assertEqual(sorted(named), sorted(files))
        sources = [source for file in files.values()
                   for source in re.findall(r'"source": "([^"]+)"', file.read_text())]
        self.assertEqual([source for source in sources if source not in page], [])

    def test_the_property_of_the_readme_is_from_a_page_whose_python_is_run(self) -> None:
        block = next(block for block in blocks_of(SOURCE / "README.md") if block.kind == "python")
        self.assertIn("\n".join(block.lines),
                      (SOURCE / "tools/manual/tasks/testing.md").read_text())

    def test_the_picture_is_what_its_script_draws(self) -> None:
        script = SOURCE / "tools/manual/pictures/picture.py"
        drawn = subprocess.run([sys.executable, script], capture_output=True, check=True).stdout
        self.assertTrue(drawn == script.with_suffix(".svg").read_bytes(), f"run {script}")

    def test_the_diagrams_are_what_their_script_draws(self) -> None:
        script = SOURCE / "tools/manual/pictures/protocols.py"
        for path, drawn in runpy.run_path(str(script))["pictures"]().items():
            self.assertTrue(drawn == path.read_text(), f"run {script}")

    def look_up(self, words: Vocabulary, text: str, place: str) -> None:
        wrong = ""
        try:
            words.check(text)
        except (AssertionError, OSError, ValueError) as failed:
            wrong = str(failed)
        with self.subTest(place=place):
            if wrong:
                self.fail(f"{text}: {wrong}")


if __name__ == "__main__":
    if sys.argv[1:] and not sys.argv[1].startswith("-"):
        PAGES = [pathlib.Path(page).resolve() for page in sys.argv[1:]]
        del sys.argv[1:]
    unittest.main()
