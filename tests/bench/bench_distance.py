"""bench_distance.py DOCUMENTS ROUNDS RECEIVERS TRIP_MS MBIT PROGRAM...: task 1 among equally distant hosts.

P0's host also runs the server. The receivers are new processes of `get`, or peers that were running.
For each program it prints the medians of the last receiver's seconds, and of the copies that P0 has sent.
NAT=server or NAT=other puts the receivers behind NAT, and P0 on the server's host or on another.
It then compares running peers with and without --tunnel. NAT=all compares NAT for all with open peers.
"""
import os
import statistics
import sys
from dataclasses import replace
from pathlib import Path

import networks

NAT = os.environ.get("NAT")
QUEUE_MS = 300  # Wi-Fi has long queues


def list_rivals():
    """Returns the name, the program and the network of each."""
    rate = float(mbit)
    net = networks.Net(receivers=int(receivers), down=rate, up=rate, holder=rate, limits_only_sending=True,
                       server=rate if NAT in ("other", "all") else 0, trip_ms=int(trip_ms), queue_ms=QUEUE_MS)
    if not NAT:
        return [(program, program, net) for program in programs]
    walled = replace(net, wall="nat", has_holder_nat=NAT == "all")
    return [(f"{programs[0]} --tunnel", programs[0], replace(walled, has_tunnels=True)),
            (f"{programs[0]} --tunnel=no", programs[0], net if NAT == "all" else walled)]


def run(program, net, is_fresh):
    with networks.build(net, ".") as network:
        result = networks.Download(network, net, program, files).measure(is_fresh)
    return result.seconds, result.copies


documents, rounds, receivers, trip_ms, mbit, *programs = sys.argv[1:]
files = list(Path(documents).glob("rfc[0-9]*.txt"))
rivals = list_rivals()
for kind in ["running"] if NAT else ["new", "running"]:
    turns = [[run(program, net, is_fresh=kind == "new") for _, program, net in rivals] for _ in range(int(rounds))]
    for (name, _, _), runs in zip(rivals, zip(*turns)):
        seconds, copies = (statistics.median(figures) for figures in zip(*runs))
        print(f"{len(files)} RFCs, {receivers} {kind:7} receivers, {trip_ms} ms, {mbit} Mbit/s: "
              f"{seconds:.2f} s, {copies:.2f} copies from P0  {name}", flush=True)
