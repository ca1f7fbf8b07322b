"""The settings of a bucket over REST: the same settings as in S3, with the same checks."""

from typing import Any

from rest_case import BucketCase, policy, statement

LIFECYCLE = ("<LifecycleConfiguration><Rule><ID>logs</ID><Filter><Prefix>logs/</Prefix></Filter>"
             "<Status>Enabled</Status><Expiration><Days>30</Days></Expiration></Rule>"
             "</LifecycleConfiguration>")


class Settings(BucketCase):
    def public_policy(self) -> str:
        return policy(statement("Allow", "GetObject", self.bucket + "/*") | {"Principal": "*"})

    def test_policy_and_public_access_block(self) -> None:
        self.put("k")
        body, query = {"path": self.bucket, "text": self.public_policy()}, f"?path={self.bucket}"
        self.ask("PUT", "/bucket/policy", body | {"text": "{"}, 400)
        self.ask("PUT", "/bucket/policy", body | {"path": self.bucket + "/k"}, 400)
        self.ask("PUT", "/bucket/policy", body)
        self.assertEqual(self.ask("GET", "/bucket/policy" + query).json, body)
        self.assertEqual(self.root.send("GET", self.bucket + "/k").status, 200)
        self.ask("DELETE", "/bucket/policy" + query)
        self.ask("PUT", "/bucket/public-access", {"path": self.bucket, "block_public_policy": True})
        self.ask("PUT", "/bucket/policy", body, 403)
        self.assertEqual(self.root.send("GET", self.bucket + "/k").status, 403)
        block = self.ask("GET", "/bucket/public-access" + query).json
        self.assertEqual([name for name in block if block[name] is True], ["block_public_policy"])
        self.assertIn(b"<BlockPublicPolicy>true<",
                      self.s3(self.root, "GET", self.bucket + "?publicAccessBlock").body)

    def test_lifecycle(self) -> None:
        route = f"/bucket/lifecycle?path={self.bucket}"
        self.ask("PUT", "/bucket/lifecycle",
                 {"path": self.bucket, "text": LIFECYCLE.replace("30", "-1")}, 400)
        self.ask("PUT", "/bucket/lifecycle", {"path": self.bucket, "text": LIFECYCLE})
        rule, = self.ask("GET", route).json["rules"]
        self.assertEqual((rule["prefix"], rule["days"], rule["date"]), ("logs/", 30, None))
        self.s3(self.root, "GET", self.bucket + "?lifecycle")
        self.ask("DELETE", route)
        self.s3(self.root, "GET", self.bucket + "?lifecycle", status=404)

    def test_tags(self) -> None:
        for tags in ({"a": "1", "b c": "x=y+z&é"}, {"a": "2"}, {}):
            self.ask("PUT", "/bucket/tags", {"path": self.bucket, "tags": tags})
            for bad in ({"aws:x": "1"}, {"": "1"}, {"a": 1}, {str(n): "" for n in range(51)}):
                self.ask("PUT", "/bucket/tags", {"path": self.bucket, "tags": bad}, 400)
            self.assertEqual(self.ask("GET", f"/bucket/tags?path={self.bucket}").json["tags"], tags)

    def test_each_setting_needs_its_action(self) -> None:
        bodies: dict[str, dict[str, Any]] = {
            "policy": {"text": self.public_policy()}, "public-access": {},
            "lifecycle": {"text": LIFECYCLE}, "tags": {"tags": {}}}
        for method, name, action in (
                ("GET", "policy", "GetBucketPolicy"), ("PUT", "policy", "PutBucketPolicy"),
                ("DELETE", "policy", "DeleteBucketPolicy"),
                ("GET", "public-access", "GetBucketPublicAccessBlock"),
                ("PUT", "public-access", "PutBucketPublicAccessBlock"),
                ("GET", "lifecycle", "GetLifecycleConfiguration"),
                ("PUT", "lifecycle", "PutLifecycleConfiguration"),
                ("DELETE", "lifecycle", "PutLifecycleConfiguration"),
                ("GET", "tags", "GetBucketTagging"), ("PUT", "tags", "PutBucketTagging")):
            body = {"path": self.bucket} | bodies[name] if method == "PUT" else None
            route = f"/bucket/{name}" + ("" if body else f"?path={self.bucket}")
            denied = self.user_denied(statement("Deny", action, "*"))
            self.ask(method, route, body, 403, **denied.rest)
            self.ask(method, route, body, **self.user(statement("Allow", action, self.bucket)).rest)
