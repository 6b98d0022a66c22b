"""Sessions: what they hold, how they end, and what becomes of their locks."""

import unittest

from cases import Case
from stage import NODE, SOAK, until

NOBODY = "44444444-4444-4444-8444-444444444444"


class Sessions(Case):
    def create(self, **fields):
        return self.assert_done(self.agent.put("/v1/session/create", fields)).json["ID"]

    def acquire(self, key, session, value="x"):
        return self.assert_done(self.agent.put(f"/v1/kv/{key}", value, acquire=session)).json

    def release(self, key, session):
        return self.assert_done(self.agent.put(f"/v1/kv/{key}", "x", release=session)).json

    def destroy(self, session):
        self.assert_done(self.agent.put(f"/v1/session/destroy/{session}"), True)

    def info(self, session):
        return self.assert_done(self.agent.get(f"/v1/session/info/{session}")).json

    def test_defaults(self):
        session = self.create()
        self.assertRegex(session, r"^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")
        [info] = self.info(session)
        self.assertEqual(self.without(info, "CreateIndex", "ModifyIndex"), {
            "ID": session, "Name": "", "Node": NODE, "LockDelay": 15_000_000_000, "Behavior": "release", "TTL": "",
            "NodeChecks": ["serfHealth"], "ServiceChecks": None,
        })  # fmt: skip
        for path in ("/v1/session/list", f"/v1/session/node/{NODE}"):
            self.assertIn(session, [listed["ID"] for listed in self.assert_done(self.agent.get(path)).json])
        self.destroy(session)
        self.assert_done(self.agent.get(f"/v1/session/info/{session}"), [])

    def test_what_is_asked_for(self):
        session = self.create(Name="mine", TTL="60s", Behavior="delete", LockDelay="3s", NodeChecks=[])
        [info] = self.info(session)
        self.assertEqual([info[k] for k in ("Name", "TTL", "Behavior", "LockDelay")], ["mine", "60s", "delete", 3_000_000_000])
        [renewed] = self.assert_done(self.agent.put(f"/v1/session/renew/{session}")).json
        self.assertEqual(renewed, info)
        self.destroy(session)

    def test_refusals(self):
        def refused(text, **fields):
            self.assert_refused(self.agent.put("/v1/session/create", fields), 500, text)

        refused("Missing check 'nope' registration", NodeChecks=["nope"])
        refused("Invalid Session TTL '1000000000', must be between [10s=24h0m0s]", TTL="1s")
        refused("Missing node registration", Node=self.unique("none"))
        refused("Invalid Behavior setting 'keep'", Behavior="keep")
        answer = self.agent.put(f"/v1/session/renew/{NOBODY}")
        self.assertEqual((answer.status, answer.text), (404, f"Session id '{NOBODY}' not found"))
        self.destroy(NOBODY)

    def test_a_lock(self):
        key, mine, other = self.unique("lock"), self.create(), self.create()
        self.assertTrue(self.acquire(key, mine))
        held = self.entry(key)
        self.assertEqual((held["Session"], held["LockIndex"]), (mine, 1))
        self.assertTrue(self.acquire(key, mine, "again"))
        self.assertEqual(self.entry(key)["LockIndex"], 1)
        self.assertFalse(self.acquire(key, other))
        self.assertFalse(self.release(key, other))
        self.assertTrue(self.release(key, mine))
        free = self.entry(key)
        self.assertEqual((free.get("Session"), free["LockIndex"]), (None, 1))
        self.assertTrue(self.acquire(key, other), "no delay after a release")
        self.assertEqual(self.entry(key)["LockIndex"], 2)
        self.destroy(mine)
        self.destroy(other)

    def test_a_plain_write_keeps_the_session_and_forgets_the_lock_index(self):
        key, session = self.unique("lock"), self.create()
        self.assertTrue(self.acquire(key, session))
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "plain"), True)
        self.assertEqual((self.entry(key)["Session"], self.entry(key)["LockIndex"]), (session, 0))
        self.destroy(session)

    def test_a_session_that_nobody_has(self):
        self.assert_refused(self.agent.put(f"/v1/kv/{self.unique('lock')}", "x", acquire=NOBODY), 500, f'invalid session "{NOBODY}"')

    def test_release_and_lock_delay_after_the_end(self):
        key, session, other = self.unique("lock"), self.create(LockDelay="3s"), self.create()
        self.assertTrue(self.acquire(key, session))
        before = self.entry(key)["ModifyIndex"]
        self.destroy(session)
        freed = self.entry(key)
        self.assertIsNone(freed.get("Session"))
        self.assertGreater(freed["ModifyIndex"], before)
        self.assertFalse(self.acquire(key, other), "within the delay")
        until(lambda: self.acquire(key, other), "the delay is over", limit=10)
        self.destroy(other)

    def test_delete_after_the_end(self):
        key, session = self.unique("lock"), self.create(Behavior="delete", LockDelay="0s")
        self.assertTrue(self.acquire(key, session))
        self.destroy(session)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}").status, 404)

    def test_the_end_wakes_who_waits_for_the_key(self):
        key, session = self.unique("lock"), self.create()
        self.assertTrue(self.acquire(key, session))
        waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=self.entry(key)["ModifyIndex"], wait="10s")
        self.assertTrue(waiting.waits())
        self.destroy(session)
        self.assertNotIn("Session", waiting.answer(limit=8).json[0])

    def test_a_critical_check_ends_a_session(self):
        node = self.unique("n")
        check = {"Node": node, "CheckID": "c", "Name": "c", "Status": "passing"}
        registration = {"Node": node, "Address": "127.0.0.9", "Check": check}
        self.assert_done(self.agent.put("/v1/catalog/register", registration), True)
        session = self.create(Node=node, NodeChecks=["c"])
        self.assert_done(self.agent.put("/v1/catalog/register", {**registration, "Check": {**check, "Status": "warning"}}), True)
        self.assertEqual(len(self.info(session)), 1)
        self.assert_done(self.agent.put("/v1/catalog/register", {**registration, "Check": {**check, "Status": "critical"}}), True)
        self.assertEqual(self.info(session), [])
        self.assert_refused(self.agent.put("/v1/session/create", {"Node": node, "NodeChecks": ["c"]}), 500, "Check 'c' is in critical state")
        self.assert_done(self.agent.put("/v1/catalog/register", registration), True)
        session = self.create(Node=node, NodeChecks=["c"])
        self.assert_done(self.agent.put("/v1/catalog/deregister", {"Node": node}), True)
        self.assertEqual(self.info(session), [])

    @unittest.skipUnless(SOAK, "make soak: takes 20 s")
    def test_an_unused_session_ends_after_about_twice_its_ttl(self):
        """Not before its TTL. A new leader starts it anew, and on a busy machine there may be one."""
        key, session = self.unique("lock"), self.create(TTL="10s", Behavior="delete", LockDelay="0s")
        self.assertTrue(self.acquire(key, session))
        waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=self.entry(key)["ModifyIndex"], wait="60s")
        self.assertEqual(waiting.answer().status, 404)
        self.assertTrue(9.9 < waiting.seconds < 45, waiting.seconds)
        until(lambda: self.info(session) == [], "it is gone")
