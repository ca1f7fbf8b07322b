"""The console's pages of snapshots."""

from console_browser import PHONE, ConsoleCase
from playwright.sync_api import expect


class Snapshots(ConsoleCase):
    def test_a_file_comes_back(self) -> None:
        self.store("/photos/2026/<b>dog.txt", content=b"old")
        self.gateway.run("snapshot", "schedule", "/photos", "--every", "1d", "--keep", "7d")
        self.visit("files/photos")
        self.page.get_by_role("link", name="Snapshots").click()
        expect(self.page.get_by_role("table", name="Schedules")).to_contain_text("7d")
        self.press("Take a snapshot…")
        self.dialog.get_by_role("textbox", name="Name").fill("monday")
        self.assertEqual(self.confirm("Take snapshot"), "dogfs snapshot create /photos monday")
        self.store("/photos/2026/<b>dog.txt", content=b"new")
        self.page.get_by_role("link", name="monday").click()
        self.row("2026").dblclick()
        self.row("<b>dog.txt").click()
        self.press("Restore…")
        self.dialog.get_by_role("checkbox").check()
        self.confirm("Restore")
        self.assertEqual(self.content("/photos/2026/<b>dog.txt"), b"old")
        self.page.set_viewport_size(PHONE)
        self.visit("snapshots")
        self.press("Delete snapshot monday of /photos")
        self.confirm("Delete", "monday")
        expect(self.page.get_by_role("link", name="monday")).to_have_count(0)
        self.assertEqual(self.page.evaluate("document.body.scrollWidth"), PHONE["width"])
