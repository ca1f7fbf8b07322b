"""Unauthenticated input can neither stall the gateway nor inject lines into a response."""

import base64
import json
import re

from local_gateway import Answer
from s3_case import S3Case


def send_form(case: S3Case, fields: dict[str, str], query: str = "") -> Answer:
    body = "".join(f'--B\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
                   for name, value in fields.items())
    body += ('--B\r\nContent-Disposition: form-data; name="file"; filename="f.txt"\r\n\r\n'
             "sent\r\n--B--\r\n")
    return case.root.send("POST", case.bucket + query, body.encode(),
                          {"content-type": "multipart/form-data; boundary=B"})


class Strangers(S3Case):
    def cpu_seconds(self) -> float:
        key = base64.b64encode(f"{self.root.access_key}:{self.root.secret_key}".encode()).decode()
        metrics = self.root.send("GET", "/-/metrics", b"", {"authorization": "Basic " + key})
        return float(re.findall(rb"\nprocess_cpu_seconds_total (\S+)", metrics.body)[0])

    def test_many_small_objects_in_json_take_no_time(self) -> None:
        body = json.dumps({"path": [{}] * 100_000}, separators=(",", ":")).encode()
        before = self.cpu_seconds()
        self.expect(self.root.send("POST", "/api/v1/session", body), 413)
        self.expect(self.gateway.ask("POST", "/directories", body), 400)
        self.assertLess(self.cpu_seconds() - before, 5)  # a quadratic parser takes minutes

    def test_lists_that_multiply_work_are_bounded(self) -> None:
        self.ask("GET", "?" + "&".join(f"x-{i}" for i in range(600)), status=400)
        self.ask("PUT", "?acl", "", {"x-amz-grant-read": ",".join(["id=root"] * 101)}, 400)
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        self.expect(send_form(self, {"key": "a"} | {f"f{i}": "" for i in range(600)}), 400)

    def test_names_of_form_fields_do_not_split_answers(self) -> None:
        self.ask("PUT", "?acl", "", {"x-amz-acl": "public-read-write"})
        for name in ("x-amz-meta-a%0D%0ASet-Cookie: a=1", "x-amz-meta-a: b", "x-amz-meta-é"):
            self.expect(send_form(self, {"key": "a", name: "v"}), 400)
        self.assertEqual(self.keys(), [])
        self.expect(send_form(self, {"key": "a", "user[name]": "ada",
                                     "x-amz-meta-a": "1\r\nSet-Cookie: a=1"}), 204)
        self.assertIsNone(self.ask("GET", "/a").headers["set-cookie"])

    def test_stored_labels_do_not_split_answers(self) -> None:
        self.put("/a")
        self.gateway.run("label", self.bucket + "/a", "header:x-amz-meta-good=1",
                         "header:x-a\r\nplanted=1", "header:x-b=1\r\nplanted: 1",
                         "header:Content-Length=1", "header:transfer-encoding=chunked",
                         "header:set-cookie=a")
        for answer in (self.ask("GET", "/a"), self.gateway.ask("GET", f"/files{self.bucket}/a")):
            self.assertEqual((answer.body, answer.headers["x-amz-meta-good"]), (b"kept", "1"))
            for name in ("planted", "set-cookie", "transfer-encoding"):
                self.assertIsNone(answer.headers[name])
