#!/usr/bin/env python3
"""`isolation = "process"`: a plugin in a process of its own serves as it does in the server's, and its end costs its own connections only."""

import contextlib
import json
import os
import pathlib
import resource
import shutil
import signal
import ssl
import tempfile
import time
import unittest

import wire
from callers import Callers, pings
from certificates import SERVER_NAMES, Authority, client_context, server_tls
from process import Process, freeze, settles, trace
from server import BINARY, PLUGINS, SANITIZED, SOAK, Server, command, configuration
from swap import VERSIONS
from versions import SWAPPED, VersionCase
from wire import Closed

STREAM, DESCRIPTOR = 14, 15  # tags of the echo plugin
BACK = 20.0 if SANITIZED else 1.0  # seconds until a process that was killed is there again
KILLS = 3  # the wait before a restart doubles each time
SWAPS = 100 if SOAK else 5 if SANITIZED else 10
ECHO = {"echo": {"library": "echo.so", "isolation": "process"}}
PATIENT = {"restart_wait": "60s"}  # limits with which a connection waits for an instrumented process, too
PIECE = 100_000
LARGE = os.urandom(3 << 20)


def echo(address, tag, data=b"hello"):
    """Sends `data` behind the tag, reads it back, and sees the connection end."""
    with wire.dial(address) as connection:
        exchange(connection, data, bytes([tag]))
        connection.shutdown(wire.socket.SHUT_WR)
        return wire.read_to_end(connection)


def exchange(connection, data, opening=b""):
    """`data` there and back, a piece at a time."""
    for at in range(0, len(data), PIECE):
        piece = data[at : at + PIECE]
        wire.call(connection, piece, piece, opening if at == 0 else b"")


def plugin(server, name="echo"):
    return next(plugin for plugin in server.status()["plugins"] if plugin["name"] == name)


def process_of(server):
    return plugin(server)["process"]["pid"]


def alive(pid):
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


def children(pid):
    """Processes that `pid` has started."""
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        yield from task.joinpath("children").read_text().split()


