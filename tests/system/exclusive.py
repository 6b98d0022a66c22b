#!/usr/bin/env python3
"""A plugin that holds what a second instance cannot, swapped under load: its counter neither skips nor repeats."""

import concurrent.futures
import fcntl
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import wire
from callers import Callers
from certificates import Authority, client_context
from process import Process, settles
from server import BINARY, SANITIZED, SOAK, Server, command
from swap import VERSIONS

EXCLUSIVE = 65
CLIENTS = 4
PAUSE = 0.002  # seconds between two connections of a client
SWAPS = 100 if SOAK else 5 if SANITIZED else 10
STEP_BACK = "cannot go on from what .* has written.*swapped.json aside"


def ask(address, tls=None):
    """What one connection is told; under TLS with a context `tls`."""
    with wire.dial(address) as clear, wire.handshake(clear, tls) if tls else clear as connection:
        wire.send(connection, bytes([EXCLUSIVE]))
        return wire.read_to_end(connection)


class Counting(Callers):
    """Clients, and the numbers that they were told. Each connection gets one, also while nobody has the counter."""

    def __init__(self, address, tls=None):
        self.address, self.tls, self.numbers = address, tls, []
        super().__init__(self.count, CLIENTS, PAUSE)

    def count(self):
        self.numbers.append(int(ask(self.address, self.tls)))

    def end(self):
        """The numbers, in their order."""
        if errors := super().end():
            raise AssertionError(f"{len(errors)} connections failed: {errors[:3]}")
        return sorted(self.numbers)


