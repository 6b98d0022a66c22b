#!/usr/bin/env python3
"""A cluster of ours is a peer of programs that nobody here wrote: @grpc/grpc-js plays either end of the stream, message by message, and buf asks for secrets."""

import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import queue
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid

from peering_clusters import ACTIVE, HERE, STEP, STREAM, TERMINATED, Cluster, Peered, message, until  # first: it says where the others are
import backups
import grpc
import http2
import wire
from certificates import Authority
from grpc_messages import descriptors
from process import freeze
from server import ROOT, SOAK, command

sys.path.append(str(HERE / "grpc"))
from npm import PACKAGES, install_packages

SCHEMAS = ROOT / "proto/private"
URL = "type.googleapis.com/"
SERVICES, NAMES = URL + STREAM + ".ExportedService", URL + STREAM + ".ExportedServiceList"
ROOTS = URL + "hashicorp.consul.internal.peering.PeeringTrustBundle"
ADDRESSES = URL + "hashicorp.consul.internal.peering.PeeringServerAddresses"
UPSERT = 1
CANCELLED, UNKNOWN, INVALID, EXHAUSTED, FOLLOWS, ABORTED, INTERNAL, UNAVAILABLE, DENIED = (
    getattr(grpc.StatusCode, name).value[0]
    for name in ("CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "INTERNAL", "UNAVAILABLE", "PERMISSION_DENIED")
)
NOBODY = "11111111-1111-4111-8111-111111111111"


def setUpModule():
    install_packages()


def resource(url, **fields):
    """A google.protobuf.Any with such a message."""
    content = message(url.removeprefix(URL))(**fields).SerializeToString()
    return {"type_url": url, "value": base64.b64encode(content).decode()}


def instance(name, node="far1", **more):
    return {"Node": {"Node": node, "Address": "10.1.0.1"}, "Service": {"ID": f"{name}1", "Service": name, "Port": 80}, **more}


def service(name, instances):
    """A response that tells all instances of a service, but for its nonce."""
    return {"ResourceURL": SERVICES, "ResourceID": name, "operation": UPSERT, "Resource": resource(SERVICES, Nodes=instances)}


class Stranger:
    """grpc/peer.js, told what to say. Every wait has a limit."""

    def __init__(self, test, *role):
        self.events = queue.SimpleQueue()
        self.process = subprocess.Popen(
            ["node", HERE / "grpc/peer.js", SCHEMAS, *role], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env=os.environ | {"NODE_PATH": str(PACKAGES / "node_modules")},
        )  # fmt: skip
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        test.addCleanup(self.leave)

    def read(self):
        for line in self.process.stdout:
            self.events.put(json.loads(line))

    def leave(self):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.wait(STEP)
        self.reader.join(STEP)
        self.process.stdout.close()

    def say(self, **what):
        print(json.dumps(what), file=self.process.stdin, flush=True)
        return self

    def hears(self, what, limit=STEP):
        """The next event of that kind; others are passed over."""
        return self.hears_all(what, limit)[what]

    def hears_all(self, what, limit=STEP):
        """The same with what else it says."""
        deadline = time.monotonic() + limit  # of all: heartbeats come until our server gives a silent stranger up
        while True:
            event = self.events.get(timeout=max(0, deadline - time.monotonic()))
            if what in event:
                return event

    def requests(self, count):
        """[PeerID, type] of the next subscriptions."""
        heard = [self.hears("request") for _ in range(count)]
        return [(each["PeerID"], each["ResourceURL"].removeprefix(URL)) for each in heard if not each["ResponseNonce"]]

    def answer_to(self, nonce, **response):
        """The code that a response of ours is answered with, 0 for an ACK."""
        self.say(response={"Nonce": nonce} | response)
        while True:
            heard = self.hears("request")
            if heard["ResponseNonce"] == nonce:
                return (heard["Error"] or {"code": 0})["code"]


def goes_though_it_talks_on(test, stranger):
    told = service("web", [instance("web")])
    test.assertEqual(stranger.answer_to("00000001", **told), 0)
    test.here.ask("PeeringDelete", Name="there")
    until(lambda: stranger.say(heartbeat={}) and test.here.imported("there") == {}, "it is gone", 60)


class Accepted(Peered):
    """The stranger dials."""

    def setUp(self):
        self.here = Cluster(self, 1)
        token = json.loads(base64.b64decode(self.here.ask("GenerateToken", PeerName="there").PeeringToken))
        self.address, self.id, establishment = token["ServerAddresses"][0], token["PeerID"], token["EstablishmentSecret"]
        self.secret = json.loads(self.exchange(self.id, establishment))["StreamSecret"]
        self.assertIn("permission_denied", self.exchange(self.id, establishment))  # good once
        self.assertIn("permission_denied", self.exchange(NOBODY, establishment))
        self.secrets = establishment, self.secret

    def exchange(self, peer, secret):
        """What buf prints of ExchangeSecret."""
        [buf] = PACKAGES.glob("node_modules/@bufbuild/buf-*/bin/buf")
        asked = json.dumps({"PeerID": peer, "EstablishmentSecret": secret})
        with tempfile.NamedTemporaryFile(suffix=".binpb") as schema:
            schema.write(descriptors("consul/peerstream.proto"))
            schema.flush()
            return subprocess.run(
                [buf, "curl", "--protocol", "grpc", "--http2-prior-knowledge", "--schema", schema.name, "-d", asked,
                 f"http://{self.address}/{STREAM}.PeerStreamService/ExchangeSecret"],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=STEP,
                env=os.environ | {"XDG_CACHE_HOME": str(PACKAGES / "cache")},
            ).stdout  # fmt: skip

    def dial(self, address=None):
        return Stranger(self, "dial", address or self.address)

    def open(self, **more):
        return self.dial().say(open={"PeerID": self.id, "StreamSecretID": self.secret, "Remote": {"Datacenter": "dc9"}} | more)

    def test_who_may_not_open_a_stream(self):
        self.assertEqual(self.dial().say(heartbeat={}).hears("code"), INVALID)
        self.assertEqual(self.open(PeerID="").hears("code"), INVALID)
        self.assertEqual(self.open(PeerID=NOBODY).hears("code"), INVALID)
        self.assertEqual(self.open(StreamSecretID="x").hears("code"), DENIED)
        self.assertEqual(self.open(Remote={"Datacenter": "x" * 4096}).hears("code"), INVALID)  # is not even decoded
        first = self.open()
        self.assertEqual(first.requests(3), [("", each.removeprefix(URL)) for each in (SERVICES, NAMES, ROOTS)])
        second = self.open().hears_all("code")
        self.assertEqual(second["code"], UNKNOWN)
        self.assertIn("there is an active stream", second["details"])
        self.assertEqual(self.here.ask("PeeringRead", Name="there").Peering.Remote.Datacenter, "dc9")

    def test_what_becomes_of_a_peering_decides(self):
        self.open().say(heartbeat={}).hears("request")
        until(lambda: self.here.state("there") == ACTIVE, "the stream is there")
        self.here.ask("PeeringWrite", Peering={"ID": NOBODY, "Name": "bare", "State": 1})
        self.assertEqual(self.open(PeerID=NOBODY).hears("code"), INTERNAL)  # nothing says what it would show
        self.here.ask("PeeringDelete", Name="there")
        deleted = self.open()  # while the first stream has not ended
        deleted.hears("terminated")
        self.assertEqual(deleted.hears("code"), ABORTED)

    def test_who_has_not_read_of_a_deletion_is_told_when_it_comes_again(self):
        stranger = self.open()
        stranger.hears("request")
        self.here.ask("PeeringDelete", Name="there")
        stranger.leave()
        until(lambda: not self.here.ask("PeeringList").Peerings, "it has gone")
        again = self.open()
        again.hears("terminated")
        self.assertEqual(again.hears("code"), ABORTED)

    def test_a_deletion_that_a_backup_brings_back_ends_again(self):
        stranger = self.open()
        stranger.hears("request")
        self.here.ask("PeeringDelete", Name="there")
        _, backup = backups.ask(self.here.leader().at)  # while the stream has not ended
        stranger.say(end={})
        until(lambda: not self.here.ask("PeeringList").Peerings, "it has gone")
        self.assertEqual(backups.ask(self.here.leader().at, backup, Op=backups.RESTORE)[0]["Error"], b"")
        until(lambda: not self.here.ask("PeeringList").Peerings, "it has gone again")

    def test_where_a_peer_is_stays_as_it_first_said(self):
        first = self.open()
        first.hears("request")
        first.say(end={}).hears("code")
        self.open(Remote={"Datacenter": "dc8"}).hears("request")
        self.assertEqual(self.here.ask("PeeringRead", Name="there").Peering.Remote.Datacenter, "dc9")

    def test_a_peer_that_has_shown_its_secret_is_active(self):
        self.open().hears("request")
        self.assertEqual(self.here.state("there"), ACTIVE)

    def test_a_swap_asks_a_peer_back_at_once(self):
        """After any other code Consul waits, and twice as long with each swap."""
        for plugin in "peering", "grpc", "catalog", "raft":
            with self.subTest(plugin):
                until(lambda: self.here.state("there") != ACTIVE, "it leads, and has no stream")
                stranger = self.open().say(heartbeat={})
                stranger.hears("request")
                command("plugin", "swap", plugin, "--socket", self.here.members[0].server.socket)
                self.assertEqual(stranger.hears("code"), FOLLOWS)

    def test_also_one_that_has_not_said_who_it_is(self):
        ip, port = self.address.rsplit(":", 1)
        for plugin in "peering", "grpc":
            with self.subTest(plugin), wire.dial((ip, int(port))) as connection:
                client = http2.Client(connection)
                client.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, http2.call_headers(f"/{STREAM}.PeerStreamService/StreamResources")))
                client.settle()
                command("plugin", "swap", plugin, "--socket", self.here.members[0].server.socket)
                while (heard := client.read()).kind != http2.HEADERS:
                    pass
                self.assertIn(b"the server leaves: dial again", heard.payload)

    def test_a_swap_in_the_midst_of_an_import(self):
        """What was half imported is set right by the next stream. Prints how long the one before outlasts the swap."""
        for plugin in "catalog", "raft":
            with self.subTest(plugin):
                until(lambda: self.here.state("there") != ACTIVE, "it leads, and has no stream")
                stranger = self.open()
                stranger.requests(3)
                for turn in range(30):
                    instances = [instance("web", f"far{turn}-{number}") for number in range(300)]
                    stranger.say(response={"Nonce": f"{turn + 1:08x}"} | service("web", instances))
                stranger.hears("request")  # the first is answered
                command("plugin", "swap", plugin, "--socket", self.here.members[0].server.socket)
                swapped = time.monotonic()
                self.assertEqual(stranger.hears("code"), FOLLOWS)
                print(f"the stream has ended {(time.monotonic() - swapped) * 1000:.0f} ms after the swap of {plugin}", flush=True)
        until(lambda: self.here.state("there") != ACTIVE, "it leads, and has no stream")
        self.teller()("web", [instance("web") | {"Service": {"ID": "last", "Service": "web"}}])
        self.assertEqual(self.here.imported("there"), {"last": []})

    def test_a_conversation(self):
        self.here.export("there", "web")
        self.here.register()
        stranger = self.open().say(request={"ResourceURL": SERVICES}).say(request={"ResourceURL": SERVICES})  # twice is harmless
        names = stranger.hears("response")
        self.assertEqual((names["Nonce"], names["ResourceID"], names["operation"]), ("00000001", "exported-service-list", UPSERT))
        self.assertEqual(names["Resource"], resource(NAMES, Services=["web"]))
        web = stranger.hears("response")
        self.assertEqual((web["Nonce"], web["ResourceID"], web["ResourceURL"]), ("00000002", "web", SERVICES))
        nodes = message(f"{STREAM}.ExportedService").FromString(base64.b64decode(web["Resource"]["value"])).Nodes
        self.assertEqual([(each.Node.Node, each.Service.ID, [check.CheckID for check in each.Checks]) for each in nodes], [("n1", "web1", ["web1:overall-check"])])
        stranger.say(request={"ResourceURL": SERVICES, "ResponseNonce": "00000002", "Error": {"code": INTERNAL}})  # it goes on
        stranger.say(request={"ResourceURL": SERVICES, "ResponseNonce": "ffffffff"})  # of a response that nobody has sent
        self.here.register(status="critical")
        self.assertEqual(stranger.hears("response")["Nonce"], "00000003")
        stranger.say(request={"ResourceURL": ADDRESSES})
        told = stranger.hears("response")
        self.assertEqual((told["ResourceID"], told["Resource"]), ("server-addrs", resource(ADDRESSES, Addresses=[self.address])))
        self.here.ask("PeeringDelete", Name="there")
        stranger.hears("terminated")
        stranger.say(end={})
        self.assertEqual(stranger.hears("code"), 0)

    def test_what_is_told_is_answered(self):
        stranger = self.open()
        web = {"ResourceURL": SERVICES, "ResourceID": "web", "operation": UPSERT}
        nameless = {"Nodes": [{"Node": {"Node": ""}, "Service": {"ID": "web1", "Service": "web"}}]}
        for number, (code, response) in enumerate((
            (0, web | {"Resource": resource(SERVICES, Nodes=[instance("web")])}),
            (0, web | {"Resource": resource(SERVICES, Nodes=[instance("web"), instance("web", "far2")])}),
            (0, {"ResourceURL": NAMES, "ResourceID": "exported-service-list", "operation": UPSERT, "Resource": resource(NAMES, Services=["web"])}),
            (INVALID, web | {"ResourceURL": "nomad.Job"}),
            (INVALID, web),
            (INVALID, web | {"operation": 2, "Resource": resource(SERVICES)}),
            (INVALID, web | {"operation": 0, "Resource": resource(SERVICES)}),
            (INTERNAL, web | {"Resource": resource(NAMES, Services=["web"])}),
            (INTERNAL, web | {"Resource": {"type_url": SERVICES, "value": "/w=="}}),
            (INTERNAL, web | {"Resource": resource(SERVICES, **nameless)}),
        ), 1):
            with self.subTest(number):
                self.assertEqual(stranger.answer_to(f"{number:08x}", **response), code)
        self.assertEqual(stranger.answer_to("", **web | {"Resource": resource(SERVICES)}), INVALID)
        self.assertEqual(self.here.imported("there"), {"web1": []})
        self.assertEqual(stranger.answer_to("0000000f", **web | {"Resource": resource(SERVICES)}), 0)
        self.assertEqual(self.here.imported("there"), {})

    def teller(self):
        """What tells the instances of a service in a new stream."""
        stranger = self.open()

        def tell(name, instances):
            self.assertEqual(stranger.answer_to("00000001", **service(name, instances)), 0)

        return tell

    def test_an_instance_inherits_no_check_with_its_id(self):
        tell = self.teller()
        tell("web", [instance("web", Checks=[{"Node": "far1", "CheckID": "up", "ServiceID": "web1", "Status": "critical"}])])
        self.assertEqual(self.here.imported("there"), {"web1": ["critical"]})
        tell("api", [instance("api") | {"Service": {"ID": "web1", "Service": "api"}}])
        tell("web", [])
        self.assertEqual(self.here.imported("there", "api"), {"web1": []})

    def test_what_cannot_be_read_in_one_answer_can_be_changed_and_removed(self):
        tell = self.teller()
        small = [instance("web") | {"Service": {"ID": f"web{number}", "Service": "web"}} for number in range(700)]
        tell("web", small)
        tell("db", [instance("db") | {"Node": {"Node": "far1", "Meta": {"large": "x" * 100_000}}}])
        tell("web", small[:2])
        self.assertEqual(self.here.imported("there"), {"web0": [], "web1": []})
        tell("web", [])
        self.assertEqual((self.here.imported("there"), self.here.imported("there", "db")), ({}, {"db1": []}))

    def test_what_came_goes_though_a_deleted_peer_talks_on(self):
        goes_though_it_talks_on(self, self.open())

    def test_nonsense_ends_a_stream(self):
        for request in (
            {"ResourceURL": "nomad.Job"}, {"ResourceURL": SERVICES, "ResponseNonce": "00000001"}, {"ResourceURL": SERVICES, "Error": {"code": 1}},
        ):  # fmt: skip
            with self.subTest(request):
                self.assertEqual(self.open().say(request=request).hears("code"), INVALID)
        self.assertEqual(self.open().say(large=51 << 20).hears("code"), EXHAUSTED)
        last = self.open().say(terminated={}).say(end={})
        self.assertEqual(last.hears("code"), 0)
        until(lambda: self.here.state("there") == TERMINATED, "the peering has ended")
        self.assertEqual(self.open().hears("code"), ABORTED)

    def test_who_leaves_without_a_word_may_come_again(self):
        (member,) = self.here.members
        failures = lambda: member.server.metrics()["switchyard_peering_failures_total"]
        first = self.open()
        first.hears("request")
        self.assertEqual(failures(), 0)
        self.assertEqual(first.say(end={}).hears("code"), UNKNOWN)
        self.assertEqual(failures(), 1)
        self.open().hears("request")

    def test_no_secret_is_told(self):
        self.open().hears("request")
        refusal = str(self.open(StreamSecretID=self.secret + "x").hears_all("code"))
        self.assertNotIn(self.secret, refusal)
        (member,) = self.here.members
        for secret in self.secrets:
            self.assertNotIn(secret, member.server.log)
            self.assertNotIn(secret, str(member.server.metrics()))

    @unittest.skipUnless(SOAK, "make soak: takes 2 minutes")
    def test_silence_ends_a_stream(self):
        mute = self.dial()  # does not even open it
        silent, begin = self.open(), time.monotonic()
        silent.hears("heartbeat")
        self.assertEqual(mute.hears("code"), CANCELLED)
        self.assertEqual(silent.hears("code", limit=3 * STEP), UNKNOWN)
        self.assertGreater(time.monotonic() - begin, 119)


