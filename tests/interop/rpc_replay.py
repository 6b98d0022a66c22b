#!/usr/bin/env python3
"""The calls recorded from a real Consul 1.8.7 agent, made again in order: the same answers, field by field.

    rpc_replay.py [--reference]

The server is one of ours, its gossip played by serfad. What may differ stands in the table below. Indexes are not masked: each recorded one must stand for one and the same new
one, in the same order. With --reference the server is a real Consul, which proves the replay.
"""

import argparse
import contextlib
import json
import pathlib
import re
import sys
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent / folder) for folder in ("agent", "dialogues")]

import stage  # first: it says where the others are
import consul
from process import Process
from server import Server
from speaker import Connection, Speaker, decode, objects, pack
import wire

RPC = pathlib.Path(__file__).resolve().parents[1] / "vectors/consul-1.8.7/rpc"
RECORDINGS = [entry["file"] for entry in json.loads((RPC / "index.json").read_text())]
INDEXES = {"Index", "CreateIndex", "ModifyIndex", "MinQueryIndex", "LastIndex"}
IDENTIFIER = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
SERVER, AGENT = "127.0.0.3", "127.0.0.2"  # where they were
SERVER_ID, AGENT_ID = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"

# field -> why another value than the recorded one is right, wherever it stands
ANY = {
    "Coord": "coordinates are measured",
    "StableSince": "a time",
    "CreatedAt": "a time",
    "UpdatedAt": "a time",
    "Hash": "of what has a time in it",
    "LastTerm": "as many elections as there were",
    "Version": "Debian's package says more of itself than the one that was recorded",
    "version": "the same",
    "PrimaryModifyIndex": "the order in which a server begins",
    "LastIndex": "how far the log is, whoever writes",
}
BEGUN = 10  # smaller indexes are what the server and the gossip wrote before the first call, in any order


class Replay:
    def __init__(self, address):
        self.address = address
        self.connection = Connection(address)
        self.identifiers = {}  # recorded -> here
        self.indexes = {}
        self.differences = []
        self.waiting = None

    def request(self, name):
        sent = (RPC / f"{name}.c2s.bin").read_bytes()
        sent = IDENTIFIER.sub(lambda found: self.identifiers.get(found[0], found[0]), sent)
        for field in (b"ModifyIndex", b"MinQueryIndex"):
            key = wire.text(field.decode())
            at = sent.find(key)
            while at >= 0:
                old, end = decode(sent, at + len(key))
                new = self.indexes.get(old, old)
                sent = sent[: at + len(key)] + wire.number(new) + sent[end:]
                at = sent.find(key, at + len(key))
        return sent

    def aside(self, request):
        """(error, body), on a connection of its own."""
        connection = Connection(self.address)
        with connection.socket:
            connection.send(request)
            return connection.receive()

    def tell_coordinates(self):
        """As the agents did beside the recording: those that a later answer has."""
        listing = RECORDINGS[72]
        recorded = (RPC / f"{listing}.s2c.bin").read_bytes()
        for found in re.finditer(re.escape(b"\x83" + wire.text("Coord")), recorded):
            fields = recorded[found.start() + 1 : decode(recorded, found.start())[1]]
            self.aside(wire.request(1, "Coordinate.Update", b"\x84" + wire.text("Datacenter") + wire.text("dc1") + fields))
        stage.until(lambda: len(self.aside(self.request(listing))[1]["Coordinates"]) == 2, "both coordinates are written")

    def play(self, name):
        number = name.split("-")[1]
        if number == "056":  # the first that sorts by them
            self.tell_coordinates()
        if number == "081":  # waits until 082 has changed what it asks for
            self.waiting = Connection(self.address)
            self.waiting.send(self.request(name))
            return
        self.connection.send(self.request(name))
        self.compare(name, self.connection.receive())
        if number == "082":
            self.compare(RECORDINGS[80], self.waiting.receive())

    def compare(self, name, got):
        recorded = (RPC / f"{name}.s2c.bin").read_bytes()
        header, end = decode(recorded)
        expected = header["Error"].decode(), decode(recorded, end)[0]
        if "configentry" in name:  # a raw string with more objects in it
            expected, got = (expected[0], objects(expected[1])), (got[0], objects(got[1]))
        before = len(self.differences)
        self.differ(f"{name} error", None, expected[0], got[0])
        self.differ(f"{name}", None, expected[1], got[1])
        print(f"{'different' if len(self.differences) > before else 'same':9} {name}")

    def differ(self, where, field, old, new):
        if field in ANY:
            if type(old) is not type(new):
                self.differences.append(f"{where}: {new!r}, recorded {old!r}")
            return
        if field in INDEXES and old and new:
            if self.indexes.setdefault(old, new) != new:
                self.differences.append(f"{where}: index {new}, where {old} has been {self.indexes[old]}")
            return
        if isinstance(old, dict) and isinstance(new, dict):
            if [*old] != [*new] and {*old} != {*new}:
                self.differences.append(f"{where}: fields {sorted({*old} ^ {*new})} on one side only")
            for key in {*old} & {*new}:
                self.differ(f"{where}.{key}", key, old[key], new[key])
        elif isinstance(old, list) and isinstance(new, list):
            if len(old) != len(new):
                self.differences.append(f"{where}: {len(new)} elements, recorded {len(old)}: {new!r}")
            if field in ("Sessions", "Queries"):  # by their ids, which are random
                place = [each["ID"] for each in new]
                old = sorted(old, key=lambda each: place.index(self.identifiers[each["ID"]]))
            for number, (a, b) in enumerate(zip(old, new)):
                self.differ(f"{where}[{number}]", None, a, b)
        elif isinstance(old, bytes) and isinstance(new, bytes) and IDENTIFIER.fullmatch(old) and IDENTIFIER.fullmatch(new):
            if self.identifiers.setdefault(old, new) != new:
                self.differences.append(f"{where}: id {new}, where {old} has been {self.identifiers[old]}")
        elif type(old) is not type(new) or self.here(old) != new:
            self.differences.append(f"{where}: {new!r}, recorded {old!r}")

    def here(self, value):
        """A value as it is here: the address of the server, an index or an id in a text."""
        if value == 8300:
            return self.address[1]
        if not isinstance(value, (bytes, str)):
            return value
        if isinstance(value, bytes):
            value = IDENTIFIER.sub(lambda found: self.identifiers.get(found[0], found[0]), value)
            value = re.sub(rb"(?<=current modify index )\d+", lambda found: b"%d" % self.indexes[int(found[0])], value)
        text, here = f"{SERVER}:8300", f"{self.address[0]}:{self.address[1]}"
        return value.replace(text.encode(), here.encode()) if isinstance(value, bytes) else value.replace(text, here)

    def ordered(self):
        pairs = sorted((old, new) for old, new in self.indexes.items() if old >= BEGUN)
        for (old, new), (later, after) in zip(pairs, pairs[1:]):
            if after <= new:
                self.differences.append(f"index {later} came after {old} and is {after}, which does not come after {new}")


