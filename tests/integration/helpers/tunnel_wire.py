"""tunnel_wire.py SECONDS: plays peers for a real server, and a server for a real peer. Waits at most so long."""
import contextlib
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PATIENCE_S = int(sys.argv[1])
socket.setdefaulttimeout(PATIENCE_S)
kept = []


@contextlib.contextmanager
def running(*args, files=1024, env=None):
    command = [os.environ["P2PDI"], *args, "--json", "--state", tempfile.mkdtemp(dir=".")]
    with open("program.err", "w") as err, subprocess.Popen(
            ["sh", "-c", f'ulimit -n {files} && exec "$@"', "sh", *command], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=err, bufsize=0, env={**os.environ, **(env or {})}) as program:
        try:
            assert json.loads(program.stdout.readline())["event"] == "listening"
            yield program
        finally:
            program.terminate()
            status = program.wait()
    assert status == 143, status
    while kept:
        kept.pop().close()


def head_of(link):
    head = b""
    while not head.endswith(b"\r\n\r\n") and (byte := link.recv(1)):
        head += byte
    return head.decode()


def rest_of(link):
    with link.makefile("rb") as file:
        return file.read().decode()


def say(link, first, **fields):
    link.sendall("\r\n".join([first, *(f"{name}: {value}" for name, value in fields.items()), "", ""]).encode())
    return link


def ask(method, source=1, version="P2P-DI/1.0", **fields):
    kept.append(socket.create_connection(("127.0.0.1", 65423), source_address=(f"127.0.0.{source}", 0)))
    return say(kept[-1], f"{method} {version}", **fields)


def metric(name):
    return int(re.search(rf"\np2pdi_{name}\S* (\d+)", rest_of(ask("GET /metrics", version="HTTP/1.0")))[1])


class Giver:
    def __init__(self, port, consent="yes"):
        self.port, self.head = port, head_of(ask("REGISTER", Port=port, Nonce=port, Tunnel=consent))
        self.cookie, self.id = (re.search(rf"{name}: (\d+)", self.head)[1] for name in ("Cookie", "Peer"))
        self.renew(consent)

    def renew(self, consent):
        self.tether = ask("KEEP-ALIVE", Cookie=self.cookie, Nonce=self.port, Tunnel=consent)
        if "Tunnel:" in head_of(self.tether):
            self.tether.sendall(b"\n")

    def call(self, source=1):
        return ask("TUNNEL", source, Peer=self.id, Port=self.port)

    def join(self, asker):
        assert self.tether.recv(1) == b"\n"
        own = ask("TUNNEL", Cookie=self.cookie)
        assert " 200 " in head_of(own) and " 200 " in head_of(asker)
        return asker, own


def stall(link):
    link.setblocking(False)
    with contextlib.suppress(BlockingIOError):
        while True:
            link.send(bytes(65536))


def socket_bytes():
    sockets = subprocess.check_output(["ss", "-tmH", "sport", ":65423"], text=True)
    return sum(int(r) + int(w) for r, w in re.findall(r"skmem:\(r(\d+),.*?,w(\d+)", sockets))


def only_the_right_two_are_joined():
    with running("rs"):
        anna, ben, unwilling = Giver(20001), Giver(20002), Giver(20003, "no")
        assert "no peer with this ID" in rest_of(unwilling.call())
        assert "no peer with this ID" in rest_of(ask("TUNNEL", Peer=anna.id, Port=ben.port))
        assert " 400 " in rest_of(ask("TUNNEL", Host="127.0.0.1", Port=anna.port))
        asker = anna.call()
        assert anna.tether.recv(1) == b"\n"
        assert " 404 " in rest_of(ask("TUNNEL", Cookie=ben.cookie))
        assert " 401 " in rest_of(ask("TUNNEL", Cookie=7))
        anna.renew("yes")  # the new tether rings again
        asker, own = anna.join(asker)
        asker.sendall(b"question")
        asker.shutdown(socket.SHUT_WR)
        assert rest_of(own) == "question"
        own.sendall(b"answer")
        own.close()
        assert rest_of(asker) == "answer" and metric("tunnel_bytes_total") == 14
        asker, own = anna.join(anna.call())
        anna.renew("no")
        assert rest_of(asker) == "" and " 404 " in rest_of(anna.call())
        assert "did not accept the tunnel" in rest_of(ben.call())


