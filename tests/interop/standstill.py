#!/usr/bin/env python3
"""How long the machine itself stands still: how late a thread wakes that no other may keep waiting, on each processor.

A hypervisor also stops one alone, and with it whoever runs there: no server could have saved that time. Gives its account as the
clients of swap_load.py do (grpc_load/main.cpp), a nap for a call. Without the right to real-time priority (sched(7)) it counts nothing.
"""

import collections
import concurrent.futures
import json
import os
import select
import sys
import time

NAP = 0.005  # seconds; of a standstill it misses up to so much


def goes_first():
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        return False
    return True


def overslept(processor):
    """Naps until standard input has a line or has ended: how many of them were late by how many tenths of a millisecond."""
    os.sched_setaffinity(0, {processor})  # of this thread
    naps = collections.Counter()
    woken = time.monotonic()
    while not select.select([sys.stdin], [], [], NAP)[0]:
        before, woken = woken, time.monotonic()
        naps[int((woken - before - NAP) * 10_000)] += 1
    return naps


def main():
    watched = os.sched_getaffinity(0) if goes_first() else ()
    while True:
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as threads:
            naps = sum(threads.map(overslept, watched), collections.Counter())
        asked = sys.stdin.readline()
        print(json.dumps({"errors": [], "took": naps}), flush=True)
        if not asked:
            return


if __name__ == "__main__":
    main()
