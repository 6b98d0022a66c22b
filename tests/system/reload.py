#!/usr/bin/env python3
"""A running server follows its configuration file: all of a change, or nothing of it."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import tempfile
import unittest

import wire
from canary import Canary
from exclusive import Counting
from process import freeze, settles
from server import PLUGINS, SANITIZED, Server, command, configuration
from swap import VERSIONS
from swap_load import Load
from versions import SWAPPED

LISTENER = {"name": "server", "address": "127.0.0.1:0"}
ROUNDS = 4 if SANITIZED else 10
NETRPC = {"netrpc": {"library": "netrpc.so"}}


def setUpModule():
    global scratch, directory
    scratch = tempfile.TemporaryDirectory(prefix="sy-reload-")
    directory = pathlib.Path(scratch.name)
    for file in (*VERSIONS.glob("*.so"), PLUGINS / "netrpc.so"):
        install(file, file.name)


def tearDownModule():
    scratch.cleanup()


def install(file, name):
    """As a package does: a new file under the old name."""
    shutil.copy(file, directory / f".{name}")
    (directory / f".{name}").chmod(0o755)
    (directory / f".{name}").rename(directory / name)


def version(name):
    return directory / f"{name}.so"


def swapped(name="good"):
    return {"swapped": {"library": version(f"swapped_{name}")}}


class Reload(unittest.TestCase):
    def start(self, **settings):
        settings.setdefault("limits", {"connections_per_client": 0, "drain_timeout": "20s"})
        server = self.enterContext(Server(**settings))
        self.settings = settings
        return server

    def write(self, server, **changes):
        """The file of `server` with some tables changed."""
        server.file.write_text(configuration(server.file.parent, **{**self.settings, **changes}))

    def reload(self, server, *flags):
        """{(what, name): change} of a reload that succeeds."""
        said = command("reload", "--json", *flags, "--socket", server.socket)
        answer = json.loads(said.splitlines()[-1])
        return {(change["what"], change["name"]): change["change"] for change in answer["changes"]}

    def refused(self, server, *flags):
        return command("reload", *flags, "--socket", server.socket, expected=1).removeprefix("switchyard: ").strip()

    def says(self, address):
        with wire.dial(address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            return wire.read_to_end(connection)

    def pings(self, address):
        with wire.dial(address) as connection:
            wire.ping(connection, opening=bytes([wire.RPC]))

    def plugins(self, server):
        return {plugin["name"]: plugin for plugin in server.status()["plugins"]}

    def address(self, server, name):
        said = {each["name"]: each["address"] for each in server.status()["listeners"]}
        ip, _, port = said[name].rpartition(":")
        return ip, int(port)

    def listening(self, server):
        """Inodes of the sockets that listen."""
        inodes = {line.split()[9] for line in server.proc("net/tcp").splitlines()[1:] if line.split()[3] == "0A"}
        folder = f"/proc/{server.pid}/fd"
        links = set()
        for number in os.listdir(folder):
            with contextlib.suppress(FileNotFoundError):
                links.update(re.findall(r"socket:\[(\d+)\]", os.readlink(f"{folder}/{number}")))
        return inodes & links


class Follows(Reload):
    def test_nothing_when_nothing_has_changed(self):
        server = self.start()
        before = self.listening(server)
        self.assertEqual(self.reload(server), {})
        self.assertEqual(self.listening(server), before)
        self.assertEqual(self.plugins(server)["netrpc"]["generation"], 1)

    def test_what_is_likely_not_meant_with_one_warning(self):
        server = self.start(plugins={"a-b": NETRPC["netrpc"]})
        self.write(server, plugins={"a-b": NETRPC["netrpc"], "a_b": swapped()["swapped"]})
        warning = "the metrics of plugins a-b and a_b are added up"
        self.assertIn(warning, command("reload", "--json", "--socket", server.socket))
        self.assertNotIn(warning, command("reload", "--json", "--socket", server.socket))

    def test_plugins_that_come_and_go(self):
        server = self.start()
        self.assertEqual(self.says(server.address), b"", "nobody has the tag")
        self.write(server, plugins={**NETRPC, **swapped()})
        self.assertEqual(self.reload(server, "--dry-run"), {("plugin", "swapped"): "added"})
        self.assertEqual(self.says(server.address), b"", "it was tried only")
        self.assertEqual(self.reload(server), {("plugin", "swapped"): "added"})
        self.assertEqual(self.says(server.address), b"good\n")
        self.pings(server.address)

        with wire.dial(server.address) as connection:
            wire.ping(connection, 1, bytes([wire.RPC]))
            self.write(server, plugins=swapped())
            self.assertEqual(self.reload(server), {("plugin", "netrpc"): "removed"})
            self.assertEqual(wire.read_to_end(connection), b"", "it is drained")
        self.assertTrue(settles(lambda: set(self.plugins(server)) == {"swapped"}))
        self.assertNotIn("netrpc", server.proc("maps"))
        self.assertEqual(self.says(server.address), b"good\n")

        self.write(server, plugins={**NETRPC, **swapped()})
        self.reload(server)
        self.pings(server.address)

    def test_why_knows_a_plugin_until_it_has_left(self):
        server = self.start(plugins={**NETRPC, **swapped("hang_in_drain")}, limits={"drain_timeout": "3s", "control_timeout": "4s"})
        why = "plugin", "why", "swapped", "--socket", server.socket
        self.write(server, plugins=NETRPC)
        self.reload(server)
        self.assertIn("swapped: draining", command(*why))
        self.assertTrue(settles(lambda: set(self.plugins(server)) == {"netrpc"}))
        self.assertIn("no plugin is named", command(*why, expected=1))

    def test_a_plugin_that_goes_while_a_swapped_generation_drains(self):
        server = self.start(plugins={**NETRPC, **swapped("hang_in_drain")}, limits={"drain_timeout": "2s"}, swap={"window": "100ms"})
        command("plugin", "swap", "swapped", version("swapped_good"), "--socket", server.socket)
        self.write(server, plugins=NETRPC)
        command("reload", "--keep", "--or-later", "--socket", server.socket)
        self.assertTrue(settles(lambda: set(self.plugins(server)) == {"netrpc"}))

    def test_another_configuration_of_a_plugin(self):
        server = self.start()
        with wire.dial(server.address) as old:
            wire.ping(old, 1, bytes([wire.RPC]))
            self.write(server, plugins={"netrpc": {"library": "netrpc.so", "config": {"request_timeout": "7s"}}})
            self.assertEqual(self.reload(server), {("plugin", "netrpc"): "changed"})
        self.pings(server.address)
        self.assertTrue(settles(lambda: len(self.plugins(server)["netrpc"]["generations"]) == 1))
        self.assertEqual(self.plugins(server)["netrpc"]["generation"], 2)

    def test_another_file_under_the_same_name(self):
        install(version("netrpc"), "installed.so")
        server = self.start(plugins={"netrpc": {"library": directory / "installed.so"}})
        install(version("netrpc_next"), "installed.so")
        self.assertEqual(self.reload(server), {("plugin", "netrpc"): "swapped"})
        self.assertEqual(self.plugins(server)["netrpc"]["version"], "0.2.0")
        self.pings(server.address)
        command("plugin", "rollback", "netrpc", "--socket", server.socket)
        self.assertEqual(self.plugins(server)["netrpc"]["version"], "0.1.0", "the file of which is gone")
        self.pings(server.address)

    def test_more_connections_than_descriptors_are_warned_of(self):
        server = self.enterContext(Server(descriptors=(1024, 1024), limits={"connections": 500}))
        server.file.write_text(configuration(server.file.parent, limits={"connections": 5000}))
        self.assertRegex(command("reload", "--socket", server.socket), r"limits.connections is \d+ and not 5000: more descriptors")
        self.assertNotIn("descriptors", command("reload", "--socket", server.socket))

    def test_a_plugin_that_does_not_serve_is_named(self):
        server = self.start(host={"on_plugin_failure": "continue"}, plugins={"netrpc": {"library": directory / "later.so"}})
        self.assertEqual(server.metrics()["switchyard_host_plugins_failed"], 1)
        install(version("netrpc"), "later.so")
        self.assertIn('"switchyard plugin swap netrpc" tries it again', command("reload", "--socket", server.socket))

    def test_its_listener_may_be_renamed(self):
        listener = {"name": "rpc", "address": "127.0.0.1:0", "protocol": "netrpc.single"}
        server = self.start(host={"on_plugin_failure": "continue"}, listeners=[listener], plugins={"netrpc": {"library": directory / "never.so"}})
        self.write(server, listeners=[listener | {"name": "renamed"}])
        self.reload(server)
        self.assertEqual([each["name"] for each in server.status()["listeners"]], ["renamed"])

    def test_a_file_that_cannot_be_loaded_keeps_nothing_else_back(self):
        """As after the upgrade of a package to another ABI: certificates are renewed all the same."""
        install(version("netrpc"), "installed.so")
        install(version("swapped_good"), "upgraded.so")
        server = self.start(plugins={"netrpc": {"library": directory / "installed.so"}, "swapped": {"library": directory / "upgraded.so"}})
        install(pathlib.Path(__file__), "installed.so")
        install(version("swapped_crash_in_init"), "upgraded.so")
        self.write(server, limits={"handshake_timeout": "6s"})
        said = command("reload", "--socket", server.socket)
        self.assertRegex(said, "limits.handshake_timeout")
        self.assertRegex(said, r"but plugin netrpc stays, although its file is another now: .*installed\.so.*; .switchyard check. tells whether a restart would take it")
        self.assertRegex(said, r"but plugin swapped stays, although its file is another now: .*a trial of init\(\) failed")
        self.assertEqual(self.says(server.address), b"good\n")
        self.assertEqual(self.plugins(server)["netrpc"]["generation"], 1)
        self.pings(server.address)

    def test_nor_does_one_that_fails_later(self):
        install(version("swapped_good"), "renewed.so")
        server = self.start(plugins={"netrpc": {"library": version("netrpc")}, "swapped": {"library": directory / "renewed.so"}})
        for seconds, (other, why) in enumerate((("swapped_unwell", r"health\(\) failed"), ("netrpc_next", "netrpc")), 6):
            install(version(other), "renewed.so")
            self.write(server, limits={"handshake_timeout": f"{seconds}s"})
            said = command("reload", "--socket", server.socket)
            self.assertRegex(said, "limits.handshake_timeout")
            self.assertRegex(said, f"but plugin swapped stays, although its file is another now: .*{why}")
            self.assertEqual(self.says(server.address), b"good\n")

    def test_nor_one_that_fails_in_the_flip(self):
        install(version("answerer"), "answers.so")
        server = self.start(plugins={**NETRPC, "answerer": {"library": directory / "answers.so"}})
        install(version("answerer_without_call"), "answers.so")
        self.write(server, limits={"handshake_timeout": "6s"})
        said = command("reload", "--socket", server.socket)
        self.assertRegex(said, "limits.handshake_timeout")
        self.assertRegex(said, "but plugin answerer stays, although its file is another now: .*what it registers is not taken")
        with wire.dial(server.address) as connection:
            wire.call(connection, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"), bytes([wire.RPC]))

    def test_whose_first_attempt_does_not_count_against_the_cap(self):
        install(version("answerer"), "answers.so")
        others = {**NETRPC, "answerer": {"library": directory / "answers.so"}}
        server = self.start(swap={"generations": 2}, limits={"drain_timeout": "500ms"}, plugins={**swapped(), **others})
        install(version("answerer_without_call"), "answers.so")
        self.write(server, plugins={**swapped("hang_in_drain"), **others})  # which is slow to leave
        self.assertIn("but plugin answerer stays", command("reload", "--socket", server.socket))
        self.assertEqual(self.plugins(server)["swapped"]["generation"], 3)

    def test_another_route(self):
        server = self.start()
        moved = "\n[[plugin.netrpc.route]]\nprotocol = \"netrpc.single\"\ntag = 99\n"
        server.file.write_text(server.file.read_text() + moved)
        self.assertEqual(self.reload(server), {("plugin", "netrpc"): "rerouted"})
        with wire.dial(server.address) as connection:
            wire.ping(connection, opening=bytes([99]))
        self.assertEqual(self.plugins(server)["netrpc"]["generation"], 1)

    def test_listeners_that_come_go_and_change(self):
        server = self.start()
        kept = self.listening(server)
        second = {"name": "second", "address": "127.0.0.1:0", "protocol": "netrpc.single"}
        self.write(server, listeners=[second, LISTENER])
        self.assertEqual(self.reload(server), {("listener", "second"): "added"})
        self.assertLess(kept, self.listening(server), "the first has all its sockets")
        address = self.address(server, "second")
        self.assertEqual(self.address(server, "server"), server.address)
        with wire.dial(address) as connection:
            wire.ping(connection)
        self.pings(server.address)

        both = self.listening(server)
        self.write(server, listeners=[LISTENER, {"name": "second", "address": "127.0.0.1:0"}])
        self.assertEqual(self.reload(server), {("listener", "second"): "changed"})
        self.assertEqual(self.listening(server), both, "only what is said on it is another")
        self.pings(address)

        with wire.dial(address) as open_connection:
            wire.ping(open_connection, 1, bytes([wire.RPC]))
            self.write(server)
            self.assertEqual(self.reload(server), {("listener", "second"): "removed"})
            with self.assertRaises(ConnectionRefusedError):
                wire.dial(address).close()
            wire.ping(open_connection, 2)
        self.assertEqual(self.listening(server), kept)
        self.pings(server.address)

    def test_an_address_that_goes_while_a_plugin_names_it_is_told(self):
        server = self.start()
        port = server.address[1]
        address = f"127.0.0.1:{port}"
        self.write(server, listeners=[{"name": "own", "address": address}])
        self.reload(server)
        cases = [(address, address, False), ("127.0.0.2:0", address, True), (f"127.0.0.2:{port}", address, True),
                 ("127.0.0.2:0", f"elsewhere:{port}", True), (f"127.0.0.2:{port}", f"elsewhere:{port}", False), ("127.0.0.2:0", address + "0", False)]  # fmt: skip
        for listens, named, told in cases:
            plugins = {"echo": {"library": "echo.so", "config": {"greeting": named}}}
            self.write(server, listeners=[{"name": "own", "address": listens}], plugins=plugins)
            said = command("reload", "--dry-run", "--socket", server.socket)
            self.assertEqual(f"no listener has {address} any more, and the config of plugin echo" in said, told, (listens, named, said))

    def test_connections_that_wait_in_the_queue_of_a_listener(self):
        server = self.start()
        self.write(server, listeners=[LISTENER, {"name": "second", "address": "127.0.0.1:0"}])
        self.reload(server)
        address = self.address(server, "second")
        self.write(server, limits={**self.settings["limits"], "spin": "10us"})  # the second one goes
        with contextlib.ExitStack() as held:
            freeze(server.pid)
            waiting = []
            for number in range(60):
                connection = held.enter_context(wire.dial((server.address, address)[number % 2]))
                wire.send(connection, bytes([wire.RPC]) + wire.request(number))
                waiting.append(connection)
            server.signal(signal.SIGHUP)
            server.signal(signal.SIGCONT)
            server.wait_for_line("reloaded .*listener second removed")
            for number, connection in enumerate(waiting):
                self.assertEqual(wire.read_exactly(connection, len(wire.response(number))), wire.response(number))

    def test_limits(self):
        server = self.start(limits={"connections_per_client": 0, "handshake_timeout": "10m"})
        self.write(server, limits={"connections_per_client": 1, "handshake_timeout": "1s"}, swap={"window": "3s"})
        changes = self.reload(server)
        self.assertEqual(changes[("setting", "limits.connections_per_client")], "changed")
        self.assertEqual(changes[("setting", "swap.window")], "changed")
        with wire.dial(server.address) as silent, wire.dial(server.address) as second:
            self.assertEqual(wire.read_to_end(second), b"", "the limit")
            wire.seconds_until_closed(silent)
        self.assertTrue(settles(lambda: server.status()["connections"]["closed"]["opening_timeout"] == 1))
        self.assertEqual(server.status()["connections"]["closed"]["client_limit"], 1)

    def test_no_call_fails_while_plugins_change(self):
        server = self.start()
        load = Load(server.address)
        self.addCleanup(load.kill)
        for number in range(ROUNDS):
            config = {"library": "netrpc.so", "config": {"request_timeout": f"{10 + number}s"}}
            self.write(server, plugins={"netrpc": config, **(swapped() if number % 2 else {})})
            self.assertEqual(self.reload(server)[("plugin", "netrpc")], "changed")
            self.assertTrue(settles(lambda: len(self.plugins(server)["netrpc"]["generations"]) == 1))
        account = load.end()
        self.assertEqual(account["errors"], [])
        print(f"{account['calls']} calls, worst {1000 * account['worst']:.1f} ms", flush=True)


class Together(Reload):
    """Plugins that use each other, or that hold what a second instance cannot, by the means of a swap."""

    def alone(self, server, *names):
        self.assertTrue(settles(lambda: all(len(self.plugins(server)[name]["generations"]) == 1 for name in names)))

    def counter(self, version="good", name="counter"):
        return {"library": directory / f"exclusive_{version}.so", "config": {"file": directory / name}}

    def test_a_provider_and_what_has_registered_with_it(self):
        server = self.start(plugins={**NETRPC, "answerer": {"library": version("answerer")}})
        load = Load(server.address, "Answer.Now")
        self.addCleanup(load.kill)
        install(version("answerer"), "answerer_too.so")
        for number in range(ROUNDS):
            netrpc = {"library": "netrpc.so", "config": {"request_timeout": f"{10 + number}s"}}
            answerer = {"library": version(("answerer_too", "answerer")[number % 2])}
            self.write(server, plugins={"netrpc": netrpc, "answerer": answerer})
            changes = self.reload(server)
            self.assertEqual((changes["plugin", "netrpc"], changes["plugin", "answerer"]), ("changed", "changed"))
            self.alone(server, "netrpc", "answerer")
        account = load.end()
        self.assertEqual(account["errors"], [])
        print(f"{account['calls']} calls, worst {1000 * account['worst']:.1f} ms", flush=True)

    def test_a_registrant_that_comes_and_goes(self):
        server = self.start()
        changed = {"netrpc": {"library": "netrpc.so", "config": {"request_timeout": "7s"}}}
        self.write(server, plugins={**changed, "answerer": {"library": version("answerer")}})
        self.reload(server)
        with wire.dial(server.address) as connection:
            wire.send(connection, bytes([wire.RPC]))
            wire.call(connection, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"))
        self.write(server, plugins=changed)
        self.assertEqual(self.reload(server), {("plugin", "answerer"): "removed"})
        self.assertTrue(settles(lambda: set(self.plugins(server)) == {"netrpc"}))
        self.pings(server.address)
        self.write(server, plugins={"answerer": {"library": version("answerer")}})
        self.assertIn("switchyard.netrpc.endpoints/1", self.refused(server))

    def test_an_exclusive_plugin_counts_on(self):
        (directory / "counter").unlink(missing_ok=True)
        beside = {"answerer": {"library": version("answerer")}, **swapped("fail_in_init")}
        server = self.start(
            host={"on_plugin_failure": "continue"},
            limits={"control_timeout": "4s"},
            swap={"pause": "10s"},
            plugins={**NETRPC, "exclusive": self.counter(), **beside},
        )
        install(version("answerer"), "answerer_too.so")
        install(version("exclusive_good"), "exclusive_good_too.so")
        counting = Counting(server.address)
        try:
            for number in range(ROUNDS):
                netrpc = {"library": "netrpc.so", "config": {"request_timeout": f"{10 + number}s"}}
                exclusive = self.counter(("good_too", "good")[number % 2])
                self.write(server, plugins={"netrpc": netrpc, "exclusive": exclusive, **beside})
                self.assertEqual(self.reload(server)["plugin", "exclusive"], "changed")
                self.alone(server, "netrpc", "exclusive")
                self.assertEqual(self.plugins(server)["exclusive"]["generation"], number + 2)
            serving = lambda: {name: each["generation"] for name, each in self.plugins(server).items() if each["state"] == "serving"}
            before = serving()
            self.assertEqual(set(before), {"netrpc", "answerer", "exclusive"})
            for bad, sentence in {
                "fail_in_take_over": r"take_over\(\) failed: the term is smaller",
                "unwell": r"health\(\) failed: the index does not fit the file",
            }.items():
                netrpc = {"library": "netrpc.so", "config": {"request_timeout": "1s"}}
                answerer = {"library": version("answerer_too")}
                self.write(server, plugins={"netrpc": netrpc, "answerer": answerer, "exclusive": self.counter(bad), **swapped()})
                self.assertRegex(self.refused(server), rf":\d+: plugin exclusive: {sentence}")
                self.assertEqual(serving(), before)
                reached = len(counting.numbers)
                self.assertTrue(settles(lambda: len(counting.numbers) > reached + 10), "the old one counts on")
                with wire.dial(server.address) as connection:
                    wire.send(connection, bytes([wire.RPC]))
                    wire.call(connection, wire.request(1, "Answer.Now"), wire.response(1, "Answer.Now"))
                self.assertEqual(self.says(server.address), b"")
                self.alone(server, "netrpc", "answerer", "exclusive")
        finally:
            numbers = counting.end()
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)))

    def test_an_exclusive_plugin_does_not_run_twice(self):
        (directory / "one").unlink(missing_ok=True)
        server = self.start(plugins={"first": self.counter(name="one")})
        self.write(server, plugins={"second": self.counter(name="one")})
        self.assertIn("plugin second: is exclusive and still runs as plugin first", self.refused(server))

    def test_nor_beside_one_that_was_given_up(self):
        server = self.start(plugins={"first": self.counter("hang_in_quiesce", "given_up")}, limits={"control_timeout": "4s"})
        command("plugin", "swap", "first", version("exclusive_good"), "--socket", server.socket, expected=1)
        self.write(server, plugins={"second": self.counter(name="given_up")})
        self.assertIn("generation 1 of plugin first, which was given up, may still be at work", self.refused(server))
        self.write(server, plugins=swapped())
        self.reload(server)
        self.write(server, plugins={"first": self.counter(name="given_up")})
        self.assertIn("generation 1 of plugin first, which was given up, may still be at work", self.refused(server))

    def test_a_hand_over_has_the_pause_of_the_new_file(self):
        (directory / "one").unlink(missing_ok=True)
        server = self.start(plugins={"first": self.counter(name="one")}, swap={"pause": "1ms"})
        self.write(server, plugins={"first": self.counter("slow_in_take_over", "one")}, swap={"pause": "20s"})
        self.assertEqual(self.reload(server)["plugin", "first"], "changed")

    def test_nobody_calls_a_plugin_that_did_not_serve_while_a_hand_over_can_fail(self):
        unknown = wire.response(method="Answer.Now", error="rpc: can't find service Answer.Now")
        for before in ({}, {"answerer": {"library": version("swapped_fail_in_init")}}):
            name = f"counter{len(before)}"
            plugins = {**NETRPC, "first": self.counter(name=name), **before}
            server = self.start(host={"on_plugin_failure": "continue"}, swap={"pause": "1s"}, plugins=plugins)
            changed = {"first": self.counter("slow_in_take_over", name), "answerer": {"library": version("answerer")}}
            self.write(server, plugins=plugins | changed)
            with concurrent.futures.ThreadPoolExecutor() as beside:
                refused = beside.submit(self.refused, server)
                server.wait_for_line("exclusive takes over")
                with wire.dial(server.address) as connection:
                    wire.call(connection, wire.request(method="Answer.Now"), unknown, bytes([wire.RPC]))
                self.assertIn("swap.pause is 1 s", refused.result())

    def test_two_exclusive_plugins_one_after_the_other(self):
        for name in ("one", "two"):
            (directory / name).unlink(missing_ok=True)
        first, second = self.counter(name="one"), self.counter("other", name="two")
        server = self.start(plugins={"first": first, "second": second}, limits={"control_timeout": "4s"}, swap={"pause": "10s"})
        install(version("exclusive_good"), "exclusive_good_too.so")
        install(version("exclusive_other"), "exclusive_other_too.so")
        changed = {"first": self.counter("good_too", "one"), "second": self.counter("other_too", "two")}
        self.write(server, plugins=changed)
        self.assertRegex(self.refused(server), r":\d+: plugin second: is exclusive, like plugin first, which is to change too")
        self.write(server, plugins={**changed, "second": second})
        self.assertEqual(self.reload(server), {("plugin", "first"): "changed"})
        self.write(server, plugins=changed)
        self.assertEqual(self.reload(server), {("plugin", "second"): "changed"})
        self.write(server, plugins={"second": second})
        self.assertEqual(self.reload(server), {("plugin", "first"): "removed", ("plugin", "second"): "changed"})

    def test_but_the_file_may_name_at_once_what_was_swapped_in(self):
        plugins = {name: self.counter(name, f"named_{name}") for name in ("good", "other")}
        server = self.start(plugins=plugins, swap={"pause": "10s", "window": "0s"})
        for name, plugin in plugins.items():
            install(plugin["library"], f"next_{name}.so")
            plugin["library"] = version(f"next_{name}")
            with plugin["library"].open("ab") as end:
                end.write(b"next")
            install(plugin["library"], f"hotfix_{name}.so")
            command("plugin", "swap", name, version(f"hotfix_{name}"), "--socket", server.socket)
        self.write(server, plugins=plugins)
        self.reload(server)
        self.assertEqual([each["generation"] for each in self.plugins(server).values()], [2, 2])
        self.assertEqual(self.plugins(server)["good"]["library"], str(plugins["good"]["library"]))
        self.assertEqual(self.reload(server), {})


class Refuses(Reload):
    """Whatever is wrong: nothing has changed afterwards."""

    def setUp(self):
        self.server = self.start(plugins={**NETRPC, **swapped()}, limits={"control_timeout": "4s", "probe_timeout": "4s"})

    def test_and_leaves_everything_as_it_was(self):
        taken = self.enterContext(wire.socket.create_server(("127.0.0.1", 0)))
        more = {"name": "more", "address": "127.0.0.1:0"}
        busy = {"name": "busy", "address": "127.0.0.1:%d" % taken.getsockname()[1]}
        cases = {
            "a key that is none": ({"limits": {"spinn": "1us"}}, r"^{file}:\d+: limits\.spinn: no such key"),
            "loops": ({"host": {"loops": 7}}, r"^{file}:\d+: host\.loops: cannot change from \"\d+\" to \"7\" while the server runs"),
            "data_dir": ({"host": {"data_dir": "elsewhere"}}, r"^{file}:2: host\.data_dir: cannot change"),
            "a plugin's trial": ({"plugins": {**NETRPC, **swapped("crash_in_probe")}}, r"^{file}:\d+: plugin swapped: .*crashed its trial process"),
            "a plugin's init": ({"plugins": {**NETRPC, **swapped("fail_in_init")}}, r"^{file}:\d+: plugin swapped: .*init\(\) failed: the table is locked"),
            "a crash in init": ({"plugins": {**NETRPC, **swapped("crash_in_init")}}, r"^{file}:\d+: plugin swapped: a trial of init\(\) failed: .*signal 9"),
            "a plugin that hangs": ({"plugins": {**NETRPC, **swapped("hang_in_init")}}, r"^{file}:\d+: plugin swapped: .*init\(\) .*within 4 s"),
            "a plugin's health": ({"plugins": {**NETRPC, **swapped("unwell")}}, r"^{file}:\d+: plugin swapped: health\(\) failed: the table is full"),
            "a plugin's config": ({"plugins": {"netrpc": {"library": "netrpc.so", "config": {"nothing": 1}}, **swapped()}}, r"^{file}:\d+: plugin netrpc: does not take its config at {file}:\d+: "),
            "no such file": ({"plugins": {**NETRPC, **swapped(), "new": {"library": "none.so"}}}, r"^{file}:\d+: plugin new: .*none\.so does not exist"),
            "a tag twice": ({"plugins": {**NETRPC, **swapped(), "twice": {"library": version("swapped_good")}}}, r"plugin twice: the name of protocol test\.swapped at {file}:\d+ is taken"),
            "a protocol of nobody": ({"listeners": [LISTENER, {**more, "protocol": "no.such"}]}, r"{file}:\d+: listener more speaks protocol \"no\.such\", which no plugin has"),
            "a plugin with a listener goes": ({"listeners": [LISTENER, {**more, "protocol": "test.swapped"}], "plugins": NETRPC}, r"listener more speaks protocol \"test\.swapped\""),
            "an address that is taken": ({"listeners": [LISTENER, more, busy]}, r"^{file}:\d+: listener 'busy' cannot listen on 127\.0\.0\.1:\d+: Address already in use"),
            "certificates": ({"tls": {"certificate": "none.pem", "key": "none.pem"}}, r"^{file}:\d+: .*none\.pem"),
        }  # fmt: skip
        sockets = self.listening(self.server)
        for name, (changes, sentence) in cases.items():
            for flags in ((), ("--dry-run",)):
                if flags and "health" in sentence:
                    continue  # found only where it runs
                with self.subTest(case=name, flags=flags):
                    # Beside what is wrong something that would be right.
                    self.write(self.server, **{"swap": {"window": "1s"}, **changes})
                    pattern = sentence.replace("{file}", re.escape(str(self.server.file)))
                    self.assertRegex(self.refused(self.server, *flags), pattern)
                    self.assertEqual(self.says(self.server.address), b"good\n")
                    self.pings(self.server.address)
                    self.assertEqual(self.listening(self.server), sockets)
                    plugins = self.plugins(self.server)
                    self.assertEqual({name: each["generation"] for name, each in plugins.items()}, {"netrpc": 1, "swapped": 1})
        self.write(self.server)
        self.assertEqual(self.reload(self.server), {})

    def test_while_a_swap_is_in_its_window(self):
        command("plugin", "swap", "swapped", version("swapped_good"), "--socket", self.server.socket)
        self.assertIn("plugin swapped is in its rollback window: reload once that has ended", self.refused(self.server))

    def test_or_follows_once_the_swap_has_ended(self):
        socket = "--socket", self.server.socket
        Canary(self, self.server, "swapped", version("swapped_good"), 1)
        self.assertIn("the server reloads later", command("reload", "--keep", "--or-later", *socket))
        command("plugin", "rollback", "--canary", "swapped", *socket)
        self.server.wait_for_line(r"\breloaded ")
        self.assertIn("is loaded", command("reload", "--keep", "--or-later", *socket))

    def test_and_says_when_it_waits_for_something_else(self):
        socket = "--socket", self.server.socket
        Canary(self, self.server, "swapped", version("swapped_good"), 1)
        command("reload", "--keep", "--or-later", *socket)
        self.server.wait_for_line("reload waits: plugin swapped is being swapped")
        Canary(self, self.server, "netrpc", version("netrpc"), 1)
        command("plugin", "rollback", "--canary", "swapped", *socket)
        self.server.wait_for_line("reload waits: plugin netrpc is being swapped")

    def test_or_that_the_server_stops_first(self):
        Canary(self, self.server, "swapped", version("swapped_good"), 1)
        command("reload", "--keep", "--or-later", "--socket", self.server.socket)
        self.server.signal(signal.SIGTERM)
        self.server.wait_for_line("not reloaded, everything stays as it was: the server stops")
        self.server.wait()

    def test_by_signal_as_well(self):
        self.write(self.server, plugins=swapped("fail_in_init"))
        self.server.signal(signal.SIGHUP)
        self.server.wait_for_line(r"not reloaded, everything stays as it was: .*the table is locked")
        self.pings(self.server.address)


if __name__ == "__main__":
    unittest.main()
