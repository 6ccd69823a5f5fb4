# BitTorrent as a rival: aria2, Transmission and libtorrent, with opentracker. Sourced by rivals.sh, never run.
# shellcheck shell=bash disable=SC2154 # variables of bench_swarm.sh, net.sh and lib.sh
#
# One torrent has all documents. For a name with -z they are one archive, compressed by zstd 19 before the clock starts;
# unpacking it counts. Peers find each other through the tracker: DHT, local discovery and port mapping are off.
# P0 has checked its files and is known to the tracker when the clock starts. Receivers that are done go on seeding.

tracker_port=6969

torrent_need() { need opentracker transmission-create transmission-show curl python3 tar zstd "$@"; }

# torrent_serve plain|packed: makes the torrent, puts its files into $dir/bt0, and starts the tracker.
torrent_serve() {
    local h
    torrent_form=$1
    for ((h = 0; h <= receivers; h++)); do
        mkdir "$dir/bt$h"
        [[ $h == 0 ]] || mkfifo "$dir/done$h" # nobody waits for P0
        printf '#!/bin/sh\necho >"%s"\n' "$dir/done$h" >"$dir/done$h.sh" # a client runs this when it has everything
        chmod +x "$dir/done$h.sh"
    done
    if [[ $torrent_form == packed ]]; then
        [[ -s $docs.tar.zst ]] || tar -C "$docs" --sort=name -cf - . | zstd -q -19 --long -T0 -o "$docs.tar.zst"
        cp "$docs.tar.zst" "$dir/bt0/torrent"
    else
        cp -r "$docs" "$dir/bt0/torrent"
    fi
    transmission-create -s "$piece_kb" -t "http://$(net_addr rs):$tracker_port/announce" -o "$dir/set.torrent" \
        "$dir/bt0/torrent" >/dev/null
    mkdir "$dir/tracker"
    transmission-show "$dir/set.torrent" | awk '/Hash( v1)?:/ {print $NF}' >"$dir/tracker/whitelist"
    # It makes that directory its root, and reads the list afterwards.
    on rs opentracker -p "$tracker_port" -P "$tracker_port" -d "$dir/tracker" -w whitelist
    listens rs "$tracker_port"
}

# Waits until the tracker knows P0 as a seed. Then starts to watch for the first payload.
torrent_ready() {
    local i url
    url="http://$(net_addr rs):$tracker_port/scrape?info_hash=$(sed 's/../%&/g' "$dir/tracker/whitelist")"
    for ((i = 0; i < 600; i++)); do
        if (net_in rs curl -s "$url") | grep -qa '8:completei1e'; then
            torrent_sent0=$(net_sent h0)
            mkfifo "$dir/payload"
            net_in sw python3 "$here/first_payload.py" "${clients[@]/#/sh}" >"$dir/payload" &
            servers+=($!)
            pids+=($!)
            exec {payload_fd}<"$dir/payload"
            read -r _ <&"$payload_fd"
            return
        fi
        sleep 0.1
    done
    echo "the tracker does not learn that P0 has everything: $(tail -n 3 "$dir/servers.log")" >&2
    return 1
}

# torrent_explain T0: after the round, prints how long the start-up took and how much had to be sent.
torrent_explain() {
    local payload_at=''
    read -r payload_at <&"$payload_fd" || true
    exec {payload_fd}<&-
    [[ -n $payload_at && -e $dir/synced ]] || return 0
    awk -v t0="$1" -v at="$payload_at" 'BEGIN {printf "%.3f\n", at - t0}' >"$dir/startup"
    awk -v last="$(sort -g "$dir"/at* | tail -n 1)" -v size="$(du -sb "$dir/bt0/torrent" | cut -f1)" \
        -v frames="$(($(net_sent h0) - torrent_sent0))" '{
            printf "      start-up %.2f s (%.0f%%), until the first payload reached a receiver; ", $1, 100 * $1 / last
            printf "the torrent has %d bytes; P0 sent %.2f times that in frames\n", size, frames / size
        }' "$dir/startup"
}

