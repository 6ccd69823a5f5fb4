#!/bin/bash
# A command that is nearly right leads to the one that works, and names stay text on the terminal.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
start_peer holder
for i in 91001 91002 91003 91004; do document holder.rfcs "$i"; done
offer holder 4
export P2PDI_RS=$rs P2PDI_STATE=$work/state P2PDI_LISTEN=127.0.0.1:0
printf '91001 # not 91002\r\n\n91003-91004' >list.txt

while IFS='|' read -r arguments hint; do
    read -ra words <<<"$arguments"
    expect 2 miss "${words[@]}"
    has miss.err "try: $hint"
done <<'END'
get 91001 -o out|p2pdi get --share DIR
get 91001 --out out|p2pdi get --share DIR
get 91001 holder.rfcs|p2pdi get N... --share holder.rfcs
get list.txt|p2pdi get - <list.txt
get help|p2pdi get --help
get -|p2pdi get --help
peer index user's guide|p2pdi peer -c 'index user'\''s guide'
END

expect 2 miss "index user's guide"
has miss.err "p2pdi peer -c 'index user'\\''s guide'"
expect 4 miss ls "3GPP's"
has miss.err "p2pdi ls title '3GPP'\\''s'"
expect 0 doctor doctor --share "Ada's"
has doctor.log "p2pdi update --share 'Ada'\\''s'"

"$P2PDI" get - --share listed <list.txt 2>get.err
[[ $(echo listed/*.txt) == "$(echo listed/rfc9100{1,3,4}.txt)" ]] || fail "get - brings other documents"

# List markers and thousands separators are not mistaken for RFCs.
while IFS='|' read -r want text message; do
    status=0
    printf '91001\n%s\n' "$text" | "$P2PDI" get - --share listed 2>get.err || status=$?
    ((status == want)) || fail "'$text' gives status $status: see get.err"
    has get.err "$message"
done <<'END'
0|1. RFC 91003|
0|  12) 91003 Title (2022)|
0|--------|
2|RFC 91003 replaces RFC 91002|line 2 has a number that may or may not be an RFC: RFC 91003 replaces
2|Reading list|line 2 does not begin with an RFC
2|"2,616"|line 2 has a thousands separator
2|91003,"RFC 10,001"|line 2 has a thousands separator
0|"91003","91004"|
0|"91003,91004"|
0|91003, 91004|
0|91003; 91004|
0|91003 & 91004|
0|91003.|
0|91003. # 91002|
0|91003- 91004|
0|91003.. 91004|
END
[[ $(echo listed/*.txt) == "$(echo listed/rfc9100{1,3,4}.txt)" ]] || fail "a list brings other documents"
"$P2PDI" get - --share listed < <(head -c 17000000 /dev/zero | tr '\0' 1) 2>get.err && fail "a huge list is accepted"
has get.err 'larger than 16 MiB'

expect 0 mirror mirror --print-config
has mirror.log 'precompress = no  # default'
expect 0 peer peer --print-config
has peer.log 'precompress = yes  # default'

"$P2PDI" peer --share listed <list.txt 2>piped.err &
pid[piped]=$!
says piped.err --batch

odd=$'odd\e[31m'
"$P2PDI" doctor --share "$odd" --state "$odd.state" >doctor.log 2>&1
has doctor.log 'odd'
has_not doctor.log $'\e'
