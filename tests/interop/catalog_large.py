#!/usr/bin/env python3
"""A large state is saved while writes go on, and restored into an empty cluster: every server there has it, key by key."""

import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import subprocess
import sys
import threading
import time
import unittest

from catalog_archive import put  # first: it says where the others are
from backups import RESTORE, ask
from catalog_nodes import CLIENT, LIMIT, Clustered
from raft_nodes import until
from server import SOAK, command
import wire

sys.path.insert(0, str(pathlib.Path(__file__).with_name("dialogues")))

from speaker import OPTIONS, Connection, Speaker, pack  # noqa: E402

KEYS = 1_000_000 if SOAK else 20_000
WATCHES = 10_000
INSTANCES = 60_000 if SOAK else 10_000


class LargeState(Clustered):
    def save_under_writes(self, member):
        """(answer, archive). Each write makes a key of its own, in turn before and behind all others."""
        saved = threading.Event()

        def write():
            for number in itertools.count():
                last = saved.is_set()
                self.assertTrue(put(member.at, f"rpcbench/{'!~'[number % 2]}{number}", b"meanwhile"))
                if last:
                    return

        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            writer = beside.submit(write)
            try:
                return ask(member.at)
            finally:
                saved.set()
                writer.result()

    def test_is_restored_as_it_was_at_one_index(self):
        (source,) = self.cluster(1)
        empty = self.cluster(3)
        until(lambda: put(source.at, "ready", b""), "a leader")
        filled = source.client("KVS.Apply", "-fill", str(KEYS))
        self.assertEqual(filled.get("keys"), KEYS, filled)
        begin = time.monotonic()
        answer, archive = self.save_under_writes(source)
        saving = time.monotonic() - begin
        self.assertEqual(answer["Error"], b"")

        until(lambda: put(empty[0].at, "ready", b""), "a leader of the others")
        begin = time.monotonic()
        self.assertEqual(ask(empty[0].at, body=archive, Op=RESTORE)[0]["Error"], b"")
        for member in empty:
            until(lambda member=member: member.serves("KVS.Get", "-stale", "-no-seed"), "the state")
        restoring = time.monotonic() - begin

        seen = source.client("KVS.List", "-copies", ",".join(member.at for member in empty), "-up-to", str(answer["Index"]))
        self.assertGreaterEqual(seen.get("equal", 0), KEYS, seen)
        self.assertGreater(seen["later"], 2, "more than the write that a save could have held up, and the last")
        print(f"{seen['equal']} keys saved in {saving:.1f} s beside {seen['later']} writes; three servers had them after {restoring:.1f} s")

    def test_is_handed_over_while_it_is_read(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "ready", b""), "a leader")
        member.client("KVS.Apply", "-fill", str(KEYS))
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            reader = beside.submit(member.client, "KVS.ListKeys", "-no-seed", "-keys", str(KEYS), "-streams", "2")
            for _ in range(3):  # a generation stays until its read is answered
                until(lambda: all(len(each["generations"]) < 3 for each in member.server.status()["plugins"]), "room for another")
                command("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertEqual(reader.result()["errors"], 0, reader.result())

    def test_is_handed_over_while_its_services_are_watched_and_resolved(self):
        """Neither is read to its end by the version that leaves, if it takes long. The pause is printed, not judged."""
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "ready", b""), "a leader")
        speaker = self.enterContext(contextlib.closing(Speaker(member.server.address)))
        for first in range(0, INSTANCES, 100):
            node = f"n{first}"
            operations = [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "10.0.0.1"}}}]
            operations += [{"Service": {"Verb": "set", "Node": node, "Service": {"ID": f"s{at}", "Service": "web"}}} for at in range(100)]
            self.assertFalse(speaker.ask("Txn.Apply", {"Datacenter": "dc1", "Ops": operations})["Errors"])
        watcher, resolver = (Connection(member.server.address) for _ in range(2))
        self.addCleanup(watcher.socket.close)
        self.addCleanup(resolver.socket.close)
        watcher.send(wire.request(1, "Internal.ServiceDump", pack(OPTIONS | {"MinQueryIndex": 1 << 40, "Filter": "Service.ID == s7"})))
        until(lambda: member.server.metrics()["switchyard_catalog_blocking_queries"] == 1, "it waits")
        question = b"\0\1\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"
        resolver.send(wire.request(1, "Switchyard.Resolve", pack({"Message": question, "TCP": False})))
        said = command("plugin", "swap", "catalog", "--socket", member.server.socket, "--json")
        print(f"nobody served for {json.loads(said.splitlines()[-1])['pause_us'] // 1000} ms")
        self.assertEqual(len(watcher.receive()[1]["Nodes"]), INSTANCES // 100)
        answer = resolver.receive()[1]
        self.assertEqual((answer[3] & 15, answer[7] > 0), (0, True), "NOERROR, and a record")

    def watched_through_a_swap(self, member, others, watches, value_size):
        """By a client that does not ask again after an error. Returns for how many ms no catalog has served."""

        def all_wait():
            until(lambda: watcher.poll() is not None or waiting() == watches, "all wait")
            self.assertIsNone(watcher.poll(), "a watch has failed")

        def waiting():
            return sum(each.server.metrics()["switchyard_catalog_blocking_queries"] for each in (member, *others))

        words = [CLIENT, "-addr", member.at, "-blocked", str(watches), "-value-size", str(value_size), "-outlast"]
        watcher = self.enterContext(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.addCleanup(watcher.kill)
        all_wait()
        said = command("plugin", "swap", "catalog", "--socket", member.server.socket, "--json")
        all_wait()
        watcher.communicate(timeout=LIMIT)
        self.assertEqual(watcher.returncode, 0)
        return json.loads(said.splitlines()[-1])["pause_us"] // 1000

    def test_no_watch_is_lost_although_their_session_cannot_hold_all_answers(self):
        """200 MB, for a swap and then for a write; at the leader and through a follower."""
        both = self.cluster(2)
        for member, other in both, reversed(both):
            until(lambda: put(member.at, "ready", b""), "a leader")
            self.watched_through_a_swap(member, [other], 400, 500_000)

    def test_is_handed_over_under_many_watches(self):
        """The pause is printed, not judged."""
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "ready", b""), "a leader")
        print(f"under {WATCHES} watches nobody served for {self.watched_through_a_swap(member, [], WATCHES, 128)} ms")

    def test_is_handed_over_while_all_of_it_is_deleted(self):
        """The command is answered by whichever version comes to its end."""
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "ready", b""), "a leader")
        member.client("KVS.Apply", "-fill", str(KEYS))
        connection = Connection(member.server.address)
        self.addCleanup(connection.socket.close)
        connection.send(wire.request(1, "KVS.Apply", pack({"Op": "delete-tree", "DirEnt": {"Key": ""}})))
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertEqual(connection.receive()[0], "")
        connection.send(wire.request(2, "KVS.ListKeys", pack(OPTIONS)))
        self.assertFalse(connection.receive()[1]["Keys"])

    def test_is_not_restored_in_a_swap_for_a_snapshot_behind_an_election(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "ready", b""), "a leader")
        member.client("KVS.Apply", "-fill", str(KEYS))
        member.kill()
        member.start()
        until(lambda: member.serves("KVS.Get", "-no-seed"), "the next term")
        command("cluster", "snapshot", "--socket", member.server.socket)
        begin = time.monotonic()
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        until(lambda: put(member.at, "swapped", b""), "a write")
        print(f"swapped and written to after {time.monotonic() - begin:.1f} s")
        self.assertNotIn("a snapshot has replaced the state", member.server.log)


if __name__ == "__main__":
    unittest.main()
