"""Hosts with a round trip between them, which holds for connecting, too. Run it under `unshare -rn`.

Each host is a network namespace with a tun device. One thread holds each IP packet back.
"""
import fcntl
import heapq
import itertools
import os
import select
import struct
import subprocess
import threading
import time

TUNSETIFF, BARE_IP_PACKETS = 0x400454CA, 0x1001
DEVICES = itertools.count()
QUEUE_MIN_S = 0.05


class Host:
    def __init__(self, number, trip_ms):
        device = f"far{next(DEVICES)}"
        self.ip, self.trip_ms = f"10.9.0.{number}", trip_ms
        self.fd = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.fd, TUNSETIFF, struct.pack("16sH22x", device.encode(), BARE_IP_PACKETS))
        self.keeper = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        self.keeper.stdout.readline()
        self.enter = ["nsenter", "-t", str(self.keeper.pid), "-n"]
        subprocess.run(["ip", "link", "set", device, "netns", str(self.keeper.pid)], check=True)
        subprocess.run([*self.enter, "ip", "-batch", "-"], text=True, check=True,
                       input=f"link set lo up\naddr add {self.ip}/24 dev {device}\n"
                             f"link set {device} txqueuelen 10000 up\n")


class Network:
    """The round trip between two hosts is that of the farther one. A rate comes with a queue of one round trip."""

    def __init__(self, mbit=0):
        self.hosts, self.is_closed = [], False
        self.mbit, self.free_at, self.carried = mbit, {}, 0
        self.queue_s = QUEUE_MIN_S
        self.loses = lambda sender, receiver: False
        self.thread = threading.Thread(target=self.carry)
        self.thread.start()

    def add(self, trip_ms):
        self.hosts.append(Host(len(self.hosts) + 1, trip_ms))
        return self.hosts[-1]

    def arrival(self, sender, to, size):
        """Returns when a packet arrives, or None."""
        now, trip = time.monotonic(), max(to.trip_ms, sender.trip_ms) / 1000
        start = max(now, self.free_at.get(sender, 0))
        if self.loses(sender, to) or start - now > max(trip, self.queue_s):
            return None
        self.free_at[sender] = start + (size * 8e-6 / self.mbit if self.mbit else 0)
        self.carried += size
        return self.free_at[sender] + trip / 2

    def carry(self):
        held, senders, poll = [], {}, select.poll()
        while not self.is_closed:
            for host in self.hosts[len(senders):]:
                senders[host.fd] = host
                poll.register(host.fd, select.POLLIN)
            for fd, _ in poll.poll(min(20, max(0, held[0][0] - time.monotonic()) * 1000) if held else 20):
                packet = os.read(fd, 65536)
                ip = ".".join(map(str, packet[16:20]))
                for to in self.hosts:
                    if to.ip == ip and (due := self.arrival(senders[fd], to, len(packet))):
                        heapq.heappush(held, (due, to.fd, packet))
            while held and held[0][0] <= time.monotonic():
                os.write(*heapq.heappop(held)[1:])

    def close(self):
        self.is_closed = True
        self.thread.join()
        for host in self.hosts:
            os.close(host.fd)
            host.keeper.communicate()
