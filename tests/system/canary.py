#!/usr/bin/env python3
"""A share of the new connections goes to a new version first: `plugin swap --canary`."""

import collections
import contextlib
import os
import signal
import unittest

import wire
from process import Process, settles
from server import BINARY, Server, command
from swap import SWAPPED, Asking, Swap, setUpModule, tearDownModule, version  # noqa: F401


class Canary(Process):
    """`plugin swap` in a process of its own, whose canary has begun and lasts until something ends it."""

    def __init__(self, case, server, plugin, file, share):
        super().__init__([BINARY, "plugin", "swap", plugin, file, "--canary", share, "--canary-for", "1h", "--socket", server.socket])
        case.addCleanup(self.kill)
        self.begun = self.wait_for_line("^canary.*")[0]

    def refusal(self):
        if (code := self.wait()) != 1:
            raise AssertionError(f"exit code {code}\n{self.log}")
        return self.log.splitlines()[-1]


def word(server):
    """What the version says that gets a new connection; nothing when it fails it."""
    with wire.dial(server.address) as connection, contextlib.suppress(ConnectionError):
        wire.send(connection, bytes([SWAPPED]))
        return connection.makefile("rb").readline().decode().strip()
    return ""


def words(server, count):
    return collections.Counter(word(server) for _ in range(count))


def serving_good(swap=(), limits=(), **plugin):
    return Server(
        swap={"window": "0s", "health_interval": "20ms", **dict(swap)},
        limits=limits,
        plugins={"swapped": {"library": version("swapped_good"), **plugin}},
    )


