#!/usr/bin/env python3
"""Archives of snapshots between a real Consul 1.8.7 and proto/snapshot: each reads what the other wrote, and refuses
what is damaged with the same sentence.

INTEROP_CONSUL_SNAPSHOT is the program beside this file, built. CONSUL_BINARY is the Consul; without it Debian's is unpacked.
"""

import gzip
import hashlib
import io
import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import urllib.error
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/system"))

import consul

PROGRAM = os.environ["INTEROP_CONSUL_SNAPSHOT"]
SOAK = os.environ.get("SWITCHYARD_SOAK") == "1"
LIMIT = 60


def tar(files, end=1024):
    out = io.BytesIO()
    for name, content in files:
        header = tarfile.TarInfo(name)
        header.size = len(content)
        out.write(header.tobuf(tarfile.USTAR_FORMAT) + content + bytes(-len(content) % 512))
    return out.getvalue() + bytes(end)


def sums(*files):
    return "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in files).encode()


class Snapshot(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.consul = consul.installed()
        cls.scratch = tempfile.TemporaryDirectory(prefix="sy-snapshot-")
        cls.addClassCleanup(cls.scratch.cleanup)
        cls.server = consul.Consul(binary=cls.consul)
        cls.addClassCleanup(cls.server.__exit__, None, None, None)
        settings = json.loads((pathlib.Path(cls.server.scratch.name) / "consul.json").read_text())
        cls.http = f"http://{settings['client_addr']}:{settings['ports']['http']}"
        limit = time.monotonic() + LIMIT
        while said := cls.put("/v1/kv/a/key", b"a value"):  # until there is a leader
            if time.monotonic() > limit:
                raise AssertionError(said)
        cls.put("/v1/kv/large", b"0123456789abcdef" * 30000)
        cls.put("/v1/query", json.dumps({"Name": "q", "Service": {"Service": "web"}}).encode(), "POST")
        cls.put("/v1/config", json.dumps({"Kind": "service-defaults", "Name": "web", "Protocol": "http"}).encode())

    @classmethod
    def put(cls, path, body, method="PUT"):
        """The text of an error; empty without one."""
        request = urllib.request.Request(cls.http + path, body, method=method)
        try:
            with urllib.request.urlopen(request, timeout=LIMIT) as answer:
                answer.read()
                return ""
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def path(self, name):
        return pathlib.Path(self.scratch.name) / name

    def run_ours(self, *words):
        return subprocess.run([PROGRAM, *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=LIMIT)

    def run_consul(self, *words):
        ran = subprocess.run([self.consul, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT)
        self.assertEqual(ran.returncode, 0, ran.stdout)
        return ran.stdout

    def saved(self):
        archive = self.path("theirs.snap")
        self.run_consul("snapshot", "save", f"-http-addr={self.http}", archive)
        return archive

    def test_each_reads_what_the_other_wrote(self):
        theirs, state, ours = self.saved(), self.path("state.bin"), self.path("ours.snap")
        read = self.run_ours("read", theirs, state)
        self.assertEqual(read.returncode, 0, read.stderr)
        meta, *records = read.stdout.splitlines()
        meta = json.loads(meta)
        counts = {int(kind): int(count) for kind, count in (line.split() for line in records)}
        self.assertEqual(meta["Size"], state.stat().st_size)
        self.assertEqual([counts.get(kind) for kind in (2, 7, 9, 22, 29)], [2, 1, 1, 1, 1], counts)

        written = self.run_ours("write", state, ours, str(meta["Index"]), str(meta["Term"]))
        self.assertEqual(written.returncode, 0, written.stderr)
        inspected = self.run_consul("snapshot", "inspect", ours).split()
        self.assertEqual(dict(zip(inspected[::2], inspected[1::2])), {
            "ID": f"{meta['Term']}-{meta['Index']}-1795352191607", "Size": str(meta["Size"]),
            "Index": str(meta["Index"]), "Term": str(meta["Term"]), "Version": "1"})  # fmt: skip

        self.assertEqual(self.put("/v1/kv/a/key?", None, "DELETE"), "")
        self.run_consul("snapshot", "restore", f"-http-addr={self.http}", ours)
        self.assertEqual(self.run_consul("kv", "get", f"-http-addr={self.http}", "a/key"), "a value\n")

    def test_beyond_eight_gigabytes(self):
        if not SOAK:
            self.skipTest("only in a soak")
        state, ours = self.path("empty"), self.path("large.snap")
        state.write_bytes(b"")
        size = (8 << 30) + 1
        written = subprocess.run([PROGRAM, "write", state, ours, "7", "2", str(size)], timeout=600)
        self.assertEqual(written.returncode, 0)
        inspected = subprocess.run([self.consul, "snapshot", "inspect", ours], stdout=subprocess.PIPE, text=True, timeout=600)
        self.assertIn(str(size), inspected.stdout)

    def test_both_refuse_alike(self):
        good = gzip.decompress(self.saved().read_bytes())
        files = {member.name: member for member in tarfile.open(fileobj=io.BytesIO(good))}
        with tarfile.open(fileobj=io.BytesIO(good)) as unpacked:
            meta, state = (unpacked.extractfile(files[name]).read() for name in ("meta.json", "state.bin"))
        whole = [("meta.json", meta), ("state.bin", state)]
        listed = sums(*whole)
        packed = gzip.compress(tar([*whole, ("SHA256SUMS", listed)]))
        cases = {
            "nothing": b"",
            "no gzip": b"this is no archive at all",
            "cut in the head": packed[:5],
            "cut behind the head": packed[:10],
            "cut in the middle": packed[: len(packed) // 2],
            "cut in the last bytes": packed[:-3],
            "no tar": gzip.compress(b"x" * 1024),
            "cut in a header": gzip.compress(tar(whole, 0)[:700]),
            "another file": gzip.compress(tar([*whole, ("other", b"x")])),
            "empty meta": gzip.compress(tar([("meta.json", b"{}"), whole[1]])),
            "a sum too few": gzip.compress(tar([*whole, ("SHA256SUMS", sums(whole[0]))])),
            "a sum too many": gzip.compress(tar([*whole, ("SHA256SUMS", listed + sums(("other", b"")))])),
            "a wrong sum": gzip.compress(tar([*whole, ("SHA256SUMS", sums(whole[0], ("state.bin", b"")))])),
            "no sum": gzip.compress(tar([*whole, ("SHA256SUMS", b"\n")])),
            "half a sum": gzip.compress(tar([*whole, ("SHA256SUMS", b"00")])),
            "more in the tar": gzip.compress(tar([*whole, ("SHA256SUMS", listed)], 2048)),
            "more behind it": packed + b"more than eight bytes",
            "a wrong check of the gzip": packed[:-8] + bytes(4) + packed[-4:],
            "a wrong size": None,
            "a version to come": None,
        }  # fmt: skip
        for what, key, value in (("a wrong size", "Size", len(state) + 1), ("a version to come", "Version", 9)):
            changed = [("meta.json", json.dumps(json.loads(meta) | {key: value}).encode()), whole[1]]
            cases[what] = gzip.compress(tar([*changed, ("SHA256SUMS", sums(*changed))]))
        for what, archive in cases.items():
            with self.subTest(what):
                self.path("case.snap").write_bytes(archive)
                ours = self.run_ours("read", self.path("case.snap"), self.path("unread"))
                theirs = self.put("/v1/snapshot", archive)
                # The two digests of the list come in Go's random order; so does which one is missed first.
                either = ("meta.json", "state.bin") if what == "empty meta" else ("", "")
                self.assertEqual(ours.stderr.strip().replace(*either), theirs.replace(*either))


if __name__ == "__main__":
    unittest.main()
