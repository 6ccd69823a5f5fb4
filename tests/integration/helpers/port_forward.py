"""port_forward.py in|out SOCKET PORT: one half of a port forward, as with `ssh -L`.

`in` leads from a loopback port to a Unix socket, and `out` from that socket to a loopback port. So the two halves
can run in different network namespaces. Each prints a line once it listens.
"""
import contextlib
import socket
import sys
import threading


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


def carry(client, family, address):
    with client, socket.socket(family) as server:
        server.connect(address)
        back = threading.Thread(target=copy, args=(server, client))
        back.start()
        copy(client, server)
        back.join()


def main(half, path, port):
    tcp, unix = (socket.AF_INET, ("127.0.0.1", int(port))), (socket.AF_UNIX, path)
    (family, address), onward = (tcp, unix) if half == "in" else (unix, tcp)
    listener = socket.create_server(address, family=family)
    print("listening", flush=True)
    while True:
        threading.Thread(target=carry, args=(listener.accept()[0], *onward)).start()


main(*sys.argv[1:])
