"""What the tests of single sign-on share: a cluster, a provider, and clients of boto3."""

import unittest
from collections.abc import Callable
from typing import Any

import boto3
import botocore.config
import botocore.exceptions
from local_gateway import Answer, LocalGateway
from s3_signer import Signer

from sso.provider import Provider

ROLE = "arn:aws:iam:::role/sso"
Credentials = dict[str, Any]


class SsoCase(unittest.TestCase):
    """Each case has a gateway of its own, where no failed login of another case slows it down."""

    cluster: LocalGateway
    provider: Provider
    session = boto3.Session(region_name="us-east-1")

    def setUp(self) -> None:
        self.gateway = self.enterContext(self.provider.gateway())
        self.bucket = self._testMethodName.replace("_", "-")[:60].strip("-")
        self.cluster.ask("POST", "/directories", {"path": f"/{self.bucket}"})
        self.cluster.ask("PUT", f"/files/{self.bucket}/a", b"text")

    def client(self, service: str, credentials: Credentials | None = None,
               gateway: LocalGateway | None = None, **config: Any) -> Any:
        key = credentials or {"AccessKeyId": "unused", "SecretAccessKey": "unused"}
        client = self.session.client(
            service, endpoint_url=(gateway or self.gateway).address,
            aws_access_key_id=key["AccessKeyId"], aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key.get("SessionToken"),
            config=botocore.config.Config(retries={"total_max_attempts": 1}, proxies={},
                                          parameter_validation=False, **config))
        self.addCleanup(client.close)
        return client

    def assume(self, token: str = "", gateway: LocalGateway | None = None,
               **parameters: Any) -> Credentials:
        asked = {"RoleArn": ROLE, "RoleSessionName": "job",
                 "WebIdentityToken": token or self.provider.token()} | parameters
        credentials: Credentials = self.client(
            "sts", gateway=gateway).assume_role_with_web_identity(**asked)["Credentials"]
        return credentials

    def read(self, credentials: Credentials, gateway: LocalGateway | None = None) -> bytes:
        s3 = self.client("s3", credentials, gateway)
        content: bytes = s3.get_object(Bucket=self.bucket, Key="a")["Body"].read()
        return content

    def rest(self, credentials: Credentials, method: str, path: str, body: bytes = b"",
             gateway: LocalGateway | None = None) -> Answer:
        signer = Signer((gateway or self.gateway).address.removeprefix("http://"),
                        credentials["AccessKeyId"], credentials["SecretAccessKey"])
        return signer.ask(method, f"/api/v1{path}", body,
                          {"x-amz-security-token": credentials["SessionToken"]})

    def refused(self, code: str, call: Callable[..., Any], /, *arguments: Any, **named: Any) -> str:
        """Asserts that the call fails with `code`, and returns the error message."""
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(*arguments, **named)
        error = caught.exception.response["Error"]
        self.assertEqual(error["Code"], code, error["Message"])
        return str(error["Message"])
