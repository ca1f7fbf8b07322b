"""Playwright for the tests that drive a browser. It comes from PyPI."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import sys

WANTED = pathlib.Path(__file__).with_name("browser.txt")
INSTALLED = pathlib.Path(__file__).resolve().parents[2] / "build/browser"
CHROMIUM = shutil.which("chromium-headless-shell")


def install() -> None:
    """Tests that run at the same time take turns."""
    INSTALLED.parent.mkdir(exist_ok=True)
    done = INSTALLED / "requirements.txt"
    with INSTALLED.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if done.is_file() and done.read_bytes() == WANTED.read_bytes():
            return
        subprocess.run([sys.executable, "-m", "venv", "--clear", INSTALLED], check=True)
        subprocess.run([INSTALLED / "bin/pip", "install", "--quiet", "--disable-pip-version-check",
                        "--no-compile", "-r", WANTED], check=True)
        done.write_bytes(WANTED.read_bytes())


def go_on_with_browser() -> None:
    """Runs this program again in the environment with Playwright, unless it runs there already."""
    if pathlib.Path(sys.prefix) == INSTALLED:
        return
    install()
    python = str(INSTALLED / "bin/python")
    os.execv(python, [python, *sys.argv])
