#!/usr/bin/env python3
"""A plugin brings a certificate for a name of its own: whom that lets in, and whose the name is."""

import os
import pathlib
import ssl
import tempfile
import unittest

import wire
from certificates import Authority, client_context
from server import Server, command, configuration
from swap import setUpModule, tearDownModule, version  # noqa: F401

NAME = "named.test"  # that of swapped_named, which asks nobody for a certificate


class ServerNames(unittest.TestCase):
    def setUp(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sy-names-")))
        self.hosts, self.plugins = Authority(directory / "host"), Authority(directory / "plugin", names=f"DNS:{NAME}")
        certificate, key = self.hosts.issue("server")
        self.settings = {
            "tls": {"ca": self.hosts.certificate, "certificate": certificate, "key": key, "verify_incoming": True},
            "listeners": [
                {"name": name, "address": "127.0.0.1:0", "protocol": f"test.{name}", "tls": True} for name in ("named", "untagged")
            ],
            "plugins": {name: {"library": version(f"swapped_{name}")} for name in ("named", "untagged")},
        }
        self.identity = self.plugins.issue("named")
        told = {"NAMED_CERTIFICATE": self.identity[0].read_text(), "NAMED_KEY": self.identity[1].read_text()}
        self.server = self.enterContext(Server(**self.settings, env=os.environ | told))

    def says(self, listener):
        """To a client without a certificate that asks for NAME, and does not care who answers."""
        context = client_context(self.plugins, version=ssl.TLSVersion.TLSv1_2)  # where the handshake tells a refusal
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with wire.handshake(wire.dial(self.server.addresses[listener]), context, tag=None, server_name=NAME) as connection:
            return wire.read_to_end(connection)

    def test_let_clients_in_to_their_plugin_and_to_no_other(self):
        self.assertEqual(self.says("named"), b"good\n")
        self.assertRaises(wire.Refused, self.says, "untagged")

    def test_are_not_taken_by_a_new_certificate_of_the_host(self):
        self.settings["tls"] |= {"certificate": self.identity[0], "key": self.identity[1]}
        self.server.file.write_text(configuration(self.server.file.parent, **self.settings))
        said = command("reload", "--socket", self.server.socket, expected=1)
        self.assertIn(f"tls.certificate: is one for {NAME}, a name of plugin named", said)

    def test_nor_by_one_that_comes_with_the_plugin(self):
        self.server.file.write_text(configuration(self.server.file.parent, tls=self.settings["tls"]))
        command("reload", "--socket", self.server.socket)
        self.server.wait_for_line("plugin.named: unloaded")
        self.test_are_not_taken_by_a_new_certificate_of_the_host()


if __name__ == "__main__":
    unittest.main()
