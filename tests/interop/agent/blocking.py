"""Blocking queries: they wake for the changes of what they read, and for nothing else."""

from cases import Case

WAIT = "10s"


class Blocking(Case):
    NEEDS_SYNC = False

    def wakes(self, path, do, unless=None, **query):
        """The answer to a query on its present index, which waits through `unless()` and comes after `do()`."""
        index = self.agent.get(path, **query).index
        waiting = self.agent.meanwhile(path, index=index, wait=WAIT, **query)
        self.assertTrue(waiting.waits(), "it blocks")
        if unless:
            unless()
            self.assertTrue(waiting.waits(), "what is no concern of it does not wake it")
        do()
        answer = waiting.answer(limit=8)
        self.assertGreater(answer.index, index)
        return answer

    def test_a_key(self):
        key = self.unique("blocked")
        self.set_key(key, "1")
        answer = self.wakes(f"/v1/kv/{key}", lambda: self.set_key(key, "2"), unless=lambda: [self.set_key(key, "1"), self.set_key(f"{key}/x", "x"), self.set_key(key[:-1], "x")])
        self.assertEqual(answer.json[0]["Value"], "Mg==")

    def test_a_key_that_is_not_there_yet(self):
        key = self.unique("blocked")
        self.assertEqual(self.wakes(f"/v1/kv/{key}", lambda: self.set_key(key, "2")).status, 200)

    def test_a_key_that_is_deleted(self):
        key = self.unique("blocked")
        self.set_key(key, "1")
        self.assertEqual(self.wakes(f"/v1/kv/{key}", lambda: self.agent.delete(f"/v1/kv/{key}")).status, 404)

    def test_a_prefix(self):
        root = self.unique("blocked")
        self.set_key(f"{root}/1", "1")
        answer = self.wakes(f"/v1/kv/{root}/", lambda: self.set_key(f"{root}/2", "2"), unless=lambda: self.set_key(f"{root}0", "x"), recurse=True)
        self.assertEqual(len(answer.json), 2)

    def test_keys_of_a_prefix_after_a_delete_and_a_delete_of_the_tree(self):
        root = self.unique("blocked")
        for name in "123":
            self.set_key(f"{root}/{name}", "1")
        answer = self.wakes(f"/v1/kv/{root}/", lambda: self.agent.delete(f"/v1/kv/{root}/1"), keys=True)
        self.assertEqual(answer.json, [f"{root}/2", f"{root}/3"])
        self.assertEqual(self.wakes(f"/v1/kv/{root}/", lambda: self.agent.delete(f"/v1/kv/{root}/", recurse=True), keys=True).status, 404)

    def test_an_older_index_is_answered_at_once(self):
        key = self.unique("blocked")
        self.set_key(key, "1")
        waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=1, wait=WAIT)
        self.assert_done(waiting.answer(limit=5))

    def test_index_0_does_not_block(self):
        key = self.unique("blocked")
        self.set_key(key, "1")
        self.assert_done(self.agent.meanwhile(f"/v1/kv/{key}", index=0, wait=WAIT).answer(limit=5))

    def test_the_end_of_the_wait_is_a_success_with_the_true_index(self):
        key = self.unique("blocked")
        self.set_key(key, "1")
        waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=1_000_000_000, wait="1s")
        answer = self.assert_done(waiting.answer())
        self.assertEqual(answer.index, answer.json[0]["ModifyIndex"])
        self.assertGreaterEqual(waiting.seconds, 1)

    def test_many_at_once(self):
        root = self.unique("blocked")
        for number in range(60):
            self.set_key(f"{root}/{number}", "1")
        waiting = [self.agent.meanwhile(f"/v1/kv/{root}/{n}", index=self.agent.get(f"/v1/kv/{root}/{n}").index, wait=WAIT) for n in range(60)]
        self.assertTrue(all(w.waits(0.01) for w in waiting))
        self.set_key(f"{root}/30", "2")
        self.assertEqual(waiting[30].answer(limit=8).json[0]["Value"], "Mg==")
        self.assertTrue(all(w.waits(0.01) for n, w in enumerate(waiting) if n != 30))
        self.assert_done(self.agent.delete(f"/v1/kv/{root}/", recurse=True), True)
        self.assertEqual({w.answer(limit=8).status for n, w in enumerate(waiting) if n != 30}, {404})
