#!/usr/bin/env python3
"""What costs a client little and has once cost the server much: processor time, and how long a ping on the same loop waited meanwhile.

    SWITCHYARD_BINARY=… SWITCHYARD_PLUGINS=… costly.py [CASE…]
"""

import contextlib
import os
import pathlib
import socket
import sys
import tempfile
import threading
import time

os.environ["SWITCHYARD_LOOPS"] = "1"
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("interop/dialogues", "interop")]

import rpc_replay  # first: it says where the others are
import wire
from callers import Callers
from process import settles
from speaker import Inside, Speaker, pack

wire.LIMIT = 300
HERE = {"Datacenter": "dc1"}


def flood(connection, data):
    """Sends all of it and its end, and drops the answers up to theirs."""
    reader = threading.Thread(target=lambda: all(iter(lambda: connection.recv(1 << 20), b"")))
    reader.start()
    connection.sendall(data)
    connection.shutdown(socket.SHUT_WR)
    reader.join()


def processor_time(server):
    return sum(map(int, server.proc("stat").split()[13:15])) / os.sysconf("SC_CLK_TCK")


def until_idle(server):
    before = None
    while before != (before := processor_time(server)):
        time.sleep(0.3)


# A case prepares, and returns what is measured.


def low_stream_ids(server, _):
    opened = b"".join(map(wire.opening, range(3, 7600, 2)))
    return lambda: flood(wire.dial(server.address), b"\x04" + opened + wire.frame(wire.WINDOW, wire.SYN | wire.RST, 1, 0) * 100_000)


def empty_raft_requests(server, _):
    return lambda: flood(wire.dial(server.address), b"\x01" + b"\x00\x80" * 500_000)


def watched_tree(server, speaker):
    for first in range(0, 50_000, 1000):
        speaker.ask("Txn.Apply", HERE | {"Ops": [{"KV": {"Verb": "set", "DirEnt": {"Key": f"a/b/{first + at}"}}} for at in range(1000)]})
    keys = HERE | {"Prefix": "a/", "Seperator": "/"}
    session = wire.Yamux(wire.dial(server.address))
    blocked = wire.request(1, "KVS.ListKeys", pack(keys | {"MinQueryIndex": speaker.ask("KVS.ListKeys", keys)["Index"]}))
    for _ in range(3000):
        session.send(wire.data(session.open(), blocked))
    until_idle(server)
    return lambda session=session: speaker.ask("KVS.Apply", HERE | {"Op": "delete-tree", "DirEnt": {"Key": "a/"}})


def checks_of_a_wide_node(_, speaker):
    node = {"Node": "n", "Address": "10.0.0.1", "NodeMeta": {f"k{at}": "" for at in range(5000)}}
    return lambda: speaker.ask("Catalog.Register", HERE | node | {"Checks": [{"CheckID": "a"}] * 2000})


def write_entry(speaker, kind, **entry):
    speaker.ask("ConfigEntry.Apply", Inside([kind, HERE | {"Op": "upsert", "Entry": {"Kind": kind} | entry}]))


def names_that_are_alike(_, speaker):
    write_entry(speaker, "service-resolver", Name="a" * 400_000)
    return lambda: write_entry(speaker, "service-defaults", Name="a" * 200_000 + "b")


def measure(case):
    with tempfile.TemporaryDirectory(prefix="sy-costly-") as scratch, rpc_replay.ours(scratch) as server:
        with contextlib.closing(Speaker(server.address)) as speaker, contextlib.closing(Speaker(server.address)) as beside:
            assert settles(speaker.is_led)
            act, waits = case(server, speaker), [0]

            def ping():
                begin = time.monotonic()
                beside.ask("Status.Ping", {})
                waits.append(time.monotonic() - begin)

            pings, before = Callers(ping, 1, 0.002), processor_time(server)
            try:
                act()
            finally:
                taken, errors = processor_time(server) - before, pings.end()
            print(f"{case.__name__:24}{taken:6.2f} s, a ping waited {1000 * max(waits):5.0f} ms", *errors[:1], flush=True)
            del act  # with its connections


if __name__ == "__main__":
    for each in (low_stream_ids, empty_raft_requests, watched_tree, checks_of_a_wide_node, names_that_are_alike):
        if each.__name__ in sys.argv[1:] or not sys.argv[1:]:
            measure(each)
