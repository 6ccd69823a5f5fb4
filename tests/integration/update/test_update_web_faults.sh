#!/bin/bash
# `p2pdi update` from a site that misbehaves: no bad file is taken, and no good one is lost.
# shellcheck source=tests/integration/helpers/rfc_site.sh
source "$(dirname "$0")/../helpers/rfc_site.sh"

# how NUMBER WORD...: the next answers with that text.
how() { echo "${@:2}" >"site/rfc/rfc$1.txt.how"; }
times_asked() { grep -c "/rfc$1.txt" requests.log || true; }

# Each form of a body is taken when it is whole, and asked for again when it is not. Neither a redirect before it
# nor lines of .curlrc change anything.
printf '%s\n' 'retry = 3' include raw compressed ignore-content-length parallel no-fail-early no-show-error \
    'stderr = /dev/null' 'dump-header = /dev/null' 'write-out = ""' >.curlrc
for home in /nowhere "$work"; do
    n=8601
    for form in length chunked gzip gzip+chunked gzip+unmarked unmarked; do
        how $((n + 12)) $form $form
        how $((n + 18)) moved $form $form
        how $n cut+$form $form $form
        n=$((n + 1))
    done
    how 8607 500
    how 8608 hang-up
    how 8609 gzip+short
    how 8610 empty+unmarked
    rm -rf a
    CURL_HOME=$home update 0 a "${mirror[@]}"
    is_whole a
    [[ "$(times_asked 8601) $(times_asked 8615) $(times_asked 8618) $(times_asked 8620)" == '2 1 2 2' ]] ||
        fail "it asked for $(texts_asked)"
    [[ $(stat -c %Y a/rfc8615.txt) == 1000000000 ]] || fail "an unpacked text has lost its date"
done
for line in 'range = 0-99' head 'output = elsewhere' 'url = https://mirror.example/rfc/rfc8601.txt' fail-with-body; do
    echo "$line" >.curlrc
    CURL_HOME=$work "$P2PDI" update --share odd "${mirror[@]}" -q 2>odd.err && is_whole odd && rm -r odd && continue
    ! compgen -G 'odd/rfc8*' || fail "a file was taken with $line"
done

# A text that always breaks off, is not there or leads to http is named, and the others come.
how 8603 cut cut cut cut cut
how 8610 http
mv site/rfc/rfc8630.txt .
update 1 b "${mirror[@]}" -q
has update.err 'rfc8603.txt was rejected' 'rfc8610.txt was rejected: the site redirects' 'rfc8630.txt was rejected' \
    '3 files are missing'
[[ -e b/rfc8629.txt && ! -e b/rfc8603.txt ]] || fail "$(ls b)"
! grep '^80 ' requests.log || fail "a redirect to http was followed"
mv rfc8630.txt site/rfc

# Half a text is not kept when the user interrupts. What has come whole is kept even after a kill.
for signal in TERM KILL; do
    how 8603 stall
    : >requests.log
    start stopped update --share $signal "${mirror[@]}"
    says requests.log stalled
    for n in 8602 8630; do says $signal/rfc$n.txt 'Line 20'; done
    kill -$signal "${pid[stopped]}"
    ended stopped $((128 + $(kill -l $signal)))
    [[ ! -e $signal/rfc8603.txt ]] || fail "half a text was taken"
    update 0 $signal "${mirror[@]}"
    is_whole $signal
    [[ $(times_asked 8630) == 0 ]] || fail "a text has come again"
done

# Retry-After stops all lanes, and the wait is shown. The other lanes would stall for ever.
for n in 8609 8617 8625; do how $n stall; done
how 8601 after-stalls+429+2
update 0 c "${mirror[@]}"
is_whole c
has update.err 'the site is busy (HTTP 429); waiting 2 s'
(($(grep -c early requests.log) == 0)) || fail "it has not waited"
for pause in 3600 date; do
    how 8601 503+$pause 503+$pause
    rm -f c/rfc8601.txt
    update 1 c "${mirror[@]}"
    has update.err 'asks clients to wait 60 minutes' 'the same command again later'
    (($(times_asked 8601) <= 1)) || fail "it asked for $(texts_asked)"
done
rm site/rfc/*.how

# A text here that seems to break off is compared once with each site, whatever comes of it.
truncate -s 300 site/rfc/rfc8604.txt a/rfc860{4,5,6}.txt
mv site/rfc/rfc8606.txt .
for asked in 'rfc8604.txt rfc8605.txt rfc8606.txt' ''; do
    update 0 a "${mirror[@]}"
    [[ $(texts_asked) == "$asked" ]] || fail "it asked for $(texts_asked)"
done
mv rfc8606.txt site/rfc
update 0 a --from https://www.rfc-editor.org
is_whole a
for asked in 30 0; do
    update 0 d "${mirror[@]}"
    [[ $(texts_asked | wc -w) == "$asked" ]] || fail "it asked for $(texts_asked)"
done

# "Not yet", "log in" and "wrong source" get different advice. A login in .curlrc counts.
update 1 e --from https://mirror.example:1
has update.err 'if you are offline'
update 1 e --from https://mirror.example/nothing
has update.err 'does not have this file' '--from at a site'
echo 401 >site/rfc-index.txt.how
update 1 e "${mirror[@]}"
has update.err 'the site requires a login' netrc
touch proxy.login
https_proxy=http://127.0.0.1:3128 update 1 e --from https://behind.example
has update.err 'the proxy requires a login' USER:PASSWORD
printf '%s\n' 'proxy = 127.0.0.1:3128' 'proxy-user = ada:secret' "cacert = $work/cert.pem" >.curlrc
(
    unset CURL_CA_BUNDLE
    CURL_HOME=$work update 0 e --from https://behind.example
)
is_whole e