# torrent_client HOST: returns when the documents are there.
torrent_client() {
    local h=$1
    read -r _ <"$dir/done$h"
    if [[ $torrent_form == packed ]]; then
        zstd -q -d --long -c "$dir/bt$h/torrent" | tar -C "$dir/got$h" -xf -
    else
        rmdir "$dir/got$h"
        ln -s "$dir/bt$h/torrent" "$dir/got$h"
    fi
}

# ---- aria2: its receivers start with the clock -----------------------------------------------------------

# Below --bt-request-peer-speed-limit it looks for more peers; its manual advises the rate that one hopes for.
aria2_on() { # HOST OPTION...
    on "h$1" aria2c -q --no-conf --enable-dht=false --enable-dht6=false --bt-enable-lpd=false --disable-ipv6 \
        --seed-ratio=0.0 --bt-tracker-interval=1 --bt-request-peer-speed-limit=125M --file-allocation=none \
        --listen-port=6881 --on-bt-download-complete="$dir/done$1.sh" -d "$dir/bt$1" "${@:2}" "$dir/set.torrent"
}
aria2_serve() {
    torrent_serve "${1:-plain}"
    aria2_on 0 --check-integrity
    torrent_ready
}
aria2_go() {
    local c
    for c in "${clients[@]}"; do aria2_on "$c"; done
}
aria2_client() { torrent_client "$1"; }
aria2-z_serve() { aria2_serve packed; }
aria2-z_go() { aria2_go; }
aria2-z_client() { aria2_client "$1"; }

# ---- Transmission and libtorrent: all peers run beforehand, and get the torrent when the clock starts ------

transmission_add() { (net_in "h$1" transmission-remote 127.0.0.1:9091 -a "$dir/set.torrent" >/dev/null); }
transmission_serve() {
    local h
    torrent_serve "${1:-plain}"
    for ((h = 0; h <= receivers; h++)); do
        mkdir "$dir/settings$h"
        printf '{"script-torrent-done-enabled": true, "script-torrent-done-filename": "%s"}\n' "$dir/done$h.sh" \
            >"$dir/settings$h/settings.json"
        on "h$h" transmission-daemon -f -g "$dir/settings$h" -w "$dir/bt$h" -P 51413 -r 127.0.0.1 -p 9091 \
            --no-portmap --no-lpd --no-dht --no-utp --no-blocklist --encryption-tolerated
    done
    for ((h = 0; h <= receivers; h++)); do listens "h$h" 9091; done
    transmission_add 0
    torrent_ready
}
transmission_client() { transmission_add "$1" && torrent_client "$1"; }
transmission-z_serve() { transmission_serve packed; }
transmission-z_client() { transmission_client "$1"; }

# The system's package has the module only for the system's Python.
system_python=/usr/bin/python3
libtorrent_need() {
    "$system_python" -c 'import libtorrent' 2>/dev/null && return
    echo "$(basename "$0"): needs libtorrent for $system_python: contrib/deps bench" >&2
    exit 77
}
libtorrent_add() { echo >"$dir/add$1"; }
libtorrent_serve() {
    local h
    torrent_serve "${1:-plain}"
    for ((h = 0; h <= receivers; h++)); do
        mkfifo "$dir/add$h"
        net_in "h$h" "$system_python" "$here/torrent_peer.py" "$(net_addr "h$h")" "$dir/set.torrent" "$dir/bt$h" \
            "$dir/done$h.sh" <>"$dir/add$h" >>"$dir/servers.log" 2>&1 &
        servers+=($!)
        pids+=($!)
    done
    for ((h = 0; h <= receivers; h++)); do listens "h$h" 6881; done
    libtorrent_add 0
    torrent_ready
}
libtorrent_client() { libtorrent_add "$1" && torrent_client "$1"; }
libtorrent-z_serve() { libtorrent_serve packed; }
libtorrent-z_client() { libtorrent_client "$1"; }
