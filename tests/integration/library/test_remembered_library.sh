#!/bin/bash
# The first library that is filled is found from any directory, and commands that write keep ./rfcs.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/state XDG_CONFIG_HOME=$work/config
here=$(pwd -P)

# within DIR CODE NAME ARGUMENT...: expect, in another directory.
within() {
    mkdir -p "$1"
    (cd "$1" && expect "$2" "$work/$3" "${@:4}")
}

for number in 8609 8610 8611; do document stick "$number"; done
echo '   Marmalade is spread.' >>stick/rfc8610.txt
sed -i 's/^Request for Comments: 8611.*/&\nObsoletes: 8609/' stick/rfc8611.txt

echo "update says where it wrote, indexes, and names what to type"
within 'first place' 0 update update --from "$work/stick"
home="$here/first place/rfcs"
has update.err "library $home contains 3 RFCs" 'p2pdi search WORDS' 'p2pdi read 8609' 'Ctrl-C'
within project 0 status status --json
has status.log "\"library\":\"$home\"" '"rfcs":3' '"indexed":3' '"signed":false'

echo "commands that read find it, and make nothing where they run"
within project 0 read read 8610
has read.log Marmalade
within project 0 search search marmalade
has search.log 'RFC 8610'
within project 0 info info 8609
has info.log OBSOLETE
within project 0 library library
has library.err "$home"
within project 3 get get 8610
has get.err "p2pdi read, which works from any directory and uses your library in $home"
[[ -z $(ls -A project) ]] || fail "reading has made $(ls -A project)"

echo "inside the library, update uses it; another directory of RFCs is only mentioned"
within "$home" 0 inside update --from "$work/stick"
[[ ! -e $home/rfcs ]] || fail "the library is nested"
has_not inside.err 'you can now run'
[[ $(<"$home/.p2pdi/.gitignore") == '*' ]] || fail "git would list .p2pdi"
document loose 8700
within loose 0 loose update --from "$work/stick" --search=no
has loose.err 'the current directory has RFCs' '--share .'
[[ ! -e loose/rfc8609.txt ]] || fail "the current directory is used unasked"

echo "an option or the configuration names another, and then only that counts"
document other 8700
within project 4 named read 8610 --share "$work/other"
mkdir -p config/p2pdi
echo "share = $work/other" >config/p2pdi/config
within project 4 configured read 8610
within project 0 configured read 8700
rm config/p2pdi/config

echo "samples answer only for themselves"
document checkout/rfcs 90001
within checkout 0 sample read 90001
within checkout 0 sample info 90001 8610
has sample.log 'Number 90001' 'Number 8610'
within checkout 0 sample search marmalade
has sample.log 'RFC 8610'

echo "a second library is announced once, and the line that is named prevents it"
document few 8700
document few 8609 7
within second 0 second update --from "$work/few" --search=no
has second.err 'second library' "$work/config/p2pdi/config"
tr -d "'" <second.err >unquoted.log
has unquoted.log "read --share $here/second/rfcs"
within second 0 again update --from "$work/few" --search=no
has_not again.err 'second library'
within second 0 status status --json
has status.log "\"library\":\"$here/second/rfcs\"" "\"remembered\":\"$home\"" '"indexed":0'
grep '^  share = ' second.err >config/p2pdi/config
within third 0 third update --from "$work/stick"
[[ ! -e third/rfcs ]] || fail "the line of configuration does not prevent a second library"
rm config/p2pdi/config

echo "on a terminal update asks first"
answer() { # DIR WORD ARGUMENT...
    mkdir -p "$1"
    (cd "$1" && echo "$2" | script -qec "$(printf '%q ' "$P2PDI" update --from "$work/stick" "${@:3}")" /dev/null) >asked.log
}
answer agrees ''
has asked.log "Your library is $home" "library $home contains"
[[ ! -e agrees/rfcs ]] || fail "a second library was begun"
answer refuses n
[[ -e refuses/rfcs/rfc8610.txt ]] || fail "no second library was begun"
answer quiet '' -q
has_not asked.log 'Y/n'

echo "the variable that a user's systemd units set takes the remembered one, unless a library is named"
P2PDI_REMEMBERED=yes within third 0 unit update --from "$work/stick"
has unit.err "library $home contains"
P2PDI_REMEMBERED=yes within third 0 unit update --from "$work/few" --share named --search=no
[[ $(ls third) == named ]] || fail "update has made $(ls third)"

echo "./rfcs goes first, and all that look up take from the remembered one what it lacks"
within second 0 near read 8609
has_not near.log 'Line 8 of'
within second 0 far read 8610
has far.log Marmalade
within second 0 far info 8611 8700
has far.log 'Number 8611' 'Number 8700'
within second 0 far search marmalade
has far.log 'RFC 8610' Marmalade
within second 0 far ls
has far.log 8610 8700
[[ $(grep -c ' 8609 ' far.log) == 1 ]] || fail "ls lists both copies"

echo "with --trust the remembered library's list counts"
signer librarian
sign "$home"
echo forged >>"$home/rfc8611.txt"
for dir in project second; do
    rm -rf state/p2pdi/trust
    within "$dir" 0 trusted read 8610 --trust "$signer"
    within "$dir" 4 trusted read 8611 --trust "$signer"
done
rm "$home/rfc8609.txt"
within project 0 status status --trust "$signer"
has status.log "$signer" 'its signer is included in --trust' '1 listed but missing'

echo "a library that is away stays remembered until another is filled"
mv "$home" away
mkdir "$home" # as the mount point of its disk
within project 0 status status
has status.log "the remembered library ($home) is missing"
rmdir "$home"
mv away "$home"
within project 0 back read 8610
mv "$home" away
within second 0 taken update --from "$work/few"
within project 0 taken read 8700
