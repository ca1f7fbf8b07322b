"""The console for the administrator of a secure and partitioned cluster. The cases run in order."""

import base64
import hashlib
import re

from console_browser import PHONE, ConsoleCase
from console_users import TOO_WIDE
from playwright.sync_api import Locator, Route, expect
from s3_signer import Signer

CUSTOMER = "x-amz-server-side-encryption-customer-"
CUSTOMER_KEY = {CUSTOMER + "algorithm": "AES256",
                CUSTOMER + "key": base64.b64encode(b"k" * 32).decode(),
                CUSTOMER + "key-md5": base64.b64encode(hashlib.md5(b"k" * 32).digest()).decode()}


class Administration(ConsoleCase):
    shape = "--secure --meta 5 --chunk 3 --policy rs-2-1 --groups 2"

    def record(self, table: str, name: str) -> Locator:
        return self.page.get_by_role("table", name=table).get_by_role("row").filter(
            has=self.page.get_by_role("rowheader", name=name, exact=True))

    def expect_to_fit(self) -> None:
        for size in (PHONE, {"width": 1280, "height": 800}):
            self.page.set_viewport_size(size)
            self.assertEqual(self.page.evaluate(TOO_WIDE), [])

    def test_1_encryption_is_switched_on_and_shown(self) -> None:
        self.store("/vault/old.txt", "/open/plain.txt")
        self.visit("security")
        self.press("Create a key")
        self.dialog.get_by_label("Name", exact=True).fill("pay")
        self.confirm("Create")
        self.press("Rotate the key pay")
        self.confirm("Rotate")
        expect(self.record("Encryption keys", "pay").get_by_role("cell").first).to_have_text("2")
        with self.page.expect_download() as download:
            self.button("Download the key ring").first.click()
        self.assertIn("pay", download.value.path().read_text())
        self.visit("files?select=vault")
        self.press("Storage policy…")
        self.dialog.get_by_label("For new files").fill("rep-3")
        self.run_line(self.confirm("Save"))
        self.press("Encryption…")
        self.dialog.get_by_role("combobox").select_option("pay")
        self.assertEqual(self.confirm("Save"), "dogfs admin policy /vault --key-name pay")
        expect(self.panel).to_contain_text("3 copies (rep-3). They are encrypted with the key pay")

        self.store("/vault/new.txt")
        s3 = Signer(self.gateway.address.removeprefix("http://"),
                    self.gateway.key["access_key"], self.gateway.key["secret_key"])
        s3.ask("PUT", "/vault/own.txt", b"x", CUSTOMER_KEY | {"x-amz-tagging": "team=%3Cb%3E"})
        self.visit("files/vault?select=own.txt")
        expect(self.row("new.txt").get_by_role("img", name="with the key pay")).to_be_visible()
        expect(self.row("old.txt").get_by_role("img")).to_have_count(0)
        expect(self.panel).to_contain_text(re.compile("SSE-C.*Ownerroot.*ETag.*team = <b>"))
        expect(self.button("Download")).to_have_count(0)
        self.visit("files/open?select=plain.txt")
        self.press("Move")
        self.dialog.get_by_role("combobox").fill("/vault/")
        expect(self.dialog).to_contain_text("encrypted as they move")
        self.assertNotIn("dogfs mv", self.confirm("Move"))

    def test_2_a_status_without_the_master_key_is_no_green_tick(self) -> None:
        def lose_key(route: Route) -> None:
            holder = {"name": "meta-1", "holds": "none", "first": None, "trouble": "no such file"}
            route.fulfill(json=self.gateway.ask("GET", "/status").json
                          | {"master_key": {"state": "missing", "servers": [holder]}})

        self.page.route("**/api/v1/status", lose_key)
        self.visit("files/vault?select=new.txt")
        self.page.reload()
        expect(self.safety.locator(".icon.now")).to_be_visible()
        expect(self.panel).to_contain_text("have their master key again")
        self.visit("security")
        expect(self.record("Holders of the master key", "meta-1")).to_contain_text("No such file")

    def test_3_an_admin_manages_tokens_and_certificates(self) -> None:
        self.become("operator", "admin")
        self.visit("security")
        self.press("Create a token")
        expect(self.dialog.get_by_role("option", name="metadata server")).to_have_count(0)
        self.press("Create")
        expect(self.page.get_by_text("dogfs1-chunk-")).to_be_visible()
        self.press("I have kept it")
        expect(self.button("Allow callers without a key…")).to_have_count(0)
        self.page.get_by_role("button", name="Revoke the token").click()
        self.expect_to_fit()
        self.confirm("Revoke")
        self.assertNotIn("unused", self.gateway.run("admin", "token", "list"))
        self.press("Renew the certificate of chunk-2")
        expect(self.dialog).to_contain_text("chunk-2 makes a new key")
        self.assertEqual(self.confirm("Renew"), "dogfs admin certificate renew chunk-2")

    def test_4_members_expiry_and_access_of_a_user(self) -> None:
        key = self.gateway.ask("POST", "/users", {"name": "ann"}).json["access_key"]
        self.gateway.run("admin", "user-group", "add", "staff", "--policies", "readonly")
        self.visit("users?group=staff")
        self.page.get_by_label("ann", exact=True).check()
        expect(self.notice).to_contain_text("ann is in the group staff")
        self.visit("users/ann")
        self.press(f"Expiry of the key {key}")
        self.dialog.get_by_label("Days").fill("30")
        self.run_line(self.confirm("Save"))
        expect(self.record("Access keys", key)).to_contain_text("no use recordedin 30 days")
        self.press("Check access…")
        self.dialog.get_by_label("File or bucket").fill("/vault/old.txt")
        for action, verdict in (("GetObject", "policy readonly allows"), ("PutObject", "Denied")):
            self.dialog.get_by_label("Action", exact=True).fill(f"s3:{action}")
            self.press("Check")
            expect(self.dialog).to_contain_text(verdict)
        self.press("Close")
        self.gateway.ask("PUT", "/policies/v", {"text": "{"})
        self.visit("activity")
        expect(self.page.locator(".audit li").first).to_contain_text(
            "Save access policy v refused: invalid input")

    def test_5_a_metadata_group_is_split_moved_and_missed(self) -> None:
        self.visit("cluster")
        self.press("Split metadata group 0")
        self.assertEqual(self.confirm("Split", typed="0"), "dogfs admin groups split 0")
        self.press("Move metadata group 16384")
        for number in range(1, 6):
            self.dialog.get_by_label(f"meta-{number}").set_checked(number > 2)
        self.press("Show the plan")
        expect(self.button("Show the plan")).to_have_count(0)
        self.run_line(self.confirm("Move"))  # the command waits for the end of the move
        self.server("kill", "meta-3", "meta-4")
        expect(self.safety).to_contain_text("Some files and folders cannot be reached")
        expect(self.page.locator(".findings code").first).to_have_text(
            "dogfs cluster start meta-3 dogfs cluster start meta-4")
        expect(self.page.get_by_text("3 of 5 metadata servers work")).to_be_visible()
        expect(self.page.locator(".group")).to_contain_text("meta-3–does not answer")
        expect(self.record("Metadata groups", "16384")).to_contain_text(
            re.compile("no quorum.*–––"))
        self.expect_to_fit()
        self.server("kill", "meta-1")
        expect(self.page.get_by_role("table", name="Metadata groups")).not_to_contain_text("leads")
