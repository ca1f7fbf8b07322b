"""What the subjects of rest_test.py share: one cluster, and the API's description, against which
every answer is checked."""

import dataclasses
import itertools
import json
import re
import unittest
from typing import Any

from local_gateway import Answer, LocalGateway
from s3_signer import Signer

NUMBERS = itertools.count()
TYPES = {"string": str, "integer": int, "boolean": bool, "array": list, "object": dict}


class Description:
    """OpenAPI, as far as the description uses it."""

    def __init__(self, text: dict[str, Any]) -> None:
        self.text = text
        self.met: set[tuple[str, str]] = set()

    def resolved(self, schema: dict[str, Any]) -> dict[str, Any]:
        while "$ref" in schema:
            found = self.text
            for name in schema["$ref"].removeprefix("#/").split("/"):
                found = found[name]
            schema = found
        return schema

    def operation(self, method: str, path: str) -> dict[str, Any]:
        path = path.partition("?")[0]
        if method == "HEAD" and not path.startswith("/files/"):
            method = "GET"
        for name, operations in self.text["paths"].items():
            pattern = re.sub(r"\{\w+\}", ".+", name)
            if re.fullmatch(pattern, path) and method.lower() in operations:
                self.met.add((method.lower(), name))
                found: dict[str, Any] = operations[method.lower()]
                return found
        raise AssertionError(f"{method} {path} is not described")

    def check(self, value: Any, schema: dict[str, Any], at: str) -> None:
        schema = self.resolved(schema)
        if value is None and schema.get("nullable"):
            return
        for part in schema.get("allOf", []):
            self.check(value, part, at)
        kind = schema.get("type")
        if kind and (type(value) is not TYPES[kind]):
            raise AssertionError(f"{at} is {value!r}, not {kind}")
        if value not in schema.get("enum", [value]):
            raise AssertionError(f"{at} is {value!r}, which is none of {schema['enum']}")
        for name in schema.get("required", []):
            if name not in value:
                raise AssertionError(f"{at} lacks {name}")
        for name, part in schema.get("properties", {}).items():
            if name in value:
                self.check(value[name], part, f"{at}.{name}")
        for one in value if kind == "array" else []:
            self.check(one, schema["items"], f"{at}[]")


def statement(effect: str, actions: str, resource: str, **condition: Any) -> dict[str, Any]:
    return {"Effect": effect, "Action": [f"s3:{action}" for action in actions.split()],
            "Resource": f"arn:aws:s3:::{resource.removeprefix('/')}",
            **({"Condition": condition} if condition else {})}


def policy(*statements: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


@dataclasses.dataclass
class User:
    s3: Signer
    rest: dict[str, Any]  # the headers of its session


class RestCase(unittest.TestCase):
    gateway: LocalGateway
    description: Description

    def ask(self, method: str, path: str, body: Any = None, status: int = 200,
            **headers: str) -> Answer:
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        answer = self.gateway.ask(method, path, body, named)
        self.assertEqual(answer.status, status, answer.body[:500])
        operation = self.description.operation(method, path)
        responses = operation["responses"]
        said = self.description.resolved(responses["200" if status < 300 else "default"])
        content = said.get("content", {}).get("application/json")
        if content and status != 304 and method != "HEAD":
            self.description.check(answer.json, content["schema"], f"{method} {path}")
        return answer


class BucketCase(RestCase):
    """Each test has a bucket of the root key."""

    def setUp(self) -> None:
        self.root = Signer(self.gateway.address.removeprefix("http://"),
                           self.gateway.key["access_key"], self.gateway.key["secret_key"])
        self.bucket = self.new_bucket()
        self.gateway.run("trash", "1d")

    def s3(self, who: Signer, method: str, target: str, body: bytes = b"", status: int = 200,
           **headers: str) -> Answer:
        answer = who.ask(method, target, body, {k.replace("_", "-"): v for k, v in headers.items()})
        self.assertEqual(answer.status, status, answer.body[:300])
        return answer

    def new_bucket(self, **headers: Any) -> str:
        bucket = f"/bucket-{next(NUMBERS)}"
        self.s3(self.root, "PUT", bucket, **headers)
        return bucket

    def put(self, *keys: str) -> None:
        """Each object has its key as its content."""
        for key in keys:
            self.s3(self.root, "PUT", f"{self.bucket}/{key}",
                    b"" if key.endswith("/") else key.encode())

    def keys(self, bucket: str = "") -> list[str]:
        listing = self.s3(self.root, "GET", bucket or self.bucket).body.decode()
        return re.findall(r"<Key>(.*?)</Key>", listing)

    def names(self, route: str, **headers: Any) -> list[str]:
        """Returns the names from all pages of a listing."""
        names, after, more = [], "", True
        while more:
            page = self.ask("GET", f"{route}&after={after}", **headers).json
            names += [entry["name"] for entry in page["entries"]]
            after = "".join(f"%{byte:02X}" for byte in page["last"].encode())
            more = page["more"]
        return names

    def keep_versions(self) -> None:
        self.ask("PUT", "/versioning", {"path": self.bucket, "enabled": True})

    def user(self, *statements: dict[str, Any]) -> User:
        name = f"user-{next(NUMBERS)}"
        self.ask("PUT", f"/policies/{name}", {"text": policy(*statements)})
        key = self.ask("POST", "/users", {"name": name, "policies": [name]}).json
        token = self.gateway.ask("POST", "/session", key).json["token"]
        return User(Signer(self.root.host, key["access_key"], key["secret_key"]),
                    {"Authorization": f"Bearer {token}"})

    def user_denied(self, *statements: dict[str, Any]) -> User:
        """Creates a user who may do everything that these statements do not deny."""
        return self.user(statement("Allow", "*", "*"), *statements)
