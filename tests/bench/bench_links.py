#!/usr/bin/env python3
"""Follows links as a browser does, and counts those that land. Usage: bench_links.py [-v] P2PDI LIBRARY TRUTH WORK

It starts an RS and a peer with the RFCs that links.tsv and anchors.tsv name. -v prints each link that misses.
"""
import csv
import functools
import html
import json
import pathlib
import re
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@functools.lru_cache(maxsize=8)
def browse(url):
    """Returns the type and the body behind all redirects, or two empty strings."""
    for _ in range(60):
        try:
            with OPENER.open(urllib.request.Request(url, headers={"Accept": "text/html,*/*;q=0.8"})) as answer:
                return answer.headers.get_content_type(), answer.read().decode(errors="replace")
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503):
                break
            time.sleep(1)
    return "", ""


def number_in(path):
    found = re.search(r"(?:rfc|/)0*(\d+)", path.split("#")[0], re.I)
    return found[1] if found else ""


def link_lands(origin, link):
    """The name of a text must give that text. Any other path must give the RFC's page, with the anchor."""
    path, _, anchor = link.partition("#")
    kind, body = browse(origin + path)
    if kind == "text/plain":
        return path.endswith(".txt") and not anchor
    is_right = re.search(rf"<title>RFC {number_in(path)}\b", body) if number_in(path) else 'href="read/' in body
    return bool(is_right) and (not anchor or f'id="{html.escape(anchor)}"' in body)


def anchor_lands(origin, row):
    """The anchor must stand in the heading of its section."""
    body = browse(f"{origin}/read/{row['rfc']}")[1]
    number = re.escape(row["section"])
    heading = re.search(rf'<h(\d)[^>]* id="(?:section|appendix)-{number}".*?</h\1>', body, re.S)
    return heading is not None and f'id="{row["anchor"]}"' in heading[0]


def start(processes, command, last_event):
    """Returns the server's address once it has printed that event."""
    process = subprocess.Popen(command + ["--json", "--listen", "127.0.0.1:0"], stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    processes.append(process)
    events = {}
    while last_event not in events:
        event = json.loads(process.stdout.readline())
        events[event["event"]] = event
    return f"127.0.0.1:{events['listening']['port']}"


def report(name, items, lands):
    missed = [item for item in items if not lands(item)]
    print(f"{name}: {len(items) - len(missed)} of {len(items)} land ({1 - len(missed) / len(items):.1%})")
    for item in missed if "-v" in sys.argv else []:
        print("    misses", item)


def main():
    p2pdi, library, truth, work = [pathlib.Path(argument) for argument in sys.argv[1:] if argument != "-v"]
    links = (truth / "links.tsv").read_text().split()[1:]
    anchors = list(csv.DictReader((truth / "anchors.tsv").read_text().splitlines(), delimiter="\t"))
    share = work / "linked"
    share.mkdir()
    for rfc in {number_in(link) for link in links} | {row["rfc"] for row in anchors}:
        if (library / f"rfc{rfc}.txt").exists():
            shutil.copy(library / f"rfc{rfc}.txt", share)
    count = len(list(share.iterdir()))
    shutil.copy(library / "rfc-index.txt", share)
    processes = []
    try:
        rs = start(processes, [p2pdi, "rs", "--state", work / "links-rs"], "listening")
        peer = start(processes, [p2pdi, "peer", "--rs", rs, "--share", share, "--state", work / "links-peer",
                                 "--search=no", "--precompress=no", "--manual",
                                 "-c", f"wait rfcs {count} timeout 600; register; hold"], "registered")
        report("links.tsv at a peer", links, lambda link: link_lands(f"http://{peer}", link))
        report("links.tsv at the RS", links, lambda link: link_lands(f"http://{rs}", link))
        report("anchors.tsv", anchors, lambda row: anchor_lands(f"http://{peer}", row))
    finally:
        for process in reversed(processes):
            process.terminate()
            process.wait()


main()
