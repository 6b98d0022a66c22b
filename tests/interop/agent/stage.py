"""What the cases are played on: servers, and a Consul 1.8.7 client agent with nothing else behind it.

The servers are ours, their gossip played by `serfad/`, or real Consul ones. Everything is on 127.0.0.1.
"""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse
import uuid

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/system"))

import consul
from consul import free_ports
from process import Process
from server import SOAK, Server, command

IP = "127.0.0.1"
SKIPPED = 77  # the exit code by which ctest is told so (CMakeLists.txt)
LIMIT = 60.0  # seconds until what is waited for is the case
SERFAD = os.environ.get("INTEROP_SERFAD", str(ROOT / "build/release/bin/interop_serfad"))
NODE = "a1"  # of the client agent
NODE_ID = "aaaaaaaa-1111-4111-8111-111111111111"
PROMPTER = "prompter"  # a member of the gossip that makes the agent compare what it has with the catalog

Answer = collections.namedtuple("Answer", "status headers body")
Answer.text = property(lambda self: self.body.decode())
Answer.json = property(lambda self: json.loads(self.body))
Answer.index = property(lambda self: int(self.headers["X-Consul-Index"]))
Ran = collections.namedtuple("Ran", "code out error")


def binary():
    """As consul.installed(), for a file of tests none of which runs without it: that is skipped as a whole."""
    try:
        return consul.installed()
    except unittest.SkipTest as why:
        print(why, end="", flush=True)
        raise SystemExit(SKIPPED) from None


def until(reached, what, limit=LIMIT):
    """The first true value of `reached()`; that there is nothing yet to look into counts as not yet."""
    deadline = time.monotonic() + limit
    pause = threading.Event()
    while True:
        try:
            value, why = reached(), None
            if value:
                return value
        except (AssertionError, AttributeError, KeyError, IndexError, TypeError, ValueError, OSError) as error:
            why = error
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {limit} s: {what() if callable(what) else what}" + (f": {why}" if why else ""))
        pause.wait(0.02)


class Api:
    """The HTTP API of one agent, and its command line."""

    def __init__(self, binary, address):
        self.binary, self.address = binary, address

    def call(self, method, path, body=None, limit=LIMIT, **query):
        """`query`: parameters; True is one without a value, a list one that comes more than once."""
        words = []
        for key, value in query.items():
            for item in value if isinstance(value, list) else [value]:
                words.append(urllib.parse.quote(key) + ("" if item is True else "=" + urllib.parse.quote(str(item))))
        target = path + ("?" + "&".join(words) if words else "")
        if body is not None and not isinstance(body, bytes):
            body = body.encode() if isinstance(body, str) else json.dumps(body).encode()
        connection = http.client.HTTPConnection(*self.address, timeout=limit)
        with contextlib.closing(connection):
            connection.request(method, target, body)
            answered = connection.getresponse()
            return Answer(answered.status, answered.headers, answered.read())

    def get(self, path, **query):
        return self.call("GET", path, **query)

    def put(self, path, body=b"", **query):
        return self.call("PUT", path, body, **query)

    def delete(self, path, **query):
        return self.call("DELETE", path, **query)

    @property
    def environment(self):
        return {**os.environ, "CONSUL_HTTP_ADDR": f"{self.address[0]}:{self.address[1]}"}

    def run(self, *words, given=None, limit=LIMIT):
        """`consul WORDS`, with `given` on its standard input."""
        done = subprocess.run(
            [self.binary, *map(str, words)], input=given, capture_output=True, text=True, timeout=limit, env=self.environment
        )  # fmt: skip
        return Ran(done.returncode, done.stdout, done.stderr)

    def start(self, *words):
        """The same, running: a Process."""
        return Process([self.binary, *words], env=self.environment)

    def meanwhile(self, path, **query):
        """A GET that is expected to wait: begins it, and gives what waits for its answer."""
        return Waiting(lambda: self.get(path, **query))


