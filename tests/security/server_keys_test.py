"""What becomes of servers' keys when disks are exchanged and servers revoked, removed or given up.

    python3 tests/security/server_keys_test.py PROGRAM
"""

import json
import pathlib
import shutil
import unittest

from secure_cluster import (
    DENIED,
    PATIENCE,
    WAIT_UNTIL_HEALTHY,
    Key,
    LocalCluster,
    MachineCase,
    Server,
    eventually,
    free_address,
)

REFUSED = 4  # the exit code
BYTES = b"k" * 2_000_000
REVOKE = ("admin", "certificate", "revoke")


def key_states(cluster, server):
    return sorted(row["state"] for row in cluster.rows("admin", "certificate", "list")
                  if row["server"] == server)


def await_finding(cluster: LocalCluster, code: str, *texts: str) -> None:
    """Waits for a finding with these texts, in a status that does not blame the network."""
    def look() -> bool:
        said = cluster.run("status", "--json").stdout
        findings = json.loads(said).get("findings", []) if said else []
        return b"firewall" not in said and any(
            row["code"] == code and all(text in row["what"] + row["next"] for text in texts)
            for row in findings)

    eventually(look, f"the status reports {code} with {texts}")


def remove_key(data: pathlib.Path) -> None:
    for file in data.glob("trust*"):
        file.unlink()


class ChunkServers(MachineCase):
    def test_a_new_disk_gets_the_key_and_the_old_disk_leaves_with_a_worthless_key(self):
        cluster = self.new_cluster("--secure", "--meta", 1, "--chunk", 1, "--policy", "rep-1")
        token = cluster.place / "token"
        token.write_text(cluster.token())
        command = ("chunk", "--name", "extra", "--listen", free_address(), "--token-file", token)
        server = cluster.serve(*command, "--data", "old")
        server.wait_for("joined cluster")
        eventually(lambda: cluster.rows("admin", "security")[0]["settled"], "the state is saved")
        server.kill()
        token.unlink()
        server = cluster.serve(*command, "--data", "new", "--data", "old")
        eventually(lambda: b"renews" in cluster.run("admin", "drain", "extra:old").stdout, "empty")
        server.kill()
        self.assertEqual(key_states(cluster, "extra"), ["valid"])
        server = cluster.serve(*command, "--data", "new", "--replace-lost")
        eventually(lambda: key_states(cluster, "extra") == ["replaced", "valid"], "it is renewed")
        server.kill()
        cluster.serve(*command, "--data", "old").wait_for("has a newer key")

    def test_the_last_copy_of_a_block_is_given_up_only_by_force(self):
        cluster = self.new_cluster("--secure", "--meta", 1, "--chunk", 3, "--policy", "rep-1",
                                   "--gateway")
        cluster.dogfs("put", "-", "/kept", given=BYTES)
        holder = cluster.rows("why", "/kept")[0]["shards"][0]["server"]
        self.assert_fails(cluster.run(*REVOKE, holder), REFUSED, "could not be read", "--force")
        cluster.dogfs("cluster", "kill", holder)
        remove = ("admin", "remove", holder, "--lost")
        self.assert_fails(cluster.run(*remove), REFUSED, "lost for good", "--force")
        self.assertEqual(key_states(cluster, holder), ["valid"])
        eventually(lambda: not cluster.run(*remove, "--force").returncode, "it is removed")
        self.assertIn(b"gone already", cluster.dogfs(*remove))

        cluster.dogfs("cluster", "down")
        said = cluster.dogfs("cluster", "up").decode()
        self.assertIn(f"dogfs cluster start {holder}", said)
        self.assertIn("S3 is served", said)
        self.assertEqual(key_states(cluster, holder), ["revoked"])
        cluster.dogfs("cluster", "start", holder)
        eventually(lambda: cluster.run("cat", "/kept").stdout == BYTES, "the file is back")


class MetadataServers(MachineCase):
    def test_the_quorum_of_every_group_counts(self):
        cluster = self.new_cluster("--secure", "--meta", 5, "--groups", 2, "--chunk", 1,
                                   "--policy", "rep-1")
        self.assert_fails(cluster.run(*REVOKE, "chunk-1"), REFUSED, "to store files")
        group = cluster.rows("admin", "groups")[1]["group"]
        cluster.dogfs("admin", "groups", "move", group, "meta-1", "meta-2", "meta-3", patient=True)
        cluster.dogfs("cluster", "kill", "meta-3")
        self.assert_fails(cluster.run(*REVOKE, "meta-2"), REFUSED, f"group {group}", "no quorum")
        self.assertEqual(key_states(cluster, "meta-2"), ["valid"])

    def test_a_revoked_server_is_no_voter_and_a_recovery_revokes_the_lost(self):
        cluster = self.new_cluster("--secure", "--chunk", 1, "--policy", "rep-1")
        cluster.dogfs("put", "-", "/kept", given=BYTES)
        eventually(lambda: not cluster.run(*REVOKE, "meta-3").returncode, "the others are heard")
        self.assert_fails(cluster.run(*REVOKE, "meta-2"), REFUSED, "no quorum", "meta-3")
        self.assertIn(b"dogfs cluster start meta-3", cluster.dogfs("cluster", "up"))

        cluster.dogfs("cluster", "down")
        remove_key(cluster.directory / "meta-2/data")
        recover = ("admin", "recover", "--unsafe")
        self.assert_fails(cluster.run(*recover, cluster.directory / "meta-2/data"), REFUSED,
                          "locked out", "--force")
        self.assertIn(b"are revoked", cluster.dogfs(*recover, cluster.directory / "meta-1/data"))
        cluster.dogfs("cluster", "start", "meta-1")
        eventually(lambda: key_states(cluster, "meta-2") == ["revoked"], "the lost key ends")
        for server in ("meta-2", "meta-3"):
            shutil.rmtree(cluster.directory / server / "data")
        cluster.up()
        self.assertEqual(cluster.dogfs("cat", "/kept"), BYTES)


