#!/usr/bin/env python3
"""Who holds a lock goes on holding it: while its server is started again, and while the plugin is replaced. Without a leader, calls say so."""

import concurrent.futures
import contextlib
import pathlib
import sys
import threading
import unittest

from catalog_nodes import Clustered  # first: it says where the others are

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "dialogues"))

from raft_nodes import until
from server import command
from speaker import OPTIONS, Speaker, pack

SECOND = 10**9
HERE = {"Datacenter": "dc1"}


class Sessions(Clustered):
    def setUp(self):
        (self.member,) = self.cluster(1)
        self.speaker = Speaker(self.member.server.address)
        self.addCleanup(self.speaker.close)
        until(self.speaker.is_led, "a leader")
        self.speaker.ask("Catalog.Register", HERE | {"Node": "n1", "Address": "10.0.0.1"})

    def session(self, **more):
        return self.speaker.ask("Session.Apply", HERE | {"Op": "create", "Session": {"Node": "n1", **more}}).decode()

    def lock(self, session, key="leader"):
        entry = {"Key": key, "Value": b"me", "Session": session}
        return self.speaker.ask("KVS.Apply", HERE | {"Op": "lock", "DirEnt": entry})

    def holder(self, key="leader"):
        entries = self.speaker.ask("KVS.Get", OPTIONS | HERE | {"Key": key})["Entries"]
        return entries and entries[0].get("Session", b"").decode()

    def test_a_session_outlives_a_restart(self):
        session = self.session(TTL="10s", Behavior="delete")
        self.assertTrue(self.lock(session.upper()))  # a UUID in any case
        self.speaker.close()
        self.member.server.stop()
        self.member.start()
        until(self.speaker.is_led, "a leader again")
        self.assertEqual(self.holder().lower(), session)
        self.assertEqual(len(self.speaker.ask("Session.List", OPTIONS | HERE)["Sessions"]), 1)

    def test_a_lock_delay_outlives_a_swap_and_a_restart(self):
        first = self.session(LockDelay=60 * SECOND)
        self.assertTrue(self.lock(first))
        self.speaker.ask("Session.Apply", HERE | {"Op": "destroy", "Session": {"ID": first}})
        second = self.session()
        self.assertFalse(self.lock(second))
        command("plugin", "swap", "catalog", "--socket", self.member.server.socket)
        until(self.speaker.is_led, "the next version")
        self.assertFalse(self.lock(second))
        self.speaker.close()
        self.member.server.stop()
        self.member.start()
        until(self.speaker.is_led, "a leader again")
        self.assertFalse(self.lock(second))
        self.assertTrue(self.lock(second, "another"))

    def test_it_serves_on_when_lock_delays_are_too_many_to_hand_over(self):
        session = self.session(LockDelay=60 * SECOND)
        for number in range(170):
            self.assertTrue(self.lock(session, f"{number}".ljust(400_000, "k")))
        self.speaker.ask("Session.Apply", HERE | {"Op": "destroy", "Session": {"ID": session}})
        self.assertIn("too long", command("plugin", "swap", "catalog", "--socket", self.member.server.socket, expected=1))
        self.assertTrue(self.lock(self.session()))

    def test_no_blocking_query_fails_in_a_swap(self):
        """Each watcher is answered as the swap begins, and so asks again while nobody has the state."""
        over = threading.Event()

        def watch():
            errors = set()
            with contextlib.closing(Speaker(self.member.server.address)) as speaker:
                while not over.is_set():
                    asked = OPTIONS | HERE | {"Key": "a", "MinQueryIndex": 1 << 40, "MaxQueryTime": SECOND // 100}
                    errors.add(speaker.call("KVS.Get", pack(asked))[0])
            return errors

        with concurrent.futures.ThreadPoolExecutor(8) as beside:
            watchers = [beside.submit(watch) for _ in range(8)]
            try:
                for _ in range(5):
                    command("plugin", "swap", "catalog", "--socket", self.member.server.socket)
            finally:
                over.set()
        self.assertEqual([watcher.result() for watcher in watchers], [{""}] * 8)


class Unled(Clustered):
    def test_a_call_fails_after_a_while(self):
        (member,) = self.cluster(2, started=1)
        speaker = Speaker(member.server.address)
        self.addCleanup(speaker.close)
        self.assertEqual(speaker.call("KVS.Get", pack(OPTIONS | HERE | {"Key": "a"}))[0], "No cluster leader")


if __name__ == "__main__":
    unittest.main()
