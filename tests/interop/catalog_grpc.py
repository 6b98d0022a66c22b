#!/usr/bin/env python3
"""The catalog's gRPC services for Debian's python3-grpcio, with messages made of the schemas: data planes and agents ask."""

import contextlib
import os
import pathlib
import queue
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "dialogues"), str(HERE / "agent"), str(HERE)]

import stage  # first: it says where the others are
import backups
import dns_query
import grpc
import wire
from callers import Callers
from consul import free_ports
from grpc_calls import tagged, text
from grpc_messages import messages
from process import Process, held
from server import BINARY, Server, command
from speaker import Inside, Speaker, pack

STEP = 60  # seconds any answer may take
CHANGE = {"Datacenter": "dc1", "Token": ""}


message = messages("consul/dataplane.proto", "consul/dns.proto", "consul/serverdiscovery.proto", "consul/subscribe.proto")


class Events:
    """A subscription to the health of a service."""

    def __init__(self, channel, topic=1, **fields):
        asked = message("subscribe.SubscribeRequest")(Topic=topic, **fields)
        subscribe = channel.unary_stream(
            "/subscribe.StateChangeSubscription/Subscribe",
            request_serializer=lambda request: request.SerializeToString(),
            response_deserializer=message("subscribe.Event").FromString,
        )
        self.call = subscribe(asked, timeout=STEP)

    def next(self):
        return next(self.call)

    def snapshot(self):
        """What is told before the end of the snapshot, and its index."""
        told = []
        while not (event := self.next()).EndOfSnapshot:
            told.append(event)
        return told, event.Index

    def failure(self):
        """What it ends with, after nothing more."""
        with contextlib.suppress(grpc.RpcError, StopIteration):
            raise AssertionError(self.next())
        return self.call.code(), self.call.details()


