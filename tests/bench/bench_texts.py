#!/usr/bin/env python3
"""Measures how well the texts of real RFCs are read: sections, references, links, errata and requirements.

    bench_texts.py [-v] TOOL LIBRARY TRUTH

TOOL is the built tool_texts. LIBRARY has rfcN.txt and errata.json. TRUTH has sections.tsv (rfc, section, title,
first words, line, source), references.tsv (rfc, normative, informative) and requirements.tsv (rfc, section, key words).
-v prints each fault. Exits with 77 if one of them is missing.
"""
import collections
import os
import re
import resource
import subprocess
import sys

FIRST_OF_1990 = 1140

verbose = "-v" in sys.argv
tool, library, truth = (a for a in sys.argv[1:] if a != "-v")


def found(what, args):
    out = subprocess.run([tool, what, library, *map(str, args)], check=True, stdout=subprocess.PIPE).stdout
    return [row.split("\t") for row in out.decode().split("\n") if row]


def known(name):
    with open(os.path.join(truth, name), encoding="utf-8") as f:
        return [row.rstrip("\n").split("\t") for row in f if not row.startswith("#")]


def report(what, cases, is_counted, show=False):
    """Prints the share of the cases that count. With -v also the cases for which is_counted gives `show`."""
    count = sum(1 for c in cases if is_counted(c))
    print(f"{what:52} {100 * count / max(len(cases), 1):6.2f}%  {count} of {len(cases)}")
    for c in cases if verbose else []:
        if bool(is_counted(c)) == show:
            print("   ", *c)


def plain(number):
    return re.sub(r"\.0$", "", number)


def sections():
    wanted = [(r[0], plain(r[1]), r[4], r[5], r[2]) for r in known("sections.tsv")]
    ours = [(r[0], plain(r[1]), r[2], r[3], r[4]) for r in found("sections", {w[0] for w in wanted}) if r[1]]
    numbers = {o[:2] for o in ours}
    reached = {o[:3] for o in ours if o[3] == "1"}
    in_xml = {w[:2] for w in wanted if w[3] == "xml"}
    with_xml = {w[0] for w in in_xml}
    report("sections found", wanted, lambda w: w[:2] in numbers)
    report("sections found, before 1990", [w for w in wanted if int(w[0]) < FIRST_OF_1990], lambda w: w[:2] in numbers)
    report("the number of a section leads to its line", wanted, lambda w: w[:3] in reached)
    report("sections invented, in RFCs with XML", [o for o in ours if o[0] in with_xml],
           lambda o: o[:2] not in in_xml, show=True)


def references():
    wanted = [(r[0], *({int(n) for n in c.split(",") if n} for c in r[1:3])) for r in known("references.tsv")]
    ours = collections.defaultdict(set)
    for rfc, cited, kind, _ in found("references", [w[0] for w in wanted]):
        ours[rfc, kind] |= {int(cited)} - {0}
    report("lists of references that are exactly right",
           [(rfc, normative ^ ours[rfc, "n"], informative ^ ours[rfc, "i"]) for rfc, normative, informative in wanted],
           lambda c: not c[1] and not c[2])


def requirements():
    wanted = {(r[0], r[1]) for r in known("requirements.tsv")[1:]}
    ours = {(r[0], r[1]) for r in found("requirements", {w[0] for w in wanted})}
    report("sections with a requirement, in truth and here", sorted(wanted | ours), lambda s: s in wanted and s in ours)


def whole_library():
    rfcs = sorted(int(m[1]) for m in map(re.compile(r"rfc(\d+)\.txt$").match, os.listdir(library)) if m)
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    found("nothing", rfcs)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"processor time to read {len(rfcs)} texts: {sum(after[:2]) - sum(before[:2]):.1f} s")
    numbers = {(r[0], plain(r[1])) for r in found("sections", rfcs)}
    here = set(map(str, rfcs))
    report("links into another RFC that find their section",
           [r for r in found("links", rfcs) if r[1] == "s" and r[2] in here], lambda r: (r[2], plain(r[3])) in numbers)
    report("verified errata placed by their text", found("errata", [os.path.join(library, "errata.json")]),
           lambda r: r[2] == "text")


for path in (os.path.join(truth, "sections.tsv"), os.path.join(library, "errata.json")):
    if not os.path.exists(path):
        print(f"bench_texts: {path} is not there")
        sys.exit(77)
sections()
references()
requirements()
whole_library()
