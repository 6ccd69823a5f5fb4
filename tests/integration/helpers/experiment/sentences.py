"""Checks each sentence of a report from one computer against report.json: sentences.py OUT.

The report must have exactly the sentences that the figures call for, so an unknown sentence is an error, too.
"""
import html
import json
import re
import sys
from collections import Counter
from pathlib import Path

from recorded import BEST, CENTRAL, DISTRIBUTED, NAMES, SWARM, TASKS, WITH_SHARES, WORST, total
from rounding import digits, scaled

OUT = Path(sys.argv[1])
REPORT = json.loads((OUT / "report.json").read_text())
PAGE, TEXT = (OUT / "report.html").read_text(), (OUT / "report.txt").read_text()
RUNS = {run["task"]: run for run in REPORT["runs"]}
PEERS, FILES, UP = REPORT["peers"], REPORT["files"], REPORT["up_bytes_per_s"]
REPEATS = len(REPORT["runs"][0]["repeats_us"])
DOCUMENTS = FILES // (PEERS - 1) * PEERS
# How the sentences begin that define a term or an arrangement, and hold for every run.
DEFINITIONS = (
    "A peer is a program", "Is it faster for them", "P0 has all files.", "The others download from it",
    "The files are split", "In each round,", "The other peers share", "Time: seconds", "Bound: the", "Ratio: Time",
    "Range: the", "Moved: total", "A round cannot finish", "The minimum time for a round", "The bound is the sum",
    "MB: the amount", "Bounds are given", "All numbers are rounded", "Sum: total", "A peer's Sum adds up",
    "It leaves out the pauses", "A shorter Time can", "Sum of all peers: the", "The registration server keeps",
    "It listed these peers:", "ID: the public", "Active: 1 means", "TTL: seconds", "The server never lists",
    "Each peer keeps an RFC index", "Host, Port: the", "The extra peer sent these", "Its cookie is shown",
    "A body is shown", "Each downloads from all")


def files_of(run):
    return [f for peer in run["peers"] for f in peer["files"]]


def links():
    if not UP:
        return "no link is rate-limited"
    number, unit = re.search(r"each peer sends at most (\S+) (\w+)/s", PAGE).groups()
    assert float(number) * {"B": 1, "kB": 1e3, "MB": 1e6}[unit] == UP
    return f"each peer sends at most {number} {unit}/s"


def question():
    assert all(len(peer["files"]) == FILES for run in RUNS.values() for peer in run["peers"])
    yield f"There are {PEERS} peers, and each downloading peer needs {FILES} document{'s' if FILES > 1 else ''}."
    yield f"In this experiment, {links()}."


def answer():
    others = [run for task, run in RUNS.items() if task != CENTRAL]
    if CENTRAL not in RUNS or not others:
        yield "Answering this question requires results for the centralised case and at least one other arrangement."
        return
    central, wins, losses = RUNS[CENTRAL], 0, 0
    for run in others:
        name, us, central_us = NAMES[run["task"]], run["slowest_us"], central["slowest_us"]
        times = f"the centralised case: it took {digits(us)} s compared with {digits(central_us)} s"
        if 100 * max(us, central_us) <= 105 * min(us, central_us):
            yield f"{name} was about the same as {times}."
        elif max(run["repeats_us"]) < min(central["repeats_us"]):
            wins += 1
            yield f"{name} was faster than {times}, so it was {digits(central_us, us)} times as fast."
        elif max(central["repeats_us"]) < min(run["repeats_us"]):
            losses += 1
            yield f"{name} was slower than {times}, or {digits(us, central_us)} times as long."
        else:
            yield f"{name} was about the same as {times}, but the ranges of the repeated runs overlap."
    if wins:
        yield f"Answer: peer-to-peer was faster{', but not in every arrangement' if wins < len(others) else ''}."
    elif losses == len(others):
        yield "Answer: a single server was faster."
    elif not losses:
        yield "Answer: the two approaches were about the same."
    else:
        yield "Answer: neither approach was clearly faster."
    if not UP:
        yield ("No link was rate-limited, so this single-machine experiment measures processor speed, disk speed and "
               "waiting time rather than the network.")
    elif any(run["slowest_us"] > 2 * run["bound_us"] for run in RUNS.values()):
        yield ("At least one run took more than twice its theoretical minimum, so it measures processor speed, disk "
               "speed and waiting time more than the network.")
    if REPEATS == 1:
        yield "Each arrangement was run only once, so a small difference may be due to chance."


