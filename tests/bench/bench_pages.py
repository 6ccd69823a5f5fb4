#!/usr/bin/env python3
"""Compares a peer's page of each RFC with the RFC's file. Usage: bench_pages.py [-v] PORT LIBRARY

It reads the files by itself, so that a fault of the program's reader shows. -v prints each fault.
"""
import collections
import html
import http.client
import pathlib
import re
import sys
import time
import urllib.parse

NEAR = 4  # so many lines with words on each side of a page break may be its header or footer
PAGE_NUMBER = re.compile(r"\[ ?page *[\w-]+ ?\]|\b(page|p\.)[ \[]*[\divx]+\b|^\s*[-\[ ]*[\divx-]+[-\] ]*$", re.I)
NO_LETTER = re.compile(r"[^A-Za-z0-9\n]+")


def fetch(port, rfc):
    """Each address has an allowance of pages, so the requests come from many."""
    while True:
        connection = http.client.HTTPConnection("127.0.0.1", port, source_address=(f"127.0.0.{rfc % 200 + 1}", 0))
        connection.request("GET", f"/read/{rfc}")
        answer = connection.getresponse()
        page = answer.read().decode()
        connection.close()
        if answer.status not in (429, 503):
            assert answer.status == 200, f"RFC {rfc}: {answer.status} {page}"
            return page
        time.sleep(1)


def is_furniture(lines, index, rfc):
    """Is that line a header or a footer? It stands at a page break, and names the page or the RFC, or repeats."""
    def shape(line):
        return " ".join(re.sub(r"\d+", "0", line).split())

    line = lines[index]
    around = lines[max(index - NEAR, 0):index + NEAR + 1]
    if index < len(lines) - NEAR and not any("\f" in other or PAGE_NUMBER.search(other) for other in around):
        return False
    return (PAGE_NUMBER.search(line) or re.search(rf"^RFC \d+  |(RFC|Comments)\W*0*{rfc}\b", line, re.I)
            or sum(shape(other) == shape(line) for other in lines) > 1)


def letters_of(markup):
    return NO_LETTER.sub("", html.unescape(re.sub(r"<[^>]*>", "", markup))).replace("\n", "")


def take_cells(columns, line):
    """Takes the cells of a line from the front of a table's columns. Returns whether they all stood there."""
    cells = [NO_LETTER.sub("", cell) for cell in line.split("|")[1:-1]]
    if len(cells) != len(columns) or not all(map(str.startswith, columns, cells)):
        return False
    columns[:] = [column[len(cell):] for column, cell in zip(columns, cells)]
    return True


def lost_lines(path, rfc, page):
    """The lines of the file whose letters and digits the page does not have, in their order."""
    text = re.sub(r"[^\n]\x08(?!_)", "", path.read_bytes().decode("latin-1"))  # printed over each other
    lines = [line for line in text.split("\n") if line.strip(" \t\r\0")]
    article = page[page.index("</dl>"):page.index("</article>")]
    article = re.sub(r'<details id="erratum.*?</details>|<p class="finding.*?</p>|<summary>.*?</summary>', "",
                     article, flags=re.S)
    letters, tables = "", {}  # a table is a "|" among the letters; its columns are kept by that place
    for index, part in enumerate(re.split(r"</?table>", article)):
        if index % 2:
            rows = [re.findall(r"<t[hd]>(.*?)</t[hd]>", row, re.S) for row in part.split("<tr>")[1:]]
            tables[len(letters)] = [letters_of("".join(column)) for column in zip(*rows)]
        letters += "|" if index % 2 else letters_of(part)
    lost, at = [], 0
    for index, wanted in enumerate(NO_LETTER.sub("", "\n".join(lines)).split("\n")):
        if at in tables and take_cells(tables[at], lines[index]):
            at += not any(tables[at])
            continue
        found = letters.find(wanted, at, at + len(wanted))
        if found < 0 and not is_furniture(lines, index, rfc):
            found = letters.find(wanted, max(at - 200, 0), at + 2000)  # a header may have passed for the text
            if found < 0:
                lost.append(lines[index])
        at = found + len(wanted) if found >= 0 else at
    return lost


def main():
    verbose = "-v" in sys.argv
    port, library = [argument for argument in sys.argv[1:] if argument != "-v"]
    files = {int(path.stem[3:]): path for path in pathlib.Path(library).glob("rfc[0-9]*.txt")}
    anchors, far, count = {}, collections.Counter(), collections.Counter()
    for rfc, path in sorted(files.items()):
        page = fetch(int(port), rfc)
        ids = [html.unescape(name) for name in re.findall(r'<[^>]* id="([^"]*)"', page)]
        anchors[rfc] = set(ids)
        links = [(other, urllib.parse.unquote(name)) for other, name in re.findall(r'href="(\d*)#([^"]*)"', page)]
        far.update((int(other), name) for other, name in links if other)
        faults = {"lost": lost_lines(path, rfc, page),
                  "dead": [name for other, name in links if not other and name not in anchors[rfc]],
                  "twice": [name for name, times in collections.Counter(ids).items() if times > 1]}
        count["tables"] += page.count("<table>")
        count["near"] += sum(not other for other, _ in links)
        for kind, found in faults.items():
            count[kind] += len(found)
            count[kind + " in"] += bool(found)
            if verbose and found:
                print(f"RFC {rfc}: {len(found)} {kind}: {found[:3]}", flush=True)
    landing = sum(times for (rfc, name), times in far.items() if name in anchors.get(rfc, ()))
    leaving = sum(far.values())
    print(f"pages                             {len(files)}\n"
          f"tables in them                    {count['tables']}\n"
          f"lines of the texts that they lack {count['lost']}, in {count['lost in']} pages\n"
          f"links within a page               {count['near']}, {count['dead']} without their anchor\n"
          f"anchors that stand twice          {count['twice']}\n"
          f"links into another RFC's section  {leaving}, {100 * landing / max(leaving, 1):.1f}% find it")


main()
