"""A server and peer in one, which does the least that docs/PROTOCOL.md asks for.

    student.py [PATTERN REPLACEMENT]...

It lists itself as the only peer, and holds the files in docs/.
The replacements change each answer. Its Content-Length is "LENGTH" then, and is filled in last.
So are "MORE", which is one byte more, and "CLOCK", which differs each time.
Each "Late" in a head holds the body back for a second.
It closes after an answer that says "close". It prints its port, and then each request.
"""
import hashlib
import pathlib
import re
import socketserver
import sys
import time

DOCS = {p.stem[3:].encode(): p.read_bytes() for p in sorted(pathlib.Path("docs").iterdir())}
HASHES = {n: hashlib.sha256(text).hexdigest().encode() for n, text in DOCS.items()}
EDITS = [word.encode() for word in sys.argv[1:]]


def answer(words):
    """Returns the status with the fields, and the body."""
    if words[0] == b"REGISTER":
        return b"200 OK\r\nCookie: 77\r\nPeer: 1\r\nTTL: 7200", b""
    if words[0] == b"PQUERY":
        return b"200 OK\r\nIndex-Version: 1", (
            b"Hostname\tPeer\tActive\tTTL\tPort\tRegistrations\tLast-Registered\tReachable\n"
            b"127.0.0.1\t2\t1\t7200\t%d\t1\t2016-12-31T23:59:59Z\tunknown\n" % PORT)
    if b"P2P-DI/1.0" not in words:
        return b"400 Bad Request\r\nConnection: close", b""
    if words[0] != b"GET":
        return b"200 Done", b""
    if words[1] == b"RFC-Index":
        rows = [b"%s\tA Title\t127.0.0.1\t%d\t7200\t%d\t%s\n" % (n, PORT, len(text), HASHES[n])
                for n, text in DOCS.items()]
        status = b"200 Again" if b"Since:" in words else b"200 OK"
        return status + b"\r\nIndex-Version: 1", b"".join(
            [b"RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"] + rows)
    if words[2] in DOCS:
        status = b"200 OK\r\nIgnored: Range" if b"Range:" in words else b"200 OK"
        return status + b"\r\nSHA-256: " + HASHES[words[2]], DOCS[words[2]]
    return b"404 Not Found", b""


class Handler(socketserver.StreamRequestHandler):
    rbufsize = 0  # so closing with further requests unread resets the connection

    def handle(self):
        while request := b" ".join(iter(lambda: self.rfile.readline().strip(), b"")):
            print(request.decode() + "\n", end="", flush=True)
            text = b"P2P-DI/1.0 %s\r\nContent-Length: LENGTH\r\n\r\n%s" % answer(request.split())
            for pattern, replacement in zip(EDITS[::2], EDITS[1::2]):
                text = re.sub(pattern, replacement, text, flags=re.S)
            head, gap, body = text.partition(b"\r\n\r\n")
            head = head.replace(b"LENGTH", b"%d" % len(body))
            head = head.replace(b"MORE", b"%d" % (len(body) + 1))
            start = head.replace(b"CLOCK", b"%d" % time.time_ns()) + gap
            if b"Late" in head:
                self.wfile.write(start)
                start = b""
                time.sleep(head.count(b"Late"))
            self.wfile.write(start + body)
            if b"close" in head:
                break


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
PORT = server.server_address[1]
print(PORT, flush=True)
server.serve_forever()
