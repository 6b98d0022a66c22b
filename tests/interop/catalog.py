#!/usr/bin/env python3
"""Keys and values for a client in Go with Debian's net-rpc-msgpackrpc and yamux, which checks every value that it reads."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock
import uuid

from catalog_nodes import CLIENT, LIMIT, SOAK, Clustered  # first: it says where the others are
import wire
from callers import Callers
from certificates import Authority, client_context
from process import freeze, held
from raft_nodes import until
from server import BINARY, command, configuration
from swap import VERSIONS

sys.path.insert(0, str(pathlib.Path(__file__).with_name("dialogues")))

import backups  # noqa: E402
from speaker import Speaker, decode, pack  # noqa: E402

SWAPS = 10 if SOAK else 3
CALLERS = 8


class Catalog(Clustered):
    def works(self, seen, least=10):
        self.assertEqual(seen["errors"], 0, seen)
        self.assertGreater(seen["ops"], least, seen)

    def speaker(self, member):
        return self.enterContext(contextlib.closing(Speaker(member.server.address)))

    def ask(self, member, method, request):
        """The answer, on a connection that is closed again: who polls would reach the limit of a client."""
        with contextlib.closing(Speaker(member.server.address)) as speaker:
            return speaker.call(method, pack(request))[1]

    def test_every_value_is_read_as_it_was_set(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        for words in (("-byte", "0"), ("-byte", "4", "-c", "16", "-streams", "16")):
            for method in ("mix", "KVS.List"):
                self.works(member.client(method, *words))

    def test_it_counts_what_waits_expires_and_finds_no_leader(self):
        def count(name, *members):
            return sum(member.server.metrics()[f"switchyard_catalog_{name}"] for member in members)

        both = self.cluster(2, catalog={"session_ttl_min": "1s"})
        for member in both:
            until(member.serves, "a leader")
        self.assertGreater(count("forwarded_total", *both), 0)
        with wire.dial(both[0].server.address) as connection:
            index = self.ask(both[0], "KVS.Get", {"Key": "new"})["Index"]
            wire.send(connection, bytes([wire.RPC]) + wire.request(1, "KVS.Get", pack({"Key": "new", "MinQueryIndex": index})))
            until(lambda: count("blocking_queries", *both) == 1, "it waits")
            self.ask(both[0], "KVS.Apply", {"Op": "set", "DirEnt": {"Key": "new"}})
        until(lambda: count("blocking_queries", *both) == 0, "it has ended")
        self.ask(both[0], "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        self.ask(both[0], "Session.Apply", {"Op": "create", "Session": {"Node": "n1", "TTL": "1s"}})
        until(lambda: count("sessions_expired_total", *both) == 1, "the session has ended")
        before = count("no_leader_total", both[0])
        both[1].kill()
        until(lambda: not both[0].serves() and count("no_leader_total", both[0]) > before, "a call has found no leader")

    def test_it_goes_on_after_each_swap_under_load(self):
        self.works(self.swapped_under_load("catalog"))

    def test_it_waits_while_raft_is_swapped(self):
        """Of a write that has begun nobody knows then whether it happens: that says an error."""
        seen = self.swapped_under_load("raft")
        self.assertLessEqual(seen["errors"], CALLERS * SWAPS)
        self.assertGreater(seen["ops"], CALLERS * SWAPS, seen)
        for error in seen.get("error_samples", ()):
            self.assertRegex(error, "leadership lost")

    def test_a_snapshot_shortens_the_log_although_nothing_is_written(self):
        (member,) = self.cluster(1)
        member.kill()
        member.plugins["raft"]["config"]["trailing_entries"] = 0
        member.start()
        until(member.serves, "a leader")
        ask = lambda *words: command(*words, "--socket", member.server.socket)  # noqa: E731
        log = lambda: json.loads(ask("cluster", "peers", "--json"))["log"]  # noqa: E731

        def empties_the_log():
            ask("cluster", "snapshot")  # anew, should the last one have come before the new leader's entry
            return log()["first"] > log()["last"]

        for swapped in ["catalog"], ["catalog", "raft"]:  # the first leaves nothing to flush; raft adds an entry that is no command
            self.assertTrue(member.serves("KVS.Apply"))
            for plugin in swapped:
                ask("plugin", "swap", plugin)
                until(lambda: self.ask(member, "KVS.Get", {"Key": "any"}).get("Index"), "it has its state again")
            until(empties_the_log, lambda: f"{log()} is empty after swaps of {swapped}", 15)

    def test_a_leader_that_was_killed_leaves_its_node_as_the_log_has_it(self):
        (member,) = self.cluster(1, catalog={"serf_health": "assumed"})
        until(member.serves, "a leader")
        own = {"Datacenter": "dc1", "Node": member.name}
        node = lambda: self.ask(member, "Catalog.NodeServices", own).get("NodeServices")
        until(node, "it has registered itself")
        self.works(member.client("KVS.Apply", seconds=1))  # to be applied again
        meta = {"consul-network-segment": b"", "rack": b"7"}
        self.ask(member, "Catalog.Register", own | {"Address": "10.0.0.1", "NodeMeta": meta})
        member.kill()
        member.start()
        until(member.serves, "a leader again")
        self.assertEqual((node()["Node"]["Address"], node()["Node"]["Meta"]), (b"10.0.0.1", meta))

    def test_a_consumer_stays_until_the_thread_that_has_told_it_has_left(self):
        for provider in "raft", "netrpc":
            with self.subTest(provider):
                (member,) = self.cluster(1)
                member.kill()
                member.plugins["lingerer"] = {"library": VERSIONS / f"lingerer_{provider}.so"}
                member.start(window="0s")
                until(member.serves, "a leader")
                command("plugin", "swap", "lingerer", "--socket", member.server.socket)
                ended = member.server.wait_for_line(r"plugin.lingerer: (unloaded generation=1|retained.*)")
                self.assertIn("a callback from a provider", ended[1])

    def with_an_endless_read(self, config=(), swap=(), **settings):
        (member,) = self.cluster(1, **settings)
        member.kill()
        member.plugins["reader"] = {"library": "catalog_reader.so", "config": dict(config)}
        member.start(**dict(swap))
        member.server.wait_for_line("plugin.reader: reads")
        return member

    def test_no_query_waits_for_an_observer(self):
        member = self.with_an_endless_read({"observes": True}, catalog={"query_threads": 1})
        until(member.serves, "a leader")
        self.assertIn("Index", self.ask(member, "KVS.List", {"Key": ""}))

    def test_an_observer_that_does_not_return_is_named(self):
        member = self.with_an_endless_read({"observes": True})
        member.server.wait_for_line("plugin.catalog: not well: .*the observer 'reader' does not return")

    def restored_under_a_reader(self):
        """A server, and the directory of the state that has been replaced."""
        member = self.with_an_endless_read()
        until(member.serves, "a leader")
        self.ask(member, "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        (state,) = pathlib.Path(member.plugins["catalog"]["config"]["data_dir"]).glob("state-*")
        self.assertEqual(backups.ask(member.at, backups.ask(member.at)[1], Op=backups.RESTORE)[0]["Error"], b"")
        member.server.wait_for_line("a snapshot has replaced the state")
        return member, state

    def test_watches_keep_neither_a_new_leader_nor_another_read_waiting(self):
        (member,) = self.cluster(1, catalog={"query_threads": 1})
        until(member.serves, "a leader")
        speaker, web = self.speaker(member), {"ServiceName": "web"}
        watch = pack(web | {"MinQueryIndex": speaker.ask("Health.ServiceNodes", web)["Index"]})
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            with held(member.server.pid, "catalog-watch"):
                waits = pool.submit(self.speaker(member).call, "Health.ServiceNodes", watch)
                until(lambda: member.server.metrics()["switchyard_catalog_blocking_queries"] == 1, "it waits")
                command("plugin", "swap", "raft", "--socket", member.server.socket)
                speaker.ask("Catalog.Register", {"Node": "n1", "Address": "127.0.0.1", "Service": {"Service": "web"}})
                self.assertEqual(len(speaker.ask("Health.ServiceNodes", web)["Nodes"]), 1)
                self.assertFalse(waits.done())
            self.assertEqual(len(waits.result()[1]["Nodes"]), 1)

    def test_nor_do_long_reads_keep_a_new_leader_waiting(self):
        (member,) = self.cluster(1, catalog={"query_threads": 1})
        until(member.serves, "a leader")
        with held(member.server.pid, "catalog-query"):
            command("plugin", "swap", "raft", "--socket", member.server.socket)
            self.assertTrue(self.speaker(member).ask("KVS.Apply", {"Op": "cas", "DirEnt": {"Key": "new"}}))

    def test_a_replaced_state_is_closed_for_a_swap(self):
        member, state = self.restored_under_a_reader()
        state.parent.rename(state.parent.with_name("aside"))  # so the next version makes one of that name
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        until(lambda: any(node["Node"] == b"n1" for node in self.ask(member, "Catalog.ListNodes", {}).get("Nodes") or []), "it has all again")

    def test_a_replaced_state_stays_while_it_is_read(self):
        member, state = self.restored_under_a_reader()
        self.assertTrue(state.exists())
        command("plugin", "swap", "reader", "--socket", member.server.socket)
        until(lambda: not state.exists(), "it goes with its last reader")

    def test_a_swap_gives_a_long_read_up(self):
        member = self.with_an_endless_read()
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        member.server.wait_for_line("plugin.reader: given up")

    def test_a_swap_needs_no_caller_to_return_from_the_answer_to_a_query(self):
        member = self.with_an_endless_read({"invokes": True})
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertIn("Index", self.ask(member, "KVS.List", {"Key": ""}))

    def with_a_query_whose_caller_will_hang(self, **settings):
        member = self.with_an_endless_read({"invokes": True, "waits": True}, **settings)
        until(lambda: member.server.metrics()["switchyard_catalog_blocking_queries"] == 1, "it waits")
        return member

    def test_nor_from_the_answer_to_a_query_that_it_ends(self):
        member = self.with_a_query_whose_caller_will_hang()
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        member.server.wait_for_line("plugin.reader: answered")
        self.assertRegex(command("plugin", "why", "catalog", "--socket", member.server.socket), r"quiesced, still has \d+ call")
        self.assertIn("Index", self.ask(member, "KVS.List", {"Key": ""}))

    def test_nor_does_a_swap_that_is_undone(self):
        member = self.with_a_query_whose_caller_will_hang(swap={"pause": "1ms"})
        refusal = command("plugin", "swap", "catalog", "--socket", member.server.socket, expected=1)
        self.assertNotIn("cannot go on", refusal)
        member.server.wait_for_line("plugin.reader: answered")
        self.assertIn("Index", self.ask(member, "KVS.List", {"Key": ""}))

    def test_nor_does_a_blocked_query_wait_for_the_caller_of_another(self):
        member = self.with_a_query_whose_caller_will_hang()
        for number in range(65):
            self.ask(member, "KVS.Apply", {"Op": "set", "DirEnt": {"Key": "k", "Flags": number}})
        member.server.wait_for_line("plugin.reader: answered")
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            watch = beside.submit(self.ask, member, "KVS.Get", {"Key": "k", "MinQueryIndex": 1 << 40})
            until(lambda: member.server.metrics()["switchyard_catalog_blocking_queries"] == 2, "it waits too")
            command("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertEqual(len(watch.result()["Entries"]), 1)

    def test_a_swap_is_refused_for_a_read_that_hangs(self):
        member = self.with_an_endless_read({"hangs": True})
        until(member.serves, "a leader")
        refusal = command("plugin", "swap", "catalog", "--socket", member.server.socket, expected=1)
        self.assertIn("another plugin does not return from a read", refusal)
        self.ask(member, "KVS.Apply", {"Op": "set", "DirEnt": {"Key": "still"}})
        self.assertTrue(self.ask(member, "KVS.Get", {"Key": "still"})["Entries"])

        since = len(member.server.lines)  # other plugins may read again
        command("plugin", "swap", "reader", "--socket", member.server.socket)
        member.server.wait_for_line("plugin.reader: reads", since)

    def test_a_version_leaves_although_nothing_is_committed(self):
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]):
            (member,) = self.cluster(1)
        until(member.serves, "a leader")
        self.ask(member, "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        os.mkfifo(pathlib.Path(member.plugins["raft"]["config"]["data_dir"], "still"))
        proposed = lambda: member.server.metrics()["switchyard_raft_proposals_total"]  # noqa: E731
        before = proposed()
        self.ask(member, "Coordinate.Update", {"Node": "n1", "Coord": {"Vec": [0.0] * 8, "Error": 1.5, "Height": 1e-5}})
        until(lambda: proposed() > before, "the catalog has proposed it, for nobody")
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        ended = member.server.wait_for_line(r"plugin.catalog: (unloaded generation=1|retained)")
        self.assertEqual(ended[1], "unloaded generation=1")

    def test_nor_does_it_wait_for_the_disk_of_a_snapshot(self):
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]):
            (member,) = self.cluster(1)
        until(member.serves, "a leader")
        for number in range(40):
            self.ask(member, "KVS.Apply", {"Op": "set", "DirEnt": {"Key": f"large/{number}", "Value": bytes(500_000)}})
        directory = pathlib.Path(member.plugins["raft"]["config"]["data_dir"])
        os.mkfifo(directory / "still")
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            taken = beside.submit(command, "cluster", "snapshot", "--socket", member.server.socket)
            try:
                until(lambda: any(file.stat().st_size > 40 * 500_000 for file in directory.glob("snapshot-*")), "all of it")
                command("plugin", "swap", "catalog", "--socket", member.server.socket)
            finally:
                fifo = os.open(directory / "still", os.O_RDWR)  # which lets everybody pass
                self.addCleanup(os.close, fifo)
            taken.result()

    def test_a_swap_is_refused_on_a_disk_that_is_too_slow_for_it(self):
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]):
            (member,) = self.cluster(1)
        until(member.serves, "a leader")
        os.mkfifo(still := pathlib.Path(member.plugins["catalog"]["config"]["data_dir"], "still"))
        swap = ("plugin", "swap", "catalog", "--socket", member.server.socket)
        try:
            self.assertIn("is slow or busy, and no version might open it in time", command(*swap, expected=1))
            self.ask(member, "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        finally:
            self.addCleanup(os.close, os.open(still, os.O_RDWR))  # which lets everybody pass
        command(*swap)

    def test_lock_delays_are_kept_before_the_last_flush(self):
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]):
            (member,) = self.cluster(1)
        until(member.serves, "a leader")
        self.ask(member, "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        session = self.ask(member, "Session.Apply", {"Op": "create", "Session": {"Node": "n1", "LockDelay": 60 * 10**9}})
        self.ask(member, "KVS.Apply", {"Op": "lock", "DirEnt": {"Key": "any", "Session": session}})
        self.ask(member, "Session.Apply", {"Op": "destroy", "Session": {"ID": session}})
        directory = pathlib.Path(member.plugins["catalog"]["config"]["data_dir"])
        os.mkfifo(still := next(directory.glob("state-*")) / "still")
        member.server.signal(signal.SIGTERM)
        try:
            until((directory / "lock-delays").exists, "they are kept")
        finally:
            self.addCleanup(os.close, os.open(still, os.O_RDWR))
        self.assertEqual(member.server.wait(), 0)

    def test_a_coordinate_that_waits_for_its_batch_outlasts_a_swap(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        self.ask(member, "Catalog.Register", {"Node": "n1", "Address": "127.0.0.1"})
        self.ask(member, "Coordinate.Update", {"Node": "n1", "Coord": {"Vec": [0.0] * 8, "Error": 1.5, "Height": 1e-5}})
        command("plugin", "swap", "catalog", "--socket", member.server.socket)
        until(lambda: self.ask(member, "Coordinate.ListNodes", {}).get("Coordinates"), "the coordinate")

    def test_a_state_that_could_not_be_opened_again_is_not_closed(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        directory = pathlib.Path(member.plugins["catalog"]["config"]["data_dir"])
        aside = directory.rename(directory.with_name("aside"))
        directory.touch()  # takes no new file, as a full disk takes none
        self.assertIn("or mend it, and swap again", command("plugin", "swap", "catalog", "--socket", member.server.socket, expected=1))
        self.assertTrue(member.serves())
        directory.unlink()
        aside.rename(directory)
        command("plugin", "swap", "catalog", "--socket", member.server.socket)

    def test_damage_in_the_state_is_told_with_its_cure(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        value = random.Random(1).randbytes(200_000)
        self.assertTrue(self.ask(member, "KVS.Apply", {"Op": "cas", "DirEnt": {"Key": "large", "Value": value}}))
        member.server.stop()
        directory = pathlib.Path(member.plugins["catalog"]["config"]["data_dir"])
        (file,) = directory.glob("state-*/*.sst")
        file.write_bytes(file.read_bytes().replace(value[100_000:100_016], bytes(16)))
        member.start()

        def read():
            with contextlib.closing(Speaker(member.server.address)) as speaker:
                return speaker.call("KVS.Get", pack({"Key": "large"}))

        self.assertIn("Corruption", read()[0])
        member.server.wait_for_line("the state is damaged: stop the server and move the catalog's data_dir away")
        swap = ("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertIn("away and ask again", command(*swap, expected=1))
        self.assertTrue(self.ask(member, "KVS.Apply", {"Op": "cas", "DirEnt": {"Key": "small"}}), "the rest serves on")
        directory.rename(directory.with_name("damaged"))
        command(*swap)
        until(lambda: read()[1].get("Entries"), "it is made anew")
        member.server.stop()
        directory.rename(directory.with_name("or by a start"))
        member.start()
        self.assertEqual(read()[1]["Entries"][0]["Value"], value)

    def test_a_reload_leads_to_no_other_state(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        server, config = member.server, member.plugins["catalog"]["config"]
        directory = config["data_dir"]

        def reload(data_dir, datacenter="dc1", **expected):
            config.update(data_dir=data_dir, datacenter=datacenter)
            listeners = [{"name": "server", "address": member.at}]
            server.file.write_text(configuration(server.file.parent, listeners=listeners, plugins=member.plugins, swap={"pause": "10s"}))
            return command("reload", "--socket", server.socket, **expected)

        self.assertIn("is not the directory that was handed over", reload(directory + "-other", expected=1))
        until(member.serves, "the version before")
        self.assertIn("datacenter would become dc9, and every call for dc1 fail", reload(directory, "dc9", expected=1))
        until(member.serves, "the version before, once more")
        self.assertIn("catalog", reload(directory + "/."))
        until(member.serves, "the next version")

    def test_a_reload_that_fails_takes_it_away_again_before_anybody_has_written(self):
        (member,) = self.cluster(1)
        server, netrpc = member.server, {"netrpc": member.plugins["netrpc"]}
        names = lambda: [plugin["name"] for plugin in server.status()["plugins"]]

        def reload(plugins, **expected):
            listeners = [{"name": "server", "address": member.at}]
            server.file.write_text(configuration(server.file.parent, listeners=listeners, plugins=plugins, swap={"trial_timeout": "3s"}))
            return command("reload", "--socket", server.socket, **expected)

        def last(version):
            file = server.file.with_name("zz.so")
            shutil.copy(VERSIONS / f"swapped_{version}.so", file)
            file.chmod(0o755)
            return {"zz": {"library": file}}

        reload(netrpc)
        until(lambda: names() == ["netrpc"], "raft and catalog have left")
        write = {"Op": "set", "DirEnt": {"Key": "any"}}
        errors = set()

        def call():
            with contextlib.closing(Speaker(server.address)) as speaker:
                errors.add(speaker.call("KVS.Apply", pack(write))[0])

        writers = Callers(call, 2, 0.01)
        self.addCleanup(writers.end)
        self.assertIn("did not answer a trial", reload(member.plugins | last("no_answer"), expected=1))
        until(lambda: names() == ["netrpc"], "nothing of them is left")
        self.assertEqual(errors, {"rpc: can't find service KVS.Apply"})

        reload(netrpc | last("answers"))
        # Nobody has asked for these bytes: it begins anew without them, and finds the directories free.
        self.assertIn("did not answer a trial", reload(member.plugins | last("no_answer")))
        self.assertCountEqual(names(), [*member.plugins, "zz"])
        until(lambda: "" in errors, "a write")

    def swapped_under_load(self, plugin):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        with subprocess.Popen(
            [CLIENT, "-addr", member.at, "-method", "mix", "-no-seed", "-d", "4s", "-c", str(CALLERS), "-streams", "8"],
            stdout=subprocess.PIPE,
            text=True,
        ) as client:
            for _ in range(SWAPS):
                command("plugin", "swap", plugin, "--socket", member.server.socket)
            printed, _ = client.communicate(timeout=LIMIT)
        self.works(member.client("mix", "-c", "8", "-streams", "8"))
        return json.loads(printed.splitlines()[-1])

    def test_what_was_acknowledged_survives_a_kill(self):
        (member,) = self.cluster(1)
        self.works(member.client("KVS.Apply", "-keys", "500", "-c", "16", "-streams", "16"))
        for _ in range(2):
            member.kill()
            member.start()
            until(lambda: member.serves("KVS.List", "-no-seed", "-keys", "500"), "every key")

    def test_the_first_read_after_a_kill_has_the_last_write(self):
        """It is held while the server elects itself, and thousands of commands are to be applied again then."""
        (member,) = self.cluster(1)
        self.works(member.client("KVS.Apply", "-keys", "1000", "-streams", "64", seconds=1))
        write = {"Op": "set", "DirEnt": {"Key": "last", "Value": b"there"}}
        self.assertEqual(self.speaker(member).call("KVS.Apply", pack(write))[0], "")
        member.kill()
        member.start()
        error, answer = self.speaker(member).call("KVS.Get", pack({"Key": "last"}))
        self.assertEqual((error, [entry["Value"] for entry in answer["Entries"] or []]), ("", [b"there"]))

    def leader_of(self, members):
        until(members[0].serves, "a leader")
        _, at = self.speaker(members[0]).call("Status.Leader", pack({}))
        return next(member for member in members if member.at == at.decode())

    def test_a_server_that_is_removed_leaves_the_catalog(self):
        members = self.cluster(3, catalog={"serf_health": "assumed"})
        leader = self.leader_of(members)
        bare, used = (member for member in members if member is not leader)
        speaker = self.speaker(leader)

        def instances(service):
            return {each["Node"].decode() for each in speaker.ask("Catalog.ServiceNodes", {"ServiceName": service})["ServiceNodes"] or ()}

        until(lambda: instances("consul") == {"s1", "s2", "s3"}, "all are registered")
        speaker.ask("Catalog.Register", {"Node": used.name, "SkipNodeUpdate": True, "Service": {"Service": "web"}})
        speaker.ask("Catalog.Register", {"ID": str(uuid.uuid4()), "Node": "elsewhere", "Address": "192.0.2.1", "Service": {"Service": "consul"}})  # an agent's own
        for member in bare, used:
            command("cluster", "remove", member.name, "--yes", "--socket", leader.server.socket)
        until(lambda: instances("consul") == {leader.name, "elsewhere"}, "those that were servers are none")
        nodes = {each["Node"].decode() for each in speaker.ask("Catalog.ListNodes", {})["Nodes"]}
        self.assertEqual((nodes, instances("web")), ({leader.name, used.name, "elsewhere"}, {used.name}))

    def test_one_whose_state_waits_for_its_disk_gives_way_and_knows_it(self):
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["INTEROP_STILL_DISK"]):
            members = self.cluster(3, catalog={"apply_timeout": "3s"}, raft={"io_timeout": "2s"})
        old = self.leader_of(members)
        other = next(member for member in members if member is not old)
        (state,) = pathlib.Path(old.plugins["catalog"]["config"]["data_dir"]).glob("state-*")
        os.mkfifo(state / "still")
        speaker = self.speaker(old)
        write = lambda key, value: {"Op": "set", "DirEnt": {"Key": key, "Value": value}}
        self.assertTrue(any(speaker.call("KVS.Apply", pack(write(f"k{number}", bytes(500_000))))[0] for number in range(400)), "it stands still")
        to_other = self.speaker(other)
        until(lambda: to_other.call("KVS.Apply", pack(write("later", "x")))[0] == "", "another one leads")
        until(lambda: self.ask(old, "KVS.Get", {"Key": "later"}).get("Entries"), "it asks that one")
        until(lambda: self.ask(old, "Status.Leader", {}).decode() not in ("", old.at), "and names it")
        until(lambda: self.ask(old, "KVS.Get", {"Key": "later", "AllowStale": True})["LastContact"] > 6 * 10**9, "it says how old its state is")

    def test_a_leader_whose_raft_is_in_a_swap_answers_nothing_that_is_overtaken(self):
        members = self.cluster(3, catalog={"rpc_hold_timeout": "1s"})
        old = self.leader_of(members)
        others = [member for member in members if member is not old]
        write = lambda value: pack({"Op": "set", "DirEnt": {"Key": "any", "Value": value}})  # noqa: E731
        to_old = self.speaker(old)
        until(lambda: to_old.call("KVS.Apply", write("before"))[0] == "", "it is written")
        for other in others:  # so it cannot hand the lead over
            freeze(other.server.pid)
        hangs = pathlib.Path(os.environ["INTEROP_RAFT_VERSIONS"], "raft_hangs.so")
        swap = self.enterContext(subprocess.Popen([BINARY, "plugin", "swap", "raft", hangs, "--socket", old.server.socket], stdout=subprocess.DEVNULL))
        self.addCleanup(swap.kill)
        old.server.wait_for_line("plugin.raft: hangs")
        for other in others:
            os.kill(other.server.pid, signal.SIGCONT)
        to_other = self.speaker(others[0])
        until(lambda: self.ask(others[0], "Status.Leader", {}).decode() not in ("", old.at), "another one leads")
        until(lambda: to_other.call("KVS.Apply", write("after"))[0] == "", "and writes")
        error, answer = self.speaker(old).call("KVS.Get", pack({"Key": "any"}))
        self.assertIn(error or answer["Entries"][0]["Value"], ("No cluster leader", b"after"))
        self.assertGreater(self.ask(old, "KVS.Get", {"Key": "any", "AllowStale": True})["LastContact"], 0)
        error, leader = self.speaker(old).call("Status.Leader", pack({}))
        self.assertIn(error or leader.decode(), ("No cluster leader", "", *(other.at for other in others)))

    def passed_to_a_frozen_leader(self, method, request, meanwhile=lambda follower: None):
        members = self.cluster(3)
        leader = self.leader_of(members)
        follower = next(member for member in members if member is not leader)
        speaker = self.speaker(follower)
        until(lambda: speaker.call("KVS.Get", pack({"Key": "any"}))[0] == "", "a connection to the leader")
        freeze(leader.server.pid)
        sent = lambda: follower.server.metrics()["switchyard_netrpc_client_calls_total"]  # noqa: E731
        begin, before = time.monotonic(), sent()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waits = pool.submit(lambda: (speaker.call(method, pack(request)), time.monotonic()))
            until(lambda: waits.done() or sent() > before, "it is on its way")
            meanwhile(follower)
            outcome, end = waits.result()
        self.assertLess(end - begin, 12)  # when the session would be given up
        return outcome

    def test_reads_do_not_wait_for_a_frozen_leader(self):
        error, answer = self.passed_to_a_frozen_leader("KVS.Get", {"Key": "any"})
        self.assertEqual((error, answer["KnownLeader"]), ("", True))

    def test_writes_do_not_either_nor_go_to_the_next(self):
        error, _ = self.passed_to_a_frozen_leader("KVS.Apply", {"Op": "set", "DirEnt": {"Key": "any"}})
        self.assertEqual(error, "rpc error making call: leadership lost while committing log")

    def test_but_for_those_that_have_not_left(self):
        write, many = {"Op": "set", "DirEnt": {"Key": "any"}}, 400

        def write_more(follower):
            session = wire.Yamux(self.enterContext(wire.dial(follower.server.address)))
            for _ in range(many):
                session.open(wire.request(1, "KVS.Apply", pack(write)))
            answers = (frame.payload for frame in iter(session.read, None) if frame.payload)
            errors = [decode(next(answers))[0]["Error"] for _ in range(many)]
            self.assertLessEqual(many - errors.count(b""), 256 + 32, "streams that may wait for an ACK, and those that were idle")

        self.passed_to_a_frozen_leader("KVS.Apply", write, write_more)

    def test_nor_do_those_of_a_version_that_was_replaced(self):
        def swap(follower):
            command("plugin", "swap", "catalog", "--socket", follower.server.socket)

        error, _ = self.passed_to_a_frozen_leader("KVS.Apply", {"Op": "set", "DirEnt": {"Key": "any"}}, swap)
        self.assertEqual(error, "rpc error making call: leadership lost while committing log")

    def test_nor_does_a_backup(self):
        leader = self.leader_of(members := self.cluster(2))  # nobody else can be elected, and answer
        (follower,) = set(members) - {leader}
        until(lambda: backups.ask(follower.at)[0]["Error"] == b"", "a backup by the follower")
        freeze(leader.server.pid)
        answer, archive = backups.ask(follower.at)  # for a minute at most; a leader that works on one may take ten
        self.assertEqual((bool(answer["Error"]), archive), (True, b""))

    def test_a_new_leader_tells_the_health_of_a_silent_server_from_the_start(self):
        frozen = self.leader_of(members := self.cluster(3))
        others = set(members) - {frozen}
        freeze(frozen.server.pid)
        leader = until(lambda: next((each for each in others if each.server.metrics()["switchyard_raft_leader"]), None), "another leader")
        servers = until(lambda: (self.ask(leader, "Operator.ServerHealth", {}) or {}).get("Servers"), "its first look at the servers")
        healthy = {server["Address"].decode(): server["Healthy"] for server in servers}
        self.assertEqual(healthy.keys(), {member.at for member in members})
        self.assertFalse(healthy[frozen.at])

    def test_a_server_that_has_only_heard_of_its_leader_does_not_say_that_there_is_nothing(self):
        (new,) = self.cluster(3, started=1, catalog={"rpc_hold_timeout": "1s"})
        leader = next(peer for peer in self.ask(new, "Status.Peers", {}) if peer.decode() != new.at)
        heartbeat = {"ProtocolVersion": 3, "Term": 1000, "Leader": leader}
        with wire.dial(new.server.address) as connection:

            def has_heard():
                wire.send(connection, b"\x00" + pack(heartbeat))  # AppendEntries
                return self.ask(new, "Status.Leader", {})

            wire.send(connection, b"\x01")  # Raft
            until(has_heard, "it has heard")
        error, _ = self.speaker(new).call("Catalog.ListNodes", pack({"AllowStale": True}))
        self.assertIn("No cluster leader", error)

    def test_a_swap_makes_no_server_look_unhealthy(self):
        leader = self.leader_of(self.cluster(3))
        speaker, alive = self.speaker(leader), ("", [1, 1, 1])

        def seen():
            error, health = speaker.call("Operator.ServerHealth", pack({}))
            return error, [server["SerfStatus"] for server in health.get("Servers") or ()]

        until(lambda: seen() == alive, "all have answered")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            swap = pool.submit(command, "plugin", "swap", "catalog", "--socket", leader.server.socket)
            while not swap.done():
                self.assertEqual(seen(), alive)
            swap.result()

    def test_the_leader_is_known_through_a_swap(self):
        (member,) = self.cluster(1)
        until(member.serves, "a leader")
        one, other, said = self.speaker(member), self.speaker(member), set()
        callers = [
            Callers(lambda: said.add(one.call("Status.Leader", pack({}))[1].decode()), threads=1),
            Callers(lambda: said.add(other.call("KVS.Get", pack({"Key": "any", "AllowStale": True}))[1]["KnownLeader"]), threads=1),
        ]
        for _ in range(SWAPS):
            command("plugin", "swap", "catalog", "--socket", member.server.socket)
        self.assertEqual(([caller.end() for caller in callers], said), ([[], []], {member.at, True}))

    def test_a_follower_that_stops_holds_no_call_for_its_leader(self):
        members = self.cluster(3, catalog={"rpc_hold_timeout": "60s"})
        leader = self.leader_of(members)
        follower = next(member for member in members if member is not leader)
        sent = lambda: follower.server.metrics()["switchyard_netrpc_client_calls_total"]  # noqa: E731
        index, before = self.ask(follower, "KVS.Get", {"Key": "any"})["Index"], sent()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waits = pool.submit(self.speaker(follower).call, "KVS.Get", pack({"Key": "any", "MinQueryIndex": index}))
            until(lambda: sent() > before, "it waits at the leader")
            follower.server.signal(signal.SIGTERM)
            self.assertIn(waits.result(timeout=15)[0], ("", "No cluster leader"))

    def test_nor_does_the_version_before_after_a_swap(self):
        members = self.cluster(2, catalog={"rpc_hold_timeout": "60s"})
        leader = self.leader_of(members)
        follower = next(member for member in members if member is not leader)
        leader.kill()
        until(lambda: self.ask(follower, "Status.Leader", {}) == b"", "nobody leads")
        with wire.dial(follower.server.address) as waits:
            wire.send(waits, bytes([wire.RPC]) + wire.request(1, "KVS.Get", pack({"Key": "any"})))
            command("plugin", "swap", "catalog", "--socket", follower.server.socket)
            follower.server.signal(signal.SIGTERM)
            self.assertEqual(decode(waits.recv(4096))[0]["Error"], b"No cluster leader")

    def test_a_watch_that_was_forwarded_does_not_keep_a_netrpc_that_is_taken_back(self):
        members = self.cluster(2, catalog={"rpc_hold_timeout": "3600s"})  # a call that is held pauses for up to a sixteenth of it
        leader = self.leader_of(members)
        follower = next(member for member in members if member is not leader)
        speaker = self.speaker(follower)  # stays with the first generation
        index = speaker.ask("KVS.Get", {"Key": "any"})["Index"]
        command("plugin", "swap", "netrpc", "--socket", follower.server.socket)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waits = pool.submit(speaker.call, "KVS.Get", pack({"Key": "any", "MinQueryIndex": index, "MaxQueryTime": 60 * 10**9}))
            until(lambda: leader.server.metrics()["switchyard_catalog_blocking_queries"] == 1, "it waits at the leader")
            command("plugin", "rollback", "netrpc", "--socket", follower.server.socket)
            self.assertEqual(waits.result()[0], "")
        until(lambda: all(len(plugin["generations"]) == 1 for plugin in follower.server.status()["plugins"]), "it has left")
        self.assertNotIn("was cut", follower.server.log)

    def test_a_client_that_keeps_its_streams_notices_no_swap_of_netrpc(self):
        """At a follower, where every call takes a while and the session does not come to rest by itself."""
        members = self.cluster(2)
        leader = self.leader_of(members)
        follower = next(member for member in members if member is not leader)
        follower.kill()
        follower.start(window="0s")
        until(follower.serves, "its leader")
        with concurrent.futures.ThreadPoolExecutor(1) as beside:
            reader = beside.submit(follower.client, "KVS.Get", "-no-seed", "-c", "64", seconds=3)
            until(lambda: follower.server.metrics()["switchyard_netrpc_streams"] >= 64, "its streams are open")
            while not reader.done():
                command("plugin", "swap", "netrpc", "--socket", follower.server.socket)
                until(lambda: all(len(plugin["generations"]) == 1 for plugin in follower.server.status()["plugins"]), "it has left")
        self.works(reader.result())

    def test_a_follower_says_how_long_ago_it_has_heard_of_a_leader(self):
        members = self.cluster(3)
        leader = self.leader_of(members)
        follower, third = (member for member in members if member is not leader)

        def stale(member):
            return self.ask(member, "KVS.Get", {"Key": "any", "AllowStale": True})

        def stats(member):
            return self.ask(member, "Status.RaftStats", {})["LastContact"]

        self.assertEqual((stale(leader)["LastContact"], stats(leader)), (0, b"0"))
        until(lambda: (said := stale(follower))["KnownLeader"] and said["LastContact"] > 0, "the follower answers by itself")
        self.assertRegex(stats(follower).decode(), r"^[0-9.]+[nµm]?s$")
        for member in leader, third:
            member.server.kill()
        until(lambda: not stale(follower)["KnownLeader"], "the follower has given the leader up")
        before = stale(follower)["LastContact"]
        self.assertGreater(stale(follower)["LastContact"], before)
        for plugin in "raft", "catalog":  # neither makes it younger, nor keeps it from being read
            before = stale(follower)["LastContact"]
            command("plugin", "swap", plugin, "--socket", follower.server.socket)
            self.assertGreater(stale(follower)["LastContact"], before)

        def asker(method, holds):
            speaker = self.speaker(follower)
            return Callers(lambda: self.assertTrue(holds(speaker.call(method, pack({"Key": "any", "AllowStale": True}))[1]), method), threads=1)

        callers = (
            asker("KVS.Get", lambda answer: answer["LastContact"] > before),
            asker("Status.Peers", lambda answer: len(answer) == 3),
            asker("Status.RaftStats", lambda answer: answer["LastTerm"] > 0),
            asker("Coordinate.ListDatacenters", lambda answer: len(answer[0]["Coordinates"]) == 3),
            asker("Operator.RaftGetConfiguration", lambda answer: len(answer["Servers"]) == 3),
        )
        for _ in range(SWAPS):  # nor is anything made up in the pause, in which raft tells nothing
            command("plugin", "swap", "raft", "--socket", follower.server.socket)
        self.assertEqual({error for each in callers for error in each.end()}, set())

    def test_a_call_that_waits_through_a_swap_is_answered_when_its_server_leads(self):
        members = self.cluster(3, catalog={"rpc_hold_timeout": "15s"})
        leader = self.leader_of(members)
        follower, behind = (member for member in members if member is not leader)
        behind.kill()
        write = pack({"Op": "set", "DirEnt": {"Key": "any"}})
        self.assertEqual(self.speaker(follower).call("KVS.Apply", write)[0], "")
        leader.kill()
        until(lambda: self.ask(follower, "Status.Leader", {}) == b"", "nobody leads")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            waits = pool.submit(self.speaker(follower).call, "KVS.Apply", write)
            command("plugin", "swap", "catalog", "--socket", follower.server.socket)
            behind.start()
            self.assertEqual(waits.result()[0], "")

    def test_a_leader_that_is_cut_off_lets_no_watch_sleep_on(self):
        leader = self.leader_of(members := self.cluster(2))
        index = self.ask(leader, "KVS.Get", {"Key": "any"})["Index"]
        blocked = lambda: leader.server.metrics()["switchyard_catalog_blocking_queries"]  # noqa: E731
        watches = {stale: self.enterContext(wire.dial(leader.server.address)) for stale in (False, True)}
        for stale, watch in watches.items():
            wire.send(watch, bytes([wire.RPC]) + wire.request(1, "KVS.Get", pack({"Key": "any", "MinQueryIndex": index, "AllowStale": stale})))
        until(lambda: blocked() == 2, "both wait")
        next(member for member in members if member is not leader).kill()
        until(lambda: blocked() == 1, "one of them is answered")
        self.assertEqual(decode(watches[False].recv(4096))[0]["Error"], b"")

    def test_a_leader_without_a_majority_answers_no_consistent_read(self):
        members = self.cluster(3)
        leader = self.leader_of(members)
        for member in set(members) - {leader}:
            member.server.kill()
        speaker, key = self.speaker(leader), {"Key": "rpcbench/0"}
        self.assertEqual(speaker.call("KVS.Get", pack(key | {"RequireConsistent": True}))[0], "No cluster leader")
        _, stale = speaker.call("KVS.Get", pack(key | {"AllowStale": True}))
        self.assertEqual((len(stale["Entries"]), stale["KnownLeader"]), (1, False))
        self.assertGreater(stale["LastContact"], 0)

    def test_what_is_not_here_cannot_be_found(self):
        (member,) = self.cluster(1)
        missing = {
            "method": ["Catalog.GatewayServices", "Internal.GatewayServiceDump", "FederationState.Get"],
            "service": ["AutoConfig.InitialConfiguration", "AutoEncrypt.Sign"],
        }
        for what, methods in missing.items():
            for method in methods:
                self.assertEqual(self.speaker(member).call(method, pack({}))[0], f"rpc: can't find {what} {method}")

    def test_a_follower_asks_its_leader(self):
        members = self.cluster(3)
        until(lambda: members[0].serves(), "a leader")
        for member in members:  # two of them follow
            self.works(member.client("mix", "-c", "8", "-streams", "8"))
            self.works(member.client("KVS.Get", "-stale", "-no-check"))

    def lead_as(self, wrong, address, members):
        """One of `members` leads, and says that it is at `address`."""
        until(wrong.serves, "a leader")
        wrong.kill()
        wrong.plugins["raft"]["config"] |= {"bootstrap": False, "address": address}
        wrong.start()
        until(wrong.serves, "it is back")
        for member in members:
            if member is not wrong and member.server.metrics()["switchyard_raft_leader"]:
                command("cluster", "transfer", wrong.name, "--socket", member.server.socket)
        self.assertTrue(wrong.server.metrics()["switchyard_raft_leader"])

    def test_a_follower_asks_a_leader_that_gives_a_wrong_address(self):
        wrong, follower, _ = members = self.cluster(3)
        self.lead_as(wrong, follower.at, members)  # as 127.0.0.1:8300 is on every machine
        until(follower.serves, "a write by the follower")
        servers = self.ask(follower, "Operator.RaftGetConfiguration", {})["Servers"]
        self.assertEqual([server["ID"].decode() for server in servers if server["Leader"]], [wrong.name])
        shown = json.loads(command("cluster", "peers", "--json", "--socket", follower.server.socket))
        self.assertEqual([server["id"] for server in shown["servers"] if server["leader"]], [wrong.name])

    def test_a_call_is_not_held_anew_for_each_dial_without_an_answer(self):
        """It would outlast the drain of a swap."""
        deaf = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(deaf.getsockname()))  # the queue is full: no SYN is answered
        leader, follower, _ = members = self.cluster(3)
        at = "{}:{}".format(*deaf.getsockname())
        self.lead_as(leader, at, members)
        until(lambda: follower.server.ask("cluster.peers")["leader"]["address"] == at, "it is known")
        attempts = lambda: follower.server.metrics()["switchyard_catalog_forwarded_total"]  # noqa: E731
        before, speaker = attempts(), self.speaker(follower)
        speaker.call("Status.Ping", pack({}))
        speaker.connection.socket.settimeout(2 * LIMIT)
        self.assertEqual(speaker.call("KVS.Get", pack({"Key": "any"}))[0], "No cluster leader")
        self.assertEqual(attempts() - before, 2)

    def test_under_tls_only_a_server_is_asked(self):
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-"))) / "ca")
        certificate, key = authority.issue("server")
        tls = {"ca": authority.certificate, "certificate": certificate, "key": key, "verify_incoming": True, "verify_outgoing": True}

        def answers(member):
            with wire.handshake(wire.dial(member.server.address), client_context(authority, (certificate, key))) as connection:
                wire.send(connection, bytes([wire.RPC]) + wire.request(1, "KVS.Get", pack({"Key": "k"})))
                return not decode(connection.recv(4096))[0]["Error"]

        for domain, answering in ("consul", 2), ("of.no.certificate", 1):
            members = self.cluster(2, tls=tls, catalog={"domain": domain, "rpc_hold_timeout": "1s"})
            until(lambda: any(map(answers, members)), "a leader")
            until(lambda: sum(map(answers, members)) == answering, f"{answering} answer with the domain {domain}")

    def test_under_tls_a_backup_ends_with_close_notify_alone(self):
        """As that of `consul snapshot restore` does."""
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-"))) / "ca")
        certificate, key = authority.issue("server")
        (member,) = self.cluster(1, tls={"ca": authority.certificate, "certificate": certificate, "key": key})
        until(member.serves, "a leader")
        value = random.Random(1).randbytes(100_000)  # so that the end comes behind a part of a piece
        self.speaker(member).ask("KVS.Apply", {"Op": "set", "DirEnt": {"Key": "large", "Value": value}})
        _, backup = backups.ask(member.at)
        with wire.handshake(wire.dial(member.server.address), client_context(authority)) as connection:
            wire.send(connection, b"\x05" + pack({"Datacenter": "dc1", "Op": backups.RESTORE}) + backup)
            freeze(member.server.pid)  # unwrap() would throw an answer away
            connection.setblocking(False)
            with self.assertRaises(ssl.SSLWantReadError):
                connection.unwrap()
            member.server.signal(signal.SIGCONT)
            connection.settimeout(LIMIT)
            self.assertEqual(decode(connection.recv(4096))[0]["Error"], b"")

    def test_it_goes_on_without_one_of_three(self):
        members = self.cluster(3)
        until(lambda: members[0].serves(), "a leader")
        for gone in members if SOAK else members[:2]:
            gone.kill()
            for member in members:
                if member is not gone:
                    until(lambda member=member: member.serves(), "writes with two of three")
            gone.start()
        until(lambda: all(member.serves() for member in members), "all three again")


if __name__ == "__main__":
    unittest.main()
