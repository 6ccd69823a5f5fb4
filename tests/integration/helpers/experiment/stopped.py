"""Runs `p2pdi experiment` with a clock that only the test moves (counting_clock.c), and with peer.sh as its peers."""
import mmap
import os
import select
import subprocess
import tempfile
import time
from pathlib import Path

PATIENCE_S = 60
NOW, WAKEUPS, THREADS, FIRST_THREAD = range(4)


def eventually(condition):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.005)


def same(got, want):
    assert got == want, f"{got!r}, not {want!r}"


class Connection:
    def __init__(self, sock):
        self.sock, self.held = sock, b""
        sock.settimeout(PATIENCE_S)

    def send(self, *words):
        self.sock.sendall(" ".join(map(str, words)).encode() + b"\n")

    def receive(self):
        try:
            return self.sock.recv(1 << 20)
        except ConnectionResetError:
            return b""

    def line(self):
        """Returns the next line, or None if the other side has closed the connection."""
        while b"\n" not in self.held:
            more = self.receive()
            if not more:
                return None
            self.held += more
        line, self.held = self.held.split(b"\n", 1)
        return line.decode()

    def take(self, count):
        while len(self.held) < count:
            more = self.receive()
            assert more, "the connection has ended"
            self.held += more
        data, self.held = self.held[:count], self.held[count:]
        return data

    def is_quiet(self):
        return not self.held and not select.select([self.sock], [], [], 0)[0]


class Stopped:
    def __init__(self, *arguments, terminal=(), **variables):
        """The streams that `terminal` names are on a terminal."""
        self.dir = Path(tempfile.mkdtemp(dir=".")).resolve()
        self.temp = self.dir / "tmp"
        self.temp.mkdir()
        with open(self.dir / "clock", "w+b") as file:
            file.truncate(4096)
            self.shared = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        self.shared[NOW] = 10**9
        self.keyboard, self.screen = os.openpty()
        self.log = open(self.dir / "log", "ab", buffering=0)
        streams = dict(stdin=subprocess.PIPE, stdout=self.log, stderr=self.log)
        streams.update({name: self.screen for name in terminal})
        env = dict(os.environ, LD_PRELOAD=os.environ["PRELOAD"], STOPPED_CLOCK=self.dir / "clock", TMPDIR=self.temp,
                   PEER_SCRIPT=Path(__file__).with_name("peer.sh"), P2PDI_TIMEOUT_FACTOR="1", LINES="30", COLUMNS="120")
        self.process = subprocess.Popen([os.environ["P2PDI"], "experiment", *map(str, arguments)], cwd=self.dir,
                                        env={**env, **variables}, start_new_session=True, **streams)

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        self.process.kill()
        self.process.wait()
        if error:
            print(self.process.args, self.output()[-3000:])

    def output(self):
        while select.select([self.keyboard], [], [], 0)[0]:
            self.log.write(os.read(self.keyboard, 65536))
        return " ".join((self.dir / "log").read_text(errors="replace").split())

    def type(self, line):
        os.write(self.process.stdin.fileno() if self.process.stdin else self.keyboard, line.encode() + b"\n")

    def move(self, seconds):
        self.shared[NOW] += round(seconds * 1e6)

    def idle_waits(self):
        counts = self.shared[FIRST_THREAD:FIRST_THREAD + 2 * self.shared[THREADS]].tolist()
        assert self.process.poll() is None, "it has ended"
        waits = dict(zip(counts[::2], counts[1::2]))
        return {thread: waits.get(int(thread), 0) for thread in os.listdir(f"/proc/{self.process.pid}/task")}

    def settle(self):
        """Waits until each thread has seen the clock and found nothing to do, twice in a row."""
        quiet = 0
        while quiet < 2:
            wakeups, before = self.shared[WAKEUPS], self.idle_waits()
            eventually(lambda: all(waits >= before.get(thread, 0) + 2 for thread, waits in self.idle_waits().items()))
            quiet = quiet + 1 if wakeups == self.shared[WAKEUPS] else 0

    def skip(self, *steps):
        """Moves the clock by these seconds. Before and after each step the program does all that is due."""
        self.settle()
        for seconds in steps:
            self.move(seconds)
            self.settle()

    def says(self, text):
        eventually(lambda: text in self.output())

    def ends(self, status):
        eventually(lambda: self.move(0.1) or self.process.poll() is not None)
        same(self.process.returncode, status)
        same(os.listdir(self.temp), [])
