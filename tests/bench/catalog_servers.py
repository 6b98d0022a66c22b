"""One or three servers with a catalog on a disk, ours or Consul's, and what is measured of them."""

import concurrent.futures
import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
import time

import stage  # first: it says where the others are
from backups import ask
from process import Process
from server import Server
from speaker import Speaker, pack

KEYS = 1_000_000
QUERIES = 10_000


class Servers:
    """`kind` is stage.Ours or stage.Theirs. What is measured is the leader."""

    def __init__(self, kind, binary, count, directory):
        tempfile.tempdir = str(directory)  # where the servers put their data
        self.running = kind(binary, count)
        address = stage.until(self._leader, "somebody leads")
        self.leader = next(server for server in self.running.servers if server.address == address)
        self.address = address

    def _leader(self):
        """Where the leader is, once it takes writes."""
        error, body = Speaker(self.running.addresses[0]).call("Status.Leader", pack({}))
        host, port = body.decode().rsplit(":", 1)
        request = {"Datacenter": "dc1", "Op": "set", "DirEnt": {"Key": "ready", "Value": b""}}
        written, _ = Speaker((host, int(port))).call("KVS.Apply", pack(request))
        return None if error or written else (host, int(port))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.running.end()


@contextlib.contextmanager
def every_handler(directory):
    """A server of ours with all plugins that there are."""
    with tempfile.TemporaryDirectory(prefix="sy-idle-", dir=directory) as data:
        [port] = stage.free_ports(stage.IP, 1)
        founder = {"node": "s1", "address": f"{stage.IP}:{port}"}
        plugins = stage.Ours.plugins(founder, [founder], pathlib.Path(data)) | {
            "grpc": {"library": "grpc.so"},
            "peering": {"library": "peering.so", "config": {"addresses": [f"{stage.IP}:8502"], "tls": False}},
        }
        listeners = [
            {"name": "server", "address": founder["address"]},
            {"name": "grpc", "address": f"{stage.IP}:0", "protocol": "grpc.external"},
        ]
        with Server(listeners=listeners, plugins=plugins) as server:
            yield server


def idle(server):
    time.sleep(8)  # it has elected itself and written what a leader writes
    return {"resident, MiB": server.memory() / 1024, "of it anonymous, MiB": server.memory("Anonymous") / 1024}


def load(program, servers, *words):
    """What the load program says, and it fails with every wrong answer."""
    asked = [program, "--addr", "%s:%d" % servers.address, "--pid", servers.leader.pid, *words]
    done = subprocess.run(list(map(str, asked)), stdout=subprocess.PIPE, text=True, timeout=900)
    if done.returncode:
        sys.exit(f"bench: {' '.join(map(str, asked))}: exit code {done.returncode}\n{done.stdout}")
    return json.loads(done.stdout)


def calls(program, servers, method, in_flight, seconds, warm_up=1):
    said = load(program, servers, "--method", *method.split(), "--streams", in_flight, "--d", f"{seconds}s", "--warmup", f"{warm_up}s")
    return {
        "server CPU, µs a call": said["server_cpu_us_per_op"],
        "rate, calls/s": said["ops_per_s"],
        "p50, µs": said["p50_us"],
        "p99, µs": said["p99_us"],
    }


def memory_after_writes(program, servers, seconds):
    load(program, servers, "--method", "KVS.Apply", "--streams", 128, "--d", f"{seconds}s")
    return {"resident, MiB": servers.leader.memory() / 1024, "of it anonymous, MiB": servers.leader.memory("Anonymous") / 1024}


def million_keys(program, servers):
    """Times of what reads them all, and of a restart, and the memory after each."""
    figures = {"written, s": load(program, servers, "--fill", KEYS)["seconds"]}
    figures["resident after that, MiB"] = servers.leader.memory() / 1024
    for title, method in (("recurse, s", "KVS.List"), ("keys alone, s", "KVS.ListKeys")):
        seen = load(program, servers, "--method", method, "--no-seed", "--keys", KEYS, "--d", "6s", "--warmup", "0s")
        figures[title] = seen["p50_us"] / 1e6
    figures["resident then, MiB"] = servers.leader.memory() / 1024
    begin = time.monotonic()
    servers.leader.kill()
    Process.__init__(servers.leader, servers.leader.child.args)
    stage.until(lambda: answers(servers.address), "it answers again", limit=300)
    figures["kill -9 until the first answer, s"] = time.monotonic() - begin
    figures["resident after the restart, MiB"] = servers.leader.memory() / 1024
    return figures


def writers_beside_snapshots(program, servers, seconds):
    """16 writers of new keys to a state of a million: by themselves, then while one archive after the other is saved."""
    load(program, servers, "--fill", KEYS)

    def write(prefix):
        words = ("--method", "KVS.Apply", "--no-seed", "--prefix", prefix, "--keys", KEYS, "--streams", 16)
        return load(program, servers, *words, "--d", f"{seconds}s", "--warmup", "0s")

    alone, saves = write("alone/"), []
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        writers = beside.submit(write, "beside/")
        while not writers.done():
            begin = time.monotonic()
            answer, _ = ask("%s:%d" % servers.address)
            if answer["Error"]:
                sys.exit(f"bench: no archive: {answer['Error'].decode()}")
            saves.append(time.monotonic() - begin)
    return {
        "saved in, s": saves[0],
        "writers' p99 meanwhile, ms": writers.result()["p99_us"] / 1000,
        "their rate meanwhile, calls/s": writers.result()["ops_per_s"],
        "their p99 before, ms": alone["p99_us"] / 1000,
    }


def answers(address):
    with contextlib.suppress(OSError):
        error, body = Speaker(address).call("KVS.Get", pack({"Datacenter": "dc1", "Key": f"rpcbench/{KEYS - 1}"}))
        return not error and body["Entries"]
    return False


def blocked_queries(program, servers, seconds):
    said = load(program, servers, "--blocked", QUERIES, "--d", f"{seconds}s")
    return {
        "KiB a query": said["kib_per_query"],
        "median answered after, ms": said["median_ms"],
        "last answered after, ms": said["last_ms"],
        "server CPU of it, ms": said["cpu_ms"],
    }
