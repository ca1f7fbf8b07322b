"""What a planned switch must neither lose nor bring back, on two real clusters.

    python3 tests/standby/switch_test.py PROGRAM [-k PATTERN]
"""

import base64
import hashlib
import json
import unittest

from sites import StandbyCase, ask, send, versions_in

# isort: split
from secure_cluster import LocalCluster

SHAPE = ("--secure", "--meta", 1, "--chunk", 1, "--policy", "rep-1", "--gateway")
NOT_ALL_COPIED = 4
ENCRYPTION = "x-amz-server-side-encryption"
CUSTOMER_KEY = {
    ENCRYPTION + "-customer-algorithm": "AES256",
    ENCRYPTION + "-customer-key": base64.b64encode(b"k" * 32).decode(),
    ENCRYPTION + "-customer-key-md5": base64.b64encode(hashlib.md5(b"k" * 32).digest()).decode()}


def set_versioning(store, bucket, status="Enabled"):
    ask(store, "PUT", f"/{bucket}?versioning",
        f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>".encode())


def publish(store, bucket):
    ask(store, "PUT", f"/{bucket}?policy", json.dumps({"Version": "2012-10-17", "Statement": [{
        "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
        "Resource": f"arn:aws:s3:::{bucket}/*"}]}).encode())


def put(store, path, body, headers=None):
    return ask(store, "PUT", path, body, headers).headers["x-amz-version-id"]


def bodies(store, bucket, key):
    """Newest first."""
    return [ask(store, "GET", f"/{bucket}/{key}?versionId={entry['VersionId']}").body
            for entry in versions_in(store, bucket) if entry["Key"] == key]


class TwoSites(StandbyCase):
    @classmethod
    def setUpClass(cls):
        cls.first, cls.second = LocalCluster(), LocalCluster()
        for cluster in cls.first, cls.second:
            cls.addClassCleanup(cluster.close)
            cluster.up(*SHAPE)
        cls.a, cls.b = cls.first.s3(), cls.second.s3()

    def start(self, standby, bucket=""):
        source = self.a if standby is self.second else self.b
        follower = self.follow(standby, source, f"http://{source.host}/{bucket}",
                               "--delete-markers", *([] if bucket else ["--all"]))
        self.addCleanup(follower.kill)
        follower.wait_for("following 127")
        return follower

    def wait(self, standby, *buckets):
        standby.dogfs("import", "status", "--wait", *buckets)

    def assert_not_all_copied(self, standby, buckets, *texts):
        done = standby.run("import", "status", "--wait", *buckets)
        self.assert_fails(done, NOT_ALL_COPIED, *texts)


class AllBuckets(TwoSites):
    def test_waiting_covers_new_buckets_and_settings_and_names_promoted_buckets(self):
        ask(self.a, "PUT", "/old")
        publish(self.a, "old")
        put(self.a, "/old/key", b"public")
        follower = self.start(self.second)
        self.wait(self.second)
        ask(self.b, "GET", "/old?policy")
        ask(self.a, "DELETE", "/old?policy")
        ask(self.a, "PUT", "/new")
        put(self.a, "/new/key", b"new")
        self.wait(self.second)
        self.second.dogfs("import", "promote", "--all")
        self.assertEqual(send(self.b, "GET", "/old?policy").status, 404)
        self.assertEqual(ask(self.b, "GET", "/new/key").body, b"new")

        follower.kill()
        put(self.a, "/old/late", b"late")
        self.second.dogfs("import", "demote", "new")
        self.start(self.second)
        self.assert_not_all_copied(self.second, [], "old", "was promoted")
        self.second.dogfs("import", "demote", "--all")
        self.wait(self.second)
        self.assertEqual(ask(self.b, "GET", "/old/late").body, b"late")


class OneBucket(TwoSites):
    def test_versions_markers_and_encryption(self):
        ask(self.a, "PUT", "/kept")
        put(self.a, "/kept/null", b"precious")
        set_versioning(self.a, "kept")
        put(self.a, "/kept/secret", b"secret", {ENCRYPTION: "AES256"})
        versions = {key: put(self.a, f"/kept/{key}", b"data") for key in ("undone", "purged")}
        markers = {key: ask(self.a, "DELETE", f"/kept/{key}").headers["x-amz-version-id"]
                   for key in versions}
        self.start(self.second, "kept")
        self.wait(self.second, "kept")
        self.assertEqual(ask(self.b, "GET", "/kept/secret").headers[ENCRYPTION], "AES256")
        ask(self.a, "DELETE", f"/kept/purged?versionId={versions['purged']}")
        for key, marker in markers.items():
            ask(self.a, "DELETE", f"/kept/{key}?versionId={marker}")
        set_versioning(self.a, "kept", "Suspended")
        put(self.a, "/kept/null", b"mistake")
        self.wait(self.second, "kept")
        self.assertEqual(bodies(self.b, "kept", "null"), [b"mistake", b"precious"])
        self.assertEqual(send(self.b, "GET", "/kept/undone").status, 200)
        self.assertEqual(send(self.b, "GET", "/kept/purged").status, 404)

    def test_waiting_names_a_customer_key_and_a_removed_bucket(self):
        ask(self.a, "PUT", "/sealed")
        set_versioning(self.a, "sealed")
        sealed = put(self.a, "/sealed/key", b"sealed", CUSTOMER_KEY)
        newer = put(self.a, "/sealed/key", b"newer")
        self.start(self.second, "sealed")
        self.assert_not_all_copied(self.second, ["sealed"], sealed, "SSE-C")
        self.assertEqual(bodies(self.b, "sealed", "key"), [b"newer"])
        ask(self.a, "DELETE", f"/sealed/key?versionId={sealed}")
        self.wait(self.second, "sealed")
        ask(self.a, "DELETE", f"/sealed/key?versionId={newer}")
        ask(self.a, "DELETE", "/sealed")
        self.assert_not_all_copied(self.second, ["sealed"], "there is no bucket")

    def put_with_the_same_id(self, path):
        """Ids are positions in the log, so the site that is behind writes until the ids meet."""
        stores = {b"stranded": self.a, b"later": self.b}
        ids = {body: put(store, path, body) for body, store in stores.items()}
        for _ in range(2000):
            if len(set(ids.values())) == 1:
                return
            body = min(ids, key=ids.get)
            ask(stores[body], "DELETE", f"{path}?versionId={ids[body]}")
            if int(ids[body], 16) % 3 == 0:  # uneven steps, so that the sites do not keep missing
                set_versioning(stores[body], path.split("/")[1])
            ids[body] = put(stores[body], path, body)
        self.fail(f"the ids never met: {ids}")

    def switch(self, standby, bucket):
        follower = self.start(standby, bucket)
        self.wait(standby, bucket)
        standby.dogfs("import", "promote", bucket)
        follower.kill()

    def test_the_way_back_keeps_later_writes_with_older_times(self):
        ask(self.a, "PUT", "/dated")
        for key, body in ("good", b"good"), ("renamed", b"bad"), ("stranded", b"copied"):
            self.first.dogfs("put", "-", f"/dated/{key}", given=body)
        self.first.dogfs("append", "-", "/dated/log", given=b"first\n")
        self.switch(self.second, "dated")
        self.second.dogfs("rm", "/dated/renamed")
        self.second.dogfs("mv", "/dated/good", "/dated/renamed")
        self.second.dogfs("append", "-", "/dated/log", given=b"second\n")
        self.first.dogfs("put", "-", "/dated/stranded", given=b"stranded")
        self.switch(self.first, "dated")
        found = [ask(self.a, "GET", f"/dated/{key}").body for key in ("renamed", "log", "stranded")]
        self.assertEqual(found, [b"good", b"first\nsecond\n", b"stranded"])

    def test_a_directory_that_is_renamed_back_shows_its_objects(self):
        ask(self.a, "PUT", "/site")
        set_versioning(self.a, "site")
        put(self.a, "/site/live/index", b"good")
        put(self.a, "/site/next/index", b"broken")
        self.start(self.second, "site")
        for old, new in ("before", "next"), ("failed", "before"):
            self.wait(self.second, "site")
            self.first.dogfs("mv", "/site/live", f"/site/{old}")
            self.first.dogfs("mv", f"/site/{new}", "/site/live")
        self.wait(self.second, "site")
        self.assertEqual(ask(self.b, "GET", "/site/live/index").body, b"good")
        self.assertEqual(send(self.b, "GET", "/site/next/index").status, 404)

    def test_the_way_back(self):
        ask(self.a, "PUT", "/back")
        set_versioning(self.a, "back")
        publish(self.a, "back")
        put(self.a, "/back/hot", b"common")
        follower = self.start(self.second, "back")
        self.wait(self.second, "back")
        self.second.dogfs("import", "promote", "back")
        follower.kill()
        ask(self.b, "DELETE", "/back?policy")
        self.put_with_the_same_id("/back/twin")
        stranded = put(self.a, "/back/hot", b"stranded")
        while put(self.b, "/back/hot", b"later") == stranded:
            ask(self.b, "DELETE", f"/back/hot?versionId={stranded}")

        follower = self.start(self.first, "back")
        self.wait(self.first, "back")
        self.first.dogfs("import", "promote", "back")
        follower.kill()
        self.assertEqual(send(self.a, "GET", "/back?policy").status, 404)
        self.assertEqual(bodies(self.a, "back", "twin"), [b"later", b"stranded"])

        publish(self.a, "back")
        self.second.dogfs("import", "demote", "back")
        self.start(self.second, "back")
        self.assert_not_all_copied(self.second, ["back"], "hot", "belongs below")
        ask(self.b, "GET", "/back?policy")
        self.assertEqual(bodies(self.b, "back", "twin")[:2], [b"later", b"stranded"])
        self.assertEqual(ask(self.b, "GET", "/back/hot").body, b"later")


if __name__ == "__main__":
    unittest.main()
