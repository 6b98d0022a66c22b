"""The package and its unit under Debian's systemd, booted by systemd-nspawn with a network of its own: what packaging/README.md tells an
operator is done as it says. A soak."""

import ctypes
import json
import re
import shutil
import ssl
import unittest

import wire
from callers import Callers, pings
from process import Process, settles
from root_file_system import CLIENT, ENVIRONMENT, INSTALL, TOML, RootFileSystem, run
from server import PLUGINS
from swap import SWAPPED, VERSIONS

SERVER = ("127.0.0.1", 8300)
ECHO = 14  # its tag
PACKAGE = "/packages/switchyard_*.deb"


def setUpModule():
    global root, init
    root = RootFileSystem()
    root.shell(f"{INSTALL} systemd {PACKAGE} && dpkg --purge switchyard")  # what it needs stays
    (root.path / "opt/plugins").mkdir()
    on_trial = VERSIONS.parents[1] / "host/broken_plugins/fixtures/hang_in_check.so"
    for plugin in (PLUGINS / "echo.so", on_trial, *(VERSIONS / f"swapped_{version}.so" for version in ("good", "hang_in_serve", "crash_in_serve"))):
        shutil.copy(plugin, root.path / "opt/plugins")
    machine = Process([
        "systemd-nspawn", "--directory", root.path, "--boot", "--private-network", "--register=no", "--keep-unit", "--link-journal=no", "--console=read-only",
    ])  # fmt: skip
    unittest.addModuleCleanup(machine.stop)
    machine.wait_for_line(r"Reached target .*multi-user\.target")
    [init] = machine.proc(f"task/{machine.pid}/children").split()
    with open(f"/proc/{init}/ns/net") as network:  # this is its client
        if ctypes.CDLL(None, use_errno=True).setns(network.fileno(), 0) != 0:
            raise OSError(ctypes.get_errno(), "setns")


def shell(line, expected=0):
    return run("nsenter", "--target", init, "--all", "sh", "-ec", line, env=ENVIRONMENT, expected=expected).strip()


def shown(name):
    return shell(f"systemctl show --value --property {name} switchyard")


def switchyard(words, expected=0):
    return shell(f"switchyard {words} --config {TOML}", expected)


def configure(more):
    with (root.path / TOML[1:]).open("a") as file:
        file.write(more)


class Installed(unittest.TestCase):
    def setUp(self):
        self.begun = shell("journalctl --sync && date +%s.%6N")
        shell(f"dpkg --install {PACKAGE}")
        self.addCleanup(shell, "dpkg --purge switchyard && rm -rf /etc/switchyard /etc/systemd/system/switchyard.* && systemctl daemon-reload && systemctl reset-failed")

    def journal(self, priority="debug"):
        return shell(f"journalctl --sync && journalctl --since @{self.begun} --unit switchyard --priority {priority} --output cat")

    def await_line(self, pattern, priority="debug"):
        self.assertTrue(settles(lambda: re.search(pattern, self.journal(priority))), self.journal())

    def await_restart(self):
        self.assertTrue(settles(lambda: shown("NRestarts") == "1" and shown("ActiveState") == "active"), self.journal())

    def stop(self):
        shell("systemctl stop switchyard")
        self.assertEqual(shown("Result"), "success", self.journal())

    def callers(self):
        callers = Callers(pings(SERVER), pause=0.001)
        self.addCleanup(callers.end)
        return callers

    def hand_the_socket_to_systemd(self):
        example = "/usr/share/doc/switchyard/examples/switchyard.socket"
        shell(f"cp {example} /etc/systemd/system/ && " + shell(f"sed -n 's/^#   //p' {example}"))


