#!/usr/bin/env python3
"""What a newcomer does first: the shipped plugins.toml, and the lines of the README by hand. Only the port and the build differ."""

import pathlib
import re
import subprocess
import tempfile
import unittest

from consul import free_ports
from process import START, Process
from server import BINARY, PATIENCE, PLUGINS, ROOT, table


class Shipped(unittest.TestCase):
    def test_the_readme_is_followed(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-shipped-")))
        [port] = free_ports("127.0.0.1", 1)

        def here(name):
            text = (ROOT / name).read_text().replace("8300", str(port))
            return text.replace("build/release/lib/switchyard", str(PLUGINS)).replace("build/release/bin/switchyard", str(BINARY))

        def by_hand(lines):
            done = subprocess.run(["bash", "-ec", lines], cwd=directory, capture_output=True, text=True, timeout=START)
            self.assertEqual(done.returncode, 0, done)
            return done.stdout

        (directory / "plugins.toml").write_text(here("plugins.toml") + table("limits", PATIENCE))
        server = Process([BINARY, "serve"], cwd=directory)
        self.addCleanup(server.kill)
        server.wait_for_line(r"\bready\b")
        ping, answer, commands, *_ = re.findall(r"```\n(.*?)```", here("README.md").partition("## By hand")[2], re.DOTALL)
        self.assertEqual(by_hand(ping), answer)
        by_hand(commands)
        self.assertEqual(by_hand(ping), answer)
        server.stop()


if __name__ == "__main__":
    unittest.main()
