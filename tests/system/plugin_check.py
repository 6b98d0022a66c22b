"""`switchyard plugin check`: good plugins pass, and what is wrong with each bad one is said in a sentence."""

import concurrent.futures
import glob
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import server
from process import Process, settles

FAULTY = pathlib.Path(os.environ["SWITCHYARD_FAULTY"])
LIMIT = 400  # seconds; a machine that does other things as well

SITE = r" in a call of the plugin at offset 0x[0-9a-f]+ \(addr2line .*\) on thread loop-\d, during the end of a read$"

# version -> (case, finding)
FAULTS = {
    "adopts_and_fails": ("life", r"^init\(\) failed: it does not say why$"),
    "misses_its_backend": ("life", r"^init\(\) failed"),
    "leaves_a_descriptor": ("swaps", r"^\d+ descriptors more are open after 10 swaps \(.*/dev/null\): close what the plugin opens$"),
    "leaves_a_descriptor_each": ("connections", r"descriptors more are open after 400 connections"),
    "leaves_memory": ("swaps", r"^\d+ KiB of memory stay behind with each swap: free in destroy\(\)"),
    "leaves_memory_each": ("connections", r"^about [12]\d\d\d bytes of memory stay behind with each connection: free what"),
    "leaves_a_thread": ("swaps", r"crashed|threads more run after 10 swaps"),
    "leaves_a_timer": ("life", r"^its code had to stay in memory: 1 timer left: stop every timer, on its loop, before stop\(\) returns$"),
    "keeps_ticking": ("life", r"^it left 1 timer running after stop\(\): stop every timer, on its loop, before stop\(\) returns, also where no drain"),
    "joins_in_drain": ("swaps", r"^it left 1 thread behind when it was stopped without a drain\(\), .*: join every thread before stop\(\) returns$"),
    "falls_ill": ("connections", r", it was not well \(health\(\) failed: too many guests\), for which a server takes a new version back"),
    "never_drains": ("life", r"it did not drain within 10 s and was cut although no peer was left: .* call done\(\) of drain\(\)"),
    "miscounts_on_a_byte": ("nonsense", r"^while malformed connections came .*, it did not drain within 10 s and was cut although no peer"),
    "keeps_connections": ("connections", r"^\d+ of 400 connections stayed open 12 s after their peers had gone: close one whose peer"),
    "loses_places": ("connections", r"^while connections came and went, it ceased to give the answer of its trial: .* give back"),
    "crashes_on_a_byte": ("nonsense", r"^while malformed connections came \(--seed 1\), the process ended: it was ended by SIGSEGV" + SITE),
    "fails_on_a_byte": ("nonsense", r", it closed \d+ connections as internal, .* a server takes a new version back"),
    "drops_what_it_inherits": ("swaps", r"^after 20 swaps, it closed .* as internal"),
    "overflows_a_number": ("nonsense", r", a sanitizer said: \S*faulty\.c:\d+:\d+: runtime error: signed integer overflow"),
    "blocks_in_serve": ("connections", r"^while connections came and went, a loop waited most of the time for a socket, .*: never block"),
    "blocks_in_send": ("connections", r"a loop waited most of the time for a socket"),
    "crashes_under_tls": ("tls", r": it was ended by SIGILL in the plugin .* during serve\(\)$"),
    "leaks_under_tls": ("tls", r"^400 descriptors more are open after 400 connections"),
    "closes_zero": ("swaps", r"^in swap 1, descriptor 0 was closed, which is not the plugin's: set one that is not open to -1"),
    "closes_and_refuses": ("connections", r", serve\(\) has refused a connection that it had closed or given away: return SY_OK"),
    "closes_and_disclaims": ("swaps", r", inherit\(\) has refused a connection that it had closed or given away"),
    "writes_off_its_loop": ("connections", r", try_write\(\) of a connection was called on another thread than its loop, .*: post"),
    "fails_to_drain": ("life", r"^after a life without a connection, drain\(\) failed.*return SY_OK"),
    "logs_why_it_closes": ("swaps", r"^in swap 1, the new generation was refused: .*; the log says: plugin.trial: no table$"),
    "stays_closed": ("swaps", r"^after a swap that had failed, the old generation did not serve again: take_over\(\)"),
    "exits_in_stop": ("life", r"it was made to exit before it had stopped$"),
    "hangs_in_stop": ("life", r"^its code had to stay in memory: .*stop\(\) did not return within 10 s"),
}  # fmt: skip
if not server.SOAK:  # limits that pass while everybody waits
    del FAULTS["keeps_connections"], FAULTS["never_drains"]


