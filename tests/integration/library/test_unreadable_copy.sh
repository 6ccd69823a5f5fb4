#!/bin/bash
# A file that cannot be read may be a colleague's private copy. It is replaced only if the user gives its number.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

for n in {8601..8607}; do document b.rfcs "$n"; done
memo=b.rfcs/rfc8607.txt
printf '\n1.  Normative References\n\n   [RFC8602]  Bird, A., "Pigeons", RFC 8602, May 2019.\n' >>$memo
start_rs rs
start_peer b
offer b 7
P2PDI=$(respecting_modes)
team=(--share team --state "$work/a.state" --rs "$rs" --listen 127.0.0.1:0)

fill_team() {
    rm -rf team && mkdir team
    echo 'private notes' | tee team/rfc8602.txt team/rfc8603.txt team/rfc8604.txt >private.txt
    : >team/rfc8605.txt
    chmod 0 team/*
}
# are_kept: only the empty file was replaced, and every other RFC has arrived.
are_kept() {
    [[ $(find team -type f -perm 0 | wc -l) == 3 && ! -e team/.p2pdi/replaced ]] || fail "$(ls -lAR team)"
    diff -r -x .p2pdi -x 'rfc860[234].txt' b.rfcs team
}

for selection in all 8601-8607 '8601 8602-8604 8605 8606 8607'; do
    fill_team
    expect 1 get get "$selection" "${team[@]}"
    has get.err 8602-8604 'unreadable or private; to replace it, specify that RFC by number'
    are_kept
done
expect 1 cited get 8607 --with-references "${team[@]}"
has cited.err 8602 unreadable
are_kept
expect 0 named get 8602 8603 "${team[@]}"
cmp {b.rfcs,team}/rfc8602.txt
cmp {b.rfcs,team}/rfc8603.txt
[[ -s team/.p2pdi/replaced/rfc8602.txt.1 ]] || fail 'no backup'

# A series is no number either, but a number beside it is.
fill_team
{
    printf '\n   (CREATED ON: 01/02/2026.)\n\n'
    printf '%s A Title. A. Author. May 2019. (Format: TXT) (Also BCP14) (Status: UNKNOWN)\n\n' 8602 8603
} >team/rfc-index.txt
expect 1 series get bcp14 8603 8604 "${team[@]}"
has series.err 'BCP 14 is RFC 8602, 8603' '(8602)' unreadable
[[ $(cd team && find . -maxdepth 1 -size +0 -perm 0) == ./rfc8602.txt ]] || fail "$(ls -lAR team)"

fill_team
for range in '' 8601-8607; do
    expect 1 update update $range --from b.rfcs --share team --search=no
    has update.err rfc8602.txt rfc8604.txt unreadable
    are_kept
done
expect 0 named update 8602 --from b.rfcs --share team --search=no
cmp {b.rfcs,team}/rfc8602.txt

fill_team
start mirror mirror "${team[@]}"
has mirror.err 'the mirror is still missing 3 RFCs (8602-8604)' "RFC 8602 could not be saved: the library's copy is unreadable"
are_kept
kill "${pid[mirror]}"
ended mirror 143

# A dashboard's D key sends a list of numbers, so such a list replaces nothing there.
mkfifo keys
TERM=xterm python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
    sh -c 'stty rows 40 cols 200 && exec "$@"' sh "$P2PDI" peer "${team[@]}" <keys >screen &
dashboard=$!
exec 8>keys
says screen registered
printf ':get 8602 8603\r' >&8
says screen specify
are_kept
printf ':get 8604\r' >&8
eventually cmp -s {b.rfcs,team}/rfc8604.txt
printf ':quit\r' >&8
wait $dashboard

# The team can read a received errata.json, whatever the umask.
rm -r team && mkdir -m 775 team
echo '[{"errata_id":"7","doc-id":"RFC8601","update_date":"2020-01-02 00:00:00"}]' >b.rfcs/errata.json
has_errata() { (umask 077 && "$P2PDI" get all "${team[@]}" 2>errata.err) && [[ -e team/.p2pdi/errata.json ]]; }
eventually has_errata
[[ $(stat -c %a team/.p2pdi/errata.json team/rfc8601.txt | xargs) == '640 600' ]] || fail "$(ls -lAR team)"
