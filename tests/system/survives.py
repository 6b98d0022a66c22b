#!/usr/bin/env python3
"""What outlives the process of versions that were swapped in."""

import hashlib
import json
import shutil
import signal
import subprocess
import unittest

from server import BINARY, PLUGINS, SANITIZED, command, configuration
from process import START, Process, freeze, settles
from versions import VersionCase


def begin_canary(case, *file):
    """Of `file`, or of the one that the configuration names. It gets the next connection."""
    asks = Process([BINARY, "plugin", "swap", "swapped", *file, "--canary", 1, "--canary-for", "1h", "--socket", case.socket])
    case.addCleanup(asks.kill)
    asks.wait_for_line("^canary begun")


class Swapped(VersionCase):
    INSTALLED = ("swapped_good", "swapped_turns_bad", "swapped_fail_in_init")

    def setUp(self):
        super().setUp()
        self.other = self.another("other.so")
        self.write()

    def test_is_started_again(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        after = self.plugin()["sha256"]
        self.assertNotEqual(after, before)
        process.stop()
        self.other.unlink()
        for words, said in (["why", "swapped"], f"swapped in   1.0.0 from {self.other}"), (["list"], "swapped (swapped)"):
            offline = subprocess.run([BINARY, "plugin", *words, "--config", self.file], capture_output=True, text=True, timeout=START)
            self.assertIn(said, offline.stdout)

        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        self.assertEqual(self.says(), b"good\n")
        self.assertIn("swapped (swapped)", self.ask("status"))
        self.assertIn(f"swapped in   1.0.0 from {self.other}", self.ask("plugin", "why", "swapped"))
        self.swap()
        self.assertEqual(self.plugin()["sha256"], before, "what the file says")
        self.assertNotIn("(swapped)", self.ask("status"))
        process.stop()

        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_is_asked_about_by_a_reload(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        after = self.plugin()["sha256"]
        refused = self.ask("reload", expected=1)
        self.assertRegex(refused, rf"{self.file}:\d+: plugin\.swapped: plugin swap has put another version .*--keep.*--discard")
        self.ask("reload", "--keep")
        self.assertEqual(self.plugin()["sha256"], after)
        process.signal(signal.SIGHUP)
        self.assertTrue(settles(lambda: process.log.count("nothing else has changed") == 2))
        self.assertEqual(self.plugin()["sha256"], after, "nobody can be asked")
        self.ask("reload", "--discard")
        self.assertEqual(self.plugin()["sha256"], before)
        self.ask("reload")
        process.stop()

        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_needs_no_answer_once_the_file_names_it(self):
        process = self.start()
        self.swap(self.other)
        self.write(library=self.other)
        self.ask("reload")
        self.assertNotIn("(swapped)", self.ask("status"))
        process.stop()

    def test_is_held_to_the_pin_of_a_file_that_names_it(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        after = self.plugin()["sha256"]
        self.install(self.other, self.good.name)
        self.write(sha256=before)
        self.assertRegex(self.ask("reload", expected=1), f"{self.good} has sha256 {after}, but .* sha256 says {before}")
        self.write(sha256=after)
        self.ask("reload")
        process.stop()

    def test_is_not_gone_back_to_against_a_pin(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.write(library=self.other, sha256=hashlib.sha256(self.other.read_bytes()).hexdigest())
        self.ask("reload")
        refused = self.ask("plugin", "rollback", "swapped", expected=1)
        self.assertRegex(refused, rf"the version before has sha256 {before}, and the sha256 at {self.file}:\d+ pins another: take that out")
        self.write(library=self.other)
        self.ask("reload")
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_is_said_to_stay_when_a_swap_to_the_same_bytes_is_taken_back(self):
        self.window = "60s"
        self.write()
        process = self.start()
        for file, same in (self.good, True), (self.other, False):
            self.ask("plugin", "swap", "swapped", file)
            self.assertEqual("had brought the same bytes" in self.ask("plugin", "rollback", "swapped"), same)
        process.stop()

    def test_hides_no_upgrade_once_a_start_has_found_it_installed(self):
        process = self.start()
        self.swap(self.other)
        process.stop()
        for version in (self.other, self.another("third.so")):
            self.install(version, self.good.name)
            process = self.start()
            self.assertEqual(self.plugin()["sha256"], hashlib.sha256(version.read_bytes()).hexdigest())
            process.stop()

    def test_can_be_taken_back_by_another_process(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        after = self.plugin()["sha256"]
        process.stop()
        self.install(self.other, self.good.name)  # the file of the version before is gone
        for expected in (before, after, before):
            process = self.start()
            self.ask("plugin", "rollback", "swapped")
            self.settled()
            self.assertEqual(self.plugin()["sha256"], expected)
            process.stop()

    def test_one_that_was_taken_back_does_not_return_by_itself(self):
        """An upgrade has put it where the file looks for the library, as the one before it."""
        process = self.start()
        self.install(self.other, self.good.name)
        self.swap()
        before = self.plugin()["sha256"]
        self.window = "60s"
        self.write()
        self.ask("reload")
        self.install(self.another("third.so"), self.good.name)
        self.ask("plugin", "swap", "swapped")
        self.assertNotEqual(self.plugin()["sha256"], before)
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], before)
        seen = len(process.lines)
        process.signal(signal.SIGHUP)
        process.wait_for_line("reloaded .*nothing else has changed", since=seen)
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_does_a_canary_that_has_not_passed(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.install(self.other, self.good.name)
        begin_canary(self)
        process.signal(signal.SIGHUP)
        process.wait_for_line("reload waits")
        self.ask("plugin", "rollback", "swapped")
        process.wait_for_line("reloaded .*nothing else has changed")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_one_that_is_installed_while_it_is_tried(self):
        process = self.start()
        before = self.plugin()["sha256"]
        begin_canary(self, self.other)
        self.install(self.other, self.good.name)
        self.ask("plugin", "rollback", "swapped")
        self.ask("reload", "--keep")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_one_behind_a_version_whose_copy_had_gone(self):
        process = self.start()
        self.install(self.other, self.good.name)
        self.swap()
        before = self.plugin()["sha256"]
        shutil.rmtree(self.directory / "data/kept")
        self.install(self.another("third.so"), self.good.name)
        begin_canary(self)
        process.kill()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_one_behind_a_version_that_was_tidied_away_under_the_server(self):
        process = self.start()
        before = self.plugin()["sha256"]
        (self.directory / "data/plugins").rename(self.directory / "aside")
        self.install(self.other, self.good.name)
        begin_canary(self)
        self.ask("plugin", "rollback", "swapped")
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_one_that_the_file_has_come_to_name_meanwhile(self):
        process = self.start()
        before = self.plugin()["sha256"]
        begin_canary(self, self.other)
        self.write(library=self.other)
        self.ask("reload", "--keep", "--or-later")
        self.ask("plugin", "rollback", "swapped")
        process.wait_for_line(r"\breloaded ")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        self.swap()
        self.assertNotEqual(self.plugin()["sha256"], before, "when the operator says so")
        process.stop()

    def test_nor_one_from_which_the_file_looks_away_for_a_while(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.install(self.other, self.good.name)
        begin_canary(self)
        self.write(library=self.another("third.so"))
        self.ask("plugin", "rollback", "swapped")
        self.write()
        self.ask("reload", "--keep")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_nor_one_of_these_whose_trial_the_server_has_not_outlived(self):
        process = self.start()
        before = self.plugin()["sha256"]
        begin_canary(self, self.other)
        self.install(self.other, self.good.name)
        process.kill()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        self.assertRegex(process.log, r"plugin swapped: version 1\.0\.0 .* has not come to the end of its trial")
        process.stop()

    def test_one_that_fails_hides_no_upgrade(self):
        process = self.start()
        for name in "first.so", "second.so":  # without a record, and with one
            upgrade = self.another(name)
            self.install(upgrade, self.good.name)
            begin_canary(self, self.other)
            self.ask("plugin", "rollback", "swapped")
            process.stop()
            process = self.start()
            self.assertEqual(self.plugin()["sha256"], hashlib.sha256(upgrade.read_bytes()).hexdigest())
            self.install(self.another("between-" + name), self.good.name)
            self.ask("reload")
        process.stop()

    def hides_no_upgrade_in_its_window(self, then):
        self.window = "60s"
        self.write()
        process = self.start()
        self.install(self.other, self.good.name)
        self.ask("plugin", "swap", "swapped")
        upgrade = self.another("third.so")
        self.install(upgrade, self.good.name)
        then()
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], hashlib.sha256(upgrade.read_bytes()).hexdigest())
        process.stop()

    def test_nor_does_the_configured_one_hide_an_upgrade_in_its_window(self):
        self.hides_no_upgrade_in_its_window(then=lambda: None)

    def test_also_when_it_is_taken_back(self):
        self.hides_no_upgrade_in_its_window(then=lambda: self.ask("plugin", "rollback", "swapped"))

    def test_a_reload_makes_the_servers_own_rollback_a_thing_of_the_past(self):
        self.window = "60s"
        self.write()
        process = self.start()
        first = self.plugin()["sha256"]
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_turns_bad.so")
        process.wait_for_line("swap rolled back")
        self.write(library=self.other)
        self.ask("reload")
        self.assertTrue(settles(lambda: len(self.plugin()["generations"]) == 1))
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], first)
        process.stop()

    def test_the_version_that_serves_stays_when_it_is_named_after_an_upgrade(self):
        process = self.start()
        before = self.plugin()["sha256"]
        held = self.install(self.good, "held.so")
        self.install(self.other, self.good.name)
        self.swap(held)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_a_rollback_that_comes_after_the_servers_own_goes_no_further_at_first(self):
        def turn_bad(process):
            self.ask("plugin", "swap", "swapped", self.directory / "swapped_turns_bad.so")
            process.wait_for_line("swap rolled back")
            return process

        def turn_bad_and_restart(process):
            turn_bad(process).stop()
            return self.start()

        def die_in_the_window(process):
            self.ask("plugin", "swap", "swapped", self.another("third.so"))
            process.kill()
            return self.start()

        def another_operator_was_faster(process):
            self.ask("plugin", "swap", "swapped", self.another("third.so"))
            self.ask("plugin", "rollback", "swapped")
            return process

        for undo in (turn_bad, turn_bad_and_restart, die_in_the_window, another_operator_was_faster):
            with self.subTest(undo.__name__):
                self.window = "0s"
                self.write()
                process = self.start()
                first = self.plugin()["sha256"]
                self.swap(self.other)
                second = self.plugin()["sha256"]
                self.window = "60s"
                self.write()
                self.ask("reload", "--keep")
                process = undo(process)
                self.assertIn("has been taken back already", self.ask("plugin", "rollback", "swapped", expected=1))
                self.assertEqual(self.plugin()["sha256"], second)
                self.ask("plugin", "rollback", "swapped")
                self.assertEqual(self.plugin()["sha256"], first)
                process.stop()

    def test_is_kept_by_a_reload_while_it_fails_and_the_file_is_missing(self):
        process = self.start()
        self.swap(self.other)
        after = self.plugin()["sha256"]
        process.stop()
        self.good.unlink()
        self.write(host={"on_plugin_failure": "continue"}, config={"refuse": True})
        process = self.start()
        self.assertEqual(self.plugin()["state"], "failed")
        self.assertIn(f"(sha256 {after[:16]}", self.ask("reload", expected=1))
        self.ask("reload", "--keep")
        process.stop()
        self.write()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_is_the_one_before_although_it_has_failed_at_the_start(self):
        process = self.start()
        self.swap(self.other)
        after = self.plugin()["sha256"]
        process.stop()
        self.write(host={"on_plugin_failure": "continue"}, config={"refuse": True})
        process = self.start()
        self.write(host={"on_plugin_failure": "continue"})
        self.ask("reload", "--discard")
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def is_gone_back_to_from(self, upgrade):
        self.write(host={"on_plugin_failure": "continue"})
        process = self.start()
        self.install(self.other, self.good.name)
        self.swap()
        last = self.plugin()["sha256"]
        process.stop()
        upgrade()
        process = self.start()
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], last)
        process.stop()
        process = self.start()
        self.assertEqual((self.plugin()["sha256"], self.says()), (last, b"good\n"))
        process.stop()

    def test_is_gone_back_to_from_an_upgrade_that_fails_at_the_start(self):
        self.is_gone_back_to_from(lambda: self.install(self.directory / "swapped_fail_in_init.so", self.good.name))

    def test_and_from_one_that_has_taken_the_file_away(self):
        self.is_gone_back_to_from(self.good.unlink)

    def test_is_said_to_go_with_the_name_of_its_plugin(self):
        process = self.start()
        self.swap(self.other)
        self.file.write_text(self.file.read_text().replace("[plugin.swapped]", "[plugin.renamed]"))
        self.assertIn("plugin swapped goes with the version that plugin swap has brought", self.ask("reload"))
        process.stop()

    def test_there_is_no_way_back_beyond_an_upgrade(self):
        process = self.start()
        self.install(self.other, self.good.name)
        self.swap()
        process.stop()
        self.install(self.another("third.so"), self.good.name)  # the next upgrade
        process = self.start()
        self.assertIn("no version", self.ask("plugin", "rollback", "swapped", expected=1))
        process.stop()

    def test_is_left_when_it_is_not_what_it_was(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        process.stop()
        for kept in (self.directory / "data/kept").glob("*.so"):
            kept.chmod(0o700)
            with kept.open("ab") as file:
                file.write(b"\0")
        process = self.start()
        process.wait_for_line(r"plugin swap has brought, is not used any more: its copy is not what it was")
        self.assertEqual(self.plugin()["sha256"], before)
        self.assertNotIn("(swapped)", self.ask("status"))
        process.stop()

    def test_is_not_gone_back_to_when_it_is_not_what_it_was(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        self.another("third.so").replace(self.directory / f"data/kept/swapped-{before[:16]}.so")
        self.assertIn(f"is not what it was; swap to {self.good}", self.ask("plugin", "rollback", "swapped", expected=1))
        self.swap(self.good)
        self.swap(self.other)
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_is_not_gone_back_to_when_its_copy_has_gone(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        (self.directory / f"data/kept/swapped-{before[:16]}.so").unlink()
        self.assertIn(f"is not what it was; swap to {self.good}", self.ask("plugin", "rollback", "swapped", expected=1))
        process.stop()

    def test_is_kept_anew_when_it_is_brought_again(self):
        process = self.start()
        self.swap(self.other)
        wanted = self.plugin()["sha256"]
        self.swap(self.another("third.so"))
        self.another("fourth.so").replace(self.directory / f"data/kept/swapped-{wanted[:16]}.so")
        self.swap(self.other)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], wanted)
        process.stop()

    def test_stays_when_the_file_has_its_bytes_where_no_start_takes_them(self):
        (self.directory / "elsewhere").mkdir()
        other = self.other.rename(self.directory / "elsewhere/other.so")
        process = self.start()
        self.good.unlink()
        self.good.symlink_to(other)
        self.swap(other)
        after = self.plugin()["sha256"]
        self.assertIn("--keep", self.ask("reload", expected=1))
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_is_not_lost_by_a_start_that_fails_nor_by_a_move(self):
        process = self.start()
        self.swap(self.other)
        after = self.plugin()["sha256"]
        process.stop()
        self.write(sha256="0" * 64)
        self.assertIn("is not used any more", command("serve", "--config", self.file, expected=1))

        moved = (self.directory / "data").rename(self.directory / "moved")
        self.socket = moved / "control.sock"
        self.write(host={"data_dir": moved})
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_is_kept_in_a_data_dir_that_is_named_from_behind_a_link(self):
        (self.directory / "deep/down").mkdir(parents=True)
        (self.directory / "link").symlink_to("deep/down")
        self.socket = self.directory / "deep/data/control.sock"
        self.write(host={"data_dir": f"{self.directory}/link/../data"})
        process = self.start()
        self.ask("plugin", "swap", "swapped", f"{self.directory}/nowhere/../other.so", expected=1)
        self.swap(self.other)
        process.stop()
        self.assertTrue((self.directory / "deep/data/swapped.json").exists())
        self.assertFalse((self.directory / "data").exists())

    def test_is_what_check_judges(self):
        process = self.start()
        self.swap(self.other)
        process.stop()
        self.good.unlink()
        said = command("check", "--config", self.file)
        self.assertRegex(said, "fine.*\n  but plugin swapped: version 1.0.0 .* is started in the place of")
        self.assertRegex(said, "but without what plugin swap has brought: plugin swapped: .* does not exist")
        self.start().stop()

    def test_in_its_window_is_what_check_judges_unless_its_server_has_died(self):
        self.window = "1h"
        self.write()
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.other)
        said = command("check", "--config", self.file)
        self.assertRegex(said, "is in its rollback window.*\n.* is started in the place of")
        freeze(process.pid)
        self.assertRegex(command("check", "--config", self.file), "is judged as after a crash of the server.* does not answer")
        process.kill()
        said = command("check", "--config", self.file)
        self.assertIn("has not come to the end of its trial, and is not started", said)
        self.assertNotIn("as after a crash", said)

    def test_its_copy_cannot_be_made_the_configured_library(self):
        process = self.start()
        self.swap(self.other)
        copy = next((self.directory / "data/kept").iterdir())
        for library in (self.plugin()["staged"], copy):
            self.write(library=library)
            self.assertIn("which the server tidies", self.ask("reload", "--discard", expected=1))
        process.stop()
        for word in ("check", "serve"):
            self.assertIn("which the server tidies", command(word, "--config", self.file, expected=1))
        self.assertTrue(copy.exists())

    def test_a_swap_that_is_said_twice_keeps_the_way_back(self):
        self.window = "1h"
        self.write()
        process = self.start()
        before = self.plugin()["sha256"]
        self.ask("plugin", "swap", "swapped", self.other)
        self.assertIn("serves these very bytes already", self.ask("plugin", "swap", "swapped", self.other, "--dry-run", expected=1))
        self.assertIn("serves these very bytes already", self.ask("plugin", "swap", "swapped", self.other, expected=1))
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_is_named_with_the_way_out_when_it_keeps_the_server_from_starting(self):
        process = self.start()
        self.swap(self.other)
        process.stop()
        plugins = {"swapped": {"library": "netrpc.so"}, "second": {"library": self.good}}  # which has the tag of the one swapped in
        self.file.write_text(configuration(self.directory, plugins=plugins))
        records = self.directory / "data/swapped.json"
        for word in ("check", "serve"):
            said = command(word, "--config", self.file, expected=1)
            self.assertRegex(said, f"plugin second: .*\n.*is used of: swapped; .* move {records} aside")
        records.rename(self.directory / "aside")
        command("check", "--config", self.file)
        self.start().stop()

    def test_is_forgotten_by_a_start_without_its_plugin(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        process.stop()
        self.file.write_text(configuration(self.directory))
        goes = "plugin swapped: version 1.0.0 .* goes with its plugin"
        self.assertRegex(command("check", "--config", self.file), "but " + goes)
        process = self.start()
        process.wait_for_line(goes)
        process.stop()
        self.assertEqual(list((self.directory / "data/kept").iterdir()), [])
        self.write()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_is_said_to_stand_in_the_place_of_another_library(self):
        process = self.start()
        self.swap(self.other)
        third = self.install(self.another("third.so"), self.good.name)
        process.signal(signal.SIGHUP)
        process.wait_for_line(f'warning .*reloaded, but plugin swapped keeps the version that plugin swap has brought; .* takes "{third}"')
        process.stop()
        process = self.start()
        self.assertRegex(process.log, f'plugin swapped: version 1.0.0 .* is started in the place of "{third}"')
        process.stop()

    def test_is_left_when_the_file_pins_another(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        process.stop()
        self.write(sha256=before)
        process = self.start()
        process.wait_for_line(r"plugin swap has brought, is not used any more: sha256 in the configuration names another")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_and_cannot_be_kept_by_a_reload_then(self):
        process = self.start()
        before = self.plugin()["sha256"]
        self.swap(self.other)
        after = self.plugin()["sha256"]
        self.write(sha256=before)
        for flags in ((), ("--keep",)):
            self.assertRegex(self.ask("reload", *flags, expected=1), f"set sha256 to {after} and reload with --keep.*--discard")
        self.write(sha256=after)
        self.assertIn("to keep it; what the file says is not what its sha256 pins", self.ask("reload", expected=1))
        self.assertNotIn("switchyard plugin swap", self.ask("reload", "--keep"))
        self.assertEqual(self.plugin()["generation"], 2, "a pin of what serves needs no other")
        self.assertNotIn("goes back", command("check", "--config", self.file))
        self.write(sha256=before)
        self.ask("reload", "--discard")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_holds_while_its_record_cannot_be_written_and_is_recorded_once_it_can(self):
        process = self.start()
        in_the_way = self.directory / "data/kept"
        in_the_way.touch()
        unsaved = r"the next start may use other versions of plugins than serve now: .*/kept/swapped-\w+\.so cannot be made"
        self.assertRegex(self.ask("plugin", "swap", "swapped", self.other), "but " + unsaved)
        self.settled()
        after = self.plugin()["sha256"]
        self.assertRegex(self.ask("status"), "but " + unsaved)
        process.wait_for_line("control: " + unsaved)
        process.signal(signal.SIGHUP)
        process.wait_for_line("reloaded .*nothing else has changed")
        self.assertEqual(self.plugin()["sha256"], after)
        self.assertNotIn("restart the server", process.log)

        self.assertTrue(settles(lambda: len(self.plugin()["generations"]) == 1))
        in_the_way.unlink()
        process.wait_for_line("the next start will use the versions that serve now")
        self.assertIn("no version to go back to", self.ask("plugin", "rollback", "swapped", expected=1))
        self.assertNotIn("but ", self.ask("status"))
        process.kill()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)

        record = self.directory / "data/swapped.json"
        record.unlink()
        record.mkdir()
        self.assertRegex(self.ask("reload", "--discard"), "but the next start may .*swapped.json cannot be written")
        process.stop()

    def test_half_recorded_is_tidied_by_the_next_server_and_by_nobody_else(self):
        process = self.start()
        half = self.directory / "data/swapped.json.unfinished-a1b2c3"
        half.write_text("{")
        command("check", "--config", self.file)
        command("serve", "--config", self.file, expected=1)
        self.assertTrue(half.exists(), "the server that runs may be writing it")
        process.stop()
        self.start().stop()
        self.assertFalse(half.exists())

    def test_leaves_a_record_that_is_refused_when_it_is_broken(self):
        process = self.start()
        self.swap(self.other)
        process.stop()
        (self.directory / "data/swapped.json").write_text("{")
        said = command("serve", "--config", self.file, expected=1)
        self.assertIn("swapped.json, which says what plugin swap has brought, cannot be used", said)


@unittest.skipIf(SANITIZED, "a sanitizer ends a process that crashes in its own way")
class Crashes(VersionCase):
    INSTALLED = ("swapped_good", "swapped_crash_in_serve", "swapped_crash_in_health", "swapped_trap_in_activate", "swapped_unwell")

    def setUp(self):
        super().setUp()
        self.bad = self.directory / "swapped_crash_in_serve.so"

    def quarantine(self):
        """The server that starts after the bad version has crashed twice."""
        self.write()
        process = self.start()
        self.swap(self.bad)
        for _ in range(2):
            self.crash(process)
            process = self.start()
        return process

    def test_twice_quarantine_what_was_swapped_in(self):
        self.write()
        process = self.start()
        good = self.plugin()["sha256"]
        self.swap(self.bad)
        for time in (1, 2):
            self.assertEqual(self.crash(process), -signal.SIGILL)
            self.assertIn(f"has crashed {time} time", command("check", "--config", self.file), "which counts nothing")
            process = self.start()
            process.wait_for_line(rf"has crashed {time} time")
        self.assertIn("is quarantined in favour of 1.0.0", process.log)
        self.assertEqual(self.plugin()["sha256"], good)
        self.assertEqual(self.says(), b"good\n")
        self.assertIn("swapped (quarantine)", self.ask("status"))
        self.assertNotIn(str(self.bad), self.ask("plugin", "why", "swapped"), "it is not what serves")
        self.assertRegex(self.ask("plugin", "why", "swapped"), r"quarantine +version 1\.0\.0 \(sha256 [0-9a-f]{16}\) has crashed 2 times")
        process.stop()

        process = self.start()
        self.assertEqual(self.says(), b"good\n", "still")
        self.swap(self.another("other.so"))
        self.assertNotIn("quarantine", self.ask("status"), "it is lifted")
        process.stop()

    def test_who_brings_the_same_bytes_again_is_told(self):
        process = self.quarantine()
        self.assertNotIn("quarantined", self.ask("plugin", "swap", "swapped", self.another("other.so"), "--dry-run"))
        for flags in (["--dry-run"], []):
            self.assertIn("was quarantined for crashing the server", self.ask("plugin", "swap", "swapped", self.bad, *flags))
        process.stop()

    def test_are_forgotten_when_the_file_holds_again(self):
        process = self.quarantine()
        self.assertIn("swapped (quarantine)", self.ask("status"))
        self.ask("reload")  # it names what serves
        self.assertNotIn("quarantine", self.ask("status"))
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_of_a_file_installed_over_the_one_before_quarantine_it_too(self):
        self.write()
        process = self.start()
        good = self.plugin()["sha256"]
        self.install(self.bad, self.good.name)
        self.swap()
        for mark in "has crashed", "quarantine":
            self.assertEqual(self.crash(process), -signal.SIGILL)
            process = self.start()
            self.assertIn(f"swapped ({mark})", self.ask("status"))
        self.assertEqual(self.plugin()["sha256"], good)
        kept = self.ask("reload", "--keep")
        self.assertIn("keeps the version that a quarantine has brought", kept)
        for said in process.log, kept, self.ask("reload", expected=1), self.ask("reload", "--discard", "--dry-run"):
            self.assertIn("was quarantined for crashing the server", said, "whoever is shown the way back to it")
        process.stop()
        self.write(sha256=hashlib.sha256(self.bad.read_bytes()).hexdigest())
        self.assertIn("so no quarantine holds", command("check", "--config", self.file))

    def test_are_forgotten_when_the_version_that_serves_is_swapped_in(self):
        self.write()
        process = self.start()
        held = self.install(self.good, "held.so")
        self.install(self.bad, self.good.name)
        self.swap()
        for _ in range(2):
            self.crash(process)
            process = self.start()
        self.swap(held)
        self.assertNotIn("quarantine", self.ask("status"))
        process.stop()
        process = self.start()
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_within_the_window_quarantine_at_once(self):
        self.window = "60s"
        self.write()
        process = self.start()
        good = self.plugin()["sha256"]
        self.install(self.bad, self.good.name)
        self.ask("plugin", "swap", "swapped")
        self.assertRegex(self.ask("plugin", "why", "swapped"), r"before +1\.0\.0 from")
        self.assertEqual(self.crash(process), -signal.SIGILL)
        process = self.start()
        self.assertIn("has crashed 1 time: it is quarantined", process.log)
        self.assertEqual(self.plugin()["sha256"], good)
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def crashes_before_the_answer_to(self, *words):
        self.write()
        process = self.start()
        self.install(self.directory / "swapped_trap_in_activate.so", self.good.name)
        self.addCleanup(Process([BINARY, *words, "--socket", self.socket]).kill)
        self.assertEqual(process.wait(), -signal.SIGILL)
        process = self.start()
        self.assertIn("has crashed 1 time: it is quarantined", process.log)
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_in_the_swap_itself_quarantine_at_once(self):
        self.crashes_before_the_answer_to("plugin", "swap", "swapped")

    def test_so_do_those_in_a_reload(self):
        self.crashes_before_the_answer_to("reload")

    def test_in_a_reload_leave_nothing_of_it(self):
        echo = self.install(PLUGINS / "echo.so", "echo.so")
        self.file.write_text(configuration(self.directory, plugins={"swapped": {"library": self.good}, "echo": {"library": echo}}))
        process = self.start()
        serving = lambda: [plugin["sha256"] for plugin in json.loads(self.ask("status", "--json"))["plugins"]]
        before = serving()
        self.install(self.directory / "swapped_trap_in_activate.so", self.good.name)
        with echo.open("ab") as end:
            end.write(b"\0")  # another version, whose turn does not come
        self.addCleanup(Process([BINARY, "reload", "--socket", self.socket]).kill)
        self.assertEqual(process.wait(), -signal.SIGILL)
        process = self.start()
        self.assertEqual(serving(), before)
        process.stop()

    def test_are_not_forgotten_by_a_start_on_a_full_disk(self):
        self.write()
        process = self.start()
        self.swap(self.bad)
        self.crash(process)
        self.crash(self.start())
        without_room = Process(["prlimit", "--fsize=0", BINARY, "serve", "--config", self.file])
        self.addCleanup(without_room.kill)
        self.assertEqual(without_room.wait(), 1)
        self.assertRegex(without_room.log, "cannot be counted, .*swapped.json cannot be written: .*; mend that")
        process = self.start()
        self.assertIn("has crashed 2 times: it is quarantined", process.log)
        process.stop()
        process = self.start()
        self.assertNotIn("the server before this one has crashed", process.log, "it is taken once")
        process.stop()

    def test_are_not_waited_for_of_what_was_refused(self):
        self.write()
        process = self.start()
        self.swap(self.another("other.so"))
        records = self.directory / "data/swapped.json"
        before = records.read_text()
        self.install(self.directory / "swapped_unwell.so", self.good.name)
        for words in ("plugin", "swap", "swapped"), ("reload", "--discard"):
            self.assertIn("the table is full", self.ask(*words, expected=1))
            self.assertEqual(records.read_text(), before)
        process.stop()

    def test_of_a_canary_quarantine_it_at_once(self):
        self.write()
        process = self.start()
        self.install(self.bad, self.good.name)
        begin_canary(self)
        self.assertEqual(self.crash(process), -signal.SIGILL)
        process = self.start()
        self.assertIn("has crashed 1 time: it is quarantined", process.log)
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_do_not_lead_back_to_what_the_operator_has_left(self):
        self.write(library=self.bad)
        process = self.start()
        self.swap(self.good)
        self.window = "60s"
        self.write(library=self.bad)
        self.ask("reload", "--keep")
        self.assertNotIn("rollback is possible", self.ask("plugin", "rollback", "swapped"))
        for _ in range(3):
            self.assertEqual(self.crash(process), -signal.SIGILL)
            process = self.start()
            self.assertNotIn("quarantined", process.log)
        self.assertIn("rollback is possible", self.ask("plugin", "rollback", "swapped"), "forward again")
        process.stop()

    def test_nor_to_what_was_left_by_a_reload(self):
        self.write(library=self.bad)
        process = self.start()
        for library in (self.good, self.bad):
            self.write(library=library)
            self.ask("reload")
        for _ in range(2):
            self.crash(process)
            process = self.start()
        self.assertNotIn("quarantined", process.log)
        process.stop()

    def test_on_the_control_thread_are_told_and_counted_too(self):
        self.window = "60s"
        self.write()
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_crash_in_health.so")
        self.assertEqual(process.wait(), -signal.SIGILL)
        self.assertRegex(process.log, r"crashed signal=4 \(SIGILL\) thread=control in plugin swapped generation 2 .*: health\(\) of plugin swapped")
        process = self.start()
        self.assertIn("has crashed 1 time: it is quarantined", process.log)
        process.stop()

    def test_of_what_was_taken_back_are_not_held_against_it(self):
        self.window = "60s"
        self.write()
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.bad)
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.says(), b"good\n")
        self.assertEqual((self.directory / "data/swapped.json").read_text(), '{"plugins":{}}\n')
        self.assertEqual(list((self.directory / "data/kept").iterdir()), [])
        process.stop()

    def test_change_nothing_when_no_other_version_is_known(self):
        self.write(library=self.bad)
        for _ in range(3):
            self.assertEqual(self.crash(self.start()), -signal.SIGILL)


if __name__ == "__main__":
    unittest.main()