def each_limit_is_named_and_the_server_goes_on():
    for files, most, whose in (256, 32, "on this server"), (4096, 256, "to this peer"):
        with running("rs", files=files):
            anna = Giver(20001)
            for source, count, limit in (2, most * 7 // 8, most * 7 // 8), (3, most // 8, most):
                for _ in range(count):
                    asker, own = anna.join(anna.call(source))
                    if most == 32:
                        stall(own)
                refusal = rest_of(anna.call(source))
                assert " 503 " in refusal and f"limit of {limit} tunnels {whose}" in refusal, refusal
            assert " 200 " in Giver(20002).head and " 200 " in head_of(ask("PQUERY"))
            assert (metric("tunnels_open"), metric("tunnels_refused_total")) == (most, 2)
            assert metric("tunnels_possible") == files // 8
            assert socket_bytes() < most * 500000


def the_server_takes_only_its_own_settings():
    config = Path("config/p2pdi/config")
    config.parent.mkdir(parents=True)
    env = {"XDG_CONFIG_HOME": os.path.abspath("config"), "P2PDI_TUNNEL": "no", "P2PDI_UP": "1k"}
    for prefix in "", "rs.":
        config.write_text(f"{prefix}tunnel = no\n{prefix}up = 1k\n")
        with running("rs", env=env):
            anna = Giver(20001)
            assert ("Tunnel:" in anna.head) == (prefix == "") and metric("up_limit_bytes") == 0
            assert prefix == "" or " 404 " in rest_of(anna.call())
    config.write_text("rs.up = 50k\n")
    with running("rs", env=env):
        anna, began = Giver(20001), time.monotonic()
        tunnels = [anna.join(anna.call()) for _ in range(2)]
        for _, own in tunnels:
            own.sendall(bytes(30000))
            own.close()
        assert [len(rest_of(asker)) for asker, _ in tunnels] == [30000] * 2
        assert time.monotonic() - began > 1  # a busy machine only makes it longer


class Server:
    """It agrees to tunnels unasked, and never closes one."""

    def __init__(self, peer):
        self.listener = socket.create_server(("127.0.0.1", 7000))
        kept.append(self.listener)
        peer.stdin.write(b"wait rfcs %d\nregister\n" % len(list(Path("rfcs").glob("rfc*.txt"))))
        # Without Reachable, the peer does not report its library, which it could do between any two steps.
        self.answer("REGISTER", Cookie=5, Peer=1)
        self.tether = self.answer("KEEP-ALIVE")

    def next_head(self):
        """If connecting takes long, the peer drops that connection and makes another."""
        while True:
            kept.append(self.listener.accept()[0])
            if head := head_of(kept[-1]):
                return head

    def answer(self, method, **fields):
        head = self.next_head()
        assert head.startswith(method), head
        fields.update(re.findall(r"(Nonce):\s(\d+)", head))
        return say(kept[-1], "P2P-DI/1.0 200 OK", TTL=7200, Tunnel=1, **fields)

    def tunnel(self, asker="192.0.2.77:5"):
        self.tether.sendall(b"\n")
        return self.answer("TUNNEL", Location=asker)

    def page(self, path, **how):
        return rest_of(say(self.tunnel(**how), f"GET {path} HTTP/1.0", Host="localhost"))


@contextlib.contextmanager
def served(*options):
    with running("peer", "--batch", "--trace", "--share", "rfcs", "--rs", "127.0.0.1:7000", *options) as peer:
        server = Server(peer)
        assert "--tunnel" not in options or server.tether.recv(1) == b"\n"
        yield peer, server
        server.listener.close()


def a_peer_serves_only_its_own_library():
    with served("--tunnel") as (_, server):
        for path in ("/", "/metrics", "/read/8601", "/read/8601.txt", "/list", "/search?q=a", "/rfc/", "/index.json",
                     "/index.tsv", "/rfc8601.txt"):
            assert "not available through a tunnel" in server.page(path), path
        for path in "/search.json?q=nowhere", "/info/9110.json", "/holdings.json":
            assert "not available" not in server.page(path), path
        trace = Path("program.err").read_text()
        assert "192.0.2.77" in trace and "PQUERY" not in trace
    with served("--tunnel", "--web", "local") as (_, server):
        assert " 403 " in server.page("/holdings.json", asker="127.0.0.1:5")


def a_peer_compresses_for_a_tunnel_but_relays_nothing():
    for n in range(1, 1001):  # only a long index is relayed
        Path(f"rfcs/rfc{n}.txt").write_text(f"Document {n}\n")
    index, packed = "GET RFC-Index P2P-DI/1.0", {"Scope": "own", "Port": 20001, "Accept-Encoding": "zstd"}
    with served("--tunnel", "--search=no", "--listen", ":7001") as (_, server):
        direct = socket.create_connection(("127.0.0.1", 7001), source_address=("10.9.0.1", 0))
        kept.append(direct)
        name = re.search(r"Relay: (\w+)", head_of(say(direct, index, **packed)))[1]
        for link, status in (direct, " 206 "), (server.tunnel(), " 404 "):
            assert status in head_of(say(link, f"GET Companion {name} P2P-DI/1.0", Range="bytes=0-9"))
        head = head_of(say(server.tunnel(asker="127.0.0.1:5"), index, **packed))
        assert "Content-Encoding: zstd" in head and "Relay" not in head, head


def a_peer_enforces_its_owners_word():
    with served() as (_, server):
        server.tether.sendall(b"\n" * 20)
        assert rest_of(server.tether) == ""
    assert "TUNNEL" not in Path("program.err").read_text()
    for word in b"tunnel off\n", b"-leave\n":
        with served("--tunnel") as (peer, server):
            tunnel = server.tunnel()
            assert " 200 " in head_of(say(tunnel, "PROBE P2P-DI/1.0", Nonce=1))
            peer.stdin.write(word)
            assert "Tunnel" not in server.next_head()
            tunnel.settimeout(30)  # its limit for idle connections is 60 s
            assert rest_of(tunnel) == ""


if __name__ == "__main__":
    for test in (only_the_right_two_are_joined, each_limit_is_named_and_the_server_goes_on,
                 the_server_takes_only_its_own_settings, a_peer_serves_only_its_own_library,
                 a_peer_enforces_its_owners_word, a_peer_compresses_for_a_tunnel_but_relays_nothing):
        print(test.__name__, flush=True)
        test()
