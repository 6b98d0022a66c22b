#!/usr/bin/env python3
"""Archives of the catalog's state over tag 5, as `consul snapshot` asks for them: from a leader, a follower, and to a Consul.

A real Consul 1.8.7 reads them too.
"""

import concurrent.futures
import gzip
import hashlib
import io
import json
import pathlib
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "dialogues"))

from catalog_nodes import LIMIT, Clustered, Member  # first: it says where the others are
from backups import RESTORE, SAVE, ask, split
from callers import Callers
from certificates import Authority
import consul
from process import freeze, needs
from raft_nodes import address, until
from server import PLUGINS, ROOT, command
from speaker import Speaker, decode, pack

VALUE = bytes(range(256)) * 2000


def files(archive):
    """{name: content}, once the digests are right."""
    with tarfile.open(fileobj=io.BytesIO(gzip.decompress(archive))) as tar:
        found = {member.name: tar.extractfile(member).read() for member in tar}
    for line in found.pop("SHA256SUMS").decode().splitlines():
        digest, name = line.split()
        assert hashlib.sha256(found[name]).hexdigest() == digest, name
    return found


def with_records(archive, records):
    """`archive` with more at the end of its state."""
    content = files(archive)
    content["state.bin"] += records
    content["meta.json"] = json.dumps(json.loads(content["meta.json"]) | {"Size": len(content["state.bin"])}).encode()
    content["SHA256SUMS"] = "".join(f"{hashlib.sha256(data).hexdigest()}  {name}\n" for name, data in content.items()).encode()
    tar = b""  # tarfile would fill its last record, which no server takes
    for name, data in content.items():
        entry = tarfile.TarInfo(name)
        entry.size = len(data)
        tar += entry.tobuf() + data + bytes(-len(data) % tarfile.BLOCKSIZE)
    return gzip.compress(tar + bytes(2 * tarfile.BLOCKSIZE), compresslevel=1)


def keys(state):
    """{key: value} of a state."""
    _, at = decode(state)
    found = {}
    while at < len(state):
        kind = state[at]
        record, at = decode(state, at + 1)
        if kind == 2:
            found[record["Key"].decode()] = record["Value"]
    return found


def held(member):
    """{key: value} that a server has itself."""
    return keys(files(ask(member.at, AllowStale=True)[1])["state.bin"])


def put(address, key, value):
    entry = {"CreateIndex": 0, "Flags": 0, "Key": key, "LockIndex": 0, "ModifyIndex": 0, "Session": "", "Value": value}
    request = {"Datacenter": "dc1", "DirEnt": entry, "Op": "set", "Token": ""}
    speaker = Speaker(split(address))
    error, _ = speaker.call("KVS.Apply", pack(request))
    speaker.close()
    return not error


