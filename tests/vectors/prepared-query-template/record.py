#!/usr/bin/env python3
"""record.py CONSUL: asks a real Consul what it makes of templates of prepared queries; prints one JSON object a line."""

import http.client
import json
import pathlib
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "system"))

import consul

FORMATS = r"""
plain
${name.full}
${name.prefix}
${name.suffix}
${agent.segment}
a${name.full}b${name.suffix}c
${match(0)}
${match(1)}-${match(2)}
${match(9)}
${match(-1)}
${match(1+1)}
${ match( 1 ) }
${	name.full	}
$${name.full}
$$${name.full}
$$$${name.full}
$$name
$
$a
$$
a$
a$$
a$b$$c
{}
}
a}b
\n
\${name.full}
"quoted"
${"quoted"}
${"in ${name.full} it"}
${"a \"quote\""}
${"a \\ back"}
${"a \n line"}
${"a \t tab"}
${"$${x}"}
${"a $ b"}
${7}
${-7}
${007}
${1.5}
${1 + 2}
${1 + 2 * 3}
${(1 + 2) * 3}
${7 / 2}
${7 % 4}
${7 - 9}
${1.5 + 1}
${1/0}
${1%0}
${true}
${false}
${name.full}${name.full}
${name}
${name.other}
${name.full
${
${}
${ }
${name.full}}
${name.full name.prefix}
${match}
${match()}
${match(1, 2)}
${match("1")}
${match("x")}
${match(name.full)}
${match(1.5)}
${match(true)}
${match(1}
${match 1)}
${other(1)}
${match(match(1))}
${"unterminated}
${"${"nested"}"}
${"${"${name.full}"}"}
${name.full + 1}
${"a" + "b"}
${"1" + 2}
${"a
b"}
${é}
é${name.full}
${name.*.x}
${a-b}
${a_b}
${!true}
${1 == 1}
${true ? 1 : 2}
${name[0]}
${"x"}y${"z"}
${,}
${;}
${@}
${'x'}
${0x10}
${1e3}
${99999999999999999999}
${--1}
${-name.full}
${+1}
${1 + 1.5}
${1 + 1 + 1.5}
${name.full}$
$$$
${"$"}
${"a$"}
${""}
${1 + -2}
${-1 + 2}
${2*-3}
${7/-2}
${-7%4}
${0.1+0.2}
${1.0}
${-1.5}
${100000000000000000000000.5}
${999999.0}
${1000000.0}
${0.00000001}
${match(2.9)}
${1.5/0}
${5.5%3}
${1.2.3}
${1.}
${.x}
${_x}
${7-9}
${7 -9}
${9223372036854775807 + 1}
${9223372036854775807}
${9223372036854775808}
é${é}${x}
${match(x)}
${other(x)}
${"${x}"}
${x + y}
${"a}b"}
${name.full}${
${name.full,}
${(name.full)}
${(1}
${match(1),2}
${match (1)}
${name.full LF }
a LF b LF  ${x}
""".strip("\n").replace('${"a\nb"}', '${"a LF b"}').split("\n")


class Asked:
    def __init__(self, binary):
        self.binary = binary
        self.start()

    def start(self):
        binary = self.binary
        self.server = consul.Consul(binary=binary)
        settings = json.loads((pathlib.Path(self.server.scratch.name) / "consul.json").read_text())
        self.address = f"http://{settings['client_addr']}:{settings['ports']['http']}"
        limit = time.monotonic() + 60
        while self.call("PUT", "/v1/kv/x", b"")[0] != 200:
            if time.monotonic() > limit:
                raise SystemExit("no leader")
            time.sleep(0.1)

    def call(self, method, path, body=None):
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        try:
            with urllib.request.urlopen(urllib.request.Request(self.address + path, body, method=method), timeout=60) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()


def say(asked, query, names):
    try:
        ask(asked, query, names)
    except (OSError, http.client.HTTPException):  # it panicked
        print(json.dumps({"query": query, "crash": True}))
        asked.server.kill()
        asked.server.scratch.cleanup()
        asked.start()


def ask(asked, query, names):
    status, text = asked.call("POST", "/v1/query", query)
    if status != 200:
        print(json.dumps({"query": query, "error": text}))
        return
    made = json.loads(text)["ID"]
    explained = []
    for name in names:
        status, text = asked.call("GET", f"/v1/query/{urllib.parse.quote(name)}/explain")
        if status == 200:
            text = json.loads(text)["Query"]
            explained.append({"name": name, "service": text["Service"], "id": text["ID"] == made, "as": text["Name"]})
        else:
            explained.append({"name": name, "error": text})
    print(json.dumps({"query": query, "explained": explained}))
    asked.call("DELETE", f"/v1/query/{made}")


def main():
    asked = Asked(sys.argv[1])
    try:
        template = {"Type": "name_prefix_match", "Regexp": "^pre-([a-z]+)-([a-z]*)"}
        for text in FORMATS:
            text = text.replace(" LF ", "\n")
            say(asked, {"Name": "pre-", "Template": template, "Service": {"Service": text or "x"}}, ["pre-ab-cd"])
        everywhere = "<${name.suffix}>"
        say(asked, {"Name": "", "Template": {"Type": "name_prefix_match"}, "Service": {
            "Service": everywhere, "Failover": {"Datacenters": [everywhere, "dc2"], "NearestN": 3},
            "IgnoreCheckIDs": [everywhere], "Near": everywhere, "Tags": [everywhere, "!x"],
            "NodeMeta": {"k": everywhere}, "ServiceMeta": {"k": everywhere, "${name.full}": "v"}}}, ["any", "pre-x"])  # fmt: skip
        for empty in (False, True):
            for tags in (["${match(1)}", "", "x", "${match(2)}"], ["${match(1)}"], [], None):
                say(asked, {"Name": "pre-", "Template": template | {"RemoveEmptyTags": empty},
                            "Service": {"Service": "s", "Tags": tags}}, ["pre-a-b", "pre-", "pre-A"])
        for regexp in ("(", "[", "a**", "(?P<n>x)", "(?=x)", "x{1001}", "\\", "(?i)PRE-(.)", "^pre-(a|b)+$", "pre-(x)?(y)?", "(?:a", "*", "a)", "[z-a]", "\\8", "(?P<n", "x{2,1}", "\\pX"):
            say(asked, {"Name": "pre-", "Template": {"Type": "name_prefix_match", "Regexp": regexp},
                        "Service": {"Service": "<${match(0)}|${match(1)}|${match(2)}>"}}, ["pre-", "pre-a", "pre-xy", "pre-y"])
        for kind in ("other", "name_prefix_match ", "NAME_PREFIX_MATCH"):
            say(asked, {"Name": "pre-", "Template": {"Type": kind}, "Service": {"Service": "s"}}, [])
        say(asked, {"Name": "pre-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${x}", "Tags": ["${y}"]}}, [])
        say(asked, {"Name": "pre-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "s", "Tags": ["a", "${y}"]}}, [])
        say(asked, {"Name": "pre-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "s", "NodeMeta": {"k": "${y}"}}}, [])
        say(asked, {"Name": "pre-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "s", "Failover": {"Datacenters": ["${"]}}}, [])
    finally:
        asked.server.kill()
        asked.server.scratch.cleanup()


if __name__ == "__main__":
    main()
