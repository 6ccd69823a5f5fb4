"""Registers COUNT peers at the server on PORT, each from a loopback address of its own: register.py PORT COUNT"""
import ipaddress
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

FIRST = ipaddress.IPv4Address("127.1.0.1")


def register(server_port, address, port):
    with socket.create_connection(("127.0.0.1", server_port), 30, (address, 0)) as connection:
        connection.sendall(f"REGISTER P2P-DI/1.0\r\nPort: {port}\r\nConnection: close\r\n\r\n".encode())
        answer = connection.makefile("rb").read()
    if not answer.startswith(b"P2P-DI/1.0 200 "):
        sys.exit(f"{address} was refused: {answer!r}")


def main():
    server_port, count = map(int, sys.argv[1:])
    # The server tries each peer's port. Nobody listens on this one while it is bound here.
    with socket.socket() as closed, ThreadPoolExecutor(16) as pool:
        closed.bind(("", 0))
        port = closed.getsockname()[1]
        list(pool.map(lambda i: register(server_port, str(FIRST + i), port), range(count)))


main()
