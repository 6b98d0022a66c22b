"""Clients beside a test: each call on a connection of its own, again and again, and no failure lost with its thread."""

import threading

import wire


class Callers:
    """`threads` that `call()`, `pause` seconds apart, until `end()`."""

    def __init__(self, call, threads=4, pause=0.0):
        self.calls, self.errors, self.over = 0, [], threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(call, pause), daemon=True) for _ in range(threads)]
        for thread in self.threads:
            thread.start()

    def run(self, call, pause):
        while not self.over.wait(pause):
            try:
                call()
                self.calls += 1
            except Exception as error:  # whatever it is, it must not be
                self.errors.append(repr(error))

    def end(self):
        """What has failed."""
        self.over.set()
        for thread in self.threads:
            thread.join(3 * wire.LIMIT)  # to connect, to write and to read
            if thread.is_alive():
                self.errors.append("a call does not end")
        return self.errors


def pings(address):
    """A call of netrpc."""

    def call():
        with wire.dial(address) as connection:
            wire.ping(connection, opening=bytes([wire.RPC]))

    return call
