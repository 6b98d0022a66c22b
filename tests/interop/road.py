"""A way to a server that can be watched, slow, and shut."""

import contextlib
import math
import re
import socket
import threading

ADDRESS = re.compile(rb"127(?:\.\d+){3}:\d+")


class Road:
    """Leads from `address` to `target`, both "ip:port". Where it is shut nothing arrives, and nobody is told.
    `words`: one that each request to the target has once, and one that each answer has."""

    def __init__(self, test, target, words=(None, None)):
        ip, _, port = target.rpartition(":")
        self.target = ip, int(port)
        self.pace = math.inf  # bytes a second that a connection carries at most
        self.words = words
        self.connections, self.stopped, self.news = [], set(), threading.Condition()
        self.listener = test.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.address = "{}:{}".format(*self.listener.getsockname())
        threading.Thread(target=self.accept, daemon=True).start()

    @property
    def bytes(self):
        return sum(connection.passed for connection in self.connections)

    @property
    def unanswered(self):
        """Requests, of the open connection that has most of them."""
        return max((each.requests.count - each.answers.count for each in self.connections if each.open), default=0)

    def shut(self, sender=None):
        """To the server that names this address before any other, or to all."""
        with self.news:
            self.stopped.add(sender)

    def open(self):
        with self.news:
            self.stopped.clear()
            self.news.notify_all()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                self.connections.append(Connection(self, near))


class Occurrences:
    """Of a word in a stream of bytes, however that is cut."""

    def __init__(self, word):
        self.word, self.count, self.end = word, 0, b""

    def hear(self, said):
        if self.word:
            text = self.end + said
            self.count += text.count(self.word)
            self.end = text[1 - len(self.word) :]


class Connection:
    """One that has come along a road; `passed` is bytes, both ways."""

    def __init__(self, road, near):
        self.road, self.near, self.sender, self.passed, self.open = road, near, None, 0, True
        self.requests, self.answers = map(Occurrences, road.words)
        threading.Thread(target=self.join, daemon=True).start()

    def join(self):
        with self.near, contextlib.suppress(OSError), socket.create_connection(self.road.target) as far:
            back = threading.Thread(target=self.carry, args=(far, self.near, self.answers.hear), daemon=True)
            back.start()
            self.carry(self.near, far, self.hear)
            back.join()
        self.open = False

    def hear(self, said):
        if self.sender is None and (found := ADDRESS.search(said)):
            self.sender = found[0].decode()
        self.requests.hear(said)

    def carry(self, one, other, hear):
        road = self.road
        with contextlib.suppress(OSError):
            while said := one.recv(1 << 16):
                hear(said)
                with road.news:
                    road.news.wait_for(lambda: road.stopped.isdisjoint({None, self.sender}))
                    self.passed += len(said)
                threading.Event().wait(len(said) / road.pace)
                other.sendall(said)
        for end in one, other:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
