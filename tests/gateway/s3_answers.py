"""Answers have S3's status, headers and elements, and S3's own limits hold."""

import urllib.parse

from s3_case import S3Case, texts_of, xml


class Answers(S3Case):
    def test_errors_name_what_was_refused(self) -> None:
        self.set_versioning()
        self.put("/a")
        copy = {"x-amz-copy-source": self.bucket + "/a"}
        for method, target, headers, status, element, text in [
                ("GET", "/b", {}, 404, "Key", "b"),
                ("GET", "/b%01", {}, 404, "Key", "b\ufffd"),
                ("GET", "-none/a", {}, 404, "BucketName", self.bucket[1:] + "-none"),
                ("DELETE", "", {}, 409, "BucketName", self.bucket[1:]),
                ("GET", "/a?versionId=null", {}, 404, "VersionId", "null"),
                ("GET", "/a?uploadId=1", {}, 404, "UploadId", "1"),
                ("GET", "?max-keys=many", {}, 400, "ArgumentName", "max-keys"),
                ("GET", "/a", {"range": "bytes=9-"}, 416, "RangeRequested", "bytes=9-"),
                ("GET", "/a", {"if-match": '"0"'}, 412, "Condition", "If-Match"),
                ("PUT", "/a", {"if-none-match": "*"}, 412, "Condition", "If-None-Match"),
                ("PUT", "/b", copy | {"x-amz-copy-source-if-none-match": "*"}, 412, "Condition",
                 "x-amz-copy-source-If-None-Match"),
                ("PUT", "/b", {"x-amz-copy-source": self.bucket + "/c"}, 404, "Key", "c")]:
            with self.subTest(method=method, target=target, headers=headers):
                answer = self.ask(method, target, "", headers, status)
                self.assertEqual(texts_of(answer, element), [text])

    def test_refused_completion_names_upload_and_part(self) -> None:
        upload, _ = self.begin_upload("/a")
        parts = xml("CompleteMultipartUpload", xml("Part", PartNumber=2, ETag="0"))
        answer = self.ask("POST", upload, parts, status=400)
        self.assertEqual(texts_of(answer, "UploadId") + texts_of(answer, "PartNumber"),
                         [upload.split("=")[1], "2"])

    def test_delete_marker_is_named(self) -> None:
        self.set_versioning()
        marker = self.ask("DELETE", "/a", status=204).headers["x-amz-version-id"]
        for target, status in [("/a", 404), (f"/a?versionId={marker}", 405)]:
            headers = self.ask("GET", target, status=status).headers
            self.assertEqual((headers["x-amz-delete-marker"], headers["x-amz-version-id"]),
                             ("true", marker))
        self.assertEqual(headers["allow"], "DELETE")

    def test_not_modified_repeats_the_headers_of_caches(self) -> None:
        kept = {"cache-control": "max-age=60", "expires": "Thu, 01 Jan 2099 00:00:00 GMT"}
        kept["etag"] = self.ask("PUT", "/a", "kept", kept).headers["etag"]
        headers = self.ask("GET", "/a", "", {"if-none-match": kept["etag"]}, 304).headers
        self.assertEqual({name: headers[name] for name in kept}, kept)

    def test_only_part_is_partial_content(self) -> None:
        self.put("/a")
        self.ask("POST", *self.begin_upload("/b"))
        for key in ("/a", "/b"):
            answer = self.ask("GET", key + "?partNumber=1", status=206)
            self.assertEqual(answer.headers["content-range"], "bytes 0-3/4")
            self.ask("GET", key + "?partNumber=2", status=400)

    def test_only_signed_requests_override_headers(self) -> None:
        self.put("/a", headers={"x-amz-acl": "public-read"})
        target = "/a?response-content-type=text%2Fhtml"
        self.assertEqual(self.ask("GET", target).headers["content-type"], "text/html")
        self.expect(self.root.send("GET", self.bucket + target), 400)

    def test_listings_name_the_owner_of_each_key(self) -> None:
        user = self.user_who_may("PutObject")
        self.put("/a")
        self.expect(user.ask("PUT", self.bucket + "/b"), 200)
        self.expect(user.ask("POST", self.bucket + "/c?uploads"), 200)
        for listing in ("", "?list-type=2&fetch-owner=true", "?versions"):
            names = texts_of(self.ask("GET", listing), "Owner/{*}DisplayName")
            self.assertEqual([name[:4] for name in names], ["root", "user"])
        self.assertEqual(texts_of(self.ask("GET", "?uploads"), "Owner/{*}DisplayName"), names[1:])

    def test_all_listings_encode_keys_on_request(self) -> None:
        for key in ("/a%01%2B", "/b%20/c"):
            self.put(key)
            self.ask("POST", key + "?uploads")
        for listing in ("x-id", "list-type=2", "versions", "uploads"):
            page = self.ask("GET", f"?{listing}&encoding-type=url&delimiter=%2F")
            self.assertEqual(texts_of(page, "Key") + texts_of(page, "CommonPrefixes/{*}Prefix"),
                             ["a%01%2B", "b%20/"])
            self.ask("GET", f"?{listing}&encoding-type=other", status=400)

    def test_prefix_that_is_no_text_gets_xml(self) -> None:
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read"})
        answer = self.expect(self.root.send("GET", self.bucket + "?prefix=%FF"), 200)
        self.assertEqual(texts_of(answer, "Prefix"), ["\ufffd"])

    def test_storage_class_and_redirect_are_kept_but_not_copied(self) -> None:
        kept = {"x-amz-storage-class": "STANDARD_IA", "x-amz-website-redirect-location": "/c"}
        self.put("/a", headers=kept)
        self.put("/b", "", {"x-amz-copy-source": self.bucket + "/a"})
        for name, value in kept.items():
            self.assertEqual([self.ask("HEAD", key).headers[name] for key in ("/a", "/b")],
                             [value, None])
        self.assertEqual(texts_of(self.ask("GET", ""), "StorageClass"), ["STANDARD_IA", "STANDARD"])
        self.ask("PUT", "/a", "", {"x-amz-storage-class": "CHEAP"}, 400)

    def test_metadata_have_two_kilobytes_in_any_shape(self) -> None:
        for metadata in [{f"x-amz-meta-k{i}": "v" for i in range(80)}, {"x-amz-meta-k": "v" * 2047},
                         {"x-amz-meta-" + "k" * 2000: "v"}]:
            self.put("/a", headers=metadata)
            headers = self.ask("HEAD", "/a").headers
            self.assertEqual({name: headers[name] for name in metadata}, metadata)
        self.put("/a", headers={f"x-amz-meta-k{i}": "v" for i in range(400)})
        self.ask("PUT", "/a", "", {"x-amz-meta-k": "v" * 2048}, 400)

    def test_tags_are_unicode_text(self) -> None:
        name, value = "犬" * 128, "犬" * 256
        self.put("/a", headers={"x-amz-tagging": urllib.parse.urlencode({name: value})})
        tags = self.ask("GET", "/a?tagging")
        self.assertEqual(texts_of(tags, "Key") + texts_of(tags, "Value"), [name, value])
        for wrong in ("a=caf%E9", "a=%01", "%EF%BF%BF=a", "aws:a=b", "a=" + "v" * 257):
            self.ask("PUT", "/a", "", {"x-amz-tagging": wrong}, 400)

    def test_settings_reach_their_limits_together(self) -> None:
        def rules(count: int) -> str:
            return xml("LifecycleConfiguration", *(
                xml("Rule", xml("Filter", Prefix=f"{'p' * 100}{i}"), xml("Expiration", Days=9000),
                    ID=f"{'r' * 200}{i}", Status="Enabled") for i in range(count)))

        def origins(count: int) -> str:
            return xml("CORSConfiguration", *(
                xml("CORSRule", AllowedOrigin=f"https://{'o' * 200}{i}", AllowedMethod="GET")
                for i in range(count)))

        for target, document, most, element in [("?lifecycle", rules, 1000, "Rule"),
                                                ("?cors", origins, 100, "CORSRule")]:
            self.ask("PUT", target, document(most))
            self.ask("PUT", target, document(most + 1), status=400)
            self.assertEqual(len(texts_of(self.ask("GET", target), element)), most)
        self.user_who_may("GetObject", condition={"StringLike": {"aws:Referer": "r" * 20_000}})
