#!/bin/bash
# RFCs are offered as people have them: saved under many names, in sub-directories, behind links, as PDF only. Of
# the others the peer says at its start why they are not offered.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# save NUMBER FILE: writes RFC NUMBER to b.rfcs/FILE.
save() {
    document saved "$1"
    mkdir -p "$(dirname "b.rfcs/$2")"
    mv "saved/rfc$1.txt" "b.rfcs/$2"
}
save 8601 'RFC8601.TXT'
save 8602 'rfc8602 (1).txt'
save 8603 'rfc8603.txt.1'
save 8604 'rfc8604 - Copy.txt'
save 8605 'RFC 8605.txt'
save 8606 'mirror/in-notes/rfc8606.txt'
save 8607 '../elsewhere/a text' && ln -s '../elsewhere/a text' b.rfcs/rfc8607.txt
printf '%%PDF-1.4\n%%%%EOF\n' >b.rfcs/rfc8608.pdf
# not offered
save 8611 rfc8611.txt && gzip b.rfcs/rfc8611.txt
echo 'nobody is to read this' >elsewhere/private
ln -s ../elsewhere/private b.rfcs/rfc8612.txt
ln -s ../elsewhere b.rfcs/more
echo '{}' | tee b.rfcs/rfc8613.json >b.rfcs/rfc8601.json
truncate -s 1G b.rfcs/rfc8614.txt
truncate -s 1G b.rfcs/rfc-index.txt

start_rs rs
start_peer b
event b library
[[ $(field documents) == 8 && $(field left_out) == 6 ]] || fail "not 8 and 6: $line"
has b.err 'not sharing rfc8611.txt.gz: it is compressed or archived; unpack it with gunzip' \
    'not sharing rfc8612.txt: it is a symbolic link' 'not sharing more: it is a symbolic link' \
    'not sharing rfc8613.json:' \
    'not sharing rfc8614.txt: it is larger than 256 MiB' 'rfc-index.txt: it is ignored because it is larger than 32 MiB'
has_not_yet b.err '"event":"library"' rfc8601
expect 0 review library --share b.rfcs
has review.log 'rfc-index.txt: it is ignored because it is larger than 32 MiB' 'rfc8601.json: '
say b register
event b registered

expect 0 list ls --rs "$rs"
has list.log 'The Test Document' '8608' '(PDF)'
expect 0 get get all --rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state"
[[ $(cd c.rfcs && echo *) == $(printf 'rfc860%d.txt ' {1..7} | sed 's/ $//') ]] || fail "got: $(ls c.rfcs)"
cmp 'elsewhere/a text' c.rfcs/rfc8607.txt
exec 9<>"/dev/tcp/${at%:*}/${at#*:}"
printf 'GET /rfc/ HTTP/1.0\r\n\r\n' >&9
timeout "$patience" cat <&9 >page.log
has page.log 'href="rfc8608.pdf"' 'href="rfc8607.txt"'
has_not page.log rfc8612

# What comes later is offered, too.
# Downloads that went wrong are not offered, and neither is an RFC under another number.
gzip -c b.rfcs/RFC8601.TXT >b.rfcs/rfc8622.txt
echo '<!doctype html><title>Not found</title>' >b.rfcs/rfc8623.txt
cp b.rfcs/RFC8601.TXT b.rfcs/rfc8624.txt
save 8621 'new/one/rfc8621.txt'
say b 'wait rfcs 9 timeout 60' quit
ended b 0
# A scan names such files only at the start.
[[ ${SYSTEM-} == posix ]] ||
    has b.err 'not sharing rfc8622.txt: it is compressed' 'not sharing rfc8623.txt: it is a web page' \
        'not sharing rfc8624.txt: its header has a different RFC number'
has_not b.err 'not sharing new/one/rfc8621.txt'

expect 4 misnamed read 8624 --share b.rfcs --rs "$rs"

ln -sf ../elsewhere/private b.rfcs/rfc-index.txt
touch b.rfcs/mirror/rfc-index.txt
expect 0 review library --share b.rfcs
has review.log 'rfc-index.txt: cannot read the file: it is a link' 'mirror/rfc-index.txt: it belongs in'

# A student's dummy files and copies of the samples are shared under any number.
mkdir e.rfcs
echo 'My first document.' >e.rfcs/rfc1.txt
cp "$(dirname "$0")/../../../rfcs/rfc90001.txt" e.rfcs/rfc2.txt
touch -d '2 minutes ago' e.rfcs/*
start_peer e
offer e 2
expect 0 dummies get 1 2 --rs "$rs" --share f.rfcs --state "$work/c.state"
diff -r -x .p2pdi e.rfcs f.rfcs

# The real RFC 6312 has a misprinted heading, which no user can mend.
document d.rfcs 6212
mv d.rfcs/rfc{6212,6312}.txt
start_peer d
offer d 1
ended d 0
has_not d.err 'not sharing'
