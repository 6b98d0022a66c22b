"""A real Consul as the server under test: it proves the tests, and is what the benchmarks compare with.

Its ports cannot be 0, so free ones are looked for. Time limits and TLS are set as ours are.
"""

import contextlib
import json
import os
import pathlib
import random
import socket
import subprocess
import tempfile

from process import Process, needs
from server import ROOT, SOAK

BINARY = os.environ.get("CONSUL_BINARY")

# Below those that the system gives away (ip_local_port_range): nobody gets one by chance before its server has bound it, or
# while that is down.
PORTS = range(10_000, 32_000)


def installed():
    """CONSUL_BINARY, or Debian's Consul 1.8.7, unpacked when it is not there yet. A soak fails without one; otherwise see `needs`."""
    if BINARY:
        return BINARY
    done = subprocess.run([ROOT / "packaging/consul/install"], capture_output=True, text=True, timeout=600)
    assert done.returncode == 0 or not SOAK, done.stderr
    needs(done.returncode == 0, done.stderr)
    return done.stdout.strip()


def free_ports(ip, count):
    ports = []
    for port in random.SystemRandom().sample(PORTS, 100 + count):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as claim:
            claim.bind(f"\0switchyard-test-port-{port}")
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with socket.socket(type=kind) as trial:
                    trial.bind((ip, port))
            claim.detach()  # keeps other tests from this port until the process ends
            ports.append(port)
        if len(ports) == count:
            return ports
    raise AssertionError(f"no {count} ports are free at {ip}")


class Consul(Process):
    """A single Consul 1.8.7 server, elected and answering, unless `more` settings say otherwise.

    `address` is its server port, `lan` the port of its gossip, `http` that of its API."""

    def __init__(self, *, ip="127.0.0.1", tls=None, limits=(), binary=None, descriptors=None, plugins=None, more=()):
        del plugins  # it is what it is
        self.scratch = tempfile.TemporaryDirectory(prefix="consul-")
        directory = pathlib.Path(self.scratch.name)
        limits = dict(limits)
        server, self.lan, wan, self.http = free_ports(ip, 4)
        settings = {
            "server": True, "bootstrap_expect": 1, "node_name": "s1", "datacenter": "dc1",
            "data_dir": str(directory / "data"), "bind_addr": ip, "client_addr": ip, "log_level": "warn",
            "disable_update_check": True,
            "ports": {"server": server, "serf_lan": self.lan, "serf_wan": wan, "http": self.http, "dns": -1, "grpc": -1, "https": -1},
            "limits": {
                "rpc_handshake_timeout": limits.get("handshake_timeout", "5s"),
                "rpc_max_conns_per_client": limits.get("connections_per_client", 100) or 1000000,
            },
        }  # fmt: skip
        if tls:
            settings |= {"ca_file": str(tls["ca"]), "cert_file": str(tls["certificate"]), "key_file": str(tls["key"])}
            settings |= {"verify_incoming": tls.get("verify_incoming", False), "verify_outgoing": True}
        settings |= dict(more)
        (directory / "consul.json").write_text(json.dumps(settings))
        self.address = (ip, server)
        super().__init__([binary or BINARY, "agent", "-config-file", directory / "consul.json"], descriptors)
        try:
            self.wait_for_line(r"Synced node info|cluster leadership acquired|New leader elected|Consul agent running")
        except BaseException:
            self.kill()
            raise

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        self.kill()
        self.scratch.cleanup()
