"""first_payload.py PORT...: runs on the switch of net.sh, and notes when a receiver has its first block of BitTorrent.

It prints "watching". Once one of these ports has sent a block's worth of bytes, it prints the time since 1970.
Handshakes and the tracker's answers are far smaller than that.
"""
import sys
import time
from pathlib import Path

BLOCK_BYTES = 16384
PAUSE_S = 0.005
SENT_BYTES_COLUMN = 8


def sent_bytes():
    rows = (line.split(":") for line in Path("/proc/net/dev").read_text().splitlines()[2:])
    return {name.strip(): int(counts.split()[SENT_BYTES_COLUMN]) for name, counts in rows}


before = now = sent_bytes()
print("watching", flush=True)
while all(now[port] - before[port] < BLOCK_BYTES for port in sys.argv[1:]):
    time.sleep(PAUSE_S)
    now = sent_bytes()
print(time.time())