class Services(unittest.TestCase):
    def setUp(self):
        self.serve()

    def serve(self, **catalog):
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-grpc-")))
        [port] = free_ports("127.0.0.1", 1)
        self.founder = {"node": "s1", "address": f"127.0.0.1:{port}"}
        plugins = stage.Ours.plugins(self.founder, [self.founder], scratch, **catalog) | {"grpc": {"library": "grpc.so"}}
        listeners = [
            {"name": "server", "address": self.founder["address"]},
            {"name": "external", "address": "127.0.0.1:0", "protocol": "grpc.external"},
        ]
        self.server = self.enterContext(Server(listeners=listeners, plugins=plugins))
        self.speaker = Speaker(self.server.address)
        self.addCleanup(self.speaker.close)
        near = self.enterContext(tagged(self.server.address, wire.GRPC))
        self.internal = self.enterContext(grpc.insecure_channel(text(near)))
        self.external = self.enterContext(grpc.insecure_channel(text(self.server.addresses["external"])))

    def write(self, method, **fields):
        self.speaker.ask(method, CHANGE | fields)

    def register(self, node="n1", instance="web1", status="passing", name="web", **service):
        check = {"Node": node, "CheckID": f"of-{instance}", "Name": "answers", "Status": status, "ServiceID": instance}
        service = {"ID": instance, "Service": name, "Port": 80} | service
        self.write("Catalog.Register", Node=node, Address="10.0.0.1", Service=service, Check=check)

    def deregister(self, instance, node="n1"):
        self.write("Catalog.Deregister", Node=node, ServiceID=instance)

    def test_a_data_plane_asks_what_there_is(self):
        package = "hashicorp.consul.dataplane"
        ask = self.external.unary_unary(f"/{package}.DataplaneService/GetSupportedDataplaneFeatures")
        answer = message(f"{package}.GetSupportedDataplaneFeaturesResponse").FromString(ask(b"", timeout=STEP))
        support = {each.feature_name: each.supported for each in answer.supported_dataplane_features}
        self.assertEqual(support, {1: True, 2: False, 3: False, 4: False})

    def test_the_servers_and_where_they_are(self):
        package = "hashicorp.consul.serverdiscovery"
        watch = self.external.unary_stream(
            f"/{package}.ServerDiscoveryService/WatchServers",
            response_deserializer=message(f"{package}.WatchServersResponse").FromString,
        )
        wan = message(f"{package}.WatchServersRequest")(wan=True).SerializeToString()
        near, far = watch(b"", timeout=STEP), watch(wan, timeout=STEP)
        for answers in (near, far):
            self.assertEqual([(each.id, each.address) for each in next(answers).servers], [("s1", "127.0.0.1")])
        listed = pack({"Datacenter": "dc1"})
        stage.until(lambda: self.speaker.call("Catalog.ListNodes", listed)[1]["Nodes"], "the leader has registered itself")
        self.write("Catalog.Register", Node="s1", Address="127.0.0.1", TaggedAddresses={"wan": "192.0.2.1"})
        self.assertEqual([(each.id, each.address) for each in next(far).servers], [("s1", "192.0.2.1")])

    def ask(self, name, kind, protocol=2, behind=b""):
        package = "hashicorp.consul.dns"
        asked = message(f"{package}.QueryRequest")(msg=dns_query.query(7, name, kind) + behind, protocol=protocol)
        query = self.external.unary_unary(f"/{package}.DNSService/Query")
        answer = query(asked.SerializeToString(), timeout=STEP)
        return dns_query.reply(7, message(f"{package}.QueryResponse").FromString(answer).msg)

    def test_names(self):
        for number in range(5):
            node = f"n{number}"
            self.write("Catalog.Register", Node=node, Address=f"10.0.0.{number}", Service={"ID": "web", "Service": "web", "Port": 80})
        self.assertEqual([record.data for record in self.ask("n1.node.consul", dns_query.A).answers], ["10.0.0.1"])
        self.assertEqual(self.ask("none.node.consul", dns_query.A).code, 3)
        self.assertEqual(len(self.ask("web.service.consul", dns_query.A).answers), 3)  # as many as Consul says over UDP
        reply = self.ask("web.service.consul", dns_query.SRV, protocol=1)
        self.assertEqual(sorted(record.data for record in reply.answers), [(1, 1, 80, f"n{at}.node.dc1.consul.") for at in range(5)])
        self.assertEqual(sorted(record.data for record in reply.additional), [f"10.0.0.{at}" for at in range(5)])

    def test_names_of_the_gateways_to_a_service(self):
        self.write("Catalog.Register", Node="n1", Address="10.0.0.1", Service={"ID": "web", "Service": "web", "Tags": ["v1"]})
        self.write("Catalog.Register", Node="n2", Address="10.0.0.2", Service={"ID": "gate", "Service": "gate", "Kind": "ingress-gateway"})
        self.assertEqual(self.ask("web.ingress.consul", dns_query.A).code, 3)
        entry = {"Kind": "ingress-gateway", "Name": "gate", "Listeners": [{"Port": 80, "Protocol": "tcp", "Services": [{"Name": "web"}]}]}
        self.assertEqual(self.speaker.call("ConfigEntry.Apply", pack(Inside([entry["Kind"], {"Entry": entry, "Op": "upsert"}])))[0], "")
        for name in "web.ingress.consul", "v1.web.ingress.dc1.consul":
            self.assertEqual([record.data for record in self.ask(name, dns_query.A).answers], ["10.0.0.2"])

    def test_no_query_waits_that_is_longer_than_dns_allows(self):
        self.register()  # there is a leader
        self.assertEqual(self.ask("none.node.consul", dns_query.A, behind=bytes(65_000)).code, 3)
        with self.assertRaises(grpc.RpcError) as refused:
            self.ask("none.node.consul", dns_query.A, behind=bytes(66_000))
        self.assertEqual(refused.exception.code(), grpc.StatusCode.RESOURCE_EXHAUSTED)

    def test_names_keep_no_other_read_waiting(self):
        self.register()
        asked = message("hashicorp.consul.dns.QueryRequest")(msg=dns_query.query(7, "web.service.consul", dns_query.A), protocol=2)
        query = self.external.unary_unary("/hashicorp.consul.dns.DNSService/Query")
        features = self.external.unary_unary("/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures")
        features(b"", timeout=STEP)  # calls that wait for a connection are sent in no order
        with held(self.server.pid, "catalog-dns"):
            flood = [query.future(asked.SerializeToString(), timeout=STEP) for _ in range(1000)]
            features(b"", timeout=STEP)  # behind them on their connection: they have come
            self.write("Health.ServiceNodes", ServiceName="db")
            self.assertEqual(sum(each.done() for each in flood), 0)
        self.assertEqual({each.code() for each in flood}, {grpc.StatusCode.OK})

    def test_no_name_fails_in_a_swap(self):
        self.register()
        names = Callers(lambda: self.assertEqual([record.data for record in self.ask("web.service.consul", dns_query.A).answers], ["10.0.0.1"]))
        for plugin in ("catalog", "raft") * 5:
            command("plugin", "swap", plugin, "--socket", self.server.socket)
        self.assertEqual(names.end(), [])
        self.assertGreater(names.calls, 0)

    def test_only_so_many_names_wait_in_a_swap(self):
        waiting, dns = 512, "hashicorp.consul.dns"
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-grpc-")))
        [port] = free_ports("127.0.0.1", 1)
        founder = {"node": "s1", "address": f"127.0.0.1:{port}"}
        plugins = stage.Ours.plugins(founder, [founder], scratch) | {"grpc": {"library": "grpc.so"}}
        server = self.enterContext(Server(
            env=os.environ | {"LD_PRELOAD": os.environ["INTEROP_STILL_DISK"]}, swap={"pause": "60s"}, limits={"control_timeout": "60s", "drain_timeout": "120s"}, plugins=plugins,
            listeners=[{"name": "server", "address": founder["address"]}, {"name": "external", "address": "127.0.0.1:0", "protocol": "grpc.external"}],
        ))  # fmt: skip
        with contextlib.closing(Speaker(server.address)) as speaker:
            speaker.ask("Catalog.Register", CHANGE | {"Node": "n1", "Address": "10.0.0.1"})
            many = [{"Service": {"Verb": "set", "Node": "n1", "Service": {"ID": f"web{at}", "Service": "web"}}} for at in range(200)]
            speaker.ask("Txn.Apply", CHANGE | {"Ops": many})  # so a query is reading when the state is closed
        channel = self.enterContext(grpc.insecure_channel(text(server.addresses["external"])))
        query = channel.unary_unary(f"/{dns}.DNSService/Query", response_deserializer=message(f"{dns}.QueryResponse").FromString)
        asked = message(f"{dns}.QueryRequest")(msg=dns_query.query(7, "web.service.consul", dns_query.A), protocol=2).SerializeToString()
        answered = queue.SimpleQueue()

        def ask():
            query.future(asked, timeout=STEP).add_done_callback(answered.put)

        def next_code():
            return dns_query.reply(7, answered.get(timeout=2 * STEP).result().msg).code

        [state] = pathlib.Path(plugins["catalog"]["config"]["data_dir"]).glob("state-*")
        os.mkfifo(state / "still")  # the old version closes its state until that is opened
        swap = Process([BINARY, "plugin", "swap", "catalog", "--socket", server.socket])
        self.addCleanup(swap.kill)
        for _ in range(waiting + 1):
            ask()
        while (code := next_code()) == 0:
            self.assertIsNone(swap.child.poll(), swap.log)
            ask()
        self.assertEqual(code, 2, "SERVFAIL for the one too many")
        with open(state / "still", "r+b", buffering=0):
            (state / "still").unlink()
            self.assertEqual([next_code() for _ in range(waiting)], [0] * waiting)
        self.assertEqual(swap.wait(), 0, swap.log)

    def test_what_a_swap_passes_on_is_checked_again(self):
        self.register()
        error, reply = self.speaker.call("Switchyard.Resolve", pack({"Message": dns_query.query(7, "n1.node.consul", dns_query.A)}))
        self.assertEqual((error, [record.data for record in dns_query.reply(7, reply).answers]), ("", ["10.0.0.1"]))
        self.assertIn("failure decoding dns request", self.speaker.call("Switchyard.Resolve", pack({"Message": b"\0"}))[0])
        padded = {"Message": dns_query.query(7, "n1.node.consul", dns_query.A), "Other": bytes(66_000)}
        self.assertIn("longer than a query of DNS", self.speaker.call("Switchyard.Resolve", pack(padded))[0])

    def test_a_server_that_has_never_had_a_leader_denies_no_name(self):
        founders = [{"node": f"s{port}", "address": f"127.0.0.1:{port}"} for port in free_ports("127.0.0.1", 3)]
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-grpc-")))
        plugins = stage.Ours.plugins(founders[0], founders, scratch) | {"grpc": {"library": "grpc.so"}}
        alone = self.enterContext(Server(listeners=[{"name": "server", "address": "127.0.0.1:0", "protocol": "grpc.external"}], plugins=plugins))
        self.external = self.enterContext(grpc.insecure_channel(text(alone.address)))
        self.assertEqual(self.ask("web.service.consul", dns_query.A).code, 2)

    def test_a_subscriber_follows_a_service(self):
        self.register()
        events = Events(self.internal, Key="Web")
        (first,), index = events.snapshot()
        self.assertEqual((first.Index, first.ServiceHealth.Op), (index, 0))
        instance = first.ServiceHealth.CheckServiceNode
        self.assertEqual((instance.Node.Node, instance.Service.ID, instance.Service.Port), ("n1", "web1", 80))
        self.assertEqual([(check.CheckID, check.Status) for check in instance.Checks], [("of-web1", "passing")])
        self.register(name="db", instance="db1")  # another one: nothing is told
        self.register(status="critical")
        changed = events.next()
        self.assertGreater(changed.Index, index)
        self.assertEqual(changed.ServiceHealth.CheckServiceNode.Checks[0].Status, "critical")
        self.deregister("web1")
        gone = events.next()
        self.assertGreater(gone.Index, changed.Index)
        self.assertEqual(gone.ServiceHealth.Op, 1)
        self.assertEqual(gone.ServiceHealth.CheckServiceNode.Service.ID, "web1")

    def test_subscribers_that_are_woken_together_are_each_told_what_is_theirs(self):
        self.serve(query_threads=1)  # which can be held
        names = ("web", "db")
        herd = [(name, Events(self.internal, Key=name)) for name in names * 20]
        for _, events in herd:
            events.snapshot()
        before = self.server.metrics()["switchyard_catalog_herd_reads_total"]
        with held(self.server.pid, "catalog-watch"):
            self.register(instance="web", Port=1)
        for name, events in herd:
            if name == "web":
                self.assertEqual(events.next().ServiceHealth.CheckServiceNode.Service.Port, 1)
        self.assertLess(self.server.metrics()["switchyard_catalog_herd_reads_total"] - before, 10)
        for port in range(2, 21):
            for name in names:
                self.register(instance=name, name=name, Port=port)
        for name, events in herd:
            told = [(0, 0)]
            while told[-1][1] < 20:
                event = events.next()
                service = event.ServiceHealth.CheckServiceNode.Service
                self.assertEqual(service.ID, name)
                told.append((event.Index, service.Port))
            for column in zip(*told):
                self.assertEqual(list(column), sorted(set(column)))

    def test_one_change_of_several_instances_is_one_event(self):
        self.register()
        self.register(instance="web2")
        events = Events(self.internal, NamedSubject={"Key": "web"})
        self.assertEqual(len(events.snapshot()[0]), 2)
        self.write("Catalog.Deregister", Node="n1")
        batch = events.next()
        self.assertEqual([(event.Index, event.ServiceHealth.Op) for event in batch.EventBatch.Events], [(batch.Index, 1)] * 2)

    def test_proxies_stand_for_their_service(self):
        events = Events(self.internal, topic=2, Key="web")
        self.assertEqual(events.snapshot()[0], [])
        self.register()
        proxy = {"DestinationServiceName": "web", "Config": {"limit": 7, "names": ["a", True, None]}}
        self.register(name="web-proxy", instance="proxy1", Kind="connect-proxy", Proxy=proxy)
        service = events.next().ServiceHealth.CheckServiceNode.Service
        self.assertEqual((service.ID, service.Proxy.DestinationServiceName), ("proxy1", "web"))
        self.assertEqual(service.Proxy.Config["limit"], 7)
        self.assertEqual(list(service.Proxy.Config["names"]), ["a", True, None])

    def test_a_subscriber_takes_an_output_that_was_cut_within_a_character(self):
        self.register()
        check = {"Node": "n1", "CheckID": "of-web1", "Name": "answers", "ServiceID": "web1", "Output": "très café".encode()[:-1]}
        self.write("Catalog.Register", Node="n1", Address="10.0.0.1", Check=check)
        (first,), _ = Events(self.internal, Key="web").snapshot()
        self.assertEqual(first.ServiceHealth.CheckServiceNode.Checks[0].Output, "très caf")

    def test_a_subscriber_comes_back(self):
        """With what it has when that is still so, also to another version of the catalog; else it gets everything anew."""
        self.register()
        index = next(filter(None, map(self.comes_back, range(2, 20))), None)
        self.assertIsNotNone(index, "it is never there first")
        late = Events(self.internal, Key="web", Index=index)
        self.assertTrue(late.next().NewSnapshotToFollow)
        self.assertGreater(late.snapshot()[1], index)

    def test_no_subscription_keeps_a_long_request(self):
        self.assertEqual(Events(self.internal, Key="k" * 4096).failure()[0], grpc.StatusCode.RESOURCE_EXHAUSTED)
        self.assertEqual(Events(self.internal, Key="k" * 4000).snapshot()[0], [])

    def test_a_subscriber_is_told_of_a_restore(self):
        self.register()
        _, archive = backups.ask(self.founder["address"])
        events = Events(self.internal, Key="web")
        events.snapshot()
        self.assertEqual(backups.ask(self.founder["address"], archive, Op=backups.RESTORE)[0]["Error"], b"")
        self.assertEqual(events.failure()[0], grpc.StatusCode.ABORTED)

    def test_a_subscriber_is_asked_to_come_again_when_grpc_is_swapped(self):
        events = Events(self.internal, Key="web")
        events.snapshot()
        for _ in range(2):  # the second ends the window of the first
            command("plugin", "swap", "grpc", "--socket", self.server.socket)
        self.assertEqual(events.failure()[0], grpc.StatusCode.UNAVAILABLE)

    def comes_back(self, number):
        """The index with which a subscriber has gone on after a swap; None when the next instance was there before it."""
        events = Events(self.internal, Key="web")
        _, index = events.snapshot()
        command("plugin", "swap", "catalog", "--socket", self.server.socket)
        self.assertEqual(events.failure()[0], grpc.StatusCode.UNAVAILABLE)
        again = Events(self.internal, Key="web", Index=index)
        self.write("Health.ServiceNodes", ServiceName="web")  # the new version is ready
        self.register(instance=f"web{number}")
        event = again.next()
        if event.NewSnapshotToFollow:
            return None
        self.assertEqual((event.ServiceHealth.Op, event.ServiceHealth.CheckServiceNode.Service.ID), (0, f"web{number}"))
        return index

    def test_what_a_peer_exports(self):
        self.register()
        events = Events(self.internal, NamedSubject={"Key": "web", "PeerName": "east"})
        self.assertEqual(events.snapshot()[0], [])
        self.register(status="critical")  # a local one: nothing is told
        change = {"Node": "n1", "PeerName": "east"}
        self.write("Catalog.Register", Address="192.0.2.1", Service={"ID": "web1", "Service": "web"}, **change)
        instance = events.next().ServiceHealth.CheckServiceNode
        self.assertEqual((instance.Node.Address, instance.Node.PeerName, instance.Service.PeerName), ("192.0.2.1", "east", "east"))
        self.write("Catalog.Deregister", **change)
        gone = events.next().ServiceHealth
        self.assertEqual((gone.Op, gone.CheckServiceNode.Service.PeerName), (1, "east"))

    def test_what_cannot_be_subscribed_to(self):
        for fields, code in (
            ({}, grpc.StatusCode.INVALID_ARGUMENT),
            ({"WildcardSubject": True}, grpc.StatusCode.INVALID_ARGUMENT),
            ({"topic": 99, "Key": "web"}, grpc.StatusCode.UNKNOWN),
            ({"Key": "web", "Datacenter": "dc2"}, grpc.StatusCode.UNKNOWN),
        ):
            with self.subTest(fields):
                self.assertEqual(Events(self.internal, **fields).failure()[0], code)


if __name__ == "__main__":
    unittest.main()
