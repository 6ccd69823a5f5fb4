"""Stands in for COUNT peers without RFCs. Prints their ports, and then keeps each connection open."""
import resource
import selectors
import socket
import sys

INDEX = "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"
FOUND = f"P2P-DI/1.0 200 OK\r\nContent-Length: {len(INDEX)}\r\n\r\n{INDEX}".encode()
NOT_FOUND = b"P2P-DI/1.0 404 Not Found\r\nContent-Length: 0\r\n\r\n"


def answer(connection, unread):
    """Answers the whole requests that have come. Returns False once the connection has ended."""
    try:
        data = connection.recv(4096)
        *requests, rest = bytes(unread + data).split(b"\r\n\r\n")
        unread[:] = rest
        for request in requests:
            connection.sendall(FOUND if request.startswith(b"GET RFC-Index") else NOT_FOUND)
    except OSError:
        return False
    return data != b""


def main():
    most = min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 4096)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    selector = selectors.DefaultSelector()
    ports = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
    for port in ports:
        selector.register(port, selectors.EVENT_READ)
        print(port.getsockname()[1])
    print("ready", flush=True)
    while True:
        for key, _ in selector.select():
            if key.data is None:
                selector.register(key.fileobj.accept()[0], selectors.EVENT_READ, bytearray())
            elif not answer(key.fileobj, key.data):
                selector.unregister(key.fileobj)
                key.fileobj.close()


main()