class Exclusive(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="sy-exclusive-")
        self.addCleanup(scratch.cleanup)
        self.directory = pathlib.Path(scratch.name)
        for file in VERSIONS.glob("exclusive_*.so"):
            shutil.copy(file, self.directory)
            (self.directory / file.name).chmod(0o755)
        # Another version that is as good: a version is its bytes.
        other = shutil.copy(self.directory / "exclusive_good.so", self.directory / "exclusive_good_too.so")
        with other.open("ab") as end:
            end.write(b"\0")  # behind all that is loaded

    def server(self, version="good", tls=None, **swap):
        return Server(
            tls=tls,
            limits={"control_timeout": "4s", "probe_timeout": "4s"},
            swap={"window": "60s", "pause": "10s", "trial_timeout": "10s", **swap},
            plugins={
                "exclusive": {
                    "library": self.directory / f"exclusive_{version}.so",
                    "config": {"file": self.directory / "counter"},
                }
            },
        )

    def swap(self, server, version, expected=0):
        words = ["plugin", "swap", "exclusive", self.directory / f"exclusive_{version}.so", "--socket", server.socket]
        if expected:
            return command(*words, expected=expected)
        return json.loads(command(*words, "--json").splitlines()[-1])

    def generation(self, server):
        return next(plugin for plugin in server.status()["plugins"])["generation"]

    def test_counts_on_through_every_swap(self):
        with self.server() as server:
            counting = Counting(server.address)
            pauses = []
            try:
                for number in range(SWAPS):
                    answer = self.swap(server, ("good_too", "good")[number % 2])
                    self.assertEqual((answer["generation"], answer["window_ms"]), (number + 2, 0))
                    pauses.append(answer["pause_us"])
                    plugin = lambda: next(plugin for plugin in server.status()["plugins"])
                    self.assertTrue(settles(lambda: len(plugin()["generations"]) == 1))
            finally:
                numbers = counting.end()
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
            self.assertGreater(len(numbers), SWAPS)
            print(f"{len(numbers)} connections, {SWAPS} swaps, pause median {sorted(pauses)[SWAPS // 2] / 1000:.1f} ms, "
                  f"worst {max(pauses) / 1000:.1f} ms", flush=True)

            said = command("plugin", "rollback", "exclusive", "--socket", server.socket)
            self.assertIn(f"serves as generation {SWAPS + 2}", said)

    def test_takes_over_what_the_one_before_has_registered(self):
        answerer = shutil.copy(VERSIONS / "answerer_exclusive.so", self.directory / "answerer.so")
        answerer.chmod(0o755)
        plugins = {"netrpc": {"library": "netrpc.so"}, "answerer": {"library": answerer}}
        with Server(plugins=plugins, swap={"pause": "10s"}) as server, wire.dial(server.address) as connection:
            wire.send(connection, bytes([wire.RPC]))
            for number in range(4):
                wire.call(connection, wire.request(number, "Answer.Now"), wire.response(number, "Answer.Now"))
                command("plugin", "swap", "answerer", answerer, "--socket", server.socket)
                answerers = lambda: next(each for each in server.status()["plugins"] if each["name"] == "answerer")
                self.assertTrue(settles(lambda: len(answerers()["generations"]) == 1))

    def test_its_start_is_tried_elsewhere_though_it_requires_an_interface(self):
        plugins = {"netrpc": {"library": "netrpc.so"}, "answerer": {"library": VERSIONS / "answerer_exclusive.so"}}
        with Server(plugins=plugins, swap={"pause": "10s"}) as server, wire.dial(server.address) as connection:
            swap = ("plugin", "swap", "--socket", server.socket, "answerer")
            self.assertRegex(command(*swap, VERSIONS / "answerer_crash_in_init.so", expected=1), r"a trial of init\(\) failed: ")
            wire.call(connection, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"), bytes([wire.RPC]))
            command(*swap, VERSIONS / "answerer_needs_provider.so")  # it fails there, and only there
            wire.call(connection, wire.request(2, "Answer.Now"), wire.response(2, "Answer.Now"))

    def test_a_version_that_cannot_go_on_gives_back(self):
        cases = {
            "opens_in_check": r"does not take its config at .*: file: is locked by another",
            "fail_in_start": r"start\(\) failed: no memory for the table",
            "fail_in_take_over": r"take_over\(\) failed: the term is smaller",
            "unwell": r"health\(\) failed: the index does not fit the file",
            "unwell_for_good": r"health\(\) failed: the index does not fit the file",
            "no_answer": r"generation \d+ did not answer a trial connection of protocol test\.exclusive within 1 s",
            "hang_in_take_over": r"take_over\(\) did not return within 4 s",
            "hang_in_health": r"health\(\) did not return within 4 s",
        }
        with self.server(trial_timeout="1s") as server:
            counting = Counting(server.address)
            try:
                for version, sentence in cases.items():
                    with self.subTest(version=version):
                        self.assertRegex(self.swap(server, version, expected=1), sentence)
                        self.assertEqual(self.generation(server), 1)
                        reached = len(counting.numbers)
                        self.assertTrue(settles(lambda: len(counting.numbers) > reached + 10), "the old one counts on")
                        why = command("plugin", "why", "exclusive", "--socket", server.socket)
                        self.assertRegex(why, r"last swap +failed: plugin exclusive: " + ".*" + sentence)
            finally:
                numbers = counting.end()
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))

    def test_one_whose_health_is_overdue_keeps_what_it_has(self):
        with self.server("hang_in_health") as server:
            server.wait_for_line("plugin.exclusive: not well: ")
            self.assertIn("try again later", self.swap(server, "good", expected=1))
            self.assertEqual(ask(server.address), b"1\n")

    def test_is_spoken_with_once_it_has_taken_over(self):
        with self.server() as server:
            lines = command("plugin", "swap", "exclusive", self.directory / "exclusive_answers.so", "--json", "--socket", server.socket)
            phases = [json.loads(line).get("phase") for line in lines.splitlines()]
            self.assertEqual(phases[-5:-1], ["activated", "healthy", "answered", "flipped"])

    def test_a_hand_over_that_takes_too_long_is_undone(self):
        with self.server(pause="1s") as server:
            counting = Counting(server.address)
            try:
                said = self.swap(server, "slow_in_take_over", expected=1)
                self.assertRegex(said, r"the hand-over had taken .* when it was taken back, and swap.pause is 1 s")
                self.assertEqual(self.generation(server), 1)
                reached = len(counting.numbers)
                self.assertTrue(settles(lambda: len(counting.numbers) > reached + 10))
            finally:
                numbers = counting.end()
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))

    def test_who_comes_meanwhile_waits_as_a_descriptor_and_under_tls(self):
        authority = Authority(self.directory / "authority")
        certificate, key = authority.issue("server")
        tls = {"ca": authority.certificate, "certificate": certificate, "key": key}
        with self.server("slow_descriptors", tls, trial_timeout="1s") as server:
            clients = Counting(server.address), Counting(server.address, client_context(authority))
            try:
                self.swap(server, "slow_descriptors")
                self.swap(server, "no_answer", expected=1)
            finally:
                numbers = sorted(number for each in clients for number in each.end())
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))

    def test_a_server_that_is_stopped_meanwhile_says_how_the_swap_has_ended(self):
        with self.server() as server:
            file = self.directory / "exclusive_slow_in_take_over.so"
            swap = Process([BINARY, "plugin", "swap", "exclusive", file, "--socket", server.socket])
            self.addCleanup(swap.kill)
            swap.wait_for_line("started")
        self.assertIn(swap.wait(), (0, 1), swap.log)  # 1: the signal came before the hand-over

    def test_one_that_has_quiesced_is_offered_no_connection(self):
        with self.server("closes") as server, concurrent.futures.ThreadPoolExecutor() as beside:
            swapped = beside.submit(self.swap, server, "slow_in_take_over")
            server.wait_for_line("exclusive takes over")
            self.assertEqual(ask(server.address), b"1\n")
            swapped.result()

    def test_no_swap_is_advised_that_would_be_refused(self):
        with self.server("never_ends") as server:
            self.assertIn("the disk is full: restart the server", self.swap(server, "fail_in_take_over", expected=1))
            self.assertNotIn("swap again", command("plugin", "why", "exclusive", "--socket", server.socket))
            self.assertIn("may still be at work: restart the server", self.swap(server, "good", expected=1))

    def test_when_neither_can_go_on_the_others_serve(self):
        with self.server("never_goes_on", pause="1s") as server:
            callers = Callers(lambda: ask(server.address), CLIENTS, PAUSE)
            said = self.swap(server, "slow_in_take_over", expected=1)
            self.assertEqual(callers.end(), [], "who has waited is not left to wait on")
            self.assertRegex(said, r"generation 1 cannot go on, either: .*the disk is full: mend that and swap again, or restart the server; before that: .*swap.pause is 1 s")
            self.assertEqual(ask(server.address), b"", "nobody has the tag")
            self.assertEqual((server.status()["ready"], server.metrics()["switchyard_host_plugins_unwell"]), (False, 1))
            self.swap(server, "good")
            self.assertTrue(server.status()["ready"])
            counting = Counting(server.address)
            self.assertTrue(settles(lambda: len(counting.numbers) > 10))
            counting.end()

    def test_a_dry_run_says_what_it_has_not_tried(self):
        with self.server() as server:
            dry_run = lambda: command("reload", "--dry-run", "--socket", server.socket)
            server.file.write_text(server.file.read_text().replace("exclusive_good.so", "exclusive_good_too.so"))
            self.assertNotIn("is exclusive", dry_run())
            server.file.write_text(server.file.read_text().replace("/counter", "/no/such/counter"))
            self.assertIn("is exclusive: whether it can take what its new config names", dry_run())

    def test_says_first_that_there_is_no_way_back(self):
        with self.server() as server:
            words = ["exclusive", self.directory / "exclusive_one_way.so", "--socket", server.socket]
            self.assertIn("one way: ", command("plugin", "swap", *words, "--dry-run"))
            self.assertRegex(command("plugin", "swap", *words), "planned +one way: the version that serves cannot go on")
            refusal = r"hands over in no format that version 1\.0\.0 reads"
            self.assertRegex(self.swap(server, "good", expected=1), refusal)
            self.assertEqual(self.generation(server), 3, "after that of the plan")
            words[1] = self.directory / "exclusive_good.so"
            self.assertRegex(command("plugin", "swap", *words, "--dry-run", expected=1), refusal)

    def test_nobody_goes_there_unless_the_disk_takes_the_record(self):
        with self.server() as server:
            records = server.file.with_name("data") / "swapped.json"
            records.mkdir()
            refusal = f"this swap is one way, .* but {records} cannot be written"
            self.assertRegex(self.swap(server, "one_way", expected=1), refusal)
            server.file.write_text(server.file.read_text().replace("exclusive_good.so", "exclusive_crash_in_serve.so"))  # one way too
            self.assertRegex(command("reload", "--socket", server.socket, expected=1), refusal)
            self.assertNotIn("exclusive takes over", server.log)
            self.assertEqual((self.generation(server), ask(server.address)), (1, b"1\n"))
            records.rmdir()
            self.swap(server, "one_way")

    def test_nor_when_it_fails_during_the_hand_over(self):
        with self.server() as server:
            records, gate = server.file.with_name("data") / "swapped.json", self.directory / "counter.gate"
            server.file.write_text(server.file.read_text().replace("exclusive_good.so", "exclusive_crash_in_serve.so"))
            for count, words in enumerate((["reload"], ["plugin", "swap", "exclusive", self.directory / "exclusive_crash_in_serve.so"]), 1):
                gate.touch()
                since = len(server.lines)
                asks = Process([BINARY, *words, "--socket", server.socket])
                self.addCleanup(asks.kill)
                server.wait_for_line("exclusive takes over", since)
                records.unlink()
                records.mkdir()
                gate.unlink()
                self.assertEqual(asks.wait(), 1)
                self.assertIn("this swap is one way, ", asks.log)
                self.assertEqual((self.generation(server), int(ask(server.address))), (1, count))
                records.rmdir()

    def test_neither_crashes_nor_a_rollback_lead_back_from_there(self):
        with self.server() as server:
            self.swap(server, "one_way")
            sha256 = server.status()["plugins"][0]["sha256"]
            Process.stop(server)
            for crashes in (1, 2):
                server.file.with_name("data").joinpath("crash").write_text(f"plugin=exclusive generation=2 sha256={sha256} signal=11 function=serve()\n")
                again = Process([BINARY, "serve", "--config", server.file])
                self.addCleanup(again.kill)
                again.wait_for_line(r"\bready\b")
                self.assertEqual(server.status()["plugins"][0]["sha256"], sha256)
                self.assertRegex(again.log, rf"has crashed {crashes} times?: it is started again, for 1\.0\.0 cannot go on")
                self.assertIn("has no version to go back to", command("plugin", "rollback", "exclusive", "--socket", server.socket, expected=1))
                again.stop()

    @unittest.skipIf(SANITIZED, "a sanitizer ends a process that crashes in its own way")
    def test_nor_does_a_crash_at_the_first_client_that_was_held(self):
        server = self.server()
        self.addCleanup(server.scratch.cleanup)
        self.addCleanup(server.kill)
        swap = Process([BINARY, "plugin", "swap", "exclusive", self.directory / "exclusive_crash_in_serve.so", "--socket", server.socket])
        self.addCleanup(swap.kill)
        server.wait_for_line("exclusive takes over")
        self.assertEqual(ask(server.address), b"")
        server.wait()
        self.assertIn("it is started again, for 1.0.0 cannot go on", command("check", "--config", server.file))

    def test_nor_does_a_copy_that_is_damaged(self):
        with self.server() as server:
            self.swap(server, "one_way")
            kept = server.file.with_name("data") / f"kept/exclusive-{server.status()['plugins'][0]['sha256'][:16]}.so"
            Process.stop(server)
            kept.chmod(0o700)
            kept.write_bytes(kept.read_bytes() + b"\0")
            for word in ("check", "serve"):
                self.assertRegex(command(word, "--config", server.file, expected=1), STEP_BACK)

    def test_nor_does_a_start_at_which_the_new_version_fails(self):
        with self.server() as server:
            self.swap(server, "one_way")
            Process.stop(server)
            server.file.write_text(server.file.read_text().replace("[host]\n", '[host]\non_plugin_failure = "continue"\n'))
            with (self.directory / "counter").open() as held:
                fcntl.flock(held, fcntl.LOCK_EX)
                again = Process([BINARY, "serve", "--config", server.file])
                self.addCleanup(again.kill)
                again.wait_for_line(r"\bready\b")
            for words in (["plugin", "swap", "exclusive"], ["plugin", "swap", "exclusive", "--dry-run"], ["reload", "--discard"]):
                self.assertRegex(command(*words, "--socket", server.socket, expected=1), STEP_BACK)
            command("reload", "--keep", "--socket", server.socket)
            advice = again.wait_for_line(r'does not serve; "switchyard (.*)" tries it again')[1]
            command(*advice.split(), "--socket", server.socket)
            self.assertTrue(server.status()["ready"])
            self.assertIn("cannot go on from what", command("plugin", "rollback", "exclusive", "--socket", server.socket, expected=1))
            again.stop()

    def test_nor_is_the_operator_sent_back(self):
        with self.server() as server:
            self.swap(server, "one_way")
            self.assertRegex(command("reload", "--socket", server.socket, expected=1), "to keep it; what the file says cannot go on")
            self.assertRegex(command("reload", "--keep", "--socket", server.socket), r"that plugin swap has brought\n")
            Process.stop(server)
            self.assertRegex(command("check", "--config", server.file), r"swapped\.json says\n")
            server.file.write_text(server.file.read_text() + '[plugin.missing]\nlibrary = "missing.so"\n')
            self.assertIn("aside; but exclusive was swapped one way", command("check", "--config", server.file, expected=1))

    def test_nor_is_a_restart_advised_after_a_downgrade(self):
        installed = self.directory / "exclusive_good.so"
        before = shutil.copy(installed, self.directory / "before.so")
        with self.server() as server:
            (self.directory / "exclusive_one_way.so").replace(installed)
            command("plugin", "swap", "exclusive", "--socket", server.socket)
            before.replace(installed)
            said = command("reload", "--dry-run", "--keep", "--socket", server.socket)
            self.assertRegex(said, f"the next start will refuse it too: .*{STEP_BACK}")

    def test_nor_does_it_to_take_the_plugin_out_and_in(self):
        with self.server() as server:
            self.swap(server, "one_way")
            with_it = server.file.read_text()
            server.file.write_text(with_it.partition("[plugin.")[0])
            command("reload", "--socket", server.socket)
            server.wait_for_line(r"plugin\.exclusive: unloaded .*generation=2")
            third = self.directory / "exclusive_crash_in_serve.so"
            server.file.write_text(with_it.replace("exclusive_good.so", third.name))
            self.assertNotIn("in the place of", command("check", "--config", server.file), "a start would take another version")
            server.file.write_text(with_it)
            self.assertRegex(command("reload", "--socket", server.socket, expected=1), STEP_BACK)
            server.file.write_text(with_it.replace("exclusive_good.so", "exclusive_one_way.so"))
            command("reload", "--socket", server.socket)
            self.assertIn("cannot go on from what", command("plugin", "rollback", "exclusive", "--socket", server.socket, expected=1))

    def test_nor_to_start_once_without_it_until_a_third_version_has_come(self):
        with self.server() as server:
            self.swap(server, "one_way")
            with_it = server.file.read_text()
            server.file.write_text(with_it.partition("[plugin.")[0])
            Process.stop(server)
            again = Process([BINARY, "serve", "--config", server.file])
            self.addCleanup(again.kill)
            again.wait_for_line(r"\bready\b")
            server.file.write_text(with_it)
            self.assertRegex(command("reload", "--socket", server.socket, expected=1), STEP_BACK)
            server.file.write_text(with_it.replace("exclusive_good.so", "exclusive_crash_in_serve.so"))
            command("reload", "--socket", server.socket)
            self.assertEqual(json.loads((server.file.with_name("data") / "swapped.json").read_text())["plugins"], {})
            again.stop()

    def test_one_that_hangs_while_it_lets_go_serves_no_more(self):
        with self.server() as server:
            self.swap(server, "hang_in_quiesce")
            said = self.swap(server, "good", expected=1)
            self.assertRegex(said, r"quiesce\(\) did not return within 4 s.* in memory: restart the server")
            offset = server.wait_for_line(r"a call hangs in plugin exclusive generation 2 at offset (0x\w+)")[1]
            self.assertRegex(subprocess.check_output(["addr2line", "-fe", self.directory / "exclusive_hang_in_quiesce.so", offset]), b"^quiesce")
            self.assertIn("may still be at work: restart the server", self.swap(server, "good", expected=1))

    def test_hands_nothing_to_another_plugin(self):
        with self.server() as server:
            self.assertIn("is test.exclusive and hands nothing over to test.other", self.swap(server, "other", expected=1))

    def test_one_that_does_not_let_go_serves_on(self):
        with self.server() as server:
            answer = self.swap(server, "fail_in_quiesce")
            self.assertEqual(answer["generation"], 2)
            said = self.swap(server, "good", expected=1)
            self.assertRegex(said, r"quiesce\(\) failed: a write is in flight")
            counting = Counting(server.address)
            self.assertTrue(settles(lambda: len(counting.numbers) > 10))
            numbers = counting.end()
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))


if __name__ == "__main__":
    unittest.main()
