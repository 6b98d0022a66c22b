#!/usr/bin/env python3
"""What swaps add to the slowest calls of three foreign clients, and what those take anyway.

The server and the load are those of the test interop:swap, which compares minutes of swaps with one minute of rest. Here the
two take turns of equal length, so that the machine's own delays have the same chance in both. After `make test`; as root it
also sees the machine stand still.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
for variable, built in {
    "INTEROP_NETRPC": "bin/interop_netrpc",
    "INTEROP_GRPC_LOAD": "bin/interop_grpc_load",
    "NETRPC_NEXT": "tests/system/swapped/netrpc_next.so",
    "GRPC_NEXT": "tests/plugins/grpc/replacement/next/grpc_next.so",
}.items():
    os.environ.setdefault(variable, str(ROOT / "build/release" / built))
sys.path.insert(0, str(ROOT / "tests/interop"))

from swap_load import LATE, SWAPPED, Latencies, SwapLoad, standstills  # noqa: E402

WARM_UP = 10  # seconds


def take_turns(load, pairs, swaps):
    """The accounts of the turns with swaps, and of those at rest."""
    swapping, resting = [], []
    time.sleep(WARM_UP)
    load.accounts()
    for pair in range(pairs):
        begun = time.monotonic()
        for _ in range(swaps):
            load.swap()
        load.wait_until_alone(*SWAPPED)
        swapping.append(load.accounts())
        took = time.monotonic() - begun
        time.sleep(took)
        resting.append(load.accounts())
        print(f"pair {pair + 1} of {pairs}: {swaps} swaps in {took:.1f} s", file=sys.stderr, flush=True)
    return swapping, resting


def compare(name, swapping, resting):
    """Prints the rows of one client from its accounts."""
    print(name)
    pairs = [(Latencies(swapped), Latencies(rest)) for swapped, rest in zip(swapping, resting)]
    for figure, label in (("calls", "calls a turn"), ("p999", "p99.9 of a turn, ms"), ("worst", "worst of a turn, ms")):
        values = [(getattr(swapped, figure), getattr(rest, figure)) for swapped, rest in pairs]
        ratio = statistics.median(swapped / rest for swapped, rest in values)
        print(f"  {label:42}", *(f"{statistics.median(turns):9.6g}" for turns in zip(*values)), f"{ratio:6.2f}")
    both = Latencies(*swapping), Latencies(*resting)
    usual = both[1].p999
    print(f"  {'worst of all above the p99.9 at rest, ms':42}", *(f"{calls.worst - usual:9.1f}" for calls in both))
    print(f"  {f'calls more than {LATE} ms above it':42}", *(f"{calls.above(usual + LATE):9}" for calls in both))


def count(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text} is no number from 1 on")
    return int(text)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pairs", type=count, default=20, help="of turns (default: %(default)s)")
    parser.add_argument("--swaps", type=count, default=100, help="in a turn (default: %(default)s)")
    arguments = parser.parse_args()
    with contextlib.ExitStack() as stack:
        turns = take_turns(SwapLoad(stack.enter_context), arguments.pairs, arguments.swaps)

    print(f"{'':44}", f"{'swapping':>9} {'at rest':>9} {'ratio':>6}")
    for name in turns[0][0][0]:
        compare(name, *([clients[name] for clients, _ in kind] for kind in turns))
    print("a processor stood still: {}; at rest {}".format(*(standstills(*(machine for _, machine in kind)) for kind in turns)))
    errors = [f"{name}: {error}" for kind in turns for clients, _ in kind for name, seen in clients.items() for error in seen["errors"]]
    return "\n".join(errors) or 0


if __name__ == "__main__":
    sys.exit(main())
