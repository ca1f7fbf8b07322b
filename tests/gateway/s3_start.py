"""How a gateway starts: its first key, and exit code 2 only for a wrong command line, after which
systemd does not start it again."""

import json
import subprocess

from s3_case import S3Case
from s3_signer import PATIENCE


class Start(S3Case):
    def command(self, *words: str) -> list[object]:
        cluster = [] if "--cluster" in words else ["--cluster", self.gateway.directory]
        listen = [] if "--listen" in words else ["--listen", "127.0.0.1:0"]
        return [self.gateway.program, "gateway", *cluster, *listen, *words]

    def exit_code(self, *words: str) -> int:
        return subprocess.run(self.command(*words), cwd=self.place, capture_output=True,
                              timeout=PATIENCE, check=False).returncode

    def test_first_gateway_makes_its_key_in_the_working_directory(self) -> None:
        with subprocess.Popen(self.command(), cwd=self.place, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as process:
            printed = [process.stdout.readline() for _ in range(3)]
            process.terminate()
        key = json.loads((self.place / "dogfs-root-key.json").read_text())
        self.assertEqual(printed[2], f"AWS_SECRET_ACCESS_KEY={key['secret_key']}\n")

    def test_causes_that_may_pass_are_not_final(self) -> None:
        (self.place / "half").write_text("")
        for words in [("--tls-cert", "later.pem", "--tls-key", "later.key"),
                      ("--tls-cert", "half", "--tls-key", "half"), ("--root-key", "half"),
                      ("--root-key", "later/key.json"),
                      ("--cluster", "./later")]:
            self.assertNotIn(self.exit_code(*words), (0, 2), words)

    def test_wrong_options_are_final_and_make_no_key(self) -> None:
        for words in [("--tls-cert", "alone.pem"), ("--memory", "1KiB"), ("--listen", "no-port"),
                      ("--cluster", "no-port")]:
            self.assertEqual(self.exit_code(*words), 2, words)
        self.assertEqual(list(self.place.iterdir()), [])
