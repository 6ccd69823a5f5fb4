#!/usr/bin/env python3
"""Plays the dialogues of docs/PROTOCOL.md, which says how they are written, against $P2PDI.

Each gets a server of its own, and is played twice: with whole requests, and byte by byte. One that
is marked slow is played once. In the end every connection that is still open must understand another
request.
"""
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

WAIT_S = 30
os.environ["P2PDI_DISCOVER"] = "no"


class Wrong(Exception):
    """The server did not answer as written. Starts with the line's number in the document."""


class Line:
    def __init__(self, number, text):
        parts = re.fullmatch(r"([2-9]?)(?:(\* closes)|([<>])(\|?)(?: (.*))?)", text)
        if parts is None:
            raise Wrong(f"{number}: not a line of a dialogue: {text}")
        connection, closes, side, body, self.text = parts.groups(default="")
        self.number, self.connection, self.body = number, connection or "1", bool(body)
        self.side = closes or side
        # A line ends like one of a head or of a body, or, with a backslash, not at all.
        self.end = "\n" if self.body else "\r\n"
        if self.text.endswith("\\"):
            self.text, self.end = self.text[:-1], ""


def read_blocks(path):
    """What stands between fences: a list of (number, words after the opening fence, text)."""
    with open(path, encoding="utf-8") as file:
        lines = file.read().split("\n")
    fences = [i for i, line in enumerate(lines) if line.startswith("```")]
    if len(fences) % 2:
        raise Wrong(f"{fences[-1] + 1}: this block has no end")
    pairs = zip(fences[::2], fences[1::2])
    return [(first + 1, lines[first][3:].split(), lines[first + 1 : last]) for first, last in pairs]


