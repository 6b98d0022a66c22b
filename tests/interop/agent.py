#!/usr/bin/env python3
"""An unmodified Consul 1.8.7 client agent, its command line and HTTP API, with nothing but our servers behind it.

    agent.py [--reference] [--servers 3] [--only GROUP[:PART],…] [-v]

With --reference the servers are real Consul ones: every case must hold there first. INTEROP_SERFAD is `agent/serfad`
built, CONSUL_BINARY the Consul; without it Debian's package is unpacked by packaging/consul/install.
"""

import argparse
import importlib
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "agent"))

import cases
from stage import Stage

GROUPS = """
members kv txn blocking sessions lock watch services anti_entropy catalog health prepared_queries config_entries
intentions events coordinates dns operators snapshot swaps
""".split()
OF_THREE = ["faults"]  # by name only, and with --servers 3


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--reference", action="store_true", help="real Consul servers")
    parser.add_argument("--servers", type=int, default=1, choices=(1, 3))
    parser.add_argument("--only", default=",".join(GROUPS), help=f"of {' '.join(GROUPS + OF_THREE)}; one case is GROUP:PART-OF-ITS-NAME")
    parser.add_argument("--verbose", "-v", action="store_true")
    arguments = parser.parse_args()
    suite = unittest.TestSuite()
    for word in arguments.only.split(","):
        group, _, part = word.partition(":")
        if group not in (GROUPS + OF_THREE if arguments.servers == 3 else GROUPS):
            parser.error(f"no group {group}, or not with {arguments.servers}: {' '.join(GROUPS + OF_THREE)}")
        loader = unittest.TestLoader()
        loader.testNamePatterns = [f"*{part}*"] if part else None
        suite.addTest(loader.loadTestsFromModule(importlib.import_module(group)))
    if suite.countTestCases() == 0:
        parser.error("no such case")
    cases.stage = Stage(arguments.reference, arguments.servers)
    try:
        result = unittest.TextTestRunner(verbosity=2 if arguments.verbose else 1).run(suite)
        if not result.wasSuccessful():
            print(f"--- log of the agent, its end\n{cases.stage.agent.process.log[-4000:]}")
    finally:
        cases.stage.end()
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
