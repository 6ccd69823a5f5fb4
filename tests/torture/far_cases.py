#!/usr/bin/env python3
"""far_cases.py: teams in which the answer depends on a machine that is $FAR_MS away, each with and without a key."""
import collections
import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import far_network
import team_model as model
import teams
from team_model import CUT, RIGHT, ROUTERS
from teams import FAR_MS as FAR, require

A, B = model.FIRST, model.FIRST + 1
TUNNEL_MS = 300  # from an end of a tunnel to the server
AT_ONCE = 12  # this process delays the packets of all teams, so more teams lengthen the round trips


def machine(library, servers=(0,), has_list=False, trusts=False, **more):
    return model.Machine(library, has_list, False, trusts, list(servers), **more)


def begin(lab, servers, holders, library=None, trusts=False, asker_ms=0):
    """servers: their round trips. holders: pairs of a round trip and a machine. Returns what runs a command."""
    team = lab.team
    team.rfcs, team.listed, team.is_signed, team.has_index = [A, B], {A, B}, trusts, False
    team.servers, team.holders = range(len(servers)), [holder for _, holder in holders]
    lab.trips = iter([*servers, *(ms for ms, _ in holders), asker_ms])
    lab.begin()
    new = machine(library or {}, team.servers, trusts=trusts)
    lab.fill("new", new)
    lab.newcomer = lab.add_host("new")
    return lambda *words: lab.run(*words, *(lab.servers(new) if words[0] == "peers" else lab.options("new", new)))


def two_offices(lab, library=None, trusts=False):
    far = machine({A: RIGHT, B: RIGHT}, [1], has_list=trusts)
    return begin(lab, [0, FAR], [(0, machine({A: CUT})), (FAR, far)], library, trusts)


def says_in_the_end(run, words, *command):
    """A holder that has just started may still be indexing."""
    def says():
        done = run(*command)
        return words in (done.stdout + done.stderr).replace(", section ", "#")

    require(teams.wait_for(says), f"it does not say {words}")


def second_server_is_heard(lab):
    run = two_offices(lab, {A: CUT})
    require("Giraffe" in run("ls").stdout, "ls lacks the far RFC")
    require(run("verify").returncode == 5, "the cut copy passes")


def search_beside_a_small_library(lab):
    says_in_the_end(two_offices(lab, {A: RIGHT}), "Giraffe", "search", "giraffe")


def get_all_asks_both_servers(lab):
    require(two_offices(lab)("get", "all").returncode == 0 and lab.library("new") == {A: RIGHT, B: RIGHT}, "lacking")


def get_replaces_a_cut_copy_and_leaves(lab):
    run = two_offices(lab)
    require(run("get", str(A)).returncode == 0 and lab.library("new")[A] == RIGHT, "the cut copy stays")
    require(lab.newcomer.ip not in run("peers").stdout, "it stays listed")


def last_list_needs_no_new_connection(lab):
    run = begin(lab, [FAR], [(FAR, machine({A: RIGHT, B: RIGHT}))])
    route, sent = lab.network.route, collections.defaultdict(bytes)

    def record(sender, packet):
        sent[far_network.end_of(packet, far_network.SOURCE)] += packet
        return route(sender, packet)

    lab.network.route = record
    require(run("get", "all").returncode == 0, "lacking")
    is_reused = any(re.search(b"REGISTER .*PQUERY ", stream, re.DOTALL) for stream in list(sent.values()))
    require(is_reused or lab.team.has_key, "each PQUERY has a connection of its own")  # TLS hides the methods


def far_list_is_found(lab):
    require(two_offices(lab, trusts=True)("get", str(B)).returncode == 0, "it fails")


def far_list_judges_the_copy_that_is_read(lab):
    require(f"End of {A}" in two_offices(lab, {A: CUT}, trusts=True)("read", str(A)).stdout, "it is cut off")


def far_holders_vote(lab):
    lab.files["holder0"] = {f"rfc{A}.txt": model.content(A, RIGHT).replace(b"ends here", b"goes on")}
    run = begin(lab, [0], [(ms, machine({A: RIGHT})) for ms in (0, FAR, FAR)])
    require(run("get", str(A)).returncode == 0 and lab.library("new")[A] == RIGHT, "the rare edition wins")
    require("10.9.0.4" in run("ls", str(A), "--json").stdout, "ls lacks a holder")


