#!/usr/bin/env python3
"""Versions of raft and of the plugin whose state machine it has, swapped under load in a cluster of ours: what was
acknowledged is there, once, on every server."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import tempfile
import time
import unittest

from raft_nodes import HEARTBEAT, Cluster, Ours, pause, resume, until
from raft_written import WRITERS, Load

from callers import Callers  # the path is set by raft_nodes
from process import settles
from server import PLUGINS, SANITIZED, SOAK, command

VERSIONS = pathlib.Path(os.environ.get("INTEROP_RAFT_VERSIONS", PLUGINS.parent.parent / "tests/interop/raft_versions"))
SWAPS = 100 if SOAK else 6


class Swap(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="sy-raft-")
        self.addCleanup(scratch.cleanup)
        self.directory = pathlib.Path(scratch.name)

    def version(self, plugin):
        """Another version of it that is as good: a version is its bytes."""
        file = self.directory / f"{plugin}_too.so"
        if not file.exists():
            shutil.copy(PLUGINS / f"{plugin}.so", file)
            with file.open("ab") as end:
                end.write(b"\0")  # behind all that is loaded
        return file

    def cluster(self, count=3, **settings):
        # Pauses are judged here: a disk that stands still for a second is not what is tested.
        patient = {"swap": {"pause": "10s"}, "snapshot_threshold": 1_000_000}
        return Cluster(self.directory, [Ours] * count, ours={**patient, **settings})

    def swap(self, node, plugin, file, expected=0):
        words = ["plugin", "swap", plugin, file, "--socket", node.server.socket]
        if expected:
            return command(*words, expected=expected)
        answer = json.loads(command(*words, "--json").splitlines()[-1])
        of = lambda: next(each for each in node.server.status()["plugins"] if each["name"] == plugin)
        if not answer["window_ms"]:
            leaving = lambda: [each for each in of()["generations"] if each["state"] not in ("serving", "retained", "failed")]
            self.assertTrue(settles(lambda: not leaving()), of)
        return answer

    def check(self, cluster, load):
        """All that was acknowledged is on every server, and every command of the log was applied there once."""
        for node in cluster.nodes:
            node.hang_up()
        count, _ = cluster.settle()

        def alike():  # the barrier of settle() needs a majority only
            logs = [node.log() for node in cluster.nodes]
            return all(log == logs[0] for log in logs) and logs

        logs = until(alike, "the same log everywhere")
        for node in cluster.nodes:
            for key, value in load.written.items():
                self.assertEqual(node.ask(f"get {key}"), value, f"{key} on {node.name}")
        commands = [bytes.fromhex(found[1]) for entry in logs[0].values() if (found := re.search(r"type=0 data=(\S*)", entry))]
        self.assertEqual(len(set(commands)), len(commands), "a command is in the log twice")
        self.assertEqual(count, len(commands), "applied and in the log")

    def test_a_leader_is_swapped_under_load(self):
        with self.cluster() as cluster:
            pauses, longest, terms = [], [], {node.name: 0 for node in cluster.nodes}
            with Load(cluster.nodes) as load:
                for number in range(SWAPS):
                    for writer in load.writers:
                        writer.longest = 0.0
                    leader = cluster.leader()
                    answer = self.swap(leader, "raft", self.version("raft") if number % 2 == 0 else PLUGINS / "raft.so")
                    pauses.append(answer["pause_us"] / 1000)
                    load.goes_on()
                    longest.append(1000 * max(writer.longest for writer in load.writers))
                    for node in cluster.nodes:
                        term = int(node.state()["term"])
                        self.assertGreaterEqual(term, terms[node.name])
                        terms[node.name] = term
            middle = lambda times: sorted(times)[len(times) // 2]
            unknown = sum(writer.unknown for writer in load.writers)
            print(f"{SWAPS} swaps of a leader, {load.count()} writes, {unknown} unknown; pause median {middle(pauses):.1f} ms, "
                  f"worst {max(pauses):.1f} ms; a writer waited median {middle(longest):.1f} ms, worst {max(longest):.1f} ms", flush=True)
            if not SANITIZED:
                self.assertLess(middle(pauses), HEARTBEAT / 3)
            self.check(cluster, load)

    def test_a_leader_that_is_swapped_votes_for_the_next(self):
        """Of two each is needed. A vote that is lost shows as a term in which nobody is elected."""
        with self.cluster(2) as cluster:
            first = int(cluster.leader().state()["term"])
            for _ in range(10):
                cluster.settle()
                self.swap(cluster.leader(), "raft", PLUGINS / "raft.so")
            if not SANITIZED:  # a busy machine may lose one or two for their time
                self.assertLessEqual(int(cluster.leader().state()["term"]), first + 10 + 2)

    def swap_while_the_others_stand_still(self, cluster):
        """The leader's pause, in ms."""
        leader = cluster.leader()
        term = int(leader.state()["term"])
        others = [node for node in cluster.nodes if node is not leader]
        for node in others:
            pause(node)
        try:
            answer = self.swap(leader, "raft", self.version("raft"))
        finally:
            for node in others:
                resume(node)
        if not SANITIZED:
            self.assertLess(answer["pause_us"] / 1000, HEARTBEAT)
        until(lambda: int(cluster.leader().state()["term"]) > term, "the next term")
        return answer["pause_us"] / 1000

    def test_nobody_takes_the_leadership_over(self):
        """The old one waits a bounded time, and the new one asks for votes. Commands wait until the lease has run out."""
        with self.cluster() as cluster:
            cluster.settle()
            idle = self.swap_while_the_others_stand_still(cluster)
            with Load(cluster.nodes) as load:
                load.goes_on()
                loaded = self.swap_while_the_others_stand_still(cluster)
                load.goes_on()
            print(f"nobody took over: pause {idle:.0f} ms, with commands {loaded:.0f} ms", flush=True)
            self.check(cluster, load)

    def test_after_large_commands(self):
        """The next version reads the whole log, which by the count of its entries would have gigabytes."""
        size = 500 << 10
        count, allowed = (5500, 128 << 20) if SOAK and not SANITIZED else (60, 4 << 20)
        with self.cluster(1, load=True, snapshot_bytes=allowed) as cluster:
            node = cluster.leader()
            self.assertRegex(node.load(f"fill {count} 1 {size}"), "^ok.* errors=0 ")

            def is_cut():
                cluster.write("set a 1")  # a snapshot that fell due during the last one waits for a command
                with contextlib.suppress(FileNotFoundError):
                    return sum(file.stat().st_size for file in (self.directory / node.name).glob("*.log")) < 3 * allowed

            until(is_cut, "the log is cut")
            before = node.sum()
            answer = self.swap(node, "raft", self.version("raft"))
            print(f"after {count * size >> 20} MiB of commands: pause {answer['pause_us'] / 1000:.0f} ms", flush=True)
            self.assertEqual(node.sum(), before)

    def test_between_snapshots(self):
        """Servers in turn, while each takes a snapshot every few entries and cuts its log."""
        with self.cluster(snapshot_threshold=40, trailing_entries=10) as cluster:
            with Load(cluster.nodes) as load:
                for number in range(SWAPS):
                    node = cluster.nodes[number % 3]
                    self.swap(node, "raft", self.version("raft") if number % 2 == 0 else PLUGINS / "raft.so")
                    load.goes_on()
            cluster.settle()
            for node in cluster.nodes:
                self.assertGreater(int(node.state()["snapshot"]), 0)
                for key, value in load.written.items():
                    self.assertEqual(node.ask(f"get {key}"), value, f"{key} on {node.name}")

    def test_a_reload_takes_what_may_change(self):
        with self.cluster() as cluster, Load(cluster.nodes) as load:
            server = cluster.leader().server
            before = server.file.read_text()
            server.file.write_text(before.replace("snapshot_threshold = 1000000", "snapshot_threshold = 999999"))
            self.assertNotEqual(server.file.read_text(), before)
            command("reload", "--socket", server.socket)
            generations = lambda: {each["name"]: each["generation"] for each in server.status()["plugins"]}
            self.assertEqual(generations(), {"raft": 2, "raft_kv": 1})
            load.goes_on()
            # Both at once: the state machine is exchanged with the version that takes over.
            both = before.replace("snapshot_threshold = 1000000", "snapshot_threshold = 999998")
            server.file.write_text(both.replace("snapshot_padding = 0", "snapshot_padding = 1"))
            command("reload", "--socket", server.socket)
            self.assertEqual(generations(), {"raft": 3, "raft_kv": 2})
            load.goes_on()
            server.file.write_text(re.sub(r'(config = .*data_dir = ")', r"\1/nowhere", before))
            said = command("reload", "--socket", server.socket, expected=1)
            self.assertRegex(said, "lock of another directory than /nowhere.*a restart only")
            load.goes_on()
            self.assertEqual(generations(), {"raft": 3, "raft_kv": 2})
            cluster.settle()

    def test_a_server_alone_leads_again_at_once(self):
        with self.cluster(1) as cluster:
            times = []
            with Load(cluster.nodes) as load:
                for _ in range(SWAPS // 2):
                    began = time.monotonic()
                    self.swap(cluster.nodes[0], "raft", self.version("raft"))
                    load.goes_on(WRITERS + 1)
                    times.append(time.monotonic() - began)
            if not SANITIZED:  # every one of them would take longer if it waited for an election
                self.assertLess(min(times), HEARTBEAT / 1000)
            self.check(cluster, load)

    def test_a_version_that_cannot_go_on_gives_back(self):
        faults = {
            "crash_in_probe": r"crashed its trial process in check_config\(\)",
            "refuses": r"take_over\(\) failed: it does not like it",
            "unwell": r"health\(\) failed: it is not well",
            "unwell_for_good": r"health\(\) failed: it is not well",
            "hangs": r"take_over\(\) did not return within 2 s",
        }
        settings = {"limits": {"control_timeout": "2s"}}
        for count in (3, 1):
            with self.subTest(servers=count), self.cluster(count, **settings) as cluster:
                with Load(cluster.nodes) as load:
                    for fault, sentence in faults.items():
                        leader = cluster.leader()
                        before = leader.state()
                        with self.subTest(fault=fault):
                            said = self.swap(leader, "raft", VERSIONS / f"raft_{fault}.so", expected=1)
                            self.assertRegex(said, sentence)
                            load.goes_on()
                            until(lambda: int(leader.state()["applied"]) >= int(before["applied"]), leader.state)
                            self.assertGreaterEqual(int(leader.state()["term"]), int(before["term"]))
                    self.swap(leader, "raft", self.version("raft"))
                    load.goes_on()
                self.check(cluster, load)
            shutil.rmtree(self.directory)
            self.directory.mkdir()

    def test_a_client_that_reads_late_loses_no_answer(self):
        with self.cluster(1, swap={"window": "0s"}) as cluster, socket.socket() as client:
            node = cluster.leader()
            before = node.sum()[0]
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)  # the answers wait in the server's kernel
            client.settimeout(60)
            client.connect(node.server.addresses["raft_kv"])
            client.sendall(b"apply set k v\n" * 300)
            until(lambda: node.sum()[0] == before + 300, "all are applied")
            talks_on = Callers(lambda: client.send(b"x"), threads=1, pause=0.02)
            self.addCleanup(talks_on.end)
            command("plugin", "swap", "raft_kv", "--socket", node.server.socket)
            sent = talks_on.calls
            until(lambda: talks_on.errors or talks_on.calls > sent + 10, "it has talked on")
            talks_on.end()  # or Linux may never probe a window that is smaller than a segment
            with client.makefile() as answers:
                self.assertEqual([line[:2] for line in answers], ["ok"] * 300)

    def test_the_state_machine_is_exchanged(self):
        """raft_kv: the new one is brought to where the log is, and the old one when it is taken back."""
        with self.cluster() as cluster:
            with Load(cluster.nodes) as load:
                for node in cluster.nodes:
                    node.ask("sum")  # over a connection that the old one keeps
                    self.assertGreater(self.swap(node, "raft_kv", self.version("raft_kv"))["window_ms"], 0)
                    load.goes_on()
                    until(lambda: "another version" in node.exchange("sum"), "it says that its state is old")
                node = cluster.leader()
                command("plugin", "rollback", "raft_kv", "--socket", node.server.socket)
                load.goes_on()
                until(lambda: node.exchange("sum").startswith("ok"), "it has caught up")
            self.check(cluster, load)

    def test_one_that_does_not_read_the_snapshot_is_taken_back(self):
        with self.cluster(1, swap={"window": "60s", "health_interval": "100ms"}) as cluster:
            node = cluster.leader()
            node.ask("apply set k v")
            node.ask("snapshot")
            other = self.version("raft_kv")
            other.write_bytes(other.read_bytes().replace(b"KVT1", b"KVT2"))  # its format
            self.swap(node, "raft_kv", other)
            node.server.wait_for_line("swap rolled back .*it has not taken a snapshot")
            until(lambda: node.exchange("apply set k w").startswith("ok"), "the one before goes on")

    def remove_state_machine(self, node):
        node.hang_up()
        tables = node.server.file.read_text().split("\n\n")
        node.server.file.write_text("\n\n".join(table for table in tables if "raft_kv" not in table))
        self.assertRegex(command("reload", "--socket", node.server.socket), "raft_kv +removed")

    def test_a_leader_without_a_state_machine_gives_way(self):
        with self.cluster() as cluster:
            leader = cluster.leader()
            self.remove_state_machine(leader)
            until(lambda: any(node.leads() for node in cluster.alive(leader)), "another one leads")

    def test_so_does_one_that_has_never_had_one(self):
        with self.cluster() as cluster:
            leader = cluster.leader()
            bare = cluster.alive(leader)[0]
            self.remove_state_machine(bare)
            self.swap(bare, "raft", self.version("raft"))  # which knows of none
            term = lambda: json.loads(command("cluster", "peers", "--json", "--socket", bare.server.socket))["term"]
            before = term()
            with contextlib.suppress(AssertionError):  # it may lead too briefly for the command to see that
                command("cluster", "transfer", bare.name, "--socket", leader.server.socket)
            until(lambda: term() > before + 1 and any(node.leads() for node in cluster.alive(bare)), "another one leads after it")

    def test_an_address_that_the_cluster_does_not_know_is_told(self):
        node = Ours("s1", self.directory).start(bootstrap=True, swap={"pause": "10s"})
        self.addCleanup(node.kill)
        node.server.file.write_text(node.server.file.read_text().replace(node.address + '", ', '127.0.0.1:1", '))
        command("reload", "--socket", node.server.socket)
        node.server.wait_for_line(f"the cluster knows this server at {node.address}, but .* 127.0.0.1:1")

    def test_so_is_a_name(self):
        node = Ours("s1", self.directory).start(bootstrap=True)
        node.stop()
        self.addCleanup(node.start(node="alpha").kill)
        node.server.wait_for_line(f"no member: the cluster knows {node.address} as s1, and node is alpha")

    def test_so_are_founders_that_come_too_late(self):
        node = Ours("s1", self.directory).start(bootstrap=True)
        node.stop()
        node.founders = [node, Ours("s2", self.directory)]
        self.addCleanup(node.start().kill)
        node.server.wait_for_line("has a cluster of one already")

    def test_so_are_founders_that_come_with_a_reload(self):
        node = Ours("s1", self.directory).start(bootstrap=False, swap={"pause": "10s"})
        self.addCleanup(node.kill)
        node.server.file.write_text(node.server.file.read_text().replace("bootstrap = false", "bootstrap = true"))
        command("reload", "--socket", node.server.socket)
        node.server.wait_for_line("config.bootstrap is looked at by a start")


if __name__ == "__main__":
    unittest.main()
