#!/usr/bin/env python3
"""What costs a client little and has once cost the server much: processor time, how long it lasted, how long a ping on the same loop waited
meanwhile, and the most memory that the server has had.

    SWITCHYARD_BINARY=… SWITCHYARD_PLUGINS=… /usr/bin/python3 costly.py [CASE…]
"""

import contextlib
import os
import pathlib
import re
import socket
import sys
import tempfile
import threading
import time

os.environ["SWITCHYARD_LOOPS"] = "1"
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("interop/dialogues", "interop")]

import rpc_replay  # first: it says where the others are
import grpc
import wire
from callers import Callers
from catalog_grpc import Events
from grpc_calls import tagged, text
from process import settles
from speaker import Inside, Speaker, pack

wire.LIMIT = 300
HERE = {"Datacenter": "dc1"}
WEB = HERE | {"ServiceName": "web"}
HERD = 500  # instances of web, and those who watch it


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


def add_to_web(speaker, number):
    check = {"CheckID": "answers", "Status": "passing", "ServiceID": "web"}
    speaker.ask("Catalog.Register", HERE | {"Node": f"n{number}", "Address": "10.0.0.1", "Service": {"Service": "web"}, "Check": check})


def index_of_a_large_web(speaker):
    for number in range(HERD):
        add_to_web(speaker, number)
    return speaker.ask("Health.ServiceNodes", WEB)["Index"]


def watched_service(server, speaker):
    """Nobody reads more than the first byte of an answer, so the server holds all that the kernel does not."""
    blocked = wire.request(1, "Health.ServiceNodes", pack(WEB | {"MinQueryIndex": index_of_a_large_web(speaker)}))
    watchers = [wire.dial(server.address, f"127.0.1.{1 + at % 250}") for at in range(HERD)]
    for each in watchers:
        wire.send(each, bytes([wire.RPC]) + blocked)
    until_idle(server)

    def act():
        add_to_web(speaker, HERD)
        for each in watchers:
            wire.read_exactly(each, 1)

    return act


def subscribed_service(server, speaker):
    index, opened = index_of_a_large_web(speaker), contextlib.ExitStack()
    channels = [opened.enter_context(grpc.insecure_channel(text(opened.enter_context(tagged(server.address, wire.GRPC))))) for _ in range(10)]
    subscribers = [Events(channels[at % 10], Key="web", Index=index) for at in range(HERD)]
    until_idle(server)

    def act():
        with opened:
            add_to_web(speaker, HERD)
            assert all(each.next().HasField("ServiceHealth") for each in subscribers)

    return act


def measure(case):
    with tempfile.TemporaryDirectory(prefix="sy-costly-") as scratch, rpc_replay.ours(scratch, more={"grpc": {"library": "grpc.so"}}) as server:
        with contextlib.closing(Speaker(server.address)) as speaker, contextlib.closing(Speaker(server.address)) as beside:
            assert settles(speaker.is_led)
            act, waits = case(server, speaker), [0]

            def ping():
                begin = time.monotonic()
                beside.ask("Status.Ping", {})
                waits.append(time.monotonic() - begin)

            pings, before, begin = Callers(ping, 1, 0.002), processor_time(server), time.monotonic()
            try:
                act()
            finally:
                taken, lasted, errors = processor_time(server) - before, time.monotonic() - begin, pings.end()
            peak = int(re.search(r"VmHWM:\s*(\d+)", server.proc("status"))[1]) >> 10
            print(f"{case.__name__:24}{taken:6.2f} s in {lasted:5.2f}, a ping waited {1000 * max(waits):5.0f} ms, {peak:4} MiB", *errors[:1], flush=True)
            del act  # with its connections


if __name__ == "__main__":
    for each in (low_stream_ids, empty_raft_requests, watched_tree, checks_of_a_wide_node, names_that_are_alike, watched_service, subscribed_service):
        if each.__name__ in sys.argv[1:] or not sys.argv[1:]:
            measure(each)
