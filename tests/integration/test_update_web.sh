#!/bin/bash
# `p2pdi update` by HTTPS, and with its default source. The test plays the RFC Editor, with the real rsync and
# curl, in namespaces of its own: nothing can leave the machine.
if [[ -z ${OWN_NETWORK-} ]]; then
    for tool in rsync curl openssl python3 nft; do
        command -v $tool >/dev/null || { echo "$tool is missing" && exit 77; }
    done
    unshare -nm ip link set lo up 2>/dev/null || { echo "there are no namespaces" && exit 77; }
    OWN_NETWORK=1 exec unshare -nm "$0"
fi
server=$(realpath "$(dirname "$0")/rfc_site.py")
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO,RSYNC}_PROXY
ip link set lo up
echo '127.0.0.1 localhost rsync.rfc-editor.org www.rfc-editor.org mirror.example' >hosts
echo 'hosts: files' >nsswitch.conf
mount --bind hosts /etc/hosts
[[ ! -e /etc/nsswitch.conf ]] || mount --bind nsswitch.conf /etc/nsswitch.conf
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -days 2 -subj /CN=site \
    -addext subjectAltName=DNS:www.rfc-editor.org,DNS:mirror.example,DNS:behind.example 2>/dev/null
export CURL_CA_BUNDLE=$work/cert.pem

# index DATE: RFC 8600 has no text.
index() {
    printf '(CREATED ON: %s.)\n\n8599 Not Issued.\n\n8600 On Paper. A. Author. May 2019. (Format: PDF) (Status: UNKNOWN)\n\n' "$1"
    printf '%s A Title. A. Author. May 2019. (Format: HTML,\n     TXT) (Status: UNKNOWN)\n\n' {8601..8630}
}
errata() { echo "[{\"errata_id\":\"1\",\"doc-id\":\"RFC8601\",\"update_date\":\"$1 10:00:00\"}]"; }
for n in {8601..8630}; do document site/rfc "$n" 20; done
mkdir -p site/api/v1
index 01/02/2020 >site/rfc-index.txt
errata 2020-01-02 >site/api/v1/errata.json
python3 -I "$server" 2>site.err & # -I: http.py beside it would hide the module
pid[site]=$!
says requests.log listening

# update CODE LIBRARY [OPTION...]
update() { : >requests.log && expect "$1" update update --share "${@:2}"; }
is_whole() { diff -r -x .p2pdi -x '*.how' -x rfc-index.txt -x errata.json site/rfc "$1" && cmp site/api/v1/errata.json "$1/errata.json"; }
texts_asked() { grep -o 'rfc[0-9]*\.txt' requests.log | sort | xargs; }
mirror=(--from https://mirror.example/)

# rsync's port refuses: everything comes by HTTPS, over a few connections.
update 0 a
is_whole a
has update.err 'trying https://www.rfc-editor.org' '32 new'
has_not requests.log rfc8599 rfc8600
(($(grep /rfc/ requests.log | cut -d' ' -f2 | sort -u | wc -l) <= 4)) || fail "too many connections"

# Only what a peer would miss is asked for, and the rest is not called up to date.
mkdir a/below
mv a/rfc8601.txt a/below
rm a/rfc8602.txt
echo '<html>Not Found</html>' >a/rfc8603.txt
update 0 a "${mirror[@]}"
[[ $(texts_asked) == 'rfc8602.txt rfc8603.txt' ]] || fail "it asked for $(texts_asked)"
has update.err '28 texts were here already, and not compared'
mv a/below/rfc8601.txt a && rmdir a/below
is_whole a

# Retry-After is heeded. A text that breaks off, is not there or leads to http is named, and the others come.
echo wait >site/rfc/rfc8601.txt.how
echo cut >site/rfc/rfc8603.txt.how
echo http >site/rfc/rfc8610.txt.how
mv site/rfc/rfc8630.txt .
update 1 b "${mirror[@]}" -q
has update.err 'rfc8603.txt is not taken' 'rfc8610.txt is not taken: the site redirects' 'rfc8630.txt is not taken' '3 files are lacking'
[[ -e b/rfc8601.txt && ! -e b/rfc8603.txt ]] || fail "$(ls b)"
! grep '^80 ' requests.log || fail "a redirect to http was followed"
rm site/rfc/*.how
mv rfc8630.txt site/rfc

# A site that has no texts in that place is not asked for them all.
mkdir site/flat
{ index 01/02/2020 && printf '%s A Title. A. Author. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n' {9001..9200}; } >site/flat/rfc-index.txt
update 1 flat --from https://mirror.example/flat
has update.err SITE/rfc/rfc8609.txt
(($(wc -l <requests.log) < 200)) || fail "it asked for all texts"

# Half a text is not kept when the user interrupts.
echo stall >site/rfc/rfc8603.txt.how
start stopped update --share b "${mirror[@]}"
says requests.log stalled
kill -TERM "${pid[stopped]}"
ended stopped 143
[[ ! -e b/rfc8603.txt ]] || fail "half a text was taken"
rm site/rfc/*.how
update 0 b "${mirror[@]}"
is_whole b

# Certificates are checked, whatever curl's own settings say. A name that only the proxy knows is reached through it.
echo insecure >.curlrc
CURL_HOME=$work CURL_CA_BUNDLE='' update 1 c "${mirror[@]}"
has update.err certificate CURL_CA_BUNDLE
update 1 c --from https://behind.example
has update.err https_proxy
https_proxy=http://127.0.0.1:3128 update 0 c --from https://behind.example
is_whole c

# A page in place of the index or the errata is no success. Another site need not have errata.
echo '<html>Please log in</html>' | tee page >site/api/v1/errata.json
update 1 c "${mirror[@]}"
has update.err 'errata.json is not taken: it is a web page'
rm site/api/v1/errata.json
update 0 c "${mirror[@]}"
update 1 c
cp page site/rfc-index.txt
update 1 c "${mirror[@]}"
has update.err 'cannot use the rfc-index.txt'

# The RFC Editor's files win though they look older, also against those from peers. Another site's do not.
index 01/01/2020 >site/rfc-index.txt
errata 2020-01-01 >site/api/v1/errata.json
errata 2020-01-03 >c/.p2pdi/errata.json
update 0 c "${mirror[@]}"
has update.err 'errata.json is not taken: the library has a newer edition'
update 0 c
is_whole c
cmp site/rfc-index.txt c/rfc-index.txt
[[ ! -e c/.p2pdi/errata.json && -e c/.p2pdi/replaced/errata.json.2 ]] || fail "$(ls -R c/.p2pdi)"

# With rsync, curl is asked only for what rsync did not find. That holds if the network swallows IPv6, too.
cp site/rfc-index.txt site/rfc
printf 'use chroot = no\nuid = 0\ngid = 0\nreverse lookup = no\n[rfcs-text-only]\npath = %s/site/rfc\n' "$work" >rsyncd.conf
rsync --daemon --no-detach --address 127.0.0.1 --config rsyncd.conf --log-file rsyncd.log </dev/null &
pid[rsyncd]=$!
says rsyncd.log listening
echo '::1 rsync.rfc-editor.org' >>hosts
nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c meta nfproto ipv6 drop'
update 0 d
is_whole d
[[ $(cut -d' ' -f3 requests.log) == /api/v1/errata.json ]] || fail "it asked for $(<requests.log)"

# A firewall that drops rsync's packets.
nft 'add rule inet t c tcp dport 873 drop'
update 0 e
is_whole e
has update.err 'the server does not answer; trying https'
