"""bench_far.py ROUNDS [CASE...]: times whole processes of `p2pdi get` and `rsync -az` in turns, on a far line.

The server, the warm holders and an rsync daemon are at the far end. The folders 60 and 600 have the documents.
"""
import filecmp
import os
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import line

P2PDI = os.environ["P2PDI"]
QUEUE_MIN_MS = 50  # otherwise a queue holds one round trip
REST_S = 6  # a holder that has used no processor for so long has compressed its library


@dataclass
class Case:
    trip_ms: int = 100
    mbit: int = 20
    folder: str = "60"
    loss: float = 0
    gets: int = 1
    idle_peers: int = 0
    holders: int = 1
    has_key: bool = False
    is_single: bool = False


CASES = {"30ms": Case(trip_ms=30), "100ms": Case(), "300ms": Case(trip_ms=300), "crowd": Case(idle_peers=9),
         "one": Case(is_single=True), "key": Case(has_key=True), "600": Case(mbit=100, folder="600"),
         "loss": Case(loss=0.03), "four": Case(gets=4), "slow": Case(mbit=2),
         "three": Case(holders=3), "600ms": Case(trip_ms=600), "three600": Case(trip_ms=600, holders=3)}


def await_rest(process):
    before = None
    while before != (ticks := Path(f"/proc/{process.pid}/stat").read_text().split()[13:15]):
        before = ticks
        time.sleep(REST_S)


def serve(network, case, far, folder):
    config = network.top / "rsyncd.conf"
    config.write_text("use chroot = no\nreverse lookup = no\nlog file = /dev/stderr\n"
                      f"[rfcs]\npath = {folder}\nuid = 0\n")
    network.start(far, ["rsync", "--daemon", "--no-detach", f"--config={config}"]).await_text("listening")
    network.start(far, [P2PDI, "rs", "--json"]).await_event("listening")
    peers = []
    for share in ["empty"] * case.idle_peers + [folder] * case.holders:
        peers.append(network.start(far, [P2PDI, "peer", "--json", "--rs", far.ip, "--share", share]))
        peers[-1].await_event("registered")
    for holder in peers[case.idle_peers:]:
        await_rest(holder.process)


def fetch(network, case, near, command, files):
    """Returns the seconds, and the bytes on the line."""
    for host in network.hosts:
        host.run("ip", "tcp_metrics", "flush", "all")
    network.take_traffic()
    began = time.monotonic()
    gets = [network.start(near, command) for _ in range(case.gets)]
    statuses = [get.process.wait() for get in gets]
    seconds = time.monotonic() - began
    for get, status in zip(gets, statuses):
        if status != 0 or not all(filecmp.cmp(file, get.home / "got" / file.name, shallow=False) for file in files):
            sys.exit(get.failure(f"status {status}, or a wrong copy"))
    time.sleep(0.2 + case.trip_ms / 500)  # the line empties
    return seconds, network.take_traffic().bytes


def compare(case, rounds):
    """Returns the median seconds and bytes of both programs."""
    folder = Path(case.folder).absolute()
    files = sorted(folder.glob("rfc[0-9]*.txt"), key=lambda file: file.stat().st_size)
    files = [files[len(files) // 2]] if case.is_single else files
    one = files[0].name if case.is_single else ""
    with line.Network(2) as network:
        near, far = network.hosts
        for sender, receiver in (near, far), (far, near):
            link = network.add_link(case.mbit, case.trip_ms / 2, max(case.trip_ms, QUEUE_MIN_MS))
            network.add_way(sender.number, receiver.number, [link])
        if case.has_key:
            network.env["P2PDI_KEY"] = str(network.top / "key")
            subprocess.run([P2PDI, "key", "new"], env=network.env, check=True, capture_output=True)
        serve(network, case, far, folder)
        network.set_loss(case.loss)
        commands = ([P2PDI, "get", one or "all", "--rs", far.ip, "--share", "got"],
                    ["rsync", "-az", f"rsync://{far.ip}/rfcs/{one}", "got/"])
        turns = [[fetch(network, case, near, command, files) for command in commands] for _ in range(rounds + 1)]
    return [[statistics.median(figures) for figures in zip(*runs)] for runs in zip(*turns[1:])]


for name in sys.argv[2:] or CASES:
    ours, theirs = compare(CASES[name], 2 * int(sys.argv[1]) + 1 if CASES[name].loss else int(sys.argv[1]))
    print(f"{name:8} p2pdi {ours[0]:.2f} s, {ours[1] / 1e6:.2f} MB; rsync {theirs[0]:.2f} s, {theirs[1] / 1e6:.2f} MB; "
          f"ratio {ours[0] / theirs[0]:.2f}", flush=True)
