#!/bin/bash
# A million requests of all kinds at a peer and at a server: all are answered, and neither has more descriptors,
# threads or memory than after the first of them. REQUESTS=n.
# shellcheck source=tests/torture/lib.sh
source "$(dirname "$0")/lib.sh"
export P2PDI_WORKERS=4 # each takes memory when it first works, and their default number follows the cores

requests=${REQUESTS:-$(full 16000 1000000)}

crowd_patience=7200

for ((i = 0; i < 40; i++)); do document b.rfcs $((91000 + i)) $((50 + 40 * i)); done
start_rs rs
start_peer b --workers 4 --search=no # the memory for indexing is not that of requests
offer b 40
register 2000

cat >b.requests <<'END'
GET RFC 91000 P2P-DI/1.0|Host: a||
GET RFC 91007 P2P-DI/1.0|Host: a|Accept-Encoding: zstd||
GET RFC 91013 P2P-DI/1.0|Host: a|Range: bytes=100-2000||
GET RFC 91039 P2P-DI/1.0|Host: a||
GET RFC 91021 P2P-DI/1.0|Host: a||
GET RFC 92000 P2P-DI/1.0|Host: a||
GET RFC-Index P2P-DI/1.0|Host: a||
GET RFC-Index P2P-DI/1.0|Host: a|Scope: own|Accept-Encoding: zstd||
PROBE P2P-DI/1.0|Nonce: abc||
GET /rfc/91011.txt HTTP/1.1|Host: a||
GET /rfc/91011.txt HTTP/1.1|Host: a|Accept-Encoding: gzip||
GET /rfc/91030.txt HTTP/1.1|Host: a|Range: bytes=-100||
GET /index.json HTTP/1.1|Host: a||
GET /rfc/ HTTP/1.1|Host: a||
GET /metrics HTTP/1.1|Host: a||
PQUERY P2P-DI/1.0||
nonsense||
END
cat >rs.requests <<END
PQUERY P2P-DI/1.0|Host: a||
PQUERY P2P-DI/1.0|Host: a|Cookie: $cookie||
PQUERY P2P-DI/1.0|Host: a|Limit: 1||
KEEP-ALIVE P2P-DI/1.0|Cookie: $cookie||
KEEP-ALIVE P2P-DI/1.0|Cookie: $cookie||
KEEP-ALIVE P2P-DI/1.0|Cookie: 1||
PQUERY P2P-DI/1.0|Cookie: 1||
REGISTER P2P-DI/1.0|Cookie: $cookie|Port: 2000||
LEAVE P2P-DI/1.0|Cookie: $cookie||
GET /peers.tsv HTTP/1.1|Host: a||
GET /peers.json HTTP/1.1|Host: a|Accept-Encoding: gzip||
GET /metrics HTTP/1.1|Host: a||
GET / HTTP/1.1|Host: a||
GET RFC 91000 P2P-DI/1.0||
nonsense||
END

# look NAME: "descriptors threads KiB" of that program, when its clients have gone.
look() {
    local p=${pid[$1]}
    echo "$(find "/proc/$p/fd" -mindepth 1 | wc -l) $(sed -n 's/^Threads:[[:space:]]*//p' "/proc/$p/status")" \
        "$(sed -n 's/^VmRSS:[[:space:]]*\([0-9]*\) kB/\1/p' "/proc/$p/status")"
}
# quiet ADDRESS: its clients have gone, but the one who asks.
quiet() { eventually has_one_client "$1"; }
has_one_client() { [[ $(curl -fsS "http://$1/metrics" | sed -n 's/^p2pdi_connections_open{.*} //p') == 1 ]]; }

figures=''
for name in b rs; do
    address=$at
    [[ $name == b ]] || address=$rs
    start_crowd "${address##*:}"
    crowd requests "${address##*:}" $((requests / 10)) "$name.requests"
    quiet "$address"
    read -r fds threads kib <<<"$(look "$name")"
    crowd requests "${address##*:}" $((requests * 9 / 10)) "$name.requests"
    read -r answered failed rate <<<"$answer"
    quiet "$address"
    read -r fds_after threads_after kib_after <<<"$(look "$name")"
    figures+="$name: $((answered + requests / 10)) answered ($rate/s), $failed failed, descriptors $fds to $fds_after,"
    figures+=" threads $threads to $threads_after, memory $kib to $kib_after KiB; "
    ((failed == 0)) || fail "$figures"
    # curl's own connection may still be there.
    # The server starts up to eight threads when many peers register at the same time.
    ((fds_after <= fds + 1 && threads_after <= threads + 8)) || fail "$figures"
    [[ ${VARIANT-release} != release ]] || ((kib_after <= kib + 1024)) || fail "$figures"
    end_crowd
done
row "${figures%; }"
say b quit
ended b 0
