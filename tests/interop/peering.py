#!/usr/bin/env python3
"""Two clusters of ours share services: operators speak Debian's python3-grpcio, programs Go's net/rpc."""

import base64
import concurrent.futures
import itertools
import json
import select
import signal
import socket
import ssl
import threading
import time
import unittest
import uuid

from peering_clusters import ACTIVE, FAILING, FOLLOWS, PEERING, PENDING, SOON, STEP, STREAM, TERMINATED, Cluster, Peered, place, until  # first: it says where the others are
import backups
import grpc
import wire
from callers import Callers
from echo_client import fields, text_field
from grpc_calls import tagged, text
from server import SOAK, command


class Peering(Peered):
    def test_services_are_shared(self):
        here, there = self.sharing()
        here.register(status="critical")
        self.becomes({"web1": ["critical"]}, there)
        here.register(instance="web2", node="n2")
        here.register(name="db", instance="db1")  # for nobody else
        self.becomes({"web1": ["critical"], "web2": ["passing"]}, there)
        self.assertEqual(there.imported("here", "db"), {})
        here.write("Catalog.Deregister", Node="n1", ServiceID="web1")
        self.becomes({"web2": ["passing"]}, there)
        status = there.ask("PeeringRead", Name="here").Peering.StreamStatus
        self.assertEqual((list(status.ImportedServices), list(status.ExportedServices)), (["web"], []))
        here.register(instance="web2", node="n2", name="api")
        self.becomes({}, there)  # it has another name now
        here.export("there", "db")
        self.becomes({"db1": ["passing"]}, there, "db")

    def test_a_leader_that_has_seen_no_stream_knows_that_there_was_one(self):
        here, there = self.sharing()
        there.members[0].server.kill()
        command("plugin", "swap", "peering", "--socket", here.members[0].server.socket)
        self.assertEqual(here.state("there"), FAILING)

    def test_both_sides_share(self):
        here, there = self.clusters()
        self.establish(here, there)
        there.export("here", "*")
        there.register()
        until(lambda: here.imported("there") == {"web1": ["passing"]}, "what is there is here", SOON)

    def test_everything_is_shared_again(self):
        here, there = self.sharing()
        here.export("there", "*")
        here.export("there", "web")
        here.register(name="db", instance="db1")
        here.register(status="critical")
        self.becomes({"web1": ["critical"]}, there)  # and the new one is no news any more
        here.export("there", "*")
        self.becomes({"db1": ["passing"]}, there, "db")

    def test_what_no_peer_takes_keeps_nothing_else_back(self):
        here, there = self.sharing()
        here.export("there", "*")
        for number, service in enumerate(({"Service": b"caf\xe9"}, {"Service": "x" * 5000}, {"Service": "web", "Tags": [b"caf\xe9"]})):
            here.write("Catalog.Register", Node="n9", Address="10.0.0.9", Service={"ID": f"odd{number}"} | service)
        here.register(status="critical")
        self.becomes({"web1": ["critical"]}, there)
        self.assertEqual(list(here.ask("PeeringRead", Name="there").Peering.StreamStatus.ExportedServices), ["web"])

    def test_what_comes_after_it_was_taken_back_is_not_told(self):
        """Thousands of names make each pass long. What the next one would withdraw has been written there all the same."""
        here, there = self.sharing()
        many = [f"s{number}" for number in range(3000)]
        here.export("there", *many, "web", "zz")
        here.export("there", *many, "web", "zzz")
        here.register("secret", name="zz", node="hidden")
        here.register("last", name="zzz")
        until(lambda: there.imported("here", "zz") or there.imported("here", "zzz"), "a pass has come to its end")
        self.assertEqual(there.imported("here", "zz"), {})

    def test_a_check_that_moves_is_missed(self):
        here, there = self.sharing()
        here.register("db1", name="db")
        here.write("Catalog.Register", Node="n1", Address="10.0.0.1", Check={"CheckID": "of-web1", "Name": "answers", "ServiceID": "db1"})
        self.becomes({"web1": []}, there)

    def test_the_leader_is_found_behind_servers_that_are_silent(self):
        here, there = self.clusters()
        silent = ["{}:{}".format(*self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()) for _ in range(2)]
        token = here.ask("GenerateToken", PeerName="there", ServerExternalAddresses=[*silent, here.members[0].external]).PeeringToken
        there.ask("Establish", PeerName="here", PeeringToken=token)

    def test_no_swap_waits_for_all_the_silent_servers_of_a_token(self):
        here, there = self.clusters()
        silent = [self.enterContext(socket.create_server(("127.0.0.1", 0))) for _ in range(8)]
        addresses = ["{}:{}".format(*each.getsockname()) for each in silent]
        token = here.ask("GenerateToken", PeerName="there", ServerExternalAddresses=addresses).PeeringToken
        there.ask("PeeringList")  # it leads
        control = "--socket", there.members[0].server.socket
        with concurrent.futures.ThreadPoolExecutor() as beside:
            establishing = beside.submit(command, "peering", "establish", "here", *control, said=token, expected=1)
            self.assertTrue(select.select(silent[:1], [], [], STEP)[0])
            command("plugin", "swap", "peering", *control)
            self.assertRegex(establishing.result(), "cannot exchange the secret.*peering is swapped.*try again")
        self.assertFalse(select.select(silent[-1:], [], [], 0)[0], "the last one was dialled")

    def test_a_server_that_stops_does_not_wait_for_its_stream(self):
        _, there = self.sharing()
        dialler = there.members[0]
        dialler.speaker.close()
        dialler.server.signal(signal.SIGTERM)
        self.assertEqual(dialler.server.wait(limit=12), 0, "half of limits.drain_timeout is 15 s")

    def test_a_deleted_peering_leaves_nothing(self):
        for deletes_there in (False, True):
            with self.subTest(deletes_there=deletes_there):
                here, there = self.sharing()
                first, name, other, its_name = (there, "here", here, "there") if deletes_there else (here, "there", there, "here")
                first.ask("PeeringDelete", Name=name)
                until(lambda: not first.ask("PeeringList").Peerings, "it is gone where it was deleted")
                until(lambda: other.state(its_name) == TERMINATED, "it has ended at the other side")
                until(lambda: there.imported("here") == {}, "what came from there is gone")
                other.ask("PeeringDelete", Name=its_name)
                until(lambda: not other.ask("PeeringList").Peerings, "it is gone there too")

    def test_a_backup_is_restored(self):
        here, there = self.sharing()
        _, backup = backups.ask(there.leader().at)
        here.register(status="critical")
        self.becomes({"web1": ["critical"]}, there)
        answer, _ = backups.ask(there.leader().at, backup, Op=backups.RESTORE)
        self.assertEqual(answer["Error"], b"")
        self.becomes({"web1": ["critical"]}, there, limit=STEP)  # told again, once it has dialled again

    def test_a_backup_from_before_the_peering_does_not_end_it_at_the_other_side(self):
        here, there = self.clusters()
        here.register()
        _, before = backups.ask(here.leader().at)
        self.establish(here, there)
        here.export("there", "web")
        self.becomes({"web1": ["passing"]}, there)
        _, since = backups.ask(here.leader().at)
        self.assertEqual(backups.ask(here.leader().at, before, Op=backups.RESTORE)[0]["Error"], b"")
        until(lambda: there.state("here") != ACTIVE, "the stream has ended")
        self.assertEqual((there.state("here"), there.imported("here")), (FAILING, {"web1": ["passing"]}))
        self.assertEqual(backups.ask(here.leader().at, since, Op=backups.RESTORE)[0]["Error"], b"")
        until(lambda: there.state("here") == ACTIVE, "it goes on", STEP)

    def test_a_newer_backup_is_restored_after_an_older_one(self):
        here, there = self.sharing()
        _, older = backups.ask(there.leader().at)
        for number in range(60):  # so that its indexes are no lower than those after the older one
            there.write("KVS.Apply", Op="set", DirEnt={"Key": f"key{number}"})
        here.register("web2", node="n2")
        self.becomes({"web1": ["passing"], "web2": ["passing"]}, there)
        here.write("Catalog.Deregister", Node="n2")
        here.register(status="warning")
        self.becomes({"web1": ["warning"]}, there)
        _, newer = backups.ask(there.leader().at)
        here.register(status="critical")
        for backup in older, newer:
            self.becomes({"web1": ["critical"]}, there, limit=STEP)
            self.assertEqual(backups.ask(there.leader().at, backup, Op=backups.RESTORE)[0]["Error"], b"")
        self.becomes({"web1": ["critical"]}, there, limit=STEP)

    def test_a_token_is_good_once(self):
        here, there = self.clusters()
        token = self.establish(here, there)
        self.assertIn("a new peering token must be generated", self.refused(grpc.StatusCode.PERMISSION_DENIED, there.ask, "Establish", PeerName="here", PeeringToken=token))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, here.ask, "Establish", PeerName="again", PeeringToken=token)  # itself
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, there.ask, "Establish", PeerName="here", PeeringToken="e30=")
        self.refused(FOLLOWS, lambda: there.ask_one(there.members[0], "GenerateToken", PeerName="here"))
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, here.ask, "GenerateToken", PeerName="There")
        # One that is good for nothing leaves what is there as it was.
        known = there.ask("PeeringRead", Name="here").Peering.PeerID
        fresh = json.loads(base64.b64decode(here.ask("GenerateToken", PeerName="there").PeeringToken))
        for wrong in {"PeerID": str(uuid.uuid4())}, {"EstablishmentSecret": str(uuid.uuid4())}:
            changed = base64.b64encode(json.dumps(fresh | wrong).encode()).decode()
            self.refused(grpc.StatusCode.PERMISSION_DENIED, there.ask, "Establish", PeerName="here", PeeringToken=changed)
        self.assertIn("again stays until", self.refused(grpc.StatusCode.PERMISSION_DENIED, there.ask, "Establish", PeerName="again", PeeringToken=token))
        self.assertEqual(there.ask("PeeringRead", Name="here").Peering.PeerID, known)
        self.assertEqual(there.state("here"), ACTIVE)

    def test_nothing_is_written_that_could_not_be_deleted_or_dialled(self):
        here = Cluster(self, 1)
        self.refused(grpc.StatusCode.INVALID_ARGUMENT, here.ask, "PeeringWrite", Peering={"ID": str(uuid.uuid4()), "Name": "a_b"})
        (member,) = here.members
        member.kill()
        member.plugins["peering"]["config"]["datacenter"] = "dc3"
        member.start()

        def says_why():
            with self.assertRaises(grpc.RpcError) as raised:
                here.ask_one(member, "GenerateToken", PeerName="there")
            return "datacenter is dc3 in the configuration of peering and dc1" in raised.exception.details()

        until(says_why, "the refusal of a leader")
        token = Cluster(self, 1).ask("GenerateToken", PeerName="here").PeeringToken
        self.assertIn("datacenter is dc3", self.refused(FOLLOWS, lambda: here.ask_one(member, "Establish", PeerName="there", PeeringToken=token)))
        member.server.file.write_text(member.server.file.read_text().replace('"dc3"', '"dc4"'))
        command("reload", "--socket", member.server.socket)
        member.server.wait_for_line("peers may not get through: datacenter is dc4")

    def test_a_name_is_used_again(self):
        here, there = self.sharing()
        here.ask("PeeringDelete", Name="there")
        until(lambda: there.state("here") == TERMINATED, "it has ended at the other side")
        self.establish(here, there)  # the token is made as soon as what was there has gone
        self.becomes({"web1": ["passing"]}, there, limit=STEP)

    def test_a_new_token_for_a_peer_that_has_left_is_pending(self):
        here, there = self.sharing()
        there.ask("PeeringDelete", Name="here")
        until(lambda: here.state("there") == TERMINATED, "it has ended at the other side")
        here.ask("GenerateToken", PeerName="there")
        self.assertEqual(here.ask("PeeringRead", Name="there").Peering.StreamStatus.ByteSize(), 0, "nobody has come with it")
        command("plugin", "swap", "peering", "--socket", here.members[0].server.socket)
        self.assertEqual(here.state("there"), PENDING)