class Canaries(Swap):
    def test_gets_its_share_until_it_is_taken_back(self):
        with serving_good() as server:
            canary = Canary(self, server, "swapped", version("swapped_thread_local"), 10)
            self.assertRegex(canary.begun, r'^canary begun +10 % of new connections for 3600000 ms; "switchyard plugin rollback --canary swapped"')
            self.assertEqual(words(server, 100), {"good": 90, "thread_local": 10})
            why = command("plugin", "why", "swapped", "--socket", server.socket)
            self.assertRegex(why, r"besides +2 \(1\.0\.0\) canary of 10 %, \d+ connections\n +last swap +canary\n")
            self.assertIn("being swapped", self.refused(server, "swapped", version("swapped_good")))
            self.assertIn("being swapped", command("reload", "--socket", server.socket, expected=1))

            call_off = ["plugin", "rollback", "--canary", "swapped", "--socket", server.socket]
            self.assertIn("serves as generation 1 again; generation 2 leaves", command(*call_off))
            self.assertEqual(words(server, 20), {"good": 20})
            self.assertRegex(canary.refusal(), "plugin swapped: generation 2 was taken back$")
            self.assertIn("has no canary", command(*call_off, expected=1))

    def test_is_flipped_when_it_has_been_well(self):
        with serving_good() as server:
            callers = Asking(server.address)
            self.addCleanup(callers.end)
            said = command("plugin", "swap", "swapped", version("swapped_answers"), "--canary", 50, "--canary-for", "1s", "--socket", server.socket)
            account = r"generation 2 took \d+ and failed 0, generation 1 took \d+ and failed 0"
            self.assertRegex(said, rf"answered\ncanary begun .*\n(canary +{account}; \d+ ms left\n)*canary passed +{account}.*\nflipped\n")
            self.alone(server, "swapped")
            self.assertEqual(callers.end(), [])
            self.assertEqual((self.plugin(server, "swapped")["generation"], len(self.mapped(server))), (2, 1))

    def test_that_fails_its_connections_fails_no_more_than_its_share(self):
        with serving_good() as server:
            canary = Canary(self, server, "swapped", version("swapped_refuse_connections"), 20)
            self.assertEqual(words(server, 46), {"good": 36, "": 10})  # the last is its tenth
            self.assertRegex(canary.refusal(), r"generation 2 failed (9|10) of its 10 connections within \d+ ms of the start of its canary")
            self.assertEqual(words(server, 20), {"good": 20})
            self.alone(server, "swapped")
            self.assertEqual(len(self.mapped(server)), 1)

    def test_answers_in_its_window_for_the_connections_that_it_has_kept(self):
        with serving_good({"window": "10m"}) as server:
            words = "plugin", "swap", "swapped", version("swapped_fails_late"), "--canary", 99, "--canary-for", "3s"
            swap = Process([BINARY, *words, "--socket", server.socket])
            self.addCleanup(swap.kill)
            swap.wait_for_line("^canary begun")
            with contextlib.ExitStack() as held:
                for _ in range(20):
                    wire.send(held.enter_context(wire.dial(server.address)), bytes([SWAPPED]))
                self.assertEqual(swap.wait(), 0)
            server.wait_for_line(r"generation 2 failed \d+ of its (19|20) connections")

    def test_that_turns_bad_is_not_flipped(self):
        with serving_good() as server:
            canary = Canary(self, server, "swapped", version("swapped_turns_bad"), 10)
            self.assertRegex(canary.refusal(), r"generation 2 was not well \d+ ms after the start of its canary: .*the table is full")
            self.alone(server, "swapped")
            self.assertEqual(self.plugin(server, "swapped")["generation"], 1)

    def test_whose_process_ends_is_not_flipped(self):
        with serving_good(isolation="process") as server:
            canary = Canary(self, server, "swapped", version("swapped_thread_local"), 50)
            self.assertEqual(words(server, 10), {"good": 5, "thread_local": 5})
            os.kill(self.plugin(server, "swapped")["generations"][1]["process"]["pid"], signal.SIGKILL)
            self.assertRegex(canary.refusal(), r"the process of generation 2 had ended \d+ ms after the start of its canary: signal 9")
            self.assertEqual(words(server, 10), {"good": 10})

    def test_that_does_not_drain_is_cut(self):
        with serving_good(limits={"drain_timeout": "100ms", "control_timeout": "4s"}) as server:
            Canary(self, server, "swapped", version("swapped_hang_in_drain"), 50)
            command("plugin", "rollback", "swapped", "--socket", server.socket)
            self.alone(server, "swapped")
            why = command("plugin", "why", "swapped", "--socket", server.socket)
            self.assertIn("generation 2 was taken back; generation 2 did not drain within 100 ms and was cut", why)

    def test_passes_its_clients_back(self):
        plugins = {"netrpc": {"library": "netrpc.so"}, "answerer": {"library": version("answerer")}}
        with Server(plugins=plugins) as server:
            Canary(self, server, "netrpc", version("netrpc_next"), 1)
            with wire.dial(server.address) as first:
                wire.call(first, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"), bytes([wire.RPC]))
                counts = lambda: [each["connections"] for each in self.plugin(server, "netrpc")["generations"]]  # noqa: E731
                settles(lambda: counts() == [0, 1])  # a trial connection is closed first, and counted off then
                self.assertEqual(counts(), [0, 1])
                command("plugin", "rollback", "netrpc", "--socket", server.socket)
                self.alone(server, "netrpc")
                wire.call(first, wire.request(2, "Answer.Now"), wire.response(2, "Answer.Now"))

    def test_drains_with_the_server(self):
        with serving_good(limits={"drain_timeout": "100ms", "control_timeout": "4s"}) as server:
            Canary(self, server, "swapped", version("swapped_hang_in_drain"), 1)
        self.assertRegex(server.log, r"(?s)drain cut short.*generation 2 did not drain within 100 ms.*unloaded generation=2", "it was waited for")

    def test_tells_who_has_asked_for_it_that_the_server_stops(self):
        for _ in range(5):
            with serving_good() as server:
                canary = Canary(self, server, "swapped", version("swapped_good"), 1)
            self.assertIn("the server stops", canary.refusal())

    def test_goes_on_without_who_has_asked_for_it(self):
        with serving_good() as server:
            Canary(self, server, "swapped", version("swapped_thread_local"), 50).kill()
            self.assertTrue(settles(lambda: server.proc("net/unix").count(f" {server.socket}\n") == 1))
            self.assertEqual(words(server, 10), {"good": 5, "thread_local": 5})

    def test_is_refused_where_it_cannot_be(self):
        with serving_good() as server:
            cases = {
                "can have no canary, for it is exclusive": [version("exclusive_good")],
                "can have no canary, for the two versions have no protocol in common": [version("netrpc")],
                "a canary lasts from a millisecond to an hour": ["--canary-for", "61m"],
            }
            for sentence, more in cases.items():
                for trial in ([], ["--dry-run"]):
                    with self.subTest(sentence, trial=trial):
                        said = command("plugin", "swap", "swapped", *more, "--canary", 10, *trial, "--socket", server.socket, expected=1)
                        self.assertIn(sentence, said)


if __name__ == "__main__":
    unittest.main()
