"""`consul watch`: what it prints at once, and what its handler is told of a change."""

import json

from cases import Case
from stage import NODE


class Watch(Case):
    def once(self, *options):
        return json.loads(self.consul("watch", *options))

    def test_a_key_once(self):
        key = self.unique("watched")
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "1"), True)
        entry = self.once("-type=key", f"-key={key}")
        self.assertEqual(self.without(entry, "CreateIndex", "ModifyIndex"), {"Key": key, "Value": "MQ==", "Flags": 0, "LockIndex": 0, "Session": ""})

    def test_everything_once(self):
        self.assertIn("consul", self.once("-type=services"))
        self.assertIn(NODE, [node["Node"] for node in self.once("-type=nodes")])
        self.assertIn("serfHealth", [check["CheckID"] for check in self.once("-type=checks")])
        self.assertEqual([entry["Service"]["Service"] for entry in self.once("-type=service", "-service=consul")], ["consul"] * len(self.stage.servers.names))

    def handler(self, *options):
        watching = self.running("watch", *options, "cat")
        return watching

    def test_a_key_and_its_changes(self):
        key = self.unique("watched")
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "1"), True)
        watching = self.handler("-type=key", f"-key={key}")
        watching.wait_for_line('"Value":"MQ=="')
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "2"), True)
        watching.wait_for_line('"Value":"Mg=="')
        self.assert_done(self.agent.delete(f"/v1/kv/{key}"), True)
        watching.wait_for_line("^null$")

    def test_a_prefix_and_its_changes(self):
        root = self.unique("watched")
        self.assert_done(self.agent.put(f"/v1/kv/{root}/1", "1"), True)
        watching = self.handler("-type=keyprefix", f"-prefix={root}/")
        watching.wait_for_line(f'"Key":"{root}/1"')
        self.assert_done(self.agent.put(f"/v1/kv/{root}/2", "2"), True)
        watching.wait_for_line(f'"Key":"{root}/1".*"Key":"{root}/2"')

    def test_a_service_and_its_health(self):
        node, service = self.unique("n"), self.unique("web")
        check = {"Node": node, "CheckID": "c", "Name": "c", "Status": "passing", "ServiceID": "web1"}
        registration = {"Node": node, "Address": "127.0.0.9", "Service": {"ID": "web1", "Service": service}, "Check": check}
        watching = self.handler("-type=service", f"-service={service}")
        watching.wait_for_line(r"^\[\]$")
        self.assert_done(self.agent.put("/v1/catalog/register", registration), True)
        watching.wait_for_line('"Status":"passing"')
        self.assert_done(self.agent.put("/v1/catalog/register", {**registration, "Check": {**check, "Status": "critical"}}), True)
        watching.wait_for_line('"Status":"critical"')
        self.assert_done(self.agent.put("/v1/catalog/deregister", {"Node": node}), True)
