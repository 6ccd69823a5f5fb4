#!/bin/bash
# A message names the real cause, and a command tells of the library that it was given.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

offering first 8609
modest=$(respecting_modes)

echo 'a denied permission is called that'
mkdir -m 555 a.rfcs
mkdir -m 0 closed
P2PDI=$modest expect 1 denied peer -c 'get all' "${asked[@]}"
has denied.err 'permission denied'
has_not denied.err read-only
P2PDI=$modest expect 6 closed search walrus --share closed/rfcs
has closed.err 'permission denied'
chmod 755 a.rfcs closed

echo 'files that are no use are mentioned'
mkdir pdf
echo '%PDF-1.4' >pdf/rfc8601.pdf
expect 0 pdf status --share pdf
has pdf.err 'only texts named like'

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
