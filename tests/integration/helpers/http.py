#!/usr/bin/env python3
"""Asks servers over HTTP what RFC 9110 and 9112 decide. Usage: http.py ADDRESS/PATH...

Whatever the request, the answer has Date and a body of the length that it says, the server closes
the connection if and only if it says so, and HEAD gets the fields that GET gets.
"""
import itertools
import re
import socket
import sys
from email.utils import parsedate_to_datetime

# What is sent (H is the field Host, | ends a line), and the status: for documents, then for pages, if
# that is another one.
CASES = """
GET {path} HTTP/1.1|H|                                            200
GET http://other{path}?x HTTP/1.1|H|                              200
||GET {path} HTTP/1.1|H|                                          200
GET {path} HTTP/1.0|                                              200
GET {path} HTTP/1.0|Connection: Keep-Alive|                       200
GET {path} HTTP/1.0|Connection: Keep-Alive, close|                200
GET {path} HTTP/1.1|H|Connection: close|                          200
GET {path} HTTP/1.1|H|Accept-Encoding: gzip, deflate, br|         200
GET {path} HTTP/1.1|H|Content-Length: 5||GET                      200
GET {path} HTTP/1.1|H|Content-Length: 4|Expect: 100-continue|     200
GET {path} HTTP/1.1|H|Transfer-Encoding: chunked||1|x|0||         200
GET {path} HTTP/1.1|H|Range: bytes=0-9|                           206 200
GET {path} HTTP/1.1|H|Range: bytes=0-9|Accept-Encoding: gzip|     206 200
GET {path} HTTP/1.1|H|Range: bytes=0-9|If-Range: "x"|             200
GET {path} HTTP/1.1|H|Range: bytes=99999999-|                     416 200
GET {path} HTTP/1.1|H|If-None-Match: *|                           304
GET {path} HTTP/1.1|H|If-Match: "x"|                              412
GET {path} HTTP/1.1|H|If-Modified-Since: Fri Jan  1 00:00:00 2100| 304 200
GET {path} HTTP/1.1|H|If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT| 412 200
GET /nothing HTTP/1.1|H|If-Match: *|                              404
POST {path} HTTP/1.1|H|Content-Length: 3||x                       405
DELETE {path} HTTP/1.0|                                           405
OPTIONS * HTTP/1.1|H|                                             405
FETCH {path} HTTP/1.1|H|                                          501
GET {path} HTTP/1.1|                                              200
GET {path} HTTP/1.1|H|H|                                          400
GET {path} HTTP/1.1|Host: a b|                                    400
GET {path} HTTP/1.1|H|X: a| folded|                               400
GET {path} HTTP/1.1|H|Content-Length: 4|Transfer-Encoding: chunked| 400
GET {path} HTTP/1.1|H|Transfer-Encoding: chunked, gzip|           400
GET {path} HTTP/1.1|H|Transfer-Encoding: gzip, chunked|           501
GET {path}LONG HTTP/1.1|H|                                        414
GET {path} HTTP/1.1|H|Cookie: LONGLONGLONG|                       200
GET {path} HTTP/1.1|H|X: LONGLONGLONGLONG|                        431
GET {path} HTTP/1.1|H|Accept: text/plain|Accept: */*|             200
GET /nothing HTTP/1.1|H|Accept: text/html|                        404
GET {path} HTTP/2.0|H|                                            505
"""
SOURCES = itertools.cycle(f"127.0.1.{n}" for n in range(1, 255))  # one address would exceed its allowance of pages


class Connection:
    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), 30, (next(SOURCES), 0))
        self.file = self.socket.makefile("rb")

    def ask(self, request):
        """The status, the fields and the body; no other byte may come before the next request."""
        self.socket.sendall(request.encode())
        first = self.file.readline().decode()
        lines = iter(lambda: self.file.readline().decode().rstrip("\r\n"), "")
        fields = dict(line.split(": ", 1) for line in lines)
        status = int(re.fullmatch(r"HTTP/1\.1 (\d+) [^\r]+\r\n", first)[1])
        has_body = not request.lstrip().startswith("HEAD") and status != 304
        body = self.file.read(int(fields["Content-Length"])) if has_body else b""
        assert not has_body or len(body) == int(fields["Content-Length"])
        return status, fields, body

    def is_closed(self):
        return self.file.read(1) == b""


def ask(address, request):
    connection = Connection(address)
    status, fields, body = connection.ask(request)
    date = fields.pop("Date")
    assert re.fullmatch(r"\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT", date)
    modified = fields.get("Last-Modified", date)
    assert parsedate_to_datetime(modified) <= parsedate_to_datetime(date), f"{modified} is to come"
    if modified == date:
        fields.pop("Last-Modified", None)  # the next answer may have another one
    if fields.get("Connection") == "close":
        assert connection.is_closed(), "says Connection: close, but goes on"
    else:
        assert connection.ask("HEAD /nothing HTTP/1.1\r\nHost: a\r\n\r\n")[0] == 404
    assert status != 405 or fields["Allow"] == "GET, HEAD"
    return status, fields, body


def check(address, request, wanted):
    """Compares the status, then asks the same with HEAD, which knows no ranges."""
    status, fields, _ = ask(address, request)
    assert status == wanted, f"status {status}, not {wanted}"
    if request.lstrip().startswith("GET"):
        whole = re.sub("(If-)?Range: .*\r\n", "", request)
        for _ in range(10):  # a page that shows a time changes each second
            status, fields, _ = ask(address, whole)
            head = ask(address, request.replace("GET", "HEAD", 1))
            if head == (status, fields, b""):
                break
        assert head == (status, fields, b""), f"HEAD gets {head}, GET {status}, {fields}"


def main():
    failures = 0
    for place in sys.argv[1:]:
        address, path = place.split("/", 1)
        for case in CASES.strip().split("\n"):
            request, *statuses = re.fullmatch(r"(.*?\|.*?) +(\d+)(?: (\d+))?", case).groups()
            is_companion = path.endswith(("rfc-index.txt", "errata.json"))  # it is only sent whole
            is_page = "Range" in request if is_companion else not re.match(r"rfc/\d", path)
            wanted = int(statuses[1] if is_page and statuses[1] else statuses[0])
            text = re.sub(r"\|H(?=\|)", "|Host: a", request).replace("LONG", 9000 * "a")
            text = text.replace("{path}", "/" + path).replace("|", "\r\n")
            try:
                check(address, text + "\r\n", wanted)
            except (AssertionError, KeyError, OSError, TypeError, ValueError) as error:
                failures += 1
                print(f"{place}: {request}: {error!r}")
    return failures > 0


sys.exit(main())