class Operators(Peered):
    @staticmethod
    def ask(member, *words, **options):
        return command("peering", *words, "--socket", member.server.socket, **options)

    def test_the_command_line(self):
        here, there = (cluster.members[0] for cluster in self.clusters())
        until(lambda: self.ask(here, "list") == self.ask(there, "list"), "both lead")
        self.assertIn("0.0.0.0:8502 is not a valid", self.ask(here, "generate-token", "there", "--address", "0.0.0.0:8502", expected=1))
        token = self.ask(here, "generate-token", "there")
        self.assertRegex(self.ask(there, "establish", "here", said=token), r"^(here: establishing\n)?here: active\n$")
        (peering,) = json.loads(self.ask(there, "list", "--json"))["peerings"]
        self.assertEqual([peering[key] for key in ("name", "state", "dials", "datacenter")], ["here", "active", True, "dc1"])
        self.assertRegex(self.ask(here, "list"), r"\nthere +active +dc1 +no +0 +0\n")
        self.assertIn(peering["addresses"][0], self.ask(there, "read", "here"))
        self.assertIn("a new peering token must be generated", self.ask(there, "establish", "here", expected=1, said=token))
        self.assertEqual(self.ask(here, "read", "nobody", expected=1), "switchyard: no peer is named 'nobody'\n")
        self.assertIn("--yes", self.ask(there, "delete", "here", expected=2))
        self.assertTrue(self.ask(there, "delete", "here", "--yes").endswith("here: gone\n"))

    def test_no_word_of_a_peer_steers_the_terminal(self):
        here, there = self.clusters()
        token = json.loads(base64.b64decode(here.ask("GenerateToken", PeerName="there").PeeringToken))
        token["Remote"]["Datacenter"] = "dc\x1b[2J"
        token["EstablishmentSecret"] = str(uuid.uuid4())  # the record stays as the token has made it
        self.refused(grpc.StatusCode.PERMISSION_DENIED, there.ask, "Establish", PeerName="here", PeeringToken=base64.b64encode(json.dumps(token).encode()).decode())
        for words in ("list",), ("read", "here"):
            self.assertIn("dc [2J", self.ask(there.members[0], *words))

    def test_services_are_exported_and_taken_back(self):
        here, there = self.clusters()
        leader = here.members[0]
        self.establish(here, there)
        here.register()
        self.assertIn("no peer is named 'thera'", self.ask(leader, "export", "thera", "web", expected=1))
        names = ["web", *(f"other{number}" for number in range(5))]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:  # none undoes another
            list(pool.map(lambda name: self.ask(leader, "export", "there", name), names))
        self.becomes({"web1": ["passing"]}, there)
        self.assertEqual(self.ask(leader, "unexport", "there", *names[1:]), "there gets web\n")
        self.assertEqual(json.loads(self.ask(leader, "unexport", "there", "web", "--json")), {"services": []})
        self.becomes({}, there)
        entry = {"Datacenter": "dc1", "Kind": "exported-services", "Name": "default"}
        self.assertNotIn("Name", str(here.call("ConfigEntry.Get", entry)[1]), "an empty one would keep a backup from Consul 1.8")
        self.ask(leader, "export", "there", "web")
        self.assertEqual(self.ask(leader, "export", "there", "WEB"), "there gets web\n")

    def test_a_peering_that_fails_says_why(self):
        here, there = self.sharing()
        token = here.ask("GenerateToken", PeerName="other").PeeringToken
        dialled, dials = here.members[0], there.members[0]
        dialled.server.kill()
        until(lambda: f"why:        {dialled.external}: " in self.ask(dials, "read", "here"), lambda: self.ask(dials, "read", "here"))
        self.assertRegex(
            self.ask(dials, "establish", "other", expected=1, said=token),
            f'token at {dialled.external}: .*; by the token, a listener with protocol = "grpc.external" and tls = false is there',
        )

    def test_a_tool_finds_the_schema_of_every_service(self):
        (member,) = Cluster(self, 1).members
        member.kill()
        member.plugins["grpc"]["config"] = {"reflection": ["internal"]}
        member.start()
        with tagged(place(member.at), wire.GRPC) as near, grpc.insecure_channel(text(near)) as channel:
            ask = channel.stream_stream("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")
            for name in f"{PEERING}.PeeringService", f"{STREAM}.PeerStreamService", "subscribe.StateChangeSubscription":
                [answer] = ask(iter([text_field(4, name.encode())]), timeout=STEP)  # file_containing_symbol
                self.assertIn(name.rpartition(".")[2].encode(), fields(answer).get(4, b""), name)  # file_descriptor_response

    def test_who_does_not_lead_says_who_does(self):
        cluster = Cluster(self, 3)
        leader = until(cluster.leader, "somebody leads")
        follower = next(each for each in cluster.members if each is not leader)
        refusal = f"switchyard: this server does not lead: ask the one at {leader.at}\n"
        until(lambda: self.ask(follower, "generate-token", "there", expected=1) == refusal, "the refusal")


