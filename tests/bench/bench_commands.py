"""Times commands, mcp calls and web pages. bench_commands.sh runs it.

The user's machine is in one of three places. It has the library and no network (local), or no library and a distant
holder (peer), or both (member). The line to the holder has 20 Mbit/s and a round trip of 50 ms. The first program is
the holder. Each figure is a median, and the bytes are those of both directions, with the heads of packets.
"""
import argparse
import json
import os
import re
import shlex
import shutil
import statistics
import subprocess
import time
from collections import namedtuple
from pathlib import Path

import line

MBIT, TRIP_MS, QUEUE_MS = 20, 50, 100
REST_S = 2  # a peer that has used no processor for so long has read and indexed its library
PAGE_PORT = 7700
OLD_S = 1_600_000_000  # a peer does not offer a file that may still be growing
# The RFCs that the rows name, and those of the original experiment.
SMALL = [2119, 2616, 3986, 5234, 5661, 7231, 8881, 9110, 9111, 9112, *range(9000, 9020), *range(8586, 8651)]

LOOKUPS = ["check /usr/include", "check {work}/cited.c", "info 2616", "info 9000-9019", "read 9110#8.3",
           "read 2616#14.9", "read 9110 --grammar", "read 8881 --requirements", "diff 5661", "diff 7231#6.5.1",
           "search cache freshness", "ls", "ls 9110", "ls --author Postel",
           'mcp search {{"query": "cache freshness"}}', 'mcp read {{"rfc": 2616, "section": "14.9"}}',
           'mcp info {{"rfc": 2616}}', 'mcp diff {{"rfc": 7231}}', 'mcp grammar {{"rfc": 9110}}',
           'mcp requirements {{"rfc": 9110}}', "web /", "web /list", "web /search?q=cache+freshness",
           "web /read/9110", "web /read/2616", "web /read/7231-diff", "web /info/2616.json"]
ROWS = {"local": ["status", "library", "update --from {source} 9110", "update --from {source}", *LOOKUPS],
        "peer": ["peers", "peer --web off -c 'register; rfcquery; index caching'", "curl /rfc/rfc9110.txt",
                 "curl /errata.json", *LOOKUPS],
        "member": ["status", "ls", "verify", "get all", "get 9110", "get {long_list}", "search cache freshness",
                   "info 2616"]}
LONG_LIST = " ".join(map(str, range(1001, 8001, 2)))
TABLE = r"peer: (check /usr|info 2616|read 9110|curl /rfc/)"  # the rows of PERFORMANCE.md

Cost = namedtuple("Cost", "elapsed_s cpu_s bytes")


def cpu_s(process):
    ticks = Path(f"/proc/{process.pid}/stat").read_text().split()[13:15]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def await_rest(process):
    before = None
    while before != (before := cpu_s(process)):
        time.sleep(REST_S)


def make_source(args, name):
    """Returns a directory with the whole library, a small one, or so many short documents."""
    source = args.source if name == "whole" else args.work / f"source-{name}"
    if source.exists():
        return source
    source.mkdir()
    if name == "small":
        for file in ["rfc-index.txt", "errata.json", *(f"rfc{n}.txt" for n in SMALL)]:
            if (args.source / file).exists():
                shutil.copy2(args.source / file, source)
        return source
    for n in range(1, int(name) + 1):
        path = source / f"rfc{n}.txt"
        path.write_text(f"Request for Comments: {n}\n\n{f'Document {n}':^72}\n\nAbstract\n\n   This is number {n}.\n")
        os.utime(path, (OLD_S, OLD_S))
    return source


def make_home(network, program, source, home):
    """Fills and indexes the library of a home directory. That is quick if an earlier run has done so."""
    home.mkdir(exist_ok=True)
    command = [program, "update", "-q", "--from", source, "--share", home / "rfcs"]
    subprocess.run([*network.hosts[0].enter, *command], env=dict(network.env, HOME=str(home)), check=True,
                   stdout=subprocess.DEVNULL)
    return home


