#!/usr/bin/env python3
"""netrpc and gRPC swapped by turns under clients that nobody here wrote: no call fails, and nothing is left behind.

16 calls in flight each: Go's net/rpc over hashicorp's yamux, grpc-js and gRPC's C++ library, these two with a stream as
well. How late calls were is printed, beside what they took before the first swap and how long the machine itself has stood
still; it is not judged here.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/system"), str(ROOT / "tests/interop/grpc")]

from npm import HERE, PACKAGES, install_packages  # noqa: E402
from process import settles  # noqa: E402
from server import LOOPS, PLUGINS, SOAK, Server, command  # noqa: E402

PROTO = ROOT / "tests/peer/grpc_echo/echo.proto"
IN_FLIGHT = 16
STREAM_MS = 500
SWAPS = 2000 if SOAK else 50  # half of them of each
WARM_UP = 10 if SOAK else 3
QUIET = 60 if SOAK else 3  # seconds of calls before the first swap
SETTLED = 10  # swaps after which nothing grows any more
# Threads that gRPC keeps for the process and not for a plugin; it starts and ends them as it likes.
GRPC_THREADS = ("grpc_", "default-exec", "resolver-exec", "event_engine", "timer_manager")
LIMIT = 60
LATE = 20  # ms beyond the p99.9 at rest
# By itself V8 collects in five threads, whatever the machine, and stops all calls until the last of them has had a processor.
# A pause also grows with the garbage, of which grpc-js leaves 10 KiB a call to the full collections.
NODE = ("node", "--v8-pool-size=1", "--no-parallel-scavenge", "--max-semi-space-size=2", "--heap-growing-percent=20")


class Latencies:
    """Of a client's account, in ms."""

    def __init__(self, account):
        self.counts = sorted((int(tenths) / 10, calls) for tenths, calls in account["took"].items())
        self.calls = self.above(-1)
        self.p999 = next(ms for ms, _ in self.counts if self.above(ms) <= self.calls / 1000)

    def above(self, limit):
        return sum(calls for ms, calls in self.counts if ms > limit)

    def beside(self, rest):
        return f"{self.calls} calls, p99.9 {self.p999} ms, worst {self.counts[-1][0]} ms, {self.above(rest.p999 + LATE)} late"


def standstills(account):
    """What standstill.py has seen, in words."""
    if not account["took"]:
        return "not watched"
    naps = Latencies(account)
    return f"{naps.counts[-1][0]} ms at most, {naps.above(LATE)} times more than {LATE}"


