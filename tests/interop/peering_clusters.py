"""Clusters of ours that are peers of each other, asked by Debian's python3-grpcio and by Go's net/rpc."""

import contextlib
import pathlib
import sys
import tempfile
import threading
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "dialogues"), str(HERE / "agent"), str(HERE)]

import stage  # first: it says where the others are
import grpc
import wire
from certificates import Authority
from grpc_calls import tagged, text
from grpc_messages import messages
from raft_nodes import address
from road import Road
from server import Server
from speaker import Inside, Speaker, pack
from stage import until

STEP = 60  # seconds any answer may take
SOON = 2  # seconds until a change here is seen there
PENDING, ACTIVE, FAILING, TERMINATED = 1, 3, 4, 6  # states of a peering
CHANGE = {"Datacenter": "dc1", "Token": ""}
PEERING = "hashicorp.consul.internal.peering"
STREAM = "hashicorp.consul.internal.peerstream"
FOLLOWS = grpc.StatusCode.FAILED_PRECONDITION
message = messages("consul/peering.proto", "consul/peerstream.proto", "consul/status.proto")


def place(address):
    ip, _, port = address.rpartition(":")
    return ip, int(port)


class Member:
    """A server whose directories outlive it."""

    def __init__(self, directory, founder, founders, external, dialled, tls, patience, env):
        self.name, self.at, self.directory = founder["node"], founder["address"], directory
        self.external, self.tls, self.env = external, tls, env
        self.speaker = Speaker(place(self.at), resends=True)  # it may have been started again
        plugins = stage.Ours.plugins(founder, founders, directory / self.name)
        plugins["raft"]["config"] |= dict.fromkeys(("heartbeat_timeout", "election_timeout", "lease_timeout"), patience)
        self.plugins = plugins | {
            "grpc": {"library": "grpc.so"},
            "peering": {"library": "peering.so", "config": {"addresses": dialled, "tls": bool(tls)}},
        }
        (directory / self.name).mkdir()
        self.start()

    def start(self):
        listeners = [
            {"name": "server", "address": self.at},
            {"name": "external", "address": self.external, "protocol": "grpc.external", "tls": bool(self.tls)},
        ]
        self.server = Server(host={"log_level": "trace"}, tls=self.tls, swap={"window": "0s", "pause": "10s"}, listeners=listeners, plugins=self.plugins, env=self.env)

    def kill(self):
        self.speaker.close()
        self.server.kill()
        self.server.scratch.cleanup()


class Cluster:
    """Servers with a catalog and peerings. What is asked goes to the one that leads."""

    def __init__(self, test, size, tls=False, roads=False, patience="1s", env=None):
        directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(prefix="sy-peering-")))
        founders = [{"node": f"s{number}", "address": address()} for number in range(1, size + 1)]
        listeners = [address() for _ in founders]
        self.roads = [Road(test, each) for each in listeners] if roads else []
        dialled = [road.address for road in self.roads] or listeners
        if tls:  # of this cluster alone: no other one trusts it
            authority = Authority(directory / "ca")
            certificate, key = authority.issue("server")
            tls = {"ca": authority.certificate, "certificate": certificate, "key": key}
        self.members = []
        for founder, external in zip(founders, listeners):
            self.members.append(Member(directory, founder, founders, external, dialled, tls, patience, env))
            test.addCleanup(self.members[-1].kill)

    def leader(self):
        for member in self.members:
            with contextlib.suppress(OSError, AssertionError, wire.Closed):
                error, body = member.speaker.call("Status.Leader", pack({}))
                if not error and body:
                    return next(each for each in self.members if each.at == body.decode())
        return None

    def ask(self, method, limit=STEP, **fields):
        """An answer of PeeringService; raises grpc.RpcError as soon as somebody leads who refuses."""
        deadline = time.monotonic() + limit
        while True:
            for member in self.members:
                try:
                    return self.ask_one(member, method, **fields)
                except grpc.RpcError as error:
                    if error.code() not in (FOLLOWS, grpc.StatusCode.UNAVAILABLE) or time.monotonic() > deadline:
                        raise
            threading.Event().wait(0.05)

    @staticmethod
    def ask_one(member, method, **fields):
        with tagged(place(member.at), wire.GRPC) as near, grpc.insecure_channel(text(near)) as channel:
            call = channel.unary_unary(f"/{PEERING}.PeeringService/{method}")
            asked = message(f"{PEERING}.{method}Request")(**fields)
            return message(f"{PEERING}.{method}Response").FromString(call(asked.SerializeToString(), timeout=STEP))

    def call(self, method, body):
        """(error, object) of net/rpc, from any server."""
        def answered():
            for member in self.members:
                with contextlib.suppress(OSError, AssertionError, wire.Closed):
                    error, answer = member.speaker.call(method, pack(body))
                    if error != "No cluster leader" and not error.startswith(("rpc error", "leadership lost")):  # who led has died
                        return error, answer
            return None
        return until(answered, method)

    def write(self, method, **fields):
        error, _ = self.call(method, CHANGE | fields)
        if error:
            raise AssertionError(f"{method}: {error}")

    def register(self, instance="web1", status="passing", name="web", node="n1"):
        check = {"Node": node, "CheckID": f"of-{instance}", "Name": "answers", "Status": status, "ServiceID": instance}
        self.write("Catalog.Register", Node=node, Address="10.0.0.1", Service={"ID": instance, "Service": name, "Port": 80}, Check=check)

    def export(self, peer, *names, also=()):
        services = [{"Name": name, "Consumers": [{"Peer": each} for each in (peer, *also)]} for name in names]
        entry = {"Kind": "exported-services", "Name": "default", "Services": services}
        body = Inside(["exported-services", {"Datacenter": "dc1", "Entry": entry, "Op": "upsert", "Token": ""}])
        error, _ = self.call("ConfigEntry.Apply", body)
        if error:
            raise AssertionError(error)

    def imported(self, peer, name="web", only=""):
        """{id: status of its checks} of what came from there; `only` is a filter."""
        asked = {"Datacenter": "dc1", "ServiceName": name, "PeerName": peer, "AllowStale": False, "Filter": only}
        _, answer = self.call("Health.ServiceNodes", asked)
        return {each["Service"]["ID"].decode(): [check["Status"].decode() for check in each["Checks"] or []] for each in answer["Nodes"] or []}

    def state(self, name):
        return self.ask("PeeringRead", Name=name).Peering.State


class Peered(unittest.TestCase):
    def clusters(self, here=1, there=1, **options):
        """One that is dialled, and one that dials; each calls the other by its place."""
        return Cluster(self, here, **options), Cluster(self, there, **options)

    def establish(self, here, there):
        token = here.ask("GenerateToken", PeerName="there").PeeringToken
        there.ask("Establish", PeerName="here", PeeringToken=token)
        for cluster, name in ((here, "there"), (there, "here")):
            until(lambda cluster=cluster, name=name: cluster.state(name) == ACTIVE, "the peering is active")
        return token

    def sharing(self):
        """The two, once the first one shares an instance of web with the second."""
        here, there = self.clusters()
        self.establish(here, there)
        here.export("there", "web")
        here.register()
        self.becomes({"web1": ["passing"]}, there)
        return here, there

    def becomes(self, expected, there, name="web", limit=SOON):
        until(lambda: there.imported("here", name) == expected, lambda: f"{expected}, but {there.imported('here', name)}", limit)

    def refused(self, code, call, *arguments, **fields):
        with self.assertRaises(grpc.RpcError) as raised:
            call(*arguments, **fields)
        self.assertEqual(raised.exception.code(), code, raised.exception.details())
        return raised.exception.details()
