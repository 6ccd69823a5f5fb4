#!/bin/bash
# `p2pdi key` keeps the file of keys, and no program starts with a file that it cannot trust.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

export XDG_CONFIG_HOME=$work/home/config
file=$XDG_CONFIG_HOME/p2pdi/key

# add CODE TEXT ARGUMENT...: gives the text to `p2pdi key add`.
add() {
    local rc=0
    "$P2PDI" key add "${@:3}" <<<"$2" >add.log 2>add.err || rc=$?
    ((rc == $1)) || fail "key add: exit code $rc, not $1"
}

expect 6 none key
has none.err 'there is no key' 'p2pdi key new'
expect 0 new key new
read -r key _ _ name <new.log
[[ $key =~ ^([0-9A-Z]{4}-){6}[0-9A-Z]{4}$ && $(stat -c %a "$file") == 600 ]] || fail "new: $key, $(ls -l "$file")"
expect 0 names key --json
has names.log "\"name\":\"$name\""
has_not names.log "$key"

# Another machine gets it as people type it, and not with a typo or on the command line.
[[ ${key:0:1} == 7 ]] && typo=8${key:1} || typo=7${key:1}
add 2 "$typo" --key other
has add.err 'the key contains a typo'
expect 2 argument key add "$key" --key other
has_not argument.err "$key"
[[ ! -e other ]] || fail 'a key that was refused is stored'
add 0 $'\xef\xbb\xbf'"$(tr 'A-Z-' 'a-z ' <<<"$key")"$'\r' --key other
cmp other "$file"
add 0 "$key" --key other
has add.err already

# Four keys fit, the newest first. The mode stays, and so does a link.
chmod 640 other
ln -s other link
for _ in 2 3 4; do expect 0 more key new --key link; done
expect 2 full key new --key link
expect 0 show key show --key link
[[ $(head -n 1 show.log) == "$(<more.log)" && -L link && $(stat -c %a other) == 640 ]] || fail "$(ls -l link other)"
add 0 "$(<show.log)" --key copy
cmp copy other
expect 2 unknown key drop 00000000 --key other
cp other other.backup
expect 0 drop key drop "$name" --key other
has_not other "$key"
has drop.err 'other.backup still contains the removed key'
odd='keys [old]\1'
cp other.backup "$odd"
cp other.backup "$odd.backup"
expect 0 drop key drop "$name" --key "$odd"
has drop.err "$odd.backup still contains the removed key"

# What cannot be trusted stops the start.
: >empty
echo "$typo" >damaged
echo "<html><pre>$key" >page
chmod 600 empty damaged page
chmod 644 copy
while read -r which says; do
    expect 2 bad rs --listen 127.0.0.1:0 --state state --key "$which"
    has bad.err "$says"
done <<END
missing not found
empty it contains no key
damaged the key contains a typo
page it is a web page
copy chmod o-rw copy
. not a regular file
END
# chmod cannot help on a read-only mount.
if unshare -m mount --bind -o ro copy copy 2>/dev/null; then
    unshare -m sh -c 'mount --bind -o ro copy copy && "$@"' - "$P2PDI" peers --rs 127.0.0.1:1 --key copy 2>bad.err || true
    has bad.err "install -m 600 copy COPY"
fi
expect 2 classic peers --classic --rs 127.0.0.1:1
has classic.err '--key none'

# A service takes the credential that systemd gives it.
mkdir credentials
install -m 440 other credentials/p2pdi.key
CREDENTIALS_DIRECTORY=$work/credentials expect 0 credential key
has credential.log "$(sed -n '1s/.* //p' other)"
# If it cannot look at its credentials, it does not go on without them. A loop of links stops root, too.
ln -s loop loop
CREDENTIALS_DIRECTORY=$work/loop expect 2 loop key
has loop.err 'loop/p2pdi.key'

# The experiment and its programs do not even read the file. With --trust they would download nothing.
cp damaged "$file"
expect 2 bad peers --rs 127.0.0.1:1
P2PDI_KEY=$file P2PDI_TRUST=SHA256:0ho+W9H8XZIOxwDzztrOneSp49y4pOMxe/LjgGLp/90 \
    expect 0 lab experiment --task 1 --peers 2 --files 2 --up 0

add 0 "$key" --key last
expect 0 last key drop "$name" --key last
[[ ! -e last ]] || fail 'a file without a key stays'
