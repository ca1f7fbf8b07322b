"""Access policies, ACLs and ownership: who may do what, and why."""

import dataclasses
import json
from typing import Any

from s3_case import HOLD, NUMBERS, S3Case, date_in, retained, texts_of, xml
from s3_signer import Headers, Signer

Statement = dict[str, Any]
TAGS = xml("Tagging", xml("TagSet", xml("Tag", Key="class", Value="secret")))
PUBLIC = {"x-amz-acl": "public-read"}


def document(*statements: Statement) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


class RightsCase(S3Case):
    def rule(self, effect: str, action: str, path: str = "*", **more: Any) -> Statement:
        """Builds a policy statement. `path` is appended to the bucket's name."""
        return {"Effect": effect, "Action": "s3:" + action,
                "Resource": f"arn:aws:s3:::{self.bucket[1:]}{path}", **more}

    def user(self, *statements: Statement) -> Signer:
        """Creates a user with these statements. `self.name` then names the user and policy."""
        self.name = f"user-{next(NUMBERS)}"
        if statements:
            (self.place / "policy").write_text(document(*statements))
            self.gateway.run("admin", "user-policy", "add", self.name, str(self.place / "policy"))
        key = self.gateway.ask("POST", "/users", {
            "name": self.name, "policies": [self.name] if statements else []}).json
        return dataclasses.replace(self.root, access_key=key["access_key"],
                                   secret_key=key["secret_key"])

    def by(self, user: Signer, status: int, method: str, target: str, body: str = "",
           headers: Headers | None = None) -> None:
        self.expect(user.ask(method, self.bucket + target, body.encode(), headers), status)

    def set_policy(self, *statements: Statement, status: int = 204) -> str:
        text = document(*({"Principal": "*"} | statement for statement in statements))
        return self.ask("PUT", "?policy", text, status=status).body.decode()


