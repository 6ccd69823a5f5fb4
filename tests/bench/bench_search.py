#!/usr/bin/env python3
"""Measures `p2pdi search`: how often the wanted RFC and section come first, and what queries and the index cost.

    bench_search.py [-v] P2PDI LIBRARY TRUTH WORK

TRUTH has queries.tsv (kind, query, rfcs, section), and questions.tsv, changes.tsv, updated.tsv, registry.tsv and
names.tsv (kind, query, rfcs, sections, source, answer_pattern). The successors of an RFC count as right, and so do the
subsections of a section. WORK is an empty directory.
Times are processor times of whole commands. -v prints each query whose answer is not first.
If EARLIER names another p2pdi, it makes an index, too, and gets each query in turn.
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
CONTEXT = 300  # characters in which the answer to a question has to stand
# Queries of up to 256 bytes that make the most work: prefixes, common words, long phrases, words to correct.
HEAVY = ["co* th* re* in* pr* se* de* an* st* to* of* ma* pa* us* is* ad*", '"' + "0 " * 127 + '"',
         '"the" "of" "to" "a" "and" "is" "in" "be" "for" "that" "this" "1" "2" "0" "as" "with"',
         " ".join(f'"{"the of " * i}the"' for i in range(1, 8)), "0-0-0-0-0-0-0 " * 16, "the-co* of-th* a-re* to-in* ",
         " ".join(f"internationali{letter}" for letter in "bcdefghijklmnopq"),
         "protocols messages servers clients sections documents networks values addresses packets fields numbers"]

verbose = "-v" in sys.argv
p2pdi, library, truth, work = (os.path.abspath(a) for a in sys.argv[1:] if a != "-v")
os.environ.update(XDG_STATE_HOME=work + "/state", XDG_CONFIG_HOME=work, P2PDI_DISCOVER="no")
earlier = os.environ.get("EARLIER") and os.path.abspath(os.environ["EARLIER"])
texts = sorted(glob.glob(library + "/rfc[0-9]*.txt"))
Run = collections.namedtuple("Run", "out seconds")
Query = collections.namedtuple("Query", "words rfcs sections answer")


def run(*argv):
    child = subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=None if verbose else subprocess.DEVNULL, cwd=work)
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


def read_table(name):
    with open(f"{truth}/{name}", encoding="utf-8") as table:
        rows = [row.rstrip("\n").split("\t") + [""] * 3 for row in table][1:]
    return [Query(row[1], right_answers(map(int, row[2].split())), row[3].split(),
                  row[5] if row[0] == "question" else "") for row in rows]


def is_wanted(query, hit, section):
    place = f"{hit['rfc']}#{section['section']}."
    return any(place.startswith(wanted + ".") for wanted in query.sections)


def share(verdicts):
    return f"{100 * sum(verdicts) / len(verdicts):.0f}% of {len(verdicts)}"


def judge(name, options, rival=None):
    """Prints how good the answers to a table are, and returns the times. A rival takes turns with them."""
    ranks, times, first_sections, shown_sections, answers = [], [], [], [], []
    for number, query in enumerate(tables[name]):
        if rival:
            rival(number, query)
        done = run(p2pdi, "search", *options, "--", query.words)
        hits = events(done.out, "hit")
        rank = next((i + 1 for i, hit in enumerate(hits) if hit["rfc"] in query.rfcs), 0)
        ranks.append(rank)
        times.append(done.seconds)
        if query.sections:
            first_sections.append(any(is_wanted(query, hit, hit) for hit in hits[:1]))
            shown_sections.append(any(is_wanted(query, hit, s) for hit in hits[:3] for s in hit.get("sections", [hit])))
        if query.answer:
            answers.append(any(re.search(query.answer, hit["text"][:CONTEXT], re.I) for hit in hits[:1]))
        if verbose and (rank != 1 or (query.sections and not first_sections[-1])):
            print("     ", rank or "-", query.words, query.sections or sorted(query.rfcs),
                  [f"{hit['rfc']}#{hit['section']}" for hit in hits[:3]])
    print(f"  {name}: the RFC is first in {share([r == 1 for r in ranks])},",
          f"among five in {share([0 < r <= 5 for r in ranks])}")
    print(f"    the section is first in {share(first_sections)},",
          f"shown for the first three RFCs in {share(shown_sections)}")
    if answers:
        print(f"    the first {CONTEXT} characters of context answer {share(answers)} questions")
    return times


def judge_updates(options):
    """A question whose answer a later RFC has changed must lead to that RFC."""
    first, named = [], []
    for query in updated:
        hits = events(run(p2pdi, "search", *options, "--", query.words).out, "hit")[:1]
        first.append(any(hit["rfc"] in query.rfcs for hit in hits))
        named.append(first[-1] or any(u["rfc"] in query.rfcs for hit in hits for u in hit["updated_by"][:3]))
        if verbose and not named[-1]:
            print("     ", query.words, sorted(query.rfcs), [f"{hit['rfc']}#{hit['section']}" for hit in hits])
    print(f"  updated.tsv: the later RFC is first in {share(first)}, first or named by the first hit in {share(named)}")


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
    peak_kb, began = 0, time.monotonic()
    while (ended := os.wait4(child.pid, os.WNOHANG))[0] == 0:
        with open(f"/proc/{child.pid}/status") as status:
            peak_kb = max([peak_kb, *map(int, re.findall(r"VmHWM:\s*(\d+)", status.read()))])
        time.sleep(0.05)
    child.returncode = 0
    waited, seconds, plain = time.monotonic() - began, sum(ended[2][:2]), plain_index()
    size = sum(map(os.path.getsize, glob.glob(work + "/state/p2pdi/library-*/search.db*")))
    print(f"index of {len(texts)} texts: {100 * size / sum(map(os.path.getsize, texts)):.0f}% of their size,",
          f"{peak_kb / 1000:.0f} MB of memory, {seconds:.1f} s; that is {seconds / plain:.2f} times a plain FTS5",
          f"index ({plain:.1f} s); the user waits {waited:.1f} s")
    if earlier:
        began = time.monotonic()
        before = ask_earlier("protocol")
        print(f"  beside {earlier}: {seconds / before:.2f} times the processor time,",
              f"{waited / (time.monotonic() - began):.2f} times the wait")


def ask_earlier(words):
    return run(earlier, "search", *alone, "--state", work + "/earlier", "--", words).seconds


def one_library():
    print("one library")
    rg_times, earlier_times = [], []

    def rivals(number, query):
        if number % RG_EVERY == 0:
            rg_times.append(run("rg", "-i", "-c", "-F", "--no-ignore", "-g", "rfc[0-9]*.txt", "--",
                                query.words.strip('"'), library).seconds)
            run(p2pdi, "--version")  # or the next program alone would find the processor's caches emptied
        if earlier:
            earlier_times.append(ask_earlier(query.words))

    for name in tables:
        rg_times.clear()
        earlier_times.clear()
        times = judge(name, alone, rivals)
        rg = statistics.median(rg_times)
        median = statistics.median(times)
        print(f"    a query takes {1000 * median:.1f} ms (median), at worst {1000 * max(times):.0f} ms;",
              f"rg -i -c takes {rg / median:.1f} times as long ({1000 * rg:.0f} ms)")
        if earlier:
            print(f"    that median is {median / statistics.median(earlier_times):.2f} times that of {earlier}")
    judge_updates(alone)
    worst = max((run(p2pdi, "search", *alone, "-n", "100", "--", words[:256]).seconds, words) for words in HEAVY)
    print(f"  the worst of {len(HEAVY)} heavy queries takes {1000 * worst[0]:.0f} ms: {worst[1][:40]}...")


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
        print(f"an empty machine, five peers {what}")
        for name in tables:
            judge(name, ["--json", "-q", "--rs", rs])
        judge_updates(["--json", "-q", "--rs", rs])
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
    tables = {name: read_table(name)
              for name in ("queries.tsv", "questions.tsv", "changes.tsv", "registry.tsv", "names.tsv")}
    updated = read_table("updated.tsv")
    one_library()
    five_peers()
finally:
    stop()
