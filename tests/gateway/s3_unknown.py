"""A request that the gateway does not understand gets 501 and changes nothing. The walk through all
operations of S3 is with_service_model.py."""

from s3_case import S3Case, retained, texts_of, xml
from s3_signer import with_query
from s3_strangers import send_form


class Unknown(S3Case):
    def setUp(self) -> None:
        super().setUp()
        self.put("/a")

    def tearDown(self) -> None:
        self.assert_kept("/a")

    def test_unknown_operations_do_not_run_as_plain_ones(self) -> None:
        for method in ("PUT", "DELETE", "GET"):
            for query in ("annotation", "VersionID=1", "partNumber=1&part", "tagging&acl"):
                self.ask(method, f"/a?{query}", status=501)
            self.ask(method, "/a", "", {"x-amz-next-year": "1"}, 501)
        for query in ("partNumber=1", "versionId=null"):
            self.ask("PUT", f"/a?{query}", "other", status=501)
        self.assertIn("PutBucketWebsite is not supported",
                      texts_of(self.ask("PUT", "?website", status=501), "Message")[0])

    def test_conditions_and_checksums_are_not_ignored(self) -> None:
        for headers in [{"if-unmodified-since": "Mon, 01 Jan 2001 00:00:00 GMT"},
                        {"content-range": "bytes 0-4/9"}, {"x-amz-checksum-sha3": "AA=="},
                        {"x-amz-trailer": "x-amz-checksum-sha3"},
                        {"x-amz-storage-class": "GLACIER"}]:
            self.ask("PUT", "/a", "other", headers, 501)
        self.ask("DELETE", "/a", "", {"if-none-match": "*"}, 501)
        self.ask("PUT", "/folder/", "", {"if-match": "*"}, 404)
        for status in (200, 412):
            self.ask("PUT", "/folder/", "", {"if-none-match": "*"}, status)
        self.put("/b", "other")
        for name, value, status in [("x-amz-checksum-algorithm", "SHA3", 400),
                                    ("x-amz-metadata-directive", "MERGE", 501),
                                    ("x-amz-source-expected-bucket-owner", "other", 403)]:
            copy = {"x-amz-copy-source": self.bucket + "/b", name: value}
            self.ask("PUT", "/a", "", copy, status)

    def test_links_and_forms_are_checked(self) -> None:
        path = self.bucket + "/a"
        for query, status in [({"renameObject": ""}, 501), ({"x-amz-write-offset-bytes": "4"}, 501),
                              ({"x-amz-checksum-crc32": "AAAAAQ=="}, 400)]:
            link = self.root.link("PUT", with_query(path, query))
            self.expect(self.root.send("PUT", link, b"other"), status)
        link = self.root.link_v2("DELETE", path)  # version 2 does not sign unknown parameters
        self.expect(self.root.send("DELETE", link + "&annotation"), 501)
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        for field in ("x-amz-write-offset-bytes", "if-none-match"):
            self.expect(send_form(self, {"key": "a", field: "*"}), 501)
        self.expect(send_form(self, {"key": "a", "x-amz-expected-bucket-owner": "other"}), 403)
        self.expect(send_form(self, {"key": "a"}, "?nextYear"), 501)

    def test_unknown_elements_are_refused(self) -> None:
        self.ask("POST", "?delete", xml("Delete", xml("Object", Key="a", IfNextYear=1)), status=501)
        self.ask("PUT", "?versioning",
                 xml("VersioningConfiguration", Status="Enabled", MfaDelete="Enabled"), status=501)
        self.enable_lock()
        self.put("/locked", headers=retained("GOVERNANCE"))
        self.ask("PUT", "/locked?retention", xml("Retention", EventHold="ON"),
                 {"x-amz-bypass-governance-retention": "true"}, 501)
        self.assertEqual(texts_of(self.ask("GET", "/locked?retention"), "Mode"), ["GOVERNANCE"])

    def test_tracing_is_harmless(self) -> None:
        tracing = {"x-amz-user-agent": "a", "x-amzn-trace-id": "b", "x-amz-te": "append-md5",
                   "x-amz-api-version": "2006-03-01", "amz-sdk-request": "attempt=1"}
        self.ask("PUT", "/b?x-id=PutObject&x-mine=1", "kept", tracing)
        self.assertEqual(self.ask("GET", "/b?x-id=GetObject", "", tracing).body, b"kept")
        link = self.root.link("PUT", with_query(self.bucket + "/c", {
            "x-amz-checksum-crc32": "AAAAAA==", "x-amz-sdk-checksum-algorithm": "CRC32",
            "X-Amz-Content-Sha256": "UNSIGNED-PAYLOAD", "x-id": "PutObject"}))
        self.expect(self.root.send("PUT", link, b"kept"), 200)

    def test_a_form_may_redirect_to_the_gateway(self) -> None:
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        for page in ("", "/a"):
            origin = self.gateway.address + self.bucket
            sent = send_form(self, {"key": "b", "success_action_redirect": origin + page})
            self.ask("GET", self.expect(sent, 303).headers["location"].removeprefix(origin))

    def test_listings_follow_their_parameters(self) -> None:
        for key in ("/d/1", "/d/2", "/e", "/f/1"):
            self.ask("POST", key + "?uploads")
        seen, marker = [], ""
        for _ in range(3):
            page = self.ask("GET", f"?uploads&delimiter=%2F&max-uploads=1&key-marker={marker}")
            seen += texts_of(page, "Key") + texts_of(page, "CommonPrefixes/{*}Prefix")
            marker = "".join(texts_of(page, "NextKeyMarker")).replace("/", "%2F")
        self.assertEqual((seen, marker), (["d/", "e", "f/"], ""))
        for region, listed in [("us-east-1", True), ("elsewhere", False)]:
            names = texts_of(self.root.ask("GET", f"/?bucket-region={region}"), "Name")
            self.assertEqual(self.bucket[1:] in names, listed)
