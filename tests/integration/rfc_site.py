"""For test_update_web.sh: serves the folder "site" by HTTPS, in a network namespace of the test.

Port 443 has the site, port 80 the same without TLS, and port 3128 a proxy that leads only to the site.
A file PATH.how beside a file makes the server misbehave. Each request is a line of requests.log.
"""
import http.server
import os
import select
import socket
import ssl
import threading
import time


def log(*words):
    with open("requests.log", "a") as file:
        print(*words, file=file)


class Site(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    not_before = {}

    def log_message(self, *args):
        pass

    def answer(self, code, body=b"", length=None, **fields):
        self.send_response(code)
        self.send_header("Content-Length", length or len(body))
        for name, value in fields.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        path = "site" + self.path
        log(self.server.server_port, self.client_address[1], self.path)
        if not os.path.isfile(path):
            return self.answer(404)
        with open(path, "rb") as file:
            body = file.read()
        how = ""
        if os.path.exists(path + ".how") and self.server.server_port == 443:
            with open(path + ".how") as file:
                how = file.read().strip()
        if how == "wait" and path not in self.not_before:
            self.not_before[path] = time.monotonic() + 1.9  # curl by itself would wait a second
            self.answer(429, Retry_After=2)
        elif how == "wait" and time.monotonic() < self.not_before[path]:
            self.answer(403)
        elif how == "http":
            self.answer(302, Location="http://www.rfc-editor.org" + self.path)
        elif how in ("cut", "stall"):
            self.answer(200, body[:body.index(b"\n", len(body) // 2) + 1], len(body))
            if how == "stall":
                log("stalled")
                self.rfile.read()
            self.close_connection = True
        else:
            self.answer(200, body)

    def do_CONNECT(self):
        log("proxy", self.path)
        self.send_response(200)
        self.end_headers()
        self.close_connection = True
        with socket.create_connection(("127.0.0.1", 443)) as site:
            other = {site: self.connection, self.connection: site}
            while True:
                ready = select.select(other, [], [])[0][0]
                data = ready.recv(65536)
                if not data:
                    return
                other[ready].sendall(data)


def main():
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("cert.pem", "key.pem")
    for port in 443, 80, 3128:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Site)
        if port == 443:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
    log("listening")
    threading.Event().wait()


main()
