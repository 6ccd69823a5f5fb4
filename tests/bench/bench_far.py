"""bench_far.py ROUNDS [CASE...]: times whole processes of `p2pdi get` and `rsync -az` in turns, on the tests' far line.

The server, a warm holder and an rsync daemon are at the far end. The folders 60 and 600 have the documents.
"""
import filecmp
import random
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from far_team import P2PDI, Team

REST_S = 6  # a holder that has used no processor for so long has compressed its library


@dataclass
class Case:
    trip_ms: int = 100
    mbit: int = 20
    folder: str = "60"
    loss: float = 0
    gets: int = 1
    idle_peers: int = 0
    has_key: bool = False
    is_single: bool = False


CASES = {"30ms": Case(trip_ms=30), "100ms": Case(), "300ms": Case(trip_ms=300), "crowd": Case(idle_peers=9),
         "one": Case(is_single=True), "key": Case(has_key=True), "600": Case(mbit=100, folder="600"),
         "loss": Case(loss=0.03), "four": Case(gets=4), "slow": Case(mbit=2)}


def await_rest(process):
    before = None
    while before != (ticks := Path(f"/proc/{process.pid}/stat").read_text().split()[13:15]):
        before = ticks
        time.sleep(REST_S)


def serve(team, case, far, folder):
    config = team.top / "rsyncd.conf"
    config.write_text("use chroot = no\nreverse lookup = no\nlog file = /dev/stderr\n"
                      f"[rfcs]\npath = {folder}\nuid = 0\n")
    team.serve(far, ["rsync", "--daemon", "--no-detach", f"--config={config}"], "listening")
    team.serve(far, [P2PDI, "rs", "--json"], '"listening"')
    for share in ["empty"] * case.idle_peers + [folder]:
        holder = team.serve(far, [P2PDI, "peer", "--json", "--rs", far.ip, "--share", share], '"registered"')
    await_rest(holder)


def fetch(team, case, near, command, files):
    """Returns the seconds, and the bytes on the line."""
    for host in team.network.hosts:
        subprocess.run([*host.enter, "ip", "tcp_metrics", "flush", "all"], check=True)
    homes = [team.new_home() for _ in range(case.gets)]
    team.network.carried, began = 0, time.monotonic()
    processes = [team.start(near, home, command) for home in homes]
    statuses = [process.wait() for process in processes]
    seconds = time.monotonic() - began
    for home, status in zip(homes, statuses):
        if status != 0 or not all(filecmp.cmp(file, home / "got" / file.name, shallow=False) for file in files):
            sys.exit(f"{command}: status {status}, or a wrong copy\n{(home / 'err').read_text()}")
    time.sleep(0.2 + case.trip_ms / 500)  # the line empties
    return seconds, team.network.carried


def compare(case, rounds):
    """Returns the median seconds and bytes of both programs."""
    folder, chance = Path(case.folder).absolute(), random.Random(1)
    files = sorted(folder.glob("rfc[0-9]*.txt"), key=lambda file: file.stat().st_size)
    files = [files[len(files) // 2]] if case.is_single else files
    one = files[0].name if case.is_single else ""
    with Team(case.has_key, case.mbit) as team:
        near, far = team.network.add(0), team.network.add(case.trip_ms)
        for host, other in (near, far), (far, near):
            subprocess.run([*host.enter, "ip", "route", "add", other.ip, "via", host.ip, "congctl", "cubic"],
                           check=True)
        serve(team, case, far, folder)
        team.network.loses = lambda *_: chance.random() < case.loss
        commands = ([P2PDI, "get", one or "all", "--rs", far.ip, "--share", "got"],
                    ["rsync", "-az", f"rsync://{far.ip}/rfcs/{one}", "got/"])
        turns = [[fetch(team, case, near, command, files) for command in commands] for _ in range(rounds + 1)]
    return [[statistics.median(figures) for figures in zip(*runs)] for runs in zip(*turns[1:])]


for name in sys.argv[2:] or CASES:
    ours, theirs = compare(CASES[name], 2 * int(sys.argv[1]) + 1 if CASES[name].loss else int(sys.argv[1]))
    print(f"{name:6} p2pdi {ours[0]:.2f} s, {ours[1] / 1e6:.2f} MB; rsync {theirs[0]:.2f} s, {theirs[1] / 1e6:.2f} MB; "
          f"ratio {ours[0] / theirs[0]:.2f}", flush=True)