class Followers(Peered):
    def test_who_does_not_lead_says_who_does(self):
        here = Cluster(self, 3)
        here.ask("PeeringList")
        leader = until(here.leader, "somebody leads")
        follower = next(each for each in here.members if each is not leader)
        until(lambda: follower.speaker.call("Status.Leader", b"\x80")[1] == leader.at.encode(), "it knows who leads")
        stranger = Stranger(self, "dial", follower.external).say(open={"PeerID": NOBODY})
        self.assertEqual(self.leader_told(stranger), leader.at)

    def test_what_the_version_before_has_proposed_does_not_outlast_an_import(self):
        here = Cluster(self, 3, patience="10s")
        leader, opening = self.opening(here)
        web = lambda *nodes: service("web", nodes)
        first = Stranger(self, "dial", leader.external).say(open=opening)
        self.assertEqual(first.answer_to("00000001", **web()), 0)
        followers = [each.server for each in here.members if each is not leader]
        logged = lambda: leader.server.metrics()["switchyard_raft_proposals_total"]
        before = logged()
        with concurrent.futures.ThreadPoolExecutor() as beside:
            try:
                for follower in followers:
                    freeze(follower.pid)
                first.say(response={"Nonce": "00000002"} | web(instance("web")))
                until(lambda: logged() > before, "the instance is proposed")
                swap = beside.submit(command, "plugin", "swap", "peering", "--socket", leader.server.socket)
                leader.server.wait_for_line("plugin.peering: serving .*generation=2")
                second = Stranger(self, "dial", leader.external).say(open=opening)
                second.requests(3)
                second.say(response={"Nonce": "00000001"} | web())
                self.assertRaises(queue.Empty, second.hears, "request", limit=0.3)  # it cannot know yet
            finally:
                for follower in followers:
                    follower.child.send_signal(signal.SIGCONT)
            swap.result()
        self.assertIsNone(second.hears("request")["Error"])
        self.assertEqual(here.imported("there"), {})

    def test_a_stream_ends_where_leadership_does(self):
        here = Cluster(self, 3)
        leader, opening = self.opening(here)
        stranger = Stranger(self, "dial", leader.external).say(open=opening)
        stranger.hears("request")
        command("cluster", "transfer", "--socket", leader.server.socket)
        self.assertIn(self.leader_told(stranger), [""] + [each.at for each in here.members if each is not leader])

    def test_no_stream_before_there_is_an_authority(self):
        """No leader can make one while nobody follows it, and this one leads for a while yet."""
        here, opening, refusal = until(self.open_without_authority, "an answer within the leader's lease")
        self.assertEqual((refusal["code"], refusal["details"]), (UNAVAILABLE, "Connect CA is not yet initialized"))
        here.ask("GenerateToken", PeerName="other")  # once there is one
        Stranger(self, "dial", until(here.leader, "somebody leads").external).say(open=opening).hears("request")

    def open_without_authority(self):
        """(cluster, opening, refusal); None when the lease was over by then, and whoever answered did not lead."""
        here = Cluster(self, 2, patience="5s")
        leader, opening = self.opening(here)
        (follower,) = (each.server for each in here.members if each is not leader)
        file = leader.server.file
        freeze(follower.pid)
        try:
            file.write_text(file.read_text().replace("tls = false }", "tls = true }"))  # of the plugin, not of the listener
            command("reload", "--socket", leader.server.socket)
            refusal = Stranger(self, "dial", leader.external).say(open=opening).hears_all("code")
            leads = leader.speaker.call("Status.Leader", b"\x80")[1] == leader.at.encode()
        finally:
            follower.signal(signal.SIGCONT)
        return (here, opening, refusal) if leads else None

    def opening(self, here):
        """The leader, and what a peer that has used a token of its cluster opens a stream with."""
        token = json.loads(base64.b64decode(here.ask("GenerateToken", PeerName="there").PeeringToken))
        leader = until(here.leader, "somebody leads")
        with grpc.insecure_channel(leader.external) as channel:
            asked = message(f"{STREAM}.ExchangeSecretRequest")(PeerID=token["PeerID"], EstablishmentSecret=token["EstablishmentSecret"])
            answer = channel.unary_unary(f"/{STREAM}.PeerStreamService/ExchangeSecret")(asked.SerializeToString(), timeout=STEP)
        secret = message(f"{STREAM}.ExchangeSecretResponse").FromString(answer).StreamSecret
        return leader, {"PeerID": token["PeerID"], "StreamSecretID": secret}

    def leader_told(self, stranger):
        """By the refusal of who does not lead."""
        end = stranger.hears_all("code")
        self.assertEqual(end["code"], FOLLOWS, end["details"])
        status = message("hashicorp.consul.internal.status.Status").FromString(base64.b64decode(end["status"]))
        return "".join(message(f"{STREAM}.LeaderAddress").FromString(each.value).address for each in status.details)


