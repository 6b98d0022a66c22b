"""Clients of an agent that write down what they see of keys, for as long as servers fail."""

import base64
import http.client
import math
import random
import sys
import threading
import time

from stage import ROOT, Answer, Waiting, until

sys.path.insert(0, str(ROOT / "tests/interop"))

from linearizability import Operation, linearizable

CLIENTS = 6
REGISTERS = 20  # at once
PATIENCE = 0.5  # seconds that a client waits for an answer
NOT_DONE = ("No cluster leader", "No known Consul servers", "connection refused")
ONCE = "once/"  # what keys begin with that are written once


class Client:
    """Does one thing after the other, and writes down what it saw."""

    def __init__(self, load, seed):
        self.load, self.name, self.chance = load, f"client{seed}", random.Random(seed)
        self.seen = {}  # key: the value that it had, and its index
        self.history = []  # (key, Operation)
        self.wrote = 0.0  # when the last write was begun that is acknowledged

    def run(self):
        number = 0
        while not self.load.over.wait(0.01):
            number += 1
            new = f"{self.name}-{number}"
            key = f"{self.load.era}-{self.chance.randrange(REGISTERS)}"
            old, index = self.seen.get(key, ("", 0))
            kind = self.chance.choice(["once", "set", "get", "cas"])
            begun = time.monotonic()
            if kind == "once":
                key, kind = ONCE + new, "set"
            if kind == "get":
                result = self.get(key)
            else:
                result = self.put(key, new, **({"cas": index} if kind == "cas" else {}))
            returned = time.monotonic()
            if result == "refused" or (kind, result) == ("get", None):
                continue
            if kind != "get" and result:
                self.wrote = begun
            arguments = {"set": (new,), "get": (), "cas": (old, new)}[kind]
            self.history.append((key, Operation(begun, math.inf if result is None else returned, kind, arguments, result)))

    def get(self, key):
        answer = self.ask("GET", key, consistent=True)
        if not isinstance(answer, Answer):
            return answer
        [entry] = answer.json if answer.status == 200 else [{"Value": "", "ModifyIndex": 0}]
        value = base64.b64decode(entry["Value"]).decode()
        self.seen[key] = value, entry["ModifyIndex"]
        return value

    def put(self, key, value, **query):
        answer = self.ask("PUT", key, value, **query)
        return ("ok" if answer.json else "fail") if isinstance(answer, Answer) else answer

    def ask(self, method, key, body=None, **query):
        """The answer, "refused" when it has certainly not happened, None when nobody knows."""
        try:
            answer = self.load.agent.call(method, f"/v1/kv/{self.load.root}/{key}", body, limit=PATIENCE, **query)
        except (OSError, http.client.HTTPException):
            return None
        if answer.status != 500:
            return answer
        self.load.over.wait(0.05)
        return "refused" if any(text in answer.text for text in NOT_DONE) else None


class Load:
    """Clients of one agent, while the block runs."""

    def __init__(self, agent, root):
        self.agent, self.root, self.era = agent, root, 0
        self.over = threading.Event()
        self.clients = [Client(self, number) for number in range(CLIENTS)]

    def __enter__(self):
        self.running = [Waiting(client.run) for client in self.clients]
        return self

    def __exit__(self, kind, error, trace):
        self.over.set()
        for client in self.running:
            client.answer()  # or what it has died of

    def goes_on(self, seconds=0.0):
        """Waits until a write is acknowledged that was begun so many seconds from now."""
        since = time.monotonic() + seconds
        until(lambda: any(client.wrote > since for client in self.clients), "writes go on")

    def history(self):
        return [seen for client in self.clients for seen in list(client.history)]

    def silence(self, begin, end):
        """The longest time between in which no write was acknowledged."""
        writes = (operation for _, operation in self.history() if operation.kind != "get")
        returned = sorted(write.returned for write in writes if begin < write.returned < end)
        return max(after - before for before, after in zip([begin, *returned], [*returned, end]))

    def kept(self):
        """{key: value} of what was written once and acknowledged."""
        return {key: operation.arguments[0] for key, operation in self.history() if key.startswith(ONCE) and operation.result}

    def wrong(self):
        """Histories of keys that cannot have happened."""
        histories = {}
        for key, operation in self.history():
            histories.setdefault(key, []).append(operation)
        return {key: history for key, history in histories.items() if not linearizable(history)}
