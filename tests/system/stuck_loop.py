#!/usr/bin/env python3
"""A plugin blocks a loop for good, or is not well: the operator is told which, and what else is asked for does not get the blame."""

import os
import pathlib
import select
import socket
import subprocess
import tempfile
import unittest

import wire
from process import START, Process, settles
from server import BINARY, SANITIZED, Server, command, configuration
from swap import SWAPPED, Swap, setUpModule, tearDownModule, version  # noqa: F401

STUCK = r"loop 0 has had no turn for \d+ m?s: it is kept by plugin swapped \(the end of a read\), and is in plugin swapped generation 1 at offset 0x"


class StuckLoader(Swap):
    def test_others_are_refused_with_the_name_of_who_holds_it(self):
        plugins = {"netrpc": {"library": version("netrpc")}, "swapped": {"library": version("swapped_hang_in_destructor")}}
        server = Server(plugins=plugins, swap={"window": "0s"}, limits={"control_timeout": "4s" if SANITIZED else "2s"})
        self.addCleanup(server.scratch.cleanup)
        self.addCleanup(server.kill)
        with wire.dial(server.address) as connection:
            wire.call(connection, b"", b"hang_in_destructor\n", bytes([SWAPPED]))
        command("plugin", "swap", "swapped", version("swapped_good"), "--socket", server.socket)
        server.wait_for_line(r"dlclose\(\) did not return")
        said = command("plugin", "swap", "netrpc", "--socket", server.socket, expected=1)
        self.assertIn("the loader is held by plugin swapped", said)
        with wire.dial(server.address) as connection:
            wire.ping(connection, opening=bytes([wire.RPC]))


class StuckLoop(Swap):
    swapped = "swapped_deadlocks"

    def settings(self, netrpc):
        return {
            "host": {"loops": self.loops},
            "limits": {"connections_per_client": 0, "control_timeout": "4s" if SANITIZED else "2s", "drain_timeout": "2s"},
            "swap": {"trial_timeout": "4s" if SANITIZED else "2s"},
            "plugins": {"netrpc": {"library": version(netrpc)}, "swapped": {"library": version(self.swapped)}},
        }

    def start(self, loops, **options):
        self.loops = loops
        self.server = Server(**self.settings("netrpc") | options)
        self.addCleanup(self.server.scratch.cleanup)
        self.addCleanup(self.server.kill)  # it cannot end in order

    def connections(self):
        """The kernel chooses the loop: of so many, each has some."""
        return [self.enterContext(wire.dial(self.server.address)) for _ in range(32)]

    def block_first_loop(self):
        on_loop = {}
        for connection in self.connections():
            wire.send(connection, bytes([SWAPPED]))
            on_loop[wire.read_exactly(connection, 1)[0]] = connection
        wire.send(on_loop[0], b"x")
        wire.read_exactly(on_loop[0], 1)

    def reload(self, expected=0):
        self.server.file.write_text(configuration(self.server.file.parent, **self.settings("netrpc_next")))
        return command("reload", "--socket", self.server.socket, expected=expected)

    def test_is_told_unasked_and_a_swap_is_refused_before_it_loads_anything(self):
        self.start(loops=2)
        self.assertEqual(self.server.metrics()["switchyard_host_loops_stuck"], 0)
        self.block_first_loop()

        self.server.wait_for_line(STUCK + ".* restart the server")
        self.assertEqual(self.server.metrics()["switchyard_host_loops_stuck"], 1)
        self.assertEqual([(one["loop"], one["plugin"]) for one in self.server.status()["stuck_loops"]], [(0, "swapped")])
        status = subprocess.run([BINARY, "status", "--socket", self.server.socket], capture_output=True, text=True, timeout=START)
        self.assertEqual(status.returncode, 1)
        self.assertRegex(status.stdout, "not ready.*\n" + STUCK)

        self.assertRegex(self.refused(self.server, "netrpc", version("netrpc_next")), "netrpc: is not swapped, for " + STUCK)
        self.assertEqual(len(self.plugin(self.server, "netrpc")["generations"]), 1)

    def test_is_what_a_watchdog_waits_for(self):
        told = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        told.bind("")  # an abstract name
        told.settimeout(START)
        self.start(loops=2, env=os.environ | {"NOTIFY_SOCKET": "@" + told.getsockname()[1:].decode(), "WATCHDOG_USEC": "60000000"})
        self.assertEqual([told.recv(99), told.recv(99)], [b"READY=1", b"WATCHDOG=1"])
        self.block_first_loop()
        self.server.wait_for_line(STUCK)
        while select.select([told], [], [], 0)[0]:
            told.recv(99)
        self.assertEqual(select.select([told], [], [], 2.5)[0], [], "two more looks at the loops")

    def test_a_reload_leaves_the_others_their_goodbye_and_the_old_code_in_memory(self):
        self.start(loops=2)
        sessions = [wire.Yamux(connection) for connection in self.connections()]
        for session in sessions:
            session.echo(1)
        self.block_first_loop()

        self.assertRegex(self.reload(), "but " + STUCK)
        told, _, _ = select.select([session.connection for session in sessions], [], [], wire.LIMIT)
        session = next(session for session in sessions if session.connection in told)
        self.assertEqual(session.read().kind, wire.GO_AWAY)
        self.server.wait_for_line(r"plugin.netrpc: retained reason=.a loop does not return from it")

    def test_an_isolated_generation_that_is_given_up_for_it_ends_and_leaves_its_gauges(self):
        plugins = {"apart": {"library": version("swapped_is_gauged"), "isolation": "process"}, "swapped": {"library": version(self.swapped)}}
        self.start(loops=2, plugins=plugins, swap={"window": "1h", "health_interval": "1h"})
        command("plugin", "swap", "apart", "--socket", self.server.socket)
        self.block_first_loop()
        command("plugin", "rollback", "apart", "--socket", self.server.socket)
        given_up = lambda: self.plugin(self.server, "apart")["generations"][-1]
        self.assertEqual(given_up()["state"], "retained")
        self.assertTrue(settles(lambda: given_up()["process"] == {"pid": 0, "restarts": 0, "last_end": ""}), given_up())
        self.assertEqual(self.server.metrics()["switchyard_apart_alive"], 1)

    def test_a_trial_for_which_no_loop_is_left_is_not_held_against_the_new_version(self):
        self.start(loops=1)
        self.block_first_loop()
        self.assertRegex(self.reload(expected=1), "netrpc: cannot begin to serve: " + STUCK)

    def test_one_that_comes_back_finds_what_a_rehearsal_has_left_for_it(self):
        self.loops, self.swapped = 1, "swapped_waits_at_gate"
        gate = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-"))) / "gate"
        os.mkfifo(gate)
        with Server(**self.settings("netrpc"), env=os.environ | {"GATE": str(gate)}) as self.server, wire.dial(self.server.address) as blocking:
            wire.call(blocking, b"", b"waits_at_gate\n", bytes([SWAPPED]))
            self.assertRegex(self.reload(expected=1), "loop 0 has had no turn for")
            gate.open("w").close()
            with wire.dial(self.server.address) as connection:
                wire.ping(connection, opening=bytes([wire.RPC]))


