"""Writes the table and the plot with which docs/PERFORMANCE.md begins: p2pdi, one server and the bound."""
from collections import namedtuple

# The rows of the overview: a name for the reader, and the links. The fields are those of networks.Net.
OVERVIEW = {
    "switch": ("one switch", "{up:g} each"),
    "switch-far": ("equal links, far apart", "{up:g} each; round trip {trip_ms:g} ms"),
    "offices": ("two offices", "{up:g} each; {away} receivers share a link of {office_line:g}"),
    "tunnel-apart": ("behind NAT, with tunnels", "{up:g} each, including the server; round trip {trip_ms:g} ms"),
    "home-weak": ("home links, slow holder", "{down:g} down, {up:g} up; holder {holder:g}; round trip {trip_ms:g} ms"),
    "nat": ("behind NAT, no tunnels", "{up:g} each; round trip {trip_ms:g} ms"),
    "switch-strong": ("one switch, fast holder", "{up:g} each; holder {holder:g}"),
    "home": ("home links, fast holder", "{down:g} down, {up:g} up; holder {holder:g}; round trip {trip_ms:g} ms"),
    "air-cable": ("Wi-Fi, wired holder", "all receivers share a channel of {air:g}; holder {holder:g}"),
}
OURS, CENTRAL, BOUND, GRID = "#1b7837", "#757575", "#b2182b", "#dddddd"
WIDTH, LEFT, RIGHT, TOP, ROW_HEIGHT, BAR_HEIGHT = 580, 195, 540, 56, 36, 13

# The times are medians in seconds. A row is spoilt if busy processors have delayed its packets.
Row = namedtuple("Row", "kind net ours central bound is_spoilt")


def table(rows, caption):
    lines = [caption, "", "| network | links in Mbit/s | p2pdi | one server | bound | p2pdi / one server |",
             "|---|---|---|---|---|---|"]
    for row in rows:
        name, links = OVERVIEW[row.kind]
        if row.is_spoilt:
            name += " (the processors were too busy)"
        lines.append(f"| {name} | {links.format(**vars(row.net))} | {row.ours:.1f} | {row.central:.1f} "
                     f"| {row.bound:.1f} | {row.ours / row.central:.2f} |")
    picture = "![Download time in seconds on each network, for p2pdi and for one server](networks.svg)"
    return "\n".join([*lines, "", picture, ""])


def text(x, y, words, anchor="start", colour="black"):
    return f'<text x="{x:.1f}" y="{y}" text-anchor="{anchor}" fill="{colour}">{words}</text>'


def bar(x, y, width, colour):
    return f'<rect x="{x}" y="{y}" width="{width:.1f}" height="{BAR_HEIGHT}" fill="{colour}"/>'


def upright(x, top, bottom, colour, width):
    return f'<line x1="{x:.1f}" x2="{x:.1f}" y1="{top}" y2="{bottom}" stroke="{colour}" stroke-width="{width}"/>'


def plot(rows, title):
    longest = max(max(row.ours, row.central, row.bound) for row in rows)
    step = next(step for power in range(9) for digit in (1, 2, 5) if longest / (step := digit * 10 ** power) < 8)
    per_second = (RIGHT - LEFT) / longest
    bottom = TOP + ROW_HEIGHT * len(rows)
    height = bottom + 44
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" '
             'font-size="12">',
             "<title>Download time on each network</title>",
             f'<rect width="{WIDTH}" height="{height}" fill="white"/>',
             f'<text x="10" y="20" font-size="14">{title}</text>',
             bar(LEFT, 33, 14, OURS), text(LEFT + 20, 44, "p2pdi", colour=OURS),
             bar(LEFT + 80, 33, 14, CENTRAL), text(LEFT + 100, 44, "one server", colour=CENTRAL),
             upright(LEFT + 195, 32, 47, BOUND, 2), text(LEFT + 203, 44, "bound", colour=BOUND),
             text((LEFT + RIGHT) / 2, bottom + 34, "seconds", "middle")]
    for seconds in range(0, int(longest) + 1, step):
        x = LEFT + seconds * per_second
        parts += [upright(x, TOP, bottom, GRID, 1), text(x, bottom + 16, seconds, "middle")]
    for number, row in enumerate(rows):
        top = TOP + number * ROW_HEIGHT + 4
        parts.append(text(LEFT - 10, top + BAR_HEIGHT + 4, OVERVIEW[row.kind][0], "end"))
        for y, seconds, colour in (top, row.ours, OURS), (top + BAR_HEIGHT + 1, row.central, CENTRAL):
            parts += [bar(LEFT, y, seconds * per_second, colour),
                      text(LEFT + seconds * per_second + 5, y + 11, f"{seconds:.1f}", colour=colour)]
        parts.append(upright(LEFT + row.bound * per_second, top - 2, top + 2 * BAR_HEIGHT + 3, BOUND, 2))
    return "\n".join([*parts, "</svg>", ""])


def write(directory, rows, title, method):
    """Writes networks.md and networks.svg. The rows with the greatest gain come first."""
    rows = sorted(rows, key=lambda row: row.ours / row.central)
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "networks.md").write_text(table(rows, f"{title}, {method}."))
    (directory / "networks.svg").write_text(plot(rows, title))
