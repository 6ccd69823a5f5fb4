#!/bin/bash
# Each path of the checkout that the manual names can be typed as it stands, from the top of the checkout.
# A word in backquotes counts as such a path if it begins with one of our folders, or ends like a source file.
# Each link between the pages leads to a file and a heading, and so does each citation of a page in the sources.
set -euo pipefail
cd "$(dirname "$0")/../.."

# The folders of a user's own project, in the examples for `p2pdi check`.
examples=' tests/data '
count=0 missing=0

# shellcheck disable=SC2016 # backquotes of Markdown
while IFS=: read -r page line quoted; do
    read -ra words <<<"${quoted//[\`\']/}"
    for word in "${words[@]}"; do
        [[ $word =~ ^(src|include|tests|contrib|docs|\.ci)/|.\.(c|h|css|py|sh)$ ]] || continue
        [[ $word != *'<'* && $examples != *" $word "* ]] || continue # <name> stands for any name
        count=$((count + 1))
        if ! compgen -G "$word" >/dev/null; then
            echo "FAILED: $page:$line: there is no $word"
            missing=$((missing + 1))
        fi
    done
done < <(grep -no '`[^`]*`' README.md CONTRIBUTING.md CHANGELOG.md docs/*.md)

echo "$missing of $count paths are missing"

python3 - <<'END'
import functools
import re
import sys
from pathlib import Path

PAGES = [*Path().glob("*.md"), *Path("docs").glob("*.md"), Path("tests/README.md")]
SOURCES = [path for top in ("src", "include", "contrib", "tests") for path in Path(top).rglob("*")
           if path.is_file() and path not in PAGES and not {"corpus", "node_modules", "__pycache__"} & {*path.parts}]
FENCED = re.compile(r"^```.*?^```", re.M | re.S)
LINK = re.compile(r"\]\((?!\w+://)([^)#\s]*)(?:#([^)\s]*))?\)")
# A citation is a page's name, followed by an anchor or by headings in quotes. It may continue on a comment's next line.
GAP = r"(?:[ \t]*\n[ \t]*[*#]?[ \t]*| )"
QUOTED = r'\\?"([A-Za-z`][^"\\]*)\\?"'
CITATION = re.compile(rf"\b([A-Z]{{2,}}\.md)(?:#([\w-]+)|((?:(?:[,:]| and)?{GAP}\(?{QUOTED})*))")
HEADING_FIRST = re.compile(r'("[A-Z][^"\n]*") (?:in|of) (docs/[A-Z]+\.md)')


def anchor_of(heading):
    return re.sub(r"[^\w-]", "", heading.lower().replace(" ", "-"))


@functools.lru_cache(maxsize=None)
def anchors_of(page):
    return {anchor_of(heading) for heading in re.findall(r"^#+ (.*)", FENCED.sub("", page.read_text("utf-8")), re.M)}


def references_in(path, text):
    """Yields the offset, the target and the anchor (or None) of each link or citation."""
    if path.suffix == ".md":
        for link in LINK.finditer(text):
            yield link.start(), path.parent / link[1] if link[1] else path, link[2]
    if path not in PAGES:
        for citation in CITATION.finditer(text):
            name = citation[1]
            is_at_top = Path(name).exists() and not text.endswith("docs/", 0, citation.start())
            headings = [re.sub(GAP, " ", heading) for heading in re.findall(QUOTED, citation[3] or "")]
            for anchor in [*map(anchor_of, headings)] or [citation[2]]:
                yield citation.start(), Path(name if is_at_top else f"docs/{name}"), anchor
        for citation in HEADING_FIRST.finditer(text):
            yield citation.start(), Path(citation[2]), anchor_of(citation[1])


count = broken = 0
for path in sorted(PAGES + SOURCES):
    text = path.read_text("utf-8", "replace")
    for offset, target, anchor in references_in(path, text) if ".md" in text or path in PAGES else ():
        count += 1
        if not target.exists() or (anchor and anchor not in anchors_of(target)):
            line = text.count("\n", 0, offset) + 1
            print(f"FAILED: {path}:{line}: there is no {target}{'#' + anchor if anchor else ''}")
            broken += 1
print(f"{broken} of {count} links and citations are broken")
sys.exit(count == 0 or broken > 0)
END
((count > 0 && missing == 0))
