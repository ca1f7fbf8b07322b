"""A real identity provider, oidc-provider from npm, and gateways that trust it. The provider is
installed into build/provider."""

import base64
import contextlib
import copy
import fcntl
import hashlib
import json
import os
import pathlib
import re
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

from local_gateway import LocalGateway

HERE = pathlib.Path(__file__).resolve().parent
INSTALLED = HERE.parents[2] / "build/provider"
SECRET = "a secret: of the client+/%"


def install() -> None:
    INSTALLED.mkdir(parents=True, exist_ok=True)
    wanted, done = (HERE / "package.json").read_bytes(), INSTALLED / "done"
    with (INSTALLED / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if done.is_file() and done.read_bytes() == wanted:
            return
        (INSTALLED / "package.json").write_bytes(wanted)
        subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund"], cwd=INSTALLED,
                       check=True)
        done.write_bytes(wanted)


class NoRedirect(urllib.request.HTTPRedirectHandler):
    """Stops where the provider sends the browser back to the gateway."""

    def redirect_request(self, *arguments: Any) -> Any:  # type: ignore[override]
        return None if arguments[-1].startswith("http:") else super().redirect_request(*arguments)


class Provider(contextlib.ExitStack):
    def __init__(self, cluster: LocalGateway) -> None:
        super().__init__()
        install()
        self.cluster = cluster
        self.redirects: list[str] = []
        self.place = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.certificate = self.certify("root")
        self.intermediate = self.certify("intermediate", "root")
        chain, key = self.certify("provider", "intermediate"), self.place / "provider.key"
        chain.write_text(chain.read_text() + self.intermediate.read_text())
        self.process = self.enter_context(subprocess.Popen(
            ["node", HERE / "provider.mjs", chain, key], cwd=INSTALLED, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=self.enter_context((self.place / "provider.log").open("w"))))
        self.issuer: str = self.read()
        (self.place / "secret").write_bytes(f"\ufeff{SECRET}\r\n".encode())
        cluster.ask("POST", "/user-groups", {"name": "staff"})
        cluster.ask("PUT", "/user-groups/staff", {"policies": ["readwrite"]})
        cluster.ask("POST", "/user-groups", {"name": "admins"})
        cluster.ask("PUT", "/user-groups/admins", {"policies": ["admin"]})

    def certify(self, name: str, issuer: str = "") -> pathlib.Path:
        signer = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else []
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", *signer,
                        "-addext", "subjectAltName=DNS:localhost", "-out", f"{name}.pem",
                        "-keyout", f"{name}.key"], cwd=self.place, check=True, capture_output=True)
        return self.place / f"{name}.pem"

    def read(self) -> Any:
        assert self.process.stdout
        line = self.process.stdout.readline()
        assert line, (self.place / "provider.log").read_text()
        return json.loads(line)

    def tell(self, command: str, **argument: Any) -> Any:
        print(json.dumps([command, argument]), file=self.process.stdin, flush=True)
        return self.read()

    def token(self, alg: str = "RS256", header: dict[str, Any] | None = None,
              foreign: bool = False, **changes: Any) -> str:
        """Returns a token signed with the provider's key. A claim set to None is omitted."""
        now = int(time.time())
        claims = {"iss": self.issuer, "aud": "dogfs", "sub": "alice", "groups": ["staff"],
                  "iat": now, "exp": now + 300} | changes
        token: str = self.tell("sign", header={"alg": alg} | (header or {}), foreign=foreign,
                               claims={name: one for name, one in claims.items() if one})
        return token

    def opener(self) -> urllib.request.OpenerDirector:
        trust = ssl.create_default_context(cafile=self.certificate)
        return urllib.request.build_opener(urllib.request.HTTPSHandler(context=trust), NoRedirect,
                                           urllib.request.HTTPCookieProcessor,
                                           urllib.request.ProxyHandler({}))

    def log_in(self, url: str, name: str) -> dict[str, str]:
        """Does a browser's part, and gives the parameters with which it would come back."""
        browser = self.opener()
        with browser.open(url) as page:
            form = page.url
        try:
            browser.open(form, f"name={name}".encode())
        except urllib.error.HTTPError as back:
            with back:
                query = urllib.parse.urlsplit(back.headers["Location"]).query
            return dict(urllib.parse.parse_qsl(query))
        raise AssertionError("the provider did not send the browser back")

    def id_token(self, name: str) -> str:
        """Gets an ID token by the authorization code flow, as the user's program would."""
        verifier = "v" * 43
        challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest())[:-1]
        client = {"client_id": "dogfs", "redirect_uri": self.redirects[0]}
        code = self.log_in(f"{self.issuer}/auth?" + urllib.parse.urlencode(client | {
            "response_type": "code", "scope": "openid profile groups",
            "code_challenge": challenge.decode(), "code_challenge_method": "S256"}), name)["code"]
        form = urllib.parse.urlencode(client | {"grant_type": "authorization_code", "code": code,
                                                "code_verifier": verifier, "client_secret": SECRET})
        with self.opener().open(f"{self.issuer}/token", form.encode()) as answer:
            return str(json.load(answer)["id_token"])

    def flags(self, **changes: object) -> list[str]:
        """Returns the gateway's sign-on flags. A flag set to None is omitted."""
        flags = {"issuer": self.issuer, "client_id": "dogfs", "ca_file": self.certificate,
                 "client_secret_file": self.place / "secret",
                 "groups": "staff,Domain Admins=admins"} | changes
        return [f"--oidc-{name.replace('_', '-')}={text}" for name, text in flags.items() if text]

    @contextlib.contextmanager
    def gateway(self, variables: dict[str, str] | None = None,
                **changes: object) -> Iterator[LocalGateway]:
        """A further gateway of the cluster. Its log and audit log are in its `directory`."""
        home = pathlib.Path(tempfile.mkdtemp(dir=self.place))
        command = [str(self.cluster.program), "gateway", f"--cluster={self.cluster.directory}",
                   f"--root-key={self.cluster.directory}/gateway/root-key.json",
                   f"--audit-log={home}/audit.log", "--listen=127.0.0.1:0", *self.flags(**changes)]
        with (home / "log").open("w") as log, subprocess.Popen(
                command, stdout=log, stderr=log, env=os.environ | (variables or {})) as process:
            try:
                while not (serves := re.search(r"console on (\S+)", (home / "log").read_text())):
                    assert process.poll() is None, (home / "log").read_text()
                    time.sleep(0.02)
                gateway = copy.copy(self.cluster)
                gateway.address, gateway.directory = f"http://{serves[1]}", home
                gateway.token = ""
                self.redirects.append(gateway.address + "/")
                self.tell("configure", secret=SECRET, redirects=self.redirects)
                yield gateway
            finally:
                process.kill()
