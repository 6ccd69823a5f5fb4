"""Times p2pdi on the kinds of network of networks.py, beside one central server and the bound.

One holder has the RFCs, and the receivers are told `get all`. For `central` they are told `get all from HOLDER`.
If OTHER names a second program, such as a release, that takes turns with ours.

A cell has the median seconds of the slowest receiver, and their range. In [] are the seconds for which the busiest link
has sent, and then follow the copies that the holder has sent. A "?" marks a time that busy processors have spoilt.
The bound is for each text compressed by itself with zstd 9.
"""
import argparse
import os
import re
import statistics
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import line
import networks
import networks_overview
from networks import KINDS
from networks_overview import OVERVIEW

# For each column: the variable that names its program, and whether all ask only the holder.
COLUMNS = {"ours": ("P2PDI", False), "central": ("P2PDI", True),
           "other": ("OTHER", False), "other-central": ("OTHER", True)}
IN_MEMORY = "/dev/shm"  # one disk for all hosts would be a link that they share
LATE_SHARE_MAX = 0.1
CELL_WIDTH = 34


def parse_options():
    parser = argparse.ArgumentParser(prog="bench_networks.sh", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--sets", type=Path, required=True, help=argparse.SUPPRESS)
    add("--rows", default=",".join(OVERVIEW), metavar="NAME,...",
        help=f"'all', or some of these, also as regular expressions: {' '.join(KINDS)}. Default: %(default)s")
    add("--columns", default="ours,central,other" if os.environ.get("OTHER") else "ours,central",
        help=f"some of {','.join(COLUMNS)}; here %(default)s")
    add("--rounds", type=int, default=5, help="default %(default)s")
    add("--jobs", type=int, default=1, help="runs at the same time; default %(default)s")
    add("--scale", type=float, default=1, help="multiplies all rates")
    add("--set", choices=("60", "600"), default="60", help="the number of RFCs; default %(default)s")
    add("--fresh", action="store_true", help="the receivers are new processes of `get`, except for `central`")
    add("--queue", type=float, default=networks.Net.queue_ms, metavar="MS", help="of each link; default %(default)s")
    add("--large", type=Path, metavar="FILE", help="the RFC of the rows `one`; default: the largest of the set")
    add("--keep", type=Path, metavar="DIR", help="keeps there what the programs have printed")
    add("--out", type=Path, default=Path(__file__).resolve().parents[2] / "build/bench", metavar="DIR",
        help="for the table and the plot of the overview's rows; default build/bench")
    options = parser.parse_args()
    pattern = ".*" if options.rows == "all" else options.rows.replace(",", "|")
    options.rows = [kind for kind in KINDS if re.fullmatch(pattern, kind)]
    options.columns = options.columns.split(",")
    if not options.rows:
        parser.error("no row has such a name")
    if min(options.rounds, options.jobs, options.scale) <= 0:
        parser.error("--rounds, --jobs and --scale must be above 0")
    for column in options.columns:
        if column not in COLUMNS or not os.environ.get(COLUMNS[column][0]):
            parser.error(f"there is no program for the column '{column}'")
    return options


def net_of(options, kind):
    return replace(KINDS[kind].scaled(options.scale), queue_ms=options.queue)


def files_of(options, kind):
    files = sorted((options.sets / options.set).glob("rfc[0-9]*.txt"))
    if KINDS[kind].want == "one":
        return [options.large or max(files, key=os.path.getsize)]
    return files


def keep_output(network, directory):
    directory.mkdir(parents=True, exist_ok=True)
    for number, program in enumerate(network.programs):
        lines = "".join(f"{at:.3f} {said}" for at, said in program.lines)
        (directory / f"{number}-{program.command[1]}-{program.host.ip}").write_text(lines)


def run(options, kind, column, round_number):
    """Returns the networks.Result, or None after a failure."""
    variable, is_central = COLUMNS[column]
    net = net_of(options, kind)
    with networks.build(net, IN_MEMORY) as network:
        download = networks.Download(network, net, os.environ[variable], files_of(options, kind))
        try:
            return download.measure(is_fresh=options.fresh and not is_central, is_central=is_central)
        except line.Failure as failure:
            print(f"{kind}, {column}: {failure}", file=sys.stderr)
            return None
        finally:
            if options.keep:
                keep_output(network, options.keep / f"{kind}.{column}.{round_number}")


def submit_row(pool, options, kind):
    """Returns the futures of each column. The columns take turns. Where all hosts have shares, none is central."""
    runs = {column: [] for column in options.columns if not (COLUMNS[column][1] and KINDS[kind].want == "shares")}
    for round_number in range(1, options.rounds + 1):
        for column, futures in runs.items():
            futures.append(pool.submit(run, options, kind, column, round_number))
    return runs


def is_spoilt(results):
    return statistics.median(result.traffic.late_share for result in results) > LATE_SHARE_MAX


def cell(results):
    if not results:
        return "-"
    if not all(results):
        return f"{results.count(None)} of {len(results)} failed"
    seconds = [result.seconds for result in results]
    mark = "?" if is_spoilt(results) else ""
    busy_s = statistics.median(result.traffic.busy_s for result in results)
    copies = statistics.median(result.copies for result in results)
    spread = f"{min(seconds):.1f}-{max(seconds):.1f}"
    return f"{statistics.median(seconds):.2f}{mark} ({spread}) [{busy_s:.1f}] {copies:.2f}x"


def print_line(options, kind, bound, cells, ratios):
    print(f"{kind:17}{bound:>6}" + "".join(f"{cells[column]:>{CELL_WIDTH}}" for column in options.columns)
          + "".join(f"{ratio:>16}" for ratio in ratios), flush=True)


def report_row(options, kind, results):
    """Prints the row. Returns it for the overview, or None if it does not belong there."""
    net = net_of(options, kind)
    bound = networks.bound_s(net, len(subprocess.check_output(["zstd", "-9qc", *files_of(options, kind)])))
    medians = {column: statistics.median(result.seconds for result in runs)
               for column, runs in results.items() if all(runs)}
    first, *rivals = options.columns
    ratios = [f"{medians[first] / medians[rival]:.2f}" if {first, rival} <= medians.keys() else "-" for rival in rivals]
    print_line(options, kind, f"{bound:.1f}", {column: cell(results.get(column)) for column in options.columns}, ratios)
    if kind not in OVERVIEW or not {"ours", "central"} <= medians.keys():
        return None
    return networks_overview.Row(kind, net, medians["ours"], medians["central"], bound,
                                 is_spoilt(results["ours"]) or is_spoilt(results["central"]))


def write_overview(options, rows):
    documents = "RFCs" if os.environ.get("LIBRARY") else "generated documents"
    title = f"Seconds until {rows[0].net.receivers} receivers have {len(files_of(options, rows[0].kind))} {documents}"
    method = f"as medians of {options.rounds}"
    if options.fresh:
        method += ", with new processes of `get` for p2pdi"
    networks_overview.write(options.out, rows, title, method)
    print(f"wrote {options.out}/networks.md and networks.svg")


def main():
    options = parse_options()
    print_line(options, "", "bound", {column: column for column in options.columns},
               [f"/{column}" for column in options.columns[1:]])
    overview, has_failed = [], False
    pool = ThreadPoolExecutor(options.jobs)
    try:
        for kind, runs in [(kind, submit_row(pool, options, kind)) for kind in options.rows]:
            results = {column: [future.result() for future in futures] for column, futures in runs.items()}
            if any(None in column for column in results.values()):
                has_failed = True
            if row := report_row(options, kind, results):
                overview.append(row)
    finally:
        pool.shutdown(cancel_futures=True)
    if overview:
        write_overview(options, overview)
    return 1 if has_failed else 0


sys.exit(main())
