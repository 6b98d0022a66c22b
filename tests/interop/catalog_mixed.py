#!/usr/bin/env python3
"""One cluster of two real Consul 1.8.7 servers, with Connect, and one of ours, whose gossip `agent/serfad` plays.

They let ours in, and it follows: its state is theirs record by record, its stale answers field by field. Then it leads them."""

import collections
import json
import pathlib
import runpy
import signal
import subprocess
import sys
import tempfile
import unittest
import uuid

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "dialogues"), str(HERE / "agent"), str(HERE)]

import stage  # first: it says where the others are
import catalog_archive
import consul
import dialogues
from callers import Callers
from process import Process
from server import Server, command
from speaker import OPTIONS, Inside, Speaker, decode, pack
from stage import IP, until

THEIRS = {
    "log_level": "info", "bootstrap_expect": 2, "performance": {"raft_multiplier": 1}, "connect": {"enabled": True},
    "autopilot": {"server_stabilization_time": "1s", "cleanup_dead_servers": False},
}  # fmt: skip
TOMBSTONE, CONFIG_ENTRY, FEDERATION_STATE = 5, 22, 30  # types of records
READ = OPTIONS | {"Datacenter": "dc1"}
LISTS = (
    "Catalog.ListNodes", "Catalog.ListServices", "Catalog.ServiceList", "ConfigEntry.ListAll", "Coordinate.ListNodes", "Health.ChecksInState",
    "Internal.NodeDump", "Internal.ServiceDump", "KVS.List", "KVS.ListKeys", "Operator.AutopilotGetConfiguration", "PreparedQuery.List", "Session.List",
)  # fmt: skip
OF_A_NODE = (
    "Catalog.NodeServiceList", "Catalog.NodeServices", "Coordinate.Node", "Health.NodeChecks", "Internal.NodeInfo", "Session.NodeSessions",
)  # fmt: skip
OF_A_SERVICE = "Catalog.ServiceNodes", "ConfigEntry.ResolveServiceConfig", "Health.ServiceChecks", "Health.ServiceNodes"


def leaves(value, where=""):
    """(place, value) of all that is in an answer but how long ago a server has heard of the leader."""
    if isinstance(value, (dict, list)) and value:
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(item, f"{where}.{key}")
    elif not where.endswith(".LastContact"):
        yield where, repr(value)


class Member:
    """A server of the cluster, of either kind."""

    def __init__(self, name, identity, process):
        self.name, self.id, self.process = name, identity, process
        self.speaker = Speaker(process.address, resends=True)  # it hangs up behind what it cannot decode

    def call(self, method, body):
        """The answer; an error is an AssertionError."""
        return dialogues.opened(method, self.speaker.ask(method, body))

    def stale(self, method, **more):
        return self.call(method, READ | {"AllowStale": True} | more)

    def answers(self):
        """{place: value} of every stale read."""
        found = {method: self.stale(method, State="any") for method in LISTS}
        for unordered in found["Catalog.ServiceList"]["Services"], *found["Catalog.ListServices"]["Services"].values():
            unordered.sort(key=repr)
        for node in found["Catalog.ListNodes"]["Nodes"]:
            found |= {f"{method} {node['Node']}": self.stale(method, Node=node["Node"]) for method in OF_A_NODE}
        for service in found["Catalog.ListServices"]["Services"]:
            found |= {f"{method} {service}": self.stale(method, ServiceName=service, Name=service) for method in OF_A_SERVICE}
        return dict(leaves(found))

    def state(self):
        """How often each record is in an archive of its state."""
        answer, archive = catalog_archive.ask("{}:{}".format(*self.process.address), AllowStale=True)
        if answer["Error"]:
            raise AssertionError(f"{self.name}: {answer['Error']}")
        state = catalog_archive.files(archive)["state.bin"]
        records, at = collections.Counter(), decode(state)[1]
        while at < len(state):
            kind, (record, at) = state[at], decode(state, at + 1)
            if kind == CONFIG_ENTRY:
                record = dialogues.unwrapped(record)
            records[kind, repr(sorted(leaves(record)))] += 1
        return records


