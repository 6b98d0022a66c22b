#!/usr/bin/env python3
"""The system refuses what a start, a swap or a reload needs, at each step in turn: it is done whole, or not at all and said why.

shortage/shortage.c counts the calls of the C library that can fail so, in the server and its children, and fails the ones asked for.
"""

import contextlib
import itertools
import mmap
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import unittest

import wire
from callers import pings
from exclusive import ask
from process import FAULT_REPORT, START, Process, settles
from server import BINARY, PLUGINS, SOAK, Server, command, configuration
from swap import VERSIONS
from versions import SWAPPED, key_pair

LASTING_STEP = 1 if SOAK else 7  # a shortage that lasts is much the same from one call to the next
NO_WINDOW = {"window": "0s"}
LISTENER = {"name": "server", "address": "127.0.0.1:0"}
DONE, FAILED, NO_SERVER = 0, 1, 3  # exit codes; the last also when the server cannot take the command's connection


class Plan:
    """That of shortage.c."""

    CALLS, FIRST, LAST, SAID, SIZE = 0, 4, 8, 12, 256

    def __init__(self, file):
        file.write_bytes(bytes(self.SIZE))
        with file.open("r+b") as opened:
            self.shared = mmap.mmap(opened.fileno(), self.SIZE)
        self.environment = os.environ | {"LD_PRELOAD": os.environ["SWITCHYARD_SHORTAGE"], "SHORTAGE": str(file)}

    @contextlib.contextmanager
    def failing(self, first, lasting):
        """Meanwhile the call of that number fails, and if it is `lasting` all that follow."""
        self.first = first
        self.shared[:] = bytes(self.SIZE)
        struct.pack_into("i", self.shared, self.LAST, 2**31 - 1 if lasting else first)
        struct.pack_into("i", self.shared, self.FIRST, first)
        try:
            yield
        finally:
            struct.pack_into("i", self.shared, self.FIRST, 0)

    def failed(self):
        """Which call has; empty when there were not so many."""
        [calls] = struct.unpack_from("i", self.shared, self.CALLS)
        if calls < self.first:
            return ""
        return self.shared[self.SAID :].rstrip(b"\0").decode() or "of a process that was killed before it could say which"


def answers(server):
    pings(server.address)()


def versions(server):
    return {plugin["name"]: plugin["sha256"] for plugin in server.status()["plugins"]}


def is_at_rest(server):
    status = server.status()
    return not status["connections"]["open"] and all(len(plugin["generations"]) == 1 for plugin in status["plugins"])


