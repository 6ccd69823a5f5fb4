"""The runs of an experiment as its peers saw them (peers.c), and their bounds by the rules of EXPERIMENT.md."""
import json
from collections import Counter
from pathlib import Path

# In the order in which they run, which is also their order in the pages and plots.
TASKS = "task1-centralised", "task2-distributed", "task2-best", "task2-worst", "task3-swarm"
CENTRAL, DISTRIBUTED, BEST, WORST, SWARM = TASKS
STORED = CENTRAL, BEST, WORST, SWARM, DISTRIBUTED  # their order in the JSON and CSV files
WITH_SHARES = DISTRIBUTED, BEST, WORST
NAMES = dict(zip(TASKS, ("Centralised", "Distributed", "Distributed (best case)", "Distributed (worst case)",
                         "The swarm")))


def total(files, key):
    return sum(f[key] for f in files)


class Peer:
    def __init__(self, path):
        self.arguments, self.commands, self.events = [], [], []
        rest = {"input": "", "output": ""}
        for record in path.read_text().split("\0")[:-1]:
            word, clock, text = record.split(" ", 2)
            if word == "argument":
                self.arguments.append(text)
                continue
            *lines, rest[word] = (rest[word] + text).split("\n")
            if word == "input":
                self.commands += [(int(clock), line.lstrip("-")) for line in lines]
            else:
                self.events += [dict(json.loads(line), clock=int(clock)) for line in lines]
        for event in self.events:
            event["t"] = round(event["t"] * 1e6)
        library = Path(self.option("--share"))
        self.task, self.number, self.computer = library.parent.name, int(library.name[1:]), library.parent.parent
        self.name = f"P{self.number}"
        self.address = "{host}:{port}".format(**self.said("listening")[0])
        self.gets = [(clock, line.split()[1:]) for clock, line in self.commands if line.startswith("get ")]
        self.files = self.said("done")

    def option(self, name):
        return self.arguments[self.arguments.index(name) + 1]

    def said(self, *names):
        return [e for e in self.events if e["event"] in names]

    def got_from(self, holder):
        return [f for f in self.files if f["holder"] is holder]


class Run:
    def __init__(self, peers):
        self.peers = sorted(peers, key=lambda p: p.number)
        self.task = peers[0].task
        self.takers = [p for p in self.peers if p.files]
        self.files = [f for p in self.takers for f in p.files]
        self.computers = list(dict.fromkeys(p.computer for p in self.peers))
        self.at = {p.address: p for p in peers}
        for p in self.takers:
            for f in p.files:
                f["taker"], f["holder"] = p, self.at[f["from"]]
                f["carried"] = f.get("tunnel") and self.computers[0] not in (p.computer, f["holder"].computer)
                asked = next(e["t"] for e in p.said("start") if e["rfc"] == f["rfc"])
                f["arrived"] = min(asked + f["us"], f["t"])
                f["get"] = next(k for k, (_, words) in enumerate(p.gets) if str(f["rfc"]) in words)
            p.files.sort(key=lambda f: f["arrived"])
        self.moved = total(self.files, "wire_bytes")
        self.carried = total([f for f in self.files if f["carried"]], "wire_bytes")

    def sent(self, holder):
        return total([f for f in self.files if f["holder"] is holder], "wire_bytes")

    def time_limits(self, peer):
        """Returns the least and the most that the peer's Time can be. No peer sees the start signal itself."""
        met = max(p.said("index")[0]["clock"] for p in self.peers)
        asked = min(p.gets[0][0] for p in self.takers if p.computer == peer.computer)
        # Its computer reads an event after the peer has written it, and before it sends the next command.
        least_offset = min(e["clock"] - e["t"] for e in peer.events)
        most_offset = asked - peer.said("index")[0]["t"]
        end = peer.said("complete")[-1]["t"]
        return end + least_offset - asked, end + most_offset - met

    def rounds(self):
        """Returns the documents of each round."""
        if self.task == WORST:
            return [[f for f in self.files if f["holder"] is p] for p in self.peers]
        return [[f for f in self.files if f["get"] == k] for k in range(len(self.takers[0].gets))]

    def link(self, way, computer):
        return f"{way} P{self.computers.index(computer)}'s computer"

    def loads(self, files, with_tunnels):
        """Returns the bytes that cross each link in a round."""
        load = Counter()
        for f in files:
            way = [f["holder"].computer, f["taker"].computer]
            if f["carried"] and with_tunnels:
                way.insert(1, self.computers[0])
            load[f"from {f['holder'].name}"] += f["wire_bytes"]
            for a, b in zip(way, way[1:]):
                if a != b:
                    load[self.link("from", a)] += f["wire_bytes"]
                    load[self.link("to", b)] += f["wire_bytes"]
        return load

    def swarm_loads(self, files, with_tunnels):
        """Returns the least that crosses each link. Each guest has one peer, and reaches no other guest directly."""
        once = sum({f["rfc"]: f["bytes"] for f in files}.values()) * self.moved / total(files, "bytes")
        load = {self.link("to", p.computer): total(p.files, "wire_bytes") for p in self.peers[1:len(self.computers)]}
        load["from P0's computer"] = sum(load.values()) if with_tunnels else once
        load["from P0"] = once
        return load

    def busiest(self, speeds, with_tunnels=True):
        """Returns for each round the microseconds, the name and the bytes of its busiest link."""
        loads = self.swarm_loads if self.task == SWARM else self.loads
        return [max(((int(1e6 * load[link] / speed + 0.5), link, int(load[link] + 0.5))
                     for link, speed in speeds.items() if speed and link in load), key=lambda row: row[0])
                for load in (loads(files, with_tunnels) for files in self.rounds())]

    def bound(self, speeds, with_tunnels=True):
        return sum(us for us, _, _ in self.busiest(speeds, with_tunnels))


def read_runs(directory, peers):
    """Returns the runs in the order in which they ran, without the extra peer that records the messages."""
    logs = sorted(map(Peer, Path(directory).iterdir()), key=lambda p: p.events[0]["clock"])
    extra = [p for p in logs if "--trace" in p.arguments]
    assert logs[peers:peers + 1] == extra, "one extra peer follows the first run"
    logs.remove(extra[0])
    assert max(e["clock"] for p in logs[:peers] for e in p.said("complete")) < extra[0].events[0]["clock"]
    return [Run(logs[i:i + peers]) for i in range(0, len(logs), peers)]
