"""bench_distance.py DOCUMENTS ROUNDS RECEIVERS TRIP_MS MBIT PROGRAM...: task 1 among equally distant hosts.

P0's host also runs the server. The receivers are new processes of `get`, or peers that were running.
For each program it prints the medians of the last receiver's seconds, and of the copies that P0 has sent.
NAT=server or NAT=other puts the receivers behind NAT, and P0 on the server's host or on another.
It then compares running peers with and without --tunnel. NAT=all compares NAT for all with open peers.
"""
import filecmp
import json
import os
import statistics
import sys
import time
from pathlib import Path

from far_team import PATIENCE_S, Team

NAT = os.environ.get("NAT")
QUEUE_S = 0.3  # Wi-Fi has long queues
IDLE_S = 4  # after that, others do not take a running peer for one that downloads


def events(home, name):
    lines = (home / "out").read_text().split("\n")[:-1]
    return [json.loads(line) for line in lines if f'"event":"{name}"' in line]


def await_event(homes, name):
    deadline = time.monotonic() + PATIENCE_S
    for home in homes:
        while not events(home, name):
            if time.monotonic() > deadline:
                sys.exit(f"no event {name}: {(home / 'err').read_text()}")
            time.sleep(0.02)


def run(program, *consent, were_running):
    with Team(False, float(mbit)) as team:
        team.network.queue_s = QUEUE_S
        nat = "drops" if NAT and (NAT != "all" or consent == ("--tunnel",)) else None
        server = first = team.network.add(int(trip_ms))
        if NAT in ("other", "all"):
            first = team.network.add(int(trip_ms), nat=nat if NAT == "all" else None)
        hosts = [team.network.add(int(trip_ms), nat=nat) for _ in range(int(receivers))]
        options = ["--json", "--rs", server.ip, "--share"]
        team.serve(server, [program, "rs", "--json"], '"listening"')
        peer = [program, "peer", "--search=no", "--precompress=no", *consent, *options]
        team.serve(first, [*peer, documents, "-c", f"wait rfcs {len(files)}; hold"], '"registered"')
        homes, orders, began = [team.new_home() for _ in hosts], [], time.monotonic()
        for host, home in zip(hosts, homes):
            if were_running:
                os.mkfifo(home / "orders")
                orders.append(team.enter_context(open(home / "orders", "r+b", buffering=0)))
                orders[-1].write(b"register\n")
                team.start(host, home, ["sh", "-c", 'exec "$@" <orders', "sh", *peer, "got", "--batch"])
            else:
                team.start(host, home, [program, "get", "all", *options, "got"])
        if were_running:
            await_event(homes, "registered")
            time.sleep(IDLE_S)
            began = time.monotonic()
            for order in orders:
                order.write(b"get all\n")
        await_event(homes, "complete")
        seconds = time.monotonic() - began
        if not all(filecmp.cmp(file, home / "got" / file.name, shallow=False) for file in files for home in homes):
            sys.exit(f"{program}: a wrong copy")
        source = (first.router or first).ip + ":"
        sent = sum(e["bytes"] for home in homes for e in events(home, "done") if e["from"].startswith(source))
        return seconds, sent / sum(file.stat().st_size for file in files)


documents, rounds, receivers, trip_ms, mbit, *programs = sys.argv[1:]
files = list(Path(documents).glob("rfc[0-9]*.txt"))
rivals = [(programs[0], "--tunnel"), (programs[0], "--tunnel=no")] if NAT else [(program,) for program in programs]
for kind in ["running"] if NAT else ["new", "running"]:
    turns = [[run(*rival, were_running=kind == "running") for rival in rivals] for _ in range(int(rounds))]
    for rival, runs in zip(rivals, zip(*turns)):
        seconds, copies = (statistics.median(figures) for figures in zip(*runs))
        print(f"{len(files)} RFCs, {receivers} {kind:7} receivers, {trip_ms} ms, {mbit} Mbit/s: "
              f"{seconds:.2f} s, {copies:.2f} copies from P0  {' '.join(rival)}", flush=True)
