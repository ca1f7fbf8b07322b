"""The console's page of mounts and locks, with a real mount."""

import fcntl
import os
import subprocess
import unittest

from console_browser import PHONE, ConsoleCase
from playwright.sync_api import expect


@unittest.skipUnless(os.geteuid() == 0 and os.access("/dev/fuse", os.W_OK),
                     "mounts need root and /dev/fuse")
class Mounts(ConsoleCase):
    def test_a_lock_holder_is_shown_and_evicted(self) -> None:
        self.visit("mounts")
        expect(self.page.get_by_text("No machine has mounted")).to_be_visible()
        point = self.local / "dogs"
        point.mkdir()
        self.gateway.run("mount", str(point), "--log", str(self.local / "log"))
        self.addCleanup(subprocess.run, [self.program, "unmount", "--force", point], check=True)
        self.store("/jobs/<b>nightly.lock")
        holder = self.enterContext(open(point / "jobs/<b>nightly.lock"))
        fcntl.flock(holder, fcntl.LOCK_EX)
        mounts, locks = (self.page.get_by_role("table", name=name) for name in ("Mounts", "Locks"))
        expect(mounts).to_contain_text(str(point))
        expect(locks).to_contain_text("/jobs/<b>nightly.lock")
        expect(locks).to_contain_text(str(os.getpid()))
        self.page.set_viewport_size(PHONE)
        self.assertEqual(self.page.evaluate("document.body.scrollWidth"), PHONE["width"])
        number = self.gateway.ask("GET", "/mounts").json["mounts"][0]["mount"]
        self.press(f"Evict mount {number}")
        self.assertEqual(self.confirm("Evict", "evict"), f"dogfs admin evict {number}")
        expect(mounts).to_contain_text("evicted")
        expect(self.page.get_by_text("No file is locked.")).to_be_visible()
