#!/bin/bash
# An assistant's sandbox has a home that can only be read, and no XDG variables. Look-ups work there, and stay protected.
# So do cron and services, which lack the variables, too.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"
export HOME=$work/home XDG_STATE_HOME=$work/home/moved/state XDG_CONFIG_HOME=$work/home/moved/config
mkdir -p home "$XDG_CONFIG_HOME/p2pdi"
P2PDI=$(respecting_modes)
boxed() { (unset XDG_STATE_HOME XDG_CONFIG_HOME && expect "$@"); }

for number in 8609 8610; do document stick "$number"; done
echo '   Marmalade is spread.' >>stick/rfc8610.txt
signer librarian
sign stick
expect 0 update update --from stick --share home/shelf
echo "trust = $signer" >"$XDG_CONFIG_HOME/p2pdi/config" # no command has seen this file
boxed 0 early status
has early.log 'its signer is included in --trust'
expect 0 key key new
start_rs rs
printf 'rs = %s\ntrust = %s\n' "$rs" "$signer" >"$XDG_CONFIG_HOME/p2pdi/config"
document b.rfcs 8700
start_peer b --trust none
offer b 1

echo "the library, the key and trust are found together"
boxed 0 found search marmalade
has found.log 'RFC 8610'
boxed 0 member read 8700 --unlisted
boxed 4 trusting read 8700
has trusting.err 'not in the signed list'

echo "commands that write and serve find them, too"
config=$XDG_CONFIG_HOME/p2pdi/config
cp -r stick forged
echo '   Nobody has signed this.' >>forged/rfc8610.txt
nightly=(update -q --from forged --share home/shelf)
boxed 0 nightly "${nightly[@]}"
cmp stick/rfc8610.txt home/shelf/rfc8610.txt
boxed 0 settings rs --print-config
has settings.log "$XDG_CONFIG_HOME/p2pdi/key" "$XDG_STATE_HOME"
mkdir home/.local/state/p2pdi/rs
boxed 0 settings rs --print-config
has_not settings.log "$XDG_STATE_HOME"
rmdir home/.local/state/p2pdi/rs

echo "a configuration in the default place wins, unless that drops the key or trust"
refuses() { boxed 2 refused "${@:2}" && has refused.err 'XDG_CONFIG_HOME is not set' "$1"; }
mkdir -p home/.config/p2pdi
echo 'workers = 5' >home/.config/p2pdi/config
refuses 'the network key in' rs -q --listen 127.0.0.1:0
refuses 'the network key in' read 8610
refuses 'trust' "${nightly[@]}" --key none
P2PDI_KEY=none boxed 0 explicit read 8610 --trust none
cp -p "$XDG_CONFIG_HOME/p2pdi/key" home/.config/p2pdi
echo 'update.trust = none' >>"$config"
expect 0 update update --from stick --share home/shelf
boxed 0 update update --from stick --share home/shelf
refuses 'trust' read 8610
has home/.local/state/p2pdi/moved 'key trust'
rm -r home/.config

echo "a configuration that cannot be read may have either"
chmod 0 "$config"
refuses 'cannot read' "${nightly[@]}"
boxed 0 explicit read 8610 --trust none --key none
chmod 600 "$config"

echo "a complete index is used as it is"
chmod -R a-w home/moved home/.local # not the texts, which would then count as changed
chmod a-w home home/shelf
boxed 0 found search marmalade
has found.log 'RFC 8610' Marmalade
! grep -qv 'RFCs shown may be obsolete' found.err || fail "search says: $(<found.err)"
boxed 0 status status
has status.log 'all texts are indexed'
boxed 0 listed ls 8609
(unset XDG_STATE_HOME XDG_CONFIG_HOME && start page open --json && event page page &&
    curl -fsS --noproxy '*' "$(field url)search?q=marmalade" >page.html; kill -TERM "${pid[page]}" && ended page 143)
has page.html 'read/8610'

echo "it shares SQLite's locks with writers, and without the files for that it keeps writers out"
traced() { strace -fy -e trace=/fcntl -o locks "$P2PDI" search marmalade >found.log && has found.log 'RFC 8610'; }
if strace -o /dev/null true 2>/dev/null; then
    traced
    has locks 'search.db-shm>, F_SETLK'
    chmod u+w "$XDG_STATE_HOME"/p2pdi/library-*
    rm -f "$XDG_STATE_HOME"/p2pdi/library-*/*.db-{wal,shm}
    chmod u-w "$XDG_STATE_HOME"/p2pdi/library-*
    traced
    has locks 'search.db.lock>, F_OFD_SETLK, {l_type=F_RDLCK, l_whence=SEEK_SET, l_start=1,'
fi

echo "a small library is indexed in memory, and a larger one says what its index lacks"
chmod u+w home/shelf
document home/shelf 8611
boxed 0 few search 8611 --unlisted
has few.log 'RFC 8611'
for number in {100..150}; do document home/shelf "$number" 1; done
boxed 0 partial search marmalade --unlisted
has partial.log 'RFC 8610'
has partial.err 'missing from the search index, which is read-only'
chmod -R u+w home

echo "if the configuration is out of reach, the variable is named and no peer is asked"
mv "$XDG_CONFIG_HOME" hidden
boxed 4 hidden read 8700 --rs "$rs" --trace
has hidden.err 'XDG_CONFIG_HOME is not set' 'no peers will be queried'
has_not hidden.err PQUERY
boxed 0 own update -q --from stick --share home/shelf
has own.err 'XDG_CONFIG_HOME is not set'

echo "naming the default place ends that"
XDG_CONFIG_HOME=$HOME/.config expect 0 status status
boxed 0 own read 8610
! grep -qv 'RFCs shown may be obsolete' own.err || fail "read says: $(<own.err)"
