"""REST allows what S3 allows, denies what S3 denies, and tells no hidden names."""

from rest_case import BucketCase, User, statement


class Rights(BucketCase):
    def home_user(self) -> User:
        """With Amazon's policy for the home folder alice/."""
        return self.user(
            statement("Allow", "ListBucket", self.bucket,
                      StringEquals={"s3:prefix": [""], "s3:delimiter": ["/"]}),
            statement("Allow", "ListBucket ListBucketVersions", self.bucket,
                      StringLike={"s3:prefix": ["alice/*"]}),
            statement("Allow", "*Object*", f"{self.bucket}/alice/*"))

    def test_a_home_folder_works(self) -> None:
        self.put("bob/secret", "top")
        alice, home = self.home_user().rest, self.bucket + "/alice"
        self.ask("POST", "/directories", {"path": home}, **alice)
        self.ask("POST", "/directories", {"path": home}, 409, **alice)
        self.assertEqual(self.names(f"/list?path={self.bucket}", **alice), ["alice", "bob", "top"])
        self.assertEqual(self.names(f"/list?path={home}", **alice), [])
        self.ask("PUT", f"/files{home}/a/file", b"x", **alice)
        self.ask("POST", f"/append{home}/log/today", b"x", **alice)
        for route in ("stat", "shards", "versions"):
            self.ask("GET", f"/{route}?path={home}/a/file", **alice)
        self.ask("POST", "/share", {"path": f"{home}/a/file", "seconds": 9}, **alice)
        self.ask("POST", "/move", {"from": f"{home}/a", "to": f"{home}/b"}, **alice)
        self.ask("DELETE", f"/files{home}/log?recursive=true", **alice)
        self.assertEqual(self.keys(), ["alice/", "alice/b/file", "bob/secret", "top"])
        self.assertNotIn("below", self.ask("GET", f"/stat?path={self.bucket}/bob", **alice).json)
        for path, expected in ((home, True), (f"{self.bucket}/bob", False)):
            rights = self.ask("GET", f"/rights?path={path}", **alice).json["rights"]
            self.assertEqual([rights[name] for name in ("list", "read", "write", "delete")],
                             [expected] * 4)
            self.assertFalse(rights["write_policy"] or rights["set_quota"])

    def test_answers_are_the_same_whether_a_hidden_path_exists(self) -> None:
        alice, hidden = self.home_user().rest, self.bucket + "/bob/hidden"
        mine = self.bucket + "/alice/mine"
        self.ask("PUT", "/files" + mine, b"x", **alice)
        requests = [
            *(("GET", f"/{route}?path={hidden}", None)
              for route in ("stat", "list", "shards", "versions", "deleted", "archive", "rights")),
            ("GET", f"/files{hidden}", None), ("DELETE", f"/files{hidden}", None),
            ("DELETE", f"/files{hidden}?recursive=true", None),
            ("POST", "/directories", {"path": hidden}),
            *(("POST", route, body) for route in ("/move", "/copy")
              for body in ({"from": hidden, "to": mine + "2"}, {"from": mine, "to": hidden}))]

        def answers() -> list[bytes]:
            return [self.gateway.ask(*request, alice).body for request in requests]

        absent = answers()
        for key in ("bob/hidden", "bob/hidden/below"):
            self.put(key)
            self.assertEqual(answers(), absent)
            self.s3(self.root, "DELETE", f"{self.bucket}/{key}", status=204)

    def test_cursors_name_only_what_is_shown(self) -> None:
        self.new_bucket()
        self.ask("POST", f"/uploads?path={self.bucket}/large")
        self.put("file")
        user = self.user(statement("Allow", "*", self.bucket)).rest
        for path, name in (("/", self.bucket[1:]), (self.bucket, "file")):
            page = self.ask("GET", f"/list?path={path}&limit=1", **user).json
            self.assertEqual(([entry["name"] for entry in page["entries"]], page["last"],
                              page["more"]), ([name], name, False))

    def test_each_route_asks_for_its_own_action(self) -> None:
        self.put("keep/", "file")
        self.s3(self.root, "PUT", f"{self.bucket}/tagged", b"x", x_amz_tagging="a=b")
        path = f"{self.bucket}/large"
        upload = f"/uploads?path={path}&upload=" + self.ask(
            "POST", f"/uploads?path={path}").json["upload"]
        tagged = {"from": f"{self.bucket}/tagged", "to": f"{self.bucket}/copy"}
        for action, method, route, body in (
                ("ListMultipartUploadParts", "GET", upload, None),
                ("AbortMultipartUpload", "DELETE", upload, None),
                ("GetObjectTagging", "POST", "/copy", tagged),
                ("PutObjectTagging", "POST", "/move", tagged),
                ("DeleteObject", "POST", "/move", tagged),
                ("DeleteObject", "DELETE", f"/files{self.bucket}/keep", None),
                ("DeleteObject", "DELETE", f"/files{self.bucket}/file?forever=true", None),
                ("DeleteBucket", "DELETE", f"/files{self.bucket}", None),
                ("GetObject", "GET", f"/archive?path={self.bucket}", None),
                ("GetObjectVersion", "GET", f"/files{self.bucket}/file?version=null", None),
                ("DeleteObjectVersion", "DELETE",
                 f"/versions?path={self.bucket}/file&version=null", None),
                ("ListBucketVersions", "GET", f"/deleted?path={self.bucket}", None)):
            with self.subTest(action=action, route=route):
                user = self.user_denied(statement("Deny", action, "*"))
                self.ask(method, route, body, 403, **user.rest)
        self.assertEqual(self.keys(), ["file", "keep/", "tagged"])

    def test_conditions_see_the_facts_of_the_request(self) -> None:
        self.put("plain")
        self.s3(self.root, "PUT", f"{self.bucket}/secret", b"x", x_amz_tagging="class=secret")
        self.s3(self.root, "PUT", f"{self.bucket}/tagged", b"x", x_amz_tagging="project=x")
        user = self.user_denied(
            statement("Deny", "GetObject", "*",
                      StringEquals={"s3:ExistingObjectTag/class": "secret"}),
            statement("Deny", "PutObject", "*/projects/*",
                      Null={"s3:RequestObjectTag/project": "true"}),
            statement("Deny", "PutObject", "*/once/*", Null={"s3:if-none-match": "true"})).rest
        target = f"{self.bucket}/projects/new"
        self.ask("GET", f"/files{self.bucket}/secret", None, 403, **user)
        self.ask("PUT", "/files" + target, b"x", 403, **user)
        self.ask("POST", "/append" + target, b"x", 403, **user)
        self.ask("POST", "/copy", {"from": f"{self.bucket}/plain", "to": target}, 403, **user)
        self.ask("POST", "/copy", {"from": f"{self.bucket}/tagged", "to": target}, **user)
        self.ask("PUT", f"/files{self.bucket}/once/a", b"x", 403, **user)
        self.ask("PUT", f"/files{self.bucket}/once/a", b"x", If_None_Match="*", **user)

    def test_locks_are_told_only_to_who_may_read_them(self) -> None:
        path = self.new_bucket(x_amz_bucket_object_lock_enabled="true") + "/held"
        self.s3(self.root, "PUT", path, b"", x_amz_object_lock_legal_hold="ON",
                content_md5="1B2M2Y8AsgTpgAmY7PhCfg==")
        user = self.user_denied(statement("Deny", "GetObjectLegalHold", "*")).rest
        self.assertTrue(self.ask("GET", f"/stat?path={path}").json["legal_hold"])
        self.assertNotIn("legal_hold", self.ask("GET", f"/stat?path={path}", **user).json)

    def test_a_new_object_belongs_to_its_writer(self) -> None:
        self.put("source")
        user = self.user(statement("Allow", "PutObject", "*"),
                         statement("Allow", "GetObject", "*/source"))
        self.ask("PUT", f"/files{self.bucket}/put", b"x", **user.rest)
        self.ask("POST", f"/append{self.bucket}/appended", b"x", **user.rest)
        self.ask("POST", "/copy", {"from": f"{self.bucket}/source", "to": f"{self.bucket}/copied"},
                 **user.rest)
        for key in ("put", "appended", "copied"):
            self.s3(user.s3, "GET", f"{self.bucket}/{key}")

    def test_a_user_creates_and_deletes_an_own_bucket(self) -> None:
        user, own = self.user(statement("Allow", "CreateBucket", "*")), self.bucket + "-own"
        self.assertTrue(self.ask("GET", "/rights", **user.rest).json["rights"]["create_bucket"])
        for path, status in (("/Bad_Name", 400), (self.bucket, 409), ("/.own", 403), (own, 200)):
            self.ask("POST", "/directories", {"path": path}, status, **user.rest)
        self.s3(user.s3, "PUT", own + "/k")
        for path, status in ((own, 409), (own + "/k", 200), (own, 200)):
            self.ask("DELETE", "/files" + path, None, status, **user.rest)

    def test_no_acl_travels(self) -> None:
        closed, user = self.new_bucket(), self.user_denied().rest
        for number, (route, source, target, who) in enumerate((
                ("/copy", "/a/k", "/k", user), ("/move", "/a/k", "/k", user),
                ("/move", "/a/k", "/k", {}), ("/move", "/a", "", user), ("/move", "/a", "", {}))):
            self.s3(self.root, "PUT", f"{self.bucket}/a/k", b"x", x_amz_acl="public-read")
            self.ask("POST", route,
                     {"from": self.bucket + source, "to": f"{closed}/{number}{target}"}, **who)
            self.assertEqual(self.root.send("GET", f"{closed}/{number}/k").status, 403)
            self.s3(self.root, "GET", f"{closed}/{number}/k")
        self.s3(self.root, "PUT", f"{self.bucket}/k", b"x", x_amz_acl="public-read")
        self.ask("POST", "/move", {"from": f"{self.bucket}/k", "to": f"{self.bucket}-outside"})
        self.ask("POST", "/move", {"from": f"{self.bucket}-outside", "to": f"{closed}/k"})
        self.assertEqual(self.root.send("GET", f"{closed}/k").status, 403)
