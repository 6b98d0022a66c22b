"""The Debian packages in a root file system that has nothing else: both install and start nothing, the server answers, a plugin is begun,
built, checked, served and swapped, and removing keeps what the server has written. A soak."""

import contextlib
import json
import re
import unittest

import server
import wire
from process import Process
from root_file_system import CLIENT, ENVIRONMENT, INSTALL, TOML, RootFileSystem, run


def setUpModule():
    global root
    root = RootFileSystem()


@contextlib.contextmanager
def serving():
    """The packaged server as its unit starts it, without systemd; yields its addresses."""
    command = f"install -d -o switchyard -g switchyard -m 750 /var/lib/switchyard && cd /etc/switchyard && exec setpriv --reuid=switchyard --regid=switchyard --clear-groups switchyard serve --config {TOML}"  # fmt: skip
    process = Process(root.command(command), env=ENVIRONMENT)
    try:
        process.wait_for_line(r"\bready\b")
        yield {name: (ip, int(port)) for name, ip, port in re.findall(r"listening name=(\S+) address=([\d.]+):(\d+)", process.log)}
    finally:
        process.stop()


class Packages(unittest.TestCase):
    def test_1_lintian_reports_no_error(self):
        run("lintian", "--fail-on", "error", *root.packages)

    def test_1_the_server_is_hardened(self):
        told = run("readelf", "--dynamic", "--dyn-syms", "--wide", server.BINARY)
        for mark in ("BIND_NOW", "PIE", "__stack_chk_fail", "printf_chk"):
            self.assertIn(mark, told)

    def test_2_installing_starts_nothing(self):
        root.shell(f"{INSTALL} /packages/switchyard_*.deb")
        self.assertEqual(root.processes(), [])
        root.shell("test ! -e /etc/systemd/system/multi-user.target.wants/switchyard.service")
        root.shell("test ! -e /var/lib/switchyard; getent passwd switchyard")

    def test_2_what_the_configuration_refers_to_is_installed(self):
        named = set(re.findall(r"((?:host|plugins)/\w+/README\.md)", root.shell(f"cat {TOML}")))
        self.assertTrue(named)
        root.shell("cd /usr/share/doc/switchyard && ls " + " ".join(named))

    def test_3_the_server_answers(self):
        root.shell(f"sed -i '0,/127.0.0.1:8300/s//127.0.0.1:0/' {TOML} && switchyard check --config {TOML}")
        with serving() as listeners:
            self.assertIn("switchyard", root.processes())
            seen = json.loads(run(CLIENT, "-addr", "%s:%d" % listeners["server"], "-method", "mix", "-d", "1s"))
            self.assertGreater(seen["ops"], 0)
            self.assertIn("netrpc", root.shell(f"switchyard plugin list --config {TOML}"))

    def test_4_a_plugin_is_made_with_the_other_package_alone(self):
        root.shell("apt-get remove --yes --quiet switchyard")
        root.shell(f"{INSTALL} /packages/switchyard-dev_*.deb g++ cmake make")
        root.shell("cd /root && switchyard-plugin new com.example.hello --lang cpp && cd hello && "
                   "cmake -S . -B build && cmake --build build && ctest --test-dir build --output-on-failure")  # fmt: skip

    def test_5_it_is_served_and_swapped(self):
        root.shell(f"{INSTALL} /packages/switchyard_*.deb")
        root.shell("install -d /opt/plugins && cp /root/hello/build/hello.so /opt/plugins/ && "
                   f"printf '[[listener]]\\nname = \"hello\"\\naddress = \"127.0.0.1:0\"\\nprotocol = \"hello\"\\n"
                   f"[plugin.hello]\\nlibrary = \"/opt/plugins/hello.so\"\\n' >> {TOML}")  # fmt: skip
        with serving() as listeners:
            with wire.dial(listeners["hello"]) as connection:
                wire.send(connection, b"ann\n")
                self.assertEqual(wire.read_exactly(connection, 11), b"hello, ann\n")
                root.shell(f"switchyard plugin swap hello --config {TOML}")
                wire.send(connection, b"bob\n")
                self.assertEqual(wire.read_exactly(connection, 11), b"hello, bob\n")
            with wire.dial(listeners["hello"]) as connection:
                wire.send(connection, b"cid\n")
                self.assertEqual(wire.read_exactly(connection, 11), b"hello, cid\n")

    def test_6_removing_keeps_data_and_purging_does_not(self):
        root.shell("apt-get remove --yes --quiet switchyard && test -d /var/lib/switchyard && test -e /etc/switchyard/plugins.toml")
        root.shell("apt-get purge --yes --quiet switchyard && test ! -e /var/lib/switchyard && test ! -e /etc/switchyard")


if __name__ == "__main__":
    unittest.main(failfast=True)
