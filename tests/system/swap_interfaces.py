#!/usr/bin/env python3
"""A provider swapped under those that have registered with it, and they under it: no call fails."""

import json
import pathlib
import select
import shutil
import tempfile
import threading
import time
import unittest

import wire
from canary import Canary
from process import settles
from server import PLUGINS, SANITIZED, SOAK, Server, command
from swap import VERSIONS
from swap_load import Load

SWAPS = 100 if SOAK else 6 if SANITIZED else 12
LASTS = 60 if SOAK else 0  # seconds of a long stream at least, which ends when a swap has been refused because of it
LIMIT = 240  # seconds of one at most
ECHO = PLUGINS.parent.parent / "lib/switchyard/grpc_echo.so"


class Interfaces(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = tempfile.TemporaryDirectory(prefix="sy-interfaces-")
        cls.directory = pathlib.Path(cls.scratch.name)
        for file in (PLUGINS / "netrpc.so", VERSIONS / "netrpc_next.so", VERSIONS / "answerer.so", VERSIONS / "answerer_drops.so", PLUGINS / "grpc.so", ECHO):
            shutil.copy(file, cls.directory)
            (cls.directory / file.name).chmod(0o755)

    @classmethod
    def tearDownClass(cls):
        cls.scratch.cleanup()

    def swap(self, server, plugin, file):
        said = command("plugin", "swap", plugin, self.directory / file, "--json", "--socket", server.socket)
        return json.loads(said.splitlines()[-1])

    def plugin(self, server, name):
        return next(plugin for plugin in server.status()["plugins"] if plugin["name"] == name)

    def alone(self, server, name):
        self.assertTrue(settles(lambda: len(self.plugin(server, name)["generations"]) == 1), name)

    def test_netrpc_and_an_answerer(self):
        with Server(
            swap={"window": "0s"},
            limits={"drain_timeout": "20s"},
            plugins={name: {"library": self.directory / f"{name}.so"} for name in ("netrpc", "answerer")},
        ) as server:
            load = Load(server.address, "Answer.Now")
            self.addCleanup(load.kill)
            for number in range(SWAPS):
                if number % 2:
                    self.swap(server, "netrpc", ["netrpc_next.so", "netrpc.so"][number // 2 % 2])
                    self.alone(server, "netrpc")
                else:
                    self.swap(server, "answerer", "answerer.so")
                    self.alone(server, "answerer")
            account = load.end()
            self.assertEqual(account["errors"], [])
            print(f"net/rpc: {account['calls']} calls, {SWAPS} swaps, worst {1000 * account['worst']:.1f} ms", flush=True)

    def test_a_blocked_call_is_answered_when_its_registrant_leaves(self):
        with Server(
            swap={"window": "0s"},
            plugins={name: {"library": self.directory / f"{name}.so"} for name in ("netrpc", "answerer")},
        ) as server, wire.dial(server.address) as connection:
            wire.send(connection, bytes([wire.RPC]) + wire.request(1, "Answer.Later"))
            self.assertTrue(settles(lambda: self.plugin(server, "netrpc")["connections"] == 1))
            self.swap(server, "answerer", "answerer.so")
            self.assertEqual(wire.read_exactly(connection, len(wire.response(1, "Answer.Later"))), wire.response(1, "Answer.Later"))
            self.alone(server, "answerer")
            wire.call(connection, wire.request(2, "Answer.Now"), wire.response(2, "Answer.Now"))

    def is_taken_back(self, server, name, why):
        self.assertTrue(settles(lambda: why in command("plugin", "why", name, "--socket", server.socket)))
        self.assertEqual(self.plugin(server, name)["generation"], 1)

    def test_a_version_that_drops_its_calls_is_taken_back(self):
        with Server(
            swap={"window": "10m"},
            plugins={name: {"library": self.directory / f"{name}.so"} for name in ("netrpc", "answerer")},
        ) as server:
            self.swap(server, "answerer", "answerer_drops.so")
            for _ in range(10):
                with wire.dial(server.address) as connection:
                    wire.send(connection, bytes([wire.RPC]) + wire.request(1, "Answer.Now"))
                    self.assertEqual(wire.read_to_end(connection), b"")
            self.is_taken_back(server, "answerer", "generation 2 failed 10 of its 10 calls within")
            with wire.dial(server.address) as connection:
                wire.call(connection, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"), bytes([wire.RPC]))

    def test_a_service_is_taken_back_for_its_own_faults_alone(self):
        import grpc
        from echo_client import STEP, Echo, request

        with Server(
            swap={"window": "10m"},
            listeners=[{"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"}],
            plugins={name: {"library": self.directory / f"{name}.so"} for name in ("grpc", "grpc_echo")},
        ) as server, Echo("%s:%d" % server.address) as echo:
            self.swap(server, "grpc_echo", "grpc_echo.so")
            of_code = {code.name: request(code=code.value[0]) for code in grpc.StatusCode}
            for message in [b"\xff", of_code["UNKNOWN"], of_code["INVALID_ARGUMENT"], of_code["NOT_FOUND"]] * 5:
                self.assertRaises(grpc.RpcError, echo.mirror, message, timeout=STEP)
            self.assertRegex(command("plugin", "why", "grpc_echo", "--socket", server.socket), r"calls +20\n +failed calls 0\n")
            for name in "INTERNAL", "UNAVAILABLE", "DATA_LOSS":
                self.assertRaises(grpc.RpcError, echo.mirror, of_code[name], timeout=STEP)
            self.is_taken_back(server, "grpc_echo", "generation 2 failed 3 of its 23 calls within")

    def test_grpc_and_its_echo(self):
        with Server(
            swap={"window": "0s"},
            limits={"drain_timeout": "20s"},
            listeners=[
                {"name": "server", "address": "127.0.0.1:0"},
                {"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"},
            ],
            plugins={"grpc": {"library": self.directory / "grpc.so"}, "grpc_echo": {"library": self.directory / "grpc_echo.so"}},
        ) as server:
            calls = UnaryCalls(server.addresses["grpc"])
            for number in range(SWAPS):
                name = ["grpc_echo", "grpc"][number % 2]
                self.swap(server, name, f"{name}.so")
                self.alone(server, name)
            self.assertEqual(calls.end(), [])
            self.assertGreater(calls.count, SWAPS)
            print(f"gRPC: {calls.count} calls, {SWAPS} swaps", flush=True)

    def test_a_canary_of_grpc_has_what_is_registered(self):
        with Server(
            limits={"drain_timeout": "20s"},
            listeners=[{"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"}],
            plugins={name: {"library": self.directory / f"{name}.so"} for name in ("grpc", "grpc_echo")},
        ) as server:
            Canary(self, server, "grpc", self.directory / "grpc.so", 99)
            calls = UnaryCalls(server.address)
            self.addCleanup(calls.end)
            self.assertGreater(self.plugin(server, "grpc")["generations"][1]["connections"], 0)
            command("plugin", "rollback", "grpc", "--socket", server.socket)
            self.alone(server, "grpc")
            before = calls.count
            self.assertTrue(settles(lambda: calls.count > before + 100 or calls.errors))
            self.assertEqual(calls.end(), [])

    def test_streams_and_blocked_queries_end_complete(self):
        names = ("netrpc", "answerer", "grpc", "grpc_echo")
        with Server(
            swap={"window": "0s"},
            limits={"drain_timeout": "120s"},
            listeners=[
                {"name": "server", "address": "127.0.0.1:0"},
                {"name": "grpc", "address": "127.0.0.1:0", "protocol": "grpc.external"},
            ],
            plugins={name: {"library": self.directory / f"{name}.so"} for name in names},
        ) as server:
            streams, queries, refusals = [], [], []
            self.addCleanup(lambda: [stream.go_on.set() for stream in streams])
            for number in range(20):
                name = ["grpc", "netrpc"][number % 2]
                file = {"netrpc": ["netrpc_next.so", "netrpc.so"][number // 2 % 2], "grpc": "grpc.so"}[name]
                if name == "grpc":  # each on a generation of its own
                    streams.append(LongStream(server.addresses["grpc"]))
                if len(streams) == 3:
                    said = command("plugin", "swap", name, self.directory / file, "--socket", server.socket, expected=1).strip()
                    self.assertRegex(said, rf"plugin {name}: has 3 generations and swap.generations is 3: wait until one has left \(")
                    for old in self.plugin(server, name)["generations"][1:]:
                        self.assertRegex(said, rf"generation {old['generation']}: [1-9]\d* connection")
                    refusals.append(said)
                    self.assertEqual(streams.pop(0).end(), [])
                self.assertTrue(settles(lambda: len(self.plugin(server, name)["generations"]) < 3, LIMIT))
                queries.append(self.enterContext(wire.dial(server.address)))
                both = wire.request(0, "Answer.Now") + wire.request(1, "Answer.Later")
                wire.call(queries[-1], both, wire.response(0, "Answer.Now"), bytes([wire.RPC]))
                self.assertEqual(select.select(queries, [], [], 0)[0], [], "they are blocked")
                self.swap(server, name, file)
                self.assertTrue(all(stream.thread.is_alive() for stream in streams))
                while name == "netrpc" and queries:
                    with queries.pop() as connection:
                        answer = wire.response(1, "Answer.Later")
                        self.assertEqual(wire.read_exactly(connection, len(answer)), answer)
            for stream in streams:
                self.assertEqual(stream.end(), [])
            for name in ("netrpc", "grpc"):
                self.alone(server, name)
            print(f"10 streams, 20 blocked queries, {len(refusals)} swaps had to wait: {refusals[0]}")


class LongStream:
    """A stream of the server that lasts, for its client does not read on until it is told to; on a channel of its own."""

    COUNT, SIZE = 20, 4 << 20  # more than what flow control lets lie about

    def __init__(self, address):
        self.address, self.errors, self.begun, self.go_on = address, [], threading.Event(), threading.Event()
        self.thread = threading.Thread(target=self.read)
        self.thread.start()
        self.begun.wait(wire.LIMIT)

    def read(self):
        import grpc
        from echo_client import Echo, payload, request

        said, got = bytes(self.SIZE), 0
        try:
            with Echo("%s:%d" % self.address, options=[("grpc.use_local_subchannel_pool", 1)]) as echo:
                for reply in echo.repeat(request(said, count=self.COUNT), timeout=LIMIT):
                    got += payload(reply) == said
                    self.begun.set()
                    if got == 1:
                        begun = time.monotonic()
                        self.go_on.wait(LIMIT / 2)
                        threading.Event().wait(begun + LASTS - time.monotonic())
        except grpc.RpcError as error:
            self.errors.append(f"{error.code()}: {error.details()}")
        if got != self.COUNT:
            self.errors.append(f"{got} of {self.COUNT} messages")
        self.begun.set()

    def end(self):
        self.go_on.set()
        self.thread.join(LIMIT)
        return ["it does not end"] if self.thread.is_alive() else self.errors


class UnaryCalls:
    """16 unary calls in flight on one channel, which goes on over a new connection when it is told to."""

    def __init__(self, address):
        self.address, self.count, self.errors, self.over = address, 0, [], False
        self.threads = [threading.Thread(target=self.call) for _ in range(16)]
        for thread in self.threads:
            thread.start()
        settles(lambda: self.count > 100 or self.errors)

    def call(self):
        import grpc
        from echo_client import Echo

        with Echo("%s:%d" % self.address) as echo:
            while not self.over and len(self.errors) < 20:
                try:
                    echo.say(b"%d" % self.count)
                    self.count += 1
                except (grpc.RpcError, AssertionError) as error:
                    self.errors.append(f"{type(error).__name__}: {error}")

    def end(self):
        self.over = True
        for thread in self.threads:
            thread.join(wire.LIMIT)
        return self.errors


if __name__ == "__main__":
    unittest.main()
