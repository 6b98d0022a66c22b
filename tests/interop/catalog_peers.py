#!/usr/bin/env python3
"""What the catalog keeps for peerings, over net/rpc: services that were imported, and the config entry that exports some."""

import pathlib
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent / folder) for folder in ("dialogues", "agent")]

import stage  # first: it says where the others are
import rpc_replay
import wire
from speaker import OPTIONS, SOURCE, Connection, Inside, Speaker, objects, pack

HEALTH = OPTIONS | {
    "Connect": False, "Datacenter": "dc1", "Ingress": False, "NodeMetaFilters": None, "ServiceAddress": "", "ServiceName": "web", "ServiceTag": "",
    "ServiceTags": None, "Source": SOURCE, "TagFilter": False,
}  # fmt: skip


class Peers(unittest.TestCase):
    def setUp(self):
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="sy-peers-"))
        self.server = self.enterContext(rpc_replay.ours(scratch))
        self.speaker = Speaker(self.server.address)
        self.addCleanup(self.speaker.close)

    def register(self, port, **peer):
        service = {"ID": "web1", "Service": "web", "Port": port}
        self.speaker.ask("Catalog.Register", {"Datacenter": "dc1", "Node": "n1", "Address": "10.0.0.1", "Service": service} | peer)

    def ports(self, answer):
        return [(each["Service"]["Port"], each["Service"].get("PeerName"), each["Node"].get("PeerName")) for each in answer["Nodes"] or []]

    def test_what_was_imported_is_apart(self):
        self.register(80)
        self.register(81, PeerName="east")
        here = self.speaker.ask("Health.ServiceNodes", HEALTH)
        self.assertEqual(self.ports(here), [(80, None, None)])  # without the field, as agents of Consul 1.8 know it
        east = self.speaker.ask("Health.ServiceNodes", HEALTH | {"PeerName": "east"})
        self.assertEqual(self.ports(east), [(81, b"east", b"east")])
        self.assertEqual(self.speaker.ask("Health.ServiceNodes", HEALTH | {"PeerName": "west"})["Nodes"], None)

        waiting = Connection(self.server.address)
        self.addCleanup(waiting.socket.close)
        waiting.send(wire.request(1, "Health.ServiceNodes", pack(HEALTH | {"PeerName": "east", "MinQueryIndex": east["Index"]})))
        self.register(82)
        self.register(83, PeerName="east")
        error, changed = waiting.receive()
        self.assertEqual((error, self.ports(changed)), ("", [(83, b"east", b"east")]))

        self.speaker.ask("Catalog.Deregister", {"Datacenter": "dc1", "Node": "n1", "PeerName": "east"})
        self.assertEqual(self.speaker.ask("Catalog.ListNodes", OPTIONS | {"Datacenter": "dc1", "PeerName": "east"})["Nodes"], None)
        self.assertEqual(self.ports(self.speaker.ask("Health.ServiceNodes", HEALTH)), [(82, None, None)])

    def export(self, service, **consumer):
        """What is said to an entry that exports one service."""
        entry = {"Name": "default", "Services": [{"Name": service, "Consumers": [consumer]}]}
        request = {"Datacenter": "dc1", "Entry": entry, "Op": "upsert", "Token": ""}
        return self.speaker.call("ConfigEntry.Apply", pack(Inside(["exported-services", request])))[0]

    def test_an_entry_says_what_is_exported(self):
        self.assertEqual(self.export("web", Peer="east"), "")
        self.assertEqual(self.export("", Peer="west"), "Services[0]: service name cannot be empty")
        answer = self.speaker.ask("ConfigEntry.Get", OPTIONS | {"Datacenter": "dc1", "Kind": "exported-services", "Name": "default"})
        kind, entry, _ = objects(answer)
        [service] = entry["Services"]
        self.assertEqual((kind, service["Name"], [each["Peer"] for each in service["Consumers"]]), (b"exported-services", b"web", [b"east"]))


if __name__ == "__main__":
    unittest.main()
