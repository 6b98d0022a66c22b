"""What every group of cases has: the stage that they are played on, and what they ask of an answer."""

import re
import signal
import unittest
import uuid

from stage import until

HOPS = "rpc error making call: "  # by each agent and server that has passed an error on

stage = None  # the runner's Stage


class Case(unittest.TestCase):
    maxDiff = None
    NEEDS_SYNC = True  # the node of the agent must be in the catalog

    @classmethod
    def setUpClass(cls):
        cls.agent = stage.agent
        if cls.NEEDS_SYNC:
            cls.agent.synced()

    @property
    def stage(self):
        return stage

    def unique(self, word):
        """A name that no other case uses."""
        return f"{word}-{uuid.uuid4().hex[:8]}"

    def assert_done(self, answer, body=None):
        """200, and what it says if that is given."""
        self.assertEqual(answer.status, 200, answer)
        if body is not None:
            self.assertEqual(answer.json, body)
        return answer

    def get(self, path, **query):
        return self.assert_done(self.agent.get(path, **query)).json

    def set_key(self, key, value="", **query):
        self.assert_done(self.agent.put(f"/v1/kv/{key}", value, **query), True)

    def entry(self, key):
        [entry] = self.get(f"/v1/kv/{key}")
        return entry

    def assert_refused(self, answer, status, text):
        """The error text of the server, behind one prefix for the agent, and one more if a follower has asked the leader."""
        self.assertEqual(answer.status, status, answer)
        hops = 2 if len(stage.servers.names) > 1 else 1
        self.assertRegex(answer.text, rf"^({HOPS}){{1,{hops}}}(?!{HOPS})")
        self.assertEqual(re.sub(rf"^({HOPS})+", "", answer.text), text)

    def assert_agent_refuses(self, answer, status, text):
        """The same of an error of the agent itself."""
        self.assertEqual((answer.status, answer.text), (status, text))

    def seen_by_all(self, service, status):
        """Waits until a server that is behind its leader has it too: DNS and the agent's cache may ask one."""
        until(
            lambda: [check["Status"] for check in self.agent.get(f"/v1/health/service/{service}", stale=True).json[0]["Checks"]].count(status),
            f"{service} is {status}",
        )  # fmt: skip

    def consul(self, *words, code=0, **options):
        """Standard output of `consul WORDS` with exit code 0, or its standard error with another."""
        ran = self.agent.run(*words, **options)
        self.assertEqual(ran.code, code, ran)
        return ran.out if code == 0 else ran.error

    def running(self, *words):
        """`consul WORDS`, which ends with the case at the latest, as do its children: they hold its output."""
        process = self.agent.start(*words)

        def end():
            if process.child.poll() is None:
                process.signal(signal.SIGTERM)  # which it passes on
                process.wait()

        self.addCleanup(end)
        return process

    def keeps(self, read, do):
        """Says that `read()`, an index, is the same after `do()`."""
        before = read()
        do()
        self.assertEqual(read(), before)

    def without(self, entry, *keys):
        return {key: value for key, value in entry.items() if key not in keys}
