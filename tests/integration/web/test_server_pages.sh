#!/bin/bash
# The server's pages describe the peers as the server last saw them, and lead only to peers that can help.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

browser=(-H 'Accept: text/html')
# row_has ADDRESS TEXT: does the peer's row on the server's page have the text? The row is left in the file row.
row_has() { get "$rs/" >/dev/null && grep -F "$1<" page >row && contains row "$2"; }
# redirects LOCATION URL
redirects() { [[ $(get "$2" -w '%{redirect_url}') == "$1" ]]; }

with_factor 3 start_rs rs
for path in library library/; do
    answers 503 "$rs/$path" "${browser[@]}"
    has page '<h1>The library is not available</h1>' 'No peer that this server can reach is running'
    has head 'Retry-After:'
done

document small.rfcs 10
start_peer small --listen 0.0.0.0:0
offer small 1
small=$at
for number in 20 21; do document large.rfcs $number; done
start_peer large --listen 0.0.0.0:0
offer large 2
large=$at

# A script gets each file from its holder.
eventually redirects "http://$small/rfc/rfc10.txt" "$rs/rfc/rfc10.txt"
eventually redirects "http://$large/rfc/rfc20.txt" "$rs/rfc/rfc20.txt"

start_peer hidden --announce 1024
offer hidden 0
eventually row_has 127.0.0.1:1024 '>active</span></td><td>no<'
has_not row href
kill -KILL "${pid[hidden]}"
ended hidden 137
eventually row_has 127.0.0.1:1024 '>registered, but not connected</span></td><td>no<'

start_peer tunnelled --listen 0.0.0.0:0 --announce 1025 --tunnel
offer tunnelled 0
eventually row_has 127.0.0.1:1025 '>active</span></td><td>by tunnel<'

start_peer closed --web off
offer closed 0
unlinked() { row_has "$at" '>active</span></td><td>yes<' && ! contains row href; }
eventually unlinked

freeze "${pid[large]}"
eventually row_has "$large" 'not responding</span></td><td>no<'
has_not row href
kill -CONT "${pid[large]}"
eventually row_has "$large" "<a href=\"http://$large/\">"

# Right after a departure, the server still has the peer's metrics in its cache.
eventually redirects "http://$large/" "$rs/library"
say large leave
event large left
! redirects "http://$large/" "$rs/library" || fail 'a visitor is sent to a peer that has left'
eventually redirects "http://$small/" "$rs/library"

answers 400 "$small/list?since=abcd" "${browser[@]}"
has page '<h1>Invalid address</h1>' '<form'

# A restarted server asks the peers that it had reached. It has a new port, so none of them can renew.
say large register
event large registered
eventually row_has "$large" '>active</span></td><td>yes<'
python3 -c 'import socket, sys
link = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
link.sendall(b"REGISTER P2P-DI/1.0\r\nPort: 1026\r\n\r\n")
assert b" 20" in link.recv(99)' "${rs#*:}"
kill "${pid[rs]}"
ended rs 143
freeze "${pid[large]}"
with_factor 3 start_rs rs
eventually redirects "http://$small/" "$rs/library"
eventually row_has "$large" 'not responding</span></td><td>no<'
kill -CONT "${pid[large]}"

# It has forgotten the tethers, but knows that these peers would keep one, unlike a minimal client.
for port in 1024 1025; do
    row_has 127.0.0.1:$port 'not connected' || fail "a peer without its tether is shown as $(cat row)"
done
row_has 127.0.0.1:1026 '>active<' || fail "a client that keeps no tether is shown as $(cat row)"
