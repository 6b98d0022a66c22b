#!/usr/bin/env python3
"""Many ask the same while it changes, and the catalog reads it once for those who wait together: each is told what it would be alone."""

import concurrent.futures
import contextlib
import pathlib
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent / folder) for folder in ("dialogues", "agent")]

import stage  # first: it says where the others are
import backups
import rpc_replay
import wire
from callers import Callers
from process import held
from speaker import Connection, Speaker, pack

HERE = {"Datacenter": "dc1"}
CLIENTS, ROUNDS = 24, 10
OTHERS = 400  # instances that are read and then filtered out: a read takes long enough for others to gather


class Herds(unittest.TestCase):
    def serve(self, **catalog):
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="sy-herds-"))
        self.server = self.enterContext(rpc_replay.ours(scratch, **catalog))
        operations = [{"Node": {"Verb": "set", "Node": {"Node": "other", "Address": "10.0.0.1"}}}]
        operations += [{"Service": {"Verb": "set", "Node": "other", "Service": {"ID": f"s{at}", "Service": "web"}}} for at in range(OTHERS)]
        with self.speaker() as speaker:
            self.assertFalse(speaker.ask("Txn.Apply", HERE | {"Ops": operations})["Errors"])

    def speaker(self):
        return contextlib.closing(Speaker(self.server.address))

    def register(self, speaker, node, port, side="left"):
        speaker.ask("Catalog.Register", HERE | {"Node": node, "Address": "10.0.0.2", "NodeMeta": {"side": side}, "Service": {"Service": "web", "Port": port}})

    def ports(self, speaker, side="left", index=0):
        """Of the nodes on that side, and the index."""
        answer = speaker.ask("Health.ServiceNodes", HERE | {"ServiceName": "web", "NodeMetaFilters": {"side": side}, "MinQueryIndex": index})
        return {each["Node"]["Node"].decode(): each["Service"]["Port"] for each in answer["Nodes"] or ()}, answer["Index"]

    def metric(self, name):
        return self.server.metrics()[f"switchyard_catalog_{name}"]

    def test_is_read_once_for_who_can_wait_and_once_for_who_cannot(self):
        def ask(index):
            connection = Connection(self.server.address)
            self.addCleanup(connection.socket.close)
            waiting = self.metric("blocking_queries")
            connection.send(wire.request(1, "Health.ServiceNodes", pack(HERE | {"ServiceName": "web", "Filter": "Node.Node == n", "MinQueryIndex": index})))
            stage.until(lambda: self.metric("blocking_queries") > waiting, "it has come")
            return connection

        def port(connection):
            return connection.receive()[1]["Nodes"][0]["Service"]["Port"]

        self.serve(query_threads=1)  # which can be held
        with self.speaker() as speaker:
            self.register(speaker, "n", 1)
            index, before = self.ports(speaker)[1], self.metric("herd_reads_total")
            with held(self.server.pid, "catalog-watch"):
                current = [ask(index) for _ in range(5)]
                behind = [ask(index - 1) for _ in range(5)]
            self.assertEqual(list(map(port, behind)), [1] * 5)
            self.assertLessEqual(self.metric("herd_reads_total") - before, 4, "two, and more for the last to come, or if the state has moved on")
            self.register(speaker, "n", 2)
            self.assertEqual(list(map(port, current)), [2] * 5)

    def test_a_watcher_that_was_between_two_calls_learns_of_a_restore(self):
        self.serve()
        at = "%s:%d" % self.server.address
        with self.speaker() as speaker:
            self.register(speaker, "n", 1)
            before, (_, archive) = self.ports(speaker), backups.ask(at)
            self.register(speaker, "n", 2)
            _, index = self.ports(speaker)
            self.assertEqual(backups.ask(at, archive, Op=backups.RESTORE)[0]["Error"], b"")
            self.assertEqual(self.ports(speaker, index=index), before)

    def test_a_reader_sees_what_it_has_written(self):
        def write_and_read(number):
            with self.speaker() as speaker:
                for port in range(1, ROUNDS + 1):
                    self.register(speaker, f"n{number}", port)
                    self.assertEqual(self.ports(speaker)[0].get(f"n{number}"), port)

        self.serve()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as clients:
            list(clients.map(write_and_read, range(CLIENTS)))

    def test_every_watcher_comes_to_the_last_change_of_what_it_asks_for(self):
        """Beside other writes, so that the state has mostly moved on when a read ends."""

        def watch(side):
            with self.speaker() as speaker:
                port, index = 0, 0
                while port < last:
                    ports, later = self.ports(speaker, side, index)
                    self.assertGreater(later, index)
                    self.assertLessEqual(set(ports), {side})
                    self.assertGreaterEqual(ports.get(side, 0), port)
                    port, index = ports.get(side, 0), later

        self.serve()
        last, sides = 10 * ROUNDS, ("left", "right")
        with self.speaker() as writer, self.speaker() as other, concurrent.futures.ThreadPoolExecutor(CLIENTS) as clients:
            writes = Callers(lambda: other.ask("KVS.Apply", HERE | {"Op": "set", "DirEnt": {"Key": "k"}}), 1, 0.001)
            try:
                watchers = clients.map(watch, sides * (CLIENTS // 2))
                for port in range(1, last + 1):
                    for side in sides:
                        self.register(writer, side, port, side)
                list(watchers)
            finally:
                self.assertEqual(writes.end(), [])


if __name__ == "__main__":
    unittest.main()
