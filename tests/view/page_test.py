"""The page of `dogfs sim view` in Debian's chromium, and the other formats of a run.

    python3 tests/view/page_test.py PROGRAM

Playwright comes from PyPI, into build/browser. With SCREENSHOTS=DIRECTORY it keeps a picture
of each page, light and dark.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/gateway"))

import network  # noqa: E402
from browser_tools import CHROMIUM, go_on_with_browser  # noqa: E402

go_on_with_browser()

from local_gateway import PATIENCE  # noqa: E402
from playwright.sync_api import expect, sync_playwright  # noqa: E402

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
HOSTILE = '</script><img src=x onerror="document.title=1"> & {0} \u0007'
# The pixels of the canvas that have the colour of a failure.
FAILURE_PIXELS = """() => {
  const canvas = document.querySelector('canvas');
  const pen = canvas.getContext('2d');
  pen.fillStyle = getComputedStyle(canvas).getPropertyValue('--now');
  const wanted = pen.fillStyle.match(/\\w\\w/g).map(pair => parseInt(pair, 16));
  const { data } = pen.getImageData(0, 0, canvas.width, canvas.height);
  let count = 0;
  for (let i = 0; i < data.length; i += 4) count += wanted.every((part, j) => data[i + j] === part);
  return count;
}"""
# The timer of a zoom fires between a change of the address and its event.
TIMER_BEFORE_HASHCHANGE = """hash => new Promise(resolve => {
  const { setTimeout } = window;
  let fire;
  window.setTimeout = callback => { fire = callback; };
  document.getElementById('zoom-in').click();
  window.setTimeout = setTimeout;
  addEventListener('hashchange', () => resolve());
  location.hash = hash;
  fire();
})"""


class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs-view."))
        cls.addClassCleanup(shutil.rmtree, cls.place)
        first = json.loads(subprocess.check_output(  # the file itself may have comments
            [PROGRAM, "sim", "show", "--seed", "1", SOURCE / "scenarios/a-first-scenario.json"]))
        busy = first["workload"][0] | {"clients": 16, "at_once": 3, "size": ["1KiB", "8KiB"]}
        lost = {"workload": [{"clients": 1, "until": "2s", "think": "50ms", "mix": {"put": 1},
                              "paths": 2, "size": ["32KiB", "32KiB"]}],
                "cluster": {"metadata": 3, "chunk": 6, "policy": "rs-4-2"},
                "faults": [{"at": "3s", "disk": {"node": f"chunk-{number}", "fault": "lost"}}
                           for number in (1, 2, 3)],
                "faults_until": "4s", "until": "4s", "expect": {}}
        members = ["meta-1", "meta-2", "meta-3"]
        rotten = lost | {"faults": [
            {"at": "3s", "disk": {"node": members, "fault": "bit-rot", "sectors": 200}},
            {"at": "3100ms", "kill": members, "for": "500ms"}]}
        for name, change in {"passing": {}, "large": {"workload": [busy]}, "lost": lost,
                             "rotten": rotten,
                             "failing": {"name": HOSTILE, "expect": {"write_gap_max": "400ms"},
                                         "cluster": first["cluster"] | {"tick": "50ms"}}
                             }.items():
            (cls.place / f"{name}.scenario").write_text(json.dumps(first | change))
            cls.view(name, "html")
        playwright = sync_playwright().start()
        cls.addClassCleanup(playwright.stop)
        cls.browser = playwright.chromium.launch(executable_path=CHROMIUM)
        cls.addClassCleanup(cls.browser.close)

    @classmethod
    def view(cls, name, suffix):
        subprocess.run([PROGRAM, "sim", "view", f"{name}.scenario", "--seed", "1", "-o",
                        f"{name}.{suffix}"], cwd=cls.place, check=True, capture_output=True)
        return cls.place / f"{name}.{suffix}"

    def open(self, name, scheme="light", width=1440):
        page = self.browser.new_page(viewport={"width": width, "height": 900}, color_scheme=scheme)
        page.set_default_timeout(PATIENCE * 1000)
        expect.set_options(timeout=PATIENCE * 1000)
        self.addCleanup(page.close)
        troubles = []
        self.addCleanup(lambda: self.assertEqual(troubles, []))
        page.on("pageerror", troubles.append)
        page.on("console", lambda message: troubles.append(message.text))
        page.on("request", lambda sent: sent.url.startswith("file:") or troubles.append(sent.url))
        page.goto((self.place / f"{name}.html").as_uri())
        expect(page.locator("#events-title")).to_contain_text("Events around")
        if "SCREENSHOTS" in os.environ:
            page.screenshot(path=f"{os.environ['SCREENSHOTS']}/{name}-{scheme}-{width}.png",
                            full_page=True)
        return page

    def shown_after(self, page, button):
        before = page.url
        page.get_by_role("button", name=button).click()
        page.wait_for_url(lambda url: url != before)
        return self.shown(page)

    def shown(self, page):
        """How many microseconds the address says are shown."""
        page.wait_for_url(lambda url: "#" in url)
        place = dict(re.findall(r"(from|until)=(\d+)", page.url))
        return int(place["until"]) - int(place["from"])

    def test_a_passing_run_says_so_and_has_no_failure(self):
        for scheme in ("light", "dark"):
            page = self.open("passing", scheme)
            expect(page.locator("h1")).to_contain_text("The run kept every promise.")
            expect(page.locator("#detail")).to_contain_text("under 5 faults")
            expect(page.get_by_role("button", name="Go to failure")).to_be_hidden()

    def test_a_failing_run_opens_on_its_failure(self):
        for scheme in ("light", "dark"):
            page = self.open("failing", scheme)
            expect(page.locator("h1")).to_contain_text(re.compile(r"At 7\.\d+ s .* progress"))
            expect(page.locator("#story")).to_contain_text("power loss for 2 s, while it leads")
            expect(page.locator("#events [aria-current]")).to_have_class("failure")
            expect(page.locator("#state")).to_contain_text("down since 7.000 s")
            expect(page.locator("#detail")).to_contain_text("The limit is 400ms.")
            self.assertGreater(page.evaluate(FAILURE_PIXELS), 300)

    def test_a_loss_opens_when_it_happened_with_idle_lanes_folded(self):
        for scheme in ("light", "dark"):
            page = self.open("lost", scheme)
        expect(page.locator("h1")).to_contain_text("At 3.000 s an acknowledged write")
        folded = page.locator("canvas").bounding_box()["height"]
        page.get_by_role("button", name=re.compile(r"idle lanes: .*chunk-4, chunk-5")).click()
        expect(page.get_by_label("Fold idle lanes")).not_to_be_checked()
        self.assertGreater(page.locator("canvas").bounding_box()["height"], folded + 60)
        page.get_by_label("Fold idle lanes").check()
        self.assertEqual(page.locator("canvas").bounding_box()["height"], folded)

    def test_an_outage_opens_on_the_first_error_of_a_server(self):
        page = self.open("rotten")
        expect(page.locator("#events [aria-current]")).to_contain_text("damage")
        expect(page.locator("#story")).to_contain_text("damage")
        page.get_by_role("button", name="Go to failure").click()
        expect(page.locator("#events [aria-current]")).to_have_class("failure")

    def test_the_checker_is_explained_and_is_not_counted_as_a_client(self):
        page = self.open("passing")
        expect(page.locator("#checker")).to_be_visible()
        data = json.loads(page.locator("#data").text_content())
        count = sum(kind == "operation" and data["nodes"][node].startswith("client-")
                    for _, _, node, _, kind, *_ in data["spans"])
        expect(page.locator("#detail")).to_contain_text(f"Clients made {count:,} operations")

    def test_the_charts_have_the_figures_of_the_recorded_operations(self):
        page = self.open("failing")
        expect(page.locator("#service")).to_contain_text(": 0 done")
        page.goto(page.url.split("#")[0] + "#from=0&until=10000000&at=1500000")
        expect(page.locator("#service")).to_contain_text("Median")
        expect(page.locator("#service")).to_contain_text(" 0 refused, 0 unknown")
        start, end, done, declined, median = map(float, re.match(
            r"From (\S+) s to (\S+) s: (\d+) .*\), (\d+) .* Median (\S+) ms",
            page.locator("#service").inner_text()).groups())
        data = json.loads(page.locator("#data").text_content())
        latencies = sorted(until - at for at, until, node, _, kind, *_ in data["spans"]
                           if kind == "operation"
                           and data["nodes"][node].startswith("client-")
                           and round(start * 1e6) <= until < round(end * 1e6))
        self.assertEqual(done + declined, len(latencies))
        self.assertAlmostEqual(median * 1000 / latencies[(len(latencies) - 1) // 2], 1, delta=0.01)

    def test_the_picture_has_a_gap_in_the_rate_where_the_leader_is_down(self):
        shapes = list(ElementTree.parse(self.view("failing", "svg")).iter())
        self.assertLessEqual({"Rate", "Latency", "10 ms"}, {shape.text for shape in shapes})
        failure = next(float(s.get("x1")) for s in shapes if s.get("class") == "now thick")
        covered = {kind: [(float(s.get("x")), float(s.get("x")) + float(s.get("width")))
                          for s in shapes if s.get("class") == kind and float(s.get("y")) < 168]
                   for kind in ("accent", "soon wash")}
        self.assertGreater(len(covered["accent"]), 20)
        self.assertFalse(any(left <= failure <= right for left, right in covered["accent"]))
        self.assertTrue(any(left <= failure <= right for left, right in covered["soon wash"]))

    def test_the_name_of_a_scenario_stays_text(self):
        page = self.open("failing")
        expect(page.locator("#about")).to_contain_text("</script><img src=x")
        expect(page.locator("img")).to_have_count(0)

    def test_it_steps_filters_and_shows_a_node(self):
        page = self.open("failing")
        current = page.locator("#events [aria-current]")
        for kind in ("Operations", "Log", "Repairs"):
            page.get_by_label(kind, exact=True).uncheck()
        page.locator("canvas").focus()
        page.keyboard.press("ArrowLeft")
        expect(current).to_contain_text("power loss")
        page.keyboard.press("/")
        page.keyboard.type("term 2")
        page.get_by_role("button", name="Next event").click()
        page.get_by_role("button", name="Next event").click()
        expect(current).to_contain_text("becomes leader, term 2")
        expect(page.locator("#state")).to_contain_text("leader in term 2")
        # At once the new leader answers all who wait for it, and those messages fill the list.
        data = json.loads(page.locator("#data").text_content())
        won = next(span[0] for span in data["spans"] if data["texts"][span[5]] == "leader, term 2")
        node = page.locator("#node option:checked").inner_text()
        page.goto(page.url.split("#")[0] + f"#from=0&until=10000000&at={won - 1}&node={node}")
        expect(page.locator("#messages")).to_contain_text("grants its vote")

    def test_it_zooms_and_its_address_keeps_the_view(self):
        page = self.open("failing")
        before = self.shown(page)
        whole = self.shown_after(page, "Whole run")
        self.assertNotEqual(whole, before)
        self.assertAlmostEqual(self.shown_after(page, "Zoom in"), whole / 2, delta=2)
        page.reload()
        self.assertAlmostEqual(self.shown_after(page, "Zoom in"), whole / 4, delta=2)

    def test_a_timer_does_not_overwrite_a_new_address(self):
        page = self.open("failing")
        page.evaluate(TIMER_BEFORE_HASHCHANGE, "#from=0&until=10000000&at=1500000")
        self.assertIn("Median", page.locator("#service").inner_text())

    def test_a_run_of_a_hundred_thousand_events_can_be_walked(self):
        for scheme in ("light", "dark"):
            page = self.open("large", scheme)
        events = re.search(r"([\d,]+) events", page.locator("#about").inner_text()).group(1)
        self.assertGreater(int(events.replace(",", "")), 100_000)
        page.get_by_label("Messages", exact=True).check()
        expect(page.locator("#hint")).to_contain_text("too many to draw")
        page.locator("canvas").click(position={"x": 400, "y": 290})
        for _ in range(12):
            page.keyboard.press("+")
        expect(page.locator("#hint")).to_be_empty()
        expect(page.locator("#node")).to_have_value("0")

    def test_it_fits_a_phone(self):
        page = self.open("failing", width=360)
        self.assertEqual(page.evaluate("document.documentElement.scrollWidth"), 360)

    def test_the_picture_is_xml_with_the_fault(self):
        texts = [text.text for text in ElementTree.parse(self.view("failing", "svg")).iter()]
        self.assertLessEqual({"power loss", "promise broken", "meta-1", "client-3"}, set(texts))

    def test_slices_of_one_thread_do_not_overlap_in_the_trace_for_perfetto(self):
        events = json.loads(self.view("failing", "json").read_text())["traceEvents"]
        slices = sorted((e["tid"], e["ts"], e["dur"]) for e in events if e["ph"] == "X")
        self.assertGreater(len(slices), 100)
        for (thread, begin, length), (other, later, _) in zip(slices, slices[1:], strict=False):
            self.assertTrue(thread != other or begin + length <= later)
        self.assertTrue(any(event["name"].startswith("FAILED") for event in events))


if __name__ == "__main__":
    network.enter()
    unittest.main()
