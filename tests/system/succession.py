#!/usr/bin/env python3
"""Connections of netrpc that outlive the generation which has taken them."""

import concurrent.futures
import pathlib
import socket
import tempfile
import unittest

import wire
from certificates import Authority, client_context
from process import settles
from server import Server, command
from swap import VERSIONS

PLUGINS = {"netrpc": {"library": "netrpc.so"}, "answerer": {"library": VERSIONS / "answerer.so"}}
LATER = "Answer.Later"  # is answered when it is told to


class Succession(unittest.TestCase):
    def serve(self, **settings):
        self.server = self.enterContext(Server(**{"swap": {"window": "0s"}, "plugins": PLUGINS, **settings}))

    def dial(self):
        return self.enterContext(wire.dial(self.server.address))

    def netrpc(self):
        return next(plugin for plugin in self.server.status()["plugins"] if plugin["name"] == "netrpc")

    def operate(self, *words):
        command(*words, "--socket", self.server.socket)

    def swap(self):
        self.operate("plugin", "swap", "netrpc", VERSIONS / "netrpc_next.so")

    def assert_alone_with(self, connections):
        def seen():
            netrpc = self.netrpc()
            return len(netrpc["generations"]), netrpc["connections"]

        settles(lambda: seen() == (1, connections))
        self.assertEqual(seen(), (1, connections))
        self.assertNotIn("was cut", self.server.log)

    def assert_told_to_go(self, session):
        while session.read().kind != wire.GO_AWAY:
            pass

    def test_silent_streams_are_there_after_swaps(self):
        self.serve()
        session = wire.Yamux(self.dial())
        streams = [session.ping(), session.open(), session.ping()]
        for sequence in (2, 3):
            self.swap()
            self.assert_told_to_go(session)
            self.assert_alone_with(1)
            for stream in streams:
                session.ping(stream, sequence)

    def test_a_session_goes_when_its_blocked_query_is_answered(self):
        self.serve()
        session = wire.Yamux(self.dial())
        blocked, silent = session.open(wire.request(1, LATER)), session.ping()
        self.swap()
        self.assert_told_to_go(session)
        answer = wire.response(1, LATER)
        self.assertEqual(session.read_data(blocked, len(answer)), answer)
        self.assert_alone_with(1)
        for stream in (blocked, silent):
            session.ping(stream, 2)

    def asks_again_in_the_drain(self, then=b""):
        """A session, which half a frame has kept from rest until it had heard of the end, and the stream of its second request."""
        self.serve()
        session, update = wire.Yamux(self.dial()), wire.frame(wire.WINDOW, 0, 1, 0)
        stream = session.open()
        session.send(wire.data(stream, wire.request(1)), update[:5])
        session.read_data(stream, len(wire.response(1)))
        self.swap()
        self.assert_told_to_go(session)
        heard = wire.frame(wire.PING, wire.ACK, 0, session.read().length)
        session.send(update[5:], heard, wire.data(stream, wire.request(2) + wire.request(3)[:9]), then)
        return session, stream

    def test_a_second_request_on_a_stream_goes_with_its_session(self):
        session, stream = self.asks_again_in_the_drain()
        self.assertEqual(session.read_data(stream, len(wire.response(2))), wire.response(2))
        self.assert_alone_with(1)
        session.send(wire.data(stream, wire.request(3)[9:]))
        self.assertEqual(session.read_data(stream, len(wire.response(3))), wire.response(3))

    def test_it_is_turned_away_when_the_session_does_not_come_to_rest(self):
        session, stream = self.asks_again_in_the_drain(then=b"\0")
        self.assertIn(b"No cluster leader: session shutdown", session.read_data(stream, 1))

    def test_requests_that_wait_go_with_their_connection(self):
        self.serve()
        connection, last = self.dial(), wire.request(4)
        asked = wire.request(1) + wire.request(2, LATER) + wire.request(3) + last[:9]
        wire.call(connection, asked, wire.response(1), bytes([wire.RPC]))
        self.swap()
        self.assert_alone_with(1)
        wire.call(connection, last[9:], wire.response(2, LATER) + wire.response(3) + wire.response(4))

    def test_calls_under_tls_notice_nothing(self):
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-succession-"))) / "ca")
        certificate, key = authority.issue("server")
        self.serve(tls={"ca": authority.certificate, "certificate": certificate, "key": key})
        connection = self.enterContext(wire.handshake(self.dial(), client_context(authority)))
        wire.ping(connection, opening=bytes([wire.RPC]))
        asked, answered = (b"".join(map(each, range(16))) for each in (wire.request, wire.response))
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            swaps = beside.submit(lambda: [(self.swap(), self.assert_alone_with(1)) for _ in range(3)])
            while not swaps.done():
                wire.call(connection, asked, answered)
        swaps.result()

    def test_a_client_that_has_said_all_is_answered_by_who_has_heard_it(self):
        self.serve()
        connection = self.dial()
        wire.call(connection, wire.request(1) + wire.request(2, LATER), wire.response(1), bytes([wire.RPC]))
        connection.shutdown(socket.SHUT_WR)
        self.swap()
        self.assertEqual(wire.read_to_end(connection), wire.response(2, LATER))
        self.assert_alone_with(0)

    def test_what_it_has_asked_behind_that_is_answered_by_the_heir(self):
        self.serve()
        connection = self.dial()
        wire.call(connection, wire.request(1) + wire.request(2, LATER) + wire.request(3), wire.response(1), bytes([wire.RPC]))
        connection.shutdown(socket.SHUT_WR)
        self.swap()
        self.assertEqual(wire.read_to_end(connection), wire.response(2, LATER) + wire.response(3))
        self.assert_alone_with(0)

    def test_a_session_that_never_comes_to_rest_is_ended(self):
        self.serve(plugins={"netrpc": {"library": "netrpc.so", "config": {"request_timeout": "500ms"}}}, limits={"drain_timeout": "600s"})
        connection, ping = self.dial(), wire.frame(wire.PING, wire.SYN, 0, 7)
        wire.call(connection, ping + ping[:5], wire.frame(wire.PING, wire.ACK, 0, 7), bytes([wire.YAMUX]))
        self.swap()
        wire.read_to_end(connection)
        self.assert_alone_with(0)

    def test_a_plugin_of_another_id_inherits_nothing(self):
        self.serve(plugins={"netrpc": {"library": "netrpc.so"}})
        connection = self.dial()
        wire.ping(connection, opening=bytes([wire.RPC]))
        other = self.server.file.with_name("other.so")
        other.write_bytes((VERSIONS / "netrpc_next.so").read_bytes().replace(b"dev.switchyard.netrpc", b"org.somebodies.netrpc"))
        text = self.server.file.read_text().replace("netrpc.so", str(other))
        self.server.file.write_text(text.replace("plugin.netrpc", "plugin.other"))
        self.operate("reload")
        self.assertEqual(wire.read_to_end(connection), b"")
        wire.ping(self.dial(), opening=bytes([wire.RPC]))

    def test_what_an_heir_refuses_does_not_count_as_served(self):
        file, listener = VERSIONS / "offerer_refusing.so", {"name": "offerer", "address": "127.0.0.1:0", "protocol": "offerer"}
        self.serve(host={"loops": 1}, swap={"window": "600s", "health_interval": "50ms"}, listeners=[listener], plugins={"offerer": {"library": file}})
        self.dial()
        self.assertTrue(settles(lambda: self.server.status()["plugins"][0]["connections"] == 1))
        for version in b"23":  # the second swap ends the first one's window: from then on that connection is offered
            other = self.server.file.with_name(f"{version}.so")
            other.write_bytes(file.read_bytes() + bytes([version]))
            self.operate("plugin", "swap", "offerer", other)
        for _ in range(12):
            self.dial()
        self.server.wait_for_line(r"generation 3 .*failed \d+ of its 1\d connections")


if __name__ == "__main__":
    unittest.main()
