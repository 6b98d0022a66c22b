"""The catalog, as nodes outside of every agent are written into it."""

from cases import Case
from stage import NODE


class Catalog(Case):
    def setUp(self):
        self.node, self.service = self.unique("n"), self.unique("web")
        self.registration = {
            "Node": self.node, "Address": "127.0.0.8", "NodeMeta": {"k": self.node},
            "Service": {"ID": "web1", "Service": self.service, "Tags": ["a", "B"], "Port": 80, "Meta": {"m": "1"}},
            "Check": {"Node": self.node, "CheckID": "c", "Name": "n", "Status": "passing", "ServiceID": "web1"},
        }  # fmt: skip
        self.register(**self.registration)
        self.addCleanup(self.agent.put, "/v1/catalog/deregister", {"Node": self.node})

    def register(self, **fields):
        self.assert_done(self.agent.put("/v1/catalog/register", fields), True)

    def test_node(self):
        [node] = self.get("/v1/catalog/nodes", **{"node-meta": f"k:{self.node}"})
        self.assertEqual(self.without(node, "CreateIndex", "ModifyIndex"), {
            "ID": "", "Node": self.node, "Address": "127.0.0.8", "Datacenter": "dc1", "TaggedAddresses": None, "Meta": {"k": self.node},
        })  # fmt: skip
        names = [node["Node"] for node in self.get("/v1/catalog/nodes")]
        self.assertEqual(names, sorted(names))
        self.assertLessEqual({NODE, self.node, *self.stage.servers.names}, {*names})
        self.assertIn(self.node, self.consul("catalog", "nodes", f"-node-meta=k={self.node}"))

    def test_services(self):
        services = self.get("/v1/catalog/services")
        self.assertEqual((sorted(services[self.service]), services["consul"]), (["B", "a"], []))
        self.assertEqual([*self.get("/v1/catalog/services", **{"node-meta": f"k:{self.node}"})], [self.service])
        self.assertIn(self.service, self.consul("catalog", "services").split())
        self.assertEqual(self.consul("catalog", "services", f"-node={self.node}"), f"{self.service}\n")

    def test_datacenters(self):
        self.assertEqual(self.get("/v1/catalog/datacenters"), ["dc1"])
        self.assertEqual(self.consul("catalog", "datacenters"), "dc1\n")

    def test_service(self):
        [entry] = self.get(f"/v1/catalog/service/{self.service}")
        self.assertEqual(self.without(entry, "CreateIndex", "ModifyIndex"), {
            "ID": "", "Node": self.node, "Address": "127.0.0.8", "Datacenter": "dc1", "TaggedAddresses": None, "NodeMeta": {"k": self.node},
            "ServiceKind": "", "ServiceID": "web1", "ServiceName": self.service, "ServiceTags": ["a", "B"], "ServiceAddress": "",
            "ServiceWeights": {"Passing": 1, "Warning": 1}, "ServiceMeta": {"m": "1"}, "ServicePort": 80,
            "ServiceEnableTagOverride": False, "ServiceProxy": {"MeshGateway": {}, "Expose": {}}, "ServiceConnect": {},
        })  # fmt: skip
        self.assertEqual(self.get(f"/v1/catalog/service/{self.unique('none')}"), [])

    def test_tags_are_all_needed_in_any_case(self):
        for tags, found in ((["A"], 1), (["a", "b"], 1), (["a", "c"], 0), (["c"], 0)):
            self.assertEqual(len(self.get(f"/v1/catalog/service/{self.service}", tag=tags)), found, tags)
            self.assertEqual(len(self.get(f"/v1/health/service/{self.service}", tag=tags)), found, tags)

    def test_what_a_node_has(self):
        found = self.get(f"/v1/catalog/node/{self.node}")
        self.assertEqual((found["Node"]["Address"], [*found["Services"]], found["Services"]["web1"]["Port"]), ("127.0.0.8", ["web1"], 80))
        listed = self.get(f"/v1/catalog/node-services/{self.node}")
        self.assertEqual((listed["Node"]["Node"], [service["ID"] for service in listed["Services"]]), (self.node, ["web1"]))
        self.assertIsNone(self.get(f"/v1/catalog/node/{self.unique('none')}"))

    def test_filters(self):
        def nodes(expression):
            return [node["Node"] for node in self.get("/v1/catalog/nodes", filter=expression)]

        self.assertEqual(nodes(f'Node == "{self.node}"'), [self.node])
        self.assertEqual(nodes(f'Meta.k == "{self.node}" and Address != "127.0.0.9"'), [self.node])
        self.assertEqual(nodes(f'Node matches "^{self.node}$" or Node == "{NODE}"'), [NODE, self.node])
        self.assertNotIn(self.node, nodes("Meta is empty") + nodes(f'not (Meta.k == "{self.node}")'))
        for expression, found in (('"a" in ServiceTags', 1), ('ServiceTags contains "c"', 0), ("ServicePort == 80", 1), ('ServiceMeta.m != "1"', 0)):
            self.assertEqual(len(self.get(f"/v1/catalog/service/{self.service}", filter=expression)), found, expression)
        self.assert_refused(
            self.agent.get("/v1/catalog/nodes", filter="Nope == x"), 500,
            'Failed to create boolean expression evaluator: Selector "Nope" is not valid',
        )  # fmt: skip

    def test_a_registration_that_changes_nothing_moves_no_index(self):
        def index():
            return max(self.agent.get(path).index for path in (f"/v1/catalog/service/{self.service}", f"/v1/health/service/{self.service}"))

        self.keeps(index, lambda: self.register(**self.registration))
        before = index()
        self.register(**{**self.registration, "Check": {**self.registration["Check"], "Output": "news"}})
        self.assertGreater(index(), before)

    def test_refusals(self):
        def refused(text, **fields):
            self.assert_refused(self.agent.put("/v1/catalog/register", fields), 500, text)

        refused("Must provide node", Address="127.0.0.8")
        refused("Must provide address if SkipNodeUpdate is not set", Node="x")
        refused("Bad node ID: uuid string is wrong length", Node="x", Address="127.0.0.8", ID="short")
        refused("Must provide service name with ID", Node="x", Address="127.0.0.8", Service={"ID": "x"})
        refused("Invalid service address", Node="x", Address="127.0.0.8", Service={"Service": "x", "Address": "0.0.0.0"})
        check = {"CheckID": "x", "Name": "x", "ServiceID": "none"}
        refused(f'failed inserting check: Missing service registration on node "{self.node}"', Node=self.node, Address="127.0.0.8", Check={**check, "Node": self.node})

    def test_deregister(self):
        def deregister(**fields):
            self.assert_done(self.agent.put("/v1/catalog/deregister", {"Node": self.node, **fields}), True)

        deregister(ServiceID="none")
        deregister(CheckID="none")
        deregister(CheckID="c")
        self.assertEqual(self.get(f"/v1/health/checks/{self.service}"), [])
        self.register(**self.registration)
        deregister(ServiceID="web1", CheckID="c")
        self.assertEqual((self.get(f"/v1/catalog/service/{self.service}"), self.get(f"/v1/health/node/{self.node}")), ([], []))
        self.register(**self.registration)
        deregister()
        self.assertIsNone(self.get(f"/v1/catalog/node/{self.node}"))

    def test_a_service_wakes_who_waits_for_it_and_nobody_else(self):
        other = self.unique("other")
        for path in (f"/v1/catalog/service/{self.service}", f"/v1/health/service/{self.service}"):
            index = self.agent.get(path).index
            waiting = self.agent.meanwhile(path, index=index, wait="10s")
            self.register(Node=self.unique("n"), Address="127.0.0.9", Service={"Service": other})
            self.assertTrue(waiting.waits(), "another service is no concern of it")
            self.registration["Service"]["Port"] += 1
            self.register(**self.registration)
            self.assertGreater(waiting.answer(limit=8).index, index)

    def test_a_service_that_vanishes_wakes_who_waits_for_it(self):
        path = f"/v1/health/service/{self.service}"
        index = self.agent.get(path).index
        waiting = self.agent.meanwhile(path, index=index, wait="10s")
        self.assertTrue(waiting.waits())
        self.agent.put("/v1/catalog/deregister", {"Node": self.node})
        gone = waiting.answer(limit=8)
        self.assertEqual(gone.json, [])
        self.assertGreater(gone.index, index)
        self.assertGreaterEqual(self.agent.get(path).index, gone.index)
