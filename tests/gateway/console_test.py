"""The console in a real browser, on a real cluster: Debian's chromium, driven by Playwright.

    python3 tests/gateway/console_test.py PROGRAM

Playwright comes from PyPI, into build/browser.
"""

import hashlib
import os
import pathlib
import re
import shlex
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
from playwright.sync_api import Page, Route, expect, sync_playwright  # noqa: E402

PROGRAM = sys.argv.pop(1)
MIB = 1 << 20
SHARDS = 7 * 6  # of the film: a block for each part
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

    def press(self, name: str) -> None:
        self.page.get_by_role("button", name=name, exact=True).click()

    def confirm(self, verb: str) -> str:
        """Sends the dialog, and gives the command line that it showed."""
        dialog = self.page.get_by_role("dialog")
        line: str = dialog.locator("code").inner_text()
        dialog.get_by_role("button", name=verb, exact=True).click()
        expect(dialog).to_have_count(0)
        return line

    def visit(self, place: str) -> None:
        self.page.evaluate("document.querySelector('.notices').replaceChildren()")
        self.page.goto(f"{self.gateway.address}/#/{place}")

    def choose_film(self, button: str) -> None:
        with self.page.expect_file_chooser() as chooser:
            self.press(button)
        chooser.value.set_files(self.film)

    def test_01_who_has_the_key_logs_in(self) -> None:
        self.page.goto(self.gateway.address)
        self.log_in(self.gateway.key["access_key"], "wrong")
        expect(self.page.get_by_role("alert")).to_contain_text("the secret key is wrong")
        self.log_in(**self.gateway.key)
        expect(self.page.get_by_text(SAFE)).to_be_visible()
        expect(self.page.get_by_text("No files yet")).to_be_visible()

    def test_02_a_file_is_stored_with_progress(self) -> None:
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
        self.choose_film("Upload")
        expect(page.get_by_role("row", name="film.bin")).to_contain_text("52 MB", timeout=60_000)
        network.send("Network.emulateNetworkConditions", slow | {"uploadThroughput": -1})
        between = [percent for percent in page.evaluate("[...seen]") if 0 < percent < 100]
        self.assertGreaterEqual(len(between), 3, "the bar did not move")

    def test_03_its_shards_are_shown_and_its_bytes_come_back(self) -> None:
        page = self.page
        page.get_by_role("row", name="film.bin").click()
        expect(page.locator(".shards .there")).to_have_count(SHARDS)
        expect(page.get_by_text("with all shards. Any 2 servers may fail.")).to_be_visible()
        with page.expect_download() as download:
            page.get_by_role("link", name="Download").click()
        self.assertEqual(download.value.suggested_filename, "film.bin")
        fetched = pathlib.Path(download.value.path()).read_bytes()
        self.assertEqual(hashlib.sha256(fetched).digest(),
                         hashlib.sha256(self.film.read_bytes()).digest())

    def test_04_it_is_renamed_deleted_and_taken_back(self) -> None:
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

    def test_05_long_directories_scroll(self) -> None:
        many = self.place / "many"
        many.mkdir()
        for i in range(3000):
            (many / f"sensor-{i:04}.csv").write_text("time,value\n")
        self.gateway.run("put", "-r", str(many), "/")
        self.visit("files/many")
        expect(self.page.locator(".count")).to_have_text("3,000")
        self.assertLess(self.page.get_by_role("row").count(), 100)
        self.page.get_by_role("grid").press("End")
        expect(self.page.get_by_role("row", name="sensor-2999.csv")).to_be_visible()
        self.page.keyboard.press("/")
        self.page.keyboard.type("sensor-17")
        expect(self.page.locator(".count")).to_have_text("100")

    def test_06_an_upload_goes_on_where_it_broke_off(self) -> None:
        page = self.page
        sent: list[int] = []

        def break_twice(route: Route) -> None:
            sent.append(int(route.request.url.rpartition("=")[2]))
            if len(sent) in (3, 6):
                route.abort()
            else:
                route.continue_()

        parts = re.compile(r"/uploads\?.*&part=")
        page.route(parts, break_twice)
        self.visit("files/films")
        expect(page.get_by_role("row", name="dog & cat.bin")).to_be_visible()
        self.choose_film("Upload")
        self.press("Resume")
        expect(page.locator(".tray")).to_contain_text("the connection broke off")
        page.reload()
        self.go("Activity")
        self.choose_film("Resume…")
        self.visit("files/films")
        expect(page.get_by_role("row", name="film.bin")).to_be_visible()
        page.unroute(parts)
        self.assertEqual(sent, [1, 2, 3, 3, 4, 5, 5, 6, 7])
        fetched = self.gateway.ask("GET", "/files/films/film.bin").body
        self.assertTrue(fetched == self.film.read_bytes(), "the bytes differ")

    def test_07_versions_come_back_and_names_stay_text(self) -> None:
        page = self.page
        self.gateway.run("mkdir", "/notes")
        self.visit("files?select=notes")
        self.press("Keep versions…")
        self.assertIn("Status=Enabled", self.confirm("Keep versions"))
        for text in (b"<b>first</b>", b"second"):
            self.gateway.ask("PUT", "/files/notes/%3Cb%3Eplan.txt", text)
        self.visit("files/notes")
        row = page.get_by_role("row", name="<b>plan.txt")
        row.click()
        expect(page.get_by_role("grid").get_by_role("row")).to_have_count(1)
        self.press("Restore")
        self.assertIn("?versionId=", self.confirm("Restore"))
        expect(page.locator(".preview")).to_have_text("<b>first</b>")
        expect(page.locator(".versions li")).to_have_count(3)
        expect(page.locator("b")).to_have_count(0)
        self.press("Delete")
        self.press("Take back")
        row.click()
        self.press("Delete")
        expect(row).to_have_count(0)
        page.get_by_role("searchbox").fill("<b>plan.txt")
        page.get_by_role("button", name="Restore", exact=True).first.click()
        self.confirm("Restore")
        expect(row).to_be_visible()

    def test_08_a_quota_is_set_as_its_command_does(self) -> None:
        self.visit("files?select=films")
        self.press("Set a quota…")
        self.page.get_by_label("Size").fill("much")
        self.press("Set")
        expect(self.page.get_by_role("alert")).to_contain_text("not an amount")
        self.page.get_by_label("Size").fill("500 MB")
        line = self.confirm("Set")
        expect(self.page.get_by_role("progressbar", name="of 500 MB")).to_be_visible()
        self.gateway.run(*shlex.split(line)[1:])
        self.assertEqual(self.gateway.ask("GET", "/stat?path=/films").json["quota"],
                         {"bytes": 500_000_000, "entries": None})

    def test_09_traffic_and_a_drain_are_watched(self) -> None:
        page = self.page
        self.visit("cluster/chunk-2")
        expect(page.locator(".load").filter(has_text="B/s")).to_have_count(7)
        self.gateway.ask("GET", "/files/films/film.bin")
        for line in ("read", "latency"):  # leaves the axis, which lies at 100
            expect(page.locator(f"path.{line}")).to_have_attribute("d", re.compile(r" \d\d?\."))
        self.press("Empty it…")
        expect(page.get_by_role("dialog")).to_contain_text("6 other servers")
        self.assertEqual(self.confirm("Begin"), "dogfs admin drain chunk-2")
        self.go("Activity")
        expect(page.get_by_role("progressbar", name="Emptying chunk-2")).to_have_js_property(
            "position", 1, timeout=90_000)

    def test_10_a_dead_server_is_seen_and_repaired(self) -> None:
        """A dead server leaves the list once it is repaired. While chunk-2 takes no shards the
        repair has no place, so each step can be seen, however slow the page is."""
        page = self.page
        self.gateway.run("cluster", "kill", "chunk-1", "--dir", str(self.gateway.directory))
        self.visit("cluster")
        server = page.get_by_role("button", name=re.compile(r"^chunk-1\b"))
        expect(server).to_contain_text("dead", timeout=60_000)
        expect(page.get_by_text("dogfs cluster start chunk-1").first).to_be_visible()
        self.press("Give up chunk-1…")
        expect(page.locator(".notice.bad")).to_contain_text("cannot be emptied")
        page.get_by_role("link", name="Watch the repair").first.click()
        expect(page.get_by_role("progressbar", name="Repair")).to_be_visible()
        self.press("Use it again")
        expect(page.locator(".safety")).to_contain_text(SAFE, timeout=90_000)
        self.visit("files/films?select=film.bin")
        expect(page.locator(".shards .there")).to_have_count(SHARDS)
        expect(page.locator(".shards")).not_to_contain_text("chunk-1")

    def test_11_a_policy_is_written_changed_and_removed(self) -> None:
        page = self.page
        self.visit("users")
        self.press("Add a policy")
        page.get_by_role("textbox", name="Name").fill("viewers")
        self.assertIn("dogfs admin user-policy add viewers", self.confirm("Save"))
        self.press("Edit the policy viewers")
        editor = page.get_by_label("Policy, as JSON")
        text = editor.input_value()
        editor.fill("{")
        self.press("Save")
        expect(page.get_by_role("alert")).to_be_visible()
        editor.fill(text.replace("photos", "films"))
        self.confirm("Save")
        self.assertIn("films/*", self.gateway.run("admin", "user-policy", "show", "viewers"))
        self.visit("users")
        self.press("Remove the policy viewers")
        page.get_by_label("Type its name").fill("viewers")
        self.confirm("Remove")
        expect(page.get_by_role("region", name="Policies")).not_to_contain_text("viewers")

    def test_12_a_user_may_only_read(self) -> None:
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
        expect(page.locator(".safety")).to_be_visible()
        self.visit("files/films")
        page.get_by_role("row", name="dog & cat.bin").click()
        expect(page.locator(".shards .there")).to_have_count(SHARDS)
        expect(page.get_by_role("link", name="Cluster")).to_be_hidden()
        page.get_by_role("button", name="Delete").click()
        expect(page.locator(".notice.bad")).to_contain_text("No access policy lets reader do this")

    def test_13_it_fits_a_phone_and_asks_nobody_else(self) -> None:
        page = self.page
        page.get_by_role("button", name="Log out").click()
        self.log_in(**self.gateway.key)
        page.set_viewport_size({"width": 360, "height": 740})
        for place, last in (("files?select=films", ".settings progress"), ("cluster", ".group"),
                            ("files/notes?select=<b>plan.txt", ".versions"), ("users", ".policy"),
                            ("activity", ".done"), ("trash", ".state p")):
            self.visit(place)
            expect(page.locator(last).first).to_be_visible()
            wide = page.evaluate("""() => [...document.querySelectorAll('body *')]
              .filter((one) => one.getBoundingClientRect().right > innerWidth + 1 &&
                               !one.closest('.table, pre, .command, svg'))
              .map((one) => one.outerHTML.slice(0, 100))""")
            self.assertEqual(wide, [], place)
        self.assertEqual(self.complaints, [])
        self.assertEqual(self.strangers, [])


if __name__ == "__main__":
    unittest.main(failfast=True)
