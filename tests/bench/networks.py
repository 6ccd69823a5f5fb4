"""The kinds of network that the benchmarks know, their bounds, and one download on such a network."""
import filecmp
import itertools
import shutil
import time
from dataclasses import dataclass, replace

import line

FAST = 100
OFFICES_APART_MS = 20
IDLE_S = 4  # after that, the server has probed a running peer, and others do not take it for one that downloads
# A full packet has 1448 bytes of payload in 1500. Every second one is answered by an acknowledgement of 52.
WITH_HEADERS, WITH_ACKS = 1500 / 1448, 1526 / 1448


@dataclass(frozen=True)
class Net:
    """Host 0 is the holder, and the receivers follow. Rates are in Mbit/s; 0 means that there is no such link."""
    receivers: int = 6
    down: float = 4  # of each receiver
    up: float = 4
    holder: float = 4
    server: float = 0  # without a link of its own, the registration server is on the holder's machine
    trip_ms: float = 1  # the round trip between any two hosts
    queue_ms: float = 100  # of each link
    limits_only_sending: bool = False  # no host has a limit for what it receives
    air: float = 0  # one channel that all receivers share, for both directions
    channels: int = 1  # so many access points of that rate, which the hosts take in turn
    fair_to: str = ""  # a channel serves "stations" or "flows" in turn, with a queue of fixed size for each
    wired: int = 0  # so many receivers, the last ones, have a cable instead
    hides_air: bool = False  # the system does not tell that a host is on the air, as in a virtual machine
    has_own_wifi: bool = False  # each receiver has a fast Wi-Fi and a subnet of its own
    hub: float = 0  # a VPN's hub, which has this rate in each direction
    is_holder_inside: bool = False  # the holder is on that channel too, or a client of that VPN
    office_line: float = 0  # to a second office
    away: int = 0  # the receivers in that office
    wall: str = ""  # the receivers are behind "nat", or "isolated" from each other
    has_holder_nat: bool = False
    has_tunnels: bool = False
    is_last_slow: bool = False  # the last receiver has a tenth of the rates, and its time does not count
    last_up_kb: float = 0  # the last receiver's --up
    holder_up_kb: float = 0  # the holder's --up
    all_up_kb: float = 0  # the --up of all peers
    says_wifi: str = ""  # the "laptops" on the air have --wifi, or "all" peers
    mirrors: int = 0  # so many receivers, the first ones, have all documents already
    has_wired_mirrors: bool = False  # the mirrors have cables, even if the other receivers are on the air
    apart_s: float = 0  # between the starts of the receivers; the longest download counts
    want: str = "all"  # or "one" large RFC; or "shares": each host has a part, and wants the rest

    def on_air(self):
        if not self.air:
            return ()
        holder = [0] if self.is_holder_inside else []
        first = 1 + self.mirrors if self.has_wired_mirrors else 1
        return [*holder, *range(first, self.receivers + 1 - self.wired)]

    def scaled(self, factor):
        rates = ("down", "up", "holder", "server", "air", "hub", "office_line", "last_up_kb", "holder_up_kb",
                 "all_up_kb")
        return replace(self, **{rate: getattr(self, rate) * factor for rate in rates})


@dataclass
class Result:
    seconds: float  # of the slowest receiver
    copies: float  # of the documents, that the holder has sent
    traffic: line.Traffic


def build(net, directory):
    """Returns the line.Network. A server with a link of its own is the last host."""
    receivers = range(1, net.receivers + 1)
    rates = [(net.holder, net.holder)] + [(net.up, net.down)] * net.receivers
    if net.is_last_slow:
        rates[-1] = (net.up / 10, net.down / 10)
    if net.server:
        rates.append((net.server, net.server))
    if net.limits_only_sending:
        rates = [(up, float("inf")) for up, _ in rates]
    behind_nat = set(receivers) if net.wall == "nat" else set()
    if net.has_holder_nat:
        behind_nat.add(0)

    network = line.Network(len(rates), behind_nat, directory, 32 if net.has_own_wifi else 24)
    if not net.hides_air:
        for host in receivers if net.has_own_wifi else net.on_air():
            network.call_wireless(host)
    ups = [network.add_link(up, net.trip_ms / 4, net.queue_ms) for up, _ in rates]
    downs = [network.add_link(down, net.trip_ms / 4, net.queue_ms) for _, down in rates]
    shared_links = add_shared_links(network, net)
    for sender, receiver in itertools.permutations(range(len(rates)), 2):
        if not (net.wall and sender in receivers and receiver in receivers):
            network.add_way(sender, receiver, [ups[sender], *shared_links(sender, receiver), downs[receiver]])
    network.take_traffic()
    return network


