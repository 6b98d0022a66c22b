"""Each template, by the commands of sdk/GUIDE.md: begun with `switchyard-plugin new` of an installed SDK, built outside of the tree, tested by
itself, served by the real server, and replaced while a connection is open."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "system"))

import outside_build
import server
import wire
from process import settles

GUIDE = (server.ROOT / "sdk/GUIDE.md").read_text()
BEGIN = re.search(r"(?s)## 2\. .*?```\n(.*?)```", GUIDE)[1]
CMAKE = {
    "commands": re.search(r"(?s)## 3\. .*?```\n(.*?)```", GUIDE)[1],
    "tested": "100% tests passed",
    "plugin": re.search(r"\$ switchyard-plugin check (\S+)", GUIDE)[1],
}
CARGO = {
    "commands": re.search(r"In Rust: `(.*?)`", GUIDE)[1],
    "tested": "a_host_takes_it ... ok",
    "plugin": re.search(r"in Rust on `(.*?)`", GUIDE)[1],
}
WAYS = {"c": CMAKE, "cpp": CMAKE, "rust": CARGO}


def setUpModule():
    global scratch, prefix, environment
    scratch = tempfile.TemporaryDirectory(prefix="sy-template-")
    directory = pathlib.Path(scratch.name)
    prefix = outside_build.install(os.environ["SWITCHYARD_BUILD"], directory)
    # What Debian installs, whatever else there is.
    environment = {"PATH": f"{prefix}/bin:/usr/bin:/bin", "HOME": scratch.name, "CMAKE_PREFIX_PATH": str(prefix),
                   "CFLAGS": "-Werror", "CXXFLAGS": "-Werror", "RUSTFLAGS": "-D warnings"}  # fmt: skip


def tearDownModule():
    scratch.cleanup()


def run(folder, *command):
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=1800 if server.SOAK else 600)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def serving(plugin, isolation="none", **more):
    plugin.chmod(0o644)  # as umask 022 makes it
    listener = {"name": "hello", "address": "127.0.0.1:0", "protocol": "hello"}
    return server.Server(plugins={"hello": {"library": str(plugin), "isolation": isolation}}, listeners=[listener], **more)


def ask(connection, name):
    wire.send(connection, name + b"\n")
    return wire.read_exactly(connection, len(b"hello, ") + len(name) + 1)


class Templates(unittest.TestCase):
    def begun(self, language):
        """The folder in which the guide has left its reader."""
        home = pathlib.Path(scratch.name) / self.id()
        home.mkdir()
        said = run(home, "sh", "-ec", BEGIN.replace("--lang cpp", f"--lang {language}") + "pwd")
        return pathlib.Path(said.splitlines()[-1])

    def through_its_life(self, language):
        began = time.monotonic()
        folder, way = self.begun(language), WAYS[language]
        tested = run(folder, "sh", "-ec", way["commands"].replace(" && ", "\n"))  # -e lets the left of && fail
        self.assertIn(way["tested"], tested)
        print(f"{language}: from nothing to a tested plugin in {time.monotonic() - began:.0f} s\n{tested}")
        plugin = folder / way["plugin"]  # `cargo test` has checked another build
        for isolation in ("none", "process"):
            self.served(plugin, isolation)
        self.killed(plugin)
        self.drained_under_one_that_talks_on(plugin)
        report = run(folder, "switchyard-plugin", "check", *([] if server.SOAK else ["--quick"]), str(plugin))
        self.assertRegex(report, rf"swaps +passed .* {1000 if server.SOAK else 20} swaps")
        self.assertNotIn("in memory", " ".join(report.split()))

    def killed(self, plugin):
        with serving(plugin, "process") as running:
            child = lambda: running.status()["plugins"][0]["process"].get("pid")  # noqa: E731
            os.kill(first := child(), signal.SIGKILL)
            self.assertTrue(settles(lambda: child() not in (None, 0, first)))
            with wire.dial(running.address) as connection:
                self.assertEqual(ask(connection, b"ann"), b"hello, ann\n")

    def served(self, plugin, isolation):
        with serving(plugin, isolation, host={"loops": 1}) as running:  # where the drain has begun for one, it has for all
            old = wire.dial(running.address)
            self.assertEqual(ask(old, b"ann"), b"hello, ann\n")
            server.command("plugin", "swap", "hello", "--socket", running.socket)
            self.assertEqual(ask(old, b"bob"), b"hello, bob\n")
            with wire.dial(running.address) as new:
                self.assertEqual(ask(new, b"cid"), b"hello, cid\n")
                wire.send(new, b"fay\n" + b"x" * 300 + b"\n")  # too long, in two reads that are not
                self.assertEqual(wire.read_exactly(new, 11), b"hello, fay\n")
                with contextlib.suppress(ConnectionResetError):
                    self.assertEqual(new.recv(1), b"")
            states = {g["generation"]: g["state"] for g in running.status()["plugins"][0]["generations"]}
            self.assertEqual(states[2], "serving")
            with wire.dial(running.address) as newcomer, wire.dial(running.address) as silent:
                self.assertTrue(settles(lambda: running.status()["plugins"][0]["generations"][0]["connections"] == 2))
                idle = wire.dial(running.address)
                self.assertEqual(ask(idle, b"dan"), b"hello, dan\n")
                running.signal(signal.SIGTERM)
                self.assertEqual(wire.read_to_end(idle), b"", "the drain has begun")
                self.assertEqual(ask(newcomer, b"eve"), b"hello, eve\n")
                self.assertEqual(wire.read_to_end(silent), b"")
                idle.close()
            old.close()

    def drained_under_one_that_talks_on(self, plugin):
        line = b"x" * 99 + b"\n"
        with serving(plugin) as running, wire.dial(running.address) as eager, concurrent.futures.ThreadPoolExecutor() as beside:
            self.assertEqual(ask(eager, b"ann"), b"hello, ann\n")
            sent = beside.submit(eager.sendall, line * 300_000)  # more than sockets hold
            eager.recv(1, socket.MSG_PEEK)
            running.signal(signal.SIGTERM)
            running.wait_for_line("stopping signal=")
            with eager.makefile("rb") as answers:
                self.assertEqual(set(answers), {b"hello, " + line})
            sent.result()

    def test_c(self):
        self.through_its_life("c")

    def test_cpp(self):
        self.through_its_life("cpp")

    def test_rust(self):
        self.through_its_life("rust")

    def test_the_sdk_is_found_through_a_link_as_lib_is_one_into_usr(self):
        folder = self.begun("c")
        root = folder / "root"
        root.mkdir()
        (root / "lib").symlink_to(prefix / "lib")
        run(folder, "cmake", "-S", ".", "-B", "build", f"-DCMAKE_PREFIX_PATH={root}")
        self.assertIn(f"switchyard_DIR:PATH={root}/lib/", (folder / "build/CMakeCache.txt").read_text())

    def test_clang_links_it_with_the_sanitizer_of_a_build_type(self):
        folder = self.begun("c")
        run(folder, "cmake", "-S", ".", "-B", "build", "-DCMAKE_C_COMPILER=clang", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-fsanitize=address")
        run(folder, "cmake", "--build", "build")

    def test_descriptors_follow_an_import_under_a_path_with_a_space(self):
        folder = self.begun("c")
        folder = folder.rename(folder.with_name("my plugins"))
        (folder / "service.proto").write_text('syntax = "proto3"; import "first.proto";')
        (folder / "first.proto").write_text('syntax = "proto3";')
        with (folder / "CMakeLists.txt").open("a") as lists:
            lists.write("switchyard_descriptor_set(hello service.proto)\n")
        run(folder, "cmake", "-S", ".", "-B", "build")
        run(folder, "cmake", "--build", "build")
        (folder / "first.proto").write_text('syntax = "proto3"; message Later {}')
        run(folder, "cmake", "--build", "build")
        self.assertIn(b"Later", (folder / "build/hello_descriptors/service.pb").read_bytes())

    def rust_that_greets_after(self, statements):
        folder = self.begun("rust")
        source, answer = folder / "src/greeting.rs", '[b"hello, ", line]'
        source.write_text(source.read_text().replace(answer, statements + answer))
        run(folder, "cargo", "build", "--release", "--offline")
        return folder / CARGO["plugin"]

    def test_a_panic_ends_its_connection_alone(self):
        plugin = self.rust_that_greets_after('assert!(!line.starts_with(b"eve"), "not {}", "her");')
        with serving(plugin) as running, wire.dial(running.address) as other, wire.dial(running.address) as fatal:
            wire.send(fatal, b"eve\n")
            self.assertEqual(wire.read_to_end(fatal), b"")
            running.wait_for_line(r"a panic ended a connection: not her \(at src/greeting\.rs:\d+")
            self.assertEqual(ask(other, b"ann"), b"hello, ann\n")

    def test_a_panic_in_what_its_author_is_to_fill_in_fails_that_call(self):
        folder = self.begun("rust")
        source = folder / "src/lib.rs"
        text = source.read_text()
        for function in "start", "activate", "health":
            source.write_text(re.sub(rf"(fn {function}\(.*\n.*)Ok\(\(\)\)", r'\1panic!("not now")', text))
            run(folder, "cargo", "build", "--release", "--offline")
            (plugin := folder / CARGO["plugin"]).chmod(0o644)
            said = subprocess.run(["switchyard-plugin", "check", "--quick", plugin], env=environment, capture_output=True, text=True).stdout
            self.assertRegex(" ".join(said.split()), r"a panic: not now \(at src/lib\.rs:\d+", function)

    def test_what_rusts_runtime_retains_is_no_failure(self):
        plugin = self.rust_that_greets_after("drop(std::thread::current());")
        run(scratch.name, "strip", str(plugin))  # a small file is swapped more often in a second than the log tells
        plugin.chmod(0o644)
        report = run(scratch.name, "switchyard-plugin", "check", "--quick", str(plugin))
        self.assertIn("Rust's standard library has made a thread-local", " ".join(report.split()))

    def test_it_excuses_no_descriptors(self):
        leak = 'static ONCE: std::sync::Once = std::sync::Once::new(); ONCE.call_once(|| std::mem::forget(std::fs::File::open("/dev/null")));'
        plugin = self.rust_that_greets_after("drop(std::thread::current());" + leak)
        plugin.chmod(0o644)
        with self.assertRaisesRegex(AssertionError, r"(?s)descriptors\s+more\s+are\s+open.*/dev/null"):
            run(scratch.name, "switchyard-plugin", "check", "--quick", str(plugin))


if __name__ == "__main__":
    unittest.main()
