#!/bin/bash
# Commands leave out the peers that a server lists as dead. A stand-in sends the list: the real server takes 40 s for it.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

offering a 8609
python3 - >server.log <<'END' &
import socketserver

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for first in self.rfile:
            fields = dict(line.split(b':', 1) for line in iter(lambda: self.rfile.readline().strip(), b''))
            head, body = 'Cookie: 7\r\nPeer: 999\r\nTTL: 7200', ''
            if first.startswith(b'PQUERY'):
                rows = open('rows').readlines()
                head = f'Active-Peers: {len(rows)}\r\nIndex-Version: v'
                body = 'Hostname\tPeer\tActive\tTTL\tPort\tRegistrations\tLast-Registered\tReachable\tVersion\tName\tDead\n'
                body += ''.join(rows[:int(fields.get(b'Limit', len(rows)))])
            self.wfile.write(f'P2P-DI/1.0 200 OK\r\n{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())

server = socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler)
print('127.0.0.1:%d' % server.server_address[1], flush=True)
server.serve_forever()
END
pid[server]=$!
says server.log 127.0.0.1
asked=(--rs "$(<server.log)")
get=(get all --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state" "${asked[@]}")

# row NUMBER DEAD: number 1 has the address of the real peer.
row() {
    printf '127.0.%d.%d\t%d\t1\t7000\t%d\t1\t2026-01-01T00:00:00Z\tyes\tunknown\t\t%s\n' \
        $(($1 / 256)) $(($1 % 256)) "$1" "${at#*:}" "$2"
}

echo "get all fails if the only holder is dead"
row 1 1 >rows
expect 1 alone "${get[@]}"
has alone.err "1 dead peer is left out ($at)" 'no living peer offers anything'

echo "with a living one it succeeds, and counts also the dead that its sample lacks"
{ row 1 '' && for number in {2..301}; do row "$number" 1; done; } >rows
expect 0 quiet "${get[@]}" -q
cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
has quiet.err '300 dead peers are left out'
expect 0 json "${get[@]}" --json
has json.log '"dead":300,"ok":true'
has_not json.err 'too many peers'
expect 0 peers peers --json "${asked[@]}"
[[ $(jq -c '[.. | .port? // empty]' peers.log) == "[${at#*:}]" ]] || fail "$(<peers.log)"

echo "what an earlier get has planned is owed while its holder is dead, unless it is cancelled"
first=$at
document c.rfcs 8700 20000
start_peer c --up 4k --compress never
offer c 1
list() { at=$first row 1 '' && row 1 "$1" | sed 's/\t1\t/\t2\t/'; }
list '' >rows
start cut "${get[@]}" --json
event cut start
kill -INT "${pid[cut]}"
ended cut 130
list 1 >rows
expect 1 owed "${get[@]}"
has owed.err '1 RFC is lacking that only a dead peer has offered (8700)'
expect 0 other_library "${get[@]}" --share d.rfcs
expect 0 cancel peer -c 'cancel all' "${get[@]:2}"
has cancel.err '1 download cancelled'
expect 0 cancelled "${get[@]}"
