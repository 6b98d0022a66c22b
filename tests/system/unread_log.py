#!/usr/bin/env python3
"""Whoever reads the server's standard error has stopped: that costs lines, and nothing else."""

import signal
import unittest

import wire
from process import START
from server import SANITIZED
from versions import SWAPPED, VersionCase


class UnreadLog(VersionCase):
    INSTALLED = ("swapped_good", "swapped_crash_in_serve")

    def refused(self):
        """A loop has a line to write."""
        with wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED + 1]))
            wire.seconds_until_closed(connection)

    def test_it_serves_and_swaps_and_says_later_what_is_lost(self):
        self.write(host={"loops": 1})
        process = self.start()
        with process.unread():
            self.refused()
            self.swap(self.another("next.so"))
            self.assertEqual(self.says(), b"good\n")
            self.assertRegex(self.ask("metrics"), r"\nswitchyard_host_log_lines_lost_total [1-9]")
        process.wait_for_line(r"^\.+$")
        process.stop()
        self.assertRegex(process.log, r"warning log: standard error took no more: lines are lost count=[1-9]")

    def test_it_stops_when_it_is_told_to(self):
        self.write()
        process = self.start()
        with process.unread():
            process.signal(signal.SIGTERM)
            self.assertEqual(process.child.wait(START), 0)

    @unittest.skipIf(SANITIZED, "a sanitizer ends a process that crashes in its own way")
    def test_it_dies_of_a_crash_and_the_next_one_knows(self):
        self.write(library=self.directory / "swapped_crash_in_serve.so")
        process = self.start()
        with process.unread(), wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            self.assertEqual(process.child.wait(START), -signal.SIGILL)
        self.write()
        self.start().wait_for_line("the server before this one has crashed signal=4 plugin=swapped")


if __name__ == "__main__":
    unittest.main()