class Tls(Peered):
    def test_each_cluster_is_its_own_authority(self):
        here, there = self.clusters(tls=True)
        token = self.establish(here, there)
        here.export("there", "web")
        here.register()
        self.becomes({"web1": ["passing"]}, there)
        roots = until(lambda: here.ask("TrustBundleRead", Name="there").Bundle.RootPEMs, "they have come the other way")
        self.assertEqual(len(roots), 1)
        (bundle,) = here.ask("TrustBundleListByService", ServiceName="web").Bundles
        self.assertEqual(bundle.RootPEMs, roots)

        read = json.loads(base64.b64decode(token))
        self.assertRegex(read["ServerName"], r"^server\.dc1\.peering\.[-0-9a-f]{36}\.consul$")
        ca, name = read["CA"][0].encode(), read["ServerName"]
        options = [("grpc.ssl_target_name_override", name)]
        with grpc.secure_channel(here.members[0].external, grpc.ssl_channel_credentials(ca), options) as channel:
            ping = channel.unary_unary("/switchyard.status.v1.Status/Ping")
            self.refused(grpc.StatusCode.PERMISSION_DENIED, ping, b"", timeout=STEP)  # what is for peers, and nothing else

        other = there.ask("GenerateToken", PeerName="other").PeeringToken
        changed = read | {"CA": json.loads(base64.b64decode(other))["CA"], "EstablishmentSecret": "s"}
        changed = base64.b64encode(json.dumps(changed).encode()).decode()
        with self.assertRaises(grpc.RpcError) as raised:
            there.ask_one(there.members[0], "Establish", PeerName="third", PeeringToken=changed)
        self.assertEqual(raised.exception.code(), grpc.StatusCode.UNAVAILABLE, raised.exception.details())
        self.assertIn("TLS handshake", raised.exception.details())
        for cluster in here, there:
            self.assertNotIn("PRIVATE KEY", cluster.members[0].server.log)

    def test_no_handshake_of_a_peer_fails_in_a_swap(self):
        here, there = self.clusters(tls=True)
        token = json.loads(base64.b64decode(self.establish(here, there)))
        context = ssl.create_default_context(cadata=token["CA"][0])
        (member,) = here.members
        ip, port = member.external.split(":")
        callers = Callers(lambda: wire.handshake(wire.dial((ip, int(port))), context, None, token["ServerName"]).close(), threads=2)
        for _ in range(20):
            command("plugin", "swap", "peering", "--socket", member.server.socket)
        self.assertEqual(callers.end(), [])
        self.assertGreater(callers.calls, 0)


