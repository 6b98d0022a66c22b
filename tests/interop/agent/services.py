"""Services and checks of the agent itself, as the catalog has them."""

import http.server
import socket
import threading

from cases import Case
from stage import IP, NODE, until


class Page(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.send_response(self.server.status)
        self.end_headers()
        self.wfile.write(b"said")

    def log_message(self, *words):
        pass


class Services(Case):
    def register(self, **fields):
        self.assert_done(self.agent.put("/v1/agent/service/register", fields))
        self.addCleanup(self.agent.put, f"/v1/agent/service/deregister/{fields.get('ID', fields['Name'])}")

    def checks(self, service):
        return {c["CheckID"]: c for c in self.assert_done(self.agent.get(f"/v1/health/checks/{service}")).json}

    def becomes(self, service, status, check=None):
        """Waits until the catalog says that of a check; its entry."""
        check = check or f"service:{service}"
        until(lambda: self.checks(service)[check]["Status"] == status, f"{check} is {status}")
        return self.checks(service)[check]

    def test_what_is_registered_comes_back(self):
        name = self.unique("web")
        self.register(
            Name=name, Tags=["a", "b"], Port=80, Address="127.0.0.7", Meta={"m": "1"}, Weights={"Passing": 3, "Warning": 2},
            EnableTagOverride=True, TaggedAddresses={"wan": {"Address": "198.18.0.1", "Port": 81}},
        )  # fmt: skip
        [entry] = until(lambda: self.agent.get(f"/v1/catalog/service/{name}").json, "it is in the catalog")
        own = {tag: {"Address": "127.0.0.7", "Port": 80} for tag in ("lan_ipv4", "wan_ipv4")}  # the agent's addition
        self.assertEqual({key: entry[key] for key in entry if key.startswith("Service")}, {
            "ServiceKind": "", "ServiceID": name, "ServiceName": name, "ServiceTags": ["a", "b"], "ServiceAddress": "127.0.0.7",
            "ServiceTaggedAddresses": {"wan": {"Address": "198.18.0.1", "Port": 81}, **own}, "ServiceWeights": {"Passing": 3, "Warning": 2},
            "ServiceMeta": {"m": "1"}, "ServicePort": 80, "ServiceEnableTagOverride": True,
            "ServiceProxy": {"MeshGateway": {}, "Expose": {}}, "ServiceConnect": {},
        })  # fmt: skip
        self.assertEqual((entry["Node"], entry["Address"], entry["NodeMeta"]), (NODE, IP, {"consul-network-segment": "", "rack": "r1"}))

    def test_by_command(self):
        name = self.unique("web")
        self.assertEqual(self.consul("services", "register", f"-name={name}", "-port=7"), f"Registered service: {name}\n")
        until(lambda: name in self.consul("catalog", "services").split(), "it is in the catalog")
        self.assertEqual(self.consul("services", "deregister", f"-id={name}"), f"Deregistered service: {name}\n")
        until(lambda: name not in self.consul("catalog", "services").split(), "it is gone")

    def test_ttl_check(self):
        name = self.unique("ttl")
        self.register(Name=name, Check={"TTL": "60s"})
        self.assertEqual(self.becomes(name, "critical")["Type"], "ttl")
        for verb, status in ("pass", "passing"), ("warn", "warning"), ("fail", "critical"):
            self.assert_done(self.agent.put(f"/v1/agent/check/{verb}/service:{name}", note=f"told {verb}"))
            self.assertEqual(self.becomes(name, status)["Output"], f"told {verb}")

    def test_ttl_check_that_nobody_renews(self):
        name = self.unique("ttl")
        self.register(Name=name, Check={"TTL": "3s", "Status": "passing"})
        self.becomes(name, "passing")
        self.assertEqual(self.becomes(name, "critical")["Output"], "TTL expired")

    def test_http_check(self):
        name, page = self.unique("http"), http.server.ThreadingHTTPServer((IP, 0), Page)
        self.addCleanup(page.server_close)
        self.addCleanup(page.shutdown)
        page.status = 200
        threading.Thread(target=page.serve_forever, daemon=True).start()
        url = f"http://{IP}:{page.server_address[1]}/"
        self.register(Name=name, Check={"HTTP": url, "Interval": "200ms"})
        check = self.becomes(name, "passing")
        self.assertEqual((check["Output"], check["Type"], check["ServiceName"]), (f"HTTP GET {url}: 200 OK Output: said", "http", name))
        page.status = 429
        self.assertEqual(self.becomes(name, "warning")["Output"], f"HTTP GET {url}: 429 Too Many Requests Output: said")
        page.status = 500
        self.assertEqual(self.becomes(name, "critical")["Output"], f"HTTP GET {url}: 500 Internal Server Error Output: said")

    def test_tcp_check(self):
        name = self.unique("tcp")
        with socket.create_server((IP, 0)) as listener:
            where = f"{IP}:{listener.getsockname()[1]}"
            self.register(Name=name, Check={"TCP": where, "Interval": "200ms"})
            self.assertEqual(self.becomes(name, "passing")["Output"], f"TCP connect {where}: Success")
        self.assertEqual(self.becomes(name, "critical")["Output"], f"dial tcp {where}: connect: connection refused")

    def test_check_of_the_node(self):
        name = self.unique("check")
        self.assert_done(self.agent.put("/v1/agent/check/register", {"Name": name, "TTL": "60s", "Status": "passing", "Notes": "of the node"}))

        def found():
            return [c for c in self.agent.get(f"/v1/health/node/{NODE}").json if c["CheckID"] == name]

        [check] = until(found, "it is in the catalog")
        self.assertEqual((check["Notes"], check["ServiceID"], check["Status"]), ("of the node", "", "passing"))
        self.assert_done(self.agent.put(f"/v1/agent/check/deregister/{name}"))
        until(lambda: not found(), "it is gone")

    def test_maintenance(self):
        name = self.unique("web")
        self.register(Name=name)
        self.assertEqual(self.consul("maint", "-enable", f"-service={name}", "-reason=why"), "Service maintenance is now enabled for " + f'"{name}"\n')
        self.assertEqual(self.becomes(name, "critical", f"_service_maintenance:{name}")["Notes"], "why")
        self.consul("maint", "-disable", f"-service={name}")
        until(lambda: not self.checks(name), "it is gone")
        self.assertEqual(self.consul("maint", "-enable", "-reason=node"), "Node maintenance is now enabled\n")
        until(lambda: [c for c in self.agent.get(f"/v1/health/node/{NODE}").json if c["CheckID"] == "_node_maintenance"], "it is in the catalog")
        self.assertEqual(self.consul("maint", "-disable"), "Node maintenance is now disabled\n")
        until(lambda: "_node_maintenance" not in [c["CheckID"] for c in self.agent.get(f"/v1/health/node/{NODE}").json], "it is gone")
