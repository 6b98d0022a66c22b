#!/usr/bin/env python3
"""10 000 instances of a service are shared, in a soak; 300 otherwise. Prints how long it took, what passed between the clusters, and memory."""

import base64
import concurrent.futures
import contextlib
import json
import time
import unittest
import uuid

from peering_clusters import CHANGE, STEP, Cluster, Peered, place, until  # first: it says where the others are
from peering_strangers import SERVICES, Stranger, install_packages
from server import SOAK
from speaker import Speaker, pack

INSTANCES = 10_000 if SOAK else 300
CALLERS = 8
MIB = 1 << 20


class Load(Peered):
    def fill(self, cluster, **more):
        """Registers all instances, each on a node of its own."""
        def register(first):
            with contextlib.closing(Speaker(place(cluster.members[0].at))) as speaker:
                for number in range(first, INSTANCES, CALLERS):
                    check = {"Node": f"n{number}", "CheckID": "c", "Name": "answers", "Status": "passing", "ServiceID": f"web{number}"}
                    service = {"ID": f"web{number}", "Service": "web", "Port": 80, **more}
                    body = CHANGE | {"Node": f"n{number}", "Address": "10.0.0.1", "Service": service, "Check": check}
                    error, _ = speaker.call("Catalog.Register", pack(body))
                    self.assertEqual(error, "")

        with concurrent.futures.ThreadPoolExecutor(CALLERS) as pool:
            for done in [pool.submit(register, first) for first in range(CALLERS)]:
                done.result()

    @staticmethod
    def status(there, number):
        """Of an instance that came; its node is asked about, for to look through all of them takes as long as a sync."""
        _, answer = there.call("Health.NodeChecks", {"Datacenter": "dc1", "Node": f"n{number}", "PeerName": "here", "AllowStale": False})
        return [check["Status"].decode() for check in answer["HealthChecks"] or []]

    def all_there(self, there):
        return all(self.status(there, number) for number in range(0, INSTANCES, INSTANCES // 50))

    @staticmethod
    def count(there):
        return sum(len(there.imported("here", only=f'Node.Node matches "{digit}$"')) for digit in range(10))

    def passed(self, title, road, reached):
        """Prints the seconds until then and the bytes that went by."""
        before, begin = road.bytes, time.monotonic()
        until(reached, title, 5 * STEP)
        print(f"{title}: {time.monotonic() - begin:.2f} s, {(road.bytes - before) / MIB:.2f} MiB on the wire", flush=True)

    def test_many_instances(self):
        here, there = self.clusters(roads=True)
        (road,) = here.roads
        self.establish(here, there)
        self.fill(here)
        servers = [cluster.members[0].server for cluster in (here, there)]
        before = [server.memory("Anonymous") for server in servers]
        here.export("there", "web")
        self.passed(f"first sync of {INSTANCES} instances", road, lambda: self.all_there(there))
        until(lambda: self.count(there) == INSTANCES, "the last of them", STEP)
        here.register(instance="web7", node="n7", status="critical")
        self.passed("one of them changes", road, lambda: self.status(there, 7) == ["critical"])
        grown = [(server.memory("Anonymous") - kib) / 1024 for server, kib in zip(servers, before)]
        print("anonymous memory grew by {:.1f} MiB where they are, by {:.1f} MiB where they came".format(*grown), flush=True)

    def test_many_services_of_one_node(self):
        here, there = self.clusters(roads=True)
        self.establish(here, there)
        count = INSTANCES // 5
        with contextlib.closing(Speaker(place(here.members[0].at))) as speaker:
            for number in range(count):
                speaker.ask("Catalog.Register", CHANGE | {"Node": "n", "Address": "10.0.0.1", "Service": {"Service": f"s{number}"}})

        def services():
            node = there.call("Catalog.NodeServices", {"Datacenter": "dc1", "Node": "n", "PeerName": "here"})[1]["NodeServices"]
            return node and list(node["Services"])

        here.export("there", "*")
        self.passed(f"{count} services come", *here.roads, lambda: len(services() or ()) == count)
        here.export("there", "s7")
        self.passed("all but one go", *here.roads, lambda: services() == ["s7"])
        here.export("there", "none")
        until(lambda: services() is None, "the node goes with the last", STEP)

    def test_a_slow_reader_is_in_nobodys_way(self):
        install_packages()
        here, there = Cluster(self, 1), Cluster(self, 1)
        self.establish(here, there)
        self.fill(here, **({} if SOAK else {"Tags": ["t" * 6000]}))
        slow = Stranger(self, "accept")
        told = {"ServerAddresses": [slow.hears("address")], "PeerID": str(uuid.uuid4()), "EstablishmentSecret": "s", "Remote": {"Datacenter": "dc9"}}
        here.ask("Establish", PeerName="slow", PeeringToken=base64.b64encode(json.dumps(told).encode()).decode())
        slow.hears("open")
        slow.say(pause=True).say(request={"ResourceURL": SERVICES})
        here.export("there", "web", also=["slow"])
        until(lambda: self.all_there(there), "the first sync", 5 * STEP)
        memory = []
        for number in range(40):
            status = ("critical", "passing")[number % 2]
            here.register(instance="web7", node="n7", status=status)
            until(lambda status=status: self.status(there, 7) == [status], "the change is there", STEP)
            memory.append(here.members[0].server.memory("Anonymous") / 1024)
        print(f"anonymous memory beside a reader that stands still: {memory[0]:.1f} MiB after a change, {memory[-1]:.1f} after 40", flush=True)
        self.assertLess(memory[-1] - memory[0], 48)  # 40 times the service are 70 MiB, in a soak 52


if __name__ == "__main__":
    unittest.main()
