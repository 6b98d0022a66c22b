#!/usr/bin/env python3
"""Dialogues over net/rpc that a real Consul 1.8.7 was asked in, held again with ours: the same answers, field by field.

    dialogues.py [--record] [NAME…]

A file of `dialogues/` asks; tests/vectors/consul-dialogues has what it asked and what was answered. --record asks a real
Consul anew. Indexes and ids are not masked: each recorded one must stand for one and the same new one, indexes in order.
"""

import argparse
import json
import pathlib
import runpy
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "dialogues"), str(HERE / "agent"), str(HERE)]

import stage  # first: it says where the others are
import consul
import rpc_replay
from speaker import Inside, Speaker, decode, objects, pack

VECTORS = HERE.parent / "vectors/consul-dialogues"
NAMES = sorted(file.stem for file in (HERE / "dialogues").glob("*.py") if file.stem != "speaker")


def first(data):
    """An object; several of them where a raw string has some in it and nothing else."""
    value, _ = decode(data)
    return value


def opened(method, value):
    """What is in a body that Go has marshalled by itself, and in the entries of it that are marshalled so again."""
    marshalled = method.startswith("ConfigEntry.") and isinstance(value, bytes)
    return Inside(map(unwrapped, objects(value))) if marshalled else value


def unwrapped(value):
    if isinstance(value, dict):
        return {key: unwrapped(item) for key, item in value.items()}
    if isinstance(value, list):
        return [unwrapped(item) for item in value]
    wrapped = isinstance(value, bytes) and value and (0x80 <= value[0] < 0x90 or value[0] == 0xDE)  # no text begins so
    return Inside(map(unwrapped, objects(value))) if wrapped else value


class Recorder:
    """Asks a real Consul and writes down what is said."""

    def __init__(self, name, server):
        self.speaker = Speaker(server.address, resends=True)
        self.lines = []
        runpy.run_path(str(HERE / f"dialogues/{name}.py"))["play"](self.call)
        VECTORS.mkdir(exist_ok=True)
        (VECTORS / f"{name}.txt").write_text("".join(self.lines))
        print(f"{name}: {len(self.lines)} calls")

    def call(self, method, body):
        sent = pack(body)
        error, answer = self.speaker.call(method, sent)
        answer = opened(method, answer)
        self.lines.append("\t".join((method, sent.hex(), json.dumps(error), pack(answer).hex())) + "\n")
        return answer


class Replay(rpc_replay.Replay):
    """Holds one dialogue with ours."""

    def __init__(self, name, address):
        super().__init__(address)
        self.speaker = Speaker(address, resends=True)  # it hangs up behind what it cannot decode
        stage.until(self.speaker.is_led, "the leader has begun to lead")
        lines = (VECTORS / f"{name}.txt").read_text().splitlines()
        for number, line in enumerate(lines, 1):
            method, sent, error, said = line.split("\t")
            body = opened(method, first(bytes.fromhex(sent)))
            got, answer = self.speaker.call(method, pack(self.translated(body)))
            where = f"{name}:{number} {method}"
            self.differ(f"{where} error", None, json.loads(error).encode(), got.encode())
            self.differ(where, None, opened(method, first(bytes.fromhex(said))), opened(method, answer))
        self.ordered()
        print(*self.differences, f"{name}: {len(lines)} calls, {len(self.differences)} differences", sep="\n")

    def translated(self, value, field=None):
        """What was sent, with the indexes and ids that are here."""
        if isinstance(value, dict):
            return {key: self.translated(item, key) for key, item in value.items()}
        if isinstance(value, list):
            return type(value)(self.translated(item) for item in value)
        if field in rpc_replay.INDEXES:
            return self.indexes.get(value, value)
        return self.identifiers.get(value, value) if isinstance(value, bytes) else value


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--record", action="store_true", help="ask a real Consul")
    parser.add_argument("--verbose", "-v", action="store_true")
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"of {' '.join(NAMES)}")
    arguments = parser.parse_args()
    different = 0
    for name in arguments.names or NAMES:
        if arguments.record:
            with consul.Consul(binary=stage.binary(), more={"connect": {"enabled": False}}) as server:
                api = stage.Api(None, (stage.IP, server.http))
                stage.until(lambda: api.get("/v1/catalog/node/s1").json["Node"]["TaggedAddresses"], "the server has registered itself")
                stage.until(lambda: api.get("/v1/operator/autopilot/health").status == 200, "autopilot knows its health")
                Recorder(name, server)
            continue
        with tempfile.TemporaryDirectory(prefix="sy-dialogue-") as scratch, rpc_replay.ours(scratch) as server:
            different += len(Replay(name, server.address).differences)
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
