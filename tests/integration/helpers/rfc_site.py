"""For rfc_site.sh: serves the folder "site" by HTTPS, in a network namespace of the test.

Port 443 has the site, port 80 the same without TLS, and port 3128 a proxy that leads only to the site.
The proxy wants the login ada:secret while there is a file proxy.login. Each request is a line of requests.log.

A file PATH.how beside a file has a word for each of its next answers. A word joins these by "+":
  chunked, unmarked  instead of Content-Length; only the end of the connection ends an unmarked body
  gzip, short        packed; then only half of that is the body
  empty              the body has no bytes
  cut, stall         the connection ends, or stays silent, after half of the body
  hang-up, http      no answer; a redirect to port 80
  moved              a redirect to the same address, with the fields of a packed body of another length
  429+2, 503+date    that status, with Retry-After; the date is in an hour
  after-stalls       the answer waits until three others stall
"""
import base64
import concurrent.futures
import contextlib
import gzip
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


def count_stalls():
    with open("requests.log") as file:
        return file.read().count("stalled")


def next_word(path):
    if not os.path.exists(path):
        return ""
    with open(path) as file:
        words = file.read().split() or [""]
    with open(path, "w") as file:
        print(*words[1:], file=file)
    return words[0]


class Site(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    not_before = 0

    def log_message(self, *args):
        pass

    def begin(self, code, **fields):
        self.send_response(code)
        for name, value in fields.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()

    def refuse(self, code, pause=None):
        fields = {}
        if pause is not None:
            fields["Retry_After"] = self.date_time_string(time.time() + 3599) if pause == "date" else pause
        if pause == "2":
            Site.not_before = time.monotonic() + 1.9  # without Retry-After the pause is a second
        self.begin(int(code), Content_Length=0, **fields)

    def send_body(self, body, how):
        fields = {"Last_Modified": self.date_time_string(1000000000)}
        if "gzip" in how and self.headers["Accept-Encoding"] == "gzip":
            fields["Content_Encoding"] = "gzip"
            body = gzip.compress(body)
        if "short" in how:
            body = body[:len(body) // 2]
        if "empty" in how:
            body = b""
        if "chunked" in how:
            fields["Transfer_Encoding"] = "chunked"
            body = b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body)
        elif "unmarked" not in how:
            fields["Content_Length"] = len(body)
        self.begin(200, **fields)
        self.wfile.write(body[:len(body) // 2] if how & {"cut", "stall"} else body)
        if "stall" in how:
            log("stalled")
            self.rfile.read()
        elif how & {"cut", "unmarked"}:
            with contextlib.suppress(OSError):
                self.connection.unwrap()  # an orderly end, of which TLS does not complain
        self.close_connection |= bool(how & {"cut", "stall", "unmarked"})

    def do_GET(self):
        path = "site" + self.path
        log(self.server.server_port, self.client_address[1], self.path)
        if self.headers["Authorization"]:
            log("login", base64.b64decode(self.headers["Authorization"].split()[1]).decode())
        if not os.path.isfile(path):
            return self.refuse(404)
        how = next_word(path + ".how").split("+")
        if how[0] == "after-stalls":
            while count_stalls() < 3:
                time.sleep(0.01)
            del how[0]
        if time.monotonic() < self.not_before:
            log("early")
            self.refuse(429, "2")
        elif how[0].isdigit():
            self.refuse(*how)
        elif how == ["http"]:
            self.begin(302, Content_Length=0, Location="http://www.rfc-editor.org" + self.path)
        elif how == ["moved"]:
            body = gzip.compress(b"Moved")
            self.begin(302, Content_Length=len(body), Content_Encoding="gzip", Location=self.path)
            self.wfile.write(body)
        elif how == ["hang-up"]:
            self.close_connection = True
        else:
            with open(path, "rb") as file:
                self.send_body(file.read(), set(how))

    def do_CONNECT(self):
        log("proxy", self.path)
        login = "Basic " + base64.b64encode(b"ada:secret").decode()
        if os.path.exists("proxy.login") and self.headers["Proxy-Authorization"] != login:
            return self.begin(407, Content_Length=0, Proxy_Authenticate="Basic")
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


class Server(http.server.ThreadingHTTPServer):
    """Reuses its threads. JITTER may stall each new thread at once, and that stops all of Python."""
    threads = concurrent.futures.ThreadPoolExecutor(max_workers=64)

    def process_request(self, request, client_address):
        self.threads.submit(self.process_request_thread, request, client_address)


def main():
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("cert.pem", "key.pem")
    for port in 443, 80, 3128:
        server = Server(("127.0.0.1", port), Site)
        if port == 443:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
    log("listening")
    threading.Event().wait()


main()
