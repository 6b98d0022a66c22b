"""Plugins are swapped under an agent that watches and writes: it notices nothing."""

import threading
import time

from cases import Case
from stage import command, until

WATCHES = 20
SILENCE = 1.2  # seconds: more than a session lingers by default


class Swaps(Case):
    def setUp(self):
        if self.stage.reference:
            self.skipTest("Consul has no plugins")
        self.agent.restart()  # it may have sessions with servers that another case has killed
        self.root, self.over = self.unique("swaps"), False
        self.wrong, self.written, self.seen = [], 0, [0] * WATCHES

    def watch(self, number):
        """What `consul watch` does: asks again from the index of the last answer."""
        index = 0
        while not self.over:
            answer = self.agent.get(f"/v1/kv/{self.root}/{number}", index=index, wait="60s")
            if answer.status != 200:
                self.wrong.append(f"watch {number}: {answer.status} {answer.text}")
                continue
            index, self.seen[number] = answer.index, int(answer.json[0]["Flags"])

    def write(self):
        while not self.over:
            self.written += 1
            for number in range(WATCHES):
                answer = self.agent.put(f"/v1/kv/{self.root}/{number}", "x", flags=self.written)
                if answer.status != 200:
                    self.wrong.append(f"write: {answer.status} {answer.text}")
            time.sleep(0.02)  # between changes, so that watches wait

    def goes_on(self, seconds=0):
        """For so long, then until every watch has seen what is written from then on."""
        time.sleep(seconds)
        reached = self.written + 1
        until(lambda: min(self.seen) >= reached, lambda: f"all watches to see {reached}: {self.seen}")

    def test_none_fails(self):
        for number in range(WATCHES):
            self.assert_done(self.agent.put(f"/v1/kv/{self.root}/{number}", "x"), True)
        threads = [threading.Thread(target=self.watch, args=(number,)) for number in range(WATCHES)]
        threads.append(threading.Thread(target=self.write))
        for thread in threads:
            thread.start()
        try:
            self.goes_on()
            for _ in self.stage.servers.servers:  # at an error the agent turns to the next one, and keeps its session
                self.agent.put("/v1/session/create", {"NodeChecks": ["nope"]})
                self.goes_on()
            for plugin, seconds in (("netrpc", SILENCE), ("catalog", 0), ("netrpc", 0)):
                for server in self.stage.servers.servers:
                    command("plugin", "swap", plugin, "--socket", server.socket)
                    self.goes_on(seconds)
        finally:
            self.over = True
            for thread in threads[-1:]:
                thread.join()
            for number in range(WATCHES):  # the last answers
                self.agent.put(f"/v1/kv/{self.root}/{number}", "y")
            for thread in threads:
                thread.join()
        self.assertEqual(self.wrong, [])
        print(f"{self.written * WATCHES} writes, none failed", flush=True)
