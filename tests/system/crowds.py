#!/usr/bin/env python3
"""Many clients at once: they do not keep the operator out, and what the server lacks for them is not held against a plugin."""

import contextlib
import os
import resource
import signal
import ssl
import unittest

import http2
import wire
from certificates import client_context, server_tls
from isolation import DESCRIPTOR, ECHO, STREAM, plugin, process_of
from process import freeze, settles
from server import Server

GRPC = 8  # its tag
FILES = 256  # of which the last 64 are no longer for new connections, and the last 32 for none
OPEN_TO_ALL = {"connections_per_client": 0, "handshake_timeout": "5m", "control_timeout": "5m"}


class Crowds(unittest.TestCase):
    def fills_up_and_then_speaks(self, plugins, opening, secure=lambda connection: connection, **settings):
        """Each connection of `plugins` takes further descriptors, once it has said `opening`."""
        with Server(descriptors=(FILES, FILES), plugins=plugins, limits=OPEN_TO_ALL, **settings) as server, contextlib.ExitStack() as held:
            silent = [held.enter_context(wire.dial(server.address)) for _ in range(FILES)]
            self.assertTrue(settles(lambda: server.status()["listeners"][0]["accepted"] == FILES))
            answered = 0
            for connection in silent[:80]:
                with contextlib.suppress(ConnectionError, wire.Refused, ssl.SSLError):
                    connection = held.enter_context(secure(connection))
                    connection.sendall(opening)
                    answered += len(connection.recv(1))
                self.assertLess(server.descriptors(), FILES - 16)
            self.assertIn(answered, range(1, 80))
            self.assertEqual(plugin(server, *plugins)["errors"], 0)

    def test_of_a_plugin_that_takes_descriptors(self):
        self.fills_up_and_then_speaks({"echo": {"library": "echo.so"}}, bytes([DESCRIPTOR]) + b"hello")

    def test_of_grpc_without_its_walker(self):
        grpc = {"library": "grpc.so", "config": {"direct_listeners": ["server"]}}
        self.fills_up_and_then_speaks({"grpc": grpc}, bytes([GRPC]) + http2.PREFACE + http2.frame(4))

    def test_of_an_isolated_plugin_under_tls(self):
        authority, tls = server_tls(self)
        context = client_context(authority)
        self.fills_up_and_then_speaks(ECHO, bytes([STREAM]) + b"hello", lambda each: wire.handshake(each, context), tls=tls)

    def test_wait_for_a_process_that_is_only_behind(self):
        count = 2000  # more than its channel holds, and than wait while there is no process
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        with Server(host={"loops": 1}, plugins=ECHO, limits=OPEN_TO_ALL) as server, contextlib.ExitStack() as held:
            pid = process_of(server)
            freeze(pid)
            crowd = [held.enter_context(wire.dial(server.address)) for _ in range(count)]
            for connection in crowd:
                connection.sendall(bytes([STREAM]) + b"!")
            self.assertTrue(settles(lambda: (seen := plugin(server))["connections"] + seen["errors"] == count))
            os.kill(pid, signal.SIGCONT)
            self.assertEqual(plugin(server)["errors"], 0)
            self.assertEqual({wire.read_exactly(connection, 1) for connection in crowd}, {b"!"})


if __name__ == "__main__":
    unittest.main()
