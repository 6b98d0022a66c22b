#!/usr/bin/env python3
"""Seconds that the catalog takes for a node with many services and checks to come and to go: every server of a cluster stands still for as long.

    SWITCHYARD_BINARY=… SWITCHYARD_PLUGINS=… large_node.py [COUNT]
"""

import pathlib
import sys
import tempfile
import time

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("interop/dialogues", "interop")]

import rpc_replay  # first: it says where the others are
from speaker import Speaker, pack


def main(count=500):
    numbers = range(int(count))
    services = [{"Service": {"Verb": "set", "Node": "n", "Service": {"ID": f"s{at}", "Service": f"s{at}"}}} for at in numbers]
    steps = (
        ("the node", "Catalog.Register", {"Node": "n", "Address": "10.0.0.1"}),
        ("its services", "Txn.Apply", {"Ops": services}),
        ("a check of each", "Catalog.Register", {"Node": "n", "SkipNodeUpdate": True, "Checks": [{"Name": f"of-s{at}", "ServiceID": f"s{at}"} for at in numbers]}),
        ("as many of the node", "Catalog.Register", {"Node": "n", "SkipNodeUpdate": True, "Checks": [{"Name": f"c{at}"} for at in numbers]}),
        ("all of it goes", "Catalog.Deregister", {"Node": "n"}),
    )  # fmt: skip
    with tempfile.TemporaryDirectory(prefix="sy-large-node-") as scratch, rpc_replay.ours(scratch) as server:
        speaker = Speaker(server.address)
        for what, method, request in steps:
            begin = time.monotonic()
            error, _ = speaker.call(method, pack({"Datacenter": "dc1"} | request))
            print(f"{time.monotonic() - begin:7.3f} {what} {error}")
        speaker.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