def register(address, *requests):
    for request in requests:
        connection = Connection(address)
        connection.send(wire.request(1, "Catalog.Register", pack({"Datacenter": "dc1"} | request)))
        if error := connection.receive()[0]:
            raise SystemExit(error)


def member(name, id_, ip):
    """What was written before the recording: of a member of the gossip, and then by its own agent."""
    node = {"Node": name, "ID": id_, "Address": ip}
    check = {"Node": name, "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "passing", "Output": "Agent alive and reachable"}
    addresses = dict.fromkeys(("lan", "lan_ipv4", "wan", "wan_ipv4"), ip)
    return node | {"Check": check}, node | {"TaggedAddresses": addresses, "NodeMeta": {"consul-network-segment": ""}}


def node_of_the_agent(address):
    joined, synced = member("cli1", AGENT_ID, AGENT)
    register(address, joined | synced)


def node_of_the_server(address):
    joined, synced = member("srv1", SERVER_ID, SERVER)
    tags = {"raft_version": "3", "serf_protocol_current": "2", "serf_protocol_min": "1", "serf_protocol_max": "5", "version": "1.8.7", "non_voter": "false"}
    register(address, joined | {"Service": {"Service": "consul", "Port": address[1], "Meta": tags}}, synced)


def ours(directory, name="s1", ip=stage.IP, more=(), **catalog):
    """A server with a node of its own, as the gossip would have it, and with `more` plugins."""
    [port] = consul.free_ports(ip, 1)
    founder = {"node": name, "address": f"{ip}:{port}"}
    plugins = stage.Ours.plugins(founder, [founder], pathlib.Path(directory), **catalog) | dict(more)
    return Server(listeners=[{"name": "server", "address": founder["address"]}], plugins=plugins)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--reference", action="store_true", help="a real Consul server")
    arguments = parser.parse_args()
    with contextlib.ExitStack() as running:
        if arguments.reference:
            more = {"node_name": "srv1", "node_id": SERVER_ID, "connect": {"enabled": False}}
            server = running.enter_context(consul.Consul(ip=SERVER, binary=stage.binary(), more=more))
            api = stage.Api(None, (SERVER, server.http))
            stage.until(lambda: api.get("/v1/catalog/node/srv1").json["Node"]["TaggedAddresses"], "the server has registered itself")
            stage.until(lambda: api.get("/v1/operator/autopilot/health").status == 200, "autopilot knows its health")
        else:
            directory = running.enter_context(tempfile.TemporaryDirectory(prefix="sy-replay-"))
            lan, events = consul.free_ports(stage.IP, 2)
            gossip = Process([stage.SERFAD, "--serf-port", lan, "--events-port", events])
            running.callback(gossip.kill)
            gossip.wait_for_line("^ready$")
            server = running.enter_context(ours(directory, SERVER_ID, SERVER, serf_health="none", gossip_rpc_port=events))
            with contextlib.closing(Speaker(server.address)) as speaker:
                stage.until(speaker.is_led, "the leader has begun to lead")
            node_of_the_server(server.address)
        node_of_the_agent(server.address)
        replay = Replay(server.address)
        for name in RECORDINGS:
            replay.play(name)
        replay.ordered()
    print(*replay.differences, sep="\n")
    print(f"{len(RECORDINGS)} calls, {len(replay.differences)} differences")
    return 1 if replay.differences else 0


if __name__ == "__main__":
    sys.exit(main())
