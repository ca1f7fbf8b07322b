"""The console in a real browser, on a real cluster: Debian's chromium, driven by Playwright.

    python3 tests/gateway/console_test.py PROGRAM

Playwright comes from PyPI, into build/browser.
"""

import hashlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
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

from local_gateway import LocalGateway  # noqa: E402
from playwright.sync_api import Page, expect, sync_playwright  # noqa: E402

PROGRAM = sys.argv.pop(1)
MIB = 1 << 20
SAFE = "All data is at full redundancy."
expect.set_options(timeout=20_000)


class Console(unittest.TestCase):
    """The cases follow each other, as a person would."""

    gateway: LocalGateway
    page: Page
    complaints: list[str] = []
    strangers: list[str] = []

    @classmethod
    def setUpClass(cls) -> None:
        cls.gateway = cls.enterClassContext(LocalGateway(PROGRAM))
        cls.gateway.run("trash", "1d")
        playwright = cls.enterClassContext(sync_playwright())
        browser = playwright.chromium.launch(executable_path="/usr/bin/chromium",
                                             args=["--no-sandbox"])
        cls.addClassCleanup(browser.close)
        cls.page = browser.new_page(viewport={"width": 1280, "height": 800})
        cls.page.on("pageerror", lambda error: cls.complaints.append(str(error)))
        cls.page.on("console", lambda said: cls.complaints.append(said.text)
                    if "Content Security" in said.text else None)
        cls.page.on("request", lambda asked: cls.strangers.append(asked.url)
                    if not asked.url.startswith((cls.gateway.address, "blob:")) else None)
        cls.place = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.film = cls.place / "film.bin"
        cls.film.write_bytes(os.urandom(50 * MIB))

    def log_in(self, access_key: str, secret_key: str) -> None:
        self.page.get_by_label("Access key").fill(access_key)
        self.page.get_by_label("Secret key").fill(secret_key)
        self.page.get_by_role("button", name="Log in").click()

    def go(self, place: str) -> None:
        self.page.get_by_role("link", name=place, exact=True).click()

    def test_1_who_has_the_key_logs_in(self) -> None:
        self.page.goto(self.gateway.address)
        self.log_in(self.gateway.key["access_key"], "wrong")
        expect(self.page.get_by_role("alert")).to_contain_text("do not belong together")
        self.log_in(**self.gateway.key)
        expect(self.page.get_by_text(SAFE)).to_be_visible()
        expect(self.page.get_by_text("No files yet")).to_be_visible()

    def test_2_a_file_is_stored_with_progress(self) -> None:
        page = self.page
        page.get_by_role("button", name="New directory").click()
        page.get_by_role("textbox", name="Name").fill("films")
        expect(page.get_by_role("dialog")).to_contain_text("dogfs mkdir /films")
        page.get_by_role("button", name="Make", exact=True).click()
        page.get_by_role("row", name="films").dblclick()
        expect(page.get_by_text("Nothing in here")).to_be_visible()
        network = page.context.new_cdp_session(page)
        slow = {"offline": False, "latency": 0, "downloadThroughput": -1}
        network.send("Network.emulateNetworkConditions", slow | {"uploadThroughput": 20 * MIB})
        page.evaluate("""() => {
          window.seen = new Set();
          const note = () => document.querySelectorAll('.tray progress')
            .forEach((bar) => seen.add(Math.round(100 * bar.position)));
          new MutationObserver(note).observe(document.body, {childList: true, subtree: true});
        }""")
        with page.expect_file_chooser() as chooser:
            page.get_by_role("button", name="Upload", exact=True).click()
        chooser.value.set_files(self.film)
        expect(page.get_by_role("row", name="film.bin")).to_contain_text("52 MB")
        network.send("Network.emulateNetworkConditions", slow | {"uploadThroughput": -1})
        between = [percent for percent in page.evaluate("[...seen]") if 0 < percent < 100]
        self.assertGreaterEqual(len(between), 3, "the bar did not move")

    def test_3_its_shards_are_shown_and_its_bytes_come_back(self) -> None:
        page = self.page
        page.get_by_role("row", name="film.bin").click()
        expect(page.locator(".shards tr")).to_have_count(6)
        expect(page.get_by_text("with all shards. Any 2 servers may fail.")).to_be_visible()
        with page.expect_download() as download:
            page.get_by_role("link", name="Download").click()
        self.assertEqual(download.value.suggested_filename, "film.bin")
        fetched = pathlib.Path(download.value.path()).read_bytes()
        self.assertEqual(hashlib.sha256(fetched).digest(),
                         hashlib.sha256(self.film.read_bytes()).digest())

    def test_4_it_is_renamed_deleted_and_taken_back(self) -> None:
        page = self.page
        page.get_by_role("button", name="Rename").click()
        page.get_by_role("textbox", name="New path").fill("/films/dog & cat.bin")
        expect(page.get_by_role("dialog")).to_contain_text(
            "dogfs mv /films/film.bin '/films/dog & cat.bin'")
        page.get_by_role("button", name="Move", exact=True).click()
        row = page.get_by_role("row", name="dog & cat.bin")
        expect(row).to_have_attribute("aria-selected", "true")
        page.get_by_role("grid").press("Delete")
        expect(row).to_have_count(0)
        page.get_by_role("button", name="Take back").click()
        expect(row).to_be_visible()

    def test_5_a_dead_server_is_seen_and_repaired(self) -> None:
        page = self.page
        page.get_by_role("row", name="dog & cat.bin").click()
        victim = page.locator(".shards th").first.inner_text()
        self.gateway.run("cluster", "kill", victim, "--dir", str(self.gateway.directory))
        self.go("Cluster")
        server = page.get_by_role("button", name=re.compile(rf"^{victim}\b"))
        expect(server).to_contain_text("dead", timeout=60_000)
        expect(page.get_by_text(f"dogfs cluster start {victim}").first).to_be_visible()
        expect(page.locator(".safety")).to_contain_text(SAFE, timeout=60_000)
        page.go_back()
        page.get_by_role("row", name="dog & cat.bin").click()
        expect(page.locator(".shards tr")).to_have_count(6)
        names = page.locator(".shards th").all_inner_texts()
        self.assertNotIn(victim, names)

    def test_6_long_directories_scroll(self) -> None:
        many = self.place / "many"
        many.mkdir()
        for i in range(3000):
            (many / f"sensor-{i:04}.csv").write_text("time,value\n")
        self.gateway.run("put", "-r", str(many), "/")
        self.page.goto(f"{self.gateway.address}/#/files/many")
        expect(self.page.locator(".count")).to_have_text("3,000")
        self.assertLess(self.page.get_by_role("row").count(), 100)
        self.page.get_by_role("grid").press("End")
        expect(self.page.get_by_role("row", name="sensor-2999.csv")).to_be_visible()
        self.page.keyboard.press("/")
        self.page.keyboard.type("sensor-17")
        expect(self.page.locator(".count")).to_have_text("100")

    def test_7_a_user_may_only_read(self) -> None:
        page = self.page
        self.go("Users")
        page.get_by_role("button", name="Add a user").click()
        page.get_by_role("textbox", name="Name").fill("reader")
        page.get_by_role("button", name="Add", exact=True).click()
        shown = page.get_by_role("dialog").locator("code")
        expect(shown).to_have_count(2)
        key = shown.all_inner_texts()
        page.get_by_role("button", name="I have kept it").click()
        page.get_by_role("button", name="Log out").click()
        self.log_in(*key)
        page.goto(f"{self.gateway.address}/#/files/films")
        page.get_by_role("row", name="dog & cat.bin").click()
        expect(page.locator(".shards tr")).to_have_count(6)
        expect(page.get_by_role("link", name="Cluster")).to_be_hidden()
        page.get_by_role("button", name="Delete").click()
        expect(page.locator(".notice.bad")).to_contain_text("No policy lets reader do this")

    def test_8_it_fits_a_phone_and_asks_nobody_else(self) -> None:
        page = self.page
        page.get_by_role("button", name="Log out").click()
        self.log_in(**self.gateway.key)
        page.set_viewport_size({"width": 360, "height": 740})
        for place in ("files/films", "cluster", "users", "activity", "trash"):
            page.goto(f"{self.gateway.address}/#/{place}")
            expect(page.locator(".safety")).to_contain_text("redundancy")
            wide = page.evaluate("""() => [...document.querySelectorAll('body *')]
              .filter((one) => one.getBoundingClientRect().right > innerWidth + 1 &&
                               !one.closest('.table, pre, .command, svg'))
              .map((one) => one.outerHTML.slice(0, 100))""")
            self.assertEqual(wide, [], place)
        self.assertEqual(self.complaints, [])
        self.assertEqual(self.strangers, [])


if __name__ == "__main__":
    unittest.main(failfast=True)