class Package(Installed):
    def test_installing_starts_nothing(self):
        self.assertEqual((shown("ActiveState"), shown("UnitFileState")), ("inactive", "disabled"))
        self.assertEqual(shell("systemd-analyze verify --man=no switchyard.service /usr/share/doc/switchyard/examples/switchyard.socket 2>&1"), "")

    def test_an_upgrade_leaves_the_server_running(self):
        shell("systemctl start switchyard")
        before, callers = shown("MainPID"), self.callers()
        shell(f"dpkg --install {PACKAGE} && systemctl reload switchyard")
        switchyard("plugin swap netrpc")  # by a server whose program has been replaced
        self.assertEqual((shown("MainPID"), callers.end()), (before, []))
        self.stop()

    def test_removing_stops_it_and_its_socket(self):
        self.hand_the_socket_to_systemd()
        shell("dpkg --remove switchyard && test -d /var/lib/switchyard/raft")
        self.assertRaises(ConnectionRefusedError, wire.dial, SERVER)
        self.assertEqual(shown("ActiveState"), "inactive")

    def test_the_socket_comes_back_with_it(self):
        self.hand_the_socket_to_systemd()
        shell(f"dpkg --remove switchyard && dpkg --install {PACKAGE} && systemctl start switchyard")
        self.assertEqual(shell("systemctl show --value --property ActiveState switchyard.socket"), "active")

    def test_purging_leaves_nothing_enabled(self):
        shell("systemctl enable switchyard")
        self.hand_the_socket_to_systemd()
        shell("dpkg --purge switchyard")
        self.assertEqual(shell("find /etc/systemd/system -type l -name 'switchyard.*'"), "")

    def test_nor_does_it_where_no_systemd_runs(self):
        shell("systemctl enable switchyard && unshare --mount sh -ec 'mount -t tmpfs none /run && dpkg --purge switchyard'")
        self.assertEqual(shell("find /etc/systemd/system -type l -name 'switchyard.*'"), "")


