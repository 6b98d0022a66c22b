#!/usr/bin/env python3
"""Peers that keep to Raft's forms and to no measure: they cost their own connection, and no loop. Nor does a disk that stands still cost the cluster."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import re
import socket
import struct
import tempfile
import threading
import time
import unittest
import unittest.mock

from raft_nodes import LIMIT, Cluster, Ours, until

import wire  # the path is set by raft_nodes
from server import command

RAFT, APPEND_ENTRIES, INSTALL_SNAPSHOT = b"\x01", b"\x00", b"\x02"
NO_ERROR, TRUE = wire.text(""), b"\xc3"


def fields(**values):
    return bytes([0x80 + len(values)]) + b"".join(wire.text(name) + value for name, value in values.items())


class RudePeer(unittest.TestCase):
    def lead(self, **settings):
        scratch = tempfile.TemporaryDirectory(prefix="sy-raft-")
        self.addCleanup(scratch.cleanup)
        node = Ours("a", scratch.name)
        node.founders = [node]
        node.start(host={"loops": 1}, **settings)
        self.addCleanup(node.kill)
        until(node.leads, "it leads")
        node.apply("set a 1")
        return node

    def join(self, node):
        """Connections that `node` makes to a new member, each with the type of its first request."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(LIMIT)
        node.ask(f"addnonvoter rude 127.0.0.1:{listener.getsockname()[1]}")
        while True:
            connection = self.enterContext(listener.accept()[0])
            connection.settimeout(LIMIT)
            yield connection, wire.read_exactly(connection, 2)[1:]

    def test_a_long_answer_ends_its_connection_before_it_has_come(self):
        node = self.lead(io_timeout="600s")
        for connection, _ in itertools.islice(self.join(node), 2):  # of heartbeats, and of entries
            wire.send(connection, b"\xdb" + struct.pack(">I", 32 << 20))
            wire.read_to_end(connection)

    def test_one_that_never_pauses_leaves_the_loop_to_others(self):
        node = self.lead()
        stale = (APPEND_ENTRIES + fields(ProtocolVersion=wire.number(3), Term=wire.number(0))) * 100_000
        host, port = node.address.split(":")
        connection = self.enterContext(wire.dial((host, int(port))))
        connection.sendall(RAFT)
        answered = threading.Event()

        def write():
            with contextlib.suppress(OSError):
                while True:
                    connection.sendall(stale)

        def read():
            with contextlib.suppress(OSError):
                while connection.recv(1 << 20):
                    answered.set()

        threads = [threading.Thread(target=work) for work in (write, read)]
        for thread in threads:
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(connection.shutdown, socket.SHUT_RDWR)
        self.assertTrue(answered.wait(LIMIT))
        for _ in range(10):
            self.assertTrue(node.leads())
        self.assertTrue(all(thread.is_alive() for thread in threads))

    def test_one_that_stops_reading_a_snapshot_gets_it_again(self):
        node = self.lead(padding=64 << 20, io_timeout="1s", trailing_entries=0)
        node.ask("snapshot")
        empty = NO_ERROR + fields(Term=wire.number(1), LastLog=wire.number(0), NoRetryBackoff=TRUE)
        snapshots = 0
        deadline = time.monotonic() + LIMIT  # by its size it would have 256 s
        for connection, kind in self.join(node):
            snapshots += kind == INSTALL_SNAPSHOT
            if snapshots == 2:
                break
            self.assertLess(time.monotonic(), deadline)
            if kind == APPEND_ENTRIES:
                connection.sendall(empty)

    def test_one_that_is_within_a_request_when_the_server_goes_on_alone_is_closed(self):
        node = self.lead(io_timeout="600s")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            node.exchange(f"addvoter rude 127.0.0.1:{silent.getsockname()[1]}")
        until(lambda: not node.leads(), "it has lost its majority")
        host, port = node.address.split(":")
        connection = self.enterContext(wire.dial((host, int(port))))
        connection.sendall(RAFT + APPEND_ENTRIES + fields(ProtocolVersion=wire.number(3), Term=wire.number(0)))
        wire.read_exactly(connection, 1)
        connection.sendall(INSTALL_SNAPSHOT)
        command("cluster", "recover", "--yes", "--socket", node.server.socket)
        wire.read_to_end(connection)
        until(node.leads, "it leads alone")

    def test_one_that_was_removed_and_stays_keeps_no_connection(self):
        node = self.lead(io_timeout="1s")
        before = node.server.descriptors()
        other = Ours("b", node.directory).start()
        self.addCleanup(other.kill)
        node.ask(f"addnonvoter b {other.address}")
        until(lambda: other.sum() == node.sum(), "it follows")
        self.assertGreater(node.server.descriptors(), before)
        node.ask("remove b")
        until(lambda: node.server.descriptors() <= before, "they are closed")


class StillDisk(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-raft-")))
        self.enterContext(unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]))

    def start(self, servers):
        self.cluster = self.enterContext(Cluster(self.directory, [Ours] * servers, ours={"io_timeout": "2s", "swap": {"pause": "10s"}}))
        self.cluster.settle()
        return self.cluster.leader()

    def stand_still(self, node):
        os.mkfifo(still := self.directory / node.name / "still")

        def go_on():
            with open(still, "r+b", buffering=0):
                still.unlink()

        self.addCleanup(lambda: still.exists() and go_on())
        return go_on

    def test_no_loop_waits_for_a_directory_that_is_being_opened(self):
        node = Ours("s1", self.directory).start()
        self.addCleanup(node.stop)
        go_on = self.stand_still(node)
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            founded = beside.submit(command, "cluster", "bootstrap", "--yes", "--socket", node.server.socket)
            try:
                until(lambda: node.exchange("state") == "err raft does not serve now", "it says so")
                self.assertEqual(node.exchange("barrier"), "err raft does not serve now")
            finally:
                go_on()
            founded.result()
        until(node.leads, "it leads")

    def test_a_swap_is_refused_while_it_can_be(self):
        node = self.start(1)
        go_on = self.stand_still(node)
        swap = ("plugin", "swap", "raft", "--socket", node.server.socket)
        self.assertIn("is slow or busy, and no version might open it in time", command(*swap, expected=1))
        go_on()
        self.assertEqual(node.apply("set a 1"), "ok")
        command(*swap)

    def test_a_leader_gives_way(self):
        leader = self.start(3)
        self.stand_still(leader)
        with socket.create_connection(leader.server.addresses["raft_kv"]) as writer:
            writer.sendall(b"apply set a 1\n")
            leader.server.wait_for_line("not well: .*a write to the disk has not ended")
            self.assertEqual(self.cluster.leader(leader).apply("set b 2"), "ok")

    def test_a_follower_is_not_counted_on(self):
        leader = self.start(3)
        still, sound = self.cluster.alive(leader)
        self.stand_still(still)
        leader.apply("set a 1")
        at = ("--socket", leader.server.socket)
        until(lambda: re.search(f"{still.name} .*: it takes no entries", command("cluster", "peers", *at)), "it is missed")
        self.assertIn(f"who is missing: {still.name}", command("cluster", "remove", sound.name, "--yes", *at, expected=1))


if __name__ == "__main__":
    unittest.main()