def add_shared_links(network, net):
    """Returns a function that lists the shared links between two hosts."""
    inside = range(0 if net.is_holder_inside else 1, net.receivers + 1)
    channels = [network.add_link(net.air, 0, net.queue_ms) for _ in range(net.channels) if net.air]
    if net.fair_to:
        network.make_fair(channels, net.on_air(), net.fair_to)
    if net.hub:
        inward, outward = (network.add_link(net.hub, 0, net.queue_ms) for _ in range(2))
    elif net.office_line:
        inward, outward = (network.add_link(net.office_line, OFFICES_APART_MS / 2, net.queue_ms) for _ in range(2))
        inside = range(1, net.away + 1)
    else:
        inside = ()

    def air_of(host):
        return [channels[host % net.channels]] if host in net.on_air() else []

    def between(sender, receiver):
        if net.office_line and sender in inside and receiver in inside:
            return []
        links = []
        if sender in inside:
            links.append(outward)
        if receiver in inside:
            links.append(inward)
        return links

    return lambda sender, receiver: air_of(sender) + between(sender, receiver) + air_of(receiver)


def bound_s(net, size_bytes):
    """Returns the time that so many bytes need through the narrowest cut, with headers but without round trips."""
    mbit = size_bytes * 8e-6 * WITH_HEADERS
    if net.want == "shares":
        return mbit * net.receivers / (net.receivers + 1) / net.down
    at_once = 1 if net.apart_s else net.receivers - net.mirrors
    limit = net.all_up_kb * 0.008 or float("inf")
    holder, up = min(net.holder_up_kb * 0.008 or net.holder, limit), min(net.up, limit)
    passed_on = net.receivers * up
    if net.wall:
        passed_on = min(passed_on, net.server or net.holder - holder) if net.has_tunnels else 0
    crossings = 2 if net.is_holder_inside else 1
    source = holder + net.mirrors * up
    air = net.air * net.channels * WITH_HEADERS / WITH_ACKS
    rates = [net.down, source, (source + passed_on) / at_once, net.office_line, net.hub / at_once,
             air / max(at_once - net.wired, 1) / crossings]
    return mbit / min(rate for rate in rates if rate)


class Download:
    """One run. The holder is cold: it has hashed its files, and compresses them on request."""

    def __init__(self, network, net, program, files):
        self.network, self.net, self.program, self.files = network, net, program, files
        self.hosts = network.hosts[:net.receivers + 1]
        self.server = network.hosts[-1] if net.server else network.hosts[0]
        self.homes = {host: network.new_home() for host in self.hosts}
        self.peers = {}

    def start(self, host, *words):
        options = ["--json", "-q", "--rs", self.server.ip, "--share", "rfcs"]
        if self.net.last_up_kb and host is self.hosts[-1]:
            options += ["--up", f"{self.net.last_up_kb:g}k"]
        if self.net.holder_up_kb and host.number == 0:
            options += ["--up", f"{self.net.holder_up_kb:g}k"]
        if self.net.all_up_kb:
            options += ["--up", f"{self.net.all_up_kb:g}k"]
        if self.net.says_wifi == "all" or (self.net.says_wifi and host.number in self.net.on_air()):
            options.append("--wifi")
        self.peers[host] = self.network.start(host, [self.program, *words, *options], self.homes[host])
        return self.peers[host]

    def start_peer(self, host, own_files):
        library = self.homes[host] / "rfcs"
        library.mkdir()
        for file in own_files:
            shutil.copy2(file, library)
        consent = ["--tunnel"] if self.net.has_tunnels else []
        peer = self.start(host, "peer", "--batch", "--search=no", "--precompress=no", *consent)
        if own_files:
            peer.tell(f"wait rfcs {len(own_files)} timeout {line.TIMEOUT_S}")
        peer.tell("register")
        peer.await_event("registered")

    def prepare(self, is_fresh):
        self.network.start(self.server, [self.program, "rs", "--json"]).await_event("listening")
        for host in self.hosts:
            if self.net.want == "shares":
                self.start_peer(host, self.files[host.number::len(self.hosts)])
            elif host.number <= self.net.mirrors:
                self.start_peer(host, self.files)
            elif not is_fresh:
                self.start_peer(host, [])
        time.sleep(IDLE_S)

    def ask(self, is_central):
        """Starts the downloads. Returns when each host has begun whose time counts."""
        wish = self.files[0].stem[len("rfc"):] if self.net.want == "one" else "all"
        began = {}
        for host in self.hosts if self.net.want == "shares" else self.hosts[1 + self.net.mirrors:]:
            if began:
                time.sleep(self.net.apart_s)
            began[host] = time.monotonic()
            if host not in self.peers:
                self.start(host, "get", wish)
            elif is_central:
                self.peers[host].tell(f"get {wish} from 1")  # the holder was the first to register
            else:
                self.peers[host].tell(f"get {wish}")
        if self.net.is_last_slow:
            del began[self.hosts[-1]]
        return began

    def measure(self, is_fresh=False, is_central=False):
        """Returns the Result. is_fresh: the receivers are new processes of `get`. is_central: all ask the holder."""
        self.prepare(is_fresh)
        self.network.take_traffic()
        began = self.ask(is_central)
        seconds = max(self.peers[host].await_event("complete") - at for host, at in began.items())
        traffic = self.network.take_traffic()
        for host, file in itertools.product(began, self.files):
            copy = self.homes[host] / "rfcs" / file.name
            if not copy.exists() or not filecmp.cmp(file, copy, shallow=False):
                raise self.peers[host].failure(f"{file.name} is missing or wrong")
        sent_bytes = sum(event["bytes"] for peer in self.peers.values() for event in peer.events("done")
                         if event["from"].startswith(f"{self.hosts[0].ip}:"))
        return Result(seconds, sent_bytes / sum(file.stat().st_size for file in self.files), traffic)


