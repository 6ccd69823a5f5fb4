#!/usr/bin/env python3
"""Stand-ins for the programs of the original experiment (docs/ORIGINAL.md).

    original.py rs [full]               a registration server; prints its port. full: of old records
    original.py rs full twice           the same, but it answers twice, as it does if PQUERY is repeated
    original.py records RS              prints the port and the Active_flag of each record
    original.py peer RS DIR             a peer that registers and serves DIR/N_title.txt
    original.py get RS PORT DIR         registers that port, downloads all documents of all others
    original.py slow RS                 framed requests in pieces are not taken for one-line ones

Like the originals they send each message at once, read what one recv() returns, and count words.
"""
import os
import pickle
import random
import socket
import sys
import threading
import time

VERSION = "P2P-DI/1.0"
unanswered = []


def run(serve, connection):
    """After an error they send nothing, and leave the connection open."""
    try:
        serve(connection)
    except (LookupError, ValueError, OSError):
        unanswered.append(connection)


def listen(serve, rs=None):
    server = socket.create_server(("127.0.0.1", 0))
    port = server.getsockname()[1]
    if rs:
        register(rs, port)
    print(port, flush=True)
    while True:
        connection, _ = server.accept()
        threading.Thread(target=run, args=(serve, connection), daemon=True).start()


# ---- the registration server ----

peers = {}


def add_record(host, port, is_active=1):
    cookie = random.choice([n for n in range(101) if n not in peers])
    peers[cookie] = {"hostname": host, "port": port, "Active_flag": is_active, "TTL": 7200}
    peers[cookie].update({"Recently_active": time.ctime(), "Connected_count": 1})
    return cookie


def next_words(connection, size):
    return connection.recv(size).decode().split(" ")


def answer_peer(connection):
    """Drops a first message that is not REGISTER. Never removes a record, nor changes its port."""
    host, registered = connection.getpeername()[0], None
    words = next_words(connection, 2048)
    if words[0] == "REGISTER":
        registered = int(words[5]) if words[4] == "Cookie:" else add_record(host, words[5])
        peers[registered]["Active_flag"] = 1
        connection.send(f"{VERSION} 200 OK Cookie: {registered} ".encode())
    for _ in range(2):
        words = next_words(connection, 2048)
        status = {"LEAVE": 300, "PQUERY": 400, "KEEP-ALIVE": 500}.get(words[0])
        if words[0] == "LEAVE":
            peers[int(words[5])]["Active_flag"] = 0
        if words[0] == "KEEP-ALIVE":
            peers[registered]["TTL"] = 7200
        if status:
            connection.send(f"{VERSION} {status} OK Host:{host}".encode())
        if words[0] != "PQUERY":
            break
        again = f"{VERSION} {status} OK Host:{host}".encode() + pickle.dumps(peers) if "twice" in sys.argv else b""
        connection.send(pickle.dumps(peers) + again)
    connection.close()


def print_records(rs):
    connection = connect(rs)
    connection.send(b" " * 2048 + f"PQUERY {VERSION} ".encode())
    connection.shutdown(socket.SHUT_WR)
    answer = connection.makefile("rb").read()
    for peer in pickle.loads(answer[answer.index(b"\x80"):]).values():
        print(int(peer["port"]), peer["Active_flag"])


# ---- a peer ----


def documents(directory):
    return {name.split("_")[0]: name for name in sorted(os.listdir(directory)) if "_" in name}


def answer_document(connection, directory):
    rfcs = documents(directory)
    if connection.recv(1024).decode().split(" ")[:2] != ["GET", "RFC-INDEX"]:
        connection.close()
        return
    index = {
        n: [{"RFC Title": name.split("_")[1], "peer name": "127.0.0.1", "TTL": 7200}]
        for n, name in rfcs.items()
    }
    connection.send(pickle.dumps(index))
    words = connection.recv(1024).decode().split(" ")
    if words[:2] == ["GET", "RFC"] and words[2] in rfcs:
        with open(os.path.join(directory, rfcs[words[2]]), "rb") as file:
            connection.sendall(file.read().decode("utf-8").encode())
    connection.close()


# ---- a client ----


def connect(port):
    return socket.create_connection(("127.0.0.1", int(port)), 30)


def ask(connection, message):
    connection.send(message.encode())
    return connection.recv(1024).decode()


def download(port, number, path):
    connection = connect(port)
    connection.send(f"GET RFC-INDEX {VERSION} Host: 127.0.0.1".encode())
    index = pickle.loads(connection.recv(409600))
    if number is None:
        connection.send(f"CLOSE CONNECTION {VERSION} HOST: 127.0.0.1".encode())
        assert connection.recv(1) == b"", "the peer does not close the connection"
        return index
    connection.send(f"GET RFC {number} {VERSION} Host: 127.0.0.1".encode())
    with open(path, "wb") as file:
        while data := connection.recv(4096):
            file.write(data)
    return index


def register(rs, port):
    connection = connect(rs)
    words = ask(connection, f"REGISTER {VERSION} Host: 127.0.0.1 Port: {port} ").split(" ")
    assert words[1:4] == ["200", "OK", "Cookie:"], words
    return connection, words[4]


def query_peers(connection, cookie, port):
    """The server waits 150 ms for the request's end, and pauses for 100 ms between the status and the peers.

    A reader that was held up for longer gets both at once.
    """
    start = time.monotonic()
    connection.send(f"PQUERY {VERSION} Host: 127.0.0.1 Cookie: {cookie} {port} ".encode())
    status, answer = f"{VERSION} 400 OK Host:127.0.0.1".encode(), connection.recv(1024 + 4096)
    assert answer.startswith(status), answer
    pickled = answer[len(status):] or connection.recv(4096)
    assert time.monotonic() - start >= 0.24, "the peers follow the status without a pause"
    return pickle.loads(pickled)


def get_all(rs, port, directory):
    connection, cookie = register(rs, port)
    for peer in query_peers(connection, cookie, port).values():
        assert peer["TTL"] <= 7200 and len(peer["Recently_active"]) == 24, peer
        socket.inet_aton(peer["hostname"])
        if peer["port"] == port or not peer["Active_flag"]:
            continue
        for number, rows in download(peer["port"], None, None).items():
            path = os.path.join(directory, f"{number}_{rows[0]['RFC Title']}.txt")
            download(peer["port"], number, path)
    words = ask(connection, f"KEEP-ALIVE {VERSION} Host: 127.0.0.1 Cookie: {cookie} {port} ")
    assert words.split(" ")[1:3] == ["500", "OK"], words


def send_slowly(rs):
    request = [f"REGISTER {VERSION}", "\r", "\nHost: h", f" {VERSION} Port: 1\r\nPo", "rt: 20001\r\n\r\n"]
    connection = connect(rs)
    for piece in request:
        connection.send(piece.encode())
        time.sleep(0.3)
    answer = connection.recv(1024).decode()
    assert answer.startswith(f"{VERSION} 200 OK\r\nCookie: "), answer


if sys.argv[1] == "rs":
    while "full" in sys.argv and len(pickle.dumps(peers)) < 4000:
        add_record(f"10.0.0.{len(peers)}", str(40000 + len(peers)), 0)
    listen(answer_peer)
elif sys.argv[1] == "records":
    print_records(sys.argv[2])
elif sys.argv[1] == "peer":
    listen(lambda connection: answer_document(connection, sys.argv[3]), sys.argv[2])
elif sys.argv[1] == "get":
    get_all(*sys.argv[2:])
else:
    send_slowly(sys.argv[2])
