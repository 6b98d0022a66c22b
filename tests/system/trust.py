#!/usr/bin/env python3
"""Whose bytes may run: pins and signatures, the same sentence wherever they are asked for."""

import os
import subprocess
import unittest

from process import Process, needs, settles
from server import BINARY, ROOT, command
from swap import VERSIONS
from versions import VersionCase, key_pair


class Trust(VersionCase):
    def setUp(self):
        super().setUp()
        self.other = self.another("other.so")
        self.sound = self.another("sound.so")  # stays as it is

    def refused(self):
        """What check says, and the reload of a server that serves, and serve, which is all the same."""
        text = self.file.read_text()
        said = command("check", "--config", self.file, expected=1)
        self.assertIn(said.split(": ", 1)[1], command("serve", "--config", self.file, expected=1))
        self.write(library=self.sound)
        process = self.start()
        self.file.write_text(text)
        self.assertIn(said.split(": ", 1)[1].strip(), self.ask("reload", expected=1))
        self.assertEqual(self.says(), b"good\n")
        process.stop()
        return said

    def test_pins(self):
        pin = command("plugin", "hash", self.good).split('"')[1]
        self.write(sha256=pin)
        process = self.start()
        self.assertIn("has sha256 ", self.ask("plugin", "swap", "swapped", self.other, expected=1))
        self.assertEqual(self.says(), b"good\n")
        process.stop()
        self.write(sha256="0" * 64)
        self.assertIn(f"{self.good} has sha256 {pin}, but at {self.file}:", self.refused())
        self.write(sha256="beef")
        self.assertIn("plugin.swapped.sha256: takes 64 digits", command("check", "--config", self.file, expected=1))

    def trust_a_new_key(self):
        key, trusted = key_pair(self.directory)
        self.write(host={"trusted_keys": [str(trusted)]})
        return key, trusted

    def sign_all_with_a_new_key(self):
        key, _ = self.trust_a_new_key()
        for file in (self.good, self.other):
            command("plugin", "sign", file, "--key", key)

    def test_a_directory_is_not_signed(self):
        key, _ = self.trust_a_new_key()
        self.assertIn("cannot be read", command("plugin", "sign", self.directory, "--key", key, expected=1))

    def test_a_key_with_a_password_is_said_to_be_so(self):
        key = self.directory / "locked.pem"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-aes128", "-pass", "pass:word", "-out", key], check=True, capture_output=True)
        self.assertIn("it is encrypted", command("plugin", "sign", self.good, "--key", key, expected=1))

    def test_a_pin_is_found_where_it_is_also_in_a_window(self):
        self.window = "1h"
        self.write(sha256=command("plugin", "hash", self.good).split('"')[1])
        process = self.start()
        self.ask("plugin", "swap", "swapped")
        self.assertIn(f"but at {self.file}:", self.ask("plugin", "swap", "swapped", self.other, expected=1))
        process.stop()

    def test_what_is_signed_in_a_window_stays_so(self):
        self.window = "1h"
        self.sign_all_with_a_new_key()
        process = self.start()
        for same_bytes in False, True:
            self.ask("plugin", "swap", "swapped", self.other)
            after = self.plugin()["sha256"]
            key, _ = self.trust_a_new_key()
            for file in [self.other, *self.directory.glob("data/kept/*.so")]:
                command("plugin", "sign", file, "--key", key)
            process.stop()
            process = self.start()
            self.assertEqual(self.plugin()["sha256"], after, same_bytes)
        self.ask("plugin", "rollback", "swapped")
        process.stop()

    def test_unless_no_start_would_take_that(self):
        self.window = "1h"
        self.sign_all_with_a_new_key()
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.other)
        after = self.plugin()["sha256"]
        (self.directory / "later").mkdir()
        key, _ = key_pair(self.directory / "later")
        for file in self.directory.glob("data/kept/*.so"):
            command("plugin", "sign", file, "--key", key)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_a_key_that_a_plugin_has_lacked_brings_it_up(self):
        self.sign_all_with_a_new_key()
        its = (self.directory / "trusted.pem").rename(self.directory / "its.pem")
        _, other = key_pair(self.directory)
        self.write(host={"on_plugin_failure": "continue", "trusted_keys": [str(other)]})
        process = self.start()
        third = self.install(other, "third.pem")
        self.write(host={"on_plugin_failure": "continue", "trusted_keys": [str(its)]})
        self.assertIn("does not serve", self.ask("reload"))  # a key goes, whatever would become of it
        self.write(host={"on_plugin_failure": "continue", "trusted_keys": [str(its), str(third)]})
        self.ask("reload")
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_a_signature_that_cannot_be_read_costs_no_version(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.swap(self.other)
        after = self.plugin()["sha256"]
        process.stop()
        [signature] = self.directory.glob(f"data/kept/*{after[:16]}.so.sig")
        aside = signature.rename(self.directory / "aside")
        signature.symlink_to(signature)  # which root cannot open either
        self.assertIn(f"{signature} cannot be read", command("serve", "--config", self.file, expected=1))
        aside.rename(signature)
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_a_plugin_that_has_failed_keeps_no_key_from_coming(self):
        host = {"on_plugin_failure": "continue"}
        self.write(host=host, library=self.directory / "late.so")
        process = self.start()
        _, trusted = key_pair(self.directory)
        self.write(host=host | {"trusted_keys": [str(trusted)]}, library=self.directory / "late.so")
        self.assertIn("plugin swapped does not serve", self.ask("reload"))
        self.another("late.so")
        self.assertIn("is not signed", self.ask("plugin", "swap", "swapped", expected=1))
        process.stop()

    def test_a_dry_run_tells_of_a_way_back_that_new_keys_close(self):
        self.write()
        process = self.start()
        self.swap(self.other)
        key, _ = self.trust_a_new_key()
        command("plugin", "sign", *self.directory.glob(f"data/kept/*{self.plugin()['sha256'][:16]}.so"), "--key", key)
        for words in ["--dry-run"], []:
            self.assertIn("is signed by no trusted key", self.ask("reload", "--keep", *words))
        process.stop()

    def test_what_a_stranger_has_put_into_data_dir_is_not_followed(self):
        needs(os.geteuid() == 0, "only root gives files away")
        self.write()
        process = self.start()
        precious = self.directory / "data/raft/log"
        precious.parent.mkdir()
        precious.touch()
        kept = self.directory / "data/kept"
        kept.symlink_to("raft")
        os.lchown(kept, 65534, 65534)
        self.assertIn("cannot be made", self.ask("plugin", "swap", "swapped", self.other))
        process.stop()
        self.assertEqual(list(precious.parent.iterdir()), [precious])
        for name in "kept", "swapped.json", "crash":
            kept = kept.rename(kept.with_name(name))
            for word in "serve", "check":
                self.assertRegex(command(word, "--config", self.file, expected=1), f"{kept}, .* belongs to user 65534")

    def check_as(self, user):
        """`switchyard check`, running. The checkout may be out of that user's reach: it gets copies of what it needs from there."""
        self.directory.chmod(0o755)
        program = self.install(BINARY, "switchyard")
        suppressions = self.install(ROOT / "tests/tsan.supp", "tsan.supp")
        environment = os.environ | {"TSAN_OPTIONS": f"suppressions={suppressions}"}
        checking = Process([program, "check", "--config", self.file], user=user, cwd=self.directory, env=environment)
        self.addCleanup(checking.kill)
        return checking

    def test_what_was_swapped_in_is_tried_by_the_user_who_serves_and_not_by_root(self):
        needs(os.geteuid() == 0, "only root gives files away")
        self.write()
        process = self.start()
        self.swap(self.other)
        process.stop()
        subprocess.run(["chown", "-R", "65534", self.directory / "data"], check=True)
        for user, sentence in (0, "are judged for user 65534 only"), (65534, "is started in the place of"):
            checking = self.check_as(user)
            checking.wait_for_line(sentence)
            self.assertEqual(checking.wait(), 0)

    def test_that_user_is_told_of_a_data_dir_that_only_root_could_make(self):
        needs(os.geteuid() == 0, "only root gives files away")
        self.write()
        checking = self.check_as(65534)
        checking.wait_for_line(f"but host.data_dir is not there, and this user cannot make it in {self.directory}: Permission denied")
        self.assertEqual(checking.wait(), 0)

    def test_that_user_is_named_when_the_configuration_is_only_roots(self):
        needs(os.geteuid() == 0, "only root gives files away")
        self.write()
        self.file.chmod(0o600)
        checking = self.check_as(65534)
        checking.wait_for_line("Permission denied; user 65534 has to be able to read it")

    def test_a_swapped_version_takes_its_new_signature_along(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.swap(self.other)
        after = self.plugin()["sha256"]
        self.sign_all_with_a_new_key()
        self.swap(self.other)
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], after)
        process.stop()

    def test_so_does_one_that_a_reload_finds_signed_anew(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.sign_all_with_a_new_key()
        self.ask("reload")
        self.swap(self.other)
        self.ask("plugin", "rollback", "swapped")
        process.stop()

    def test_a_reload_that_cannot_look_for_a_new_signature_says_so(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        signature = self.good.with_name(self.good.name + ".sig")
        signature.unlink()
        signature.symlink_to(signature)
        self.assertRegex(self.ask("reload"), f"{signature} cannot be read: .*; if it is signed anew, reload again")
        process.stop()

    def test_and_one_that_was_signed_anew_while_no_server_ran(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.install(self.other, self.good.name)
        self.sign_all_with_a_new_key()
        self.ask("reload")
        last = self.plugin()["sha256"]
        process.stop()
        key, trusted = self.trust_a_new_key()
        command("plugin", "sign", self.good, "--key", key)
        self.start().stop()
        self.install(self.sound, self.good.name)  # an upgrade that is not signed
        self.write(host={"trusted_keys": [str(trusted)], "on_plugin_failure": "continue"})
        process = self.start()
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], last)
        process.stop()

    def test_and_one_that_was_swapped_in_before_there_were_keys(self):
        self.write()
        process = self.start()
        self.swap(self.sound)
        self.install(self.sound, self.good.name)
        self.sign_all_with_a_new_key()
        self.file.write_text(self.file.read_text() + 'isolation = "process"\n')  # which takes a generation
        self.ask("reload")
        self.swap(self.other)
        self.ask("plugin", "rollback", "swapped")
        process.stop()

    def test_a_new_key_and_a_new_version_come_in_one_reload(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        for kept_too in (False, True):
            before = self.plugin()["sha256"]
            self.install(self.another(f"{kept_too}.so"), self.good.name)
            key, _ = self.trust_a_new_key()
            for file in [self.good, *(self.directory.glob("data/kept/*.so") if kept_too else ())]:
                command("plugin", "sign", file, "--key", key)
            said = self.ask("reload")
            self.assertEqual(f"(sha256 {before[:16]}) is signed by no trusted key" in said, not kept_too, said)
            self.assertTrue(settles(lambda: len(self.plugin()["generations"]) == 1))
        self.ask("plugin", "rollback", "swapped")
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_or_by_a_restart_which_leaves_the_copy_as_it_was_signed(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.install(self.sound, self.good.name)
        self.sign_all_with_a_new_key()
        self.ask("reload")
        process.stop()
        self.sign_all_with_a_new_key()
        process = self.start()
        self.swap(self.other)
        self.ask("plugin", "rollback", "swapped")
        process.stop()

    def test_a_reload_tells_of_a_key_that_was_exchanged(self):
        self.sign_all_with_a_new_key()
        process = self.start()
        self.assertNotIn("but ", self.ask("reload"))
        self.trust_a_new_key()
        self.assertRegex(self.ask("reload"), "but plugin swapped serves on, and the next start will not take it: .* is not what any key")
        process.stop()

    def test_other_keys_judge_what_serves_and_start_nothing(self):
        self.sign_all_with_a_new_key()
        old = (self.directory / "trusted.pem").rename(self.directory / "old.pem")
        self.write(host={"trusted_keys": [str(old)]})
        process = self.start()
        key, new = self.trust_a_new_key()
        self.assertIn("is not what any key", self.ask("reload", expected=1))
        self.write(host={"trusted_keys": [str(old), str(new)]})
        self.ask("reload")
        self.assertEqual(self.plugin()["generation"], 1)

        for file in (self.good, self.other):
            command("plugin", "sign", file, "--key", key)
        self.write(host={"trusted_keys": [str(new)]})
        self.ask("reload")
        self.swap(self.other)
        self.ask("plugin", "rollback", "swapped")  # to a copy that has the new signature
        process.stop()

    def test_an_exclusive_plugin_that_is_signed_anew_needs_no_generation(self):
        self.good = self.install(VERSIONS / "exclusive_good.so", self.good.name)
        config = {"file": self.directory / "counter"}
        self.sign_all_with_a_new_key()
        old = (self.directory / "trusted.pem").rename(self.directory / "old.pem")
        self.write(host={"trusted_keys": [str(old)]}, config=config)
        process = self.start()
        key, new = self.trust_a_new_key()
        command("plugin", "sign", self.good, "--key", key)
        for keys in [old, new], [new]:
            self.write(host={"trusted_keys": [str(each) for each in keys]}, config=config)
            self.ask("reload")
            self.assertEqual(self.plugin()["generation"], 1)
        process.stop()

    def test_a_key_comes_and_goes_whatever_an_upgrade_has_left(self):
        self.good = self.install(VERSIONS / "exclusive_good.so", self.good.name)
        config = {"file": self.directory / "counter"}
        self.sign_all_with_a_new_key()
        old = (self.directory / "trusted.pem").rename(self.directory / "old.pem")
        self.write(host={"trusted_keys": [str(old)]}, config=config)
        process = self.start()
        key, new = self.trust_a_new_key()
        self.another("upgrade.so").replace(self.good)
        command("plugin", "sign", self.good, "--key", key)
        for keys in [old, new], [old], [old, new]:
            self.write(host={"trusted_keys": [str(each) for each in keys]}, config=config)
            why = "plugin swap takes it" if new in keys else ".* is not what any key"
            self.assertRegex(self.ask("reload"), "plugin swapped stays, although its file is another now: " + why)
            self.assertEqual(self.plugin()["generation"], 1)
        self.ask("plugin", "swap", "swapped")
        process.stop()

    def test_signatures(self):
        key, trusted = self.trust_a_new_key()
        self.assertIn(f"{self.good} is not signed, and host.trusted_keys asks for that", self.refused())

        command("plugin", "sign", self.good, "--key", key)
        verify = ["openssl", "pkeyutl", "-verify", "-rawin", "-pubin", "-inkey", trusted, "-in", self.good, "-sigfile", f"{self.good}.sig"]
        subprocess.run(verify, check=True, capture_output=True)
        process = self.start()
        self.assertEqual(self.says(), b"good\n")
        self.assertIn("is not signed", self.ask("plugin", "swap", "swapped", self.other, expected=1))
        command("plugin", "sign", self.other, "--key", key)
        self.swap(self.other)
        self.assertEqual(self.says(), b"good\n")
        self.swap()
        process.stop()

        with self.good.open("ab") as file:
            file.write(b"\0")
        self.assertIn("is not what any key of host.trusted_keys has signed", self.refused())


if __name__ == "__main__":
    unittest.main()
