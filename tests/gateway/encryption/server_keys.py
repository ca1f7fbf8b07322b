"""SSE-S3, aws:kms and the encryption of buckets."""

import hashlib
import itertools
import json

from s3_case import texts_of, wait_until
from s3_signer import with_query
from s3_strangers import send_form

from encryption.case import (
    AES,
    KEY_ID,
    KMS,
    MINE,
    OTHER,
    SSE,
    EncryptionCase,
    of_source,
    offered,
    setting,
)


class ServerKeys(EncryptionCase):
    def test_opentofu_takes_its_lock(self) -> None:
        lock = AES | {"if-none-match": "*"}
        taken = self.ask("PUT", "/state.tflock", "mine", lock)
        self.assertEqual(taken.headers["etag"], f'"{hashlib.md5(b"mine").hexdigest()}"')
        self.ask("PUT", "/state.tflock", "yours", lock, 412)
        self.assert_holds("/state.tflock", "mine", AES)

    def test_objects_of_every_size_leave_no_plain_text(self) -> None:
        self.put("/plain", "a text in plain sight")
        for kind, lines in itertools.product([AES, KMS, MINE], [0, 1, 5_000, 100_000]):
            text = "the bone is buried here" * lines
            self.assert_kind(self.ask("PUT", "/a", text, kind), kind)
            self.assert_holds("/a", text, kind)
            self.assert_kind(self.ask("HEAD", "/a", "", offered(kind)), kind)
        part = self.ask("GET", "/a", "", MINE | {"range": "bytes=32760-98400"}, 206)
        self.assertEqual(part.body.decode(), text[32760:98401])
        found = self.files_with(b"a text in plain sight", b"the bone is buried")
        self.assertEqual({text for _, text in found}, {b"a text in plain sight"})

    def test_copies_between_all_kinds(self) -> None:
        kinds, text = [{}, AES, KMS, MINE, OTHER], "0123456789" * 7000
        for source, target in itertools.product(kinds, kinds):
            self.put("/a", text, source | {"x-amz-meta-dog": "rex"})
            copy = {"x-amz-copy-source": self.bucket + "/a"} | of_source(source) | target
            self.assert_kind(self.ask("PUT", "/b", "", copy), target)
            self.assert_holds("/b", text, target)
            head = self.ask("HEAD", "/b", "", offered(target) | {"x-amz-checksum-mode": "ENABLED"})
            self.assertEqual(head.headers["x-amz-meta-dog"], "rex")
            self.assertIn("x-amz-checksum-crc64nvme", head.headers)

    def test_a_copy_onto_itself_changes_the_key_and_keeps_older_versions(self) -> None:
        self.set_versioning()
        first = self.put("/a", headers=MINE)
        self.ask("PUT", "/a", "", {"x-amz-copy-source": self.bucket + "/a"} | of_source(MINE) | KMS)
        self.assert_holds("/a", "kept", KMS)
        self.assert_holds(first, "kept", MINE)

    def test_a_copy_onto_itself_takes_the_newest_version_of_its_key(self) -> None:
        def versions_in_use() -> set[int]:
            rows = self.gateway.run("admin", "export", "-").splitlines()
            return {segment[2] for row in rows for segment in json.loads(row).get("segments", [])}

        def renewed() -> bool:
            self.ask("PUT", "/a", "", {"x-amz-copy-source": self.bucket + "/a"} | KMS)
            return bool(versions_in_use() - before)

        self.put("/a", headers=KMS)
        before = versions_in_use()
        self.gateway.run("admin", "key", "rotate", "backups")
        wait_until("the object has the new version", renewed)
        self.assert_holds("/a", "kept", KMS)

    def test_keys_are_named_as_kms_names_them(self) -> None:
        for name in ["alias/backups", "alias/aws/s3",
                     "arn:aws:kms:us-east-1:111122223333:key/backups"]:
            self.put("/a", headers=KMS | {KEY_ID: name})
            self.assert_holds("/a", "kept", KMS | {KEY_ID: name})

    def test_kms_without_a_key_id_is_the_default_key(self) -> None:
        unnamed = {SSE: "aws:kms"}
        self.put("/put", headers=unnamed)
        self.put("/copy", "", unnamed | {"x-amz-copy-source": self.bucket + self.put("/plain")})
        self.ask("POST", *self.begin_upload("/parts", unnamed))
        for key in ("/put", "/copy", "/parts"):
            self.assert_holds(key, "kept", unnamed | {KEY_ID: "default"})

    def test_wrong_requests_store_nothing(self) -> None:
        for code, headers in [
                ("KMS.NotFoundException", KMS | {KEY_ID: "missing"}),
                ("InvalidArgument", {SSE: "unknown"}),
                ("InvalidArgument", {SSE: ""}), ("InvalidArgument", {KEY_ID: "backups"}),
                ("InvalidArgument", KMS | AES), ("InvalidArgument", AES | MINE),
                ("InvalidArgument", KMS | {KEY_ID: "alias/"}),
                ("NotImplemented", KMS | {SSE: "aws:kms:dsse"}),
                ("NotImplemented", KMS | {SSE + "-context": "e30="})]:
            self.assert_refused(code, "PUT", "/a", headers, "secret")
            self.assert_refused(code, "POST", "/a?uploads", headers)
        self.assertEqual(self.keys() + self.keys("?uploads"), [])
        self.assert_refused("InvalidArgument", "GET", self.put("/a", headers=AES), AES)

    def test_links_and_forms_ask_for_encryption(self) -> None:
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        for kind in [AES, MINE]:
            link = self.root.link("PUT", with_query(self.bucket + "/link", kind))
            self.expect(self.root.send("PUT", link, b"sent"), 200)
            self.assert_kind(self.expect(send_form(self, {"key": "form"} | kind), 204), kind)
            self.assert_holds("/link", "sent", kind)
            self.assert_holds("/form", "sent", kind)

    def test_a_policy_that_demands_encryption_allows_multipart_uploads(self) -> None:
        user = self.user_who_may("PutObject", condition={"StringEquals": {"s3:" + SSE: "AES256"}})
        for headers, status in [({}, 403), (KMS, 403), ({SSE: "unknown"}, 403), (AES, 200)]:
            self.expect(user.ask("PUT", self.bucket + "/a", b"kept", headers), status)
        upload = self.begin("/b", AES)
        self.expect(user.ask("PUT", f"{self.bucket}{upload}&partNumber=1", b"kept"), 200)
        self.expect(user.ask("POST", self.bucket + upload, self.completion(upload).encode()), 200)
        self.assert_holds("/b", "kept", AES)

    def test_a_part_cannot_ask_for_encryption_by_itself(self) -> None:
        self.assert_refused("InvalidRequest", "PUT", self.begin("/a", {}) + "&partNumber=1", AES)


