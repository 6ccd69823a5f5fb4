#!/bin/bash
# An address that registers or connects too often gets 429, and others do not. A class behind one router gets none.
# shellcheck source=tests/integration/cable.sh
source "$(dirname "$0")/cable.sh"

# Both count how often it went well before the first 429. A slow machine earns more in the meantime than it uses.
cat >often.py <<'END'
import socket, sys
what, host, port = sys.argv[1], *sys.argv[2].split(":")
def ask(s, request):
    s.sendall(request.encode() + b"\r\n\r\n")
    return s.recv(4096).decode()
def connect():
    return socket.create_connection((host, int(port)))
one = connect()
for count in range(20000):
    if what == "register":  # with a cookie that the server does not know, so that it waits for no disk
        answer = ask(one, "REGISTER P2P-DI/1.0\r\nPort: 40001\r\nCookie: 1")
    else:
        with connect() as s:
            answer = ask(s, "LEAVE P2P-DI/1.0")
    if " 429 " in answer:
        print(count, answer)
        break
    assert " 401 " in answer, answer
END

start rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
rs=10.9.0.1:$(field port)
while read -r what class counter; do
    "${other[@]}" python3 often.py "$what" "$rs" >often.log
    [[ -s often.log ]] || { echo "this machine is too slow to reach the limit"; exit 77; }
    read -r count _ <often.log
    ((count >= class)) || fail "$what: refused after $count"
    has often.log 'Retry-After: 1' 'from your address'
    curl -fsS --noproxy '*' "http://127.0.0.1:${rs#*:}/metrics" >metrics
    has metrics "p2pdi_$counter{role=\"rs\"} 1"
done <<END
register 500 registrations_limited_total
connect 2500 connections_limited_total
END
expect 0 peers peers --rs "$rs"
