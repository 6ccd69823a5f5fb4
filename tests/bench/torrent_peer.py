"""torrent_peer.py ADDRESS TORRENT DIRECTORY DONE: a BitTorrent peer on libtorrent, the engine of qBittorrent.

It adds the torrent once it has read a line. When it has everything, it runs the program DONE, and goes on seeding.
The first holder does not use super-seeding: libtorrent 2.0.8 then sends nothing for ten seconds.
"""
import subprocess
import sys

import libtorrent

address, torrent, directory, done = sys.argv[1:]
session = libtorrent.session({
    "listen_interfaces": f"{address}:6881",
    "alert_mask": libtorrent.alert.category_t.status_notification,
    # It finds peers only through the tracker, and through other peers.
    "enable_dht": False, "dht_bootstrap_nodes": "", "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
    # Plain TCP, as p2pdi uses here. uTP would give way to other traffic.
    "enable_outgoing_utp": False, "enable_incoming_utp": False, "out_enc_policy": libtorrent.enc_policy.disabled,
    # It serves all peers at once, and reacts sooner than it would among thousands.
    "unchoke_slots_limit": -1, "smooth_connects": False, "tick_interval": 100,
    # It asks for little in advance. Otherwise several receivers ask the first holder for the same pieces.
    "whole_pieces_threshold": 0, "request_queue_time": 1,
})
download = libtorrent.add_torrent_params()
download.ti = libtorrent.torrent_info(torrent)
download.save_path = directory
download.flags &= ~(libtorrent.torrent_flags.paused | libtorrent.torrent_flags.auto_managed)  # no queue of torrents

sys.stdin.readline()
session.add_torrent(download)
while True:
    session.wait_for_alert(1000)
    if any(isinstance(alert, libtorrent.torrent_finished_alert) for alert in session.pop_alerts()):
        subprocess.run([done], check=True)
