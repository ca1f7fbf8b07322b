"""Playwright for the tests that drive a browser. It comes from PyPI."""

import os
import pathlib
import subprocess
import sys

WANTED = pathlib.Path(__file__).with_name("browser.txt")


def go_on_with_browser(tools: pathlib.Path) -> None:
    """Runs this program again in an environment at that place, unless it runs there already."""
    if pathlib.Path(sys.prefix) == tools:
        return
    done = tools / "requirements.txt"
    if not done.is_file() or done.read_bytes() != WANTED.read_bytes():
        subprocess.run([sys.executable, "-m", "venv", "--clear", tools], check=True)
        subprocess.run([tools / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                        "-r", WANTED], check=True)
        done.write_bytes(WANTED.read_bytes())
    python = str(tools / "bin/python")
    os.execv(python, [python, *sys.argv])
