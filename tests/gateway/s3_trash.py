"""The trash of a deleted bucket is closed to the owner of the next bucket of that name."""

import dataclasses
import json
from typing import Any

from local_gateway import Answer
from s3_case import NUMBERS, S3Case
from s3_signer import Signer


class Trash(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.gateway.run("trash", "1d")
        self.addCleanup(self.gateway.run, "trash", "0s")
        self.alice, self.bob = self.new_user(), self.new_user()
        self.name = self.bucket + "-reused"
        self.path = self.name + "/deep/diary"

    def new_user(self) -> Signer:
        key = self.gateway.ask("POST", "/users", {"name": f"user-{next(NUMBERS)}",
                                                  "policies": ["own-buckets"]}).json
        return dataclasses.replace(self.root, access_key=key["access_key"],
                                   secret_key=key["secret_key"])

    def rest(self, who: Signer, method: str, path: str, body: Any = None) -> Answer:
        return who.ask(method, "/api/v1" + path, json.dumps(body).encode() if body else b"")

    def put_and_delete(self, who: Signer, content: bytes) -> None:
        self.expect(who.ask("PUT", self.path, content), 200)
        self.expect(who.ask("DELETE", self.path), 204)

    def alice_leaves(self) -> None:
        self.expect(self.alice.ask("PUT", self.name), 200)
        self.put_and_delete(self.alice, b"of alice")
        self.assertIn(b"diary", self.rest(self.alice, "GET", "/trash").body)
        self.expect(self.alice.ask("DELETE", self.name), 204)

    def assert_closed_to_bob(self) -> None:
        after, more = "", True
        while more:
            page = self.rest(self.bob, "GET", f"/trash?limit=1&after={after}")
            self.assertNotIn(b"diary", page.body)
            after = "".join(f"%{byte:02X}" for byte in page.json.get("last", "").encode())
            more = page.json["more"]
        place = next("/.trash/" + entry["name"]
                     for entry in self.rest(self.root, "GET", "/trash").json["entries"]
                     if entry.get("was") == self.path)
        for path in (self.path, place):
            self.expect(self.rest(self.bob, "POST", "/trash/restore", {"path": path}), 404)
        self.expect(self.rest(self.root, "POST", "/trash/restore", {"path": place}), 409)
        self.put_and_delete(self.bob, b"of bob")
        self.expect(self.rest(self.bob, "POST", "/trash/restore", {"path": self.path}), 200)
        self.assertEqual(self.bob.ask("GET", self.path).body, b"of bob")
        self.expect(self.rest(self.root, "POST", "/trash/restore",
                              {"path": place, "to": self.bucket + "/saved"}), 200)

    def test_a_new_bucket_does_not_inherit_the_trash(self) -> None:
        self.alice_leaves()
        self.expect(self.bob.ask("PUT", self.name), 200)
        self.assert_closed_to_bob()

    def test_an_older_bucket_that_is_renamed_does_not_inherit_the_trash(self) -> None:
        self.expect(self.bob.ask("PUT", self.name + "-older"), 200)
        self.alice_leaves()
        self.gateway.run("mv", self.name + "-older", self.name)
        self.assert_closed_to_bob()
