#!/bin/bash
# `p2pdi update` by HTTPS, and with its default source.
# shellcheck source=tests/integration/helpers/rfc_site.sh
source "$(dirname "$0")/../helpers/rfc_site.sh"

# rsync's port refuses: everything comes by HTTPS, over a few connections. One text comes after a redirect.
echo moved >site/rfc/rfc8620.txt.how
update 0 a
is_whole a
[[ $(grep -c rfc8620 requests.log) == 2 ]] || fail "the text after the redirect was not accepted"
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
has update.err '28 existing RFCs were not compared'
mv a/below/rfc8601.txt a && rmdir a/below
is_whole a

# A site that has no texts in that place is not asked for them all.
mkdir site/flat
{ index 01/02/2020 && printf '%s A Title. A. Author. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n' {9001..9200}; } >site/flat/rfc-index.txt
patience=$((5 * patience)) update 1 flat --from https://mirror.example/flat # starts curl 200 times
has update.err SITE/rfc/rfc8609.txt
(($(grep -c /rfc/ requests.log) < 200 && $(grep -vc /rfc/ requests.log) < 200)) || fail "it asked for all texts"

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
has update.err 'errata.json was rejected: it is a web page'
rm site/api/v1/errata.json
update 0 c "${mirror[@]}"
errata 2020-01-02 >site/errata.json # as a peer of version 1.1.0 has them
update 0 old "${mirror[@]}"
cmp site/errata.json old/errata.json
rm site/errata.json
update 1 c
cp page site/rfc-index.txt
update 1 c "${mirror[@]}"
has update.err 'cannot use the rfc-index.txt'

# The RFC Editor's files win though they look older, also against those from peers. Another site's do not.
index 01/01/2020 >site/rfc-index.txt
errata 2020-01-01 >site/api/v1/errata.json
errata 2020-01-03 >c/.p2pdi/errata.json
update 0 c "${mirror[@]}"
has update.err 'errata.json was rejected: the library has a newer edition'
update 0 c
is_whole c
cmp site/rfc-index.txt c/rfc-index.txt
[[ ! -e c/.p2pdi/errata.json && -e c/.p2pdi/replaced/errata.json.2 ]] || fail "$(ls -R c/.p2pdi)"

# With rsync, curl is asked only for what rsync did not find. That holds if the network swallows IPv6, too.
cp site/rfc-index.txt site/rfc
printf 'use chroot = no\nreverse lookup = no\n[rfcs-text-only]\npath = %s/site/rfc\n' "$work" >rsyncd.conf
echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
"${not_root[@]}" rsync --daemon --no-detach --address 127.0.0.1 --config rsyncd.conf --log-file rsyncd.log </dev/null &
pid[rsyncd]=$!
says rsyncd.log listening
echo '::1 rsync.rfc-editor.org' >>hosts
nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c meta nfproto ipv6 drop'
update 0 d
is_whole d
[[ $(cut -d' ' -f3 requests.log) == /api/v1/errata.json ]] || fail "it asked for $(<requests.log)"

# What rsync has brought before a kill does not come again, but only from the same source.
mkdir bin
# shellcheck disable=SC2016 # for that script
printf '#!/bin/sh\n%s "$@" && kill -KILL $PPID\n' "$(command -v rsync)" >bin/rsync
chmod +x bin/rsync
PATH=$work/bin:$PATH update 137 killed --from 127.0.0.1::rfcs-text-only
ln killed/.p2pdi/incoming/rfc8601.txt first
cp -a killed other
update 0 killed --from 127.0.0.1::rfcs-text-only
[[ first -ef killed/rfc8601.txt ]] || fail "a text has come again"
mv site/rfc/rfc8601.txt .
update 0 other --from rsync://127.0.0.1/rfcs-text-only
[[ ! -e other/rfc8601.txt ]] || fail "a text of another source was taken"
mv rfc8601.txt site/rfc

# A site may have the index and the texts in one directory.
cp site/rfc-index.txt site/api/v1/errata.json site/rfc
update 0 level --from https://mirror.example/rfc/
is_whole level
rm site/rfc/{rfc-index.txt,errata.json}

# A password in the address is never printed.
url=https://ada:s3cret@mirror.example
while read -r -a words; do
    "$P2PDI" update --share secret "${words[@]}" >secret.log 2>&1 || true
    has secret.log 'ada:***@mirror.example'
    has_not secret.log s3cret
done <<END
--from $url/nothing
--from $url/nothing --json
--from ${url/https/http}
--from $url --print-config
--form=$url
$url
END

# A password that needs percent-encoding gets that hint, also in the address of a proxy.
for password in s3@cret s3/cret 's3#cret' 's3?cret' 's3 cret' 33/cret '#cret'; do
    update 1 secret --from "https://ada:$password@mirror.example"
    has update.err '%40 for @'
    has_not update.err cret@
done
https_proxy=http://ada:s3/cret@127.0.0.1:3128 update 1 secret --from https://behind.example
has update.err '%40 for @'
has_not update.err cret@
update 1 secret --from https://ada:s3%2Fcret@mirror.example:1
has_not update.err '%40 for @'
update 0 encoded --from https://ada:s3%40%2F%23%3F%25%20cret@mirror.example
has requests.log 'login ada:s3@/#?% cret'

# A firewall that drops rsync's packets.
nft 'add rule inet t c tcp dport 873 drop'
update 0 e
is_whole e
has update.err 'the server is not responding; trying https'

# Nor is it in curl's arguments, which every user can see. Each batch of these URLs is larger than a pipe.
mkdir spy
cat >spy/curl <<END
#!/bin/sh
echo "\$@" >>"$work/arguments"
exec "$(command -v curl)" "\$@"
END
chmod +x spy/curl
for n in {8631..8760}; do
    document site/rfc "$n" 20
    printf '%s A Title. A. Author. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n' "$n" >>site/rfc-index.txt
done
login=ada:s3cret\"\\n$(printf '%02000d' 0)
PATH=$work/spy:$PATH update 0 private --from "https://$login@mirror.example"
is_whole private
has requests.log "login $login"
has_not arguments s3cret
update 2 private --from $'https://mirror.example/\nurl = https://mirror.example/'
has update.err 'control character'
update 2 private --from rsync://ada:s3cret@mirror.example/rfcs
has update.err 'cannot contain a password' RSYNC_PASSWORD
