"""The simulated line of the benchmarks: hosts, the links between them, and the programs that run on them. Needs root.

Each host is a network namespace with real TCP (CUBIC) and one tun device. tool_carrier.c carries all packets between
these devices, so there is no way out.
"""
import contextlib
import ctypes
import fcntl
import json
import os
import queue
import struct
import subprocess
import tempfile
import threading
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CARRIER = Path(__file__).resolve().parents[2] / "build/release/tests/bench/tool_carrier"
CLONE_NEWNET, TUNSETIFF, BARE_IP_PACKETS = 0x40000000, 0x400454CA, 0x1001
TIMEOUT_S = 600

# The bytes that the hosts have sent, the seconds for which the busiest link has sent, and the share of the time in
# which the carrier was late because the processors were busy.
Traffic = namedtuple("Traffic", "bytes busy_s late_share")


class Failure(Exception):
    """A program has not done its job."""


def open_namespace():
    """Moves the calling thread into a new network namespace. Returns descriptors of that, and of its tun device."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a network namespace")
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"eth0", BARE_IP_PACKETS))
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY), device


class Host:
    """Others see it at `ip`. Behind NAT its own address is another, and it gets only answers to what it has sent."""

    def __init__(self, number, has_nat, prefix):
        self.number, self.ip = number, f"10.9.0.{number + 1}"
        self.env = {}  # further variables for its programs
        with ThreadPoolExecutor(1) as thread:
            self.namespace, self.device = thread.submit(open_namespace).result()
        self.enter = ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.namespace}"]
        own_ip = f"192.168.0.{number + 1}" if has_nat else self.ip
        self.run("ip", "-batch", "-", input="link set lo up\n"
                                            "link set eth0 txqueuelen 10000 up\n"
                                            f"addr add {own_ip}/{prefix} dev eth0 noprefixroute\n"
                                            "route add default dev eth0 congctl cubic\n")
        if has_nat:
            self.run("nft", "table ip nat { chain out { type nat hook postrouting priority 100; "
                            f"oifname eth0 snat to {self.ip}; }}; }}")

    def run(self, *command, input=None):
        subprocess.run([*self.enter, *command], input=input, text=True, check=True)

    def close(self):
        os.close(self.device)
        os.close(self.namespace)


class Program:
    """Runs in its home directory. A thread notes each line that it prints, with the time."""

    def __init__(self, host, home, command, env):
        self.host, self.home, self.command = host, home, [str(word) for word in command]
        self.lines, self.unread = [], queue.Queue()
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *host.enter, *self.command],
                                        cwd=home, env=dict(env, HOME=str(home)), text=True, errors="replace",
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        with self.process.stdout as output:
            for line in output:
                self.lines.append((time.monotonic(), line))
                self.unread.put(self.lines[-1])
        self.unread.put((None, ""))

    def tell(self, order):
        print(order, file=self.process.stdin, flush=True)

    def failure(self, what):
        last_lines = "".join(line for _, line in self.lines[-3:])
        return Failure(f"{' '.join(self.command)} on {self.host.ip}: {what}\n{last_lines}")

    def await_text(self, text):
        """Returns the time at which it printed that."""
        deadline = time.monotonic() + TIMEOUT_S
        with contextlib.suppress(queue.Empty):
            while True:
                at, line = self.unread.get(timeout=max(0, deadline - time.monotonic()))
                if at is None:
                    break
                if text in line:
                    return at
        raise self.failure(f"it has not printed {text}")

    def await_event(self, name):
        return self.await_text(f'"event":"{name}"')

    def events(self, name):
        return [json.loads(line) for _, line in self.lines if f'"event":"{name}"' in line]

    def close(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()


class Network(contextlib.ExitStack):
    """At its end, its programs, files and hosts go. The homes of the programs are below `directory`."""

    def __init__(self, host_count, behind_nat=(), directory=".", prefix=24):
        super().__init__()
        self.top = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="line.", dir=directory))).absolute()
        self.env, self.programs, self.link_count = dict(os.environ), [], 0
        self.hosts = [self.enter_context(contextlib.closing(Host(n, n in behind_nat, prefix)))
                      for n in range(host_count)]
        self.carrier = self.enter_context(subprocess.Popen([CARRIER], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                           text=True, pass_fds=[host.device for host in self.hosts]))
        for host in self.hosts:
            self.order("host", host.device)

    def order(self, *words):
        print(*words, file=self.carrier.stdin, flush=True)

    def add_link(self, mbit, delay_ms, queue_ms):
        """Returns its number. All ways that name a link share its rate."""
        self.order("link", mbit, delay_ms, queue_ms)
        self.link_count += 1
        return self.link_count - 1

    def make_fair(self, channels, stations, fair_to):
        """Lets these links serve "stations" or "flows" in turn. The links must have no delay."""
        for link in channels:
            self.order(f"fair-{fair_to}", link)
        for host in stations:
            self.order("station", host)

    def add_way(self, sender, receiver, links):
        """Connects the hosts with these numbers, in one direction."""
        self.order("way", sender, receiver, *links)

    def call_wireless(self, number):
        """Lets the system of that host tell p2pdi that its interface is Wi-Fi."""
        interface = self.top / "wireless/sys/class/net/eth0"
        interface.mkdir(parents=True, exist_ok=True)
        (interface / "uevent").write_text("DEVTYPE=wlan\n")
        self.hosts[number].env["P2PDI_SYSTEM_ROOT"] = str(self.top / "wireless")

    def set_loss(self, share):
        self.order("loss", share)

    def take_traffic(self):
        """Returns the Traffic since the last call. The carrier has then carried out all earlier orders."""
        self.order("report")
        return Traffic(*map(float, self.carrier.stdout.readline().split()))

    def new_home(self):
        return Path(tempfile.mkdtemp(dir=self.top))

    def start(self, host, command, home=None):
        program = Program(host, home or self.new_home(), command, {**self.env, **host.env})
        self.callback(program.close)
        self.programs.append(program)
        return program
