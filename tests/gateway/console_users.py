"""The console's login, its Users page, and the actions that each user is offered."""

from console_browser import PHONE, SAFE, ConsoleCase
from playwright.sync_api import expect

TOO_WIDE = """() => [...document.querySelectorAll('body *')]
  .filter((element) => element.getBoundingClientRect().right > innerWidth + 1 &&
                       !element.closest('.table, pre, .command, .cut, svg'))
  .map((element) => element.outerHTML.slice(0, 100))"""


class Users(ConsoleCase):
    def test_a_wrong_key_is_refused_and_the_user_is_named(self) -> None:
        page = self.page
        expect(page.get_by_role("banner")).to_contain_text("Logged in as root")
        expect(page.get_by_role("status").get_by_role("link", name=SAFE)).to_be_visible()
        self.press("Log out")
        page.get_by_role("main").get_by_label("Access key").fill(self.gateway.key["access_key"])
        page.get_by_label("Secret key").fill("wrong")
        self.press("Log in")
        expect(page.get_by_role("alert")).to_contain_text("the secret key is wrong")

    def test_logging_out_leaves_nothing_behind(self) -> None:
        page = self.page
        self.store("/left/a.txt")
        (self.local / "a.txt").write_text("again")
        self.visit("files/left")
        with page.expect_file_chooser() as chooser:
            self.press("Upload files")
        chooser.value.set_files(self.local / "a.txt")
        expect(page.locator(".tray")).to_contain_text("exists already")
        self.visit("users")
        self.press("Add a user")
        page.get_by_label("Name", exact=True).fill("confidential")
        self.press("Add")
        self.press("I have kept it")
        self.become("successor", "readonly")
        self.visit("activity")
        expect(page.get_by_text("Your actions are listed here")).to_be_visible()
        self.assertNotRegex(page.content(), "confidential|a\\.txt")

    def test_a_reader_is_offered_only_reading(self) -> None:
        page = self.page
        self.store("/shelf/book.txt")
        self.become("reader", "readonly")
        expect(self.safety).to_have_text(SAFE)
        expect(self.safety.get_by_role("link")).to_have_count(0)
        self.visit("cluster")
        expect(self.row("shelf")).to_be_visible()
        self.visit("files/shelf?select=book.txt")
        expect(page.locator(".toolbar button")).to_have_text(["Download", "Share"])
        expect(page.locator(".tools button")).to_have_count(0)

    def test_a_forbidden_upload_cannot_be_resumed(self) -> None:
        self.store("/guarded/a")
        (self.local / "b").write_text("b")
        self.become("writer", "readwrite")
        self.visit("files/guarded")
        with self.page.expect_file_chooser() as chooser:
            self.press("Upload files")
        self.gateway.ask("PUT", "/users/writer", {"policies": ["readonly"]})
        expect(self.button("Upload files")).to_be_hidden()
        chooser.value.set_files(self.local / "b")
        expect(self.page.locator(".tray .error")).to_be_visible()
        expect(self.button("Resume")).to_have_count(0)

    def test_a_user_takes_a_folder_back_and_deletes_an_empty_bucket(self) -> None:
        self.store("/tidy/folder/a", "/tidy/folder/b")
        self.become("cleaner", "readwrite")
        self.visit("files/tidy?select=folder")
        self.press("Delete")
        self.press("Take back")
        self.row("folder").click()
        self.assertEqual(self.content("/tidy/folder/b"), b"text")
        self.press("Delete")
        expect(self.row("folder")).to_have_count(0)
        self.visit("files?select=tidy")
        self.press("Delete")
        self.confirm("Delete for good", typed="tidy")
        expect(self.row("tidy")).to_have_count(0)

    def test_removing_a_key_asks_first(self) -> None:
        key = self.gateway.ask("POST", "/users", {"name": "keyed"}).json["access_key"]
        self.visit("users/keyed")
        self.button(f"Remove the key {key}").dblclick()
        expect(self.button("Cancel")).to_be_focused()
        self.assertIn(key, self.gateway.run("admin", "user", "key"))
        self.confirm("Remove")
        self.assertNotIn(key, self.gateway.run("admin", "user", "key"))

    def test_a_policy_is_checked_changed_and_removed(self) -> None:
        page = self.page
        self.visit("users")
        self.press("Add a policy")
        page.get_by_label("Name", exact=True).fill("viewers")
        self.assertIn("dogfs admin user-policy add viewers", self.confirm("Save"))
        self.press("Edit the policy viewers")
        editor = page.get_by_label("Policy, as JSON")
        text = editor.input_value()
        for right, wrong, reason in (("GetObject", "GetObjekt", "s3:GetObjekt"),
                                     ('"Allow",', '"Allow"', "line 6")):
            editor.fill(text.replace(right, wrong))
            self.press("Save")
            expect(page.get_by_role("alert")).to_contain_text(reason)
        editor.fill(text.replace("photos", "films"))
        self.confirm("Save")
        self.assertIn("films/*", self.gateway.run("admin", "user-policy", "show", "viewers"))
        self.press("Remove the policy viewers")
        self.confirm("Remove", typed="viewers")
        expect(page.get_by_role("region", name="Policies")).not_to_contain_text("viewers")

    def test_groups_are_managed_and_the_audit_log_tells(self) -> None:
        page = self.page
        self.gateway.ask("POST", "/users", {"name": "member"})
        self.visit("users")
        self.press("Add a group")
        page.get_by_label("Name", exact=True).fill("staff")
        self.confirm("Add")
        page.get_by_label("read all files").press("Space")
        expect(page.get_by_role("button", name="staff may read all files")).to_be_visible()
        expect(page.get_by_label("read all files")).to_be_focused()
        self.visit("users/member")
        page.get_by_label("staff", exact=True).check()
        expect(self.notice).to_contain_text("member is in the group staff")
        self.assertRegex(self.gateway.run("admin", "user-group"), r"staff +readonly +member")
        self.visit("activity")
        page.get_by_role("searchbox").fill("user-groups")
        expect(page.locator(".audit li")).to_have_count(2)
        expect(page.locator(".audit li").last).to_contain_text("Add user group staff")

    def test_each_place_fits_a_phone_and_has_a_heading(self) -> None:
        page = self.page
        self.store("/narrow/" + "long " * 40)
        self.gateway.ask("POST", "/users", {"name": "both",
                                            "policies": ["readwrite", "own-buckets"]})
        page.set_viewport_size(PHONE)
        for place, last in (("files?select=narrow", "[aria-label=Tags] p"), ("cluster", ".group"),
                            ("files/narrow", ".entry"), ("activity", ".audit"),
                            ("trash", ".state p"), ("security", ".command"),
                            ("users/both", ".more")):
            self.visit(place)
            expect(page.locator(last).first).to_be_visible()
            expect(page.get_by_role("heading", level=1)).to_have_count(1)
            self.assertEqual(page.evaluate(TOO_WIDE), [], place)
        name, rights, _ = (cell.bounding_box()
                           for cell in page.locator("[aria-expanded=true] > span").all())
        assert name and rights
        self.assertLessEqual(name["y"] + name["height"], rights["y"])
