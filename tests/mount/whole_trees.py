"""A tree is moved in whole: ACLs, security attributes, any names, ids and inode numbers."""

import errno
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import unittest

from mounted import PROGRAM, SMALL, MountCase, eventually
from workloads import shell

CAPABILITY = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0)  # cap_net_raw=ep
DAEMON = {"user": "daemon", "group": "daemon", "extra_groups": []}
TREE = r"""mkdir tree; cd tree; umask 077
    echo private >private
    mkdir -m 2775 team; chgrp bin team; setfacl -m u:daemon:rwx,g:4321:rx,d:u:daemon:rwx,d:o::- team
    mkdir team/below; mkfifo team/pipe; ln -s $'\xff' team/link
    for name in inherited narrowed stripped $'caf\xe9' %dogfs%caf%E9; do
      echo $name >team/$name
    done
    chmod 640 team/narrowed; setfacl -b team/stripped; ln team/inherited $'\xfe\xff'
    mkdir $'\x80'; mv private $'\x80/\x81'; touch $'\x82'; rm $'\x82'
    echo code >program; chown 1234:4321 program; chmod 4755 program"""


def described(top):
    found = {}
    for path in top.rglob("*"):
        status = path.lstat()
        found[str(path.relative_to(top))] = (
            oct(status.st_mode), status.st_uid, status.st_gid,
            path.is_file() and (status.st_nlink, path.read_bytes()),
            {name: os.getxattr(path, name, follow_symlinks=False)
             for name in os.listxattr(path, follow_symlinks=False)})
    return found


