"""Hosts on a bridge, with a name server that knows only the hosts that exist at the moment."""

import functools
import itertools
import socket
import struct
import threading

from sandbox import PLACE, run

BRIDGE = "198.18.0.1"  # RFC 2544
ADDRESSES = {}
_numbers = itertools.count(2)


def _answer(question):
    labels, at = [], 12
    while question[at]:
        labels.append(question[at + 1:at + 1 + question[at]].decode())
        at += question[at] + 1
    address = ADDRESSES.get(".".join(labels))
    record = b""
    if address and question[at + 1:at + 3] == b"\0\1":
        record = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address)
    flags = 0x8180 if address else 0x8183
    head = question[:2] + struct.pack("!5H", flags, 1, bool(record), 0, 0)
    return head + question[12:at + 5] + record


def _serve_names(server):
    while True:
        question, client = server.recvfrom(512)
        server.sendto(_answer(question), client)


@functools.cache
def make_bridge():
    # Without a fixed address, a bridge takes another whenever a host comes or goes.
    run("ip", "-batch", "-",
        input="link set lo up\nlink add hub address 02:00:00:00:00:01 type bridge\n"
        f"address add {BRIDGE}/16 dev hub\nlink set hub up\n")
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((BRIDGE, 53))
    threading.Thread(target=_serve_names, args=[server], daemon=True).start()


class Host:
    """A network namespace. No address is given out twice."""

    def __init__(self, name):
        make_bridge()
        number = next(_numbers)
        self.name, self.link = name, f"host{number}"
        self.address = f"198.18.{number // 250}.{number % 250 + 1}"
        self.namespace = PLACE / self.link
        self.namespace.touch()
        run("unshare", f"--net={self.namespace}", "ip", "-batch", "-", input=(
            f"link add eth0 type veth peer name {self.link} netns 1\nlink set lo up\n"
            f"address add {self.address}/16 dev eth0\nlink set eth0 up\n"))
        run("ip", "link", "set", self.link, "master", "hub", "up")
        ADDRESSES[name] = self.address

    def remove(self):
        """Removes the host: its address stops answering, and its name stops resolving."""
        if ADDRESSES.get(self.name) == self.address:
            del ADDRESSES[self.name]
        run("umount", self.namespace)
