#!/bin/bash
# An address that registers or connects too often gets 429, and others do not. A class behind one router gets none.
# shellcheck source=tests/integration/cable.sh
source "$(dirname "$0")/cable.sh"

# Prints how many requests were answered before the first 429, and that answer. It sends 250 before it waits, since time
# makes up for what it has used. It prints nothing if this machine cannot outrun the limit.
cat >often.py <<'END'
import socket, sys, time
what, host, port = sys.argv[1], *sys.argv[2].split(":")
def ask(request):
    s = socket.create_connection((host, int(port)))
    s.sendall(request)
    return s
def answers():
    if what == "register":  # with a cookie that the server does not know, so that it waits for no disk
        request = b"REGISTER P2P-DI/1.0\r\nPort: 20001\r\nCookie: 1\r\n"
        with ask((request + b"\r\n") * 249 + request + b"Connection: close\r\n\r\n") as s:
            return s.makefile().read().split("P2P-DI/1.0")[1:]
    return [s.recv(4096).decode() for s in [ask(b"LEAVE P2P-DI/1.0\r\n\r\n") for _ in range(250)]]
count, end = 0, time.monotonic() + 30
while time.monotonic() < end:
    for answer in answers():
        if " 429 " in answer:
            print(count, answer)
            sys.exit()
        assert " 401 " in answer, answer
        count += 1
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
    grep -q "^p2pdi_$counter{role=\"rs\"} [1-9]" metrics || fail "$counter is 0"
done <<END
register 500 registrations_limited_total
connect 2500 connections_limited_total
END
expect 0 peers peers --rs "$rs"
