#!/bin/bash
# A member of a team has a library through its server, and every command knows the same places and numbers.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"
export XDG_STATE_HOME=$work/state XDG_CONFIG_HOME=$work/config

memo b.rfcs 8601 Lamps '' < <(printf '%s\n' '2.  Wicks' '' '   A wick is trimmed.')
{
    index 01/02/2020 Lamps
    printf '8602 Not Issued.\n\n8603 Sketches. A. Author. May 2019. (Format: PDF) (Status:\n     UNKNOWN) (DOI: 10.17487/RFC1)\n\n'
} >b.rfcs/rfc-index.txt
echo '[{"errata_id":"7","doc-id":"RFC8601","errata_status_code":"Verified","section":"2"}]' >b.rfcs/errata.json
signer librarian
sign b.rfcs
start_rs rs
start_peer b
offer b 1
shows "http://$at/search?q=wick" read/8601
mkdir -p config/p2pdi
echo "rs = $rs" >config/p2pdi/config

echo "status names the server without asking it, and open shows the team's texts"
expect 0 status status
has status.log "$rs" 'p2pdi mirror'
has_not status.log update
script -qec "TERM=xterm $(printf %q "$P2PDI")" /dev/null </dev/null >alone.log || true
has alone.log "$rs" 'p2pdi search'
has_not alone.log update
start page open --json Section 2 of RFC 8601
event page page
url=$(field url)
[[ $url == *'/read/8601?section=2#section-2' ]] || fail "open leads to $url"
shows "$url" 'A wick is trimmed'
shows "${url%/read/*}/search?q=wick" read/8601
[[ ! -e rfcs ]] || fail 'a library was made'

echo "all commands take a citation"
for cited in 'Section 2 of RFC 8601' '[RFC8601], Section 2.' '8601 s2)'; do
    read -ra words <<<"$cited"
    expect 0 bare "${words[@]}"
    has bare.log 'A wick is trimmed'
    has_not bare.log birds
    for command in search info ls; do
        expect 0 cited $command "${words[@]}"
        has cited.log Lamps
    done
    expect 0 got get "${words[@]}" --share got
done

echo "a number without a text is called that, here and through a peer"
for library in none b.rfcs; do
    mkdir -p $library
    for absent in '8602:RFC 8602 was never issued' '8603:RFC 8603 has no plain-text version'; do
        for command in read search ls get; do
            expect 4 absent $command "${absent%%:*}" --share $library
            has absent.err "${absent#*:}"
            [[ $command == get ]] || has_not absent.err try:
        done
    done
    expect 0 absent info 8603 --share $library
    has absent.log 'has no plain-text version'
done
answers 404 "http://$at/read/8603"
has page 'RFC 8603 has no plain-text version'

echo "with --trust it gets the signed files, also a newer edition"
expect 0 checked read 8601#2 --json --trust "$signer"
has_not checked.log unchecked
has checked.log 'Erratum 7'
sed -i 's/"7"/"8"/' b.rfcs/errata.json
sign b.rfcs
becomes_known() { expect 0 checked read 8601#2 --json --trust "$signer" && grep -q 'Erratum 8' checked.log; }
for ((tries = 0; tries < patience * 5; tries++)); do
    becomes_known && break
    sleep 0.2
done
has checked.log 'Erratum 8'
has_not checked.log unchecked
cmp b.rfcs/errata.json state/p2pdi/signed/errata.json