class Shortage(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-shortage-")))
        self.plan = Plan(self.directory / "plan")

    def two_of(self, file):
        """A version is its bytes."""
        copies = [self.directory / f"{number}_{file.name}" for number in range(2)]
        for number, copy in enumerate(copies):
            shutil.copy(file, copy).chmod(0o755)
            with copy.open("ab") as end:
                end.write(bytes(number))  # behind all that is loaded
        return copies

    def signed(self, *files):
        """The table `host` that trusts them."""
        key, trusted = key_pair(self.directory)
        for file in files:
            command("plugin", "sign", file, "--key", key)
        return {"trusted_keys": [str(trusted)]}

    def start(self, **settings):
        return self.enterContext(Server(env=self.plan.environment, swap=NO_WINDOW, **settings))

    def is_whole_or_nothing(self, server, change, serves):
        """`change(0 or 1)` gives the words of the command that leads to that one of two states; the server is in the first."""
        self.assertTrue(settles(lambda: is_at_rest(server)))
        descriptors, state = server.descriptors_at_rest(), 0

        def run():
            words = [BINARY, *change(1 - state), "--socket", server.socket]
            return subprocess.run(words, capture_output=True, text=True, timeout=START)

        for lasting in (False, True):
            refused = 0
            for number in itertools.count(1, LASTING_STEP if lasting else 1):
                before = versions(server)
                with self.plan.failing(number, lasting):
                    done = run()
                about = f"call {number}{' and all after it' * lasting}, {self.plan.failed()}: {done.stderr}"
                self.assertIsNone(server.child.poll(), about)
                self.assertIn(done.returncode, (DONE, FAILED, NO_SERVER) if self.plan.failed() else (DONE,), about)
                serves(server)
                self.assertEqual(versions(server) != before, done.returncode == DONE, about)
                self.assertTrue(settles(lambda: is_at_rest(server)), about)
                state ^= done.returncode == DONE
                refused += done.returncode == FAILED
                if not self.plan.failed():
                    break
            self.assertGreater(refused, 5)

        if state:
            self.assertEqual(run().returncode, DONE)
        self.assertTrue(settles(lambda: is_at_rest(server) and not server.status()["warnings"]))
        self.assertTrue(settles(lambda: server.descriptors_at_rest() <= descriptors), "descriptors are left")
        served = versions(server)
        self.assertEqual(len(os.listdir(server.socket.with_name("plugins"))), len(served), "copies are left")
        Process.stop(server)
        server.launch()
        server.wait_for_line(r"\bready\b")
        self.assertEqual(versions(server), served)

    def swaps(self, name, file, serves, **settings):
        files = self.two_of(file)
        server = self.start(plugins={name: {"library": files[0], **settings}})
        self.is_whole_or_nothing(server, lambda state: ["plugin", "swap", name, files[state]], serves)

    def test_in_a_swap(self):
        self.swaps("netrpc", PLUGINS / "netrpc.so", answers)

    def test_in_a_swap_of_an_isolated_plugin(self):
        def greets(server):
            with wire.dial(server.address) as connection:
                wire.send(connection, bytes([SWAPPED]))
                self.assertEqual(wire.read_to_end(connection), b"good\n")

        self.swaps("swapped", VERSIONS / "swapped_answers.so", greets, isolation="process")

    def test_in_a_hand_over(self):
        numbers = []

        def counts(server):
            [plugin] = server.status()["plugins"]
            if plugin["state"] != "serving":  # a shortage that lasts closes the way back too, and then it takes a swap
                command("plugin", "swap", "exclusive", plugin["library"], "--socket", server.socket)
            numbers.append(int(ask(server.address)))

        self.swaps("exclusive", VERSIONS / "exclusive_good.so", counts, config={"file": self.directory / "counter"})
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + len(numbers))))

    def test_in_a_reload(self):
        netrpc = self.two_of(PLUGINS / "netrpc.so")
        added = {"swapped": {"library": self.two_of(VERSIONS / "swapped_good.so")[0]}}
        host = self.signed(*netrpc, added["swapped"]["library"])
        states = [
            {"listeners": [LISTENER], "plugins": {"netrpc": {"library": netrpc[0]}}},
            {"listeners": [LISTENER, {"name": "more", "address": "127.0.0.2:0"}], "plugins": {"netrpc": {"library": netrpc[1]}, **added}},
        ]
        server = self.start(host=host, **states[0])

        def reload(state):
            server.file.write_text(configuration(server.file.parent, host=host, swap=NO_WINDOW, **states[state]))
            return ["reload"]

        self.is_whole_or_nothing(server, reload, answers)

    def starts(self, file, lasting):
        """Fails one call after the other. Of each start that gets ready its log, and which call it was; the others have to say why not."""
        for number in itertools.count(1):
            with self.plan.failing(number, lasting), contextlib.ExitStack() as end:
                server = Process([BINARY, "serve", "--config", file], env=self.plan.environment)
                end.callback(server.kill)
                self.assertTrue(settles(lambda: server.child.poll() is not None or "listen: ready" in server.log))
                about = f"call {number}, {self.plan.failed()}"
                if server.child.poll() is None:
                    yield server.log, about
                else:
                    self.assertEqual((server.wait(), bool(self.plan.failed())), (FAILED, True), f"{about}: {server.log}")
                    self.assertNotEqual(server.log, "", about)
            self.assertNotRegex(server.log, FAULT_REPORT, about)
            if not self.plan.failed():
                return self.assertGreater(number, 20)

    def test_in_a_start(self):
        file = self.directory / "plugins.toml"
        file.write_text(configuration(self.directory))
        self.assertTrue(list(self.starts(file, lasting=True)))

    def test_a_start_loses_no_swap(self):
        configured, brought = self.two_of(VERSIONS / "swapped_good.so")
        server = self.start(host=self.signed(configured, brought), plugins={"swapped": {"library": configured}})
        command("plugin", "swap", "swapped", brought, "--socket", server.socket)
        self.assertTrue(settles(lambda: is_at_rest(server)))
        serving = f"serving .* sha256={versions(server)['swapped']}"
        Process.stop(server)
        for log, about in self.starts(server.file, lasting=False):
            self.assertRegex(log, serving, about)


if __name__ == "__main__":
    unittest.main()