class BucketEncryption(EncryptionCase):
    def test_the_default_holds_for_every_way_in(self) -> None:
        self.put("/old")
        self.ask("PUT", "?encryption", setting("aws:kms", "backups"))
        self.put("/s3")
        self.ask("PUT", "/copy", "", {"x-amz-copy-source": self.bucket + "/old"})
        self.ask("POST", *self.begin_upload("/parts"))
        self.expect(self.gateway.ask("PUT", f"/files{self.bucket}/rest", b"kept"), 200)
        self.expect(self.gateway.ask("POST", "/move", {"from": self.bucket + "/old",
                                                       "to": self.bucket + "/moved"}), 200)
        (self.place / "file").write_text("kept")
        self.gateway.run("put", str(self.place / "file"), self.bucket + "/native")
        self.assertEqual(self.keys(), ["copy", "moved", "native", "parts", "rest", "s3"])
        for key in self.keys():
            self.assert_holds("/" + key, "kept", KMS)
        self.assertEqual(self.gateway.ask("GET", f"/files{self.bucket}/s3").body, b"kept")
        self.assertEqual(self.gateway.run("cat", self.bucket + "/parts"), "kept")
        self.assert_kind(self.ask("PUT", "/own", "", AES), AES)
        self.assert_kind(self.ask("PUT", "/unnamed", "", {SSE: "aws:kms"}), KMS)

    def test_the_setting_is_the_storage_policy_of_the_bucket(self) -> None:
        self.ask("GET", "?encryption", status=404)
        self.put("/a")
        self.gateway.run("admin", "policy", self.bucket, "--encrypt")
        self.assertEqual(texts_of(self.ask("GET", "?encryption"), "SSEAlgorithm"), ["AES256"])
        self.assert_kind(self.ask("PUT", "/a", "kept"), AES)
        self.ask("DELETE", "?encryption", status=204)
        self.ask("GET", "?encryption", status=404)
        self.assert_holds("/a", "kept", AES)

    def test_wrong_documents_change_nothing(self) -> None:
        for code, document in [
                ("KMS.NotFoundException", setting("aws:kms", "missing")),
                ("InvalidArgument", setting("AES256", "backups")),
                ("InvalidArgument", setting("ROT13")), ("MalformedXML", setting()),
                ("MalformedXML", setting("AES256", blocked="SSE-S3")),
                ("MalformedXML", "<ServerSideEncryptionConfiguration/>")]:
            self.assert_refused(code, "PUT", "?encryption", {}, document)
        self.ask("GET", "?encryption", status=404)

    def test_a_bucket_blocks_new_objects_with_customer_keys(self) -> None:
        self.put("/a", headers=MINE)
        self.ask("PUT", "?encryption", setting(blocked="SSE-C"))
        self.assert_refused("AccessDenied", "PUT", "/b", MINE)
        self.assert_refused("AccessDenied", "POST", "/b?uploads", MINE)
        self.assert_holds("/a", "kept", MINE)
        self.ask("PUT", "?encryption", setting(blocked="NONE"))
        self.put("/b", headers=MINE)

    def test_plain_parts_do_not_enter_a_bucket_that_is_encrypted_by_now(self) -> None:
        upload, parts = self.begin_upload("/a")
        self.ask("PUT", "?encryption", setting("AES256"))
        self.assert_refused("InvalidPart", "POST", upload, {}, parts)
        self.ask("PUT", upload + "&partNumber=1", "kept")
        self.assert_kind(self.ask("POST", upload, parts), AES)

    def test_an_import_follows_the_bucket_and_names_what_it_cannot_read(self) -> None:
        self.put("/a")
        self.put("/secret", headers=MINE)
        self.ask("PUT", "-copy")
        self.ask("PUT", "-copy?encryption", setting("AES256"))
        done = self.native("import", "s3", f"http://{self.root.host}{self.bucket}",
                           self.bucket + "-copy")
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout + done.stderr, r"secret.*customer key")
        self.assert_holds("-copy/a", "kept", AES)
