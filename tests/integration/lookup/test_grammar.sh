#!/bin/bash
# `read --grammar` and the tool grammar: in a library, on an empty machine, and with --trust.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

text() { # NUMBER LINE...
    printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $1" \
        'Category: Informational                June 2001' '' '' '       Lamps' '' "${@:2}" >"full.rfcs/rfc$1.txt"
}
mkdir full.rfcs empty
text 10 '1.  Lamps' '' '   This is ABNF.' '' '   lamp = wick oil' '   oil = <oil, see RFC 20>' '   wick = "w"' '' \
    '2.  Shades' '' '   shade = "s" cloth' '' '3.  Light' '' '   It shines.'
text 20 '1.  Oil' '' '   oil = 1*"o"'
echo '[{"errata_id":"7","doc-id":"RFC20","errata_status_code":"Verified","errata_type_code":"Technical",
"section":"1","orig_text":"oil = 1*\"o\"","correct_text":"oil = 2*\"o\""}]' >full.rfcs/errata.json

asks() { # ARGUMENT...: where the answers come from
    expect 0 rule read 10 --grammar=LAMP "$@"
    has rule.log '; 10#1 Lamps' 'lamp = wick oil' '; 20#1 Oil' 'oil = 1*"o"' 'verified erratum 7'
    has_not rule.log shade
}
here=(--share full.rfcs)
asks "${here[@]}"
expect 0 all read --grammar 10 "${here[@]}"
has all.log 'lamp =' 'shade =' '; Not found: cloth'
has all.err 'cloth'
expect 0 section read 10#2 --grammar --json "${here[@]}"
has section.log '"section":"2"' 'shade ='
has_not section.log 'lamp ='
expect 4 none read 10#3 --grammar "${here[@]}"
expect 4 typo read 10 --grammar=$'lump\e[2J' "${here[@]}"
has typo.err 'no rule named lump'
has_not typo.err $'\e'
expect 2 both read 10 --grammar --requirements "${here[@]}"
expect 2 blank read 10 --grammar lamp "${here[@]}"
has blank.err '--grammar='
cp full.rfcs/rfc10.txt draft.txt
expect 0 draft read ./draft.txt --grammar=lamp "${here[@]}"
has draft.log 'draft.txt#1 Lamps' '; 20#1 Oil'

start m mcp "${here[@]}"
call m grammar '{"rfc":10,"rule":"lamp"}' '"isError":false' '# RFC 10' 'lamp = wick oil' '; 20#1 Oil'
call m grammar '{"rfc":10,"section":"2"}' 'shade ='
has_not reply.log 'lamp ='
call m grammar '{"rfc":10,"rule":"lump"}' '"isError":true' 'no rule named lump'
ended m 0

signer librarian
sign full.rfcs
start_rs rs
start_peer full
offer full 2
asks --share empty --rs "$rs"
asks --share empty --rs "$rs" --trust "$signer"

# No rule comes from a text that differs from the signed list.
say full leave
event full left
cp -r full.rfcs forged
sed -i 's/"o"/"forged"/' forged/rfc20.txt
expect 0 doubted read 10 --grammar=lamp --share forged --rs "$rs" --trust "$signer"
has doubted.log 'oil = <oil, see RFC 20>' 'RFC 20 could not be read'
has_not doubted.log forged
