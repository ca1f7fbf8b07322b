"""The rules that restores from snapshots and from backups share, and those of a standby.

    python3 tests/backup/restore_test.py PROGRAM [-k NAME]
"""

import json
import os
import re
import shlex
import subprocess
import unittest

from every_kind import SETTINGS, VERSIONING, mounted, s3


def changes(rows, verb="change"):
    return {(row[verb], row["setting"]): (row["present"], row["restored"])
            for row in rows if verb in row}


class Restores(mounted.MachineCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = mounted.LocalCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up(*mounted.SMALL, "--secure", "--gateway")
        cls.cluster.environment["DOGFS_BACKUP_KEY_FILE"] = "key"
        cls.dogfs, cls.rows = cls.cluster.dogfs, cls.cluster.rows
        cls.dogfs("backup", "key", "key")
        cls.guest = cls.cluster.add_user("guest", "readonly")

    def setUp(self):
        self.store = "b" + os.urandom(4).hex()
        self.top, self.standby = "/" + self.store, f"/{self.store}-standby"
        self.mirror = ("backup", "restore", self.store, "--mirror", "--to", self.standby)
        self.put("/user/notes/diary", b"old")

    def put(self, name, data):
        self.dogfs("mkdir", "-p", os.path.dirname(self.top + name))
        self.dogfs("put", "-", self.top + name, given=data)

    def save(self, below=""):
        """Returns the commands that restore the backup and the snapshot, and remove nothing."""
        path = self.top + below
        self.dogfs("backup", path, self.store)
        self.dogfs("snapshot", "create", path, "s")
        return ("backup", "restore", self.store), ("snapshot", "restore", path, "s", "--keep-new")

    def follow(self, *options):
        self.dogfs("backup", self.top, self.store)
        return self.rows(*self.mirror, *options)[-1]

    def undo(self, printed):
        self.dogfs(*shlex.split(printed.decode().split("to undo this: dogfs ")[1]))

    def assert_private(self, path):
        self.dogfs("cat", path)
        self.assert_denied(self.cluster.run("cat", path, key=self.guest))

    def test_deleted_settings_return_only_on_request_and_are_undone(self):
        signer = self.cluster.s3()
        for name, document in SETTINGS.items():
            s3(signer, "PUT", f"{self.top}?{name}", document.replace("photos", self.store).encode())
        restores = self.save()
        for name in SETTINGS:
            s3(signer, "DELETE", f"{self.top}?{name}")

        def statuses():
            return {signer.ask("GET", f"{self.top}?{name}").status for name in SETTINGS}

        for restore in restores:
            rows = self.rows(*restore)
            self.assertEqual((changes(rows), statuses()), ({}, {404}))
            plan = changes(self.rows(*restore, "--settings", "--dry-run"))
            self.assertEqual(plan, changes(rows, "keep"))
            self.assertIn((self.top, "bucket policy"), plan)
            self.put("/user/notes/diary", b"new")
            printed = self.dogfs(*restore, "--settings")
            self.assertEqual(printed.count(b"change "), len(plan))
            mounted.eventually(lambda: statuses() == {200}, "the restored settings")
            self.undo(printed)
            mounted.eventually(lambda: statuses() == {404}, "the undone settings")
            self.assertEqual(self.dogfs("cat", self.top + "/user/notes/diary"), b"new")

    def test_changed_modes_are_printed_and_expose_no_newer_file(self):
        home, diary = self.top + "/user", self.top + "/user/notes/diary"
        self.dogfs("chmod", "755", home)
        self.dogfs("chmod", "600", diary)
        for restore in self.save():
            self.dogfs("chmod", "700", home)
            self.dogfs("chmod", "666", diary)
            self.put("/user/secret", b"new")
            for options in ("--dry-run",), ():
                rows = self.rows(*restore, *options)
                self.assertEqual(changes(rows), {(diary, "mode"): ("666", "600")})
                self.assertEqual(changes(rows, "keep"), {(home, "mode"): ("700", "755")})
            self.assert_private(home + "/secret")

    def test_a_tree_stays_as_private_as_its_parent_made_it(self):
        home = self.top + "/user"
        self.dogfs("chmod", "700", home)
        for restore in self.save("/user/notes"):
            for is_made_again in False, True:
                self.dogfs("rm", "-r", home)
                if is_made_again:
                    self.dogfs("mkdir", home)
                self.dogfs(*restore)
                self.assert_private(home + "/notes/diary")
            self.dogfs(*restore, "--to", f"{self.top}/{restore[0]}/")
            self.assert_private(f"{self.top}/{restore[0]}/notes/diary")
        (local := self.cluster.place / "open").mkdir()
        local.chmod(0o755)
        for into, closed in (local, "diary"), (local / "new", "new"):
            self.dogfs("backup", "restore", self.store, "--into", into)
            self.assertEqual((local / closed).stat().st_mode & 0o7077, 0)

    def test_private_files_enter_a_public_bucket_only_on_request(self):
        signer, diary = self.cluster.s3(), self.top + "/user/notes/diary"
        policy = json.dumps({"Statement": [{
            "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.store}/*"}]}).encode()
        block = (b"<PublicAccessBlockConfiguration><RestrictPublicBuckets>true"
                 b"</RestrictPublicBuckets></PublicAccessBlockConfiguration>")
        self.dogfs("backup", "/", self.store)
        self.dogfs("snapshot", "create", "/", self.store)
        self.addCleanup(self.dogfs, "snapshot", "delete", "/", self.store)
        for restore in (lambda path: ("backup", "restore", self.store, path),
                        lambda path: ("snapshot", "restore", path, self.store)):
            s3(signer, "PUT", self.top + "?policy", policy)
            self.dogfs("rm", diary)
            for path, *to in ["/"], [self.top], [diary], [diary, "--to", diary + "2"]:
                for option in "--dry-run", "--no-snapshot":
                    self.assert_fails(self.cluster.run(*restore(path), *to, option), 4,
                                      self.top, "public by its policy", "--allow-public")
            self.assertNotIn(b"diary", self.dogfs("ls", os.path.dirname(diary)))
            printed = self.dogfs(*restore(self.top), "--allow-public")
            self.assertEqual(self.dogfs("cat", diary), b"old")
            self.undo(printed)
            self.undo(self.dogfs(*restore(self.top), "--settings"))
            s3(signer, "PUT", self.top + "?publicAccessBlock", block)
            self.dogfs(*restore(diary))
            self.assertEqual(self.dogfs("cat", diary), b"old")
            s3(signer, "DELETE", self.top + "?publicAccessBlock")

    def test_a_removed_user_returns_only_on_request_and_is_undone(self):
        key = self.cluster.add_user("leaver", "readonly")
        self.dogfs("backup", "/", self.store)
        self.dogfs("admin", "user", "remove", "leaver")
        rows = self.rows("backup", "restore", self.store)
        self.assertIn(("/.users/users/leaver", "user"), changes(rows, "keep"))
        for request in "--settings", "/.users":
            self.assert_denied(self.cluster.run("ls", self.top, key=key))
            printed = self.dogfs("backup", "restore", self.store, request)
            self.assertRegex(printed.decode(), f"change access key .*{key.access_key}.* of leaver")
            self.dogfs("ls", self.top, key=key)
            self.undo(printed)
        self.assert_denied(self.cluster.run("ls", self.top, key=key))
        self.dogfs("ls", self.top, key=self.guest)

    def test_a_mirror_adopts_only_equal_bytes_and_keeps_one_routine_snapshot(self):
        self.follow()
        copy = self.standby + "/user/notes/diary"
        self.dogfs("put", "-", copy, given=b"old")
        self.assertEqual(self.follow()["bytes"], 0)
        self.dogfs("put", "-", copy, given=b"odd")
        self.assert_fails(self.cluster.run(*self.mirror), 4, "--force")
        forced = self.follow("--force")["saved"]["name"]
        for data in b"one", b"two":
            self.put("/user/notes/diary", data)
            routine = self.follow()["saved"]["name"]
        self.assertNotIn("saved", self.follow())
        self.assertEqual([row["name"] for row in self.rows("snapshot", "list", self.standby)
                          if row["path"] == self.standby], [forced, routine])
        self.assertEqual(self.dogfs("cat", "--snapshot", forced, copy), b"odd")

    def test_a_dry_run_foresees_refusals(self):
        restore, _ = self.save()
        self.dogfs("rm", "-r", self.top + "/user")
        for options in ("--dry-run",), ():
            self.assert_fails(self.cluster.run(*restore, "--mirror", *options), 4, "is the source")
        self.put("/user", b"a file")
        for options in ("--dry-run",), ():
            self.assert_fails(self.cluster.run(*restore, *options), 4, "move the file away")

    def versions(self, bucket):
        listing = s3(self.cluster.s3(), "GET", bucket + "?versions").body.decode()
        return set(re.findall(r"<Version>.*?<VersionId>(.*?)<", listing))

    def test_versions_outlast_restores_and_return_by_an_undo(self):
        self.dogfs("snapshot", "create", "/", self.store)
        self.addCleanup(self.dogfs, "snapshot", "delete", "/", self.store)
        later, signer = self.top + "-later", self.cluster.s3()
        s3(signer, "PUT", later)
        s3(signer, "PUT", later + "?versioning", VERSIONING)
        s3(signer, "PUT", later + "/ledger", b"first")
        self.dogfs("backup", later, self.store)
        for data in b"second", b"third":
            s3(signer, "PUT", later + "/ledger", data)
        self.assertEqual(len(all_versions := self.versions(later)), 3)
        printed = self.dogfs("backup", "restore", self.store, "--mirror", "--force")
        self.assertEqual(len(self.versions(later)), 1)
        self.undo(printed)
        self.assertEqual(self.versions(later), all_versions)
        printed = self.dogfs("snapshot", "restore", "/", self.store)
        self.assertEqual((self.dogfs("ls", later), self.versions(later)), (b"", all_versions))
        self.undo(printed)
        self.assertEqual(self.dogfs("cat", later + "/ledger"), b"third")

    def test_a_suspended_bucket_keeps_its_null_version(self):
        signer, key = self.cluster.s3(), self.top + "/ledger"
        s3(signer, "PUT", key, b"null")
        s3(signer, "PUT", self.top + "?versioning", VERSIONING)
        self.dogfs("snapshot", "create", self.top, "s")
        s3(signer, "PUT", key, b"second")
        self.dogfs("snapshot", "create", self.top, "t")
        s3(signer, "PUT", key, b"third")
        s3(signer, "PUT", self.top + "?versioning", VERSIONING.replace(b"Enabled", b"Suspended"))
        self.dogfs("snapshot", "restore", self.top, "t")
        self.assertEqual(s3(signer, "GET", key).body, b"second")
        self.assertEqual(s3(signer, "GET", key + "?versionId=null").body, b"null")
        self.dogfs("rm", key)
        self.dogfs("snapshot", "restore", self.top, "t")
        self.assertEqual(s3(signer, "GET", key + "?versionId=null").body, b"null")

    def test_a_restore_holds_its_snapshot_and_an_interruption_prints_the_undo(self):
        (local := self.cluster.place / f"{self.store}-files").mkdir()
        for number in range(600):  # the names fill the pipe of the restore's output
            (local / f"{number:0200}").touch()
        self.dogfs("put", "-r", local, self.top + "/many")
        self.dogfs("snapshot", "create", self.top, "s")
        self.dogfs("rm", "-r", self.top + "/many")
        with subprocess.Popen([mounted.PROGRAM, "snapshot", "restore", self.top, "s", "-v"],
                              env=self.cluster.environment, stdout=subprocess.PIPE) as restore:
            restore.stdout.readline()
            refused = self.cluster.run("snapshot", "delete", self.top, "s")
            self.assert_fails(refused, 4, "restore of")
            restore.terminate()
            self.undo(restore.stdout.read())
        self.assertNotIn(b"many", self.dogfs("ls", self.top))

    def test_a_restore_beyond_a_quota_changes_nothing(self):
        self.put("/a", bytes(600))
        self.put("/b", bytes(100))
        for restore in self.save():
            self.put("/a", bytes(100))
            self.put("/b", bytes(600))
            self.dogfs("quota", self.top, "--bytes", 702)
            for options in ("--dry-run",), ():
                self.assert_fails(self.cluster.run(*restore, *options), 6, "703 bytes", "quota")
            self.assertEqual(self.dogfs("cat", self.top + "/b"), bytes(600))
            self.dogfs("quota", self.top, "--bytes", 703)  # "a" fits only after "b" has shrunk
            self.dogfs(*restore)
            self.assertEqual(self.dogfs("cat", self.top + "/a"), bytes(600))

    def test_a_repeated_mirror_keeps_the_last_whole_state(self):
        self.follow()
        packs = self.cluster.place / self.store / "packs"
        older = set(packs.iterdir())
        self.put("/large", os.urandom(100_000))
        self.put("/user/notes/diary", b"new")
        self.dogfs("backup", self.top, self.store)
        pack = max(set(packs.iterdir()) - older, key=lambda path: path.stat().st_size)
        whole = pack.read_bytes()
        pack.write_bytes(whole[:50_000] + bytes(100) + whole[50_100:])
        for _ in range(2):
            self.assert_fails(self.cluster.run(*self.mirror), 7, "incomplete")
        pack.write_bytes(whole)
        saved = self.rows(*self.mirror)[-1]["saved"]["name"]
        self.assertEqual(self.dogfs("cat", "--snapshot", saved, self.standby + "/user/notes/diary"),
                         b"old")
        self.assertNotIn("saved", self.rows(*self.mirror)[-1])
        self.dogfs("snapshot", "restore", self.standby, saved)
        self.dogfs(*self.mirror)  # the undo has not made the files the standby's own

    def test_rules_for_webhooks_reach_a_standby_inactive(self):
        signer = self.cluster.s3()
        self.dogfs("admin", "webhook", "add", self.store, "http://127.0.0.1:9/hook")
        s3(signer, "PUT", self.top + "?notification",
           f"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::{self.store}"
           ":webhook</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
           "</NotificationConfiguration>".encode())

        def has_rule():
            return b"<Queue>" in s3(signer, "GET", self.standby + "?notification").body

        self.follow()
        rows = self.rows(*self.mirror)
        self.assertIn("webhook activate", json.dumps(rows))
        self.assertEqual((has_rule(), "saved" in rows[-1]), (False, False))
        self.dogfs("admin", "webhook", "activate", self.standby[1:])
        mounted.eventually(has_rule, "the activated rule")
        self.assertNotIn("webhook", json.dumps(self.rows(*self.mirror)))
        self.dogfs("admin", "webhook", "deactivate", self.standby[1:])
        mounted.eventually(lambda: not has_rule(), "the deactivated rule")

    def test_a_standby_says_that_it_is_behind(self):
        self.follow("--every", "1d")
        late = (*self.mirror, "--every", "1s")
        mounted.eventually(lambda: self.cluster.run(*late).returncode == 6, "an old backup")
        self.assertIn("the standby is behind", json.dumps(self.rows("snapshot", "schedule")))
        self.dogfs(*late, "--backup", 1)
        self.dogfs("snapshot", "schedule", "--remove-backup", "standby:" + self.standby)

    def test_trees_beyond_the_path_limits_are_mirrored_and_undone(self):
        s3(self.cluster.s3(), "PUT", self.top + "?versioning", VERSIONING)
        levels = ("/" + "n" * 250) * 15

        def move(top, down):
            paths = [top + "/a", f"{top}/b{levels}/a"]
            self.dogfs("mv", *(paths if down else reversed(paths)))

        def assert_standby_has(name):
            move(self.standby, False)
            self.assertEqual(self.dogfs("cat", f"{self.standby}/a{levels}/*"), name)
            move(self.standby, True)

        self.put(f"/b{levels}/shallow", b"")
        self.put(f"/a{levels}/first", b"first")
        move(self.top, True)
        self.follow()
        self.assertNotIn("saved", self.follow())
        assert_standby_has(b"first")
        move(self.top, False)
        self.put(f"/a{levels}/second", b"second")
        self.dogfs("rm", f"{self.top}/a{levels}/first")
        move(self.top, True)
        saved = self.follow()["saved"]
        assert_standby_has(b"second")
        self.dogfs("snapshot", "restore", self.standby, saved["name"])
        assert_standby_has(b"first")


if __name__ == "__main__":
    unittest.main()
