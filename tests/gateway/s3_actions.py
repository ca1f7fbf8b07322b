"""Each request needs all the actions that Amazon names for it, and supplies its condition keys."""

import base64
import dataclasses
import json
import time

from s3_case import HOLD, NUMBERS, S3Case, date_in, retained, texts_of, xml
from s3_signer import Headers, Signer
from s3_strangers import send_form

TAGS = {"x-amz-tagging": "public=yes"}
PUBLIC = {"x-amz-acl": "public-read"}
TAGGING = xml("Tagging", xml("TagSet", xml("Tag", Key="public", Value="yes")))
BYPASS = {"x-amz-bypass-governance-retention": "true"}


class Actions(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.enable_lock()
        self.version = self.put("/a")
        self.source = {"x-amz-copy-source": self.bucket + "/a"}

    def user_denied(self, action: str, condition: object = None, key: str = "") -> Signer:
        """Creates a user who may do everything except this action."""
        name = f"user-{next(NUMBERS)}"
        denial = {"Effect": "Deny", "Action": f"s3:{action}",
                  "Resource": f"arn:aws:s3:::{self.bucket[1:]}/{key}" if key else "*",
                  **({"Condition": condition} if condition else {})}
        (self.place / "policy").write_text(json.dumps({"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}, denial]}))
        self.gateway.run("admin", "user-policy", "add", name, str(self.place / "policy"))
        made = self.gateway.ask("POST", "/users", {"name": name, "policies": [name]}).json
        return dataclasses.replace(self.root, access_key=made["access_key"],
                                   secret_key=made["secret_key"])

    def status(self, user: Signer, method: str, target: str, headers: Headers | None = None,
               body: str = "") -> int:
        return user.ask(method, self.bucket + target, body.encode(), headers).status

    def test_headers_of_a_new_object_need_their_actions(self) -> None:
        for action, headers in [("PutObjectAcl", PUBLIC), ("PutObjectTagging", TAGS),
                                ("PutObjectAcl", {"x-amz-grant-read": "id=root"}),
                                ("PutObjectRetention", retained()), ("PutObjectLegalHold", HOLD)]:
            user = self.user_denied(action)
            copy = self.source | {"x-amz-tagging-directive": "REPLACE"}
            for method, target, more in [("PUT", "/b", {}), ("POST", "/b?uploads", {}),
                                         ("PUT", "/b", copy)]:
                with self.subTest(action=action, target=target, more=more):
                    self.assertEqual(self.status(user, method, target, more), 200)
                    self.assertEqual(self.status(user, method, target, more | headers), 403)

    def test_headers_of_a_new_bucket_need_their_actions(self) -> None:
        lock = {"x-amz-bucket-object-lock-enabled": "true"}
        for action, headers in [
                ("PutBucketAcl", PUBLIC), ("PutBucketVersioning", lock),
                ("PutBucketObjectLockConfiguration", lock),
                ("PutBucketOwnershipControls", {"x-amz-object-ownership": "ObjectWriter"})]:
            user, suffix = self.user_denied(action), f"-{next(NUMBERS)}"
            self.assertEqual(self.status(user, "PUT", suffix, headers), 403, action)
            self.assertEqual(self.status(user, "PUT", suffix, {"x-amz-acl": "private"}), 200)

    def test_copied_tags_need_the_actions_of_tags(self) -> None:
        self.put("/a", headers=TAGS)
        for user in [self.user_denied("GetObjectTagging"), self.user_denied("PutObjectTagging"),
                     self.user_denied("PutObject",
                                      {"StringEquals": {"s3:RequestObjectTag/public": "yes"}})]:
            self.assertEqual(self.status(user, "PUT", "/b", self.source), 403)
            without = self.source | {"x-amz-tagging-directive": "REPLACE"}
            self.assertEqual(self.status(user, "PUT", "/b", without), 200)

    def test_versions_have_their_own_actions(self) -> None:
        user = self.user_denied("*ObjectVersion*")
        for method, selector, headers, body in [
                ("GET", "x-id", {}, ""), ("GET", "tagging", {}, ""), ("GET", "acl", {}, ""),
                ("PUT", "tagging", {}, TAGGING), ("DELETE", "tagging", {}, ""),
                ("PUT", "acl", PUBLIC, ""),
                ("GET", "attributes", {"x-amz-object-attributes": "ETag"}, ""),
                ("DELETE", "x-id", {}, "")]:
            with self.subTest(method=method, selector=selector):
                self.assertEqual(
                    self.status(user, method, f"{self.version}&{selector}", headers, body), 403)
                self.assertLess(self.status(user, method, f"/a?{selector}", headers, body), 300)

    def test_attributes_need_the_right_to_read(self) -> None:
        self.assertEqual(self.status(self.user_denied("GetObject"), "GET", "/a?attributes",
                                     {"x-amz-object-attributes": "ETag"}), 403)

    def test_empty_version_id_is_refused(self) -> None:
        for method in ("GET", "DELETE"):
            self.ask(method, "/a?versionId=", status=400)
        self.ask("PUT", "/b", "", {"x-amz-copy-source": self.bucket + "/a?versionId="}, 400)
        self.ask("PUT", "/a?uploadId=&partNumber=1", "other", status=404)
        self.assertEqual(self.keys(), ["a"])

    def test_reads_show_tags_and_locks_only_with_their_actions(self) -> None:
        self.put("/a", headers=TAGS | HOLD | retained())
        shown = {"GetObjectTagging": "x-amz-tagging-count",
                 "GetObjectRetention": "x-amz-object-lock-mode",
                 "GetObjectLegalHold": "x-amz-object-lock-legal-hold"}
        for action, hidden in shown.items():
            headers = self.user_denied(action).ask("HEAD", self.bucket + "/a").headers
            self.assertEqual([name for name in shown.values() if name not in headers], [hidden])

    def test_each_deleted_key_is_judged_by_itself(self) -> None:
        self.put("/b")
        asked = xml("Delete", xml("Object", Key="a"), xml("Object", Key="b"))
        answer = self.expect(self.user_denied("DeleteObject", key="a").ask(
            "POST", self.bucket + "?delete", asked.encode()), 200)
        self.assertEqual(texts_of(answer, "Error/{*}Code"), ["AccessDenied"])
        self.assertEqual(texts_of(answer, "Deleted/{*}Key"), ["b"])
        self.assertEqual(self.keys(""), ["a"])

    def test_bypass_needs_its_action_only_for_a_governed_version(self) -> None:
        governed = self.put("/b", headers=retained("GOVERNANCE"))
        user = self.user_denied("BypassGovernanceRetention")
        self.assertEqual(self.status(user, "DELETE", governed, BYPASS), 403)
        self.assertEqual(self.status(user, "PUT", "/b?retention", BYPASS, xml("Retention")), 403)
        self.assertEqual(self.status(user, "DELETE", self.version, BYPASS), 204)

    def test_condition_keys_come_from_parameters_headers_and_documents(self) -> None:
        retention = xml("Retention", Mode="GOVERNANCE", RetainUntilDate=date_in(9000))
        location = xml("CreateBucketConfiguration", LocationConstraint="far")
        redirect, grant = "x-amz-website-redirect-location", "x-amz-grant-read"
        rows: list[tuple[str, str, str, str, Headers, str]] = [
            ("prefix", "p", "GET", "?versions&prefix=p", {}, ""),
            ("delimiter", "d", "GET", "?list-type=2&delimiter=d", {}, ""),
            ("max-keys", "7", "GET", "?max-keys=7", {}, ""),
            ("x-amz-acl", "public-read", "PUT", "?acl", PUBLIC, ""),
            (grant, "id=root", "PUT", "/a?acl", {grant: "id=root"}, ""),
            (redirect, "/r", "PUT", "/b", {redirect: "/r"}, ""),
            ("x-amz-storage-class", "ONEZONE_IA", "POST", "/b?uploads",
             {"x-amz-storage-class": "ONEZONE_IA"}, ""),
            ("x-amz-copy-source", self.bucket[1:] + "/a", "PUT", "/b",
             {"x-amz-copy-source": self.bucket + "/%61"}, ""),
            ("if-none-match", "*", "PUT", "/c", {"if-none-match": "*"}, ""),
            ("if-match", "*", "DELETE", "/b", {"if-match": "*"}, ""),
            ("ObjectCreationOperation", "false", "POST", "/b?uploads", {}, ""),
            ("RequestObjectTag/public", "yes", "PUT", "/a?tagging", {}, TAGGING),
            ("object-lock-mode", "GOVERNANCE", "PUT", "/a?retention", {}, retention),
            ("object-lock-legal-hold", "ON", "PUT", "/a?legal-hold", {},
             xml("LegalHold", Status="ON")),
            ("LocationConstraint", "far", "PUT", "-new", {}, location),
            ("signatureversion", "AWS4-HMAC-SHA256", "GET", "/a", {}, ""),
            ("authType", "REST-HEADER", "GET", "/a", {}, ""),
            ("x-amz-content-sha256", "UNSIGNED-PAYLOAD", "PUT", "/b", {}, "")]
        for key, value, method, target, headers, body in rows:
            with self.subTest(key):
                for operator, denied in [("StringEquals", True), ("StringNotEquals", False)]:
                    user = self.user_denied("*" if key != "x-amz-copy-source" else "PutObject",
                                            {operator: {f"s3:{key}": value}})
                    status = self.status(user, method, target, headers, body)
                    self.assertIn(status, [403] if denied else [200, 204])

    def test_new_policy_speaks_before_bad_encryption_is_refused(self) -> None:
        user, asked = self.user_who_may("PutObject"), {"x-amz-server-side-encryption": "ROT13"}
        self.assertEqual(self.status(user, "PUT", "/b", asked), 400)
        self.ask("DELETE", "?policy", status=204)
        self.assertEqual(self.status(user, "PUT", "/b", asked), 403)

    def test_links_tell_their_age(self) -> None:
        path = self.bucket + "/a"
        patient = self.user_denied("*", {"NumericGreaterThan": {"s3:signatureAge": 600_000}})
        self.expect(patient.send("GET", patient.link("GET", path)), 200)
        self.expect(patient.send("GET", patient.link_v2("GET", path)), 403)
        hasty = self.user_denied("*", {"NumericGreaterThan": {"s3:signatureAge": 100}})
        link = hasty.link("GET", path)
        time.sleep(0.2)
        self.expect(hasty.send("GET", link), 403)

    def test_parts_are_judged_with_the_headers_of_their_upload(self) -> None:
        for key, headers, status in [("RequestObjectTag/public", TAGS, 200),
                                     ("x-amz-acl", PUBLIC, 200), ("x-amz-acl", TAGS, 403)]:
            user = self.user_denied("PutObject", {"Null": {f"s3:{key}": "true"}})
            upload, parts = self.begin_upload("/b", headers)
            self.assertEqual(self.status(user, "PUT", upload + "&partNumber=1", {}, "kept"), status)
            for _ in ("completes", "repeats it after a lost answer"):
                self.assertEqual(self.status(user, "POST", upload, {}, parts), status)

    def test_forms_get_the_same_decision(self) -> None:
        def send(user: Signer, fields: dict[str, str]) -> int:
            conditions = [["starts-with", f"${name}", ""] for name in ["bucket", "key", *fields]]
            policy = base64.b64encode(json.dumps({
                "expiration": date_in(600),
                "conditions": [*conditions, ["starts-with", "$content-type", "image/"]]}).encode())
            return send_form(self, {"key": "b", "content-type": "image/png", **fields,
                                    **user.form_v2(policy.decode())}).status

        for user, fields in [
                (self.user_denied("PutObjectAcl"), {"acl": "public-read"}),
                (self.user_denied("*", {"StringEquals": {"s3:RequestObjectTag/public": "yes"}}),
                 {"tagging": TAGGING}),
                (self.root, {"content-type": "image/png,text/html"})]:
            self.assertEqual((send(user, {}), send(user, fields)), (204, 403), fields)
        self.assertEqual(
            send(self.user_denied("*", {"StringEquals": {"s3:authType": "POST"}}), {}), 403)
