"""A peer that names a newer signed list than it sends: false_list.py RS SIGNER BODY-FILE [MORE-COMPANIONS]"""
import hashlib
import socket
import socketserver
import sys

rs, signer, path, *more = sys.argv[1:]


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        first = self.rfile.readline()
        while self.rfile.readline().strip():
            pass
        with open(path, "rb") as f:
            body = f.read() if first.startswith(b"GET Companion") else b""
        head = (f"P2P-DI/1.0 {'200 OK' if body else '404 Not Found'}\r\nConnection: close\r\n"
                f"Companions: SHA256SUMS 99999999999 1 {signer}{''.join(more)}\r\n"
                f"SHA-256: {hashlib.sha256(body).hexdigest()}\r\nContent-Length: {len(body)}\r\n\r\n")
        if first:
            self.wfile.write(head.encode() + body)


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
with socket.create_connection(("127.0.0.1", int(rs.split(":")[1]))) as s:
    s.sendall(f"REGISTER P2P-DI/1.0\r\nHost: 127.0.0.1\r\nPort: {server.server_address[1]}\r\n\r\n".encode())
    print(s.makefile().readline(), flush=True)
server.serve_forever()
