#!/bin/bash
# `sign` asks before it cuts followers off, and its advice fits the cause. A list holds after a way through Windows.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

signer other
other=$signer
signer librarian
for n in 860{1..5}; do document lib "$n"; done
expect 2 sign sign --with missing --share lib
has sign.err 'ssh-keygen -t ed25519'
sign lib
cp -r lib before

expect 1 sign sign --with other --share lib
has sign.err "$signer" "$other" 'pass the previous key'
rm lib/rfc860[1-3].txt
expect 1 sign sign --with librarian --share lib
has sign.err '3 of the 5 RFCs'
cmp before/SHA256SUMS.sig lib/SHA256SUMS.sig
cp before/rfc8601.txt lib
expect 0 sign sign --with librarian --share lib
sign lib other
has sign.err 'but you are signing with'
sign lib
: >lib/SHA256SUMS
expect 1 sign sign --with librarian --share lib
has sign.err 'the previous list is damaged'
sign lib

# saved HOW: standard input as some program saves it.
saved() {
    case $1 in
    crlf) sed 's/$/\r/' ;;
    mark) printf '\xef\xbb\xbf' && cat ;;
    utf16) sed 's/$/\r/' | iconv -t UTF-16 ;;
    blanks) sed 's/$/  /' && echo ;;
    cut) head -c -20 ;;
    page) echo '<!DOCTYPE html><html><pre>' && cat ;;
    esac
}

# No advice is to make a new key while peers follow the old one.
umask 077
for file in crlf mark utf16 cut page; do
    how=$file
    saved "$how" <librarian >"$file"
done
install -m 644 librarian open
install librarian.pub public
echo 'PuTTY-User-Key-File-3: ssh-ed25519' >putty
ssh-keygen -q -t ed25519 -N 'the right one' -f locked
ssh-keygen -q -t ecdsa -N '' -f ecdsa
export SSH_ASKPASS=false SSH_ASKPASS_REQUIRE=force DISPLAY=none SSH_AUTH_SOCK=
while read -r code key says; do
    expect "$code" sign sign --with "$key" --share lib
    has sign.err "$says"
    has_not sign.err 'ssh-keygen -t'
done <<END
6 open chmod 600 open
6 locked passphrase
6 mark byte order mark
6 utf16 UTF-16
6 cut truncated
6 page web page
6 public public key
6 putty puttygen
6 lib a directory
6 ecdsa $signer
2 missing $signer
END
# Some releases of OpenSSH take such a key.
"$P2PDI" sign --with crlf --share lib >sign.log 2>sign.err || has sign.err CRLF dos2unix
TMPDIR=$work/none expect 6 sign sign --with librarian --share lib
has sign.err TMPDIR

while read -r code file how says; do
    rm -rf copy state
    cp -r lib copy
    saved "$how" <"lib/$file" >"copy/$file"
    expect "$code" verify verify --share copy --state "$work/state" --trust "$signer"
    has verify.err "$says"
done <<END
0 SHA256SUMS crlf CRLF
0 SHA256SUMS mark byte order mark
5 SHA256SUMS utf16 save it as UTF-8
5 SHA256SUMS blanks modified
5 SHA256SUMS cut truncated
5 SHA256SUMS page web page
0 SHA256SUMS.sig crlf CRLF
5 SHA256SUMS.sig utf16 SHA256SUMS.sig: it is not UTF-8
5 SHA256SUMS.sig cut damaged
5 SHA256SUMS.sig page web page
END

# Restoring hides no change, and `sign` mends such a list.
cp lib/SHA256SUMS.sig copy
sed /rfc8604/d lib/SHA256SUMS | saved crlf >copy/SHA256SUMS
expect 5 verify verify --share copy --state "$work/state" --trust "$signer"
has verify.err 'modified after it was signed'
saved utf16 <lib/SHA256SUMS >copy/SHA256SUMS
expect 6 sign sign --with librarian --share copy
has sign.err 'save it as UTF-8'
saved crlf <lib/SHA256SUMS | saved mark >copy/SHA256SUMS
expect 0 sign sign --with librarian --share copy
(cd copy && sha256sum --quiet --strict -c SHA256SUMS)