class Server:
    def __init__(self, kind, documents):
        self.directory = tempfile.TemporaryDirectory()
        share = os.path.join(self.directory.name, "rfcs")
        os.mkdir(share)
        for name, text in documents.items():
            with open(os.path.join(share, name), "w", encoding="utf-8") as file:
                file.write(text)
        command = ["peer", "--batch", "--share", share] if kind == "peer" else ["rs"]
        command += ["--json", "--listen", "127.0.0.1:0", "--state", self.directory.name + "/state"]
        command.insert(0, os.environ["P2PDI"])
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, text=True, stdin=pipe, stdout=pipe)
        self.port = self.await_event("listening")["port"]
        if kind == "peer":
            self.process.stdin.write(f"wait rfcs {len(documents)} timeout 20\nindex\n")
            self.process.stdin.flush()
            self.await_event("index")

    def await_event(self, name):
        for line in self.process.stdout:
            event = json.loads(line)
            if event["event"] == name:
                return event
        raise Wrong(f"the program ended without the event {name}")

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            # The program's input stays open meanwhile: its end would end the program, too.
            self.process.wait(WAIT_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
        code = self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()
        self.directory.cleanup()
        if code != 128 + signal.SIGTERM:
            raise Wrong(f"the program ended with {code} after SIGTERM")


class Client:
    """A connection. What has come and was not yet compared is in self.held."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.held, self.asked_head = b"", False

    def send(self, data, step):
        self.asked_head = data.startswith(b"HEAD ")
        try:
            for at in range(0, len(data), step):
                self.socket.sendall(data[at : at + step])
        except ConnectionError:
            pass  # a server that has read enough may answer and close before the end

    def receive(self):
        """False: the server has closed."""
        try:
            data = self.socket.recv(65536)
        except ConnectionResetError:
            data = b""
        except TimeoutError:
            raise Wrong(f"nothing came for {WAIT_S} s after {self.held!r}") from None
        self.held += data
        return data != b""

    def take(self, is_enough, what):
        while not is_enough(self.held):
            if not self.receive():
                raise Wrong(f"the server closed before the end of {what}: {self.held!r}")

    def take_answer(self):
        self.take(lambda held: b"\r\n\r\n" in held, "the head")
        head, self.held = self.held.split(b"\r\n\r\n", 1)
        length = re.search(rb"\r\nContent-Length: (\d+)", head)
        size = int(length[1]) if length and not self.asked_head else 0
        self.take(lambda held: len(held) >= size, "the body")
        body, self.held = self.held[:size], self.held[size:]
        return head.decode("latin-1").split("\r\n"), body.decode("latin-1")


class Play:
    def __init__(self, lines, port, step):
        self.lines, self.port, self.step = lines, port, step
        self.clients, self.values = {}, {"port": str(port)}

    def write(self, text):
        """{name} is a value that came earlier, {64*x} is x 64 times, \\x00 a byte."""

        def insert(found):
            times, star, what = found[1].partition("*")
            return self.write(what) * int(times) if star else self.values[times]

        text = re.sub(r"\{([^}]*)\}", insert, text)
        return re.sub(r"\\x([0-9a-f]{2})", lambda found: chr(int(found[1], 16)), text)

    def matches(self, pattern, text):
        """A {name} without a value takes what stands there; {any} does so each time."""
        new, parts = [], re.split(r"\{([^}]*)\}", pattern)
        for i, part in enumerate(parts):
            is_name = i % 2 == 1
            if not is_name or part in self.values:
                parts[i] = re.escape(self.values[part] if is_name else part)
            elif part in new:
                parts[i] = f"\\{new.index(part) + 1}"
            else:
                new.append(part if part != "any" else None)
                parts[i] = "(.+?)"
        found = re.fullmatch("".join(parts), text, re.DOTALL)
        if found:
            self.values.update((name, value) for name, value in zip(new, found.groups()) if name)
        return found is not None

    def compare_answer(self, head, body, client):
        """Fields may come in any order; none may be missing, and none come that is not written."""
        fields, text = client.take_answer()
        came = "\n".join(fields) + "\n\n" + text
        if not self.matches(head[0].text, fields.pop(0)):
            raise Wrong(f"{head[0].number}: another first line came:\n{came}")
        for line in head[1:]:
            match = next((field for field in fields if self.matches(line.text, field)), None)
            if match is None:
                raise Wrong(f"{line.number}: this field is missing or different:\n{came}")
            fields.remove(match)
        if fields:
            raise Wrong(f"{head[0].number}: {fields[0]} came, which is not written:\n{came}")
        if not self.matches("".join(line.text + line.end for line in body), text):
            raise Wrong(f"{head[0].number}: another body came:\n{came}")

    def take_lines(self, belongs):
        taken = []
        while self.lines and belongs(self.lines[0]):
            taken.append(self.lines.pop(0))
        return taken

    def run(self):
        while self.lines:
            first = self.lines[0]
            if first.connection not in self.clients:
                self.clients[first.connection] = Client(self.port)
            client = self.clients[first.connection]
            side = (first.side, first.connection)
            if first.side == ">":
                lines = self.take_lines(lambda line: (line.side, line.connection) == side)
                data = "".join(self.write(line.text) + line.end for line in lines).encode("latin-1")
                client.send(data, self.step or len(data))
            elif first.side == "<" and first.body:  # a ring, or bytes in a tunnel
                client.take(lambda held: b"\n" in held, "a line")
                line, client.held = client.held.split(b"\n", 1)
                if not self.matches(self.lines.pop(0).text, line.decode("latin-1")):
                    raise Wrong(f"{first.number}: another line came: {line!r}")
            elif first.side == "<":
                head = self.take_lines(lambda line: line.side == "<" and line.text)
                self.lines.pop(0)  # the empty line
                body = self.take_lines(lambda line: line.side == "<" and line.body)
                self.compare_answer(head, body, client)
            else:
                if client.held or client.receive():
                    raise Wrong(f"{first.number}: not closed, but sent: {client.held!r}")
                del self.clients[self.lines.pop(0).connection]
        for client in self.clients.values():
            client.send(b"KEEP-ALIVE P2P-DI/1.0\r\n\r\n", 1000)
            fields, _ = client.take_answer()
            if not fields[0].startswith("P2P-DI/1.0 4"):
                raise Wrong(f"at the end came what is not written: {fields}")


def play(kind, lines, documents, step):
    """What was wrong, or None."""
    try:
        server = Server(kind, documents)
        try:
            Play(list(lines), server.port, step).run()
        finally:
            server.stop()
    except (Wrong, OSError) as error:
        return str(error)
    return None


def parse(number, text):
    return [Line(number + 1 + i, line) for i, line in enumerate(text)]


def main():
    path = sys.argv[1]
    blocks = [block for block in read_blocks(path) if block[1]]
    documents = {words[1]: "\n".join(text + [""]) for _, words, text in blocks if "document" in words}
    blocks = [block for block in blocks if "dialogue" in block[1]]
    jobs = []
    for number, words, text in blocks:
        lines = parse(number, text)
        jobs.append((number, words[1], lines, documents, 0, False))
        if "slow" not in words:
            jobs.append((number, words[1], lines, documents, 1, False))
    # Each line of the first answer is made false once, which must be noticed.
    number, words, text = blocks[0]
    for i, line in enumerate(text):
        if line.startswith("< "):
            lines = parse(number, text[:i] + [line + "!"] + text[i + 1 :])
            jobs.append((number + 1 + i, words[1], lines, documents, 0, True))
    failures = 0
    with ThreadPoolExecutor(4) as pool:
        for job, wrong in zip(jobs, pool.map(lambda job: play(*job[1:5]), jobs)):
            must_fail = job[5]
            if (wrong is not None) != must_fail:
                failures += 1
                print(f"{path}:{job[0]}: {wrong or 'a false line was not noticed'}")
    print(f"{len(jobs)} dialogues played, {failures} failed")
    return failures > 0 or not jobs


sys.exit(main())
