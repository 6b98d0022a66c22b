"""`consul snapshot`: save, inspect, restore."""

import pathlib
import re
import tempfile

from cases import Case


class Snapshot(Case):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="agent-snapshot-")
        self.addCleanup(scratch.cleanup)
        self.file = pathlib.Path(scratch.name) / "state.snap"

    def save(self):
        said = self.consul("snapshot", "save", self.file)
        return int(re.fullmatch(r"Saved and verified snapshot to index (\d+)\n", said)[1])

    def test_saved_inspected_and_restored(self):
        root = self.unique("snap")
        self.set_key(f"{root}/kept", "1")
        self.set_key(f"{root}/deleted", "2")
        session = self.assert_done(self.agent.put("/v1/session/create", {})).json["ID"]
        self.assert_done(self.agent.put(f"/v1/kv/{root}/held", "x", acquire=session), True)
        query = self.assert_done(self.agent.call("POST", "/v1/query", {"Name": self.unique("q"), "Service": {"Service": "consul"}})).json["ID"]
        before = self.agent.get(f"/v1/kv/{root}/", recurse=True)
        index = self.save()
        inspected = dict(line.split(None, 1) for line in self.consul("snapshot", "inspect", self.file).splitlines() if len(line.split()) == 2)
        self.assertEqual((int(inspected["Index"]), inspected["Version"]), (index, "1"))
        self.assertGreater(int(inspected["Size"]), 0)

        self.set_key(f"{root}/kept", "changed")
        self.set_key(f"{root}/new", "3")
        self.assert_done(self.agent.delete(f"/v1/kv/{root}/deleted"), True)
        self.assert_done(self.agent.put(f"/v1/session/destroy/{session}"), True)
        self.assert_done(self.agent.delete(f"/v1/query/{query}"))
        present = self.agent.get(f"/v1/kv/{root}/", recurse=True).index
        waiting = self.agent.meanwhile(f"/v1/kv/{root}/", recurse=True, index=present, wait="30s")
        self.assertTrue(waiting.waits())

        self.assertEqual(self.consul("snapshot", "restore", self.file), "Restored snapshot\n")
        after = self.agent.get(f"/v1/kv/{root}/", recurse=True)
        self.assertEqual(after.json, before.json, "with indexes, locks and sessions")
        self.assertEqual([each["ID"] for each in self.agent.get(f"/v1/session/info/{session}").json], [session])
        self.assertEqual(self.agent.get(f"/v1/query/{query}").status, 200)
        waiting.answer(limit=10)
        self.assertLess(waiting.seconds, 20, "a restore wakes who waits")
        self.set_key(f"{root}/after", "4")
        self.agent.put(f"/v1/session/destroy/{session}")
        self.agent.delete(f"/v1/query/{query}")

    def test_a_cut_archive_changes_nothing(self):
        key = self.unique("snap")
        self.set_key(key, "1")
        self.save()
        self.set_key(key, "2")
        whole = self.file.read_bytes()
        answer = self.agent.put("/v1/snapshot", whole[: len(whole) // 2])
        self.assertEqual(answer.status, 500)
        self.assertIn("unexpected EOF", answer.text)
        self.assertIn("invalid header", self.agent.put("/v1/snapshot", b"this is no archive at all").text)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).text, "2")
