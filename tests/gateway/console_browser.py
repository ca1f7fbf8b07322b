"""What the tests of the console share: a cluster for each class, a fresh page for each case."""

import pathlib
import shlex
import tempfile
import unittest
from urllib.parse import quote

from browser_tools import CHROMIUM
from local_gateway import PATIENCE, LocalGateway
from playwright.sync_api import Browser, Locator, Page, expect, sync_playwright

MIB = 1 << 20
SAFE = "All data is at full redundancy."
PHONE = {"width": 360, "height": 740}
expect.set_options(timeout=PATIENCE * 1000)


class ConsoleCase(unittest.TestCase):
    program: str
    gateway: LocalGateway
    browser: Browser
    local: pathlib.Path
    page: Page
    shape = "--chunk 7"

    @classmethod
    def setUpClass(cls) -> None:
        cls.gateway = cls.enterClassContext(LocalGateway(cls.program, "10m", cls.shape))
        cls.gateway.run("trash", "1d")
        playwright = cls.enterClassContext(sync_playwright())
        cls.browser = playwright.chromium.launch(executable_path=CHROMIUM)
        cls.addClassCleanup(cls.browser.close)
        cls.local = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self) -> None:
        """No case may cause a script error, break the page's policy, or ask another host."""
        self.page = self.browser.new_page(viewport={"width": 1280, "height": 800})
        self.page.set_default_timeout(PATIENCE * 1000)
        self.addCleanup(self.page.close)
        faults: list[str] = []
        self.page.on("pageerror", lambda error: faults.append(str(error)))
        self.page.on("console", lambda message: faults.append(message.text)
                     if "Content Security" in message.text else None)
        self.page.on("request", lambda request: faults.append(request.url)
                     if request.url.startswith("http")
                     and not request.url.startswith(self.gateway.address) else None)
        self.addCleanup(lambda: self.assertEqual(faults, []))
        self.page.goto(self.gateway.address)
        self.log_in(self.gateway.key)

    def log_in(self, key: dict[str, str]) -> None:
        # Until a logout has ended, the label may also match the table "Access keys".
        expect(self.page.get_by_role("button", name="Log in", exact=True)).to_be_visible()
        self.page.get_by_label("Access key").fill(key["access_key"])
        self.page.get_by_label("Secret key").fill(key["secret_key"])
        self.press("Log in")
        expect(self.safety).to_be_visible()

    def become(self, name: str, *policies: str) -> None:
        key = self.gateway.ask("POST", "/users", {"name": name, "policies": policies}).json
        self.press("Log out")
        self.log_in(key)

    def store(self, *paths: str, content: bytes = b"text") -> None:
        for path in paths:
            self.gateway.ask("POST", "/directories",
                             {"path": path.rpartition("/")[0], "parents": True})
            self.assertEqual(self.gateway.ask("PUT", "/files" + quote(path), content).status, 200)

    def content(self, path: str) -> bytes | None:
        answer = self.gateway.ask("GET", "/files" + quote(path))
        return answer.body if answer.status == 200 else None

    def server(self, verb: str, *names: str) -> None:
        for name in names:
            self.gateway.run("cluster", verb, name, "--dir", str(self.gateway.directory))

    def run_line(self, line: str) -> None:
        """Runs a command line that the page showed."""
        self.gateway.run(*shlex.split(line)[1:])

    def visit(self, place: str) -> None:
        """Unlike goto(), returns only when the old place and its buttons are gone."""
        self.page.evaluate("""hash => new Promise(resolve => {
          const { href } = new URL(hash, location);
          if (href === location.href) return resolve();
          addEventListener('hashchange', ({ newURL }) => newURL === href && resolve());
          location.assign(href);
        })""", f"#/{place}")

    def button(self, name: str) -> Locator:
        return self.page.get_by_role("button", name=name, exact=True)

    def press(self, name: str) -> None:
        self.button(name).click()

    def row(self, name: str) -> Locator:
        return self.page.locator(".entry").filter(has=self.page.get_by_text(name, exact=True))

    def confirm(self, verb: str, typed: str = "") -> str:
        """Sends the dialog, and gives the command line that it showed."""
        if typed:
            self.dialog.get_by_label("to confirm").fill(typed)
        line: str = self.dialog.locator(".command code").inner_text()
        self.dialog.get_by_role("button", name=verb, exact=True).click()
        expect(self.dialog).to_have_count(0)
        return line

    def expect_focus_in_page(self) -> None:
        expect(self.page.locator("main :focus")).to_have_count(1)

    @property
    def names(self) -> Locator:
        return self.page.locator(".entry .name")

    @property
    def dialog(self) -> Locator:
        return self.page.get_by_role("dialog")

    @property
    def panel(self) -> Locator:
        return self.page.get_by_role("complementary")

    @property
    def notice(self) -> Locator:
        return self.page.locator(".notice")

    @property
    def safety(self) -> Locator:
        return self.page.locator(".safety")
