"""Three servers that are killed, stopped and started again, under clients of the agent."""

import contextlib
import signal
import statistics
import subprocess
import sys
import time

from cases import HOPS, Case
from clients import Load
from stage import ROOT, SOAK, Stage, Waiting, until

sys.path[:0] = [str(ROOT / "tests/interop"), str(ROOT / "tests/interop/dialogues")]

from speaker import OPTIONS, Speaker, pack

ROUNDS = 10 if SOAK else 1
STOPPED = 3.0  # seconds for which a server stands still at least: all time-outs of raft
SLACK = 0.5  # seconds that two medians may differ by chance


class Cluster:
    """The three servers of a stage, and the faults that they can have."""

    def __init__(self, stage):
        self.servers, self.agent = stage.servers, stage.agent
        self.addresses = [f"{ip}:{port}" for ip, port in stage.servers.addresses]

    def leader(self):
        return until(lambda: [self.addresses.index(self.agent.get("/v1/status/leader").json)], "there is a leader")[0]

    @contextlib.contextmanager
    def without(self, which):
        """kill -9, and started again after the block."""
        self.servers.kill(which)
        try:
            yield
        finally:
            self.servers.launch(which)

    def a_leader_is_killed(self, load):
        with self.without(self.leader()):
            load.goes_on()

    def a_follower_is_killed(self, load):
        with self.without((self.leader() + 1) % 3):
            load.goes_on()

    def a_leader_stands_still(self, load):
        leader = self.leader()
        self.turn_away(leader)
        self.servers.signal(leader, signal.SIGSTOP)
        try:
            load.goes_on(STOPPED)
        finally:
            self.servers.signal(leader, signal.SIGCONT)

    def all_are_killed(self, load):
        del load
        for which in range(3):
            self.servers.kill(which)
        for which in range(3):
            self.servers.launch(which)

    FAULTS = [a_leader_is_killed, a_follower_is_killed, a_leader_stands_still, all_are_killed]

    def turn_away(self, which):
        """Has the agent ask another server: it leaves one that has answered with an error.

        One that it asks while it stands still it leaves when the gossip says so, after 5 s or more."""

        def asks_it():
            begin = len(self.agent.process.lines)
            self.agent.put("/v1/session/create", {"NodeChecks": ["nope"]})
            return self.agent.process.wait_for_line(r"RPC failed to server: method=Session.Apply server=(\S+)", since=begin)[1] == self.addresses[which]

        until(asks_it, f"the agent asks {self.addresses[which]}")

    def has(self, which, prefix):
        """{key without the prefix: value} that one server has by itself."""
        speaker = Speaker(self.servers.addresses[which])
        error, answer = speaker.call("KVS.List", pack(OPTIONS | {"Datacenter": "dc1", "Key": prefix, "AllowStale": True}))
        if error:
            raise ValueError(error)
        return {entry["Key"].decode().removeprefix(prefix): entry["Value"].decode() for entry in answer["Entries"]}

    def have(self, prefix, entries):
        """Waits until every server has all of them."""
        for which, name in enumerate(self.servers.names):
            until(
                lambda which=which: entries.items() <= self.has(which, prefix).items(),
                lambda which=which, name=name: f"{name} lacks {sorted(entries.keys() - self.has(which, prefix).keys())}",
            )  # fmt: skip