class Dials(Peered):
    """The stranger is dialled."""

    def setUp(self):
        self.here = Cluster(self, 1)
        self.stranger = Stranger(self, "accept")
        self.address = self.stranger.hears("address")
        self.token = {"ServerAddresses": [self.address], "PeerID": str(uuid.uuid4()), "EstablishmentSecret": "establishment-secret", "Remote": {"Datacenter": "dc9"}}

    def establish(self):
        """What is said first."""
        self.here.ask("Establish", PeerName="there", PeeringToken=base64.b64encode(json.dumps(self.token).encode()).decode())
        self.assertEqual(self.stranger.hears("exchange"), {key: self.token[key] for key in ("PeerID", "EstablishmentSecret")})
        return self.stranger.hears("open")

    def test_a_conversation(self):
        opening = self.establish()
        self.assertEqual((opening["PeerID"], opening["StreamSecretID"], opening["Remote"]["Datacenter"]), (self.token["PeerID"], "stream-establishment-secret", "dc1"))
        peer = self.token["PeerID"]
        self.assertEqual(self.stranger.requests(4), [(peer, each.removeprefix(URL)) for each in (SERVICES, NAMES, ROOTS, ADDRESSES)])

        told = service("web", [instance("web")])
        self.assertEqual(self.stranger.answer_to("00000001", **told), 0)
        self.assertEqual(self.here.state("there"), ACTIVE)
        self.assertEqual(self.here.imported("there"), {"web1": []})
        told = {"ResourceURL": ROOTS, "ResourceID": "roots", "operation": UPSERT, "Resource": resource(ROOTS, TrustDomain="far.consul")}
        self.assertEqual(self.stranger.answer_to("0000000f", **told), 0)
        self.assertEqual(self.here.ask("TrustBundleRead", Name="there").Bundle.TrustDomain, "far.consul")
        more = [self.address, "127.0.0.1:1"]
        told = {"ResourceURL": ADDRESSES, "ResourceID": "server-addrs", "operation": UPSERT, "Resource": resource(ADDRESSES, Addresses=more)}
        self.assertEqual(self.stranger.answer_to("00000002", **told), 0)
        self.assertEqual(list(self.here.ask("PeeringRead", Name="there").Peering.PeerServerAddresses), more)

        # Subscribed first: a subscription that follows the export may be there before the exporter has seen that.
        self.stranger.say(request={"PeerID": peer, "ResourceURL": SERVICES})
        self.assertEqual(self.stranger.hears("response")["ResourceID"], "exported-service-list")
        self.here.register(name="db", instance="db1")
        self.here.export("there", "db")
        self.assertEqual(self.stranger.hears("response")["Resource"], resource(NAMES, Services=["db"]))
        self.assertEqual(self.stranger.hears("response")["ResourceID"], "db")

        self.stranger.say(terminated={})
        self.stranger.hears("ended")
        until(lambda: self.here.state("there") == TERMINATED, "the peering has ended")
        until(lambda: self.here.imported("there") == {}, "what came from there is gone")
        log = self.here.members[0].server.log
        self.assertNotIn("establishment-secret", log)

    def test_a_server_that_selects_no_alpn_name(self):
        """As those of old releases of Consul are thought to."""
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "ca")
        self.stranger = Stranger(self, "accept", *authority.issue("server"))
        self.token |= {"ServerAddresses": [self.stranger.hears("address")], "CA": [authority.certificate.read_text()], "ServerName": "server.dc1.consul"}
        self.assertEqual(self.establish()["PeerID"], self.token["PeerID"])

    def test_the_wrong_end_is_dialled(self):
        opening = self.establish()
        own = self.here.ask("PeeringRead", Name="there").Peering.ID
        stranger = Stranger(self, "dial", self.here.members[0].external)
        stranger.say(open={"PeerID": own, "StreamSecretID": opening["StreamSecretID"]})
        self.assertIn("wrong end", stranger.hears_all("code")["details"])

    def test_a_message_that_is_too_large(self):
        self.establish()
        self.stranger.say(large=9 << 20)
        self.stranger.hears("dialled")

    def test_it_dials_again(self):
        self.establish()
        for end in {"code": FOLLOWS, "details": "another one leads"}, {"code": UNKNOWN, "details": "no reason"}, {}:
            with self.subTest(end):
                self.stranger.say(end=end)
                self.stranger.hears("dialled")
                self.assertEqual(self.stranger.hears("open")["StreamSecretID"], "stream-establishment-secret")
        self.stranger.say(request={"PeerID": NOBODY, "ResourceURL": SERVICES})  # meant for another peering
        self.stranger.hears("dialled")

    def test_a_deletion_is_said_again_to_who_has_left_the_stream(self):
        self.stranger.say(stays=True)
        self.establish()
        self.here.ask("PeeringDelete", Name="there")
        for end in {"code": FOLLOWS, "details": "it is swapped"}, {"code": UNKNOWN, "details": "there is an active stream"}:
            self.stranger.hears("terminated")
            self.stranger.say(end=end)
            self.assertEqual(self.stranger.hears("open")["StreamSecretID"], "stream-establishment-secret")
        self.stranger.hears("terminated")

    def test_a_new_token_tells_where_a_peer_is_that_is_not_heard(self):
        self.establish()
        self.stranger = Stranger(self, "accept")
        self.token |= {"ServerAddresses": [self.stranger.hears("address")], "EstablishmentSecret": "other"}
        self.assertEqual(self.establish()["StreamSecretID"], "stream-other")

    def test_the_cluster_before_does_not_get_the_secret_of_the_next(self):
        self.establish()
        before, self.stranger = self.stranger, Stranger(self, "accept")
        for number in range(4000):
            addresses = resource(ADDRESSES, Addresses=[self.address] * (1 + number % 2))
            before.say(response={"Nonce": "00000001", "ResourceURL": ADDRESSES, "operation": UPSERT, "Resource": addresses})
        address = self.stranger.hears("address")
        self.token |= {"ServerAddresses": [address], "PeerID": str(uuid.uuid4()), "EstablishmentSecret": "other"}
        self.assertEqual(self.establish()["StreamSecretID"], "stream-other")
        self.assertEqual(list(self.here.ask("PeeringRead", Name="there").Peering.PeerServerAddresses), [address])

    def test_what_came_goes_though_a_deleted_peer_talks_on(self):
        self.establish()
        goes_though_it_talks_on(self, self.stranger)

    def test_what_is_told_again_is_not_written_again(self):
        self.establish()
        written = lambda: (
            self.here.ask("PeeringRead", Name="there").Peering.ModifyIndex, self.here.ask("TrustBundleRead", Name="there").Bundle.ModifyIndex,
        )  # fmt: skip
        tell = lambda url, **fields: self.stranger.answer_to("00000001", ResourceURL=url, operation=UPSERT, Resource=resource(url, **fields))
        self.assertEqual(tell(ROOTS, TrustDomain="far.consul"), 0)
        before = written()
        self.assertEqual((tell(ROOTS, TrustDomain="far.consul"), tell(ADDRESSES, Addresses=[self.address])), (0, 0))
        self.assertEqual((tell(ROOTS, TrustDomain="x" * 70_000), tell(ADDRESSES, Addresses=[self.address] * 7000)), (INTERNAL, INTERNAL))
        self.assertEqual(written(), before)

    def test_a_new_token_ends_the_stream_of_the_old_one(self):
        self.establish()
        self.token["EstablishmentSecret"] = "other"
        self.assertEqual(self.establish()["StreamSecretID"], "stream-other")


