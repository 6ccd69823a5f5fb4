"""Clients, servers and a clock that a test controls, for the scripts that source refusals.sh."""
import collections
import contextlib
import ctypes
import fnmatch
import io
import mmap
import os
import re
import selectors
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from pathlib import Path

from tunnel_wire import PATIENCE_S, kept, running

KIB, MIB = 1 << 10, 1 << 20
PORT = 65423
STEPS = []
REQUESTS = collections.deque(maxlen=30)  # the last ones that the stand-ins of a step have received
COMMANDS = collections.deque(maxlen=10)  # the last ones of a step, with their statuses and output


def step(function):
    STEPS.append(function)


def ipv6_step(function):
    """Leaves the step out on a machine without IPv6."""
    if "::1" in subprocess.check_output(["ip", "addr", "show", "lo"], text=True):
        step(function)


def add_ipv6(device, *hosts):
    for host in hosts:
        subprocess.run(["ip", "addr", "replace", f"{host}/64", "dev", device, "nodad"], check=True)


def show_evidence(name):
    """Prints what the programs of a failed step have said and sent. Keeps their logs from being overwritten."""
    for path in Path("command.err"), Path("program.err"):
        if path.exists():
            print(f"--- {path}", *path.read_text(errors="replace").splitlines()[-30:], sep="\n")
            path.rename(f"{name}.{path.stem}.txt")
    print("--- the last commands", *COMMANDS, sep="\n")
    print("--- the last requests to stand-ins", *list(REQUESTS), sep="\n", flush=True)


def run_steps():
    status = 0
    for function in STEPS:
        if not fnmatch.fnmatchcase(function.__name__, os.environ.get("CASE") or "*"):
            continue
        began = time.monotonic()
        REQUESTS.clear()
        COMMANDS.clear()
        try:
            function()
            print(f"{function.__name__}: {time.monotonic() - began:.1f} s", flush=True)
        except Exception:
            print(f"FAILED: {function.__name__}", traceback.format_exc(), sep="\n", flush=True)
            show_evidence(function.__name__)
            status = 1
    sys.exit(status)


def same(got, wanted, case=""):
    assert got == wanted, f"{case!s:.200}: {got!r:.500}, not {wanted!r:.500}"


def eventually(is_true):
    end = time.monotonic() + PATIENCE_S
    while not is_true():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.01)


class Message:
    """Reads a request or an answer. It raises EOFError if the connection ends first."""

    def __init__(self, file):
        self.first = file.readline().decode().strip()
        if not self.first:
            raise EOFError
        lines = iter(lambda: file.readline().decode().strip(), "")
        self.fields = dict(re.split(r":\s*", line, maxsplit=1) for line in lines)
        self.body = file.read(int(self.fields.get("Content-Length", 0)))

    @property
    def status(self):
        return int(self.first.split()[1])

    @property
    def rows(self):
        names, *rows = (line.split("\t") for line in self.body.decode().splitlines())
        return [dict(zip(names, row)) for row in rows]


class Client:
    """A connection to the program. A request is written as METHOD|Name: value|... or /path|Name: value|..."""

    def __init__(self, source="127.0.0.1"):
        self.link = socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET)
        self.link.bind((source, 0))
        self.link.connect(("::1" if ":" in source else "127.0.0.1", PORT))
        self.file = self.link.makefile("rb")
        kept.append(self)

    def send(self, request, body=b""):
        first, *fields = request.split("|")
        first = f"GET {first} HTTP/1.1" if first.startswith("/") else f"{first} P2P-DI/1.0"
        self.link.sendall("\r\n".join([first, *fields, "", ""]).encode() + body)
        return self

    def answer(self):
        return Message(self.file)

    def ask(self, request, body=b""):
        return self.send(request, body).answer()

    def fileno(self):
        return self.link.fileno()

    def close(self):
        self.file.close()
        self.link.close()


def ask(request, source="127.0.0.1"):
    with contextlib.closing(Client(source)) as client:
        return client.ask(request)


