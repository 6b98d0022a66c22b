#!/usr/bin/env python3
"""netrpc and gRPC swapped by turns under the foreign clients of swap_load.py: no call fails, and nothing is left behind.

How late calls were is printed, beside what they took before the first swap and how long the machine itself has stood
still; it is not judged here.
"""

import contextlib
import pathlib
import re
import statistics
import time
import unittest

from swap_load import SWAPPED, Latencies, SwapLoad, standstills  # first: it says where the others are
from process import settles
from server import LOOPS, SOAK

SWAPS = 2000 if SOAK else 50  # half of them of each
WARM_UP = 10 if SOAK else 3
QUIET = 60 if SOAK else 3  # seconds of calls before the first swap
SETTLED = 10  # swaps after which nothing grows any more
# Threads that gRPC keeps for the process and not for a plugin; it starts and ends them as it likes.
GRPC_THREADS = ("grpc_", "default-exec", "resolver-exec", "event_engine", "timer_manager")


class SwapUnderForeignClients(unittest.TestCase):
    def setUp(self):
        self.load = SwapLoad(self.enterContext)
        self.server = self.load.server

    def mapped(self):
        return set(re.findall(r"\S+/plugins/\S+\.so", self.server.proc("maps")))

    def footprint(self):
        self.load.wait_until_alone(*SWAPPED)
        self.assertEqual(len(self.mapped()), len(SWAPPED) + 1, "old generations are unmapped")
        return self.threads(), self.server.memory(), self.server.descriptors()

    def threads(self):
        names = []
        for task in pathlib.Path(f"/proc/{self.server.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended meanwhile
                names.append(task.joinpath("comm").read_text().strip())
        return sorted(name for name in names if not name.startswith(GRPC_THREADS))

    def test_no_call_fails(self):
        time.sleep(WARM_UP)
        self.load.accounts()  # what it took to begin is nobody's measure
        time.sleep(QUIET)
        quiet, machine_at_rest = self.load.accounts()

        flips, descriptors = [], []
        for number in range(SWAPS):
            flips.append(self.load.swap())
            if number == SETTLED:
                threads, memory, _ = self.footprint()
            if number >= SETTLED and number % 10 == 0:
                descriptors.append(self.footprint()[2])
        threads_after, memory_after, _ = self.footprint()
        # A connection that a client is about to leave counts for a moment; what has leaked stays.
        usual = statistics.median(descriptors[:3])
        self.assertTrue(settles(lambda: self.server.descriptors() <= usual), f"descriptors: {descriptors}")

        print(f"a processor stood still: {standstills(self.load.machine.end())}; at rest {standstills(machine_at_rest)}")
        for name, client in self.load.clients.items():
            account = client.end()
            rest, swapped = Latencies(quiet[name]), Latencies(account)
            print(f"{name}: {swapped.beside(rest)}; at rest {rest.beside(rest)}")
            for seen in (quiet[name], account):
                self.assertEqual(seen["errors"], [], name)
            self.assertGreater(swapped.calls, SWAPS, name)
        grown = (memory_after - memory) / (SWAPS - SETTLED)
        took = [flip["flip_us"] for flip in flips]
        print(
            f"{SWAPS} swaps: flip {statistics.median(took)} us, at most {max(took)} us, "
            f"{sum(flip['flip_real_time'] for flip in flips)} at real-time priority; {grown:.1f} KiB a swap; "
            f"{len(threads_after)} threads but gRPC's; {min(descriptors)} to {max(descriptors)} descriptors",
            flush=True,
        )
        self.assertEqual(threads_after, threads)
        # Over 40 swaps a MiB of buffers that are full or not is 25 KiB a swap, and each thread has a heap of its own to fill.
        self.assertLessEqual(grown, 64 if SOAK else 64 * max(LOOPS, 2), "KiB a swap")


if __name__ == "__main__":
    unittest.main()
