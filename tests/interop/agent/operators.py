"""`consul operator`: the members of Raft and autopilot."""

from cases import Case
from stage import until


class Operators(Case):
    NEEDS_SYNC = False

    def test_list_peers(self):
        lines = [line.split() for line in self.consul("operator", "raft", "list-peers").splitlines()]
        self.assertEqual(lines[0], "Node ID Address State Voter RaftProtocol".split())
        names = {words[0]: words[2:] for words in lines[1:]}
        leader = self.agent.get("/v1/status/leader").json
        expected = {}
        for name, (ip, port) in zip(self.stage.servers.names, self.stage.servers.addresses):
            address = f"{ip}:{port}"
            expected[name] = [address, "leader" if address == leader else "follower", "true", "3"]
        self.assertEqual(names, expected)

    def test_raft_configuration(self):
        found = self.assert_done(self.agent.get("/v1/operator/raft/configuration")).json
        self.assertEqual(sorted(found), ["Index", "Servers"])
        self.assertEqual([sum(server[what] for server in found["Servers"]) for what in ("Leader", "Voter")], [1, len(self.stage.servers.names)])

    def test_remove_of_a_peer_that_nobody_knows(self):
        answer = self.agent.delete("/v1/operator/raft/peer", address="127.0.0.1:1")
        self.assert_refused(answer, 500, 'address "127.0.0.1:1" was not found in the Raft configuration')

    def test_autopilot(self):
        until(lambda: self.agent.get("/v1/operator/autopilot/configuration").status == 200, "autopilot is configured")
        before = self.assert_done(self.agent.get("/v1/operator/autopilot/configuration")).json
        self.assertEqual(self.without(before, "CreateIndex", "ModifyIndex"), {
            "CleanupDeadServers": True, "LastContactThreshold": "200ms", "MaxTrailingLogs": 250, "MinQuorum": 0, "ServerStabilizationTime": "10s",
            "RedundancyZoneTag": "", "DisableUpgradeMigration": False, "UpgradeVersionTag": "",
        })  # fmt: skip
        self.assertEqual(self.consul("operator", "autopilot", "set-config", "-max-trailing-logs=300", "-last-contact-threshold=1s"), "Configuration updated!\n")
        self.assertIn("MaxTrailingLogs = 300\n", self.consul("operator", "autopilot", "get-config"))
        stale = {**self.without(before, "CreateIndex", "ModifyIndex")}
        self.assert_done(self.agent.put("/v1/operator/autopilot/configuration", stale, cas=1), False)
        self.assert_done(self.agent.put("/v1/operator/autopilot/configuration", stale), True)

    def test_autopilot_health(self):
        health = until(lambda: (answer := self.agent.get("/v1/operator/autopilot/health")).status == 200 and answer.json, "all are well")
        self.assertEqual((health["Healthy"], health["FailureTolerance"]), (True, len(self.stage.servers.names) // 2))
        self.assertEqual(sorted(server["Name"] for server in health["Servers"]), self.stage.servers.names)
        for server in health["Servers"]:
            self.assertEqual((server["Healthy"], server["Voter"], server["SerfStatus"], server["Version"].partition("+")[0]), (True, True, "alive", "1.8.7"))

    def test_acl_is_off(self):
        answer = self.agent.get("/v1/acl/tokens")
        self.assertEqual((answer.status, answer.text), (401, "ACL support disabled"))
