#!/usr/bin/env python3
"""Measures `p2pdi search`: how often the wanted RFC comes first, and what queries and the index cost.

    bench_search.py [-v] P2PDI LIBRARY TRUTH WORK

TRUTH has queries.tsv (kind, query, rfcs, section). The successors of an answer count as right. WORK is an empty
directory. All times are processor times of whole commands. -v prints each query whose answer is not first.
"""
import collections
import glob
import json
import os
import re
import shutil
import sqlite3
import statistics
import subprocess
import sys
import time

PEERS = 5
RG_EVERY = 10  # ripgrep gets each tenth query

verbose = "-v" in sys.argv
p2pdi, library, truth, work = (os.path.abspath(a) for a in sys.argv[1:] if a != "-v")
os.environ.update(XDG_STATE_HOME=work + "/state", XDG_CONFIG_HOME=work, P2PDI_DISCOVER="no")
texts = sorted(glob.glob(library + "/rfc[0-9]*.txt"))
Run = collections.namedtuple("Run", "out seconds")


def run(*argv):
    child = subprocess.Popen(argv, stdout=subprocess.PIPE, cwd=work)
    out = child.stdout.read()
    usage = os.wait4(child.pid, 0)[2]
    child.returncode = 0
    return Run(out, usage.ru_utime + usage.ru_stime)


def events(out, name):
    return [e for e in map(json.loads, out.splitlines()) if e["event"] == name]


def start(*argv):
    """Starts a peer, or a server, whose address it returns."""
    child = subprocess.Popen([p2pdi, *argv, "--json", "-q", "--listen", "127.0.0.1:0"], stdout=subprocess.PIPE)
    running.append(child)
    wanted = "listening" if argv[0] == "rs" else "registered"
    event = next(e for e in map(json.loads, child.stdout) if e["event"] == wanted)
    return f"127.0.0.1:{event.get('port')}"


def right_answers(rfcs):
    right, new = set(), set(rfcs)
    while new:
        right |= new
        told = events(run(p2pdi, "info", *map(str, new), *alone).out, "info")
        new = {n for e in told for n in e["obsoleted_by"]} - right
    return right


def judge(what, options):
    """Prints how good the answers are, and returns the times."""
    ranks, times, sections = [], [], []
    for query, right, section in queries:
        done = run(p2pdi, "search", *options, "--", query)
        hits = events(done.out, "hit")
        rank = next((i + 1 for i, hit in enumerate(hits) if hit["rfc"] in right), 0)
        ranks.append(rank)
        times.append(done.seconds)
        for hit in hits:
            if section.startswith(f"{hit['rfc']}#"):
                sections.append(f"{hit['rfc']}#{hit['section']}" in section.split())
        if verbose and rank != 1:
            print("   ", rank or "-", query, sorted(right), [hit["rfc"] for hit in hits[:3]])
    first, five = (100 * sum(0 < r <= most for r in ranks) / len(ranks) for most in (1, 5))
    print(f"{what:52} first {first:.0f}%, among five {five:.0f}% of {len(ranks)};",
          f"the named section in {sum(sections)} of {len(sections)}")
    return times


def plain_index():
    began = time.process_time()
    db = sqlite3.connect(work + "/plain.db")
    db.execute("CREATE VIRTUAL TABLE t USING fts5 (body, content = '')")
    for path in texts:
        with open(path, "rb") as f:
            db.execute("INSERT INTO t VALUES (CAST(? AS TEXT))", (f.read(),))
    db.commit()
    db.close()
    os.remove(work + "/plain.db")
    return time.process_time() - began


def build_index():
    """The peak of memory is read while it runs: the system's own figure would include Python's."""
    child = subprocess.Popen([p2pdi, "search", "protocol", *alone], stdout=subprocess.DEVNULL)
    peak_kb = 0
    while (ended := os.wait4(child.pid, os.WNOHANG))[0] == 0:
        with open(f"/proc/{child.pid}/status") as status:
            peak_kb = max([peak_kb, *map(int, re.findall(r"VmHWM:\s*(\d+)", status.read()))])
        time.sleep(0.05)
    child.returncode = 0
    seconds, plain = sum(ended[2][:2]), plain_index()
    size = sum(map(os.path.getsize, glob.glob(work + "/state/p2pdi/library-*/search.db*")))
    print(f"index of {len(texts)} texts: {100 * size / sum(map(os.path.getsize, texts)):.0f}% of their size,",
          f"{peak_kb / 1000:.0f} MB of memory, {seconds:.1f} s; that is {seconds / plain:.2f} times a plain FTS5",
          f"index ({plain:.1f} s)")


def one_library():
    times = judge("one library", alone)
    words = [query.strip('"') for query, _, _ in queries[::RG_EVERY]]
    rg = statistics.median(run("rg", "-i", "-c", "-F", "--no-ignore", "-g", "rfc[0-9]*.txt", "--", w, library).seconds
                           for w in words)
    median = statistics.median(times)
    print(f"a query with sections: median {1000 * median:.1f} ms, worst {1000 * max(times):.0f} ms;",
          f"rg -i -c takes {rg / median:.0f} times as long ({1000 * rg:.0f} ms)")


def five_peers():
    shares = [f"{work}/share{i}" for i in range(PEERS)]
    for i, share in enumerate(shares):
        os.mkdir(share)
        for path in texts[i::PEERS]:
            shutil.copy(path, share)
    for what in "without rfc-index.txt", "with rfc-index.txt":
        rs = start("rs", "--state", f"{work}/rs {what}")
        for share in shares:
            if what.startswith("with "):
                shutil.copy(library + "/rfc-index.txt", share)
            run(p2pdi, "search", "protocol", *alone, "--share", share, "--state", share + ".state")
            start("peer", "--rs", rs, "--share", share, "--state", share + ".state")
        while b"indexing" in subprocess.run([p2pdi, "search", "protocol", "--rs", rs], cwd=work,
                                            capture_output=True).stderr:
            pass
        judge(f"an empty machine, five peers {what}", ["--json", "-q", "--rs", rs])
        stop()


def stop():
    while running:
        running[-1].terminate()
        running.pop().communicate()


running = []
try:
    # A server without peers, so that nobody else is asked.
    alone = ["--json", "-q", "--share", library, "--rs", start("rs", "--state", work + "/rs")]
    build_index()
    with open(truth + "/queries.tsv", encoding="utf-8") as table:
        rows = [row.rstrip("\n").split("\t") + [""] for row in table][1:]
    queries = [(row[1], right_answers(map(int, row[2].split())), row[3]) for row in rows]
    one_library()
    five_peers()
finally:
    stop()