class Serving(unittest.TestCase):
    def test_both_modes_in_clear(self):
        with Server(plugins=ECHO) as server:
            for tag in (STREAM, DESCRIPTOR):
                for data in (b"hello", LARGE):
                    self.assertEqual(echo(server.address, tag, data), b"")
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))
            closed = server.status()["connections"]["closed"]
            self.assertEqual((closed["finished"], closed["hung_up"]), (2, 2), closed)
            self.assertTrue(settles(lambda: plugin(server)["connections"] == 0))
            self.assertEqual(plugin(server)["errors"], 0)

    def test_with_the_priority_of_the_server(self):
        with Server(plugins=ECHO) as server:
            self.assertEqual(os.getpriority(os.PRIO_PROCESS, process_of(server)), os.getpriority(os.PRIO_PROCESS, server.pid))

    def test_outlives_the_signals_of_a_failed_write_as_the_server_does(self):
        with Server(plugins=ECHO) as server:
            process = process_of(server)
            for of_a_write in (signal.SIGPIPE, signal.SIGXFSZ):
                os.kill(process, of_a_write)
            self.assertEqual(echo(server.address, STREAM), b"")
            self.assertEqual(process_of(server), process)

    def test_both_modes_under_tls(self):
        authority, tls = server_tls(self)
        client = authority.issue("client")
        with Server(tls=tls, plugins=ECHO) as server:
            for alpn in ("switchyard/echo", "switchyard/echo-descriptor"):
                for data in (b"hello", LARGE):
                    context = client_context(authority, client, (alpn,))
                    with wire.handshake(wire.dial(server.address), context, tag=None) as connection:
                        exchange(connection, data)
            for tag in (STREAM, DESCRIPTOR):
                with wire.handshake(wire.dial(server.address), client_context(authority)) as connection:
                    exchange(connection, LARGE, bytes([tag]))
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))
            self.assertEqual((server.status()["connections"]["accepted"], plugin(server)["errors"]), (6, 0))

    def test_what_has_come_under_tls_is_there_when_it_drains(self):
        authority, tls = server_tls(self)
        limits = PATIENT | {"control_timeout": "60s"}
        with Server(tls=tls, plugins=ECHO, limits=limits, swap={"window": "0s"}) as server:
            slow = process_of(server)
            freeze(slow)
            clients = [self.enterContext(wire.handshake(wire.dial(server.address), client_context(authority))) for _ in range(20)]
            for client in clients:
                wire.send(client, bytes([STREAM]) + b"hello")
            self.assertTrue(settles(lambda: plugin(server)["connections"] == len(clients)))
            self.addCleanup(Process([BINARY, "plugin", "swap", "echo", "--socket", server.socket]).kill)
            server.wait_for_line("serving .*generation=2")
            os.kill(slow, signal.SIGCONT)
            self.assertEqual([wire.read_to_end(client) for client in clients], [b"hello"] * len(clients))

    def test_a_certificate_with_too_many_names_is_not_held_against_the_plugin(self):
        with tempfile.TemporaryDirectory(prefix="sy-isolation-") as scratch:
            authority = Authority(pathlib.Path(scratch) / "ca", names=SERVER_NAMES + "".join(f",DNS:{number}.{'x' * 40}.example" for number in range(120)))
            certificate, key = authority.issue("server")
            tls = {"ca": authority.certificate, "certificate": certificate, "key": key, "verify_incoming": True}
            with Server(tls=tls, plugins=ECHO) as server, wire.handshake(wire.dial(server.address), client_context(authority, (certificate, key))) as connection:
                wire.send(connection, bytes([STREAM]))
                server.wait_for_line("a certificate has too many names")
                self.assertEqual((wire.read_to_end(connection), plugin(server)["errors"]), (b"", 0))

    def test_limits_hold_over_there(self):
        with Server(plugins=ECHO, limits={"connections_per_client": 2}) as server:
            kept = [wire.dial(server.address) for _ in range(2)]
            for connection in kept:
                exchange(connection, b"hello", bytes([STREAM]))
            with wire.dial(server.address) as refused:
                wire.seconds_until_closed(refused)
            self.assertTrue(settles(lambda: server.status()["connections"]["closed"]["client_limit"] == 1))
            for connection in kept:
                connection.close()
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))
            self.assertEqual(echo(server.address, STREAM), b"")

    def test_and_under_tls_for_what_the_plugin_keeps_of_a_client_that_has_gone(self):
        authority, tls = server_tls(self)
        plugins = ECHO | {"swapped": {"library": VERSIONS / "swapped_leak_connections.so", "isolation": "process"}}
        with Server(tls=tls, plugins=plugins, limits={"connections_per_client": 1, "drain_timeout": "1s"}) as server:

            def served(tag):
                with contextlib.suppress(OSError, Closed, wire.Refused), wire.dial(server.address) as clear:
                    with wire.handshake(clear, client_context(authority)) as connection:  # which ends without a goodbye
                        wire.send(connection, bytes([tag]) + b"x")
                        return connection.recv(99)

            for tag in STREAM, SWAPPED:  # the first one closes its own
                self.assertTrue(settles(lambda: served(tag)))
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))
            self.assertFalse(served(STREAM))
            os.kill(plugin(server, "swapped")["process"]["pid"], signal.SIGKILL)
            self.assertTrue(settles(lambda: served(STREAM)))

    def test_the_server_shows_what_it_counts(self):
        with Server(plugins=ECHO, limits=PATIENT) as server:
            def counted(number):
                name = "switchyard_echo_connections_total"
                self.assertTrue(settles(lambda: server.metrics().get(name) == number), server.metrics())

            for _ in range(2):
                echo(server.address, STREAM)
            counted(2)
            pid = process_of(server)
            os.kill(pid, signal.SIGKILL)
            self.assertTrue(settles(lambda: process_of(server) != pid))
            echo(server.address, STREAM)
            counted(3)
            command("plugin", "swap", "echo", "--socket", server.socket)
            echo(server.address, STREAM)
            counted(4)

    def test_also_more_than_its_channel_holds_when_it_stops(self):
        plugins = {"swapped": {"library": VERSIONS / "swapped_counts_much.so", "isolation": "process"}}
        with Server(plugins=plugins, limits=PATIENT, swap={"window": "0s"}) as server:
            for _ in range(3):
                with wire.dial(server.address) as connection:
                    wire.send(connection, bytes([SWAPPED]))
                    wire.read_to_end(connection)
                command("plugin", "swap", "swapped", "--socket", server.socket)
            counted = lambda: [value for name, value in server.metrics().items() if name.startswith("switchyard_swapped_served_")]  # noqa: E731
            self.assertTrue(settles(lambda: min(counted()) == max(counted()) >= 3), set(counted()))  # trial connections count, too
            self.assertEqual(len(counted()), 1000)

    def test_a_sum_that_overflows_ends_no_process(self):
        with Server(plugins={"swapped": {"library": VERSIONS / "swapped_overflows.so", "isolation": "process"}}) as server:
            with wire.dial(server.address) as connection:
                wire.call(connection, b"", b"overflows\n", bytes([SWAPPED]))

    def test_no_error_is_lost_among_lesser_lines(self):
        with Server(plugins={"swapped": {"library": VERSIONS / "swapped_logs_much.so", "isolation": "process"}}) as server:
            self.assertEqual([at for at in range(10) if f"buried {at}" not in server.log], [])

    def test_what_was_counted_in_the_server_goes_on_over_there(self):
        with Server(plugins={"echo": {"library": "echo.so"}}) as server:
            echo(server.address, STREAM)
            server.file.write_text(configuration(server.file.parent, plugins=ECHO))
            command("reload", "--socket", server.socket)
            self.assertTrue(settles(lambda: len(plugin(server)["generations"]) == 1))
            self.assertEqual(server.metrics().get("switchyard_echo_connections_total"), 1)

    def test_says_where_it_is(self):
        with Server(plugins=ECHO) as server:
            said = plugin(server)
            self.assertEqual(said["isolation"], "process")
            self.assertEqual((said["process"]["restarts"], said["process"]["last_end"]), (0, ""))
            self.assertNotIn("echo.so", server.proc("maps"), "its code is not in the server")
            maps = pathlib.Path(f"/proc/{said['process']['pid']}/maps").read_text()
            self.assertIn(said["staged"], maps)
            for words in (("status",), ("plugin", "list"), ("plugin", "why", "echo")):
                self.assertIn(str(said["process"]["pid"]), command(*words, "--socket", server.socket))