class Waiting:
    """A call in a thread of its own. `answer()` waits for it, `seconds` is how long it took."""

    def __init__(self, call):
        self.got = self.error = self.seconds = self.ended = None
        self.thread = threading.Thread(target=self._run, args=(call,), daemon=True)
        self.thread.start()

    def _run(self, call):
        begin = time.monotonic()
        try:
            self.got = call()
        except BaseException as error:
            self.error = error
        self.ended = time.monotonic()
        self.seconds = self.ended - begin

    def waits(self, seconds=0.5):
        """True if it is still not answered after so many seconds."""
        self.thread.join(seconds)
        return self.thread.is_alive()

    def answer(self, limit=LIMIT):
        self.thread.join(limit)
        if self.thread.is_alive():
            raise AssertionError(f"no answer in {limit} s")
        if self.error:
            raise self.error
        return self.got


class Agent(Api):
    """The client agent, and its process; its data survives `restart`."""

    def __init__(self, binary, join):
        self.scratch = tempfile.TemporaryDirectory(prefix="agent-")
        directory = pathlib.Path(self.scratch.name)
        lan, http_port, dns = free_ports(IP, 3)
        super().__init__(binary, (IP, http_port))
        self.dns, self.name = (IP, dns), NODE
        self.file = directory / "agent.json"
        settings = {
            "server": False, "node_name": NODE, "node_id": NODE_ID, "node_meta": {"rack": "r1"}, "datacenter": "dc1",
            "data_dir": str(directory / "data"), "bind_addr": IP, "client_addr": IP, "log_level": "debug",
            "disable_update_check": True, "leave_on_terminate": False, "retry_join": join, "retry_interval": "1s",
            "ports": {"serf_lan": lan, "serf_wan": -1, "http": http_port, "dns": dns, "grpc": -1, "https": -1},
            "check_update_interval": "0s",
        }  # fmt: skip
        self.file.write_text(json.dumps(settings))
        self.prompter = Process([
            SERFAD, "--client", "--bind", IP, "--serf-port", free_ports(IP, 1)[0], "--name", PROMPTER, "--id", uuid.uuid4(), "--join", join[0],
        ])  # fmt: skip
        self.begin()

    def begin(self):
        self.process = Process([self.binary, "agent", "-config-file", self.file])
        try:
            self.process.wait_for_line(r"agent: started state syncer|Consul agent running")
            until(lambda: self.get("/v1/agent/self").status == 200, "the agent answers")
            until(lambda: self.get("/v1/status/leader").json, "the agent finds a leader")
        except BaseException:
            print(f"--- log of the agent\n{self.process.log}")
            self.end()
            raise

    def synced(self):
        """Waits until the node of the agent is in the catalog as it is, and can have sessions."""
        until(lambda: self.get(f"/v1/catalog/node/{NODE}").json["Node"]["Meta"].get("rack") == "r1", "the node is registered")
        until(
            lambda: [c["Status"] for c in self.get(f"/v1/health/node/{NODE}").json if c["CheckID"] == "serfHealth"] == ["passing"],
            "its serfHealth passes",
        )  # fmt: skip

    def full_sync(self):
        """Has the agent compare all that it has with the catalog, and waits until it has.

        It does that once a minute or two, and soon after it hears of a new leader."""
        begin = len(self.process.lines)
        self.prompter.signal(signal.SIGUSR1)
        self.process.wait_for_line("New leader elected", since=begin)
        begin = next(n for n, line in enumerate(self.process.lines) if n >= begin and "New leader elected" in line)
        self.process.wait_for_line("Node info in sync|Synced node info", since=begin)
        # That line is its first. Who asks for its services waits for the lock that it holds until the last.
        begin = len(self.process.lines)
        self.get("/v1/agent/services")
        self.process.wait_for_line("Request finished: method=GET url=/v1/agent/services", since=begin)

    def restart(self):
        """kill -9, and the same again."""
        self.process.kill()
        self.begin()

    def end(self):
        self.process.kill()
        self.prompter.kill()
        self.scratch.cleanup()