def last_of_many_updates_is_named(lab):
    later = range(8701, 8721)
    entry = "{} A Text. A. Author. May 2019. (Format: TXT)\n     ({})\n     (Status: INFORMATIONAL)\n\n"
    index = "(CREATED ON: 01/02/2020.)\n\n" + entry.format(A, "Updated by " + ", ".join(f"RFC{n}" for n in later))
    files = {f"rfc{n}.txt": model.content(B, RIGHT).replace(b"%d" % B, b"%d" % n) for n in later}
    files["rfc8720.txt"] += b"\n2.  Update to RFC %d\n\n   This document replaces Section 1 of RFC %d.\n" % (A, A)
    files["rfc-index.txt"] = (index + "".join(entry.format(n, f"Updates RFC{A}") for n in later)).encode()
    lab.files["holder0"] = files
    says_in_the_end(begin(lab, [0], [(FAR, machine({A: RIGHT}))], {A: RIGHT}), "8720#2", "read", f"{A}#1")


def remembered_peers_do_not_replace_a_far_server(lab):
    run = begin(lab, [FAR], [(0, machine({A: RIGHT}))])
    for _ in range(2):
        require("is not responding" not in run("read", str(A)).stderr, "the server counts as gone")


def willing_holder(lab, asker_ms, router, library=None):
    holder = machine({A: RIGHT, B: RIGHT}, router=router, tunnel=None if lab.team.has_key else "--tunnel")
    return begin(lab, [0], [(TUNNEL_MS, holder)], library, asker_ms=asker_ms)


def gets(lab, asker_ms, router):
    run = willing_holder(lab, asker_ms, router)
    for wish, library in ((str(A), {A: RIGHT, B: None}), ("all", {A: RIGHT, B: RIGHT})):
        done = run("get", wish, "--json")
        require(done.returncode == 0 and lab.library("new") == library, "lacking")
        ways = [e["tunnel"] for e in map(json.loads, done.stdout.splitlines()) if e["event"] == "done"]
        require(ways == [bool(router)], f"tunnel is {ways}")
    metrics = subprocess.check_output([*lab.network.hosts[0].enter, "curl", "-sS",
                                       f"http://127.0.0.1:{lab.addresses[0].split(':')[1]}/metrics"], text=True)
    count = int(re.search(r"\np2pdi_tunnels_total\S* (\d+)", metrics)[1])
    require(bool(count) == bool(router), f"the server counts {count} tunnels")


def lookup(lab, asker_ms, command):
    run, words = willing_holder(lab, asker_ms, ROUTERS[0], {A: CUT}), command.split()
    if command == "verify":
        require(run(*words).returncode == 5, "the cut copy passes")
    elif words[0] in ("search", "info"):
        says_in_the_end(run, "Giraffe", *words)
    else:
        require("Giraffe" in run(*words).stdout, "it lacks the far RFC")


def whole_copy_behind_nat_wins(lab, wish, trusts=False):
    walled = machine({A: RIGHT, B: RIGHT}, has_list=trusts, router=ROUTERS[0], tunnel="--tunnel")
    run = begin(lab, [0], [(FAR, walled), (0, machine({A: CUT, B: RIGHT}))], trusts=trusts)
    run("ls")  # meanwhile it tells the server that it holds no other number
    require(run("get", wish).returncode == 0 and lab.library("new")[A] == RIGHT, "the cut copy stays")


CASES = (second_server_is_heard, search_beside_a_small_library, get_all_asks_both_servers, far_list_is_found,
         get_replaces_a_cut_copy_and_leaves, far_holders_vote, last_of_many_updates_is_named,
         last_list_needs_no_new_connection,
         remembered_peers_do_not_replace_a_far_server, far_list_judges_the_copy_that_is_read,
         *(partial(whole_copy_behind_nat_wins, wish=wish) for wish in (str(A), "all")),
         partial(whole_copy_behind_nat_wins, wish="all", trusts=True),
         *(partial(gets, asker_ms=ms, router=router) for ms in (0, TUNNEL_MS) for router in (None, ROUTERS[0])),
         *(partial(lookup, asker_ms=ms, command=command) for ms in (0, TUNNEL_MS)
           for command in ("ls", f"info {B}", "search giraffe", f"read {B}", "verify")))


def try_case(number, signer):
    case, lab = CASES[number // 2], teams.Lab(number, signer)
    lab.team.has_key = number % 2 == 1
    try:
        case(lab)
        return True
    except (teams.Wrong, subprocess.TimeoutExpired) as wrong:
        print("\n".join([*lab.story, f"WRONG in {case}: {wrong}"]), file=sys.stderr)
        return False
    finally:
        lab.close()


def main():
    signer = teams.make_signer()
    with ThreadPoolExecutor(AT_ONCE) as pool:
        return 0 if all(list(pool.map(lambda n: try_case(n, signer), range(2 * len(CASES))))) else 1


if __name__ == "__main__":
    sys.exit(main())