def check_statuses(*rows):
    """A row has the status, the request, and perhaps the address that asks."""
    for status, *request in rows:
        same(ask(*request).status, status, request)


def reply(body=b"", *fields, status=200, version="P2P-DI/1.0"):
    return "\r\n".join([f"{version} {status} X", *fields, f"Content-Length: {len(body)}", "", ""]).encode() + body


def page(text):
    return reply(text.encode(), version="HTTP/1.1")


class StandIn:
    """A server. `answers` has bytes, or a function of the request, for each start of a first line. Others get 404."""

    def __init__(self, answers):
        self.answers, self.requests = answers, []
        self.listener = socket.create_server(("0.0.0.0", 0), backlog=1024)
        self.port = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        selector = selectors.DefaultSelector()
        selector.register(self.listener, selectors.EVENT_READ)
        while True:
            for (link, _, _, unread), _ in selector.select():
                if link is self.listener:
                    selector.register(link.accept()[0], selectors.EVENT_READ, bytearray())
                    continue
                try:
                    self.serve(link, unread)
                except (OSError, EOFError):
                    selector.unregister(link)
                    link.close()

    def serve(self, link, unread):
        """Answers the requests that have come. It raises EOFError to end the connection."""
        received = link.recv(64 * KIB)
        if not received:
            raise EOFError
        *heads, unread[:] = (unread + received).split(b"\r\n\r\n")
        for head in heads:
            request = Message(io.BytesIO(head))
            request.to = link.getsockname()[0]
            self.requests.append(request)
            REQUESTS.append(f"{time.monotonic():.3f} s, port {self.port}: {request.first} {request.fields!s:.300}")
            fitting = (answer for start, answer in self.answers.items() if request.first.startswith(start))
            answer = next(fitting, reply(status=404))
            if callable(answer):
                answer = answer(request)
            link.sendall(answer)
            if "HTTP" in request.first or b"Connection: close" in answer[:200]:
                raise EOFError

    def asked(self, start):
        return [request for request in self.requests if request.first.startswith(start)]


def library(numbers=(), directory=None):
    """Writes these documents, by default into a new directory."""
    directory = directory or Path(tempfile.mkdtemp(dir="."))
    for n in numbers:
        (directory / f"rfc{n}.txt").write_text(f"Document {n}\n")
    return directory


def command(*args, state=None, patience_factor=1):
    """Runs p2pdi to its end."""
    with open("command.err", "w") as err:
        result = subprocess.run([os.environ["P2PDI"], *args], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=err, text=True, timeout=patience_factor * PATIENCE_S,
                                env={**os.environ, "P2PDI_STATE": str((state or library()).resolve())})
    errors = Path("command.err").read_text(errors="replace")
    COMMANDS.append(f"{time.monotonic():.3f} s: {args!s:.300} exited with {result.returncode}\n"
                    f"{result.stdout[-KIB:]}{errors[-KIB:]}")
    return result


def peer(share, *options):
    """The arguments for a peer that a Client reaches."""
    return "peer", "--batch", "--listen", f":{PORT}", "--share", share, *options


def await_documents(count):
    eventually(lambda: ask(f"GET RFC-Index|Scope: own|Limit: {count}").body.count(b"\n") == count + 1)


@contextlib.contextmanager
def stopped(*args, **how):
    """Runs p2pdi with a stopped clock. The program's `advance(seconds)` moves it."""
    if not Path("clock.so").exists():
        source = Path(__file__).parent / "preload/stopped_clock.c"
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-pthread", "-o", "clock.so", source], check=True)
    with open("clock", "w+b") as file:
        file.truncate(8)
        now_us = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 8))

    def advance(seconds):
        now_us.value += round(seconds * 1e6)

    def has_ended():
        advance(0.01)
        return program.poll() is not None

    advance(1000)
    env = {"STOPPED_CLOCK": "clock", "LD_PRELOAD": "./clock.so " + os.environ.get("LD_PRELOAD", "")}
    with running(*args, env=env, **how) as program:
        program.advance = advance
        try:
            yield program
        finally:
            while kept:
                kept.pop().close()
            program.terminate()
            eventually(has_ended)
