"""Health, and what the page of Consul asks for."""

from cases import Case
from stage import NODE


class Health(Case):
    def setUp(self):
        self.node, self.service = self.unique("n"), self.unique("web")
        self.addCleanup(self.agent.put, "/v1/catalog/deregister", {"Node": self.node})
        self.state("passing")

    def state(self, status):
        checks = [
            {"Node": self.node, "CheckID": "of-service", "Name": "s", "Status": status, "ServiceID": "web1"},
            {"Node": self.node, "CheckID": "of-node", "Name": "n", "Status": "passing", "Notes": "note", "Output": "output"},
        ]  # fmt: skip
        service = {"ID": "web1", "Service": self.service, "Tags": ["t"], "Port": 80}
        registration = {"Node": self.node, "Address": "127.0.0.8", "Service": service, "Checks": checks}
        self.assert_done(self.agent.put("/v1/catalog/register", registration), True)

    def test_check(self):
        [check] = self.get(f"/v1/health/checks/{self.service}")
        self.assertEqual(self.without(check, "CreateIndex", "ModifyIndex"), {
            "Node": self.node, "CheckID": "of-service", "Name": "s", "Status": "passing", "Notes": "", "Output": "", "ServiceID": "web1",
            "ServiceName": self.service, "ServiceTags": ["t"], "Type": "", "Definition": {},
        })  # fmt: skip

    def test_checks_of_a_node(self):
        self.assertEqual([check["CheckID"] for check in self.get(f"/v1/health/node/{self.node}")], ["of-node", "of-service"])
        [serf] = [check for check in self.get(f"/v1/health/node/{NODE}") if check["CheckID"] == "serfHealth"]
        self.assertEqual((serf["Name"], serf["Status"], serf["Output"]), ("Serf Health Status", "passing", "Agent alive and reachable"))

    def test_service_with_all_that_concerns_it(self):
        [entry] = self.get(f"/v1/health/service/{self.service}")
        self.assertEqual((entry["Node"]["Node"], entry["Service"]["Port"]), (self.node, 80))
        self.assertEqual(sorted(check["CheckID"] for check in entry["Checks"]), ["of-node", "of-service"])

    def test_passing_leaves_out_what_is_not(self):
        self.assertEqual(len(self.get(f"/v1/health/service/{self.service}", passing=True)), 1)
        self.state("warning")
        self.assertEqual(self.get(f"/v1/health/service/{self.service}", passing=True), [])
        self.assertEqual(len(self.get(f"/v1/health/service/{self.service}")), 1)

    def test_states(self):
        def found(state):
            return [check["CheckID"] for check in self.get(f"/v1/health/state/{state}") if check["Node"] == self.node]

        self.state("critical")
        self.assertEqual([found(state) for state in ("any", "passing", "warning", "critical")], [["of-node", "of-service"], ["of-node"], [], ["of-service"]])

    def test_filters(self):
        for expression, found in ((f'Node.Node == "{self.node}"', 1), ('Checks.Status == "critical"', 0), ('"t" in Service.Tags', 1)):
            self.assertEqual(len(self.get(f"/v1/health/service/{self.service}", filter=expression)), found, expression)
        self.assertEqual([c["CheckID"] for c in self.get(f"/v1/health/node/{self.node}", filter='ServiceID == ""')], ["of-node"])

    def test_a_check_wakes_who_waits_for_it(self):
        for path in (f"/v1/health/checks/{self.service}", f"/v1/health/service/{self.service}", f"/v1/health/node/{self.node}"):
            self.state("passing")
            index = self.agent.get(path).index
            waiting = self.agent.meanwhile(path, index=index, wait="10s")
            self.assertTrue(waiting.waits())
            self.state("critical")
            self.assertGreater(waiting.answer(limit=8).index, index)

    def test_checks_written_again_wake_only_who_reads_them_by_themselves(self):
        """Then the index of all checks moves, though that of none of them does; that of the service stays."""
        checks, service = f"/v1/health/checks/{self.service}", f"/v1/health/service/{self.service}"
        before = {path: self.agent.get(path) for path in (checks, service)}
        self.state("passing")
        after = {path: self.agent.get(path) for path in (checks, service)}
        self.assertEqual([after[path].json for path in after], [before[path].json for path in before])
        self.assertGreater(after[checks].index, before[checks].index)
        self.assertEqual(after[service].index, before[service].index)

    def test_what_the_page_asks_for(self):
        [node] = [node for node in self.get("/v1/internal/ui/nodes") if node["Node"] == self.node]
        self.assertEqual(([s["ID"] for s in node["Services"]], sorted(c["CheckID"] for c in node["Checks"])), (["web1"], ["of-node", "of-service"]))
        self.assertEqual(self.get(f"/v1/internal/ui/node/{self.node}")["Address"], "127.0.0.8")
        [summary] = [service for service in self.get("/v1/internal/ui/services") if service["Name"] == self.service]
        self.assertEqual((summary["Nodes"], summary["ChecksPassing"], summary["Tags"]), ([self.node], 2, ["t"]))

    def test_a_cached_query(self):
        self.seen_by_all(self.service, "passing")
        self.assertEqual(len(self.get(f"/v1/health/service/{self.service}", cached=True)), 1)
        hit = self.agent.get(f"/v1/health/service/{self.service}", cached=True)
        self.assertEqual(hit.headers["X-Cache"], "HIT")