class Ends(unittest.TestCase):
    def test_a_killed_process_costs_its_own_connections_only(self):
        plugins = {**ECHO, "netrpc": {"library": "netrpc.so"}}
        with Server(plugins=plugins, limits={**PATIENT, "connections_per_client": 0}) as server:
            callers = Callers(pings(server.address), threads=1)
            self.addCleanup(callers.end)
            for number in range(KILLS):
                pid = process_of(server)
                held = [wire.dial(server.address) for _ in range(4)]
                for connection, tag in zip(held, 2 * (STREAM, DESCRIPTOR)):
                    exchange(connection, b"hello", bytes([tag]))
                begin = time.monotonic()
                os.kill(pid, signal.SIGKILL)
                # Its threads die one by one; until then one may take a connection.
                self.assertTrue(settles(lambda: process_of(server) != pid))
                self.assertEqual(echo(server.address, STREAM), b"")
                self.assertLess(time.monotonic() - begin, BACK)
                for connection in held:
                    self.assertEqual(wire.read_to_end(connection), b"")
                    connection.close()
                self.assertTrue(settles(lambda: plugin(server)["connections"] == 0), "or the next kill would end the echo")
                said = plugin(server)["process"]
                self.assertNotEqual(said["pid"], pid)
                self.assertEqual((said["restarts"], said["last_end"]), (number + 1, "signal 9 (Killed)"))
            self.assertEqual(callers.end(), [])
            self.assertGreater(callers.calls, KILLS)
            server.wait_for_line(r'plugin.echo: process ended pid=\d+ connections=\d+ reason="signal 9 \(Killed\)"')
            server.wait_for_line(rf"plugin.echo: process started again pid=\d+ restarts={KILLS}")
            self.assertTrue(settles(lambda: server.status()["connections"]["open"] == 0))
            self.assertEqual(server.status()["connections"]["closed"]["internal"], 4 * KILLS)
            self.assertEqual(plugin(server)["errors"], 4 * KILLS)

    def test_under_tls_the_wire_ends_with_it(self):
        authority, tls = server_tls(self)
        with Server(tls=tls, plugins=ECHO, limits=PATIENT) as server:
            strict = client_context(authority)
            strict.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
            with wire.handshake(wire.dial(server.address), strict) as connection:
                connection.suppress_ragged_eofs = False
                exchange(connection, b"hello", bytes([STREAM]))
                pid = process_of(server)
                os.kill(pid, signal.SIGKILL)
                with self.assertRaisesRegex(ssl.SSLError, "EOF", msg="close_notify would say that nothing is missing"):
                    connection.recv(1)
            self.assertTrue(settles(lambda: plugin(server)["errors"] == 1))
            with wire.handshake(wire.dial(server.address), strict) as connection:
                exchange(connection, b"hello", bytes([STREAM]))
                connection.unwrap()
            resource.prlimit(process_of(server), resource.RLIMIT_NOFILE, (4, 4))
            with wire.handshake(wire.dial(server.address), strict) as connection:
                connection.suppress_ragged_eofs = False
                wire.send(connection, bytes([STREAM]))
                with self.assertRaisesRegex(ssl.SSLError, "EOF", msg="nor of one that has failed over there"):
                    connection.recv(1)
            os.kill(process_of(server), signal.SIGKILL)  # a sanitizer could not look for leaks

    def test_it_comes_back_when_certificates_have_moved(self):
        authority, tls = server_tls(self)
        plugins = {**ECHO, "netrpc": {"library": "netrpc.so", "config": {"request_timeout": "10s"}}}
        with Server(tls=tls, plugins=plugins, limits=PATIENT) as server:
            certificate = tls["certificate"]
            moved = certificate.rename(certificate.with_name("renewed.pem"))
            text = server.file.read_text().replace(str(certificate), str(moved))
            server.file.write_text(text.replace('"10s"', '"11s"'))  # a plugin that is tried before it is taken, too
            command("reload", "--socket", server.socket)
            pid = process_of(server)
            os.kill(pid, signal.SIGKILL)
            self.assertTrue(settles(lambda: process_of(server) != pid))
            self.assertEqual(echo(server.address, STREAM), b"")

    def test_one_that_a_reload_brings_dials_as_the_new_file_says(self):
        with Server() as server:
            authority = Authority(server.file.with_name("ca"))
            certificate, key = authority.issue("server")
            tls = {"ca": authority.certificate, "certificate": certificate, "key": key, "verify_outgoing": True}
            server.file.write_text(configuration(server.file.parent, tls=tls, plugins=ECHO))
            command("reload", "--socket", server.socket)
            told = json.loads(pathlib.Path(f"/proc/{process_of(server)}/fd/0").read_text())
            self.assertIs(told["tls"]["verify_outgoing"], True)

    def test_it_is_not_started_again_from_a_directory_that_others_have_made(self):
        with Server(plugins=ECHO) as server:
            copy = pathlib.Path(plugin(server)["staged"])
            shutil.rmtree(copy.parent)
            copy.parent.mkdir()
            copy.parent.chmod(0o777)
            shutil.copy(PLUGINS / "echo.so", copy)
            os.kill(process_of(server), signal.SIGKILL)
            self.assertTrue(settles(lambda: "others than its owner can use it" in plugin(server)["process"].get("last_end", "")))
            self.assertEqual(plugin(server)["process"]["restarts"], 0)

    def test_while_it_cannot_be_started_connections_wait_for_so_long(self):
        limits = {"restart_wait": "200ms", "restart_delay": "100ms"}
        with Server(plugins={**ECHO, "netrpc": {"library": "netrpc.so"}}, limits=limits) as server:
            shutil.rmtree(pathlib.Path(plugin(server)["staged"]).parent)
            os.kill(process_of(server), signal.SIGKILL)
            self.assertTrue(settles(lambda: "is missing: plugin swap" in plugin(server)["process"]["last_end"]))
            for _ in range(3):
                with wire.dial(server.address) as connection:
                    wire.send(connection, bytes([STREAM]))
                    self.assertLess(wire.seconds_until_closed(connection), 0.2 + BACK)
            self.assertTrue(settles(lambda: server.status()["connections"]["closed"]["refused"] == 3))
            self.assertEqual(plugin(server)["errors"], 3)
            with wire.dial(server.address) as connection:
                wire.ping(connection, opening=bytes([wire.RPC]))
            server.wait_for_line(r"plugin.echo: not well: .*its process has ended")
            self.assertFalse(server.status()["ready"])
            command("plugin", "swap", "echo", "--socket", server.socket)
            self.assertTrue(server.status()["ready"])
            self.assertEqual(echo(server.address, STREAM), b"")

    def test_one_that_stands_still_is_told_without_a_connection_and_kept(self):
        with Server(plugins=ECHO, limits={"control_timeout": "4s" if SANITIZED else "2s"}) as server:
            pid = process_of(server)
            freeze(pid)
            server.wait_for_line(r"plugin.echo: not well: .*its process has not answered within")
            self.assertFalse(server.status()["ready"])
            os.kill(pid, signal.SIGCONT)
            server.wait_for_line("plugin.echo: well again")
            self.assertEqual((echo(server.address, STREAM), process_of(server)), (b"", pid))

    def test_a_drain_cuts_a_client_under_tls_that_does_not_read(self):
        authority, tls = server_tls(self)
        limits = {"drain_timeout": "1s", "control_timeout": "5m"}  # the second is not waited for
        with Server(tls=tls, plugins=ECHO, limits=limits, swap={"window": "0s"}) as server:
            with wire.handshake(wire.dial(server.address), client_context(authority)) as connection:
                exchange(connection, b"hello", bytes([STREAM]))
                connection.settimeout(0.5)
                with self.assertRaises(TimeoutError):  # all buffers are full
                    while True:
                        connection.sendall(LARGE)
                command("plugin", "swap", "echo", "--socket", server.socket)
                self.assertTrue(settles(lambda: len(plugin(server)["generations"]) == 1))

    def test_a_client_under_tls_that_the_plugin_has_given_up_on_does_not_stay(self):
        authority, tls = server_tls(self)
        with Server(tls=tls, plugins={"swapped": {"library": VERSIONS / "swapped_gives_up.so", "isolation": "process"}}) as server:
            with wire.handshake(wire.dial(server.address), client_context(authority)) as connection:
                wire.send(connection, bytes([SWAPPED]))
                self.assertTrue(settles(lambda: server.status()["connections"]["closed"]["timed_out"] == 1, limit=45))  # a minute otherwise

    def test_what_the_plugin_has_given_up_on_is_not_ended_as_complete(self):
        authority, tls = server_tls(self)
        strict = client_context(authority)
        strict.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        with Server(tls=tls, plugins={"swapped": {"library": VERSIONS / "swapped_gives_up.so", "isolation": "process"}}) as server:
            with wire.handshake(wire.dial(server.address), strict) as connection:
                connection.suppress_ragged_eofs = False
                wire.send(connection, bytes([SWAPPED]))
                server.wait_for_line("plugin.swapped: has given up")
                with self.assertRaisesRegex(ssl.SSLError, "EOF", msg="close_notify would say that nothing is missing"):
                    while connection.recv(PIECE):
                        pass

    def test_one_that_a_debugger_holds_is_not_waited_for(self):
        with Server(plugins=ECHO, limits=PATIENT) as server:
            pid = process_of(server)
            trace(pid)
            os.kill(pid, signal.SIGKILL)
            try:
                self.assertTrue(settles(lambda: process_of(server) not in (0, pid)))
                self.assertEqual(echo(server.address, STREAM), b"")
            finally:
                os.waitpid(pid, 0)  # only now does the server get it
            command("plugin", "swap", "echo", "--socket", server.socket)
            self.assertTrue(settles(lambda: not alive(pid)))

    def test_it_leaves_signals_to_the_server(self):
        """systemd sends SIGTERM to each process of a service."""
        with Server(plugins=ECHO) as server:
            pid = process_of(server)
            for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
                os.kill(pid, number)
            self.assertEqual(echo(server.address, STREAM), b"")
            self.assertEqual((process_of(server), plugin(server)["process"]["restarts"]), (pid, 0))

    def test_the_end_of_the_server_ends_it(self):
        for number in (signal.SIGTERM, signal.SIGKILL):
            server = Server(plugins=ECHO)
            self.addCleanup(server.scratch.cleanup)
            self.addCleanup(server.kill)
            pid = process_of(server)
            held = wire.dial(server.address)
            exchange(held, b"hello", bytes([STREAM]))
            if number == signal.SIGTERM:
                server.stop()
                self.assertNotIn("left 1 connection open", server.log, "its process has ended with it")
            else:
                server.kill()
            self.assertTrue(settles(lambda: not alive(pid)), number.name)
            self.assertEqual(wire.read_to_end(held), b"")
            held.close()


