"""Lifecycles remove what their rules choose, and nothing else. A day lasts a second here."""

from s3_case import HOLD, S3Case, retained, wait_until, xml

EXPIRE = xml("Expiration", Days=1)


def rule(action: str, status: str = "Enabled", **conditions: object) -> str:
    return xml("Rule", xml("Filter", xml("And", **conditions)), action, Status=status)


class Lifecycles(S3Case):
    def set_rules(self, *rules: str, status: int = 200) -> None:
        self.ask("PUT", "?lifecycle", xml("LifecycleConfiguration", *rules), status=status)

    def sweep(self, *rules: str) -> None:
        """Returns after a whole pass: the youngest object has the last key."""
        self.put("/zz")
        self.set_rules(*rules, rule(EXPIRE, Prefix="zz"))
        wait_until("the last key expires", lambda: "zz" not in self.keys(""))
        self.ask("DELETE", "?lifecycle", status=204)

    def test_rules_choose_by_prefix_tag_size_and_age(self) -> None:
        kept = ["disabled", "logs", "size/small", "tag/none", "young"]
        for key in [*kept, "logs/a", "logs/deep/b"]:
            self.put("/" + key)
        self.put("/size/large", "large")
        self.put("/tag/old", headers={"x-amz-tagging": "age=old"})
        self.begin_upload("/logs/upload")
        self.begin_upload("/upload")
        self.sweep(rule(EXPIRE, Prefix="logs/"), rule(EXPIRE, "Disabled"), rule(EXPIRE, Prefix=" "),
                   rule(EXPIRE, Prefix="size/", ObjectSizeGreaterThan=4),
                   rule(EXPIRE, Tag=xml("Key", "age") + xml("Value", "old")),
                   rule(xml("Expiration", Days=9000)),
                   rule(xml("AbortIncompleteMultipartUpload", DaysAfterInitiation=1), Prefix="l"))
        self.assertEqual(self.keys(), kept)
        self.assertEqual(self.keys("?uploads"), ["upload"])

    def test_noncurrent_versions_expire_unless_locked_or_spared(self) -> None:
        self.enable_lock()
        old, *kept = [self.put("/a", headers=one) for one in [{}, HOLD, retained(), {}, {}]]
        self.ask("DELETE", "/marker", status=204)
        noncurrent = xml("NoncurrentVersionExpiration", NoncurrentDays=1, NewerNoncurrentVersions=1)
        self.sweep(rule(noncurrent), rule(xml("Expiration", ExpiredObjectDeleteMarker="true")))
        self.ask("GET", old, status=404)
        self.assertNotIn("marker", self.keys())
        for version in kept:
            self.assert_kept(version)

    def test_wrong_rules_are_refused(self) -> None:
        for wrong in ["", rule(""), rule(EXPIRE, "enabled"), rule(EXPIRE, Prefx="logs/"),
                      rule(xml("Expiration", Days=0)), rule(xml("Expiration", Days=2**62)),
                      rule(xml("Transition", Days=1))]:
            self.set_rules(wrong, status=400)
        self.ask("GET", "?lifecycle", status=404)

    def test_null_character_does_not_widen_a_prefix(self) -> None:
        self.set_rules(rule(EXPIRE, Prefix="&#0;logs/"), status=400)
