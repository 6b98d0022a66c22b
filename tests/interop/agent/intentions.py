"""`consul intention`; what the methods answer in detail is in ../dialogues/intentions.py."""

from cases import Case


class Intentions(Case):
    def test_one_denies_until_it_is_deleted(self):
        self.consul("intention", "create", "-deny", "shop", "till")
        self.assertEqual(self.consul("intention", "match", "till"), "shop => till (deny)\n")
        self.consul("intention", "check", "shop", "till", code=1)
        self.consul("intention", "delete", "shop", "till")
        self.assertEqual(self.consul("intention", "check", "shop", "till"), "Allowed\n")

    def test_a_new_one_wakes_who_waits_for_its_destination(self):
        path, asked = "/v1/connect/intentions/match", {"by": "destination", "name": "vault"}
        self.consul("intention", "create", "bank", "desk")
        index = max(one["ModifyIndex"] for one in self.agent.get("/v1/connect/intentions").json)  # the agent tells no other
        waiting = self.agent.meanwhile(path, **asked, index=index)
        self.assertTrue(waiting.waits())
        self.consul("intention", "create", "bank", "vault")
        self.assertEqual([one["SourceName"] for one in waiting.answer().json["vault"]], ["bank"])
