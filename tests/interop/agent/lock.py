"""`consul lock`: one at a time, or as many as were asked for."""

import pathlib
import tempfile

from cases import Case
from stage import until


class Lock(Case):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="agent-lock-")
        self.addCleanup(scratch.cleanup)
        self.directory = pathlib.Path(scratch.name)

    def holder(self, prefix, name, *options):
        """Holds the lock until the file NAME.leave exists; notes when it comes and goes."""
        script = (
            f"echo come {name} >> {self.directory}/notes; until test -e {self.directory}/{name}.leave; do sleep 0.05; done;"
            f" echo go {name} >> {self.directory}/notes"
        )  # fmt: skip
        return self.running("lock", *options, prefix, f"exec bash -c '{script}'")

    def notes(self):
        file = self.directory / "notes"
        return file.read_text().split("\n")[:-1] if file.exists() else []

    def leave(self, name):
        (self.directory / f"{name}.leave").touch()

    def test_runs_and_leaves_nothing_behind(self):
        prefix = self.unique("lock")
        self.assertEqual(self.consul("lock", prefix, "echo held"), "held\n")
        self.assertEqual(self.agent.get(f"/v1/kv/{prefix}", keys=True).status, 404)

    def test_a_failing_child(self):
        for options, code in ([], 0), (["-child-exit-code"], 2):
            ran = self.agent.run("lock", *options, self.unique("lock"), "exit 3")
            self.assertEqual(ran, (code, "", "Error running handler: exit status 3\n"))

    def test_contended(self):
        prefix = self.unique("lock")
        first = self.holder(prefix, "a")
        until(lambda: self.notes() == ["come a"], self.notes)
        [entry] = self.agent.get(f"/v1/kv/{prefix}/.lock").json
        self.assertEqual((entry["Flags"], entry["LockIndex"]), (3304740253564472344, 1))
        second = self.holder(prefix, "b")
        until(lambda: len([s for s in self.agent.get("/v1/session/list").json if s["Name"].startswith("Consul lock")]) == 2, "both have a session")
        self.assertEqual(self.notes(), ["come a"])
        self.leave("a")
        until(lambda: self.notes() == ["come a", "go a", "come b"], self.notes)
        self.leave("b")
        self.assertEqual((first.wait(), second.wait()), (0, 0))
        self.assertEqual(self.agent.get(f"/v1/kv/{prefix}", keys=True).status, 404)

    def test_semaphore(self):
        prefix = self.unique("semaphore")
        running = [self.holder(prefix, name, "-n=2") for name in "abc"]
        until(lambda: len(self.notes()) == 2, self.notes)
        until(lambda: len(self.agent.get(f"/v1/kv/{prefix}", keys=True).json) == 4, "three contenders and the list of holders")
        [holders] = self.agent.get(f"/v1/kv/{prefix}/.lock").json
        self.assertEqual(holders["Flags"], 16210313421097356768)
        came = [note[-1] for note in self.notes()]
        self.leave(came[0])
        until(lambda: len(self.notes()) == 4, self.notes)
        late = ({*"abc"} - {*came}).pop()
        self.assertEqual(self.notes()[2:], [f"go {came[0]}", f"come {late}"])
        self.leave(came[1])
        self.leave(late)
        self.assertEqual([one.wait() for one in running], [0, 0, 0])
        self.assertEqual(self.agent.get(f"/v1/kv/{prefix}", keys=True).status, 404)
