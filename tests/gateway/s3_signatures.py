"""A signature authorizes only the request that it was made for."""

import dataclasses
import email.utils
import time

from s3_case import S3Case


class Signatures(S3Case):
    def test_links_open_one_operation(self) -> None:
        path = self.bucket + "/a%20b"
        for sign in [self.root.link, self.root.link_v2]:
            put, get = sign("PUT", path), sign("GET", path)
            self.expect(self.root.send("PUT", put, b"kept"), 200)
            for method, link in [("DELETE", get), ("GET", get.replace("a%20b", "c")),
                                 ("GET", get + "&acl"), ("GET", get + "&versionId=null"),
                                 ("PUT", put + "&legal-hold"), ("PUT", put + "&retention"),
                                 ("GET", get.replace("Expires=", "Expires=1"))]:
                self.expect(self.root.send(method, link), 403)
            for added in [{"x-amz-acl": "public-read"}, {"x-amz-copy-source": path}]:
                self.expect(self.root.send("PUT", put, b"", added), 403)
            self.assertEqual(self.root.send("GET", get).body, b"kept")

    def test_dates_may_name_their_zone_by_number(self) -> None:
        for zone, status in [("-0000", 200), ("+0000", 200), ("+0100", 403)]:
            date = email.utils.formatdate(usegmt=True).replace("GMT", zone)
            signature = self.root.signature_v2("GET", self.bucket, date)
            headers = {"date": date, "authorization": f"AWS {self.root.access_key}:{signature}"}
            self.expect(self.root.send("GET", self.bucket, b"", headers), status)

    def test_version_2_ends(self) -> None:
        self.expect(self.root.send("GET", self.root.link_v2("GET", self.bucket, -60)), 403)
        for age, status in [(0, 200), (3600, 403), (-3600, 403)]:
            date = email.utils.formatdate(time.time() - age, usegmt=True)
            signature = self.root.signature_v2("GET", self.bucket, date)
            headers = {"date": date, "authorization": f"AWS {self.root.access_key}:{signature}"}
            self.expect(self.root.send("GET", self.bucket, b"", headers), status)

    def test_wrong_keys_store_nothing(self) -> None:
        path = self.bucket + "/a"
        for who in [dataclasses.replace(self.root, secret_key="wrong"),
                    dataclasses.replace(self.root, access_key=".."),
                    self.user_who_may("GetObject")]:
            self.expect(who.ask("PUT", path), 403)
            self.expect(who.send("PUT", who.link_v2("PUT", path)), 403)
        self.assertEqual(self.keys(), [])