AIR = Net(down=FAST, up=FAST, holder=FAST, trip_ms=4, air=8)
THIN = replace(AIR, air=40, holder=4)
VM = replace(AIR, hides_air=True)
LIMITED = replace(AIR, air=FAST, all_up_kb=100)
LIMITED_TUNNEL = replace(LIMITED, air=0, wall="nat", has_tunnels=True)
CAPPED = Net(receivers=4, mirrors=3, down=20, up=2, holder=2, trip_ms=4, air=FAST)
LINE = Net(receivers=13, down=2, up=2, holder=40, trip_ms=40, office_line=0.8, away=7, apart_s=0.3)
MIRRORS = Net(receivers=2, mirrors=1, down=20, up=2, holder=2)
HOME = Net(down=5, up=0.5, holder=FAST, trip_ms=30)
NAT = Net(trip_ms=20, wall="nat")
TUNNEL = replace(NAT, has_tunnels=True)
OFFICES = Net(down=20, up=20, holder=20, office_line=4, away=3)
VPN = Net(down=FAST, up=FAST, holder=FAST, trip_ms=30, hub=8)
KINDS = {
    "switch": Net(),
    "switch-2": Net(receivers=2),
    "switch-20": Net(receivers=20, down=2, up=2, holder=2),
    "switch-far": Net(trip_ms=20),
    "switch-limited": Net(all_up_kb=440),
    "switch-3to1": Net(holder=12),
    "switch-strong": Net(holder=FAST),
    "switch-shares": Net(want="shares"),
    # The Wi-Fi table in docs/PERFORMANCE.md has these rows (select them with --rows):
    # - the channel is the bottleneck: air-cable with --fresh, air-cable-20, air-late, air-tunnel, air-generous,
    #   air-up-high and air-vm-tunnel;
    # - the holder is the bottleneck: air-thin, air-up, air-branch, air-limited, air-limited-1 and air-vm-cables;
    # - the other three: air-vm, air-vm-all and air-capped-1.
    # Its text also quotes switch-limited and crawl.
    "air-cable": AIR,
    "air-cable-20": replace(AIR, receivers=20, air=16),
    "air-all": replace(AIR, air=16, is_holder_inside=True),
    "air-isolated": replace(AIR, wall="isolated"),
    "air-tunnel": replace(AIR, wall="isolated", has_tunnels=True),
    "air-station": replace(AIR, fair_to="stations"),
    "air-flow": replace(AIR, fair_to="flows"),
    "air-2": replace(AIR, receivers=2, air=4),
    "air-30": replace(AIR, receivers=29, air=10),
    "air-late": replace(AIR, air=4, apart_s=3),
    "air-trickle": replace(AIR, apart_s=0.5),
    "air-far": replace(AIR, office_line=FAST, away=6),
    "air-mixed": replace(AIR, wired=3, air=4),
    "air-points": replace(AIR, receivers=12, channels=3, holder=20),
    "air-points-6": replace(AIR, receivers=12, channels=6, holder=10),
    "air-points-all": replace(AIR, receivers=12, channels=6, is_holder_inside=True),
    "air-vm": VM,
    "air-vm-stated": replace(VM, says_wifi="laptops"),
    "air-vm-all": replace(VM, says_wifi="all"),
    "air-vm-late": replace(VM, says_wifi="all", air=4, apart_s=3),
    "air-vm-cables": replace(CAPPED, hides_air=True, says_wifi="laptops", has_wired_mirrors=True),
    "air-vm-tunnel": replace(AIR, hides_air=True, wall="nat", has_tunnels=True),
    "air-thin": THIN,
    "air-thin-flow": replace(THIN, fair_to="flows"),
    "air-thin-20": replace(THIN, receivers=20),
    "air-half": replace(THIN, air=12),
    "air-mixed-thin": replace(THIN, wired=3),
    "air-late-thin": replace(THIN, apart_s=3),
    "air-up": replace(AIR, air=40, holder_up_kb=500),
    "air-up-high": replace(AIR, holder_up_kb=850),
    "air-up-tunnel": replace(AIR, air=40, holder_up_kb=500, wall="isolated", has_tunnels=True),
    "air-limited": LIMITED,
    "air-limited-1": replace(LIMITED, receivers=4, mirrors=3),
    "air-generous": replace(AIR, all_up_kb=3000),
    "air-ample": replace(AIR, all_up_kb=1500),
    "air-capped": Net(trip_ms=4, air=FAST),
    "air-capped-1": CAPPED,
    "air-one-laptop": Net(air=FAST, wired=5),
    "air-branch": replace(AIR, air=40, office_line=4, away=6),
    "home": HOME,
    "home-20": replace(HOME, receivers=20),
    "home-weak": replace(HOME, holder=4),
    "home-nat": replace(HOME, wall="nat"),
    "home-tunnel": replace(HOME, wall="nat", has_tunnels=True),
    "home-wifi": replace(HOME, has_own_wifi=True),
    "home-weak-wifi": replace(HOME, holder=4, has_own_wifi=True),
    "home-trickle": Net(receivers=13, down=10, up=1, holder=50, trip_ms=2, apart_s=0.3),
    "nat": NAT,
    "nat-20": replace(NAT, receivers=20, holder=16),
    "nat-apart": replace(NAT, server=4),
    "isolated": replace(NAT, wall="isolated"),
    "tunnel": TUNNEL,
    "tunnel-apart": replace(TUNNEL, server=4),
    "tunnel-thin": replace(TUNNEL, server=0.5, holder=16),
    "tunnel-wide": replace(TUNNEL, server=FAST),
    "tunnel-limited": LIMITED_TUNNEL,
    "tunnel-limited-1": replace(LIMITED_TUNNEL, receivers=4, mirrors=3),
    "offices": OFFICES,
    "offices-wide": Net(office_line=FAST, away=3),
    "branch": replace(OFFICES, away=6),
    "vpn": VPN,
    "vpn-client": replace(VPN, is_holder_inside=True),
    "slow": Net(is_last_slow=True),
    "stingy": Net(last_up_kb=20),
    "stingy-strong": Net(last_up_kb=20, holder=FAST),
    "one": Net(want="one"),
    "one-20": Net(want="one", receivers=20),
    "late": Net(apart_s=2),
    "late-home": replace(HOME, apart_s=2),
    "far-late": Net(receivers=2, down=30, up=3, holder=600, trip_ms=100, hub=30, apart_s=2),
    "crawl": Net(receivers=10, down=2, up=0.1, trip_ms=2, apart_s=0.3),
    "crawl-late": Net(receivers=11, down=2, up=0.2, trip_ms=2, apart_s=2),
    "line-thin": Net(receivers=10, down=5, up=5, holder=2.5, office_line=1, away=5, apart_s=0.3),
    "line-thinner": LINE,
    "line-thinnest": replace(LINE, office_line=0.4),
    "mirrors-2": MIRRORS,
    "mirrors-2-far": replace(MIRRORS, trip_ms=100),
    "mirrors-5-far": replace(MIRRORS, receivers=5, mirrors=4, trip_ms=100),
}
