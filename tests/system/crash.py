#!/usr/bin/env python3
"""What a server that crashes says of itself, and what the next one knows of it."""

import os
import pathlib
import signal
import subprocess
import unittest

from process import Process, needs
from server import BINARY, SANITIZED
from versions import VersionCase


@unittest.skipIf(SANITIZED, "a sanitizer ends a process that crashes in its own way")
class Crash(VersionCase):
    INSTALLED = ("swapped_good", "swapped_crash_in_serve", "swapped_recurses", "swapped_throw_in_serve", "swapped_exit_in_serve", "swapped_child_crashes")

    def test_of_an_exhausted_stack_is_told_too(self):
        self.write(library=self.directory / "swapped_recurses.so")
        process = self.start()
        self.assertEqual(self.crash(process), -signal.SIGSEGV)
        self.assertRegex(process.log, r"crashed signal=11 \(SIGSEGV\) thread=loop-\d+ in plugin swapped generation 1 ")

    def test_by_an_exception_that_leaves_a_plugin_is_that_plugins(self):
        self.write(library=self.directory / "swapped_throw_in_serve.so")
        process = self.start()
        self.assertEqual(self.crash(process), -signal.SIGABRT)
        self.assertRegex(process.log, r"(?s)bad luck.*crashed signal=6 .* plugin swapped generation 1 .*serve\(\) of plugin swapped")

    def test_is_what_a_plugin_that_exits_leads_to(self):
        self.write(library=self.directory / "swapped_exit_in_serve.so")
        process = self.start()
        self.assertEqual(self.crash(process), -signal.SIGABRT)
        self.assertRegex(process.log, r"exit\(\) was called .*\n.*crashed signal=6 .* plugin swapped generation 1 ")

    def test_of_a_plugins_child_is_not_the_servers(self):
        self.write(library=self.directory / "swapped_child_crashes.so")
        process = self.start()
        self.assertEqual(self.says(), b"child_crashes\n")
        process.stop()
        self.assertNotIn("crashed", process.log + self.start().log)

    def test_by_a_signal_from_outside_is_no_plugins(self):
        self.write()
        process = self.start()
        process.signal(signal.SIGABRT)
        self.assertEqual(process.wait(), -signal.SIGABRT)
        self.assertRegex(process.log, r"crashed signal=6 \(SIGABRT\) thread=\S+ sent by another process")

    def test_ends_the_first_process_of_a_container_too(self):
        container = ["unshare", "--pid", "--kill-child", "--mount-proc"]
        needs(subprocess.run([*container, "true"], capture_output=True).returncode == 0, "this user may make no namespace of processes")
        self.write()
        process = Process([*container, BINARY, "serve", "--config", self.file])
        self.addCleanup(process.kill)
        process.wait_for_line(r"\bready\b")
        first = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
        os.kill(int(first), signal.SIGABRT)
        self.assertIn(-process.wait(), (signal.SIGILL, signal.SIGTRAP))
        self.assertIn("crashed signal=6 (SIGABRT)", process.log)

    def test_whose_record_is_damaged_is_not_passed_over_in_silence(self):
        self.write()
        self.start().stop()
        told = "crash is not empty, but holds no record that can be read"
        process = self.start()
        process.stop()
        self.assertNotIn(told, process.log)
        (self.directory / "data/crash").write_text("plugin=swapped generation=1 sha")
        self.assertIn(told, self.start().log)

    def test_names_the_plugin_and_the_last_call_into_it(self):
        self.write(library=self.directory / "swapped_crash_in_serve.so")
        process = self.start()
        sha256 = self.plugin()["sha256"]
        self.assertEqual(self.crash(process), -signal.SIGILL, "it dies by its signal")
        self.assertRegex(
            process.log,
            r"switchyard: crashed signal=4 \(SIGILL\) thread=loop-\d+ in plugin swapped generation 1 at offset 0x[0-9a-f]+"
            rf" sha256={sha256}; last call into a plugin: serve\(\) of plugin swapped",
        )
        told = r'the server before this one has crashed signal=4 plugin=swapped generation=1 function="serve\(\)"'
        self.write()
        process = self.start()
        process.wait_for_line(told)
        self.assertEqual(self.says(), b"good\n")
        process.stop()
        process = self.start()
        self.assertNotRegex(process.log, told, "it is told once")
        process.stop()


if __name__ == "__main__":
    unittest.main()
