#!/usr/bin/env python3
"""What is made of agents where nobody gossips (`serf_health = "assumed"`): who calls lives, and a machine keeps its name."""

import concurrent.futures
import contextlib
import pathlib
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent / folder) for folder in ("dialogues", "agent")]

import stage  # first: it says where the others are
import rpc_replay
from speaker import OPTIONS, Inside, Speaker, pack

HERE = {"Datacenter": "dc1"}
FIRST, SECOND = "11111111-2222-4333-8444-555555555555", "66666666-7777-4888-9999-aaaaaaaaaaaa"


class Agents(unittest.TestCase):
    def setUp(self):
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="sy-agents-"))
        self.server = self.enterContext(rpc_replay.ours(scratch))
        self.speaker = Speaker(self.server.address)
        self.addCleanup(self.speaker.close)

    def ask(self, method, body):
        return self.speaker.ask(method, HERE | body)

    def register(self, machine, **more):
        self.ask("Catalog.Register", {"ID": machine, "Node": "n1", "Address": "10.0.0.1"} | more)

    def health(self):
        checks = self.ask("Health.NodeChecks", OPTIONS | {"Node": "n1"})["HealthChecks"]
        return {check["CheckID"]: check["Status"] for check in checks}

    def test_an_event_that_no_gossip_takes_is_refused(self):
        event = pack({"Datacenter": "dc1", "Name": "deploy"})
        self.assertIn("has no gossip_rpc_port", self.speaker.call("Internal.EventFire", event)[0])
        [port] = stage.free_ports("127.0.0.1", 1)
        with tempfile.TemporaryDirectory() as scratch, rpc_replay.ours(scratch, gossip_rpc_port=port) as server:
            speaker = Speaker(server.address)
            self.addCleanup(speaker.close)
            self.assertIn(f"does not answer at 127.0.0.1:{port}", speaker.call("Internal.EventFire", event)[0])

    def test_two_machines_do_not_share_a_name(self):
        self.register(FIRST)
        error, _ = self.speaker.call("Catalog.Register", pack(HERE | {"ID": SECOND, "Node": "n1", "Address": "10.0.0.2"}))
        self.assertIn("Node name n1 is reserved by node " + FIRST, error)

    def test_a_machine_that_was_built_anew_has_its_name_back(self):
        self.register(FIRST, Service={"ID": "web1", "Service": "web", "Port": 80})
        self.register(SECOND)
        found = self.ask("Catalog.NodeServices", OPTIONS | {"Node": "n1"})["NodeServices"]
        self.assertEqual((found["Node"]["ID"].decode(), found["Services"]), (SECOND, {}))
        self.assertEqual(self.health(), {b"serfHealth": b"passing"})

    def test_but_not_by_a_registration_that_is_refused(self):
        self.register(FIRST, Service={"ID": "web1", "Service": "web", "Port": 80})
        check = {"CheckID": "c", "Name": "c", "ServiceID": "web1"}
        error, _ = self.speaker.call("Catalog.Register", pack(HERE | {"ID": SECOND, "Node": "n1", "Address": "10.0.0.1", "Check": check}))
        self.assertIn("Missing service registration", error)
        self.assertIn("web1", self.ask("Catalog.NodeServices", OPTIONS | {"Node": "n1"})["NodeServices"]["Services"])

    def test_and_only_once_by_two_registrations(self):
        """Both see the old machine, and one takes longer to get rid of it: if the kernel gives them two loops."""

        def checks(count):
            return [{"CheckID": f"c{number}"} for number in range(count)]

        def call(body):
            with contextlib.closing(Speaker(self.server.address)) as speaker:
                return speaker.call("Catalog.Register", body)[0]

        node = HERE | {"ID": SECOND, "Node": "n1", "Address": "10.0.0.1"}
        both = [pack(node | {"Service": {"Service": "slow"}, "Checks": checks(1) * 4000}), pack(node | {"Service": {"Service": "quick"}})]
        for _ in range(8):
            self.register(FIRST, Checks=checks(300))
            with concurrent.futures.ThreadPoolExecutor(2) as two:
                self.assertEqual(list(two.map(call, both)), ["", ""])
            self.assertEqual(set(self.ask("Catalog.NodeServices", OPTIONS | {"Node": "n1"})["NodeServices"]["Services"]), {"slow", "quick"})

    def test_no_coordinate_waits_with_a_name_of_any_length(self):
        where = {"Adjustment": 0.0, "Error": 1.5, "Height": 1e-5, "Vec": [0.0] * 8}
        self.assertIn("too long", self.speaker.call("Coordinate.Update", pack(HERE | {"Node": "n" * 5000, "Coord": where}))[0])

    def test_an_entry_is_deleted_only_at_the_index_that_is_given(self):
        def write(method, op, **more):
            entry = {"Kind": "service-defaults", "Name": "guarded"} | more
            return self.speaker.call(method, pack(Inside([entry["Kind"], HERE | {"Op": op, "Entry": entry}])))

        self.assertEqual(write("ConfigEntry.Apply", "upsert")[0], "")
        last = self.ask("Status.RaftStats", {})["LastIndex"]
        deleted = [write("ConfigEntry.Delete", "delete-cas", ModifyIndex=index)[1]["Deleted"] for index in range(last + 1, 0, -1)]
        self.assertEqual((deleted[0], sum(deleted)), (False, 1))

    def test_no_command_comes_into_the_log_that_would_hold_every_server(self):
        def write(kind, **entry):
            return self.speaker.call("ConfigEntry.Apply", pack(Inside([kind, HERE | {"Op": "upsert", "Entry": {"Kind": kind} | entry}])))[0]

        self.assertEqual(write("service-resolver", Name="w", Failover={"*": {"Datacenters": [f"d{n}" for n in range(10_000)]}}), "")
        listeners = [{"Port": port, "Protocol": "tcp", "Services": [{"Name": "w"}]} for port in range(1, 400)]
        self.assertEqual(write("ingress-gateway", Name="g", Listeners=listeners[:3]), "")
        self.assertIn("too long, all together", write("ingress-gateway", Name="g", Listeners=listeners))
        self.assertIn("more than 16 MiB", write("service-defaults", Name="d", Expose={"Paths": [None] * 300_000}))
        query = {"Name": "a" * 4000, "Service": {"Service": "w"}, "Template": {"Type": "name_prefix_match", "Regexp": "(?:a?){1000}" * 60}}
        self.assertIn("Regexp is too large", self.speaker.call("PreparedQuery.Apply", pack(HERE | {"Op": "create", "Query": query}))[0])
        self.ask("PreparedQuery.Apply", {"Op": "create", "Query": query | {"Name": "a"}})
        self.assertIn("name is too long", self.speaker.call("PreparedQuery.Execute", pack(HERE | {"QueryIDOrName": query["Name"]}))[0])

    def test_a_service_that_comes_behind_a_wildcard_gateway_moves_the_index(self):
        entry = {"Kind": "terminating-gateway", "Name": "gw", "Services": [{"Name": "*"}]}
        self.speaker.ask("ConfigEntry.Apply", Inside([entry["Kind"], HERE | {"Op": "upsert", "Entry": entry}]))
        self.register(FIRST, Service={"Kind": "terminating-gateway", "Service": "gw", "Port": 443})
        connect = OPTIONS | {"ServiceName": "db", "Connect": True}
        before = self.ask("Health.ServiceNodes", connect)
        self.register(FIRST, Service={"Service": "db"})
        after = self.ask("Health.ServiceNodes", connect)
        self.assertEqual((len(before["Nodes"] or ()), len(after["Nodes"])), (0, 1))
        self.assertGreater(after["Index"], before["Index"])

    def test_no_service_holds_what_would_be_a_tree_of_gigabytes(self):
        def error(**more):
            return self.speaker.call("Catalog.Register", pack(HERE | {"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "web"} | more}))[0]

        many, deep = [None] * 60_000, None
        for _ in range(49):
            deep = [deep]
        self.assertEqual(error(Proxy={"Config": {"a": many}}), "")
        self.assertIn("more than 100000 values", error(Proxy={"Config": {"a": many}, "Upstreams": [{"Config": {"b": many}}]}))
        self.assertIn("more than 100000 values", error(Connect={"SidecarService": {"Tags": many, "Checks": many}}))
        self.assertIn("Config is nested more than 48", error(Proxy={"Config": {"a": deep}}))

    def test_who_was_lost_is_found_by_its_calls(self):
        """As after a restored archive, or a Consul that has led before."""
        lost = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical", "Output": "Agent not live or unreachable"}
        self.register(FIRST)
        self.ask("Catalog.Register", {"Node": "n1", "SkipNodeUpdate": True, "Check": lost})
        self.assertEqual(self.health(), {b"serfHealth": b"critical"})
        where = {"Adjustment": 0.0, "Error": 1.5, "Height": 1e-5, "Vec": [0.0] * 8}
        self.ask("Coordinate.Update", {"Node": "n1", "Segment": "", "Coord": where})
        stage.until(lambda: self.health() == {b"serfHealth": b"passing"}, "the agent lives")

    def test_and_a_server_by_its_answers(self):
        def own():
            return self.ask("Health.ChecksInState", OPTIONS | {"State": "passing"})["HealthChecks"]

        (check,) = stage.until(own, "the leader has registered itself")
        lost = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical", "Output": "Agent not live or unreachable"}
        self.ask("Catalog.Register", {"Node": check["Node"], "SkipNodeUpdate": True, "Check": lost})
        stage.until(own, "the server lives")


if __name__ == "__main__":
    unittest.main()
