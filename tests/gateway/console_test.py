"""The console in a real browser, on a real cluster: Debian's chromium, driven by Playwright.

    python3 tests/gateway/console_test.py PROGRAM [Files | Users | Cluster | SingleSignOn ...]

Playwright comes from PyPI, into build/browser.
"""

import os
import pathlib
import subprocess
import sys
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
TOOLS = SOURCE / "build/browser"
WANTED = pathlib.Path(__file__).with_name("browser.txt")


def go_on_with_tools() -> None:
    """Runs this file again in an environment that has Playwright."""
    done = TOOLS / "requirements.txt"
    if not done.is_file() or done.read_bytes() != WANTED.read_bytes():
        subprocess.run([sys.executable, "-m", "venv", "--clear", TOOLS], check=True)
        subprocess.run([TOOLS / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                        "-r", WANTED], check=True)
        done.write_bytes(WANTED.read_bytes())
    python = str(TOOLS / "bin/python")
    os.execv(python, [python, *sys.argv])


if pathlib.Path(sys.prefix) != TOOLS:
    go_on_with_tools()

import console_browser  # noqa: E402
from console_cluster import Cluster  # noqa: E402, F401
from console_files import Files  # noqa: E402, F401
from console_users import Users  # noqa: E402, F401
from sso.browser import SingleSignOn  # noqa: E402, F401

if __name__ == "__main__":
    console_browser.ConsoleCase.program = sys.argv.pop(1)
    unittest.main()