def senders(run):
    sent = [total([f for f in files_of(run) if f["from"] == f"P{i}"], "wire_bytes") for i in range(PEERS)]
    moved = scaled(run["wire_bytes"])
    assert sum(sent) == run["wire_bytes"] and run["files"] == FILES * len(run["peers"])
    if run["task"] == CENTRAL:
        assert not any(sent[1:])
        return f"In the centralised case, P0 sent all {moved}, and no other peer sent anything."
    most = f"the busiest, P{sent.index(max(sent))}, sent {scaled(max(sent))} out of a total of {moved}."
    if run["task"] == DISTRIBUTED:
        assert len({(f["rfc"], f["from"]) for f in files_of(run)}) == DOCUMENTS, "a document had two senders"
        return f"In the distributed case, each peer sent its own documents to all others at once; {most}"
    if run["task"] == BEST:
        assert all(sent)
        return f"In the best case, all peers uploaded concurrently; {most}"
    if run["task"] == WORST:
        for peer in run["peers"]:
            turns = [int(f["from"][1:]) for f in peer["files"]]
            assert turns == sorted(turns), peer
        return ("In the worst case, only one peer uploaded at a time, like a single server; the peers sent "
                f"{moved} in total.")
    if not any(sent[1:]):
        return f"In the swarm, every document came from P0, {moved} in total."
    return (f"In the swarm, P0 sent about {scaled(sent[0])} out of a total of {moved}, and the other peers sent the "
            "rest.")


