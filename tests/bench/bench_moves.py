#!/usr/bin/env python3
"""Measures how often `read` names the right section in force for a section of an obsolete RFC.

    bench_moves.py [-v] P2PDI LIBRARY TRUTH STATE

TRUTH has moves.tsv (old, new, source). If the source is not "xml", a subsection counts as right.
-v prints each section that gets no successor, or a wrong one.
"""
import json
import os
import subprocess
import sys

verbose = "-v" in sys.argv
p2pdi, library, truth, state = (a for a in sys.argv[1:] if a != "-v")


def successor(place):
    command = [p2pdi, "read", place, "--json", "--share", library, "--state", state]
    for line in subprocess.run(command, capture_output=True, check=False).stdout.splitlines():
        event = json.loads(line)
        if "successor" in event:
            return "{rfc}#{section}".format(**event["successor"])
    return ""


def report(what, count, of):
    print(f"{what:52} {100 * count / max(of, 1):6.2f}%  {count} of {of}")


def main():
    with open(os.path.join(truth, "moves.tsv"), encoding="utf-8") as f:
        rows = [row.split() for row in f][1:]
    from_xml, older, wrong = [], [], 0
    for old, new, source in rows:
        named = successor(old)
        is_right = named == new or (source != "xml" and named.startswith(new + "."))
        (from_xml if source == "xml" else older).append(is_right)
        wrong += bool(named) and not is_right
        if verbose and not is_right:
            print("   ", old, "is", new, "and got", named or "none")
    report("the section in force is named, from XML", sum(from_xml), len(from_xml))
    report("the section in force is named, older RFCs", sum(older), len(older))
    report("a wrong section is named", wrong, len(rows))


main()