class Archives(Clustered):
    def check(self, answer, archive, members):
        self.assertEqual((answer["Error"], answer["KnownLeader"]), (b"", True))
        content = files(archive)
        self.assertEqual(keys(content["state.bin"]), {"a/key": VALUE, "another": b"1"})
        meta = json.loads(content["meta.json"])
        self.assertEqual((meta["Size"], meta["Index"]), (len(content["state.bin"]), answer["Index"]))
        self.assertEqual(
            sorted(server["Address"] for server in meta["Configuration"]["Servers"]), sorted(member.at for member in members)
        )
        return meta

    def test_every_server_gives_one(self):
        members = self.cluster(3)
        until(lambda: put(members[0].at, "a/key", VALUE), "a leader")
        self.assertTrue(put(members[0].at, "another", b"1"))
        for member in members:  # two of them ask the leader
            self.check(*ask(member.at), members)
        for member in members:
            until(lambda member=member: ask(member.at, AllowStale=True)[0]["Index"] == ask(member.at)[0]["Index"], "all that was written")
            self.check(*ask(member.at, AllowStale=True), members)

    def test_a_server_that_has_never_had_a_state_gives_none(self):
        (member,) = self.cluster(3, started=1)
        self.assertEqual(ask(member.at, AllowStale=True)[0]["Error"], b"No cluster leader")

    def test_who_waits_for_a_leader_holds_up_neither_a_stale_save_nor_the_end(self):
        (member,) = self.cluster(3, started=1, catalog={"rpc_hold_timeout": "5m"})
        for _ in range(6):
            waiting = self.enterContext(socket.create_connection(split(member.at), LIMIT))
            waiting.sendall(b"\x05" + pack({"AllowStale": False, "Datacenter": "dc1", "Op": 0, "Token": ""}))
            waiting.shutdown(socket.SHUT_WR)
        self.assertEqual(ask(member.at, AllowStale=True)[0]["Error"], b"No cluster leader")
        member.server.stop()
        self.assertNotIn("was cut", member.server.log)

    def test_a_consul_reads_it(self):
        binary = consul.installed()
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", VALUE), "a leader")
        self.assertTrue(put(member.at, "another", b"1"))
        answer, archive = ask(member.at)
        meta = self.check(answer, archive, [member])
        with tempfile.NamedTemporaryFile() as file:
            file.write(archive)
            file.flush()
            done = subprocess.run([binary, "snapshot", "inspect", file.name], capture_output=True, text=True, timeout=LIMIT)
        self.assertEqual(done.returncode, 0, done.stderr)
        said = done.stdout.split()
        self.assertEqual(
            dict(zip(said[::2], said[1::2])),
            {"Version": "1"} | {key: str(meta[key]) for key in ("ID", "Size", "Index", "Term")},
        )

    def test_a_state_comes_back(self):
        members = self.cluster(3)
        until(lambda: put(members[0].at, "a/key", VALUE), "a leader")
        _, archive = ask(members[0].at)
        until(lambda: all(ask(each.at, AllowStale=True)[1] for each in members), "each has a state to give")
        for member in members:  # two of them ask the leader
            until(lambda member=member: put(member.at, "another", b"2"), "a write")
            until(lambda: all("another" in held(each) for each in members), "none is only behind")
            logged = {each: len(each.server.lines) for each in members}
            answer, rest = ask(member.at, body=archive, Op=RESTORE)
            self.assertEqual((answer["Error"], rest), (b"", b""))
            for each in members:
                until(lambda each=each: held(each) == {"a/key": VALUE}, "the state that was saved")
                each.server.wait_for_line("a snapshot has replaced the state", since=logged[each])
        self.assertTrue(put(members[0].at, "after", b"3"))
        for each in members:
            until(lambda each=each: held(each) == {"a/key": VALUE, "after": b"3"}, "what was written since")

    def test_the_leader_adds_what_that_of_another_datacenter_lacks(self):
        (here,), (there,) = self.cluster(1), self.cluster(1, catalog={"datacenter": "dc2"})
        archive = until(lambda: ask(there.at, Datacenter="dc2")[1], "an archive")
        speaker = Speaker(split(here.at))
        self.addCleanup(speaker.close)
        known = lambda: [each["Datacenter"] for each in speaker.call("FederationState.List", pack({}))[1].get("States") or []]  # noqa: E731
        until(lambda: b"dc1" in known(), "it leads")
        self.assertEqual(ask(here.at, archive, Op=RESTORE)[0]["Error"], b"")
        until(lambda: b"dc1" in known(), "its own record")

    def test_a_backup_of_consul_is_taken(self):
        """Of a real 1.8.7, with records that nothing here works with."""
        recorded = (ROOT / "tests/vectors/consul-1.8.7/snapshot/snapshot-save.s2c.bin").read_bytes()
        backup = recorded[recorded.index(b"\x1f\x8b") :]
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", VALUE), "a leader")
        answer, _ = ask(member.at, body=backup, Op=RESTORE)
        self.assertEqual(answer["Error"], b"")
        self.assertEqual(held(member), keys(files(backup)["state.bin"]))
        self.assertTrue(put(member.at, "after", b"3"))

    def test_a_damaged_archive_changes_nothing(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", VALUE), "a leader")
        _, archive = ask(member.at)
        self.assertTrue(put(member.at, "another", b"1"))
        for damaged, why in (
            (b"", "failed to decompress snapshot: EOF"),
            (archive[:5], "failed to decompress snapshot: unexpected EOF"),
            (archive[: len(archive) // 2], "failed to read snapshot file: failed to read or write snapshot data: unexpected EOF"),
        ):
            answer, _ = ask(member.at, body=damaged, Op=RESTORE)
            self.assertEqual(answer["Error"].decode(), why)
            member.server.wait_for_line(f"restoring an archive has failed why={why}")
        self.assertEqual(held(member), {"a/key": VALUE, "another": b"1"})
        self.assertEqual(ask(member.at, body=archive, Op=RESTORE)[0]["Error"], b"")
        member.server.wait_for_line("has put an archive in the place of the cluster's state")

    def test_no_archive_fills_the_disk(self):
        disk = self.enterContext(tempfile.TemporaryDirectory(prefix="sy-disk-"))
        mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m", "none", disk], capture_output=True, timeout=LIMIT)
        needs(mounted.returncode == 0, "only root can mount")
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True, timeout=LIMIT)
        (member,) = self.cluster(1, catalog={"data_dir": f"{disk}/catalog"})
        until(lambda: put(member.at, "a/key", b"1"), "a leader")
        _, archive = ask(member.at)
        self.assertIn(b"half of what is free", ask(member.at, with_records(archive, bytes(40 << 20)), Op=RESTORE)[0]["Error"])
        self.assertEqual(ask(member.at, archive, Op=RESTORE)[0]["Error"], b"")

    def test_one_brings_back_a_lone_server_that_has_lost_the_end_of_its_log(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "before", b"1"), "a leader")
        command("cluster", "snapshot", "--socket", member.server.socket)
        for _ in range(3):  # more than an election would put in their place
            self.assertTrue(put(member.at, "after", b"2"))
        member.server.stop()
        log, state = (pathlib.Path(member.plugins[name]["config"]["data_dir"]) for name in ("raft", "catalog"))
        for file in *log.glob("*.log"), *log.glob("begun-*"):
            file.unlink()
        member.start()
        member.server.wait_for_line("its only copy: save a stale backup, .* and start it again")
        _, archive = ask(member.at, AllowStale=True)
        member.server.stop()
        for directory in log, state:
            directory.rename(f"{directory}-aside")
        member.start()
        until(lambda: ask(member.at, archive, Op=RESTORE)[0]["Error"] == b"", "a leader that takes it")
        self.assertEqual(held(member), {"before": b"1", "after": b"2"})

    def test_the_file_of_another_plugin_is_called_so(self):
        (member,) = self.cluster(1)
        for other in "catalog", "netrpc":  # exclusive as well, and not
            said = command("plugin", "swap", "raft", PLUGINS / f"{other}.so", "--socket", member.server.socket, expected=1)
            self.assertIn(f"hands nothing over to dev.switchyard.{other}", said)

    def test_a_swap_waits_for_nobody(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", VALUE), "a leader")
        with socket.create_connection(split(member.at), LIMIT) as silent:
            silent.sendall(b"\x05" + pack({"AllowStale": False, "Datacenter": "dc1", "Op": RESTORE, "Token": ""}))
            self.assertEqual(held(member), {"a/key": VALUE})  # the other one is with the plugin by now
            command("plugin", "swap", "catalog", "--socket", member.server.socket)
            self.assertEqual(silent.recv(1), b"")
        self.assertEqual(held(member), {"a/key": VALUE})

    def test_a_swap_waits_for_no_dial_to_a_silent_leader(self):
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-catalog-"))) / "ca")
        certificate, key = authority.issue("server")
        tls = {"ca": authority.certificate, "certificate": certificate, "key": key, "verify_outgoing": True}
        members = self.cluster(2, tls=tls, raft={"verify_incoming_name": False})
        until(lambda: put(members[0].at, "a/key", b"1"), "a leader")
        follower, leader = sorted(members, key=lambda member: member.server.metrics()["switchyard_raft_leader"])
        patient = follower.server.file.read_text().replace('"1s"', '"60s"').replace("[limits]\n", '[limits]\ndial_timeout = "60s"\n')
        follower.server.file.write_text(patient)
        command("reload", "--socket", follower.server.socket)
        until(lambda: put(follower.at, "a/key", b"2"), "it knows the leader again")
        before = follower.server.metrics()["switchyard_host_connections_accepted_total"]
        freeze(leader.server.pid)  # its kernel takes the connection, and nobody answers the handshake
        with socket.create_connection(split(follower.at), LIMIT) as client:
            client.sendall(b"\x05" + pack({"Op": SAVE}))
            until(lambda: follower.server.metrics()["switchyard_host_connections_accepted_total"] >= before + 2, "the client and the dial")
            command("plugin", "swap", "catalog", "--socket", follower.server.socket)
            self.assertEqual(client.recv(1), b"")

    def test_a_follower_that_stops_tells_of_no_restore_that_it_has_not_passed_on(self):
        members = self.cluster(2)
        until(lambda: put(members[0].at, "a/key", b"1"), "a leader")
        follower = next(member for member in members if not member.server.metrics()["switchyard_raft_leader"])
        request = b"\x05" + pack({"Op": RESTORE}) + b"no archive"
        with socket.create_connection(split(follower.at), LIMIT) as client:
            client.sendall(request[:2])
            catalog = lambda: next(each for each in follower.server.status()["plugins"] if each["name"] == "catalog")  # noqa: E731
            until(lambda: catalog()["connections"] == 1, "the plugin has it")
            follower.server.signal(signal.SIGTERM)
            until(lambda: catalog()["state"] == "draining", "it dials no more")
            client.sendall(request[2:])
            self.assertNotEqual(decode(client.recv(4096))[0]["Error"], b"")

    def test_who_asks_during_a_swap_gets_an_archive(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", b"1"), "a leader")
        refusals = []
        for plugin in ("raft", "catalog"):
            savers = Callers(lambda: refusals.append(ask(member.at)[0]["Error"]), threads=2)
            for _ in range(5):
                command("plugin", "swap", plugin, "--socket", member.server.socket)
            cut = savers.end()
            self.assertEqual(set(refusals), {b""}, plugin)
            if plugin == "raft":  # the catalog cuts those that it has begun
                self.assertEqual(cut, [])

    def test_no_swap_cuts_a_restore_that_raft_has(self):
        (leader,) = self.cluster(1)
        leader.kill()
        leader.plugins["reader"] = {"library": "catalog_reader.so", "config": {"observes": True}}
        leader.start()
        leader.server.wait_for_line("plugin.reader: reads")
        until(lambda: put(leader.at, "a/key", VALUE), "a leader")
        _, archive = ask(leader.at)
        leader.server.file.write_text(leader.server.file.read_text().replace('"1s"', '"60s"'))
        command("reload", "--socket", leader.server.socket)  # so that it leads on while the other one stands still
        until(lambda: put(leader.at, "another", b"1"), "it leads again")
        follower = Member(self.enterContext(tempfile.TemporaryDirectory()), "s2", address(), False)
        self.addCleanup(follower.kill)
        command("cluster", "add", follower.name, follower.at, "--socket", leader.server.socket)
        swap = "plugin", "swap", "catalog", "--socket", leader.server.socket
        with concurrent.futures.ThreadPoolExecutor() as beside:
            freeze(follower.server.pid)
            try:
                restore = beside.submit(ask, leader.at, body=archive, Op=RESTORE)
                until(lambda: leader.server.metrics()["switchyard_raft_snapshots_received_total"], "raft has the state")
                since = len(leader.server.lines)
                self.assertIn("a backup is being restored", command(*swap, expected=1))
                leader.server.wait_for_line("plugin.reader: reads", since)  # it was given up for nothing
            finally:
                follower.server.child.send_signal(signal.SIGCONT)
            self.assertEqual(restore.result()[0]["Error"], b"")
        command(*swap)

    def test_what_is_refused(self):
        (member,) = self.cluster(1)
        until(lambda: put(member.at, "a/key", VALUE), "a leader")
        for request, error in (
            ({"Datacenter": "dc2"}, "No path to datacenter"),
            ({"Op": RESTORE, "AllowStale": True}, "stale not allowed for restore"),
            ({"Op": 9}, "unrecognized snapshot op '\\t'"),
        ):
            answer, rest = ask(member.at, body=bytes(1 << 20), **request)
            self.assertEqual((answer["Error"].decode(), rest), (error, b""))
        with socket.create_connection(split(member.at), LIMIT) as connection:
            connection.sendall(b"\x05\xc1")
            connection.shutdown(socket.SHUT_WR)
            self.assertEqual(connection.recv(1), b"")


if __name__ == "__main__":
    unittest.main()
