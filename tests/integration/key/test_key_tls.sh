#!/bin/bash
# The TLS of a network with a key, against OpenSSL's own client and server (docs/PROTOCOL.md).
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

command -v openssl >/dev/null || { echo "no openssl here"; exit 77; }

# The example of docs/PROTOCOL.md.
secret=000102030405060708090a0b0c0d0e0f
export P2PDI_KEY=$work/key
"$P2PDI" key add <<<000G-40R4-0M30-E209-185G-R38E-1WNR 2>add.err
hmac() { printf %s "$1" | openssl dgst -sha256 -mac HMAC -macopt "hexkey:$secret" | sed 's/.* //'; }
name=$(hmac 'p2pdi1 name' | cut -c 1-8)
identity=p2pdi1.$name.0123456789abcdef

# ask ARGUMENT...: s_client asks the peer for a document.
ask() {
    printf 'GET RFC 8601 P2P-DI/1.0\r\nConnection: close\r\n\r\n' |
        timeout "$patience" openssl s_client -connect "$at" -quiet "$@" >answer 2>client.err
}

document b.rfcs 8601 5000
offering b
offer b 1
ask -psk_identity "$identity" -psk "$(hmac "$identity")" || fail 's_client fails, or misses the end of TLS'
has answer 'P2P-DI/1.0 200 OK'
tail -c "$(stat -c %s b.rfcs/rfc8601.txt)" answer | cmp - b.rfcs/rfc8601.txt
while read -r -a wrong; do
    ! ask "${wrong[@]}" || fail "s_client ${wrong[*]} is accepted"
    [[ ! -s answer ]] || fail "s_client ${wrong[*]} gets an answer"
done <<END
-tls1_3
-psk_identity $identity -psk $(hmac other)
-psk_identity $identity -psk $(hmac "$identity") -tls1_2
-psk_identity p2pdi1.$name -psk $(hmac "p2pdi1.$name")
END

# A server that shows a certificate in place of the key gets no request.
openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -keyout server.pem -out certificate.pem 2>req.err
mkfifo server.in
openssl s_server -accept 127.0.0.1:0 -cert certificate.pem -key server.pem <>server.in >server.log 2>&1 &
pid[server]=$!
says server.log ACCEPT
expect 3 certified peers --rs "$(sed -n 's/^ACCEPT //p' server.log)"
has certified.err 'it does not use a network key'
has_not server.log PQUERY

# A program refuses its own requests if they are sent back to it. The relay itself works for others.
python3 -c '
import select, socket
s = socket.create_server(("127.0.0.1", 0))
print("port", s.getsockname()[1], flush=True)
while True:
    a = s.accept()[0]
    b = socket.create_connection(("127.0.0.1", int(open("target").read())))
    with a, b:
        try:
            while data := (ready := select.select([a, b], [], [])[0][0]).recv(65536):
                (b if ready is a else a).sendall(data)
        except OSError:
            pass' >relay.log &
pid[relay]=$!
says relay.log port
echo "${rs#*:}" >target
rs=127.0.0.1:$(cut -d ' ' -f 2 relay.log)
expect 0 relayed peers --rs "$rs"
start_peer self --manual
echo "${at#*:}" >target
say self pquery
event self error
[[ $line == *'it does not recognise your key'* ]] || fail "it answers itself: $line"