class Versions(VersionCase):
    """The plugin of swapped/ in a process of its own."""

    INSTALLED = ("swapped_good", "swapped_crash_in_serve", "swapped_fail_in_init", "swapped_hang_in_init", "swapped_shout_in_init", "swapped_unwell",
                 "swapped_answers", "swapped_no_answer", "swapped_close_at_once", "swapped_hang_in_serve", "swapped_slow_to_begin", "swapped_backtrace",
                 "swapped_slow_in_serve", "swapped_crash_in_destructor", "swapped_block_in_drain")

    def write(self, host=(), limits=(), swap=(), **settings):
        settings = {"library": self.good, "isolation": "process", **settings}
        swap = {"window": self.window, **dict(swap)}
        self.file.write_text(configuration(self.directory, host=host, limits=limits, swap=swap, plugins={"swapped": settings}))

    def refused(self):
        process = Process([BINARY, "serve", "--config", self.file])
        self.addCleanup(process.kill)
        self.assertEqual(process.wait(), 1)
        return process.log

    def crowd(self, many):
        clients = [self.enterContext(wire.dial(self.address)) for _ in range(many)]
        for client in clients:
            wire.send(client, bytes([SWAPPED]))
        return clients

    def kill_and_see_it_back(self):
        os.kill(self.plugin()["process"]["pid"], signal.SIGKILL)
        self.assertTrue(settles(lambda: self.plugin()["process"]["restarts"] == 1))

    def test_one_that_cannot_be_unloaded_is_not(self):
        file = self.directory / "swapped_crash_in_destructor.so"
        self.write(library=file, isolation="none")
        self.assertIn("while it was unloaded", self.refused())
        self.write(library=file)
        server = self.start()
        self.swap()
        self.assertEqual(self.says(), b"crash_in_destructor\n")
        server.child.terminate()
        self.assertEqual(server.wait(), 0)

    def swap_while_one_waits(self):
        process = self.start()
        old = self.plugin()
        os.unlink(old["staged"])
        os.kill(old["process"]["pid"], signal.SIGKILL)
        self.assertTrue(settles(lambda: "is missing" in self.plugin()["process"]["last_end"]))
        with wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            self.assertTrue(settles(lambda: self.plugin()["connections"] == 1))
            self.ask("plugin", "swap", "swapped", self.another("next.so"))
            self.assertEqual(wire.read_to_end(connection), b"good\n")
        process.stop()

    def test_what_a_slow_process_has_not_taken_goes_to_the_next_version(self):
        many = 700  # more than its channel holds
        self.write(host={"loops": 1}, limits=PATIENT | {"connections_per_client": 2 * many, "control_timeout": "60s"})
        process = self.start()
        slow = self.plugin()["process"]["pid"]
        freeze(slow)
        clients = self.crowd(many)
        self.assertTrue(settles(lambda: self.plugin()["connections"] == many))
        seen = len(process.lines)
        self.addCleanup(Process([BINARY, "plugin", "swap", "swapped", "--socket", self.socket]).kill)
        process.wait_for_line("serving .*generation=2", since=seen)
        self.assertEqual(self.says(), b"good\n")
        freeze(process.pid)  # so that it sends no more while the other one comes to its drain
        os.kill(slow, signal.SIGCONT)
        self.assertEqual(wire.read_exactly(clients.pop(0), 5), b"good\n")
        process.signal(signal.SIGCONT)
        self.assertEqual({wire.read_to_end(client) for client in clients}, {b"good\n"})
        process.stop()

    def test_nor_does_what_waits_for_a_slow_plugin_keep_it_from_its_drain(self):
        many = 200  # a minute of its time
        self.write(host={"loops": 1}, limits={"connections_per_client": 2 * many, "control_timeout": "16s"}, swap={"window": "0s"}, library=self.directory / "swapped_slow_in_serve.so")
        process = self.start()
        clients = self.crowd(many)
        self.assertTrue(settles(lambda: self.plugin()["connections"] > many / 2))
        self.ask("plugin", "swap", "swapped", self.good)
        self.assertEqual({wire.read_to_end(client) for client in clients}, {b"slow_in_serve\n", b"good\n"})
        process.stop()
        self.assertNotIn("did not return", process.log)

    def test_a_line_that_it_prints_before_a_crash_is_in_the_log(self):
        self.write(library=self.directory / "swapped_crash_in_serve.so")
        process = self.start()
        self.says()
        process.wait_for_line("plugin.swapped: last words")

    def test_a_swap_is_one_process_after_another(self):
        self.write()
        process = self.start()
        before = self.plugin()["process"]["pid"]
        self.swap(self.another("next.so"))
        after = self.plugin()["process"]["pid"]
        self.assertNotEqual(after, before)
        self.assertEqual(self.says(), b"good\n")
        self.assertTrue(settles(lambda: not alive(before)))
        self.assertTrue(settles(lambda: len(self.plugin()["generations"]) == 1))
        process.stop()
        self.assertFalse(alive(after))

    def test_a_trial_connection_reaches_the_process_and_is_counted_nowhere(self):
        self.write()
        process = self.start()
        said = self.ask("plugin", "swap", "swapped", self.directory / "swapped_answers.so", "--json")
        self.assertEqual([json.loads(line).get("phase") for line in said.splitlines()][-4:-1], ["healthy", "answered", "flipped"])
        self.settled()
        settles(lambda: self.plugin()["connections"] == 0)  # the process closes it first, and tells the server then
        self.assertEqual((self.plugin()["connections"], self.plugin()["errors"]), (0, 0))
        self.assertEqual(json.loads(self.ask("status", "--json"))["connections"]["accepted"], 0)
        process.stop()

    def test_no_connection_fails_in_a_swap(self):
        self.write()
        process = self.start()
        callers = Callers(lambda: self.assertEqual(self.says(), b"good\n"), threads=1)
        self.addCleanup(callers.end)
        files = [self.another("next.so"), self.good]
        for number in range(SWAPS):
            self.swap(files[number % 2])
        self.assertEqual(callers.end(), [])
        self.assertGreater(callers.calls, SWAPS)
        self.assertTrue(settles(lambda: len(self.plugin()["generations"]) == 1))
        self.assertEqual(len(list(children(process.pid))), 1)
        process.stop()

    def test_a_version_whose_process_ends_is_taken_back(self):
        self.write(swap={"window": "60s", "health_interval": "20ms"})
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.another("next.so"))
        os.kill(self.plugin()["process"]["pid"], signal.SIGKILL)
        self.assertTrue(settles(lambda: self.plugin()["generation"] == 1))
        self.assertEqual(self.says(), b"good\n")
        last = self.plugin()["last_swap"]
        self.assertEqual(last["result"], "rolled back")
        self.assertRegex(last["why"], r"^plugin swapped: the process of generation 2 had ended \d+ ms after the flip: signal 9 \(Killed\)$")
        process.stop()

    def test_a_window_that_ends_is_not_taken_for_passed_while_a_loop_hangs(self):
        self.write(limits={"control_timeout": "4s" if SANITIZED else "2s"}, swap={"window": "60s", "health_interval": "60s"})
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_hang_in_serve.so")
        with wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            process.wait_for_line("plugin.swapped: hangs")
            self.ask("plugin", "swap", "swapped", self.directory / "swapped_unwell.so", expected=1)  # which ends the window with a look
        process.wait_for_line("swap rolled back generation=2 .*a loop has had no turn")
        self.assertEqual(self.says(), b"good\n")
        process.wait_for_line("generation 2 lost its process in its drain: .*stood still before drain")
        process.stop()

    def test_nor_while_its_clients_wait_ever_longer(self):
        many = 100  # half a minute of its time
        limits = {"connections_per_client": 2 * many, "control_timeout": "8s"}
        self.write(host={"loops": 1}, limits=limits, swap={"window": "60s", "health_interval": "60s"})
        process = self.start()
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_slow_in_serve.so")
        clients = self.crowd(many)
        self.assertTrue(settles(lambda: self.plugin()["connections"] > many / 2))
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_unwell.so", expected=1)  # which ends the window with a look
        process.wait_for_line("swap rolled back generation=2 .*takes connections more slowly than they come")
        self.assertEqual({wire.read_to_end(client) for client in clients}, {b"slow_in_serve\n", b"good\n"})
        process.stop()
        self.assertNotIn("process ended", process.log)

    def test_a_reload_does_not_flip_to_one_whose_process_has_ended(self):
        self.write(isolation="none")
        process = self.start()
        slow = {"library": self.directory / "swapped_slow_to_begin.so"}
        echo = {"library": self.install(PLUGINS / "echo.so", "echo.so"), "isolation": "process"}
        self.file.write_text(configuration(self.directory, plugins={"echo": echo, "swapped": slow}))
        reload = Process([BINARY, "reload", "--json", "--socket", self.socket])
        self.addCleanup(reload.kill)
        reload.wait_for_line('"healthy".*"echo"')
        (pid,) = children(process.child.pid)
        os.kill(int(pid), signal.SIGKILL)
        self.assertEqual(reload.wait(), 1)
        self.assertIn("plugin echo: the process of generation 1 had ended before the flip: signal 9", reload.log)
        self.assertEqual(self.says(), b"good\n")
        process.stop()

    def test_no_rollback_goes_to_a_process_that_is_not_there(self):
        self.write(swap={"window": "60s", "health_interval": "60s"})
        process = self.start()
        old = self.plugin()
        self.ask("plugin", "swap", "swapped", self.another("next.so"))
        os.unlink(old["staged"])
        os.kill(old["process"]["pid"], signal.SIGKILL)
        self.assertTrue(settles(lambda: "is missing" in self.plugin()["generations"][1]["process"]["last_end"]))
        self.assertIn("the process of generation 1 has ended", self.ask("plugin", "rollback", "swapped", expected=1))
        self.assertEqual(self.says(), b"good\n")
        self.kill_and_see_it_back()
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_unwell.so", expected=1)  # which ends the window with a look
        self.assertEqual((self.plugin()["generation"], self.says()), (2, b"good\n"), "nor does the server's own")
        process.wait_for_line(r"the process of generation 2 had ended .*; it is not taken back, for generation 1 has no process")
        process.stop()

    def test_a_window_that_is_cut_short_does_not_forget_the_end_of_a_process(self):
        self.write(swap={"window": "60s", "health_interval": "60s"})
        process = self.start()
        before = self.plugin()["sha256"]
        self.ask("plugin", "swap", "swapped", self.another("next.so"))
        self.kill_and_see_it_back()
        self.ask("plugin", "swap", "swapped", self.directory / "swapped_unwell.so", expected=1)
        self.assertEqual(self.plugin()["sha256"], before)
        self.ask("plugin", "swap", "swapped", self.directory / "next.so")
        self.kill_and_see_it_back()
        process.stop()
        process = self.start()
        self.assertEqual(self.plugin()["sha256"], before)
        process.stop()

    def test_what_is_refused_leaves_the_old_process_serving(self):
        limit = 4  # seconds, which the start of a good one must keep too
        self.write(limits={"control_timeout": f"{limit}s"}, swap={"trial_timeout": "1s"})
        process = self.start()
        pid = self.plugin()["process"]["pid"]
        for version, sentence in (
            ("fail_in_init", "plugin swapped: init() failed: the table is locked"),
            ("hang_in_init", f"plugin swapped: init() failed: init() did not return within {limit} s"),
            ("shout_in_init", f"plugin swapped: init() failed: init() did not return within {limit} s"),
            ("unwell", "plugin swapped: health() failed: the table is full"),
            ("no_answer", "did not answer a trial connection of protocol test.swapped within 1 s"),
            ("close_at_once", "closed a trial connection of protocol test.swapped without an answer"),
        ):
            with self.subTest(version=version):
                said = self.ask("plugin", "swap", "swapped", self.directory / f"swapped_{version}.so", expected=1)
                self.assertIn(sentence, said)
                self.assertEqual(self.plugin()["process"]["pid"], pid)
                self.assertEqual(self.says(), b"good\n")
                self.assertEqual(len(self.plugin()["generations"]), 1, "nothing stays in memory")
        process.stop()

    def test_a_dry_run_starts_it_too(self):
        self.write()
        process = self.start()
        self.ask("plugin", "swap", "swapped", "--dry-run")
        bad = self.directory / "swapped_fail_in_init.so"
        self.assertIn("the table is locked", self.ask("plugin", "swap", "swapped", bad, "--dry-run", expected=1))
        self.write(library=bad)
        self.assertIn("the table is locked", self.ask("reload", "--dry-run", expected=1))
        process.stop()

    def test_a_reload_takes_it_out_and_in(self):
        self.write(isolation="none")
        process = self.start()
        self.assertNotIn("process", self.plugin())
        self.write()
        self.ask("reload")
        pid = self.plugin()["process"]["pid"]
        self.assertEqual(self.says(), b"good\n")
        self.write(isolation="none")
        self.ask("reload")
        self.assertEqual(self.says(), b"good\n")
        self.assertTrue(settles(lambda: not alive(pid)))
        process.stop()

    @unittest.skipIf(SANITIZED, "a sanitizer ends a process that crashes in its own way")
    def test_a_crash_is_told_and_the_server_goes_on(self):
        self.write(library=self.directory / "swapped_crash_in_serve.so")
        process = self.start()
        self.assertEqual(self.says(), b"")
        process.wait_for_line(r"plugin.swapped: switchyard: crashed signal=4 \(SIGILL\) thread=loop-\d+ in plugin swapped generation 1\b.*sha256[= ][0-9a-f]{8}")
        process.wait_for_line(r'plugin.swapped: process ended pid=\d+ connections=1 reason="signal 4 \(Illegal instruction\)"')
        process.wait_for_line(r"plugin.swapped: process started again")
        process.stop()

    def test_no_backtrace_hides_that(self):
        self.write(library=self.directory / "swapped_backtrace.so")
        process = self.start()
        self.assertEqual(self.says(), b"")
        process.wait_for_line("process started again")
        self.assertRegex(process.log, r" error +plugin.swapped: switchyard: crashed signal=4")
        self.assertIn("process ended pid=", process.log)
        process.stop()

    def test_each_call_of_a_restart_has_the_time_that_it_had_at_first(self):
        self.write(library=self.directory / "swapped_slow_to_begin.so", limits={"control_timeout": "3s"})
        process = self.start()
        self.kill_and_see_it_back()
        self.assertEqual(self.says(), b"slow_to_begin\n")
        process.stop()

    def test_a_restart_that_the_end_of_the_server_cuts_short_blames_no_function(self):
        self.write(library=self.directory / "swapped_slow_to_begin.so", limits={"control_timeout": "3s"})
        process = self.start()
        os.kill(self.plugin()["process"]["pid"], signal.SIGKILL)
        process.wait_for_line("process ended")
        process.child.terminate()
        process.wait()
        self.assertNotIn("did not return", process.log)

    def test_a_process_that_ends_in_its_drain_is_told_of(self):
        self.write(library=self.directory / "swapped_block_in_drain.so", limits={"control_timeout": "4s" if SANITIZED else "2s"})
        process = self.start()
        self.swap(self.good)
        self.assertRegex(self.ask("plugin", "why", "swapped"), r"generation 1 .*lost its process in its drain: drain\(\) did not return within")
        process.stop()

    def test_one_that_does_not_start_is_refused_as_in_the_server(self):
        self.write(library=self.directory / "swapped_fail_in_init.so")
        self.assertIn("plugin swapped: init() failed: the table is locked", self.refused())

    def test_what_it_has_not_taken_the_next_process_gets(self):
        self.write(limits=PATIENT)
        process = self.start()
        pid = self.plugin()["process"]["pid"]
        freeze(pid)
        with wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            self.assertTrue(settles(lambda: self.plugin()["connections"] == 1))
            os.kill(pid, signal.SIGKILL)
            self.assertEqual(wire.read_to_end(connection), b"good\n", "nobody had taken it")
        process.stop()

    def test_what_no_process_has_taken_the_next_generation_gets(self):
        self.write(limits=PATIENT)
        self.swap_while_one_waits()

    def test_also_when_the_one_without_a_process_stays_warm(self):
        self.write(limits={"restart_wait": "15s" if SANITIZED else "10s"}, swap={"window": "60s"})
        self.swap_while_one_waits()

    def test_one_whose_loop_is_stuck_is_not_well(self):
        self.write(library=self.directory / "swapped_hang_in_serve.so", limits={"control_timeout": "4s" if SANITIZED else "2s"})
        process = self.start()
        with wire.dial(self.address) as connection:
            wire.send(connection, bytes([SWAPPED]))
            process.wait_for_line("plugin.swapped: not well: .*a loop has had no turn")

    def test_nor_is_one_that_is_far_behind_its_clients_until_it_has_caught_up(self):
        many = 30  # nine seconds of its time
        self.write(host={"loops": 1}, library=self.directory / "swapped_slow_in_serve.so", limits={"control_timeout": "4s"})
        process = self.start()
        clients = self.crowd(many)
        process.wait_for_line("plugin.swapped: not well: .*takes connections more slowly than they come")
        self.assertEqual({wire.read_to_end(client) for client in clients}, {b"slow_in_serve\n"})
        process.wait_for_line("plugin.swapped: well again")
        process.stop()

    def test_one_that_takes_nothing_is_started_again(self):
        self.write(limits={"control_timeout": "4s" if SANITIZED else "2s", "restart_wait": "60s"})
        process = self.start()
        pid = self.plugin()["process"]["pid"]
        freeze(pid)
        self.assertEqual(self.says(), b"good\n")
        self.assertEqual(self.plugin()["process"]["last_end"], "a loop that took no connection for limits.control_timeout")
        self.assertEqual(self.plugin()["errors"], 0)
        process.stop()


class Refused(VersionCase):
    INSTALLED = ("swapped_good", "answerer", "exclusive_good")

    def test_plugins_that_others_are_bound_to(self):
        self.install(PLUGINS / "netrpc.so", "netrpc.so")
        for library, sentence in (
            ("netrpc", "provides switchyard.netrpc.endpoints/1 to other plugins, which cannot reach it in a process of its own"),
            ("answerer", "requires switchyard.netrpc.endpoints/1 of another plugin, which cannot be reached from a process of its own"),
            ("exclusive_good", "is exclusive, and what it holds cannot be handed over between processes"),
        ):
            with self.subTest(library=library):
                settings = {"library": self.directory / f"{library}.so", "isolation": "process"}
                text = configuration(self.directory, plugins={library: settings})
                self.file.write_text(text)
                line = text[: text.index("isolation =")].count("\n") + 1
                sentence = f'plugin {library}: {sentence}: take isolation = "process" at {self.file}:{line} away'
                self.assertIn(sentence, command("check", "--config", self.file, expected=1))
                process = Process([BINARY, "serve", "--config", self.file])
                self.addCleanup(process.kill)
                self.assertEqual(process.wait(), 1)
                self.assertIn(sentence, process.log)


if __name__ == "__main__":
    unittest.main()