class WrongClock(Peered):
    DAY = 24 * 60 * 60

    def cluster(self, ahead):
        self.clock = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "ahead"
        self.clock.write_text(str(ahead))
        cluster = Cluster(self, 1, tls=True, env=os.environ | {"LD_PRELOAD": os.environ["INTEROP_WRONG_CLOCK"], "WRONG_CLOCK": str(self.clock)})
        cluster.ask("GenerateToken", PeerName="early")  # so it has an authority
        return cluster

    def set(self, cluster, ahead):
        self.clock.with_name("next").write_text(str(ahead))
        self.clock.with_name("next").replace(self.clock)
        cluster.register(instance=f"at{ahead}")  # or it would look only a minute later

    def test_an_authority_of_another_time_is_replaced_once_no_peer_knows_it(self):
        for ahead in (365 * self.DAY, -20 * 365 * self.DAY):
            with self.subTest(ahead=ahead):
                here = self.cluster(ahead)
                self.set(here, 0)
                here.members[0].server.wait_for_line("has ended or not begun")
                told = self.refused(grpc.StatusCode.UNAVAILABLE, here.ask_one, here.members[0], "GenerateToken", PeerName="there")
                self.assertIn("or delete every peering", told)
                here.ask("PeeringDelete", Name="early")
                self.establish(here, Cluster(self, 1, tls=True))

    def test_the_certificate_follows_the_clock(self):
        here = self.cluster(-5 * self.DAY)
        self.set(here, 0)
        self.establish(here, Cluster(self, 1, tls=True))


if __name__ == "__main__":
    unittest.main()