class Mixed(unittest.TestCase):
    def setUp(self):
        self.program = stage.binary()
        self.members = self.theirs = []
        ours = str(uuid.uuid4())  # it knows nobody: the leader learns from the gossip that it is there
        port, lan = consul.free_ports(IP, 2)
        address = f"{IP}:{port}"
        plugins = stage.Ours.plugins({"node": ours, "address": address}, False, pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        plugins["catalog"]["config"]["tombstone_ttl"] = "1s"
        plugins["raft"]["config"]["trailing_entries"] = 5
        server = self.enterContext(Server(listeners=[{"name": "server", "address": address}], plugins=plugins))
        for name in "s1", "s2":
            self.theirs.append(self.start(name))
        until(lambda: self.leader() in self.theirs, "two real servers are a cluster")
        gossip = Process([
            stage.SERFAD, "--bind", IP, "--serf-port", lan, "--name", "s3", "--id", ours, "--rpc-port", port, "--expect", 2,
            "--join", f"{IP}:{self.theirs[0].process.lan}",
        ])  # fmt: skip
        self.addCleanup(gossip.kill)
        self.ours = Member("s3", ours, server)
        self.members = [*self.theirs, self.ours]
        until(lambda: self.peers()[self.ours.id]["Voter"], "the real leader has given it a vote")

    def start(self, name):
        """A real server, which those before it learn of."""
        identity = str(uuid.uuid4())
        joins = {"retry_join": [f"{IP}:{member.process.lan}" for member in self.theirs], "retry_interval": "1s"}
        server = consul.Consul(binary=self.program, more=THEIRS | joins | {"node_name": name, "node_id": identity})
        return Member(name, identity, self.enterContext(server))

    def peers(self, asked=None):
        servers = (asked or self.theirs[0]).stale("Operator.RaftGetConfiguration")["Servers"]
        return {server["ID"].decode(): server for server in servers}

    def leader(self, asked=None):
        """The member that leads, as `asked` has heard; None while it has not."""
        leads = [identity for identity, server in self.peers(asked).items() if server["Leader"]]
        return next((member for member in self.members if [member.id] == leads), None)

    def write(self, asked):
        """Keys, sessions, nodes, services, queries and config entries, by way of `asked`; much of it is refused."""
        taken = set()

        def call(method, body):
            error, answer = asked.speaker.call(method, pack(body))
            if not error:
                taken.add(method)
            return dialogues.opened(method, answer)

        for query in call("PreparedQuery.List", READ)["Queries"] or []:
            call("PreparedQuery.Apply", {"Datacenter": "dc1", "Op": "delete", "Query": {"ID": query["ID"]}})
        for name in "txn", "prepared_queries", "config_entries":
            runpy.run_path(str(HERE / f"dialogues/{name}.py"))["play"](call)
        self.assertLessEqual({"Txn.Apply", "PreparedQuery.Apply", "ConfigEntry.Apply"}, taken)
        asked.call("KVS.Apply", {"Datacenter": "dc1", "Op": "set", "DirEnt": {"Key": "in three parts", "Value": bytes(range(256)) * 5000}})

    def use_connect(self, member):
        """Has a real server sign certificates under one root and another, and keep intentions and the addresses of gateways."""
        api = stage.Api(self.program, (IP, member.process.http))

        def ask(method, path, body=None):
            answer = api.call(method, f"/v1/{path}", body)
            self.assertEqual(answer.status, 200, answer.text)
            return answer

        intention = {"SourceName": "web", "DestinationName": "db", "Action": "deny"}
        first, second = (ask("POST", "connect/intentions", intention | {"SourceName": name}).json["ID"] for name in ("web", "api"))
        self.assertEqual(api.call("POST", "/v1/connect/intentions", intention).status, 500)  # it is there
        ask("PUT", f"connect/intentions/{first}", intention | {"Action": "allow"})
        ask("DELETE", f"connect/intentions/{second}")
        root = ask("GET", "agent/connect/ca/leaf/web") and ask("GET", "connect/ca/roots").json["ActiveRootID"]
        key = subprocess.run(["openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1"], capture_output=True, text=True, check=True)
        ask("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKey": key.stdout}})
        until(lambda: ask("GET", "connect/ca/roots").json["ActiveRootID"] != root, "there is another root")
        ask("PUT", "agent/service/register", {"Name": "gateway", "Kind": "mesh-gateway", "Port": 1})
        until(
            lambda: any(kind == FEDERATION_STATE and "gateway" in record for kind, record in member.state()),
            "the leader has said how its datacenter is reached",
        )  # fmt: skip

    def alike(self):
        """Waits until all have the same state, and the same answers."""
        for what in Member.state, Member.answers:
            until(lambda: self.differences(what) == [], lambda: "\n".join(self.differences(what)[:20]), 15)

    def differences(self, what):
        """What one has that another has not: each with who has it."""
        has = collections.defaultdict(list)
        for member in self.members:
            for each in what(member).items():
                has[each].append(member.name)
        return sorted(f"{each} of {' and '.join(names)} only"[-1000:] for each, names in has.items() if len(names) < len(self.members))

    def ours_is_elected(self):
        """Stops whoever leads until it is ours that follows."""
        for _ in range(40):  # it wins every second time
            leader = until(self.leader, "somebody leads")
            if leader is self.ours:
                return
            leader.process.signal(signal.SIGSTOP)
            try:
                until(lambda: self.leader(self.ours) not in (None, leader), "another one leads")
            finally:
                leader.process.signal(signal.SIGCONT)
            until(lambda: self.leader(leader) is self.leader(self.ours), "it has heard of that")
        self.fail("ours wins no election")

    def refuses_what_they_do_not_know(self):
        """A real server ends by a command that it cannot read."""
        entry = {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"Peer": "there"}]}]}
        body = Inside(["exported-services", {"Datacenter": "dc1", "Entry": entry, "Op": "upsert", "Token": ""}])
        error, _ = self.ours.speaker.call("ConfigEntry.Apply", pack(body))
        self.assertEqual(error, "a server of the cluster is a Consul that does not know exported-services")
        gone = Inside(["exported-services", {"Datacenter": "dc1", "Entry": entry, "Op": "delete", "Token": ""}])
        error, _ = self.ours.speaker.call("ConfigEntry.Delete", pack(gone))
        self.assertEqual(error, "a server of the cluster is a Consul that does not know exported-services")
        guarded = {"Datacenter": "dc1", "Entry": {"Kind": "service-defaults", "Name": "web"}, "Op": "delete-cas"}
        error, _ = self.ours.speaker.call("ConfigEntry.Delete", pack(Inside(["service-defaults", guarded])))
        self.assertEqual(error, "a server of the cluster is a Consul that does not know delete-cas")
        for method in "Catalog.Register", "Catalog.Deregister":
            error, _ = self.ours.speaker.call(method, pack({"Datacenter": "dc1", "Node": "n1", "Address": "10.0.0.1", "PeerName": "there"}))
            self.assertEqual(error, "a server of the cluster is a Consul that does not know peers")
        at = "{}:{}".format(*self.ours.process.address)
        _, archive = catalog_archive.ask(at)
        for record in b"\x16" + pack(body), b"\x00" + pack({"Node": "n1", "PeerName": "there"}), b"\x23" + pack(""):  # 35: a peering
            answer, _ = catalog_archive.ask(at, catalog_archive.with_records(archive, record), Op=catalog_archive.RESTORE)
            self.assertIn(b"is a Consul that does not know the peerings or exports", answer["Error"])

    def takes_no_peer_while_swapped(self, *plugins):
        """They would take the node for one of its own."""
        errors, request = set(), pack({"Datacenter": "dc1", "Node": "far", "PeerName": "there"})
        until(lambda: "does not know peers" in self.ours.speaker.call("Catalog.Deregister", request)[0], "it knows them")
        caller = Callers(lambda: errors.add(self.ours.speaker.call("Catalog.Deregister", request)[0]), threads=1, pause=0.001)
        for plugin in plugins:
            self.ask_ours("plugin", "swap", plugin)
        self.assertEqual(caller.end(), [])
        self.assertNotIn("", errors)

    def even_without_their_nodes(self):
        """Which a backup may lack as well. Their agents register them again in a minute or two."""
        until(lambda: all(server["LastIndex"] for server in self.ours.call("Operator.ServerHealth", READ)["Servers"]), "all have answered it")
        for member in self.theirs:
            self.ours.call("Catalog.Deregister", {"Datacenter": "dc1", "Node": member.name})
        self.refuses_what_they_do_not_know()
        self.takes_no_peer_while_swapped("catalog")

    def another_joins(self):
        """A real server, which gets the state as a snapshot of ours: the log begins behind it, once the state is on disk."""
        self.ask_ours("cluster", "snapshot")
        until(lambda: json.loads(self.ask_ours("cluster", "peers", "--json"))["log"]["first"] > 1, "the log is cut")
        joins = self.start("s4")
        self.ask_ours("cluster", "add", joins.id, "{}:{}".format(*joins.process.address))
        joins.process.wait_for_line("(?i)installed remote snapshot")
        self.members.append(joins)
        self.write(self.theirs[0])  # before there is something to apply the others give no archive

    def ask_ours(self, *words):
        return command(*words, "--socket", self.ours.process.socket)

    def test_ours_follows_leads_and_hands_back(self):
        self.write(self.theirs[0])
        self.use_connect(self.theirs[0])
        self.takes_no_peer_while_swapped("catalog", "raft")
        self.alike()

        self.ours_is_elected()
        agent = stage.Agent(self.program, [f"{IP}:{member.process.lan}" for member in self.theirs])
        self.addCleanup(agent.end)
        agent.synced()
        self.assertEqual(agent.run("kv", "put", "by/the/agent", "1").code, 0)
        self.assertEqual(agent.run("kv", "get", "by/the/agent").out, "1\n")
        self.refuses_what_they_do_not_know()
        self.even_without_their_nodes()
        self.another_joins()
        until(lambda: not any(kind == TOMBSTONE for kind, _ in self.theirs[0].state()), "the leader has deletions forgotten")
        self.alike()
        self.assertIs(self.leader(), self.ours)

        self.ask_ours("cluster", "transfer", self.theirs[0].id)
        until(lambda: self.leader() is self.theirs[0], "it has handed back")
        self.assertEqual(agent.run("kv", "put", "by/the/agent", "2").code, 0)
        self.write(self.theirs[1])
        self.alike()


if __name__ == "__main__":
    unittest.main()
