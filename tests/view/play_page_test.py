"""The page of `dogfs sim play` in Debian's chromium: each lesson, and a game of one's own.

    python3 tests/view/play_page_test.py PROGRAM

Playwright comes from PyPI, into build/browser.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from play_server import PATIENCE, SOURCE, PlayServer, built_in

sys.path.insert(0, str(SOURCE / "tests/gateway"))

import network
from browser_tools import CHROMIUM, go_on_with_browser

go_on_with_browser()

import playwright  # noqa: E402
from playwright.sync_api import expect, sync_playwright  # noqa: E402

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
NODE = pathlib.Path(playwright.__file__).with_name("driver") / "node"
FALSE_CLAIM = "This run does not do as the lesson says."
expect.set_options(timeout=PATIENCE * 1000)


class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = PlayServer(PROGRAM)
        cls.addClassCleanup(cls.server.stop)
        driver = cls.enterClassContext(sync_playwright())
        cls.browser = driver.chromium.launch(executable_path=CHROMIUM)
        cls.addClassCleanup(cls.browser.close)

    def open(self, width=1280):
        self.page = self.browser.new_page(viewport={"width": width, "height": 800},
                                          reduced_motion="reduce")
        self.addCleanup(self.page.close)
        self.page.set_default_timeout(PATIENCE * 1000)
        failures = []
        self.page.on("pageerror", lambda error: failures.append(error))
        self.addCleanup(lambda: self.assertEqual(failures, []))
        self.page.goto(self.server.url)
        self.settle()

    def text(self, name):
        return self.page.text_content(f"#{name}")

    def settle(self, error=""):
        self.page.wait_for_selector("body[aria-busy=false]")
        self.assertRegex(self.text("error"), error or "^$")

    def click(self, name):
        self.page.get_by_role("button", name=name).first.click()
        self.settle()

    def press(self, keys):
        for key in keys:
            self.page.keyboard.press(key)
            self.settle()

    def choose(self, field, name, content, error=""):
        self.page.set_input_files(field, {"name": name, "mimeType": "", "buffer": content})
        self.settle(error)

    def saved(self):
        with self.page.expect_download() as download:
            self.click("Save")
        return download.value.path().read_bytes()

    def test_each_claim_of_each_lesson_holds_and_fits_a_phone(self):
        self.open(width=360)
        titles = self.page.locator(".lessons .strong").all_text_contents()
        self.assertEqual(len(titles), 6)
        for title in titles:
            self.click(title)
            for number in range(self.page.locator(".dots i").count()):
                with self.subTest(title, bookmark=number + 1):
                    self.assertIn(f"{title}, {number + 1} of", self.text("guide"))
                    self.assertNotRegex(self.page.text_content("body"),
                                        f"{FALSE_CLAIM}|undefined|NaN|expects another outcome")
                self.press("n")
            self.assertEqual(self.page.evaluate("document.documentElement.scrollWidth"), 360)
            self.click("All lessons")

    def test_playback_moves_to_the_next_bookmark_and_stops(self):
        self.open()
        self.click("A put")
        self.page.emulate_media(reduced_motion="no-preference")
        self.click("Next")
        expect(self.page.locator("#play")).to_have_text("Play")
        self.assertIn("parity 5", self.text("messages"))

    def test_a_redraw_does_not_overwrite_a_new_address(self):
        self.open()
        self.page.evaluate("""() => new Promise(resolve => {
          addEventListener('hashchange', () => resolve());
          location.hash += '&lesson=put';
          dispatchEvent(new Event('resize'));
        })""")
        self.settle()
        self.assertRegex(self.text("guide"), "^A put.*, 1 of")
        self.click("All lessons")
        self.assertNotIn("lesson", self.page.evaluate("location.hash"))

    def test_a_claim_fails_in_another_run(self):
        self.open()
        other = built_in("put")
        other["cluster"]["policy"] = "rep-3"
        self.page.route("**/put.json", lambda route: route.fulfill(json=other))
        self.click("A put")
        self.assertIn(FALSE_CLAIM, self.text("guide"))

    def test_the_bug_shrinks_and_is_explained_as_its_lesson_says(self):
        def actions(game):
            return [list(step)[1] for step in game["steps"]]

        self.open()
        self.click("A bug")
        for name in ("Check the promises", "Find the deciding moment", "Go there"):
            self.click(name)
        self.assertIn("/dog.jpg is lost", self.text("caption"))
        self.assertIn("more than DogFS promises", self.text("verdict"))
        self.click("Shrink")
        self.click("Open it")
        self.assertIn("has 4 steps", self.text("steps"))
        expect(self.page.locator("#verdict")).to_contain_text("This game fails")
        self.assertEqual(actions(json.loads(self.saved())), actions(built_in("bug-shrunk")))
        fixed = self.server.call("run", built_in("bug-fixed"))["output"]
        self.assertEqual(json.loads(fixed.splitlines()[0])["violations"], [])

    def test_a_game_by_keyboard_is_saved_rewound_and_opened(self):
        self.open()
        self.press("k")
        self.assertRegex(self.text("summary"), "leads term [2-9]")
        self.assertIn("dogfs cluster kill", self.text("latest"))
        self.page.focus("[data-select=chunk-3]")
        self.press(["Enter", "k", "Escape", "g"])
        self.assertIn("“get /dog.jpg” succeeds", self.text("events"))
        game = self.saved()
        self.assertEqual(len(json.loads(game)["steps"]), 4)
        self.page.focus("#position")
        self.press(["Home", "p"])
        self.assertEqual(len(json.loads(self.saved())["steps"]), 1)
        self.press("u")
        self.page.reload()
        self.settle()
        self.assertEqual(self.saved(), game)
        self.click("New")
        self.choose("#game-file", "bad.json", b"{,", error="line 1")
        self.choose("#game-file", "game.json", game)
        self.assertEqual(self.saved(), game)

    def test_a_wrong_typed_step_can_be_corrected(self):
        self.open()
        self.click("Type a step")
        for node, error in (("chunk-99", "^The step cannot be added: .*chunk-99"), ("chunk-1", "")):
            self.page.fill("#typed", json.dumps({"kill": node}))
            self.page.click("#add-typed")
            self.settle(error)
            self.assertEqual(self.page.is_visible("#typing"), bool(error))

    def test_own_files_come_back_and_their_text_stays_text(self):
        self.open()
        hostile = "<img src=x id=injected> it's"
        self.choose("#own-file", hostile, hostile.encode())
        self.press("g")
        self.assertIn(f"It has read “{hostile}”", self.text("latest"))
        self.assertEqual(self.page.locator("#injected").count(), 0)
        self.choose("#own-file", "large", bytes(300_000), error="up to 256 KiB")
        self.choose("#own-file", "page.png", self.page.screenshot() + bytes(300_000))
        self.press("g")
        expect(self.page.locator("#latest img")).to_have_js_property("naturalWidth", 480)

    def test_the_animation_of_the_readme_shows_an_election_and_a_repair(self):
        play = SOURCE / "tools/sim/play"
        with tempfile.NamedTemporaryFile() as picture:
            subprocess.run([NODE, play / "animate.js", PROGRAM, play / "readme-game.json",
                            picture.name], check=True)
            words = " ".join(ElementTree.parse(picture.name).getroot().itertext())
        self.assertRegex(words, "pre-vote.*parity 5.*You kill.*leads term.*is now intact")


if __name__ == "__main__":
    network.enter()
    unittest.main()
