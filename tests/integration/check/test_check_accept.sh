#!/bin/bash
# A mark or a baseline accepts a finding of `check`, and SARIF has the others.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home
pigeons lib
own=(--share lib --classic)
mkdir src empty

printf '%s\n' '// p2pdi: ignore' '// RFC 10 and RFC 99' >src/marked
expect 0 marked check src "${own[@]}"
has marked.err 'citations: 2,' 'accepted: 2, findings: 0'

printf '%s\r' 'RFC 10 p2pdi: ignore' '' 'RFC 10' >classic
printf '%s\r\r\n' '// p2pdi: ignore' 'RFC 10' 'RFC 10' >doubled
printf '%s\r\n' $'"RFC 10\r" // p2pdi: ignore' '' 'RFC 10' >stray
expect 7 ends check classic doubled stray "${own[@]}"
[[ $(cut -d: -f1,2 ends.log | xargs) == 'classic:3 doubled:3 stray:3' ]] || fail 'a CR changes what a mark accepts'
rm classic doubled stray

odd=$'src/RFC 10 %#"\e\xff\n:.c'
echo 'RFC 10' >"$odd"
printf '%s\n' 'first RFC 10 section 2' 'second RFC 10 section 2' 'RFC 20 section 3, RFC 20 section 9' 'RFC 99' >src/a
expect 4 unknown check src "${own[@]}"
expect 0 base check src --format baseline "${own[@]}"
cp base.log src/baseline
has base.log 'src/a obsolete 10#2 ' 'src/a erratum 20#3 ' 'src/a no_section 20#9 ' 'src/a unknown 99 '
with=(--baseline src/baseline "${own[@]}")
for path in src ./src/ "$work/src"; do
    expect 0 accepted check "$path" "${with[@]}"
    has accepted.err 'accepted: 8, findings: 0'
done
expect 4 nothing check src --baseline src/baseline --share empty --classic
expect 4 nothing check src --format baseline --share empty --classic

# Blanks do no harm. Entries that match nothing are counted, but only those of the named paths.
{ echo && sed 's/ / \t/g; s/.*/ & \n /' base.log && printf '%s obsolete 10 00000000\n' src/gone src/gone src2/a; } >loose
expect 0 unused check src ./src/marked --baseline loose "${own[@]}"
has unused.err 'accepted: 10, findings: 0' '2 baseline entries do not match any finding'
expect 0 unused check . --exclude '*.log,*.err,home' --baseline loose "${own[@]}"
has unused.err '3 baseline entries'
expect 0 unused check src/a --baseline loose "${own[@]}"
has_not unused.err 'baseline entr'

# It survives moved and edited lines, line ends of Windows, and another successor. Of like citations the new one is named.
sed -i -e '1i above' -e 's/^first/    first/' -e 's/^second/2nd/' src/a
sed -i 's/$/\r/' src/baseline
sed -i 's/(Obsoleted by RFC20)/(Obsoleted by RFC20, RFC30)/' lib/rfc-index.txt
expect 0 moved check src "${with[@]}"
sed -i -e 's/^2nd/second/' -e '1i new RFC 10 section 2' src/a
cp "$odd" src/copy
expect 7 new check src "${with[@]}"
[[ $(cut -d: -f1,2 new.log | xargs) == 'src/a:1 src/copy:1' ]] || fail 'other findings than the new ones are reported'
has new.err 'p2pdi: ignore' --baseline

expect 6 lost check src --baseline lost "${own[@]}"
expect 2 other check src --baseline src/a "${own[@]}"
echo '<<<<<<< HEAD' >>src/baseline
expect 2 conflict check src "${with[@]}"
has conflict.err 'src/baseline:8'
expect 2 form check src --format xml "${own[@]}"

# Standard output has one document, also with --json, without findings, and if something was not checked.
expect 4 sarif check ./src --format sarif --json "${own[@]}"
expect 4 unread check src lost --format sarif "${own[@]}"
has unread.log '"executionSuccessful":false'
expect 0 clean check src/marked --format sarif "${own[@]}"
python3 - <<'END'
import json
run, clean = (json.load(open(name))["runs"][0] for name in ("sarif.log", "clean.log"))
assert clean["results"] == [] and clean["invocations"][0]["executionSuccessful"]
assert run["invocations"][0]["executionSuccessful"] and "unknown" in {r["ruleId"] for r in run["results"]}
assert {r["ruleId"] for r in run["results"]} < {r["id"] for r in run["tool"]["driver"]["rules"]}
places = [r["locations"][0]["physicalLocation"] for r in run["results"]]
found = [(p["artifactLocation"]["uri"], p["region"]["startLine"]) for p in places]
assert len(found) == 8 and ("src/a", 6) in found
assert ("src/RFC%2010%20%25%23%22%1B%FF%0A%3A.c", 1) in found and ("src/a", 5) in found, found
assert any("section 9 does not exist" in r["message"]["text"] for r in run["results"])
END
python3 -m json.tool sarif.log >indented
expect 0 saved check sarif.log indented "${own[@]}"
has saved.err 'citations: 0,'
expect 7 events check src/copy --format json "${own[@]}"
has events.log '"event":"finding"'
