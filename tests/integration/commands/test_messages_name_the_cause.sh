#!/bin/bash
# A message names the real cause, and a command tells of the library that it was given.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering first 8609
modest=$(respecting_modes)

echo 'a denied permission is called that'
mkdir -m 555 a.rfcs
mkdir -m 0 closed
P2PDI=$modest expect 1 denied peer -c 'get all' "${asked[@]}"
has denied.err 'permission denied'
has_not denied.err 'read-only file system'
P2PDI=$modest expect 6 closed search walrus --share closed/rfcs
has closed.err 'permission denied'
chmod 755 a.rfcs closed

echo 'so is that of a named file, and every other error of the system'
document closed 8609
chmod 0 closed
P2PDI=$modest expect 0 file read closed/rfc8609.txt --share first.rfcs
has file.err '(permission denied); using the RFC with the same number'
P2PDI=$modest expect 6 top top --state closed/state
has top.err 'cannot access a state directory'
chmod 755 closed
ln -s circle circle
touch plain
ssh-keygen -q -t ed25519 -N '' -f librarian
for command in status library verify 'get 8609' 'sign --with librarian'; do
    # shellcheck disable=SC2086 # words
    expect 6 circle $command --share circle
    has circle.err 'ymbolic link'
    # shellcheck disable=SC2086 # words
    expect 6 plain $command --share plain/rfcs
    has plain.err 'a component of its path is not a directory'
done

echo 'a command that finds no RFCs tells of the files that it cannot use'
mkdir pdf packed empty page
echo '<!DOCTYPE html><html><body>Not found</body></html>' >page/rfc8609.txt
expect 0 unusable doctor --share page --rs "$rs"
has unusable.err 'web page'
echo '%PDF-1.4' >pdf/rfc8609.pdf
touch packed/{notes.txt,rfc8609.txt.gz} empty/rfc8609.txt
document secret 8609
chmod 0 secret/rfc8609.txt
while read -r folder cause; do
    for command in '0 status' '3 search walrus' '3 info 8609'; do
        # shellcheck disable=SC2086 # words
        P2PDI=$modest expect ${command%% *} unusable ${command#* } --share "$folder"
        has unusable.err "$cause"
    done
    P2PDI=$modest expect 0 unusable doctor --share "$folder" --rs "$rs"
    has unusable.err "$cause"
    P2PDI=$modest expect 2 unusable experiment --rfcs "$folder"
    has unusable.err "$cause"
done <<'END'
pdf only as PDF
packed such as rfc8609.txt.gz: it is compressed
empty an unusable file, rfc8609.txt: it is empty
secret permission denied
END
P2PDI=$modest expect 4 unusable read 8609 --share secret
has unusable.err 'permission denied'
mkdir mixed
cp pdf/rfc8609.pdf mixed
echo '<!DOCTYPE html><html><body>Not found</body></html>' >mixed/rfc8610.txt
expect 2 unusable experiment --rfcs mixed
has unusable.err 'an unusable file, rfc8610.txt' 'web page'
expect 6 unusable sign --with librarian --share packed
has unusable.err gunzip
expect 6 unusable update --from packed --share f.rfcs
has unusable.err gunzip
expect 0 usable status --share first.rfcs
[[ ! -s usable.err ]] || fail 'status complains of a good library'

echo 'status tells of the peer on its library'
declare -A address
for name in b c; do
    document $name.rfcs 8610
    start_peer $name --state "$work/common"
    offer $name 1
    address[$name]=${at#*:}
done
for name in b c; do
    expect 0 status status --share $name.rfcs --state "$work/common"
    has status.log ":${address[$name]}/"
done

echo 'a date that the disk refuses fails no update, but a text that does not come does'
mkdir bin
cat >bin/rsync <<'END'
#!/bin/bash
cp "$TEXT" "${@: -1}"
echo '/>f+++++++++ rfc8609.txt'
echo 'rsync: [receiver] failed to set times on "rfc8609.txt": Operation not permitted (1)'
echo "$ALSO"
echo 'rsync error: not all was transferred (code 23)'
exit 23
END
chmod +x bin/rsync
export TEXT=$work/first.rfcs/rfc8609.txt PATH=$work/bin:$PATH
ALSO='' expect 0 dates update --from rsync://127.0.0.1:1/rfcs --share d.rfcs
cmp "$TEXT" d.rfcs/rfc8609.txt
ALSO='rsync: [sender] cannot open "rfc8610.txt"' expect 1 gap update --from rsync://127.0.0.1:1/rfcs --share e.rfcs
has gap.err rfc8610.txt