def check(file, *options, **how):
    done = subprocess.run(
        [server.BINARY, "plugin", "check", "--json", *options, file], capture_output=True, text=True, timeout=LIMIT, **how
    )
    return done.returncode, json.loads(done.stdout)


def findings(report):
    return {case["name"]: case["findings"] for case in report["cases"] if case["findings"]}


def function_at(file, finding):
    """The one that has made the call of which `finding` gives the place."""
    returns_to = int(re.search(r"at offset (0x[0-9a-f]+)", finding)[1], 16)
    return subprocess.run(["addr2line", "-f", "-e", file, hex(returns_to - 1)], capture_output=True, text=True).stdout.split()[0]


class GoodPlugins(unittest.TestCase):
    def passes(self, file, *options, quick=True):
        code, report = check(file, *(["--quick"] if quick else []), *options)
        self.assertEqual((code, findings(report)), (0, {}))
        self.assertEqual([case["verdict"] for case in report["cases"]], ["passed"] * len(report["cases"]))
        return "\n".join(note for case in report["cases"] for note in case["notes"])

    def test_echo(self):
        self.assertEqual(self.passes(server.PLUGINS / "echo.so", quick=not server.SOAK), "")

    def test_echo_with_a_configuration(self):
        self.passes(server.PLUGINS / "echo.so", "--config", '{"greeting":"hello"}')

    def test_echo_in_a_process_of_its_own(self):
        self.assertEqual(self.passes(server.PLUGINS / "echo.so", "--isolated"), "")

    def test_one_that_could_not_be_unloaded(self):
        file = FAULTY / "faulty_nodelete.so"
        code, report = check(file, "--quick")
        self.assertEqual(code, 1)
        self.assertRegex(findings(report)["file"][0], r'link it without -z nodelete, or run it with isolation = "process"$')
        self.passes(file, "--isolated")

    def test_netrpc(self):
        self.assertEqual(self.passes(server.PLUGINS / "netrpc.so"), "")

    def test_one_that_needs_another(self):
        with tempfile.TemporaryDirectory() as directory:
            raft = {"node": "a", "bootstrap": True, "data_dir": directory}
            self.passes(server.PLUGINS / "raft_kv.so", "--config", "{ }", "--with", f"{server.PLUGINS / 'raft.so'}={json.dumps(raft)}")

    def test_nothing_is_written_where_the_author_stands(self):
        with tempfile.TemporaryDirectory() as directory:
            os.mkdir(f"{directory}/data")
            raft = f'{server.PLUGINS / "raft.so"}={{"node": "a"}}'
            code, report = check(server.PLUGINS / "raft_kv.so", "--quick", "--with", raft, cwd=directory)
            self.assertEqual((code, findings(report), os.listdir(f"{directory}/data")), (0, {}, []))

    def test_nothing_is_left_when_it_is_interrupted(self):
        for number in signal.SIGINT, signal.SIGTERM:
            with tempfile.TemporaryDirectory() as directory:
                words = [server.BINARY, "plugin", "check", server.PLUGINS / "echo.so"]
                checker = Process(words, env=os.environ | {"TMPDIR": directory})
                self.addCleanup(checker.kill)
                self.assertTrue(settles(lambda: glob.glob(f"{directory}/**/control.sock", recursive=True)))
                checker.signal(number)
                self.assertEqual((checker.wait(), os.listdir(directory)), (-number, []))

    def test_one_that_is_exclusive(self):
        self.passes(FAULTY / "faulty_goes_on.so")

    def test_one_that_closes_at_once(self):
        self.passes(FAULTY / "faulty_good.so")

    def test_one_that_refuses_connections_beyond_its_bound(self):
        for options in [], ["--isolated"]:
            self.assertIn("it refused 600 connections", self.passes(FAULTY / "faulty_is_full.so", *options))

    def test_a_provider_whose_user_is_restarted_at_each_swap(self):
        self.passes(server.PLUGINS / "netrpc.so", "--with", FAULTY / "faulty_wants_a_restart.so")

    def test_one_that_answers_in_clear_only(self):
        self.assertRegex(self.passes(FAULTY / "faulty_refuses_tls.so"), r"^protocol faulty did not give the answer of its trial to a client with")

    def test_one_whose_pool_fills_late(self):
        self.assertIn("grew by 8 and then no more", self.passes(FAULTY / "faulty_fills_a_pool.so"))

    def test_one_that_has_more_open_after_the_swaps_but_not_ever_more(self):
        self.passes(FAULTY / "faulty_opens_late.so")

    def test_one_that_drops_connections_of_its_own(self):
        self.passes(FAULTY / "faulty_drops_its_own.so")

    def test_one_that_keeps_a_connection_of_its_own(self):
        self.passes(FAULTY / "faulty_keeps_a_line.so")

    def test_one_that_logs_its_stop(self):
        self.passes(FAULTY / "faulty_logs_its_stop.so")

    def test_one_that_touches_ever_other_pages_of_what_it_frees(self):
        self.passes(FAULTY / "faulty_reuses_memory.so")