class Client:
    """A load in a process of its own; it says what it has seen when it is asked."""

    def __init__(self, *command, **options):
        self.child = subprocess.Popen(
            [str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options
        )

    def account(self):
        self.child.stdin.write("\n")
        self.child.stdin.flush()
        return json.loads(self.child.stdout.readline())

    def end(self):
        self.child.stdin.close()
        account = json.loads(self.child.stdout.readline())
        if self.child.wait(LIMIT) != 0:
            raise AssertionError(f"exit code {self.child.returncode}")
        return account

    def kill(self):
        if self.child.poll() is None:
            self.child.kill()
            self.child.wait()
        self.child.stdout.close()


class SwapUnderForeignClients(unittest.TestCase):
    def setUp(self):
        install_packages()
        scratch = tempfile.TemporaryDirectory(prefix="sy-swap-")
        self.addCleanup(scratch.cleanup)
        directory = pathlib.Path(scratch.name)
        self.files = {
            "netrpc": [directory / "netrpc.so", directory / "netrpc_next.so"],
            "grpc": [directory / "grpc.so", directory / "grpc_next.so"],
        }
        sources = [PLUGINS / "netrpc.so", os.environ["NETRPC_NEXT"], PLUGINS / "grpc.so", os.environ["GRPC_NEXT"]]
        for file, source in zip(sum(self.files.values(), []), sources):
            shutil.copy(source, file)
            file.chmod(0o755)
        self.server = self.enterContext(Server(
            swap={"window": "0s"},
            limits={"drain_timeout": "20s"},
            listeners=[
                {"name": "server", "address": "127.0.0.1:0"},
                {"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"},
            ],
            plugins={name: {"library": files[0]} for name, files in self.files.items()} | {"echo": {"library": "grpc_echo.so"}},
        ))  # fmt: skip

    def start_clients(self):
        grpc = "127.0.0.1:%d" % self.server.addresses["grpc"][1]
        clients = {
            "Go, net/rpc over yamux": (os.environ["INTEROP_NETRPC"], "-address", "%s:%d" % self.server.address, "-load", IN_FLIGHT),
            "grpc-js": (*NODE, HERE / "load.js", PROTO, grpc, IN_FLIGHT, STREAM_MS),
            "gRPC C++": (os.environ["INTEROP_GRPC_LOAD"], grpc, IN_FLIGHT, STREAM_MS),
        }
        # So that the clients wait less for each other (DECISIONS.md): Go runs on one processor at a time, and each has a
        # session, and with it the same share of the processors as the server (sched(7), autogroup).
        environment = {**os.environ, "NODE_PATH": str(PACKAGES / "node_modules"), "GOMAXPROCS": "1"}
        self.clients = {}
        for name, words in clients.items():
            self.clients[name] = Client(*words, env=environment, start_new_session=True)
            self.addCleanup(self.clients[name].kill)
        self.machine = Client(sys.executable, "-B", pathlib.Path(__file__).with_name("standstill.py"))
        self.addCleanup(self.machine.kill)

    def swap(self, name, file):
        said = command("plugin", "swap", name, file, "--json", "--socket", self.server.socket)
        return json.loads(said.splitlines()[-1])

    def alone(self, name):
        """Waits until one generation of `name` is left."""

        def one():
            plugins = self.server.status()["plugins"]
            return len(next(plugin for plugin in plugins if plugin["name"] == name)["generations"]) == 1

        self.assertTrue(settles(one), f"an old {name} stays")

    def mapped(self):
        return set(re.findall(r"\S+/plugins/\S+\.so", self.server.proc("maps")))

    def footprint(self):
        for name in self.files:
            self.alone(name)
        self.assertEqual(len(self.mapped()), len(self.files) + 1, "old generations are unmapped")
        return self.threads(), self.server.memory(), self.server.descriptors()

    def threads(self):
        names = []
        for task in pathlib.Path(f"/proc/{self.server.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended meanwhile
                names.append(task.joinpath("comm").read_text().strip())
        return sorted(name for name in names if not name.startswith(GRPC_THREADS))

    def test_no_call_fails(self):
        self.start_clients()
        time.sleep(WARM_UP)
        for client in (*self.clients.values(), self.machine):
            client.account()  # what it took to begin is nobody's measure
        time.sleep(QUIET)
        quiet = {name: client.account() for name, client in self.clients.items()}
        machine_at_rest = self.machine.account()

        flips, descriptors = [], []
        for number in range(SWAPS):
            name = ["netrpc", "grpc"][number % 2]
            self.alone(name)
            flips.append(self.swap(name, self.files[name][(number // 2 + 1) % 2]))
            if number == SETTLED:
                threads, memory, _ = self.footprint()
            if number >= SETTLED and number % 10 == 0:
                descriptors.append(self.footprint()[2])
        threads_after, memory_after, _ = self.footprint()
        # A connection that a client is about to leave counts for a moment; what has leaked stays.
        usual = statistics.median(descriptors[:3])
        self.assertTrue(settles(lambda: self.server.descriptors() <= usual), f"descriptors: {descriptors}")

        print(f"a processor stood still: {standstills(self.machine.end())}; at rest {standstills(machine_at_rest)}")
        for name, client in self.clients.items():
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
