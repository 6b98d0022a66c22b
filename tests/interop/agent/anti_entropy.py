"""The agent and the catalog agree again, whatever was done behind the agent's back, and then leave each other alone.

The agent also compares unasked, at any moment: that something was done shows in an index, which stays when it has been undone.
"""

from cases import Case
from stage import NODE, until


class AntiEntropy(Case):
    def setUp(self):
        self.name = self.unique("ae")
        self.put("/v1/agent/service/register", {"Name": self.name, "Tags": ["t"], "Check": {"TTL": "600s", "Status": "passing"}})
        self.addCleanup(self.agent.put, f"/v1/agent/service/deregister/{self.name}")
        until(self.health, "it is in the catalog")

    def put(self, path, body):
        self.assert_done(self.agent.put(path, body))

    def health(self):
        return self.agent.get(f"/v1/health/service/{self.name}").json

    def service(self):
        return self.health()[0]["Service"]

    def test_what_agrees_is_not_written_again(self):
        """Every kind of empty and filled list and map must come back as it was sent."""
        self.put("/v1/agent/service/register", {"Name": f"{self.name}-bare"})
        self.addCleanup(self.agent.put, f"/v1/agent/service/deregister/{self.name}-bare")
        self.put("/v1/agent/service/register", {
            "Name": f"{self.name}-full", "Tags": [], "Meta": {"a": "b"}, "TaggedAddresses": {"wan": {"Address": "198.18.0.1", "Port": 1}},
            "Checks": [{"TTL": "600s"}, {"TTL": "600s", "CheckID": f"{self.name}-second"}],
        })  # fmt: skip
        self.addCleanup(self.agent.put, f"/v1/agent/service/deregister/{self.name}-full")
        until(lambda: len(self.agent.get(f"/v1/health/checks/{self.name}-full").json) == 2, "it is in the catalog")
        self.agent.full_sync()
        begin = len(self.agent.process.lines)
        self.agent.full_sync()
        again = [line for line in self.agent.process.lines[begin:] if line and "Synced" in line]
        self.assertEqual(again, [], "nothing differs, so nothing is registered")

    def test_what_was_deregistered_comes_back(self):
        created = self.service()["CreateIndex"]
        self.put("/v1/catalog/deregister", {"Node": NODE, "ServiceID": self.name})
        self.assertNotIn(created, [entry["Service"]["CreateIndex"] for entry in self.health()], "gone, or made anew already")
        self.agent.full_sync()
        self.assertEqual(until(self.health, "the agent registers it again")[0]["Service"]["Tags"], ["t"])
        until(lambda: f"service:{self.name}" in [check["CheckID"] for check in self.health()[0]["Checks"]], "and its check")

    def test_a_check_that_was_deregistered_comes_back(self):
        self.put("/v1/catalog/deregister", {"Node": NODE, "CheckID": f"service:{self.name}"})
        self.agent.full_sync()
        until(lambda: self.agent.get(f"/v1/health/checks/{self.name}").json, "the agent registers it again")

    def test_a_node_that_was_deregistered_comes_back(self):
        self.put("/v1/catalog/deregister", {"Node": NODE})
        self.agent.full_sync()
        until(self.health, "the agent registers all again")
        if not self.stage.reference:  # there a leader looks at its members once a minute
            self.agent.synced()
        else:
            check = {"Node": NODE, "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "passing", "Output": "Agent alive and reachable"}
            self.put("/v1/catalog/register", {"Node": NODE, "SkipNodeUpdate": True, "Check": check})

    def test_what_the_agent_does_not_know_goes(self):
        stranger = self.unique("stranger")
        self.put("/v1/catalog/register", {"Node": NODE, "SkipNodeUpdate": True, "Service": {"Service": stranger}})
        self.agent.full_sync()
        until(lambda: not self.agent.get(f"/v1/catalog/service/{stranger}").json, "the agent deregisters it")

    def test_what_was_changed_is_put_right(self):
        modified = self.service()["ModifyIndex"]
        self.put("/v1/catalog/register", {"Node": NODE, "SkipNodeUpdate": True, "Service": {"Service": self.name, "Tags": ["other"], "Port": 9}})
        self.assertGreater(self.service()["ModifyIndex"], modified, "changed, or put right already")
        self.agent.full_sync()
        until(lambda: (self.service()["Port"], self.service()["Tags"]) == (0, ["t"]), "the agent writes its own")

    def test_a_restart_of_the_agent(self):
        self.agent.restart()
        self.agent.synced()
        begin = len(self.agent.process.lines)
        self.agent.full_sync()
        self.assertEqual(self.service()["Tags"], ["t"])
        self.assertFalse([line for line in self.agent.process.lines[begin:] if line and "Synced service" in line], "it was there already")
        self.put("/v1/catalog/deregister", {"Node": NODE, "ServiceID": self.name})
        self.agent.full_sync()
        until(self.health, "the agent that was started again registers it again")