class Status(MachineCase):
    def test_lost_keys_are_named_and_a_token_cures_them(self) -> None:
        cluster = self.new_cluster("--secure", "--chunk", 1, "--policy", "rep-1")
        cluster.dogfs("admin", "transfer", "meta-1", patient=True)
        commands = {"meta-3": ("meta", "--id", 3), "chunk-1": ("chunk", "--name", "chunk-1")}

        def start(name: str, token: str = "") -> Server:
            return cluster.serve(*commands[name], "--listen", cluster.address(name), "--join",
                                 cluster.address(), "--data", cluster.directory / name / "data",
                                 token=token)

        for name in commands:
            cluster.dogfs("cluster", "kill", name)
            remove_key(cluster.directory / name / "data")
        refused = [start(name) for name in commands]
        for (name, (role, *_)), server in zip(commands.items(), refused, strict=True):
            await_finding(cluster, "SERVER_LOCKED_OUT", name, "is lost", f"--role {role}")
            server.kill()
            start(name, cluster.token(role))
        cluster.dogfs(*WAIT_UNTIL_HEALTHY)

    def test_another_server_or_cluster_at_an_address_is_named(self) -> None:
        cluster = self.new_cluster("--secure", "--meta", 1, "--chunk", 1, "--policy", "rep-1")
        cluster.dogfs("put", "-", "/kept", given=BYTES)
        cluster.dogfs("cluster", "kill", "chunk-1")
        listen = ("--listen", cluster.address("chunk-1"))
        stranger = cluster.serve("meta", "--id", 1, *listen, "--data", "other", "--bootstrap")
        await_finding(cluster, "WRONG_SERVER", "chunk-1", "another cluster")
        stranger.kill()
        cluster.serve("chunk", "--name", "heir", *listen, "--data", "heir", token=cluster.token())
        await_finding(cluster, "WRONG_SERVER", "chunk-1", "to heir")


class RecoveryFiles(MachineCase):
    def setUp(self) -> None:
        self.cluster = self.new_cluster("--secure", "--meta", 1, "--chunk", 1, "--policy", "rep-1")
        self.data = self.cluster.directory / "meta-1/data"
        shutil.copy(self.cluster.directory / "recovery.json", self.cluster.place / "old.json")
        self.start = ("meta", "--id", 1, "--listen", self.cluster.address(), "--data", self.data,
                      "--bootstrap", "--recovery-file")

    def lose_key(self) -> None:
        self.cluster.dogfs("cluster", "kill", "meta-1")
        remove_key(self.data)

    def await_service(self) -> None:
        eventually(lambda: self.cluster.run("ls", "/").returncode == 0, "the server has a new key")

    def test_a_retired_authority_gives_no_key(self) -> None:
        self.cluster.dogfs("admin", "authority", "replace", "new.json")
        self.cluster.dogfs("admin", "authority", "retire")
        self.lose_key()
        server = self.cluster.serve(*self.start, "old.json")
        server.wait_for("was retired")
        self.assertEqual(server.process.wait(PATIENCE), DENIED)
        self.assertEqual(list(self.data.glob("trust*")), [])
        self.cluster.serve(*self.start, "new.json")
        self.await_service()

    def test_a_new_authority_replaces_one_that_is_lost_with_its_recovery_file(self) -> None:
        cluster = self.cluster
        cluster.dogfs("mkdir", "/photos")
        cluster.dogfs("put", "-", "/photos/kept", given=BYTES)
        cluster.add_user("alice", "readwrite")
        cluster.dogfs("admin", "export", "names.jsonl")
        cluster.dogfs("cluster", "down")
        remove_key(cluster.directory / "chunk-1/data")
        cluster.environment["DOGFS_CLUSTER"] = cluster.address()
        head = json.loads((cluster.place / "names.jsonl").read_text().splitlines()[0])
        cluster.serve("meta", "--id", 1, "--listen", cluster.address(), "--data", "new-meta",
                      "--bootstrap", "--cluster-id", head["cluster"], "--secure",
                      "--recovery-file", "new.json")
        eventually(lambda: not cluster.run("login", "--root-key", "new.json").returncode, "login")
        cluster.dogfs("admin", "import", "names.jsonl", "--force")
        cluster.serve("chunk", "--name", "chunk-1", "--listen", cluster.address("chunk-1"),
                      "--data", cluster.directory / "chunk-1/data", token=cluster.token())
        cluster.dogfs(*WAIT_UNTIL_HEALTHY)
        (row,) = cluster.rows("admin", "user", "key", "add", "alice")
        alice = Key(row["access_key"], row["secret_key"])
        self.assertEqual(cluster.dogfs("cat", "/photos/kept", key=alice), BYTES)
        self.assert_fails(cluster.run("admin", "authority", "restore", "old.json"), REFUSED,
                          "no valid authority")

    def test_a_retired_root_key_does_not_come_back(self) -> None:
        retired = self.cluster.root()
        self.cluster.dogfs("admin", "root-key", "replace", "new.json")
        self.cluster.dogfs("admin", "root-key", "retire")
        self.lose_key()
        self.cluster.serve(*self.start, "old.json").wait_for("old.json is not the cluster's")
        self.await_service()
        self.assert_denied(self.cluster.run("ls", "/", key=retired))


if __name__ == "__main__":
    unittest.main()
