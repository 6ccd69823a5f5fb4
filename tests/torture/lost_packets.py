"""lost_packets.py SEED STEP GETS: no single lost packet changes what a command stores or answers.

It drops each STEP-th packet of each command, one in a run. Then GETS gets run at 3% loss. The neighbour has a cut copy;
the server and the whole text are $FAR_MS away. For TUNNELLED that text is also behind NAT, and its holder loses
packets, too.
"""
import itertools
import os
import random
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import team_model as model
from far_team import P2PDI, PATIENCE_S, Team

COMMANDS = ("get 8601", "get all", "verify", "ls", "search giraffe", "info 8602", "doctor")
TUNNELLED = ("get 8601", "get all", "ls", "search giraffe")
TRIP_MS = int(os.environ["FAR_MS"])


def fill(folder, states):
    folder.mkdir()
    for rfc, state in states.items():
        (folder / f"rfc{rfc}.txt").write_bytes(model.content(rfc, state))
        os.utime(folder / f"rfc{rfc}.txt", (time.time() - 100,) * 2)  # without leases a new, cut file waits
    return str(folder)


class Office(Team):
    def begin(self, nat=None):
        self.user, self.near, self.far = (self.network.add(ms) for ms in (0, 0, TRIP_MS))
        holder = self.network.add(TRIP_MS, nat) if nat else self.far
        self.lossy = {self.user, holder} if nat else {self.user}
        self.serve(self.far, [P2PDI, "rs", "--json"], '"listening"')
        for host, states in ((self.near, {8601: model.CUT, 8603: model.RIGHT}),
                             (holder, {8601: model.RIGHT, 8602: model.RIGHT})):
            share = fill(self.top / host.ip, states)
            options = ["--rs", self.far.ip, "--share", share] + ["--tunnel"] * bool(host.router)
            self.serve(host, [P2PDI, "peer", "--json", *options], '"registered"')
        deadline = time.monotonic() + PATIENCE_S
        while "8602" not in self.run("search giraffe")[0]["out"] or "8603" not in self.run("search penguin")[0]["out"]:
            assert time.monotonic() < deadline, "the peers do not index their texts"

    def run(self, command, loses=lambda number: False):
        """Returns the answer, what it said besides, and the number of its packets."""
        home, numbers = self.new_home(), itertools.count()
        fill(home / "rfcs", {8601: model.CUT} if command == "verify" else {})
        self.network.loses = lambda *hosts: self.lossy & set(hosts) and loses(next(numbers))
        status = self.start(self.user, home, [P2PDI, *command.split(), "--rs", self.far.ip]).wait(PATIENCE_S)
        time.sleep(0.05 + TRIP_MS / 500)  # the line empties
        out = (home / "out").read_text().replace(str(home), "")
        if command == "doctor":  # its details have times and ports
            out = re.findall(r"^\w+ +\w+", out, re.MULTILINE)
        texts = {path.name: path.stat().st_size for path in (home / "rfcs").glob("rfc*")}
        return {"status": status, "out": out, "texts": texts}, (home / "err").read_text(), next(numbers)


def drop_each(command, nat, has_key, seed, step):
    with Office(has_key) as office:
        office.begin(nat)
        case = f"{command}, NAT {nat}, key {has_key}"
        usual, said, count = office.run(command)
        assert usual["status"] == (5 if command == "verify" else 0), (case, usual, said)
        if command.startswith("get"):
            assert usual["texts"]["rfc8601.txt"] == len(model.content(8601, model.RIGHT)), (case, usual, said)
        numbers = range(random.Random(f"{seed} {command} {has_key}").randrange(min(step, count)), count, step)
        for lost in numbers:
            answer, said, _ = office.run(command, lost.__eq__)
            assert answer == usual, f"{case}, packet {lost} of {count}:\n{answer}\n{usual}\n{said}"
        peers = office.run("peers")[0]["out"]
        assert office.near.ip in peers and office.user.ip not in peers, f"{case} has not left: {peers}"
        return len(numbers)


def drop_by_chance(seed, gets):
    """Returns how many gets have stored the whole text."""
    chance, whole = random.Random(seed), 0
    with Office(False) as office:
        office.begin()
        for _ in range(gets):
            answer, said, _ = office.run("get 8601", lambda _: chance.random() < 0.03)
            is_whole = answer["texts"].get("rfc8601.txt") == len(model.content(8601, model.RIGHT))
            assert is_whole or answer["status"] != 0 or "looks truncated" in said, (answer, said)
            whole += is_whole
    return whole


def main(seed, step, gets):
    with ThreadPoolExecutor(12) as pool:
        whole = pool.submit(drop_by_chance, seed, gets)
        cases = [(command, "drops") for command in TUNNELLED] + [(command, None) for command in COMMANDS]
        runs = [pool.submit(drop_each, *case, key, seed, step) for case in cases for key in (False, True)]
    for run in runs:
        if run.exception():
            print(run.exception(), file=sys.stderr)
    print(f"{sum(run.result() for run in runs)} single packets; {whole.result()} of {gets} whole texts at 3% loss")


main(*map(int, sys.argv[1:]))
