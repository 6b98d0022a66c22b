"""Events go from the agent to a server, and come back to everybody by gossip."""

import base64

from cases import Case
from stage import until


class Events(Case):
    def test_an_event_reaches_the_agent(self):
        name = self.unique("deploy")
        self.assertRegex(self.consul("event", "-name", name, "now"), r"^Event ID: [0-9a-f-]{36}\n$")
        [heard] = until(lambda: self.agent.get("/v1/event/list", name=name).json, "the event is heard")
        self.assertEqual(base64.b64decode(heard["Payload"]), b"now")

    def test_one_that_the_gossip_cannot_carry_is_refused(self):
        answer = self.agent.put("/v1/event/fire/large", bytes(1000))
        self.assertEqual(answer.status, 500)
        self.assertIn("user event exceeds", answer.text)
