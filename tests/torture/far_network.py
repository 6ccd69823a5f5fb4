"""Hosts with a round trip between them, which holds for connecting, too. Run it under `unshare -rn`.

Each host is a network namespace with a tun device. One thread holds each IP packet back.
"""
import fcntl
import heapq
import itertools
import os
import select
import socket
import struct
import subprocess
import threading
import time

TUNSETIFF, BARE_IP_PACKETS = 0x400454CA, 0x1001
DEVICES = itertools.count()
SOURCE, DESTINATION = (12, 20), (16, 22)  # where a TCP packet has the address and the port
IP_SUM, TCP_SUM = 10, 36


def end_of(packet, at):
    return packet[at[0]:at[0] + 4] + packet[at[1]:at[1] + 2]


def with_end(packet, at, end):
    old, packet = end_of(packet, at), bytearray(packet)
    packet[at[0]:at[0] + 4], packet[at[1]:at[1] + 2] = end[:4], end[4:]
    for place, size in ((IP_SUM, 4), (TCP_SUM, 6)):
        checksum, gone, come = (int.from_bytes(b, "big") for b in (packet[place:place + 2], old[:size], end[:size]))
        struct.pack_into("!H", packet, place, (checksum + gone - come) % 0xFFFF)
    return bytes(packet)


def is_tcp(packet):
    return packet[0] == 0x45 and packet[9] == socket.IPPROTO_TCP


class Host:
    def __init__(self, number, trip_ms, router=None):
        device = f"far{next(DEVICES)}"
        self.ip, self.trip_ms, self.router = f"{'192.168' if router else '10.9'}.0.{number}", trip_ms, router
        self.fd = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.fd, TUNSETIFF, struct.pack("16sH22x", device.encode(), BARE_IP_PACKETS))
        self.keeper = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        self.keeper.stdout.readline()
        self.enter = ["nsenter", "-t", str(self.keeper.pid), "-n"]
        subprocess.run(["ip", "link", "set", device, "netns", str(self.keeper.pid)], check=True)
        subprocess.run([*self.enter, "ip", "-batch", "-"], text=True, check=True,
                       input=f"link set lo up\naddr add {self.ip}/24 dev {device}\n"
                             f"link set {device} txqueuelen 10000 up\n"
                             + (f"route add 10.9.0.0/24 dev {device}\n" if router else ""))

    def inward(self, packet):
        """Returns the host that gets a packet for this address, or None, and the packet."""
        return None if self.router else self, packet


class Router(Host):
    """A NAT for TCP. It drops what nobody inside has asked for, or lets its own kernel refuse that."""

    def __init__(self, number, trip_ms, refuses):
        super().__init__(number, trip_ms)
        self.refuses, self.outer, self.inner = refuses, {}, {}

    def outward(self, sender, packet):
        end = end_of(packet, SOURCE)
        outer = self.outer.setdefault(end, socket.inet_aton(self.ip) + struct.pack("!H", 1024 + len(self.outer)))
        self.inner[outer, end_of(packet, DESTINATION)] = sender, end
        return with_end(packet, SOURCE, outer)

    def inward(self, packet):
        if known := self.inner.get((end_of(packet, DESTINATION), end_of(packet, SOURCE))):
            return known[0], with_end(packet, DESTINATION, known[1])
        return self if self.refuses else None, packet


class Network:
    """The round trip between two hosts is that of the farther one. Links have no limit."""

    def __init__(self):
        self.hosts, self.is_closed = [], False
        self.loses = lambda sender, receiver: False
        self.thread = threading.Thread(target=self.carry)
        self.thread.start()

    def add(self, trip_ms, nat=None):
        """nat: "drops" or "refuses" for a new router, or another host's router. A router keeps its hosts apart."""
        if isinstance(nat, str):
            nat = Router(len(self.hosts) + 1, trip_ms, {"drops": False, "refuses": True}[nat])
            self.hosts.append(nat)
        self.hosts.append(Host(len(self.hosts) + 1, trip_ms, nat))
        return self.hosts[-1]

    def route(self, sender, packet):
        """Returns the receiver or None, and the packet as it arrives."""
        ip = socket.inet_ntoa(packet[16:20])
        to = next((host for host in self.hosts if host.ip == ip), None)
        if not to or sender.router and not is_tcp(packet):
            return None, packet
        return to.inward(sender.router.outward(sender, packet) if sender.router else packet)

    def carry(self):
        held, senders, poll = [], {}, select.poll()
        while not self.is_closed:
            for host in self.hosts[len(senders):]:
                senders[host.fd] = host
                poll.register(host.fd, select.POLLIN)
            for fd, _ in poll.poll(min(20, max(0, held[0][0] - time.monotonic()) * 1000) if held else 20):
                to, packet = self.route(senders[fd], os.read(fd, 65536))
                if to and not self.loses(senders[fd], to):
                    due = time.monotonic() + max(to.trip_ms, senders[fd].trip_ms) / 2000
                    heapq.heappush(held, (due, to.fd, packet))
            while held and held[0][0] <= time.monotonic():
                os.write(*heapq.heappop(held)[1:])

    def close(self):
        self.is_closed = True
        self.thread.join()
        for host in self.hosts:
            os.close(host.fd)
            host.keeper.communicate()