class InTheWindow(Swap):
    def test_a_version_that_blocks_a_loop_is_taken_back(self):
        limits = {"control_timeout": "4s" if SANITIZED else "2s"}
        for words, result in ([], "rolled back"), (["--canary", "50", "--canary-for", "1m"], "failed"):
            with self.subTest(result):
                server = Server(plugins={"swapped": {"library": version("swapped_good")}}, swap={"window": "1m", "health_interval": "50ms"}, limits=limits)
                self.addCleanup(server.scratch.cleanup)
                self.addCleanup(server.kill)
                swap = Process([BINARY, "plugin", "swap", "swapped", version("swapped_hang_in_serve"), *words, "--json", "--socket", server.socket])
                self.addCleanup(swap.kill)
                swap.wait_for_line("canary begun|window_ms")
                wire.send(self.enterContext(wire.dial(server.address)), bytes([SWAPPED]))
                server.wait_for_line(rf"swap {result} generation=2 .*was not well .*it is kept by plugin swapped \(serve\(\)\)")
                self.assertEqual(self.plugin(server, "swapped")["generation"], 1)

    def test_so_is_one_whose_endpoint_does(self):
        plugins = {name: {"library": version(name)} for name in ("netrpc", "answerer")}
        server = Server(plugins=plugins, swap={"window": "1m", "health_interval": "50ms"}, limits={"control_timeout": "4s" if SANITIZED else "2s"})
        self.addCleanup(server.scratch.cleanup)
        self.addCleanup(server.kill)
        command("plugin", "swap", "answerer", version("answerer_hangs"), "--socket", server.socket)
        wire.send(self.enterContext(wire.dial(server.address)), bytes([wire.RPC]) + wire.request(1, "Answer.Now"))
        there = r"it is kept by plugin netrpc .*, and is in plugin answerer generation 2 at offset (0x[0-9a-f]+)"
        offset = server.wait_for_line("swap rolled back generation=2 .*" + there)[1]
        source = subprocess.check_output(["addr2line", "-f", "-e", version("answerer_hangs"), offset], text=True, timeout=START)
        self.assertEqual(source.split()[0], "answer_now")
        self.assertEqual(self.plugin(server, "answerer")["generation"], 1)
        server.wait_for_line(there + ".* restart the server")
        self.assertEqual([one["plugin"] for one in server.status()["stuck_loops"]], ["answerer"])


class Unwell(Swap):
    def test_is_told_unasked_and_serves_on_until_it_is_swapped(self):
        for isolation in ("none", "process"):
            with self.subTest(isolation=isolation):
                self.is_told_unasked(isolation)

    def is_told_unasked(self, isolation):
        plugins = {"swapped": {"library": version("swapped_unwell"), "isolation": isolation}}
        with Server(plugins=plugins, swap={"window": "0s"}) as server:
            server.wait_for_line(r"plugin.swapped: not well: .*the table is full")
            self.assertEqual(server.metrics()["switchyard_host_plugins_unwell"], 1)
            status = subprocess.run([BINARY, "status", "--socket", server.socket], capture_output=True, text=True, timeout=START)
            self.assertEqual(status.returncode, 1)
            self.assertRegex(status.stdout, "not ready.*\nplugin swapped: health.. failed: the table is full")
            with wire.dial(server.address) as connection:
                wire.send(connection, bytes([SWAPPED]))
                self.assertEqual(wire.read_exactly(connection, 7), b"unwell\n")

            command("plugin", "swap", "swapped", version("swapped_good"), "--socket", server.socket)
            self.assertTrue(server.status()["ready"])

    def test_one_that_does_not_answer_holds_up_nobody(self):
        plugins = {"swapped": {"library": version("swapped_hang_in_health")}}
        with Server(plugins=plugins, swap={"window": "0s"}, limits={"control_timeout": "4s" if SANITIZED else "2s"}) as server:
            server.wait_for_line(r"plugin.swapped: not well: .*health.. did not return within")
            self.assertEqual(server.status()["plugins"][0]["state"], "serving")
            command("plugin", "swap", "swapped", version("swapped_good"), "--socket", server.socket)
            server.wait_for_line(r"plugin.swapped: retained reason=.*health")  # a thread is still in it
            self.assertTrue(server.status()["ready"])


if __name__ == "__main__":
    unittest.main()
