#!/usr/bin/env python3
"""What the command line says and exits with, by the real binary: command_line_test.py BINARY."""

import json
import os
import pathlib
import signal
import stat
import subprocess
import sys
import tempfile
import unittest

BINARY = os.path.abspath(sys.argv.pop(1))
DONE, FAILED, USAGE, NO_SERVER = 0, 1, 2, 3

LISTENER = '[[listener]]\nname = "server"\naddress = "127.0.0.1:0"\n'
BROKEN = "[plugin.broken]\nlibrary = './broken.so'\n"


class CommandLine(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="switchyard-command-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def run_command(self, *arguments):
        return subprocess.run(
            [BINARY, *arguments], cwd=self.directory, capture_output=True, text=True, timeout=60)  # fmt: skip

    def expect(self, code, stdout, stderr, *arguments):
        done = self.run_command(*arguments)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (code, stdout, stderr))

    def configure(self, text, name="plugins.toml"):
        self.directory.joinpath(name).write_text(text)

    def serve(self, *arguments):
        """A server that is ready, and is stopped at the end."""
        server = subprocess.Popen(
            [BINARY, "serve", *arguments], cwd=self.directory, stderr=subprocess.PIPE, text=True)  # fmt: skip
        self.addCleanup(server.stderr.close)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        for line in server.stderr:
            if "ready" in line:
                return server
        self.fail("the server ended before it was ready")