class Servers:
    """`parts` has the processes of each: the server, and what plays its gossip."""

    def signal(self, which, number):
        for part in self.parts[which]:
            part.signal(number)

    def kill(self, which):
        for part in self.parts[which]:
            part.kill()

    def launch(self, which):
        """Again, after a kill; does not wait until it serves."""
        for part in self.parts[which]:
            part.launch()

    def end(self):
        self.running.close()


class Theirs(Servers):
    """Real Consul servers."""

    def __init__(self, binary, count):
        with contextlib.ExitStack() as starting:
            self.servers = []
            for number in range(1, count + 1):
                more = {
                    "node_name": f"s{number}", "bootstrap_expect": count, "performance": {"raft_multiplier": 1},
                    "retry_join": [f"{IP}:{server.lan}" for server in self.servers], "retry_interval": "1s",
                }  # fmt: skip
                self.servers.append(starting.enter_context(consul.Consul(binary=binary, more=more)))
            self.join = [f"{IP}:{server.lan}" for server in self.servers]
            self.names = [f"s{number}" for number in range(1, count + 1)]
            self.addresses = [server.address for server in self.servers]
            self.parts = [[server] for server in self.servers]
            self.running = starting.pop_all()


class Ours(Servers):
    """switchyard with netrpc, raft and catalog, and a serfad for each."""

    def __init__(self, binary, count):
        del binary
        self.names = [f"s{number}" for number in range(1, count + 1)]
        ports = free_ports(IP, 3 * count)
        founders = [{"node": name, "address": f"{IP}:{port}"} for name, port in zip(self.names, ports[::3])]
        with contextlib.ExitStack() as starting:
            self.servers, self.join, self.parts = [], [], []
            for founder, events in zip(founders, ports[1::3]):
                directory = pathlib.Path(starting.enter_context(tempfile.TemporaryDirectory(prefix="sy-raft-")))
                self.servers.append(starting.enter_context(Server(
                    listeners=[{"name": "server", "address": founder["address"]}], swap={"window": "0s"},
                    plugins=self.plugins(founder, founders, directory, gossip_rpc_port=events),
                )))  # fmt: skip
            for server, founder, events, lan in zip(self.servers, founders, ports[1::3], ports[2::3]):
                command = [
                    SERFAD, "--bind", IP, "--serf-port", lan, "--name", founder["node"], "--id", uuid.uuid4(),
                    "--snapshot", pathlib.Path(server.scratch.name) / "members", "--events-port", events,
                    "--rpc-port", founder["address"].rpartition(":")[2], *(["--join", self.join[0]] if self.join else []),
                    *(["--expect", count] if count > 1 else []),
                ]  # fmt: skip
                serfad = Process(command)
                starting.callback(serfad.kill)
                serfad.wait_for_line("^ready$")
                self.join.append(f"{IP}:{lan}")
                self.parts.append([server, serfad])
            self.addresses = [server.address for server in self.servers]
            self.running = starting.pop_all()

    @staticmethod
    def plugins(founder, founders, directory, **catalog):
        raft = {"node": founder["node"], "address": founder["address"], "data_dir": directory / "raft", "bootstrap": founders}
        raft["lease_timeout"] = "1s"  # a busy machine has to keep it; the other time-outs are Consul's
        return {
            "netrpc": {"library": "netrpc.so"},
            "raft": {"library": "raft.so", "config": raft},
            "catalog": {"library": "catalog.so", "config": {"data_dir": directory / "catalog", "serf_health": "assumed", **catalog}},
        }


class Stage:
    def __init__(self, reference=False, servers=1):
        self.reference = reference
        program = binary()
        self.servers = (Theirs if reference else Ours)(program, servers)
        try:
            self.agent = Agent(program, self.servers.join)
        except BaseException:
            self.servers.end()
            raise

    def end(self):
        self.agent.end()
        self.servers.end()