class BadPlugins(unittest.TestCase):
    def test_hear_what_is_wrong(self):
        def checked(fault):
            options = {"leaves_memory": ["--swaps", "40"], "joins_in_drain": ["--swaps", "1"]}.get(fault, [])
            if FAULTS[fault][0] == "swaps":  # the cases before it take long, and the good plugins have them
                options += ["--only", "swaps"]
            return check(FAULTY / f"faulty_{fault}.so", "--quick", *options)

        with concurrent.futures.ThreadPoolExecutor(4) as several:  # they mostly wait
            reports = dict(zip(FAULTS, several.map(checked, FAULTS)))
        for fault, (case, sentence) in FAULTS.items():
            with self.subTest(fault):
                code, report = reports[fault]
                self.assertEqual(code, 1)
                found = findings(report)
                self.assertIn(case, found)
                self.assertTrue(any(re.search(sentence, finding) for finding in found[case]), found)
        verdicts = {case["name"]: case["verdict"] for case in reports["fails_on_a_byte"][1]["cases"]}
        self.assertEqual(verdicts["tls"], "skipped")
        self.assertRegex(findings(reports["crashes_on_a_byte"][1])["ends"][0], r"^it left \d+ connections? open, .*abort_all\(\)")

    def test_a_request_is_sent_and_a_failed_assertion_told_with_its_place(self):
        file = FAULTY / "faulty_asserts_when_asked.so"
        finding = findings(check(file, "--quick")[1])["connections"][0]
        self.assertRegex(finding, r"SIGABRT in a call of the plugin .*, after it had printed: .*faulty\.c:\d+: heard: Assertion")
        self.assertRegex(function_at(file, finding), r"^heard\b")

    def test_a_descriptor_that_is_closed_twice_is_told_with_its_place(self):
        file = FAULTY / "faulty_closes_twice.so"
        for options in [], ["--isolated"]:
            with self.subTest(options):
                (finding,) = findings(check(file, "--quick", "--only", "connections", *options)[1])["connections"]
                self.assertRegex(finding, r", descriptor 90[01] was closed when it was not open in a call of the plugin .*, during serve\(\): ")
                self.assertEqual(function_at(file, finding), "serve")

    def test_a_table_that_is_kept_beyond_its_lease(self):
        found = findings(check(FAULTY / "faulty_keeps_a_table.so", "--quick", "--with", server.PLUGINS / "netrpc.so")[1])
        self.assertEqual(list(found), ["swaps"])
        self.assertRegex(found["swaps"][0], r"^after a swap of its providers .* crashed")

    def test_a_crash_of_another_plugin_names_that(self):
        other = FAULTY / "faulty_traps_in_activate.so"
        (finding,) = findings(check(server.PLUGINS / "echo.so", "--quick", "--with", other)[1])["life"]
        self.assertIn(f"SIGILL in {other} (--with) at offset 0x", finding)
        self.assertIn(f"during activate() of {other}", finding)

    def test_one_that_falls_silent_with_another_provider(self):
        found = findings(check(FAULTY / "faulty_knows_one_provider.so", "--quick", "--with", server.PLUGINS / "netrpc.so")[1])
        self.assertEqual(list(found), ["swaps"])
        self.assertRegex(found["swaps"][0], r"^after a swap of its providers, it gave the answer of its trial no more")

    def test_an_end_of_its_process_is_a_finding(self):
        code, report = check(FAULTY / "faulty_crashes_on_a_byte.so", "--quick", "--isolated")
        self.assertEqual(code, 1)
        self.assertRegex(
            findings(report)["nonsense"][0],
            r"^while malformed connections came \(--seed 1\), the plugin's process ended: signal 11 \(Segmentation fault\)" + SITE,
        )

    def test_a_timer_is_found_in_a_process_of_its_own_too(self):
        _, report = check(FAULTY / "faulty_keeps_ticking.so", "--quick", "--isolated")
        self.assertEqual(list(findings(report)), ["life"])
        (finding,) = findings(report)["life"]
        self.assertRegex(finding, FAULTS["keeps_ticking"][1])

    def test_a_stop_that_fails_is_found_in_a_process_of_its_own_too(self):
        _, report = check(FAULTY / "faulty_fails_to_stop.so", "--quick", "--isolated")
        self.assertRegex(findings(report)["life"][0], r"stop\(\) failed, .*the table is busy")

    def test_stop_is_not_blamed_for_destroy_there(self):
        (finding,) = findings(check(FAULTY / "faulty_traps_in_destroy.so", "--quick", "--isolated")[1])["life"]
        self.assertRegex(finding, r"the plugin's process ended: signal 4 .* during destroy\(\)")

    def test_memory_is_found_in_a_process_of_its_own_too(self):
        _, report = check(FAULTY / "faulty_leaves_memory_each.so", "--quick", "--isolated", "--only", "connections")
        self.assertRegex(findings(report)["connections"][0], FAULTS["leaves_memory_each"][1])

    def test_what_cannot_be_isolated_hears_of_the_option(self):
        _, report = check(server.PLUGINS / "netrpc.so", "--quick", "--isolated")
        self.assertRegex(str(findings(report)), "in a process of its own: leave out --isolated")

    def test_an_import_of_what_is_forbidden_is_noted(self):
        _, report = check(FAULTY / "faulty_imports_alarm.so", "--only", "life")
        note = "it imports alarm, which a plugin must not use: its signal ends the server: use a timer of the loops"
        self.assertIn(note, report["cases"][0]["notes"])

    def test_the_address_sanitizer_is_quoted_and_its_own_memory_is_no_finding(self):
        runtime = subprocess.run(["gcc", "-print-file-name=libasan.so"], capture_output=True, text=True, check=True).stdout.strip()
        _, report = check(FAULTY / "faulty_overflows_a_buffer.so", "--quick", "--swaps", "40", env=os.environ | {"LD_PRELOAD": runtime})
        self.assertNotIn("KiB", str(findings(report)))
        self.assertRegex(report["cases"][-1]["notes"][0], r"KiB of memory stay behind with each swap: another malloc\(\) is preloaded")
        self.assertRegex(findings(report)["nonsense"][-1], r"a sanitizer said: .*heap-buffer-overflow .* in heard$")

    def test_a_connection_that_outlasts_quiesce_is_noted(self):
        for version, notes in ("serves_on", 1), ("goes_on", 0):
            _, report = check(FAULTY / f"faulty_{version}.so", "--only", "swaps", "--swaps", "1")
            self.assertEqual(str(report["cases"][-1]["notes"]).count("from before quiesce() was still open"), notes)

    def test_so_are_clients_that_a_hand_over_drops(self):
        _, report = check(FAULTY / "faulty_drops_in_quiesce.so", "--only", "swaps", "--swaps", "1")
        self.assertIn("clients that came during a hand-over got no answer", str(report["cases"][-1]["notes"]))

    def test_so_is_an_error_in_its_log(self):
        code, report = check(FAULTY / "faulty_logs_an_error.so", "--only", "swaps", "--swaps", "1")
        self.assertEqual((code, report["cases"][-1]["notes"]), (0, ["its log has an error, on which an operator is to act: the worker has died"]))

    def test_a_request_that_a_swap_cuts_is_noted(self):
        _, report = check(FAULTY / "faulty_drains_at_once.so", "--only", "swaps", "--swaps", "1")
        self.assertIn("had begun to come before a swap got no answer", str(report["cases"][-1]["notes"]))

    def test_a_misspelled_key_of_the_manifest(self):
        with tempfile.TemporaryDirectory() as directory:
            file = pathlib.Path(directory, "echo.so")  # our CMake would not build it
            file.write_bytes((server.PLUGINS / "echo.so").read_bytes().replace(b'"tag":', b'"tga":'))
            file.chmod(0o755)
            found = findings(check(file, "--quick")[1])
        self.assertEqual(list(found), ["file"])
        self.assertRegex(found["file"][0], r"^its manifest has protocols\[0\]\.tga, which a host passes over")

    def test_one_case_alone(self):
        code, report = check(FAULTY / "faulty_crashes_on_a_byte.so", "--only", "life")
        self.assertEqual((code, [case["name"] for case in report["cases"] if case["verdict"] != "skipped"]), (0, ["file", "life"]))
        code, report = check(server.PLUGINS / "catalog.so", "--only", "tls")  # it has no protocol
        self.assertEqual((code, list(findings(report))), (1, ["tls"]))

    def test_a_file_that_is_none(self):
        code, report = check("/no/such/plugin.so")
        self.assertEqual(code, 1)
        self.assertRegex(findings(report)["file"][0], "/no/such/plugin.so does not exist")
        self.assertEqual({case["verdict"] for case in report["cases"][1:]}, {"skipped"})

    def test_a_configuration_that_it_refuses(self):
        code, report = check(server.PLUGINS / "echo.so", "--quick", "--config", '{"greeting":5}')
        self.assertEqual((code, list(findings(report))), (1, ["configurations"]))

    def test_a_strange_configuration_that_ends_it(self):
        code, report = check(FAULTY / "faulty_killed_by_a_setting.so", "--quick")
        self.assertEqual((code, list(findings(report))), (1, ["configurations"]))
        self.assertRegex(findings(report)["configurations"][0], r"^with .*: the trial process of .* was killed in check_config\(\)")

    def test_wrong_usage(self):
        for words in ([], ["--config", "[]", "x.so"], ["--swaps", "0", "x.so"], ["--only", "swap", "x.so"]):
            done = subprocess.run([server.BINARY, "plugin", "check", *words], capture_output=True, timeout=LIMIT)
            self.assertEqual(done.returncode, 2, words)


if __name__ == "__main__":
    unittest.main()
