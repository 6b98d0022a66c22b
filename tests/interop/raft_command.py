#!/usr/bin/env python3
"""`switchyard cluster …` on servers of ours: what it shows, what it asks before, what it changes."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import signal
import socket
import tempfile
import unittest

from raft_nodes import HEARTBEAT, Cluster, Ours, resume, until
from road import Road

from process import Process, freeze  # the path is set by raft_nodes
from server import BINARY, Server, command


class ClusterCommand(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="sy-raft-")
        self.addCleanup(scratch.cleanup)
        self.directory = scratch.name

    def on(self, node, *words, expected=0):
        return command("cluster", *words, "--socket", node.server.socket, expected=expected)

    def peers(self, node):
        return json.loads(self.on(node, "peers", "--json"))

    def test_peers_transfer_remove_and_add(self):
        with Cluster(self.directory, [Ours, Ours, Ours]) as cluster:
            first = cluster.leader()
            shown = self.peers(first)
            self.assertEqual(shown["role"], "leader")
            self.assertEqual(sorted(server["id"] for server in shown["servers"]), ["s1", "s2", "s3"])
            self.assertIn("leader", self.on(first, "peers"))

            followers = json.loads(command("plugin", "command", "raft.followers", "--socket", first.server.socket))["followers"]
            self.assertEqual({follower["id"] for follower in followers}, {"s1", "s2", "s3"} - {first.name})

            other = next(node for node in cluster.nodes if node is not first)
            self.assertIn("does not lead", self.on(other, "transfer", expected=1))
            self.assertIn("no server is called s9", self.on(first, "transfer", "s9", expected=1))
            self.assertIn("leads already", self.on(first, "transfer", first.name, expected=1))
            self.assertEqual(self.on(first, "transfer", other.name).strip(), f"{other.name} leads")
            self.assertEqual(self.peers(other)["role"], "leader")
            self.assertEqual(json.loads(self.on(other, "transfer", first.name, "--json"))["leader"], first.name)
            cluster.lead(other)

            cluster.write("set a 1")
            self.on(other, "snapshot")
            self.assertGreater(self.peers(other)["log"]["snapshot"], 0)

            self.assertIn("--yes", self.on(other, "remove", first.name, expected=2))
            self.assertEqual(len(self.peers(other)["servers"]), 3)
            self.on(other, "remove", first.name, "--yes")
            self.assertEqual(len(self.peers(other)["servers"]), 2)
            self.on(other, "add", first.name, first.address, "--nonvoter", "--yes")  # it still has its log
            votes = {server["id"]: server["voter"] for server in self.peers(other)["servers"]}
            self.assertEqual((votes[first.name], len(votes)), (False, 3))

    def test_peers_tells_who_has_not_caught_up(self):
        leader, behind = Ours("s1", self.directory), Ours("s2", self.directory)
        self.addCleanup(leader.start(bootstrap=True, swap={"pause": "10s"}).kill)
        self.addCleanup(behind.start().kill)
        until(leader.leads, "a cluster of one")
        leader.server.file.write_text(leader.server.file.read_text().replace(f'"{HEARTBEAT}ms"', '"1h"'))
        command("reload", "--socket", leader.server.socket)
        until(leader.leads, "it goes on, and will miss nobody")
        self.on(leader, "add", behind.name, behind.address, "--nonvoter")
        caught_up = lambda: re.search("s2 .* follower$", self.on(leader, "peers"), re.M)
        until(caught_up, "it has the log")
        freeze(behind.pid)
        self.assertEqual(leader.apply("set a 1"), "ok")
        self.assertRegex(self.on(leader, "peers"), r"s2 .* follower, has \d+ of \d+ entries\n")
        resume(behind)
        until(caught_up, "it has that too")

    def test_a_transfer_fails_when_the_election_does(self):
        with Cluster(self.directory, [Ours, Ours, Ours], road=lambda address: Road(self, address)) as cluster:
            cluster.settle()
            leader = cluster.leader()
            mute = cluster.alive(leader)[0]
            for other in cluster.alive(mute):  # it hears and answers, but its own requests reach nobody
                other.road.shut(mute.address)
            self.assertIn(f"{mute.name} has not taken over", self.on(leader, "transfer", mute.name, expected=1))
            for node in cluster.nodes:
                node.road.open()

    def test_a_server_that_was_removed_is_not_told_to_recover(self):
        with Cluster(self.directory, [Ours, Ours]) as cluster:
            removed = cluster.leader()
            cluster.settle()
            self.on(removed, "remove", removed.name, "--yes")
            until(lambda: not removed.leads(), "it steps down")
            shown = self.on(removed, "peers")
            self.assertIn("this server is no member", shown)
            self.assertNotIn("recover", shown)

    def test_what_cannot_be_meant_is_refused(self):
        with Cluster(self.directory, [Ours, Ours]) as cluster:
            leader = cluster.leader()
            other = next(node for node in cluster.nodes if node is not leader)
            for words, sentence in (
                (("add", "s9", "nowhere"), '"nowhere" is no address that other servers can dial'),
                (("add", "s9", "0.0.0.0:" + other.address.rpartition(":")[2]), "is no address that other servers can dial"),
                (("add", "s9", "[::]:8300", "--yes"), "is no address that other servers can dial"),
                (("add", "s9", "127.0.0.1:1"), "nobody answers at 127.0.0.1:1: "),
                (("add", other.name, other.address, "--nonvoter"), f"{other.name} has a vote"),
                (("add", other.name, leader.address), f"{other.name} is at {other.address}"),
                (("add", "s9", other.address), f"is the address of {other.name}"),
                (("remove", "s9", "--yes"), "no server is called s9"),
            ):
                with self.subTest(words):
                    self.assertIn(sentence, self.on(leader, *words, expected=1))
            self.assertEqual([server["voter"] for server in self.peers(leader)["servers"]], [True, True])

    def test_bootstrap_once_and_recover_alone(self):
        one = Ours("s1", self.directory)
        one.start()
        two = Ours("s2", self.directory)
        try:
            self.assertEqual(self.peers(one)["servers"], [])
            self.assertIn("--yes", self.on(one, "bootstrap", expected=2))
            for mistake in "s1=127.0.0.1:8300", ["s1=127.0.0.1:8300"]:
                self.assertIn("takes an array of objects", one.server.ask("cluster.bootstrap", servers=mistake)["error"])
            self.assertIn("is no address", self.on(one, "bootstrap", "--yes", f"s1={one.address}", "s2=0.0.0.0:8300", expected=1))
            self.on(one, "bootstrap", "--yes")
            until(one.leads, one.exchange("state"))
            self.assertIn("already", self.on(one, "bootstrap", "--yes", expected=1))
            self.assertEqual(one.apply("set kept 1"), "ok")

            two.start(heartbeat_timeout="4s", election_timeout="4s")  # it knows its leader through a stall
            self.on(one, "add", two.name, two.address)
            until(lambda: two.sum() == one.sum(), "the same")
            self.assertIn("leads", self.on(one, "recover", "--yes", expected=1))
            self.assertIn(f"follows {one.address}", self.on(two, "recover", "--yes", expected=1))
            one.kill()
            until(lambda: not self.peers(two)["leader"]["address"], "no leader")
            self.assertIn("cluster recover", self.on(two, "peers"))
            self.on(two, "recover", "--yes")
            self.assertNotIn("cluster recover", self.on(two, "peers"))  # also before it is elected
            until(two.leads, "leads alone")
            self.assertEqual(two.ask("get kept"), "1")
            self.assertEqual([server["id"] for server in self.peers(two)["servers"]], ["s2"])
            two.stop()
        finally:
            for node in one, two:
                with contextlib.suppress(Exception):
                    node.kill()

    def test_no_live_voter_is_removed_that_the_majority_needs(self):
        with Cluster(self.directory, [Ours, Ours, Ours]) as cluster:
            leader = cluster.leader()
            dead, live = (node for node in cluster.nodes if node is not leader)
            dead.kill()
            until(lambda: re.search(f"{dead.name} .* silent: .*refused", self.on(leader, "peers")), "nobody listens there")
            with Server(listeners=[{"name": "server", "address": dead.listens}]):  # back, but without raft
                until(lambda: re.search(f"{dead.name} .* silent: it closes the connection", self.on(leader, "peers")), "the reason is today's")
            self.assertIn("is a member already and does not follow", self.on(leader, "add", dead.name, dead.address, expected=1))
            self.assertIn(f"who is missing: {dead.name}", self.on(leader, "remove", live.name, "--yes", expected=1))
            until(lambda: re.search(f"{live.name} .* follower", self.on(leader, "peers")), "the other one follows")
            self.on(leader, "remove", dead.name, "--yes")
            dead.start()

    def test_who_does_not_follow_gets_no_vote(self):
        with contextlib.ExitStack() as running:
            one, own, misnamed = (Ours(name, self.directory) for name in ("s1", "s2", "s3"))
            for node in one, own, misnamed:
                node.start()
                running.callback(node.kill)
            for node in one, own:
                self.on(node, "bootstrap", "--yes")
                until(node.leads, "a cluster of one")
            ip, _, port = one.address.rpartition(":")
            for name, address, why in (
                (own.name, own.address, "not a member of this cluster"),
                ("s9", misnamed.address, "it is called s3"),
                ("s9", f"{ip}:0{port}", "this is the server that asks"),
            ):
                with self.subTest(why):
                    self.assertRegex(self.on(one, "add", name, address, expected=1), f"{why}.* has not been added")
                    self.assertEqual([server["id"] for server in self.peers(one)["servers"]], ["s1"])
            self.assertEqual(one.apply("set still 1"), "ok")

    def test_who_has_the_log_of_another_cluster_gets_no_vote(self):
        """Raft itself would take its entries for the leader's, as far as their terms are the same."""
        with Cluster(self.directory, [Ours]) as here, Cluster(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-raft-")), [Ours] * 2) as there:
            leader, stranger = here.leader(), there.nodes[1]
            there.write("set only there")
            there.settle()
            there.nodes[0].kill()
            del there.nodes[0]
            stranger.stop()
            stranger.start(heartbeat_timeout="1h", election_timeout="1h")  # so that its term stays
            while int(leader.state()["term"]) < int(stranger.state()["term"]):
                leader.stop()
                here.start(leader)
                here.leader()
            for words in ["--nonvoter"], []:
                self.assertRegex(self.on(leader, "add", stranger.name, stranger.address, *words, expected=1), "it was not empty.* has not been added")
                self.assertEqual([server["id"] for server in self.peers(leader)["servers"]], ["s1"])
            self.on(leader, "add", stranger.name, stranger.address, "--nonvoter", "--yes")
            until(lambda: any(server.get("brought") for server in self.peers(leader)["servers"]), "it has answered")
            self.assertIn("Remove it, empty it, and add it again", self.on(leader, "add", stranger.name, stranger.address, expected=1))

    def test_nor_does_one_with_a_later_term(self):
        with Cluster(self.directory, [Ours]) as here, Cluster(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-raft-")), [Ours] * 2) as there:
            leader, stranger = here.leader(), there.nodes[1]
            there.write("set only there")
            there.settle()
            there.nodes.pop(0).kill()
            stranger.stop()
            stranger.start(pre_vote=False)
            until(lambda: int(stranger.state()["term"]) > int(leader.state()["term"]), "it has stood in vain")
            stranger.stop()
            stranger.start(heartbeat_timeout="1h", election_timeout="1h")
            self.assertRegex(self.on(leader, "add", stranger.name, stranger.address, expected=1), "it was not empty")

    def test_who_takes_heartbeats_alone_does_not_follow(self):
        with Cluster(self.directory, [Ours]) as cluster:
            cluster.write("set large " + "x" * (6 << 20))
            narrow = Ours("s2", self.directory).start(max_entry_bytes=1 << 20, max_request_bytes=5 << 20)
            self.addCleanup(narrow.kill)
            self.assertRegex(self.on(cluster.leader(), "add", narrow.name, narrow.address, expected=1), "but no entries.* has not been added")

    def test_what_a_server_has_from_an_earlier_term_is_not_held_against_it(self):
        with Cluster(self.directory, [Ours]) as cluster:
            leader, joins = cluster.leader(), Ours("s2", self.directory)
            cluster.nodes.append(joins)
            cluster.start(joins)
            self.on(leader, "add", joins.name, joins.address, "--nonvoter")
            cluster.settle()
            command("plugin", "swap", "raft", "--socket", leader.server.socket)  # the only voter is elected anew
            joined = until(lambda: [server for server in self.peers(leader)["servers"] if server.get("match")], "it follows again")
            self.assertEqual([server["brought"] for server in joined], [0])

    def test_no_swap_of_raft_lets_a_silent_one_through(self):
        one = Ours("s1", self.directory).start(swap={"pause": "10s"})
        self.addCleanup(one.kill)
        self.on(one, "bootstrap", "--yes")
        until(one.leads, "a cluster of one")
        with socket.create_server(("127.0.0.1", 0)) as silent, concurrent.futures.ThreadPoolExecutor() as beside:
            adding = beside.submit(self.on, one, "add", "s2", "{}:{}".format(*silent.getsockname()), expected=1)
            until(lambda: len((seen := self.peers(one))["servers"]) == 2 and seen["configuration"]["committed"], "it is tried")
            while not adding.done():
                command("plugin", "swap", "raft", "--socket", one.server.socket)
        self.assertIn("not known to follow", adding.result())
        self.assertEqual([server["id"] for server in self.peers(one)["servers"] if server["voter"]], ["s1"])

    def test_who_adds_one_hears_that_another_leads_now(self):
        with Cluster(self.directory, [Ours, Ours]) as cluster, socket.create_server(("127.0.0.1", 0)) as silent:
            first = cluster.leader()
            other = next(node for node in cluster.nodes if node is not first)
            adding = Process([BINARY, "cluster", "add", "s3", "{}:{}".format(*silent.getsockname()), "--socket", first.server.socket])
            self.addCleanup(adding.kill)
            until(lambda: len((seen := self.peers(first))["servers"]) == 3 and seen["configuration"]["committed"], "it is tried")
            adding.signal(signal.SIGSTOP)  # or its patience would have to outlast the election
            self.on(first, "transfer", other.name)
            resume(adding)
            self.assertEqual(adding.wait(), 1)
            self.assertIn(f"({other.name} leads now: ask there again)", adding.log)

    def test_a_data_directory_that_has_gone_is_told_and_not_let_go(self):
        node = Ours("s1", self.directory)
        node.start()
        self.addCleanup(node.kill)
        self.on(node, "bootstrap", "--yes")
        until(node.leads, "a cluster of one")
        (lock,) = pathlib.Path(self.directory).rglob("lock")
        away = lock.parent.rename(lock.parent.with_name("away"))
        node.server.wait_for_line("plugin.raft: not well: .*data directory .*No such file")
        self.assertIn("put it back", command("plugin", "swap", "raft", "--socket", node.server.socket, expected=1))
        self.assertEqual(node.apply("set still 1"), "ok")
        away.rename(lock.parent)
        node.server.wait_for_line("plugin.raft: well again")

    def test_without_raft_it_says_so(self):
        with Server() as server:
            self.assertIn("plugin.raft", command("cluster", "peers", "--socket", server.socket, expected=1))


if __name__ == "__main__":
    unittest.main()
