"""Keys and values, through `consul kv` and /v1/kv."""

import base64
import json

from cases import Case
from stage import until

LIMIT_BYTES = 512 * 1024


class Kv(Case):
    NEEDS_SYNC = False

    def keys(self, prefix, **query):
        return self.assert_done(self.agent.get(f"/v1/kv/{prefix}", keys=True, **query)).json

    def test_put_and_get_by_command(self):
        key = self.unique("foo")
        self.assertEqual(self.consul("kv", "put", key, "bar"), f"Success! Data written to: {key}\n")
        self.assertEqual(self.consul("kv", "get", key), "bar\n")
        self.assertEqual(self.consul("kv", "delete", key), f"Success! Deleted key: {key}\n")
        self.assertEqual(self.consul("kv", "get", key, code=1), f"Error! No key exists at: {key}\n")

    def test_detailed_shows_every_field(self):
        key = self.unique("detail")
        self.consul("kv", "put", "-flags=42", key, "v")
        index = self.entry(key)["ModifyIndex"]
        said = dict(line.split(None, 1) for line in self.consul("kv", "get", "-detailed", key).splitlines())
        self.assertEqual(said, {
            "CreateIndex": str(index), "Flags": "42", "Key": key, "LockIndex": "0", "ModifyIndex": str(index),
            "Session": "-", "Value": "v",
        })  # fmt: skip

    def test_entry_has_every_field(self):
        key = self.unique("entry")
        self.set_key(key, "bar")
        entry = self.entry(key)
        self.assertEqual(self.without(entry, "CreateIndex", "ModifyIndex"), {"LockIndex": 0, "Key": key, "Flags": 0, "Value": "YmFy"})
        self.assertEqual(entry["CreateIndex"], entry["ModifyIndex"])
        self.set_key(key, "baz")
        again = self.entry(key)
        self.assertEqual(again["CreateIndex"], entry["CreateIndex"])
        self.assertGreater(again["ModifyIndex"], entry["ModifyIndex"])

    def test_flags_are_unsigned_64_bit(self):
        key = self.unique("flags")
        self.set_key(key, "x", flags=18446744073709551615)
        self.assertEqual(self.entry(key)["Flags"], 18446744073709551615)

    def test_empty_and_binary_values(self):
        key = self.unique("value")
        self.set_key(key, "")
        self.assertIsNone(self.entry(key)["Value"])
        every = bytes(range(256))
        self.set_key(key, every)
        self.assertEqual(base64.b64decode(self.entry(key)["Value"]), every)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).body, every)

    def test_missing_key_is_404_with_an_index(self):
        answer = self.agent.get(f"/v1/kv/{self.unique('none')}")
        self.assertEqual((answer.status, answer.body), (404, b""))
        self.assertGreaterEqual(answer.index, 1)

    def test_headers_of_an_answer(self):
        key = self.unique("headers")
        self.set_key(key, "x")
        answer = self.agent.get(f"/v1/kv/{key}")
        self.assertEqual(answer.index, answer.json[0]["ModifyIndex"], "the index of a hit is the entry's own")
        self.assertEqual((answer.headers["X-Consul-KnownLeader"], answer.headers["X-Consul-LastContact"]), ("true", "0"))

    def test_index_of_a_miss_is_that_of_the_newest_key(self):
        key = self.unique("newest")
        self.set_key(key, "x")
        self.assertEqual(self.agent.get(f"/v1/kv/{self.unique('none')}").index, self.entry(key)["ModifyIndex"])

    def test_a_write_that_changes_nothing_moves_no_index(self):
        key = self.unique("same")
        self.set_key(key, "x", flags=3)
        self.keeps(lambda: self.entry(key)["ModifyIndex"], lambda: self.set_key(key, "x", flags=3))
        before = self.entry(key)["ModifyIndex"]
        self.set_key(key, "x", flags=4)
        self.assertGreater(self.entry(key)["ModifyIndex"], before)

    def test_consistency_modes(self):
        key = self.unique("modes")
        self.set_key(key, "x")
        expected = self.entry(key)
        self.assert_done(self.agent.get(f"/v1/kv/{key}", consistent=True), [expected])
        until(lambda: self.assert_done(self.agent.get(f"/v1/kv/{key}", stale=True), [expected]), "a follower has it too")

    def test_recurse_is_in_the_order_of_bytes(self):
        root = self.unique("tree")
        names = ["a", "B", "a/b", "a0", "\u00e9", "z"]
        for name in names:
            self.consul("kv", "put", f"{root}/{name}", f"of {name}")
        ordered = sorted(names, key=str.encode)
        self.assertEqual(self.consul("kv", "get", "-recurse", f"{root}/"), "".join(f"{root}/{n}:of {n}\n" for n in ordered))
        self.assertEqual(self.agent.get(f"/v1/kv/{root}/", keys=True).json, [f"{root}/{name}" for name in ordered])

    def test_keys_are_cut_at_a_separator(self):
        root = self.unique("cut")
        for name in ["a/1", "a/2", "b", "c/d/e"]:
            self.set_key(f"{root}/{name}", "x")
        self.assertEqual(self.consul("kv", "get", "-keys", f"{root}/"), "".join(f"{root}/{n}\n" for n in ["a/", "b", "c/"]))
        self.assertEqual(self.keys(f"{root}/", separator="/"), [f"{root}/{name}" for name in ["a/", "b", "c/"]])
        self.assertEqual(self.keys(f"{root}/", separator="d"), [f"{root}/{name}" for name in ["a/1", "a/2", "b", "c/d"]])
        self.assertEqual(self.keys(f"{root}/c", separator="/"), [f"{root}/c/"])

    def test_nothing_under_a_prefix_is_404(self):
        for what in ({"recurse": True}, {"keys": True}):
            answer = self.agent.get(f"/v1/kv/{self.unique('none')}/", **what)
            self.assertEqual((answer.status, answer.body), (404, b""))

    def test_cas(self):
        key = self.unique("cas")
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "1", cas=1), False)
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "1", cas=0), True)
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "2", cas=0), False)
        index = self.entry(key)["ModifyIndex"]
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "2", cas=index - 1), False)
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "2", cas=index), True)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).text, "2")

    def test_cas_by_command(self):
        key = self.unique("cas")
        self.assertEqual(self.consul("kv", "put", "-cas", "-modify-index=123", key, "1", code=1), f"Error! Did not write to {key}: CAS failed\n")
        self.set_key(key, "1")
        index = self.entry(key)["ModifyIndex"]
        self.assertEqual(self.consul("kv", "put", "-cas", f"-modify-index={index}", key, "2"), f"Success! Data written to: {key}\n")
        index = self.entry(key)["ModifyIndex"]
        self.assertEqual(self.consul("kv", "delete", "-cas", "-modify-index=1", key, code=1), f"Error! Did not delete key {key}: CAS failed\n")
        self.assertEqual(self.consul("kv", "delete", "-cas", f"-modify-index={index}", key), f"Success! Deleted key: {key}\n")

    def test_delete_cas(self):
        key = self.unique("cas")
        self.set_key(key, "x")
        index = self.entry(key)["ModifyIndex"]
        self.assert_done(self.agent.delete(f"/v1/kv/{key}", cas=index + 1000), False)
        self.assert_done(self.agent.delete(f"/v1/kv/{key}", cas=index), True)
        self.assert_done(self.agent.delete(f"/v1/kv/{key}", cas=index), True)  # what is not there

    def test_delete_of_what_is_not_there(self):
        self.assert_done(self.agent.delete(f"/v1/kv/{self.unique('none')}"), True)

    def test_delete_tree(self):
        root = self.unique("tree")
        for name in ["t/1", "t/2/3", "t", "tt"]:
            self.set_key(f"{root}/{name}", "x")
        self.assertEqual(self.consul("kv", "delete", "-recurse", f"{root}/t/"), f"Success! Deleted keys with prefix: {root}/t/\n")
        self.assertEqual(self.keys(root), [f"{root}/t", f"{root}/tt"])
        self.assert_done(self.agent.delete(f"/v1/kv/{root}/t", recurse=True), True)
        self.assertEqual(self.agent.get(f"/v1/kv/{root}", keys=True).status, 404)

    def test_a_delete_moves_the_index_of_its_prefix(self):
        root = self.unique("grave")
        self.set_key(f"{root}/1", "x")
        self.set_key(f"{root}/2", "x")
        before = self.agent.get(f"/v1/kv/{root}/", recurse=True).index
        self.assert_done(self.agent.delete(f"/v1/kv/{root}/1"), True)
        after = self.agent.get(f"/v1/kv/{root}/", recurse=True)
        self.assertGreater(after.index, before)
        self.assertGreater(after.index, after.json[0]["ModifyIndex"])
        self.set_key(self.unique("elsewhere"), "x")
        self.assertEqual(self.agent.get(f"/v1/kv/{root}/", recurse=True).index, after.index)

    def test_512_kib_and_no_more(self):
        key = self.unique("large")
        largest = bytes(range(256)) * (LIMIT_BYTES // 256)
        self.set_key(key, largest)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).body, largest)
        refused = self.agent.put(f"/v1/kv/{key}", largest + b"x")
        self.assertEqual(refused.status, 413)
        self.assertIn(f"Request body({LIMIT_BYTES + 1} bytes) too large, max size: {LIMIT_BYTES} bytes.", refused.text)
        self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).body, largest)

    def test_an_answer_larger_than_a_window(self):
        root = self.unique("wide")
        for number in range(6):
            self.set_key(f"{root}/{number}", bytes([number]) * 400_000)
        values = [base64.b64decode(entry["Value"]) for entry in self.assert_done(self.agent.get(f"/v1/kv/{root}/", recurse=True)).json]
        self.assertEqual([(value[0], len(value)) for value in values], [(number, 400_000) for number in range(6)])

    def test_export_and_import(self):
        root = self.unique("export")
        self.set_key(f"{root}/a", b"\x00\xff", flags=7)
        self.set_key(f"{root}/b/c", "text")
        exported = self.consul("kv", "export", f"{root}/")
        self.assertEqual(json.loads(exported), [
            {"key": f"{root}/a", "flags": 7, "value": "AP8="}, {"key": f"{root}/b/c", "flags": 0, "value": "dGV4dA=="},
        ])  # fmt: skip
        self.assert_done(self.agent.delete(f"/v1/kv/{root}/", recurse=True), True)
        self.assertEqual(self.consul("kv", "import", "-", given=exported), f"Imported: {root}/a\nImported: {root}/b/c\n")
        self.assertEqual(self.consul("kv", "export", f"{root}/"), exported)

    def test_odd_keys(self):
        root = self.unique("odd")
        for key in [f"{root}/%20", f"{root}/%C3%BC%3F", f"{root}/%25/.../~"]:
            self.set_key(key, key)
            self.assertEqual(self.agent.get(f"/v1/kv/{key}", raw=True).text, key)

    def test_key_is_needed(self):
        self.assertEqual((self.agent.get("/v1/kv/").status, self.agent.get("/v1/kv/").text), (400, "Missing key name"))

    def test_datacenter_that_nobody_knows(self):
        self.assert_refused(self.agent.get("/v1/kv/x", dc="nosuch"), 500, "No path to datacenter")