class Unit(Installed):
    def test_it_serves_when_the_start_has_ended_and_stops_in_order(self):
        shell("systemctl enable --now switchyard")
        pings(SERVER)()
        self.assertGreater(json.loads(run(CLIENT, "-addr", "%s:%d" % SERVER, "-method", "mix", "-d", "1s"))["ops"], 0)
        self.assertEqual(shell(f"stat --format %U /proc/{shown('MainPID')}"), "switchyard")
        self.stop()
        self.assertEqual(self.journal("err"), "")

    def test_a_stop_is_no_crash_of_a_plugin_on_trial(self):
        configure('[limits]\nprobe_timeout = "10s"\n[plugin.slow]\nlibrary = "/opt/plugins/hang_in_check.so"\n')
        shell("systemctl start --no-block switchyard")
        self.assertTrue(settles(lambda: "hang_in_check" in shell("cat /proc/[0-9]*/maps 2>/dev/null || true")))
        shell("systemctl stop switchyard")
        self.await_line("plugin slow: ", "err")
        self.assertNotIn("crashed", self.journal())

    def test_a_start_fails_with_its_reason(self):
        configure("[nonsense]\n")
        shell("systemctl start switchyard", expected=1)
        self.await_line(r"plugins.toml:\d+.*nonsense", "err")

    def test_a_reload_ends_as_the_server_says(self):
        shell("systemctl start switchyard")
        configure('[[listener]]\nname = "low"\naddress = "127.0.0.1:83"\n')
        shell("systemctl reload switchyard")
        pings(("127.0.0.1", 83))()
        configure("[nonsense]\n")
        shell("systemctl reload switchyard", expected=1)
        self.await_line("not reloaded, everything stays as it was: .*nonsense", "err")
        self.assertEqual(shown("ActiveState"), "active")

    def test_a_reload_in_a_window_is_put_off(self):
        configure('[swap]\nwindow = "1h"\n')
        shell("systemctl start switchyard")
        switchyard("plugin swap netrpc")
        configure('[[listener]]\nname = "later"\naddress = "127.0.0.1:8301"\n')
        shell("systemctl reload switchyard")
        self.await_line("reload waits")
        switchyard("plugin rollback netrpc")
        self.await_line("reloaded /etc")
        pings(("127.0.0.1", 8301))()
        self.assertEqual(shown("ActiveState"), "active")

    def test_every_plugin_runs_and_is_swapped_in_the_sandbox(self):
        shell("cd /etc/switchyard && switchyard cert create --dir tls && chgrp switchyard tls/server-key.pem && chmod 640 tls/server-key.pem")
        shell(rf"sed -i -E 's/^# (\[tls\]|ca =|certificate =|key =)/\1/' {TOML}")
        configure('[swap]\nwindow = "0s"\npause = "10s"\n[plugin.grpc]\nlibrary = "grpc.so"\n'
                  '[[listener]]\nname = "peers"\naddress = "127.0.0.1:8503"\nprotocol = "grpc.external"\ntls = true\n'
                  '[plugin.peering]\nlibrary = "peering.so"\nconfig = { addresses = ["127.0.0.1:8503"] }\n')  # fmt: skip
        shell("systemctl start switchyard")
        shell("cd /etc/switchyard && switchyard cert create --dir tls --force && systemctl reload switchyard")
        callers = self.callers()
        for plugin in ("netrpc", "grpc", "raft", "catalog", "peering"):
            switchyard(f"plugin swap {plugin}")
        self.assertEqual((callers.end(), self.journal("err")), ([], ""))
        trusting = ssl.create_default_context(cafile=root.path / "etc/switchyard/tls/ca.pem")
        with wire.dial(SERVER) as connection, wire.handshake(connection, trusting) as secured:
            wire.ping(secured, opening=bytes([wire.RPC]))

    def test_a_flip_has_real_time_priority_where_the_machine_gives_it(self):
        shell("systemctl start switchyard")
        given = shell("prlimit --rtprio=1 true 2>/dev/null && chrt --fifo 1 echo yes || true") == "yes"
        self.assertIs(json.loads(switchyard("plugin swap netrpc --json").splitlines()[-1])["flip_real_time"], given)

    def test_an_isolated_plugin_ends_alone(self):
        configure('[plugin.echo]\nlibrary = "/opt/plugins/echo.so"\nisolation = "process"\n')
        shell("systemctl start switchyard")
        before = shown("MainPID")
        child = json.loads(switchyard("plugin why echo --json"))["plugin"]["process"]["pid"]
        shell(f"kill -9 {child}")
        self.await_line("plugin.echo.*signal 9")
        with wire.dial(SERVER) as connection:
            wire.call(connection, b"hello", b"hello", bytes([ECHO]))
        self.assertEqual(shown("MainPID"), before)
        self.stop()  # which signals both

    def test_a_version_that_crashes_is_named_and_the_one_before_started(self):
        configure('[swap]\nwindow = "1h"\n[plugin.swapped]\nlibrary = "/opt/plugins/swapped_good.so"\n')
        shell("systemctl start switchyard")
        switchyard("plugin swap swapped /opt/plugins/swapped_crash_in_serve.so")
        with wire.dial(SERVER) as connection:
            wire.send(connection, bytes([SWAPPED]))
            self.await_line("^switchyard: crashed .* in plugin swapped generation 2 at offset", "crit")
        self.await_restart()
        with wire.dial(SERVER) as connection:
            wire.call(connection, b"", b"good\n", bytes([SWAPPED]))

    def test_a_file_that_the_sandbox_hides_is_said_to_be_so(self):
        shell("systemctl start switchyard")
        for directory in ("/tmp", "/root"):
            shell(f"cp /usr/lib/switchyard/netrpc.so {directory}")
            self.assertIn("install it in /usr/local/lib", switchyard(f"plugin swap netrpc {directory}/netrpc.so", expected=1))
        self.assertNotIn("/usr/local/lib", switchyard("plugin swap netrpc /tmp/none.so", expected=1))
        shell("cp /tmp/netrpc.so /usr/local/lib")
        switchyard("plugin swap netrpc /usr/local/lib/netrpc.so")

    def test_the_watchdog_ends_a_server_with_a_stuck_loop_and_no_other(self):
        configure('[limits]\ncontrol_timeout = "2s"\n[plugin.swapped]\nlibrary = "/opt/plugins/swapped_hang_in_serve.so"\n')
        shell(r"cd /etc/systemd/system && mkdir switchyard.service.d && printf '[Service]\nWatchdogSec=4\n' > switchyard.service.d/override.conf")
        shell("systemctl daemon-reload && systemctl start switchyard")
        fed = lambda: int(shown("WatchdogTimestampMonotonic"))
        begun = fed()
        self.assertTrue(settles(lambda: fed() > begun + 5_000_000))
        self.assertEqual(shown("NRestarts"), "0")
        with wire.dial(SERVER) as connection:
            wire.send(connection, bytes([SWAPPED]))
            self.await_line("it is kept by plugin swapped .* is in plugin swapped generation 1 at offset")
        self.await_restart()
        pings(SERVER)()

    def test_nobody_notices_a_restart_on_its_socket(self):
        shell("systemctl start switchyard")
        self.hand_the_socket_to_systemd()
        callers = self.callers()
        for _ in range(5):
            served = callers.calls
            shell("cd /etc/switchyard && runuser -u switchyard -- switchyard check && systemctl restart switchyard")
            self.assertTrue(settles(lambda: callers.calls > served + 100))
        self.assertEqual(callers.end(), [])


if __name__ == "__main__":
    unittest.main()