class Failures(Peered):
    """What comes to nobody's notice: both sides are equal again by themselves."""

    def test_what_was_known_is_told_while_the_peer_is_away(self):
        here, there = self.sharing()
        here.members[0].server.kill()
        failures = lambda: there.members[0].server.metrics()["switchyard_peering_failures_total"]
        until(lambda: failures() > 1, "it has been dialled again", STEP)
        status = there.ask("PeeringRead", Name="here").Peering.StreamStatus
        self.assertEqual(list(status.ImportedServices), ["web"])
        self.assertTrue(status.HasField("LastReceive"))

    def test_leadership_is_handed_over(self):
        here, there = self.clusters(3, 1)
        self.establish(here, there)
        here.export("there", "web")
        here.register()
        self.becomes({"web1": ["passing"]}, there, limit=STEP)
        command("cluster", "transfer", "--socket", here.leader().server.socket)
        here.register(status="critical")
        self.becomes({"web1": ["critical"]}, there, limit=STEP)

    def test_the_leaders_die(self):
        for sizes in ((1, 3), (3, 1)) if SOAK else ((1, 3),):
            with self.subTest(sizes):
                self.leaders_die(*self.clusters(*sizes))

    def leaders_die(self, here, there):
        self.establish(here, there)
        here.export("there", "web")
        here.register()
        self.becomes({"web1": ["passing"]}, there, limit=STEP)
        for number, cluster in enumerate((here, there) * (5 if SOAK else 2), 2):
            gone = until(cluster.leader, "somebody leads")
            gone.kill()
            if len(cluster.members) == 1:
                gone.start()
            here.register(instance=f"web{number}")  # what changes, and what goes
            here.register(instance="web1", status="critical" if number % 2 else "passing")
            if number > 2:
                here.write("Catalog.Deregister", Node="n1", ServiceID=f"web{number - 1}")
            self.becomes({"web1": ["critical" if number % 2 else "passing"], f"web{number}": ["passing"]}, there, limit=STEP)
            if len(cluster.members) > 1:
                gone.start()

    def test_plugins_are_swapped(self):
        here, there = self.clusters()
        self.establish(here, there)
        here.export("there", "web")
        written, over = itertools.count(1), threading.Event()

        def write():
            while not over.wait(0.05):  # each change is told with all instances
                here.register(instance=f"web{next(written)}")

        writer = threading.Thread(target=write)
        writer.start()
        try:
            for plugin in "peering", "grpc", "peering":
                for cluster in here, there:
                    until(lambda: there.state("here") == ACTIVE, "the stream is there")
                    command("plugin", "swap", plugin, "--socket", cluster.members[0].server.socket)
                    seen = len(there.imported("here"))
                    until(lambda seen=seen: len(there.imported("here")) > seen, f"services come after {plugin} was swapped", STEP)
        finally:
            over.set()
            writer.join()
        self.becomes({f"web{each}": ["passing"] for each in range(1, next(written))}, there, limit=STEP)

    def test_no_call_waits_for_ever_for_a_leader(self):
        here = Cluster(self, 3)
        here.ask("PeeringList")
        alone, *others = here.members
        for member in others:
            member.server.kill()
        until(lambda: not alone.speaker.call("Status.Leader", b"\x80")[1], "it knows no leader")
        self.refused(FOLLOWS, here.ask_one, alone, "PeeringList")

    def test_no_call_fails_in_a_swap(self):
        here, _ = self.sharing()
        (member,) = here.members
        reads = Callers(lambda: here.ask_one(member, "PeeringRead", Name="there"), threads=2)
        writes = Callers(lambda: here.ask_one(member, "GenerateToken", PeerName="other"), threads=1)
        for plugin in ("catalog", "raft", "peering") * 5:
            command("plugin", "swap", plugin, "--socket", member.server.socket)
        self.assertEqual(reads.end() + writes.end(), [])
        self.assertGreater(min(reads.calls, writes.calls), 0)

    @unittest.skipUnless(SOAK, "make soak: takes 3 minutes")
    def test_the_network_pauses(self):
        here, there = self.clusters(roads=True)
        self.establish(here, there)
        here.export("there", "web")
        here.register()
        self.becomes({"web1": ["passing"]}, there)
        for road in here.roads:
            road.shut()
        here.register(instance="web2")
        here.write("Catalog.Deregister", Node="n1", ServiceID="web1")
        time.sleep(180)
        self.assertEqual(there.imported("here"), {"web1": ["passing"]})  # as it was
        for road in here.roads:
            road.open()
        self.becomes({"web2": ["passing"]}, there, limit=2 * STEP)


if __name__ == "__main__":
    unittest.main()