@unittest.skipUnless(shutil.which("setfacl") and shutil.which("rsync"), "needs acl and rsync")
class WholeTrees(MountCase):
    OPTIONS = (*SMALL, "--secure")
    TOP = "/trees"
    maxDiff = None

    @classmethod
    def prepare(cls):
        cls.cluster.dogfs("mkdir", cls.TOP)

    def test_commands_and_copies_give_the_tree_of_a_local_disk(self):
        local = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for place in (local, self.a):
            shell(TREE, place)
            os.setxattr(place / "tree/program", "security.capability", CAPABILITY)
            os.setxattr(place / "tree/team", "security.label", b"\0\xff")
        shell(f"rsync -aAXH {local}/tree/ synced; cp -a {local}/tree copied", self.a)
        for name in ("tree", "synced", "copied"):
            self.assertEqual(described(self.b / name), described(local / "tree"), name)
        self.assertEqual(shell(f"rsync -aAXHni {local}/tree/ synced", self.b), "")
        self.assertEqual(self.cluster.dogfs("cat", self.path + "/tree/team/%dogfs%caf%E9"),
                         b"caf\xe9\n")
        self.assertIn("label", self.cluster.rows("stat", self.path + "/tree/team")[0]["security"])
        self.assertIn(b"default_acl", self.cluster.dogfs("stat", self.path + "/tree/team"))
        self.cluster.dogfs("cp", "-r", self.path + "/tree/team", self.path + "/team")
        show = "getfacl team team/below team/narrowed"
        self.assertEqual(shell(show, self.b), shell(show, local / "tree"))

    def test_kernel_and_cluster_enforce_the_same_acls(self):
        shell("""for name in granted masked barred; do echo x >$name; done; chmod 600 granted
                 setfacl -m u:daemon:rw granted masked; chmod 644 masked
                 setfacl -m u:daemon:- barred; setfacl -m u:daemon:rwx .""", self.a)
        attempts = """for name in granted masked barred; do
                        cat $name >/dev/null && echo -n r; (echo >>$name) && echo -n w; echo -n ,
                      done"""
        self.assertEqual(shell(attempts, self.b, **DAEMON), "rw,r,,")
        key = self.cluster.add_user("daemon", "readwrite")
        own = self.own_mount(key=key).directory
        self.assertEqual(shell(attempts, own), "rw,r,,")
        self.assert_denied(self.cluster.run("cat", self.path + "/barred", key=key), "may not read")
        self.assertIn("user:bin:r--", shell("touch f; setfacl -m u:bin:r f; getfacl f", own))
        self.assertIn("user:bin:r--", self.cluster.rows("stat", self.path + "/f")[0]["acl"])
        self.assert_errno(errno.EPERM, os.setxattr, own / "f", "security.capability", CAPABILITY)
        self.assert_errno(errno.EACCES, os.getxattr, own / "barred", "user.note")
        # The mode stays the same, and the other kernel has cached the ACL.
        shell("cat granted; setfacl -n -x u:daemon granted", self.a)
        self.assertEqual(shell(attempts, self.b, **DAEMON), ",r,,")

    def test_an_acl_clears_set_group_id_only_for_an_owner_outside_the_group(self):
        shell("touch in out; chown daemon:4321 in out; chmod 2755 in out", self.a)
        shell("setfacl -m u:bin:r out", self.a, **DAEMON)
        shell("setfacl -m u:bin:r in", self.a, **DAEMON | {"extra_groups": [4321]})
        self.assertEqual(shell("stat -c %a in out", self.b), "2755\n755\n")

    def test_a_write_ends_a_capability_and_costs_no_query(self):
        for mode in ("r+b", "ab"):
            (self.a / "f").touch()
            os.setxattr(self.a / "f", "security.capability", CAPABILITY)
            with open(self.a / "f", mode, buffering=0) as file:
                before = self.first.metric("queries_total")
                for _ in range(2000):
                    file.write(b"x")
                self.assertLess(self.first.metric("queries_total") - before, 1000)
            self.assertEqual(os.listxattr(self.b / "f"), [])

    def test_put_and_get_do_not_give_the_mask_to_the_group(self):
        local = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for place in (local, self.a):
            shell("umask 077; mkdir d; echo x >d/f; setfacl -m u:bin:rw d d/f", place)
        self.cluster.dogfs("put", "-r", local / "d", self.path + "/copy")
        self.cluster.dogfs("get", "-r", self.path + "/d", local / "copy")
        for place in (local, self.b):
            self.assertEqual(shell("stat -c %a copy copy/f", place), "700\n600\n")
        self.cluster.dogfs("get", self.path + "/copy/f", local / "d/f")
        self.assertEqual(described(local / "d"), described(self.b / "d"))

    def test_nobody_does_not_own_the_files_of_unknown_accounts(self):
        shell("touch f; chmod 660 f", self.a)
        self.cluster.dogfs("chown", "stranger:strangers", self.path + "/f")
        shell("test -e f && test ! -r f", self.b, user=65534, group=65534, extra_groups=[])

    def test_numeric_ids_are_stored_as_numbers(self):
        shell("touch f; chown 1:2 f; setfacl -m u:2:r f", self.own_mount("--numeric-ids").directory)
        row = self.cluster.rows("stat", self.path + "/f")[0]
        self.assertEqual((row["owner"], row["group"]), ("#1", "#2"))
        self.assertIn("user:#2:r--", row["acl"])

    def test_inode_numbers_differ_as_doubles(self):
        shell("mkdir {a..d}; touch {a..d}/{1..5}", self.a)
        numbers = {float(path.stat().st_ino) for path in self.a.glob("*/*")}
        self.assertEqual(len(numbers), 20)
        self.assertEqual({entry.inode() for name in "abcd" for entry in os.scandir(self.b / name)},
                         numbers)

    def test_a_path_leads_to_the_file_that_has_just_replaced_another(self):
        for command, result in (("ln f link", "644 2 4"), ("chmod 600 f", "600 1 4")):
            shell("rm -f f link; echo old >f", self.a)
            (self.b / "new").write_text("new\n")
            (self.a / "f").stat()
            (self.b / "new").rename(self.b / "f")
            self.assertEqual(shell(f"{command}; stat -c '%a %h %s' - <f", self.a).strip(), result)

    def test_a_name_service_that_hangs_stops_only_those_who_need_it(self):
        """In the mount's own namespace, /etc/passwd becomes a pipe without a writer."""
        shell("touch slow; chown daemon slow; echo quick >quick", self.a)
        mount = self.cluster.mount_point()
        self.addCleanup(mount.close)
        script = f"""{PROGRAM} mount {mount.directory} --path {self.path} --log {mount.log}
            cat {mount.directory}/quick; mkfifo accounts; mount --bind accounts /etc/passwd"""
        subprocess.run(["unshare", "--mount", "sh", "-ec", script], cwd=self.cluster.place,
                       env=self.cluster.environment, check=True, capture_output=True)
        worker = pathlib.Path(f"/proc/{mount.process()}")
        inside = f"{worker}/root{mount.directory}"
        waiting = subprocess.Popen(["test", "-e", f"{inside}/slow"])
        eventually(lambda: any(path.read_text() in ("wait_for_partner", "fifo_open")
                               for path in worker.glob("task/*/wchan")), "the lookup")
        self.assertEqual(shell(f"cat {inside}/quick", self.a), "quick\n")
        self.assertIsNone(waiting.poll())
        mount.close()
        waiting.wait()
