#!/bin/bash
# `p2pdi open` hands the right page to the browser: that of a running peer, or one that it serves itself.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
source "$(dirname "$0")/../helpers/lib_mcp.sh"

# These note their arguments, one a line.
mkdir bin
for name in browser xdg-open; do
    printf '#!/bin/sh\nprintf "%%s\\n" "$@" >%q\n' "$work/$name.log" >"bin/$name"
    chmod +x "bin/$name"
done
PATH=$work/bin:$PATH
unset BROWSER
status_of() { curl -s -o page.log -w '%{http_code}' "$@"; }

expect 4 open open --share none --state "$work/a.state"
[[ ! -e none ]] || fail "a library was made"

# Without a peer it serves the pages itself: only on loopback, and without a word to the server.
document a.rfcs 8609
start_rs rs
says rs.err "web interface: http://$rs/library"
mine=(--share a.rfcs --state "$work/a.state")
P2PDI_RS=$rs P2PDI_LISTEN=:0 P2PDI_WEB=all start open open 8609 "${mine[@]}"
says xdg-open.log /read/8609
address=$(cat xdg-open.log)
[[ $address == http://127.0.0.1:* && $(status_of "$address") == 200 ]] || fail "$address is no page"
has page.log 'Line 200 of document 8609'
[[ $(status_of -H 'Host: example.org' "$address") == 403 ]] || fail "a foreign site gets the page"
[[ $(status_of "http://$rs/") == 200 ]] || fail 'the server has no page'
has page.log 'No peer has registered yet'

# It does not keep a peer from starting. That peer's pages come first, and then the command ends by itself.
start_peer a
says a.err "web interface: http://$at/"
while IFS='|' read -r typed page; do
    BROWSER='no-such-browser:browser --new-tab' expect 0 shown open "${mine[@]}" -- "$typed"
    [[ $(cat browser.log) == --new-tab$'\n'"http://$at$page" ]] || fail "'$typed' opens $(cat browser.log)"
    has shown.log "http://$at$page"
done <<'ROWS'
|/
RFC 8609|/read/8609
8609#4.2|/read/8609?section=4.2#section-4.2
8609#A.1|/read/8609?section=A.1#appendix-A.1
8609#figure-9|/read/8609?section=figure-9#hit
8609#name-a b|/read/8609#name-a%20b
8609 document|/search?q=8609%20document
$(touch x); "ä" &=%s|/search?q=%24%28touch%20x%29%3B%20%22%C3%A4%22%20%26%3D%25s
ROWS
BROWSER='browser --app=%s' expect 0 shown open "${mine[@]}"
[[ $(cat browser.log) == "--app=http://$at/" ]] || fail "%s is not replaced"
echo 'exit 3' >>bin/xdg-open
expect 0 shown open "${mine[@]}"
has shown.err 'open the address manually'
kill -TERM "${pid[open]}"
ended open 143

# A search that finds nothing while the index is being built says so.
stall_searches --share a.rfcs
start early open --share a.rfcs --state "$work/stalled"
next_line early || fail 'open shows no address'
[[ $(status_of "${line}search?q=document") == 200 ]] || fail "$line has no search"
has page.log 'No RFCs found yet' 'try again shortly'

# It begins with the index before any page is requested, even if no time passes.
with_stopped_clock start prompt open --share a.rfcs --state "$work/prompt.state"
eventually compgen -G 'prompt.state/library-*/search.db' >/dev/null
kill -KILL "${pid[prompt]}"
ended prompt 137