class Faults(Case):
    def setUp(self):
        self.cluster = Cluster(self.stage)

    def test_no_write_is_lost_and_histories_are_linearizable(self):
        # In a soak real Consul servers have the same faults by turns, and writes pause no longer with ours.
        with contextlib.ExitStack() as ending:
            stages = [self.stage]
            if SOAK and not self.stage.reference:
                stages.append(Stage(reference=True, servers=3))
                ending.callback(stages[1].end)
            rounds = [[self.play(stage) for stage in stages] for _ in range(ROUNDS)]
        for fault in rounds[0][0]:
            seconds = [sorted(one[number][fault] for one in rounds) for number in range(len(stages))]
            print(f"{fault}: no write for {'; with Consul for '.join(' '.join(f'{s:.2f}' for s in of) for of in seconds)} s", flush=True)
            for theirs in seconds[1:]:
                self.assertLess(statistics.median(seconds[0]), statistics.median(theirs) + SLACK)

    def play(self, stage):
        """Every fault once under clients: {fault: seconds without a write}"""
        root, cluster, silences = self.unique("faults"), Cluster(stage), {}
        with Load(stage.agent, root) as load:
            load.goes_on()
            for fault in Cluster.FAULTS:
                load.era += 1
                begin = time.monotonic()
                fault(cluster, load)
                load.goes_on(1)
                cluster.have(f"{root}/", load.kept())
                silences[fault.__name__] = load.silence(begin, time.monotonic())
        cluster.have(f"{root}/", load.kept())
        self.assertEqual(load.wrong(), {})
        known = sum(operation.result is not None for _, operation in load.history())
        self.assertGreater(known, 100)
        print(f"{len(load.history())} operations, {known} with an outcome; {len(load.kept())} keys written once", flush=True)
        return silences

    @contextlib.contextmanager
    def another_leads(self):
        """The leader is killed; the block begins when another one takes writes."""
        key = self.unique("led")
        with self.cluster.without(self.cluster.leader()):
            until(lambda: self.agent.put(f"/v1/kv/{key}", "x").json is True, "another one leads")
            yield
        self.cluster.have(key, {"": "x"})

    def test_writes_wait_for_the_next_leader(self):
        if self.stage.reference:
            self.skipTest("a follower of Consul says that the connection was refused")
        root, leader = self.unique("waits"), self.cluster.leader()
        # The agent keeps its connection to a server that was restarted until a call fails on it, and repeats no write.
        for which in (leader + 1) % 3, (leader + 2) % 3, leader:
            self.cluster.turn_away(which)

        def write(number):
            answer = self.agent.put(f"/v1/kv/{root}/{number}", "x")
            if answer.text.endswith("EOF"):  # the follower had not seen yet that its connection has ended
                answer = self.agent.put(f"/v1/kv/{root}/{number}", "x")
            return answer

        with self.cluster.without(leader):
            waiting = [Waiting(lambda number=number: write(number)) for number in range(20)]
            for one in waiting:
                self.assert_done(one.answer(), True)
        seconds = sorted(one.seconds for one in waiting)
        print(f"20 writes waited for {seconds[0]:.2f} to {seconds[-1]:.2f} s", flush=True)
        ends = sorted(one.ended for one in waiting)
        self.assertLess(ends[-1] - ends[0], 0.25, "they go on when there is a leader, not when they happen to look")
        self.cluster.have(f"{root}/", {str(number): "x" for number in range(20)})

    def test_a_blocking_query_outlives_the_leader(self):
        key = self.unique("blocked")
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "1"), True)
        index = self.agent.get(f"/v1/kv/{key}").index
        waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=index, wait="60s")
        self.assertTrue(waiting.waits())
        with self.another_leads():
            if not waiting.waits():  # the agent had asked that one itself, or Consul's follower passes its end on: ask again
                self.assertRegex(waiting.answer().text, f"^({HOPS})+EOF$")
                waiting = self.agent.meanwhile(f"/v1/kv/{key}", index=index, wait="60s")
                self.assertTrue(waiting.waits())
            self.assert_done(self.agent.put(f"/v1/kv/{key}", "2"), True)
            self.assertEqual(self.assert_done(waiting.answer(limit=8)).json[0]["Value"], "Mg==")

    def test_a_session_and_its_lock_outlive_the_leader(self):
        key = self.unique("lock")
        session = self.assert_done(self.agent.put("/v1/session/create", {"TTL": "10s", "LockDelay": "0s"})).json["ID"]
        self.assert_done(self.agent.put(f"/v1/kv/{key}", "x", acquire=session), True)
        with self.another_leads():
            self.assertEqual(self.agent.get(f"/v1/kv/{key}").json[0]["Session"], session)
            self.assertEqual([one["ID"] for one in self.assert_done(self.agent.put(f"/v1/session/renew/{session}")).json], [session])
            renewed = time.monotonic()
            if SOAK:  # nobody renews it any more
                until(lambda: "Session" not in self.agent.get(f"/v1/kv/{key}").json[0], "it ends")
                self.assertTrue(10 <= time.monotonic() - renewed < 45)

    def test_consul_lock_outlives_the_leader(self):
        key = self.unique("lock")
        holder = self.running("lock", key, "exec tail -f /dev/null")
        session = until(lambda: self.agent.get(f"/v1/kv/{key}/.lock").json[0]["Session"], "it is held")
        with self.another_leads():
            with self.assertRaises(subprocess.TimeoutExpired, msg=holder.log):  # it gives up after three errors, a second apart
                holder.child.wait(4)
            self.assertEqual(self.agent.get(f"/v1/kv/{key}/.lock").json[0]["Session"], session)
            holder.signal(signal.SIGINT)
            holder.wait()
            self.assertEqual(self.agent.get(f"/v1/kv/{key}", keys=True).status, 404)