class Usage(CommandLine):
    def test_help_names_commands_examples_and_exit_codes(self):
        done = self.run_command("--help")
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        for word in ("serve", "check", "status", "plugin", "cert", "proxy", "version", "Examples:", "Exit codes:"):
            self.assertIn(word, done.stdout)

    def test_who_asks_for_json_gets_it_whatever_is_wrong(self):
        for words in (("plugin", "why"), ("plugin", "swap", "x", "--canary", "0"), ("nonsense",), ("plugin", "hash", b"/\xff")):
            with self.subTest(words):
                done = self.run_command(*words, "--json")
                self.assertEqual((done.returncode != DONE, done.stderr), (True, ""))
                self.assertTrue(json.loads(done.stdout)["error"])

    def test_a_word_that_is_no_command_is_named(self):
        for words, unknown in (("statsu",), "statsu"), (("cluster", "peer"), "peer"):
            self.expect(USAGE, "", f"switchyard: no such command: {unknown}; see --help\n", *words)

    def test_a_token_in_the_wrong_place_is_not_said_again(self):
        token = "eyJDQSI6bnVsbH0="
        for words in (token,), ("establish", token, "west"), ("establish", "west", f"--token={token}"), ("read", token):
            self.expect(USAGE, "", "switchyard: a token is taken only so: switchyard peering establish [OPTIONS] PEER [TOKEN]\n", "peering", *words)

    def test_an_answer_that_cannot_be_written_is_a_failure(self):
        for word in "version", "--help":
            with self.subTest(word), open("/dev/full", "w") as full:
                done = subprocess.run([BINARY, word], stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
                self.assertEqual((done.returncode, done.stderr), (FAILED, "switchyard: the answer cannot be written: No space left on device\n"))

    def test_a_file_that_cannot_be_hashed_is_named_with_the_reason(self):
        for file, reason in ("/no/such.so", "No such file or directory"), ("/", "Is a directory"):
            self.expect(FAILED, "", f"switchyard: {file} cannot be read: {reason}\n", "plugin", "hash", file)

    def test_every_command_has_help(self):
        for command in ("serve", "check", "status", "metrics", "plugin list", "plugin why", "plugin swap", "plugin rollback", "plugin command", "plugin new", "plugin check", "cert create", "proxy", "version",
                        "peering generate-token", "peering establish", "peering list", "peering read", "peering delete"):  # fmt: skip
            with self.subTest(command):
                done = self.run_command(*command.split(), "--help")
                self.assertEqual((done.returncode, done.stderr), (DONE, ""))
                self.assertIn("--json", done.stdout)
                self.assertNotIn("Exit codes:", done.stdout)

    def test_what_is_not_understood_is_refused(self):
        for arguments in (
            "", "srve", "serve --port 1", "plugin", "plugin why", "plugin list extra", "plugin swap", "plugin rollback", "plugin new", "plugin new a --lang go", "plugin new A", "plugin check", "plugin check a --with b={c", "cert", "status --config",
            "cert create --days 0", "cert create --days x", "serve status", "proxy", "proxy x", "peering", "peering read", "peering list x",
            "plugin swap a --canary 0", "plugin swap a --canary 100", "plugin swap a --canary 0100", "plugin swap a --canary-for 1s", "plugin swap a --canary 5 --canary-for 0s",
            "plugin command", "plugin command status", "plugin command a.", "plugin command .b", "plugin command cluster.recover", "plugin command plugin.swap", "plugin command peering.delete",
            "plugin command a.b {", "plugin command a.b 1", 'plugin command a.b {"command":"reload"}',
            "peering establish x token --wait soon", "peering delete x --wait -1s", "peering delete x --wait 2562047h",
        ):  # fmt: skip
            with self.subTest(arguments):
                done = self.run_command(*arguments.split())
                self.assertEqual((done.returncode, done.stdout), (USAGE, ""))
                self.assertIn("--help", done.stderr)

    def test_a_new_plugin_is_a_project(self):
        done = self.run_command("plugin", "new", "com.example.hello", "--lang", "cpp", "--json")
        made = json.loads(done.stdout)
        self.assertEqual((done.returncode, made["id"], made["folder"]), (DONE, "com.example.hello", "hello"))
        for file in made["files"]:
            self.assertNotRegex((self.directory / "hello" / file).read_text(), "@(name|id|abi)")
        self.assertIn('"id": "com.example.hello"', (self.directory / "hello/manifest.json").read_text())
        self.expect(FAILED, "", "switchyard: hello is already there: name another folder with --dir\n",
                    "plugin", "new", "org.example.hello")  # fmt: skip

    def test_a_new_plugin_removes_nothing_that_was_there(self):
        (self.directory / "precious").mkdir()
        (kept := self.directory / "precious/README.md").write_text("mine")
        (link := self.directory / "dangling").symlink_to("nowhere")
        for folder in "missing/../precious", "dangling":
            self.assertEqual(self.run_command("plugin", "new", "com.example.hello", "--dir", folder).returncode, FAILED)
        self.assertEqual((kept.read_text(), link.is_symlink()), ("mine", True))

    def test_version(self):
        done = self.run_command("version", "--json")
        version = json.loads(done.stdout)
        self.assertEqual(sorted(version), ["abi", "version"])
        said = f"{version['version']} (plugin ABI {version['abi']})\n"
        for word in "version", "--version":
            self.expect(DONE, "switchyard " + said, "", word)
        self.assertEqual(subprocess.check_output([BINARY + "-plugin", "--version"], text=True), "switchyard-plugin " + said)


class Check(CommandLine):
    def test_a_good_configuration(self):
        self.configure(LISTENER)
        self.expect(DONE, "plugins.toml: fine (listeners: 1, plugins: 0)\n", "", "check")
        self.expect(DONE, '{"ok":true,"problems":[]}\n', "", "check", "--json")

    def test_everything_wrong_with_a_configuration(self):
        self.configure('[limits]\nspin = 1\nspun = 2\n' + LISTENER, "x.toml")
        spin = 'takes a duration such as "5s", not an integer'
        spun = 'no such key; did you mean "spin"?'
        for command in ("check", "serve"):
            with self.subTest(command):
                said = f"x.toml:2: limits.spin: {spin}\nx.toml:3: limits.spun: {spun}\n"
                self.expect(FAILED, "", said, command, "--config", "x.toml")
                done = self.run_command(command, "--json", "--config", "x.toml")
                self.assertEqual((done.returncode, done.stderr), (FAILED, ""))
                self.assertEqual(json.loads(done.stdout), {"ok": False, "error": said.strip(), "problems": [
                    {"file": "x.toml", "line": 2, "key": "limits.spin", "text": spin},
                    {"file": "x.toml", "line": 3, "key": "limits.spun", "text": spun},
                ]})  # fmt: skip

    def test_no_configuration(self):
        said = "plugins.toml: cannot be read: No such file or directory; --config FILE names another file\n"
        for command in ("check", "serve", "status", "plugin list", "plugin why x"):
            with self.subTest(command):
                self.expect(FAILED, "", said, *command.split())

    def test_a_plugin_that_is_missing(self):
        self.configure(LISTENER + BROKEN)
        done = self.run_command("check")
        self.assertEqual((done.returncode, done.stdout), (FAILED, ""))
        self.assertRegex(done.stderr, r"^plugins.toml: plugin broken: \S*broken.so does not exist: .*\n$")


class WithoutServer(CommandLine):
    def test_nobody_answers(self):
        self.configure(LISTENER)
        sentence = (
            'no server answers at data/control.sock: is it running? '
            'Start it with "switchyard serve", or name its socket with --socket '
            '(it may still run with another host.data_dir or host.control_socket, which only a restart changes)')  # fmt: skip
        self.expect(NO_SERVER, "", f"switchyard: {sentence}\n", "status")
        done = self.run_command("status", "--json")
        self.assertEqual((done.returncode, json.loads(done.stdout), done.stderr), (NO_SERVER, {"error": sentence}, ""))

    def test_an_address_is_one_word(self):
        self.assertEqual(self.run_command("peering", "generate-token", "--address", "192.0.2.1:1", "east", "--socket", "none").returncode, NO_SERVER)

    def test_a_socket_by_name_needs_no_configuration(self):
        done = self.run_command("status", "--socket", "x.sock")
        self.assertEqual((done.returncode, done.stdout), (NO_SERVER, ""))
        self.assertIn("no server answers at x.sock", done.stderr)

    def test_plugins_are_told_from_the_configuration(self):
        self.configure(LISTENER + BROKEN)
        done = self.run_command("plugin", "list")
        self.assertEqual(done.returncode, NO_SERVER)
        self.assertRegex(done.stdout, r"\nbroken +not running ")
        self.assertIn("no server answers", done.stderr)

        done = self.run_command("plugin", "why", "broken", "--json")
        answer = json.loads(done.stdout)
        self.assertEqual((done.returncode, done.stderr, answer["plugin"]["state"]), (NO_SERVER, "", "not running"))
        self.assertIn("does not exist", answer["plugin"]["why"])
        self.assertIn("no server answers", answer["offline"])

        self.expect(FAILED, "", 'switchyard: no plugin "brken" in plugins.toml\n', "plugin", "why", "brken")


class WithServer(CommandLine):
    def test_an_address_that_is_taken(self):
        self.configure(LISTENER)
        self.serve()
        address = json.loads(self.run_command("status", "--json").stdout)["listeners"][0]["address"]
        self.configure('[host]\ndata_dir = "other"\n' + LISTENER.replace("127.0.0.1:0", address), "other.toml")
        sentence = f"other.toml:3: listener 'server' cannot listen on {address}: Address already in use\n"
        self.expect(FAILED, "", sentence, "serve", "--config", "other.toml")

    def test_a_second_one_begins_nothing(self):
        self.configure(LISTENER)
        self.serve()
        done = self.run_command("serve", "--json")
        self.assertEqual((done.returncode, done.stderr), (FAILED, ""))
        [problem] = json.loads(done.stdout)["problems"]
        self.assertRegex(problem["text"], r"^another server has the control socket data/control\.sock; ")

    def test_a_second_one_has_a_directory_of_its_own(self):
        self.configure(LISTENER)
        self.serve()
        self.configure('[host]\ncontrol_socket = "other.sock"\n' + LISTENER, "other.toml")
        self.expect(FAILED, "", "another server has host.data_dir data: give this one its own\n", "serve", "--config", "other.toml")

    @unittest.skipUnless(os.geteuid() == 0 or os.environ.get("CI"), "only root can write in the directory of another user")
    def test_root_leaves_nothing_in_the_directory_of_the_servers_user(self):
        self.configure(LISTENER)
        (self.directory / "data").mkdir()
        os.chown(self.directory / "data", 65534, 65534)
        self.assertIn("belongs to user 65534: run the server as that user", self.run_command("serve").stderr)
        self.assertEqual(os.listdir(self.directory / "data"), [])

    def test_a_broken_file_keeps_nobody_from_the_server(self):
        self.configure(LISTENER)
        self.serve()
        self.configure("[limits]\nspinn = 1\n" + LISTENER)
        done = self.run_command("status")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("ready", done.stdout)
        self.assertIn("limits.spinn: no such key", self.run_command("reload").stderr)

    def test_a_reload_is_of_the_file_that_is_served(self):
        self.configure(LISTENER)
        self.serve()
        self.configure(LISTENER, "new.toml")
        sentence = 'switchyard: this server follows plugins.toml; "switchyard check --config FILE" judges another file\n'
        self.expect(FAILED, "", sentence, "reload", "--dry-run", "--config", "new.toml")

    def test_status_and_plugins(self):
        self.configure(LISTENER)
        server = self.serve()
        done = self.run_command("status", "--json")
        status = json.loads(done.stdout)
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        self.assertEqual((status["pid"], status["ready"], status["config"]), (server.pid, True, "plugins.toml"))
        self.assertRegex(status["listeners"][0]["address"], r"^127\.0\.0\.1:[1-9][0-9]*$")

        done = self.run_command("status", "--socket", "data/control.sock")
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        self.assertIn(status["listeners"][0]["address"], done.stdout)
        self.assertEqual(json.loads(self.run_command("plugin", "list", "--json").stdout), {"plugins": []})

        done = self.run_command("plugin", "why", "x")
        self.assertEqual((done.returncode, done.stdout), (FAILED, ""))
        self.assertIn("x", done.stderr)
        nobody = "no plugin of this server carries out 'peering.list': enable [plugin.peering] in the configuration; if it is there, \"switchyard plugin why peering\" says more"
        self.expect(FAILED, "", f"switchyard: {nobody}\n", "peering", "list")
        self.expect(FAILED, "", f"switchyard: {nobody}\n".replace("peering", "hello"), "plugin", "command", "hello.list")

        server.send_signal(signal.SIGTERM)
        self.assertEqual(server.wait(timeout=30), DONE)
        self.assertEqual(self.run_command("status").returncode, NO_SERVER)

    def test_a_second_server_with_the_same_directory_is_refused(self):
        self.configure(LISTENER)
        self.serve()
        done = self.run_command("serve")
        self.assertEqual(done.returncode, FAILED)
        self.assertIn("another server has the control socket data/control.sock", done.stderr)
        self.assertEqual(self.run_command("status").returncode, DONE, "the first one goes on")

    def test_the_socket_of_a_killed_server_is_in_nobodys_way(self):
        self.configure(LISTENER)
        killed = self.serve()
        killed.kill()
        killed.wait()
        self.assertTrue(self.directory.joinpath("data/control.sock").is_socket())
        self.serve()
        self.assertEqual(self.run_command("status").returncode, DONE)


class TwoServers(CommandLine):
    def test_the_one_here_is_not_taken_for_another(self):
        self.directory.joinpath("other").mkdir()
        for name in "plugins.toml", "other/plugins.toml":
            self.configure(LISTENER, name)
        self.serve()
        sentence = "switchyard: this server follows plugins.toml; ask another one from the directory in which it runs, or with --socket\n"
        for words in ["status"], ["plugin", "swap", "any"], ["cluster", "bootstrap", "--yes"]:
            self.expect(FAILED, "", sentence, *words, "--config", "other/plugins.toml")
        self.assertEqual(self.run_command("status", "--socket", "").returncode, USAGE)

    def test_one_whose_file_is_elsewhere_is_asked(self):
        self.directory.joinpath("etc").mkdir()
        self.configure(LISTENER, "etc/plugins.toml")
        self.serve("--config", "etc/plugins.toml")
        self.assertEqual(self.run_command("status", "--config", "etc/plugins.toml").returncode, DONE)


class Certificates(CommandLine):
    def create(self, *arguments):
        return self.run_command("cert", "create", "--dir", "tls", "--node", "s1", *arguments)

    def pem(self, name):
        return self.directory.joinpath("tls", name).read_text()

    def openssl(self, *arguments):
        return subprocess.run(
            ["openssl", *arguments], cwd=self.directory / "tls", capture_output=True, text=True, timeout=60
        ).stdout  # fmt: skip

    def test_the_servers_user_gets_at_the_files_whatever_the_umask(self):
        self.addCleanup(os.umask, os.umask(0o077))
        self.assertEqual(self.create().returncode, DONE)
        self.assertEqual((self.directory / "tls").stat().st_mode & 0o777, 0o755)

    def test_a_server_takes_one_command(self):
        os.umask(0o022)
        done = self.create("--dc", "dc2", "--domain", "example", "--days", "7")
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        files = ["tls/ca-key.pem", "tls/ca.pem", "tls/server-key.pem", "tls/server.pem"]
        self.assertEqual([line.split()[1] for line in done.stdout.splitlines()[:4]], files)
        self.assertEqual(sorted(f"tls/{file.name}" for file in self.directory.joinpath("tls").iterdir()), files)
        for name in files:
            mode = stat.S_IMODE(self.directory.joinpath(name).stat().st_mode)
            self.assertEqual(mode, 0o600 if name.endswith("-key.pem") else 0o644, name)
        self.assertEqual(self.openssl("verify", "-CAfile", "ca.pem", "server.pem"), "server.pem: OK\n")
        names = self.openssl("x509", "-in", "server.pem", "-noout", "-ext", "subjectAltName").split("\n")[1].split(", ")
        self.assertEqual([name.strip() for name in names], [
            "DNS:server.dc2.example", "DNS:s1.server.dc2.example", "DNS:localhost",
            "IP Address:127.0.0.1", "IP Address:0:0:0:0:0:0:0:1",
        ])  # fmt: skip

    def test_nothing_is_replaced_unasked_and_the_authority_never(self):
        self.create()
        server, authority = self.pem("server.pem"), self.pem("ca.pem")
        done = self.create()
        self.assertEqual((done.returncode, done.stdout), (FAILED, ""))
        self.assertEqual(done.stderr, "switchyard: tls/server.pem is already there; --force replaces it\n")
        self.assertEqual(self.pem("server.pem"), server)

        self.assertEqual(self.create("--force").returncode, DONE)
        self.assertNotEqual(self.pem("server.pem"), server)
        self.assertEqual(self.pem("ca.pem"), authority)

    def test_a_renewal_stays_in_its_datacenter(self):
        self.create("--dc", "east")
        self.assertIn("tls/server.pem is not for server.dc1.consul", self.create("--force").stderr)
        self.assertEqual(self.create("--force", "--dc", "east").returncode, DONE)

    def test_a_renewal_loses_no_name_of_a_node(self):
        self.run_command("cert", "create", "--dir", "tls", "--node", "not-this-machine")
        self.assertIn("say the --node", self.run_command("cert", "create", "--dir", "tls", "--force").stderr)
        self.assertEqual(self.create("--force").returncode, DONE, "who names one means it")

    def test_a_client_gets_its_own(self):
        self.create()
        done = self.create("--client", "operator", "--json")
        self.assertEqual(done.returncode, DONE)
        self.assertEqual(json.loads(done.stdout)["files"], ["tls/operator-key.pem", "tls/operator.pem"])
        verified = self.openssl("verify", "-CAfile", "ca.pem", "-purpose", "sslclient", "operator.pem")
        self.assertEqual(verified, "operator.pem: OK\n")

    def test_a_datacenter_may_have_an_underscore(self):
        self.assertEqual(self.create("--dc", "us_east").returncode, DONE)
        verified = self.openssl("verify", "-CAfile", "ca.pem", "-verify_hostname", "server.us_east.consul", "server.pem")
        self.assertEqual(verified, "server.pem: OK\n")

    def test_orders_that_cannot_be_met(self):
        cases = (
            (["--client", "../x"], """--client takes letters, digits, '-', '_' and '.', not "../x\""""),
            (["--client", "ca"], "--client ca would take the place of ca.pem"),
            (["--client", "ca-key", "--force"], "--client ca-key would take the place of a key"),
            (["--client", "Server.dc1.consul"], "--client Server.dc1.consul would pass for a server, which may vote and write"),
            (["--dc", "a..b"], """--dc takes letters, digits, '-', '_' and '.', not "a..b\""""),
            (["--dir", "none/tls"], "none/tls cannot be made: No such file or directory"),
        )
        for arguments, sentence in cases:
            with self.subTest(sentence):
                done = self.run_command("cert", "create", *arguments)
                self.assertEqual((done.returncode, done.stderr), (FAILED, f"switchyard: {sentence}\n"))
        self.assertEqual(self.run_command("cert", "create", "--client", "", "--force").returncode, USAGE)

    def test_half_an_authority_is_none(self):
        self.create()
        self.directory.joinpath("tls/ca-key.pem").unlink()
        done = self.create("--force")
        self.assertEqual(done.returncode, FAILED)
        self.assertIn("tls/ca-key.pem is missing beside the other half of the authority", done.stderr)

    def test_the_server_takes_what_was_made(self):
        self.create()
        tls = '[tls]\nca = "tls/ca.pem"\ncertificate = "tls/server.pem"\nkey = "tls/server-key.pem"\n'
        self.configure(tls + "verify_incoming = true\n" + LISTENER)
        self.serve()
        self.assertEqual(self.run_command("status").returncode, DONE)


if __name__ == "__main__":
    unittest.main()
