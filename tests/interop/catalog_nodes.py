"""Servers with a catalog, and a client in Go that checks every value that it reads."""

import json
import os
import subprocess
import tempfile
import unittest

from raft_nodes import address  # first: it says where the others are
from server import SOAK, Server

CLIENT = os.environ["INTEROP_CATALOG"]
LIMIT = 60
SECONDS = 20 if SOAK else 1


class Member:
    """One of ours, whose directories outlive it."""

    def __init__(self, directory, name, at, founders, tls=None, catalog=(), raft=()):
        self.name, self.at, self.tls = name, at, tls
        self.plugins = {
            "raft": {
                "library": "raft.so",
                "config": {
                    "node": name,
                    "address": at,
                    "data_dir": f"{directory}/raft-{name}",
                    "bootstrap": founders,
                    "heartbeat_timeout": "1s",  # a busy machine has to keep it
                    "election_timeout": "1s",
                    "lease_timeout": "1s",
                    **dict(raft),
                },
            },
            "catalog": {"library": "catalog.so", "config": {"data_dir": f"{directory}/catalog-{name}", **dict(catalog)}},
            "netrpc": {"library": "netrpc.so"},
        }
        self.start()

    def start(self, **swap):
        self.server = Server(tls=self.tls, listeners=[{"name": "server", "address": self.at}], plugins=self.plugins, swap={"pause": "10s", **swap})

    def kill(self):
        self.server.kill()
        self.server.scratch.cleanup()

    def client(self, method, *words, seconds=SECONDS):
        """What the client in Go has seen; it fails by itself when a value is not what it set."""
        asked = [CLIENT, "-addr", self.at, "-method", method, "-d", f"{seconds}s", "-warmup", "0s", *words]
        done = subprocess.run(asked, capture_output=True, text=True, timeout=LIMIT + seconds)
        if not done.stdout:  # it could not write the keys that it reads
            return {"errors": 1, "ops": 0, "why": done.stderr}
        return json.loads(done.stdout.splitlines()[-1])

    def serves(self, method="mix", *words):
        seen = self.client(method, *words, seconds=0.2)
        return seen["errors"] == 0 and seen["ops"] > 0


class Clustered(unittest.TestCase):
    def cluster(self, size, started=None, **settings):
        """Of `size` founders, of which `started` are there, or all."""
        scratch = tempfile.TemporaryDirectory(prefix="sy-catalog-")
        self.addCleanup(scratch.cleanup)
        names = [f"s{number}" for number in range(1, size + 1)]
        founders = [{"node": name, "address": address()} for name in names]
        members = []
        for founder in founders[:started]:
            member = Member(scratch.name, founder["node"], founder["address"], founders, **settings)
            self.addCleanup(lambda member=member: member.kill())
            members.append(member)
        return members
