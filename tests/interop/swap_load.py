"""A server with two versions each of netrpc and gRPC, under clients that nobody here wrote.

16 calls in flight each: Go's net/rpc over hashicorp's yamux, grpc-js and gRPC's C++ library, these two with a stream as well.
"""

import collections
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/system"), str(ROOT / "tests/interop/grpc")]

from npm import HERE, PACKAGES, install_packages  # noqa: E402
from process import settles  # noqa: E402
from server import PLUGINS, Server, command  # noqa: E402

PROTO = ROOT / "tests/peer/grpc_echo/echo.proto"
SWAPPED = ("netrpc", "grpc")
IN_FLIGHT = 16
STREAM_MS = 500
LIMIT = 60
LATE = 20  # ms beyond the p99.9 at rest
# By itself V8 collects in five threads, whatever the machine, and stops all calls until the last of them has had a processor.
# A pause also grows with the garbage, of which grpc-js leaves 10 KiB a call to the full collections.
NODE = ("node", "--v8-pool-size=1", "--no-parallel-scavenge", "--max-semi-space-size=2", "--heap-growing-percent=20")


class Latencies:
    """Of the accounts of one client, in ms."""

    def __init__(self, *accounts):
        took = sum((collections.Counter(account["took"]) for account in accounts), collections.Counter())
        self.counts = sorted((int(tenths) / 10, calls) for tenths, calls in took.items())
        self.calls = self.above(-1)
        self.p999 = next(ms for ms, _ in self.counts if self.above(ms) <= self.calls / 1000)
        self.worst = self.counts[-1][0]

    def above(self, limit):
        return sum(calls for ms, calls in self.counts if ms > limit)

    def beside(self, rest):
        return f"{self.calls} calls, p99.9 {self.p999} ms, worst {self.worst} ms, {self.above(rest.p999 + LATE)} late"


def standstills(*accounts):
    """What standstill.py has seen, in words."""
    if not any(account["took"] for account in accounts):
        return "not watched"
    naps = Latencies(*accounts)
    return f"{naps.worst} ms at most, {naps.above(LATE)} times more than {LATE}"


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

    def close(self):
        if self.child.poll() is None:
            self.child.kill()
            self.child.wait()
        self.child.stdout.close()


class SwapLoad:
    """`server`, its `clients` by name, and standstill.py as `machine`; `enter` is given what has to be left in the end."""

    def __init__(self, enter):
        install_packages()
        directory = pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="sy-swap-")))
        self.files = {name: [directory / f"{name}.so", directory / f"{name}_next.so"] for name in SWAPPED}
        for name, files in self.files.items():
            for file, source in zip(files, [PLUGINS / f"{name}.so", os.environ[f"{name.upper()}_NEXT"]]):
                shutil.copy(source, file)
                file.chmod(0o755)
        self.server = enter(Server(
            swap={"window": "0s"},
            limits={"drain_timeout": "20s"},
            listeners=[
                {"name": "server", "address": "127.0.0.1:0"},
                {"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"},
            ],
            plugins={name: {"library": files[0]} for name, files in self.files.items()} | {"echo": {"library": "grpc_echo.so"}},
        ))  # fmt: skip
        self.swaps = 0

        grpc = "127.0.0.1:%d" % self.server.addresses["grpc"][1]
        clients = {
            "Go, net/rpc over yamux": (os.environ["INTEROP_NETRPC"], "-address", "%s:%d" % self.server.address, "-load", IN_FLIGHT),
            "grpc-js": (*NODE, HERE / "load.js", PROTO, grpc, IN_FLIGHT, STREAM_MS),
            "gRPC C++": (os.environ["INTEROP_GRPC_LOAD"], grpc, IN_FLIGHT, STREAM_MS),
        }
        # So that the clients wait less for each other (DECISIONS.md): Go runs on one processor at a time, and each has a
        # session, and with it the same share of the processors as the server (sched(7), autogroup).
        environment = {**os.environ, "NODE_PATH": str(PACKAGES / "node_modules"), "GOMAXPROCS": "1"}
        self.clients = {name: enter(contextlib.closing(Client(*words, env=environment, start_new_session=True))) for name, words in clients.items()}
        self.machine = enter(contextlib.closing(Client(sys.executable, "-B", pathlib.Path(__file__).with_name("standstill.py"))))

    def accounts(self):
        """What each client has seen since it was last asked, by name; and what the machine has."""
        return {name: client.account() for name, client in self.clients.items()}, self.machine.account()

    def swap(self):
        """The plugin whose turn it is, to its other version, once the one before has left. The answer of the command."""
        turn, which = divmod(self.swaps, len(SWAPPED))
        name = SWAPPED[which]
        self.swaps += 1
        self.wait_until_alone(name)
        said = command("plugin", "swap", name, self.files[name][(turn + 1) % 2], "--json", "--socket", self.server.socket)
        return json.loads(said.splitlines()[-1])

    def wait_until_alone(self, *names):
        """Until one generation of each is left."""

        def alone():
            return all(len(plugin["generations"]) == 1 for plugin in self.server.status()["plugins"] if plugin["name"] in names)

        assert settles(alone), f"an old {' or '.join(names)} stays"
