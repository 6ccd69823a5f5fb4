#!/bin/bash
# `p2pdi update --from HOST:PATH` reads the address as rsync does, and logs in once.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"

command -v rsync >/dev/null || { echo 'rsync is missing' && exit 77; }

# This stands for ssh. The remote home directory is "source".
cat >remote <<END
#!/bin/sh
echo "\$1" >>"$work/logins"
[ "\$1" != -l ] || shift 2
shift
[ ! -e "$work/meanwhile" ] || (cd "$work" && sh meanwhile)
cd "$work/source" && exec sh -c "\$*"
END
chmod +x remote
export RSYNC_RSH=$work/remote

# update LIBRARY ARGUMENT...: succeeds with one login.
update() {
    : >logins
    expect 0 update update --search=no --share "$@"
    [[ $(wc -l <logins) == 1 ]] || fail "update $* logs in $(wc -l <logins) times"
}
# alter FILE: changes its text, but neither its size nor its date.
alter() { cp -p "$1" before && sed -i 's/e/E/' "$1" && touch -r before "$1"; }

for n in 8601 8602; do document source "$n" 20; done
document source/a::b 8601 20
for from in "[fd00::7]:$work/source" "me@[::1]:$work/source/" far: far:a::b; do
    rm -rf mine
    update mine --from "$from"
    cmp source/rfc8601.txt mine/rfc8601.txt
done
rm -r source/a::b

echo 'an RFC that is specified by number is compared by content'
update mine --from far:
alter mine/rfc8601.txt
update mine --from far: 8601 8602
cmp source/rfc8601.txt mine/rfc8601.txt

echo 'so is the signed list, and a file that does not match it'
signer librarian
sign source
update trusted --from far: --trust "$signer"
alter source/rfc8602.txt
sign source
touch -r source/SHA256SUMS {source,trusted}/SHA256SUMS*
update trusted --from far: --trust "$signer" 8602
cmp source/SHA256SUMS trusted/SHA256SUMS
cmp source/rfc8602.txt trusted/rfc8602.txt
alter trusted/rfc8601.txt
touch -d 2020-01-02 before {source,trusted}/SHA256SUMS*
update trusted --from far: --trust "$signer"
cmp source/rfc8601.txt trusted/rfc8601.txt
update trusted --from far: --trust "$signer"
[[ ! before -nt trusted/SHA256SUMS && ! before -ot trusted/SHA256SUMS ]] || fail "the list's date has changed"

echo 'a list that is written during the update keeps its date'
echo 'cp trusted/SHA256SUMS next && mv next trusted/SHA256SUMS' >meanwhile
update trusted --from far: --trust "$signer"
[[ trusted/SHA256SUMS -nt before ]] || fail 'the new list has the date of the old one'
rm meanwhile

echo 'nothing is stored without a trusted list'
rm source/SHA256SUMS*
expect 6 update update --from far: --share unsigned --state other --trust "$signer" --unlisted
[[ ! -e unsigned/rfc8601.txt ]] || fail "an unsigned RFC is stored"

echo 'and the transfer is stopped, here one that would never end'
document source 8603 20000
sed -i 's/exec sh -c .*/& | { dd bs=1 count=20000 2>\/dev\/null; cat >\/dev\/null; }/' remote
expect 6 update update --from far: --share unsigned --state other --trust "$signer"
has update.err 'no list signed by a trusted key'