def bound(run):
    us, least = run["slowest_us"], run["bound_us"]
    assert (least > 0) == (UP > 0)
    if not least:
        return
    start = f"The run took {digits(us)} s, against a theoretical minimum of {digits(least)} s"
    if 10 * us < 9 * least:
        yield f"{start}."
    elif 2 * us <= 3 * least:
        yield f"{start}, so the links were the bottleneck."
    else:
        yield (f"{start}, so much of the time was lost to latency, processing, disk access or contention for shared "
               "links.")
    if us < least:
        # Each round allows one burst, of 20 ms or 3,000 bytes, from each sender.
        assert least - us <= PEERS * max(20000, 3000 * 10**6 // UP), (us, least)
        yield "A run can beat this minimum because the rate limit lets a peer send a short burst after each pause."
    if run["task"] == SWARM:
        yield "In the swarm, P0 has to send each document only once."


def legends():
    yield "The time of each document is in files.csv, which --out saves."
    if any(task in RUNS for task in WITH_SHARES):
        yield "In a distributed case, this includes the downloads of P0."
    for task, run in RUNS.items():
        assert (run["peers"][0]["peer"] == "P0") == (task in WITH_SHARES)
        if REPEATS > 1:
            assert run["slowest_us"] == sorted(run["repeats_us"])[(REPEATS - 1) // 2]
            yield f"These results are from the median of {REPEATS} runs."
        if task != CENTRAL and PEERS <= 8:
            yield f"Columns P0 to P{PEERS - 1} break down the Sum by sending peer."
        elif task != CENTRAL:
            yield "The times for each sending peer are in matrix.csv, which --out saves."
        if task in WITH_SHARES:
            share = FILES // (PEERS - 1)
            yield f"Each peer downloads {share} document{'s' if share > 1 else ''} from each of the others."


def rows_of(first_headings):
    table = next(t for t in PAGE.split("<table>") if re.sub("<[^>]*>", "", t).strip().startswith(first_headings))
    rows = table.split("</table>")[0].split("<tr>")[2:]
    return [[html.unescape(cell) for cell in re.findall("<td.*?>(.*?)</td>", row)] for row in rows]


def recording():
    first = RUNS[min(RUNS, key=TASKS.index)]
    yield (f"After the timed part of the first run ({first['title']}), an extra peer joined the others to record the "
           "indexes and the messages below.")
    yield "It counts in no figure of this report."
    if UP:
        yield "P0's upload limit was lifted for the recording."
    peers, index = rows_of("PeerHostID"), rows_of("RFCTitle")
    assert [(row[0], row[3], row[6]) for row in peers] == [(f"P{i}", "1", "1") for i in range(PEERS)], peers
    assert sorted(int(row[2]) for row in peers) == list(range(1, PEERS + 1)), peers
    sizes = {f["rfc"]: f["bytes"] for f in files_of(first)}
    for rfc, _, host, port, _, size in index:
        assert [host, port] in ([row[1], row[5]] for row in peers) and sizes.get(int(rfc), int(size)) == int(size)
    # In a distributed case, P0 also knows of other peers' copies.
    entries = int(re.search(r"index had (\d+) entries", PAGE)[1])
    assert DOCUMENTS <= entries <= DOCUMENTS * (PEERS if first["task"] in WITH_SHARES else 1), entries
    assert len(index) == min(entries, 10)
    yield f"P0's index had {entries} entries{', beginning with these' if entries > 10 else ''}:"


def check_messages():
    messages = [html.unescape(text) for text in re.findall("<pre[^>]*>(.*?)</pre>", PAGE, re.S)]
    exchanges = [("REGISTER ", "Cookie: ****\nPeer: "), ("PQUERY ", f"Active-Peers: {PEERS}\n"),
                 ("KEEP-ALIVE ", "Nonce: "), ("GET RFC-Index ", "\n\nRFC\tTitle\t"), ("GET RFC ", "SHA-256: "),
                 ("LEAVE ", "OK\nContent-Length: 0\n")]
    assert len(messages) == 2 * len(exchanges)
    for (start, part), request, response in zip(exchanges, messages[::2], messages[1::2]):
        assert request.startswith(start) and response.startswith("P2P-DI/1.0 200 OK\n") and part in response, response
        assert response.count("\n") < 20
    for message in messages:
        assert "".join(f"    {line}\n" if line else "\n" for line in message.splitlines()) in TEXT, message
    assert set(re.findall(r"Cookie:\s*(\S*)", PAGE + TEXT)) == {"****"}


def check_plot(task):
    plot = (OUT / f"{task}.svg").read_text()
    want = ["Time each peer took to receive a given number of documents. A curve ends when all of them are saved.",
            f"{PEERS} peers; {links()}; {REPORT['documents']}"]
    if task == BEST and PEERS > 2:
        want.append("A peer that finishes a round early waits for the others, which adds a step to its curve.")
    if task == WORST:
        want.append("A peer receives nothing in the round in which it serves, so its curve jumps. "
                    f"P{PEERS - 1} serves last, after its curve has ended.")
    assert [html.unescape(text) for text in re.findall('class="sub">(.*?)<', plot)] == want, plot
    heights = {kind: [float(y) for points in re.findall(f'class="{kind}.*?points="(.*?)"', plot)
                      for y in re.findall(r",(\S+)", points)] for kind in ("curve", "ref")}
    ground, top = max(heights["curve"]), min(heights["curve"] + heights["ref"])
    assert ground - min(heights["curve"]) >= 0.66 * (ground - top), "the curves fill too little of the plot"


def main():
    paragraphs = [html.unescape(text) for text in re.findall("<p(?: [^>]*)?>(.*?)</p>", PAGE)]
    for paragraph in paragraphs:
        assert paragraph in " ".join(TEXT.split()), f"report.txt does not say: {paragraph}"
    got = Counter(s for p in paragraphs for s in re.split(r"(?<=[.?]) (?=[A-Z])", p) if not s.startswith(DEFINITIONS))
    want = Counter([*question(), *answer(), *legends(), *recording()])
    for task, run in RUNS.items():
        want.update([senders(run), *bound(run)])
        check_plot(task)
    assert got == want, f"\nnot called for: {list(got - want)}\nmissing: {list(want - got)}"
    check_messages()


main()
