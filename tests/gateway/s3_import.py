"""`dogfs import s3` copies a bucket over TLS into another one of the same cluster."""

import json
from typing import Any

from s3_case import retained, texts_of
from s3_tls import TlsCase


class Import(TlsCase):
    def setUp(self) -> None:
        super().setUp()
        self.command = ["import", "s3", f"https://{self.secure.host}{self.bucket}",
                        self.bucket + "-copy"]

    def take_over(self, *options: str) -> Any:
        done = self.native(*self.command, "--ca-file", str(self.certificate), "--json", *options)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def assert_same_versions(self) -> None:
        source, copy = self.ask("GET", "?versions"), self.ask("GET", "-copy?versions")
        for name in ["Key", "VersionId", "IsLatest", "ETag", "Size"]:
            self.assertEqual(texts_of(copy, name), texts_of(source, name))

    def test_versions_arrive_and_a_second_run_adds_what_is_missing(self) -> None:
        self.put("/a", "before versions")
        self.put("/folder/", "")
        self.set_versioning()
        tagged = self.put("/a", headers={"x-amz-meta-dog": "rex", "x-amz-tagging": "age=old"})
        self.ask("DELETE", "/a", status=204)
        self.put("/a/b%20%2B%25//..", "")
        self.ask("POST", *self.begin_upload("/parts"))
        self.take_over()
        self.assert_same_versions()
        self.put("/a", "0123456" * 1_300_000)
        self.assertEqual(self.take_over()["copied"], 1)
        self.assert_same_versions()
        self.assert_kept("-copy" + tagged)
        self.assertEqual(self.ask("HEAD", "-copy" + tagged).headers["x-amz-meta-dog"], "rex")
        self.assertEqual(texts_of(self.ask("GET", f"-copy{tagged}&tagging"), "Value"), ["old"])

    def test_latest_leaves_former_versions_out(self) -> None:
        self.set_versioning()
        self.put("/a", "older")
        self.put("/a")
        self.take_over("--latest")
        self.assertEqual(self.keys("-copy?versions"), ["a"])
        self.assert_kept("-copy/a")

    def test_full_run_after_latest_does_not_skip_former_versions(self) -> None:
        self.set_versioning()
        former = self.put("/a")
        self.set_versioning("Suspended")
        self.put("/a", "newer")
        self.take_over("--latest")
        if self.native(*self.command, "--ca-file", str(self.certificate)).returncode == 0:
            self.assert_kept("-copy" + former)

    def test_untrusted_and_misnamed_certificates_are_refused(self) -> None:
        self.assertRegex(self.native(*self.command).stderr, "TLS .* failed")
        self.renew("DNS:other.invalid")
        self.assertRegex(self.native(*self.command, "--ca-file", str(self.certificate)).stderr,
                         "TLS .* failed")
        self.ask("HEAD", "-copy", status=404)

    def test_lock_arrives_or_its_loss_is_told(self) -> None:
        self.enable_lock()
        version = self.put("/a", headers=retained())
        done = self.native(*self.command, "--ca-file", str(self.certificate))
        if "lock" not in done.stdout + done.stderr:
            self.ask("DELETE", "-copy" + version, status=403)

    def test_second_run_does_not_skip_versions_behind_a_new_null_version(self) -> None:
        self.put("/a", "same")
        self.take_over()
        self.set_versioning()
        between = self.put("/a")
        self.set_versioning("Suspended")
        self.put("/a", "same")
        self.take_over()
        self.assert_kept("-copy" + between)

    def test_second_run_keeps_what_was_written_here_since(self) -> None:
        self.put("/a", "older")
        self.take_over()
        self.put("-copy/a")
        self.native(*self.command, "--ca-file", str(self.certificate))
        self.assert_kept("-copy/a")
