#!/usr/bin/env python3
"""A peer whose index is over a limit. It registers, prints its port, and serves nothing else.

    oversized.py RS FORM ROWS SIZE      ROWS documents of SIZE bytes each

FORM is "table"; "head", which only announces a table of SIZE bytes; or "pickle", as the original.
"""
import pickle
import socket
import sys
import threading

rs, form, rows, size = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
server = socket.create_server(("127.0.0.1", 0))
port = server.getsockname()[1]
numbers = range(1, rows + 1)

if form == "pickle":
    register = f"REGISTER P2P-DI/1.0 Host: 127.0.0.1 Port: {port} "
    index = pickle.dumps({str(n): [{"RFC Title": f"T{n}", "TTL": 7200}] for n in numbers})
else:
    register = f"REGISTER P2P-DI/1.0\r\nPort: {port}\r\n\r\n"
    table = "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"
    table += "".join(f"{n}\tT\t127.0.0.1\t{port}\t7200\t{size}\t{n:064x}\n" for n in numbers)
    length = size if form == "head" else len(table)
    index = f"P2P-DI/1.0 200 OK\r\nIndex-Version: 1\r\nContent-Length: {length}\r\n\r\n{table}".encode()


def serve(connection):
    with connection:
        try:
            while b"GET RFC-INDEX" in connection.recv(4096).upper():
                connection.sendall(index)
        except OSError:
            pass  # the client has seen enough


with socket.create_connection(("127.0.0.1", int(rs))) as registration:
    registration.send(register.encode())
    registration.recv(4096)
print(port, flush=True)
while True:
    threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
