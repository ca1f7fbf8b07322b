"""The console in a real browser, on a real cluster: Debian's chromium, driven by Playwright.

    python3 tests/gateway/console_test.py PROGRAM [Files | Users | Cluster | Administration ...]

Playwright comes from PyPI, into build/browser.
"""

import sys
import unittest

import network
from browser_tools import go_on_with_browser

go_on_with_browser()

import console_browser  # noqa: E402
from admin.browser import Administration  # noqa: E402, F401
from admin.snapshots_browser import Snapshots  # noqa: E402, F401
from console_cluster import Cluster  # noqa: E402, F401
from console_files import Files  # noqa: E402, F401
from console_mounts import Mounts  # noqa: E402, F401
from console_users import Users  # noqa: E402, F401
from sso import provider  # noqa: E402
from sso.browser import SingleSignOn  # noqa: E402, F401

if __name__ == "__main__":
    provider.install()
    network.enter()
    console_browser.ConsoleCase.program = sys.argv.pop(1)
    unittest.main()
