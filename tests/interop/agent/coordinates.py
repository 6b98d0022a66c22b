"""Network coordinates, and `consul rtt`, which computes with them."""

import math

from cases import Case
from stage import NODE, until


class Coordinates(Case):
    def place(self, seconds):
        """A node that is so far away from the origin."""
        node = self.unique("n")
        self.assert_done(self.agent.put("/v1/catalog/register", {"Node": node, "Address": "127.0.0.8"}), True)
        self.addCleanup(self.agent.put, "/v1/catalog/deregister", {"Node": node})
        coordinate = {"Vec": [seconds] + [0.0] * 7, "Error": 1.5, "Adjustment": 0.0, "Height": 1e-05}
        self.assert_done(self.agent.put("/v1/coordinate/update", {"Node": node, "Coord": coordinate}))
        until(lambda: self.of(node), f"{node} is placed")
        return node, coordinate

    def of(self, node):
        return self.agent.get(f"/v1/coordinate/node/{node}").json

    def test_a_coordinate_comes_back(self):
        node, coordinate = self.place(0.25)
        self.assert_done(self.agent.get(f"/v1/coordinate/node/{node}"), [{"Node": node, "Segment": "", "Coord": coordinate}])
        self.assertIn(node, [each["Node"] for each in self.assert_done(self.agent.get("/v1/coordinate/nodes")).json])

    def test_rtt_and_near(self):
        (first, _), (far, _), (close, _) = self.place(0.1), self.place(0.4), self.place(0.15)
        self.assertEqual(self.consul("rtt", first, far), f"Estimated {first} <-> {far} rtt: 300.020 ms (using LAN coordinates)\n")
        names = [node["Node"] for node in self.agent.get("/v1/catalog/nodes", near=first).json]
        self.assertEqual([name for name in names if name in (first, far, close)], [first, close, far])

    def test_near_sorts_nodes_without_a_place_last(self):
        (placed, _), nowhere = self.place(0.1), self.unique("a")  # the first by its name
        self.assert_done(self.agent.put("/v1/catalog/register", {"Node": nowhere, "Address": "127.0.0.8"}), True)
        self.addCleanup(self.agent.put, "/v1/catalog/deregister", {"Node": nowhere})
        until(lambda: self.of(NODE), "the agent is placed")
        for near in placed, "_agent":
            names = [node["Node"] for node in self.agent.get("/v1/catalog/nodes", near=near).json]
            self.assertEqual([name for name in names if name in (placed, nowhere)], [placed, nowhere])

    def test_the_agent_sends_its_own(self):
        [entry] = until(lambda: self.of(NODE), "it is there")
        self.assertTrue(len(entry["Coord"]["Vec"]) == 8 and all(map(math.isfinite, entry["Coord"]["Vec"])))

    def test_refusals(self):
        node, _ = self.place(0.1)
        answer = self.agent.put("/v1/coordinate/update", {"Node": node, "Coord": {"Vec": [0.0] * 3, "Error": 1.5, "Adjustment": 0.0, "Height": 1e-05}})
        self.assert_refused(answer, 500, "incompatible coordinate")
        answer = self.agent.get(f"/v1/coordinate/node/{self.unique('none')}")
        self.assertEqual((answer.status, answer.body), (404, b""))
