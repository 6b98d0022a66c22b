"""Intention: which service may connect to which. A Consul without Connect keeps and evaluates them all the same."""

from speaker import OPTIONS

READ = OPTIONS | {"Datacenter": "dc1"}
ABSENT = "99999999-9999-4999-8999-999999999999"


def play(call):
    def apply(op, source="web", destination="db", **more):
        intention = {"SourceName": source, "DestinationName": destination, "Action": "allow"} | more
        return call("Intention.Apply", {"Datacenter": "dc1", "Op": op, "Intention": intention})

    def check(source, destination, **more):
        asked = {"SourceNS": "default", "SourceName": source, "DestinationNS": "default", "DestinationName": destination, "SourceType": "consul"}
        call("Intention.Check", READ | {"Check": asked | more})

    def match(kind, *names, namespace="default"):
        call("Intention.Match", READ | {"Match": {"Type": kind, "Entries": [{"Namespace": namespace, "Name": name} for name in names]}})

    call("Intention.List", READ)
    match("destination", "db")
    check("web", "db")

    first = apply("create", Description="first", Meta={"k": "v"}, Precedence=1)
    call("Intention.Get", READ | {"IntentionID": first})
    apply("create", "WEB")
    apply("create", "*", Action="deny")
    apply("create", "api", "*")
    apply("create", "Admin", "DB")
    apply("create", "*", "cache", SourceNS="*", Action="deny")
    apply("create", "cron", "*", DestinationNS="*", Action="deny")
    apply("create", "web", "db", SourceNS="other", Action="deny")
    call("Intention.List", READ)
    call("Intention.List", READ | {"Filter": "Action == deny"})
    call("Intention.List", READ | {"Filter": "Meta.k == none"})
    call("Intention.List", READ | {"Filter": "Nothing == 1"})
    match("destination", "db", "DB", "cache", "*", "none")
    match("source", "web", "api", "cron")
    match("source", "web", "*", namespace="*")
    match("source", "web", namespace="")
    match("source")
    match("sideways", "web")
    for source in "web", "WEB", "api", "admin", "cron", "stranger":
        for destination in "db", "DB", "cache", "mail":
            check(source, destination)
    check("web", "db", SourceNS="other")
    check("stranger", "db", SourceNS="", DestinationNS="")
    check("web", "db", SourceType="")
    call("Intention.Check", READ)

    apply("create", ID=ABSENT)
    apply("create", "", "", Action="", SourceType="x")
    apply("create", "a*", "*b", SourceNS="c*", DestinationNS="*d")
    apply("create", SourceNS="*", DestinationNS="*")
    apply("create", Description="d" * 513, Meta={"k" * 129: "v" * 513})
    apply("create", Meta={str(number): "" for number in range(65)})
    call("Intention.Apply", {"Datacenter": "dc1", "Op": "create", "Intention": None})
    apply("upsert")
    for id_ in ABSENT, "", "short":
        apply("update", ID=id_)
        apply("delete", ID=id_)
        call("Intention.Get", READ | {"IntentionID": id_})

    apply("update", ID=first, Action="maybe")
    apply("update", "*", ID=first)
    apply("update", "*", "*", ID=first, Action="deny")
    call("Intention.Get", READ | {"IntentionID": first})
    check("stranger", "mail")
    apply("delete", "", "", ID=first)
    call("Intention.List", READ)
    call("Intention.List", READ | {"Datacenter": "dc9"})