class Rights(RightsCase):
    def test_deny_of_the_bucket_wins_over_allow_of_the_user(self) -> None:
        self.put("/k")
        user = self.user(self.rule("Allow", "*"))
        self.by(user, 200, "GET", "/k")
        self.set_policy(self.rule("Deny", "GetObject"))
        for target in ["/k", "/k?versionId=", "/k?attributes"]:
            headers = {"x-amz-object-attributes": "ETag"} if "attributes" in target else {}
            self.assertIn(user.ask("GET", self.bucket + target, b"", headers).status, [400, 403])

    def test_versions_have_their_own_actions(self) -> None:
        self.set_versioning()
        old = self.put("/k")
        self.put("/k")
        denied = self.user(self.rule("Allow", "*"), self.rule("Deny", "*ObjectVersion*"))
        allowed = self.user(self.rule("Allow", "*ObjectVersion*"))
        for status, method, query, body in [
                (200, "GET", "", ""), (200, "GET", "acl", ""), (200, "PUT", "tagging", TAGS),
                (200, "GET", "tagging", ""), (204, "DELETE", "tagging", ""),
                (204, "DELETE", "", "")]:
            version, current = (f"{old}&{query}", f"/k?{query}") if query else (old, "/k")
            self.by(denied, 403, method, version, body)
            self.by(allowed, 403, method, current, body)
            self.by(allowed, status, method, version, body)
            self.by(denied, status, method, current, body)

    def test_owning_an_object_gives_no_right_over_its_lock(self) -> None:
        self.enable_lock()
        user = self.user(self.rule("Allow", "PutObject"))
        self.by(user, 200, "PUT", "/k")
        self.by(user, 200, "GET", "/k")
        self.by(user, 403, "PUT", "/k?legal-hold", xml("LegalHold", Status="OFF"))
        self.by(user, 403, "PUT", "/k?retention",
                xml("Retention", Mode="COMPLIANCE", RetainUntilDate=date_in(60)))

    def test_write_grant_removes_no_version_and_sets_no_lock(self) -> None:
        self.enable_lock()
        self.ask("PUT", "?acl", headers={"x-amz-acl": "public-read-write"})
        version, user = self.put("/k"), self.user()
        self.by(user, 204, "DELETE", "/k")
        self.by(user, 403, "DELETE", version)
        self.by(user, 403, "PUT", "/k", "", HOLD)
        self.assert_kept(version)

    def test_headers_of_a_put_need_their_actions(self) -> None:
        writer = self.user(self.rule("Allow", "PutObject"))
        denied = self.user(self.rule("Allow", "*"), self.rule("Deny", "PutObject?*"))
        for headers, status in [(PUBLIC, 403), ({"x-amz-tagging": "a=b"}, 403),
                                ({"x-amz-acl": "bucket-owner-full-control"}, 200)]:
            self.by(writer, status, "PUT", "/k", "", headers)
            self.by(denied, 403, "PUT", "/k", "", headers)

    def test_bucket_policy_cannot_lock_the_owner_out(self) -> None:
        self.bucket += "-own"
        owner = self.user(self.rule("Allow", "CreateBucket"))
        self.by(owner, 200, "PUT", "")
        text = document(self.rule("Deny", "*", Principal="*"))
        self.by(owner, 204, "PUT", "?policy", text)
        self.by(owner, 403, "GET", "")
        self.by(owner, 200, "GET", "?policy")
        self.by(owner, 204, "PUT", "?policy", text)
        self.by(owner, 204, "DELETE", "?policy")
        self.by(owner, 200, "GET", "")

    def test_deny_of_the_administrator_holds_for_the_owner(self) -> None:
        self.bucket += "-own"
        owner = self.user(self.rule("Allow", "CreateBucket"), self.rule("Deny", "PutBucketPolicy"))
        self.by(owner, 200, "PUT", "")
        self.by(owner, 403, "PUT", "?policy", document(self.rule("Allow", "*", Principal="*")))

    def test_missing_key_is_told_only_to_a_caller_who_may_list(self) -> None:
        self.set_versioning()
        self.put("/k")
        self.ask("DELETE", "/deleted", status=204)
        reader = self.user(self.rule("Allow", "GetObject"))
        lister = self.user(self.rule("Allow", "ListBucket"))
        for target, read, listed in [("/k", 200, 403), ("/none", 403, 404), ("/deleted", 403, 404)]:
            self.by(reader, read, "GET", target)
            self.by(lister, listed, "GET", target)

    def test_conditions_see_tags_and_locks(self) -> None:
        self.enable_lock()
        secret = {"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}
        tagging = {"StringEquals": {"s3:RequestObjectTag/class": "secret"}}
        long = {"NumericGreaterThan": {"s3:object-lock-remaining-retention-days": 1}}
        self.set_policy(self.rule("Deny", "GetObject", Condition=secret),
                        self.rule("Deny", "PutObjectTagging", Condition=tagging),
                        self.rule("Deny", "PutObjectRetention", Condition=long))
        user = self.user(self.rule("Allow", "*"))
        self.by(user, 200, "PUT", "/k", "", retained("GOVERNANCE", 86_000))
        self.by(user, 403, "PUT", "/k", "", retained("GOVERNANCE", 87_000))
        self.by(user, 403, "PUT", "/k?tagging", TAGS)
        self.by(user, 200, "GET", "/k")
        self.ask("PUT", "/k?tagging", TAGS)
        self.by(user, 403, "GET", "/k")

    def test_public_access_block(self) -> None:
        self.put("/k", headers=PUBLIC)
        everybody = self.rule("Allow", "GetObject", Condition={"Null": {"aws:userid": "true"}})
        self.set_policy(everybody)
        for flags, status in [(["IgnorePublicAcls"], 200), (["RestrictPublicBuckets"], 200),
                              (["IgnorePublicAcls", "RestrictPublicBuckets", "BlockPublicAcls",
                                "BlockPublicPolicy"], 403)]:
            self.ask("PUT", "?publicAccessBlock",
                     xml("PublicAccessBlockConfiguration", **dict.fromkeys(flags, "true")))
            self.expect(self.gateway.request("GET", self.bucket + "/k"), status)
        self.set_policy(everybody, status=403)
        self.ask("PUT", "/k", "", PUBLIC, 403)

    def test_grantees_have_to_exist(self) -> None:
        self.user()  # without a mail address
        grant = xml("Grant", xml("Grantee", EmailAddress=""), Permission="READ")
        acl = xml("AccessControlPolicy", xml("AccessControlList", grant))
        self.ask("PUT", "?acl", acl, status=400)
        self.ask("PUT", "/k", "", {"x-amz-grant-read": f"id={self.name}.0123456789abcdef"}, 400)

    def test_object_of_the_bucket_owner_has_no_label(self) -> None:
        self.bucket += "-own"
        owner = self.user(self.rule("Allow", "CreateBucket"))
        self.by(owner, 200, "PUT", "")
        self.by(owner, 200, "PUT", "/private", "", {"x-amz-acl": "private"})
        self.by(owner, 200, "PUT", "/public", "", PUBLIC)
        self.assertNotIn("s3.acl", self.gateway.run("stat", self.bucket + "/private"))
        self.assertIn("s3.acl", self.gateway.run("stat", self.bucket + "/public"))


class FlawedPolicies(RightsCase):
    def notes(self, name: str) -> list[str]:
        notes = [note for note in json.loads(self.gateway.run("status", "--json"))["notes"]
                 if f" {name} " in note]
        text = self.gateway.run("status")
        for note in notes:
            self.assertIn(note, text)
        return notes

    def test_new_policy_is_refused_with_the_place(self) -> None:
        good = self.rule("Allow", "GetObject")
        nobody = {"AWS": "arn:aws:iam:::user/nobody"}
        for place, statement in [("Action", self.rule("Deny", "GetObjects")),
                                 ("Principal", self.rule("Deny", "*", Principal=nobody))]:
            self.assertIn("Statement 2, " + place, self.set_policy(good, statement, status=400))
        self.assertEqual(texts_of(self.ask("GET", "?policy", status=404), "Code"),
                         ["NoSuchBucketPolicy"])
        with self.assertRaisesRegex(AssertionError, "Statement 2, Action"):
            self.user(good, self.rule("Deny", "GetObjects"))

    def test_renamed_bucket_keeps_its_deny_and_is_reported(self) -> None:
        self.put("/secret")
        self.put("/open")
        user = self.user(self.rule("Allow", "*"))
        self.set_policy(self.rule("Deny", "GetObject", "/secret"))
        self.assertEqual(self.notes(self.bucket[1:]), [])
        self.gateway.run("mv", self.bucket, self.bucket + "-new")
        self.bucket += "-new"
        self.by(user, 403, "GET", "/secret")
        self.by(user, 200, "GET", "/open")
        name = self.bucket[1:]
        self.assertIn("put-bucket-policy --bucket " + name, self.notes(name)[0])
        self.ask("DELETE", "?policy", status=204)
        self.assertEqual(self.notes(self.bucket[1:]), [])

    def test_policy_of_an_earlier_release_denies_and_is_reported(self) -> None:
        self.put("/k")
        user = self.user(self.rule("Allow", "*"))
        checked = self.native("status", "--check").returncode
        text = document(self.rule("Allow", "*"), self.rule(
            "Deny", "GetObject", Condition={"StringLike": {"s3:NoSuchKey": "*"}}))
        self.gateway.run("label", "/.users/policies/" + self.name, "xattr:s3.record=" + text)
        self.by(user, 403, "GET", "/k")
        self.by(user, 200, "PUT", "/k")
        self.assertIn(f"user-policy add {self.name} FILE --replace", self.notes(self.name)[0])
        self.assertEqual(self.native("status", "--check").returncode, checked)


class CheckCommand(RightsCase):
    def check(self, user: str, action: str, path: str, *more: str) -> dict[str, Any]:
        answer: dict[str, Any] = json.loads(self.gateway.run(
            "admin", "user-policy", "check", user, action, self.bucket[1:] + path, *more, "--json"))
        return answer

    def test_names_the_rule_that_decides(self) -> None:
        self.put("/public", headers=PUBLIC)
        self.put("/k")
        outside = {"NotIpAddress": {"aws:SourceIp": "10.0.0.0/8"}}
        self.set_policy(self.rule("Deny", "PutObject", Sid="Office", Condition=outside))
        self.user(self.rule("Allow", "ListBucket"), self.rule("Allow", "*Object", "/k"))
        inside = ["--condition", "aws:SourceIp=10.0.0.7", "--condition", "s3:x-amz-acl=private"]
        for words, expected in [
                (["root", "s3:PutObject", "/k"], (True, "root", None)),
                ([self.name, "s3:PutObject", "/k"], (False, "bucket_policy", 1)),
                ([self.name, "s3:PutObject", "/k", *inside], (True, "user_policy", 2)),
                ([self.name, "s3:GetObject", "/k", "--version-id", "null"],
                 (False, "default", None)),
                (["*", "s3:GetObject", "/public"], (True, "object_acl", None))]:
            answer = self.check(*words)
            self.assertEqual((answer["allowed"], answer["decided_by"], answer.get("statement")),
                             expected, words)
        self.assertEqual(
            self.gateway.run("admin", "user-policy", "check", self.name, "s3:PutObject",
                             f"arn:aws:s3:::{self.bucket[1:]}/k"),
            f"denied: statement 1 (Office) of the policy of the bucket {self.bucket[1:]} "
            "denies it\n")
        self.gateway.run("admin", "user", "disable", self.name)
        self.assertFalse(self.check(self.name, "s3:ListBucket", "")["allowed"])

    def test_refuses_a_question_without_an_answer(self) -> None:
        for words, error in [(["nobody", "s3:GetObject", "/k"], "no user nobody"),
                             (["*", "s3:GetObjects", "/k"], "no action"),
                             (["*", "s3:GetObject", ""], "does not apply"),
                             (["*", "s3:GetObject", "-none/k"], "no bucket"),
                             (["*", "s3:GetObject", "/k", "--condition", "s3:X=1"], "supported"),
                             (["*", "s3:GetObject", "/k", "--condition", "aws:userid=1"], "leave")]:
            with self.assertRaisesRegex(AssertionError, error):
                self.check(*words)
