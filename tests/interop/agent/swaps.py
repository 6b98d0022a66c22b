"""Plugins are swapped under an agent that watches and writes: it notices nothing."""

import threading
import time

from cases import Case
from stage import command, until

WATCHES = 20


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

    def goes_on(self):
        """Until every watch has seen what is written from now on."""
        reached = self.written + 1
        until(lambda: min(self.seen) >= reached, lambda: f"all watches to see {reached}: {self.seen}")

    def visit_every_server(self):
        """At an error the agent turns to the next one, and keeps its session, which is silent from then on."""
        for _ in self.stage.servers.servers:
            self.assertIn("Missing check", self.agent.put("/v1/session/create", {"NodeChecks": ["nope"]}).text)
            self.goes_on()

    def test_none_fails(self):
        for number in range(WATCHES):
            self.assert_done(self.agent.put(f"/v1/kv/{self.root}/{number}", "x"), True)
        threads = [threading.Thread(target=self.watch, args=(number,)) for number in range(WATCHES)]
        threads.append(threading.Thread(target=self.write))
        for thread in threads:
            thread.start()
        try:
            self.goes_on()
            self.visit_every_server()
            for plugin in ("netrpc", "catalog", "netrpc"):
                for server in self.stage.servers.servers:
                    command("plugin", "swap", plugin, "--socket", server.socket)
                    until(lambda: all(len(each["generations"]) == 1 for each in server.status()["plugins"]), "the old one has left")
                    self.goes_on()
                self.visit_every_server()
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