class User:
    """Runs one program on the near host."""

    def __init__(self, network, program, home, options, port):
        self.network, self.program, self.home, self.options = network, program, home, options
        self.near, self.far = network.hosts
        self.web_peer, self.port = None, port

    def start(self, *command):
        return self.network.start(self.near, command, self.home)

    def start_web_peer(self):
        if self.web_peer is None:
            self.web_peer = self.start(self.program, "peer", "--json", "--precompress=no", *self.options,
                                       "--listen", f":{self.port}")
            self.web_peer.await_event("listening")
            await_rest(self.web_peer.process)

    def start_mcp(self, tool, arguments):
        server = self.start(self.program, "mcp", *self.options)
        hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "bench", "version": "1"}}
        for number, (method, params) in enumerate([("initialize", hello),
                                                   ("tools/call", {"name": tool, "arguments": json.loads(arguments)})]):
            server.tell(json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": params}))
            server.await_text(f'"id":{number}')
        return server

    def start_row(self, row):
        interface, _, rest = row.partition(" ")
        curl = "curl", "-sf", "--compressed", "-o", "/dev/null"
        if interface == "web":
            return self.start(*curl, "-H", "Accept: text/html", f"http://127.0.0.1:{self.port}{rest}")
        if interface == "curl":
            return self.start(*curl, f"http://{self.far.ip}:{PAGE_PORT}{rest}")
        if interface == "mcp":
            return self.start_mcp(*rest.split(" ", 1))
        return self.start(self.program, *shlex.split(row), *self.options)

    def measure(self, row):
        """Returns the Cost and the exit status. The processor time of a web page is that of its peer."""
        is_page = row.startswith("web ")
        if is_page:
            self.start_web_peer()
        for host in self.network.hosts:
            host.run("ip", "tcp_metrics", "flush", "all")
        self.network.take_traffic()
        began_s, peer_s = time.monotonic(), cpu_s(self.web_peer.process) if is_page else 0
        process = self.start_row(row).process
        process.stdin.close()
        _, status, usage = os.wait4(process.pid, 0)
        elapsed_s, process.returncode = time.monotonic() - began_s, os.waitstatus_to_exitcode(status)
        used_s = cpu_s(self.web_peer.process) - peer_s if is_page else usage.ru_utime + usage.ru_stime
        time.sleep(2 * TRIP_MS / 1000)  # the line empties
        return Cost(elapsed_s, used_s, self.network.take_traffic().bytes), process.returncode


def start_holder(network, program, home):
    far = network.hosts[1]
    for sender, receiver in (0, 1), (1, 0):
        network.add_way(sender, receiver, [network.add_link(MBIT, TRIP_MS / 2, QUEUE_MS)])
    network.start(far, [program, "rs", "--json"]).await_event("listening")
    holder = network.start(far, [program, "peer", "--json", "--share", "rfcs", "--web", "all", "--precompress=no",
                                 "--rs", far.ip, "--listen", f":{PAGE_PORT}"], home)
    holder.await_event("registered")
    await_rest(holder.process)


def report(label, runs):
    """`runs` has a list of results for each program."""
    costs = [Cost(*map(statistics.median, zip(*(cost for cost, _ in results)))) for results in runs]
    columns = [f"{cost.elapsed_s:6.2f} s {cost.cpu_s * 1000:5.0f} ms {cost.bytes / 1000:6.0f} kB, exit {results[-1][1]}"
               for cost, results in zip(costs, runs)]
    if len(costs) == 2:
        columns.append(" ".join(f"{ours / theirs:5.2f}" if theirs else "    -" for ours, theirs in zip(*costs)))
    print(f"{label[:50]:50}", " | ".join(columns), flush=True)


def run_place(args, library, place):
    rows = [row for row in ROWS[place] + args.also if re.search(args.only, f"{place}: {row}")]
    if not rows:
        return
    source = make_source(args, library)
    with line.Network(2, directory=args.work) as network:
        options = []
        if place != "local":
            home = make_home(network, args.programs[0], source, args.work / f"{library}-holder")
            start_holder(network, args.programs[0], home)
            options = ["--rs", network.hosts[1].ip]
        users = []
        for number, program in enumerate(args.programs):
            if place == "peer":
                home = network.new_home()
            else:
                home = make_home(network, program, source, args.work / f"{library}-user{number}")
            own_options = options if place == "peer" else [*options, "--share", "rfcs"]
            users.append(User(network, program, home, own_options, PAGE_PORT + number))
        for row in rows:
            command = row.format(source=source, work=args.work, long_list=LONG_LIST)
            users[0].measure(command)  # fills the holder's caches
            for user in users[1:] if place != "peer" else []:
                user.measure(command)
            report(f"{library}, {place}: {row.replace('{{', '{').replace('}}', '}')}",
                   list(zip(*([user.measure(command) for user in users] for _ in range(args.rounds)))))


def main():
    def directory(name):
        return Path(name).absolute()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", nargs="+", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--source", type=directory, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--work", type=directory, help="keep the indexed libraries in this directory for later runs")
    parser.add_argument("--libraries", nargs="+", default=["small", "whole"], metavar="NAME",
                        help="small, whole, or a number of generated documents (default: small whole)")
    parser.add_argument("--only", default="", metavar="REGEX", help="select rows, as in 'peer: (info|read)'")
    parser.add_argument("--table", dest="only", action="store_const", const=TABLE,
                        help="select the lookups through a peer that PERFORMANCE.md lists")
    parser.add_argument("--also", nargs="+", default=[], metavar="COMMAND", help="add these rows in each place")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each row (default: 3)")
    args = parser.parse_args()
    args.work.mkdir(exist_ok=True)
    (args.work / "cited.c").write_text("".join(f"/* See RFC {n}, section 3. */\n" for n in range(8590, 8610)))
    print("Each program has its elapsed time, processor time and bytes. The last column has the ratios.")
    for library in args.libraries:
        for place in ROWS:
            run_place(args, library, place)


main()
