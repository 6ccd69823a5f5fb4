"""For test_student_polls.sh: advances the stopped clock of a peer (preload/stopped_clock.c), until it is killed.

    poll_clock.py CLOCK-FILE PID

The peer takes an answer that needs a second for a poll that was held. On a busy machine any answer may need so long.
So the clock only creeps while the peer has a thread that polls. It cannot stand, since that thread also pauses.
"""
import contextlib
import mmap
import pathlib
import sys
import time

LOOK_S = 0.01
STEP_US = 50000  # faster than real time, so that the rounds come sooner
CREEP_US = 500


def is_polling(threads):
    with contextlib.suppress(OSError):  # a thread has just ended
        return any((thread / "comm").read_text().startswith("poll ") for thread in threads.iterdir())
    return True


def main():
    threads = pathlib.Path("/proc", sys.argv[2], "task")
    with open(sys.argv[1], "r+b") as file:
        now_us = memoryview(mmap.mmap(file.fileno(), 8)).cast("q")
    while True:
        time.sleep(LOOK_S)
        now_us[0] += CREEP_US if is_polling(threads) else STEP_US


main()
