"""What the dialogues are spoken with: objects of Go's dialect of msgpack, requests with every field, and who asks."""

import struct

import wire

OPTIONS = {
    "AllowStale": False, "Filter": "", "MaxAge": 0, "MaxQueryTime": 0, "MaxStaleDuration": 0, "MinQueryIndex": 0, "MustRevalidate": False,
    "RequireConsistent": False, "StaleIfError": 0, "Token": "", "UseCache": False,
}  # fmt: skip
SOURCE = {"Datacenter": "", "Segment": "", "Node": "", "Ip": ""}


def pack(value):
    """As go-msgpack 0.5.5 writes it; the keys of a map in ascending order."""
    if value is None:
        return b"\xc0"
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return wire.number(value) if value >= 0 else b"\xd3" + struct.pack(">q", value)
    if isinstance(value, float):
        return (b"\xca" + struct.pack(">f", value)) if isinstance(value, Single) else b"\xcb" + struct.pack(">d", value)
    if isinstance(value, str):
        value = value.encode()
    if isinstance(value, Inside):
        value = b"".join(map(pack, value))
    if isinstance(value, bytes):
        size = len(value)
        if size < 32:
            return bytes([0xA0 | size]) + value
        return (b"\xda" + struct.pack(">H", size) if size < 1 << 16 else b"\xdb" + struct.pack(">I", size)) + value
    size = len(value)
    if isinstance(value, list):
        long = b"\xdc" + struct.pack(">H", size) if size < 1 << 16 else b"\xdd" + struct.pack(">I", size)
        return (bytes([0x90 | size]) if size < 16 else long) + b"".join(map(pack, value))
    head = bytes([0x80 | size]) if size < 16 else b"\xde" + struct.pack(">H", size)
    return head + b"".join(pack(key) + pack(value[key]) for key in sorted(value))


class Single(float):
    """Go's float32."""


class Inside(list):
    """Objects in one raw string, as Go types with a marshaller of their own are."""


def decode(data, at=0):
    """One msgpack object of Consul's dialect as (value, where it ends); strings are bytes."""
    head = data[at]
    at += 1
    if head < 0x80:
        return head, at
    if head >= 0xE0:
        return head - 256, at
    if head in (0xC0, 0xC2, 0xC3):
        return {0xC0: None, 0xC2: False, 0xC3: True}[head], at
    for first, form in ((0xCC, ">B"), (0xCD, ">H"), (0xCE, ">I"), (0xCF, ">Q"), (0xD0, ">b"), (0xD1, ">h"), (0xD2, ">i"), (0xD3, ">q"), (0xCA, ">f"), (0xCB, ">d")):
        if head == first:
            return struct.unpack_from(form, data, at)[0], at + struct.calcsize(form)
    if head < 0x90 or head in (0xDE, 0xDF):
        kind, size = "map", head & 15
    elif head < 0xA0 or head in (0xDC, 0xDD):
        kind, size = "list", head & 15
    else:
        kind, size = "text", head & 31
    form = {0xDA: ">H", 0xDB: ">I", 0xDC: ">H", 0xDD: ">I", 0xDE: ">H", 0xDF: ">I", 0xC4: ">B", 0xC5: ">H", 0xC6: ">I", 0xD9: ">B"}.get(head)
    if form:
        size = struct.unpack_from(form, data, at)[0]
        at += struct.calcsize(form)
    if kind == "text":
        if at + size > len(data):
            raise IndexError
        return data[at : at + size], at + size
    items = []
    for _ in range(size * (2 if kind == "map" else 1)):
        item, at = decode(data, at)
        items.append(item)
    return (items if kind == "list" else {key.decode(): value for key, value in zip(items[::2], items[1::2])}), at


def objects(value):
    """The objects in a raw string, or the value if it is none."""
    if not isinstance(value, bytes):
        return value
    found, at = [], 0
    while at < len(value):
        item, at = decode(value, at)
        found.append(item)
    return found


class Connection:
    """net/rpc right behind tag 0: header and body there, header and body back."""

    def __init__(self, address):
        self.socket = wire.dial(address)
        self.buffered = b""
        wire.send(self.socket, bytes([wire.RPC]))

    def _object(self):
        while True:
            try:
                value, end = decode(self.buffered)
                self.buffered = self.buffered[end:]
                return value
            except (IndexError, struct.error):
                more = self.socket.recv(1 << 20)
                if not more:
                    raise wire.Closed(f"after {self.buffered[:200]!r}") from None
                self.buffered += more

    def send(self, request):
        wire.send(self.socket, request)

    def receive(self):
        """(error, body)"""
        return self._object()["Error"].decode(), self._object()


class Speaker:
    """Calls one server over tag 0. A call that finds the connection closed raises, unless it `resends` once; the next connects again."""

    def __init__(self, address, resends=False):
        self.address, self.resends = address, resends
        self.connection = None

    def call(self, method, body):
        """(error, the bytes of the answer)"""
        for attempt in range(2):
            try:
                if self.connection is None:
                    self.connection = Connection(self.address)
                self.connection.send(wire.request(1, method, body))
                return self.connection.receive()
            except (wire.Closed, ConnectionError):
                self.close()
                if attempt or not self.resends:
                    raise
        raise AssertionError

    def ask(self, method, request):
        """The answer to an object; an error is an AssertionError."""
        error, answer = self.call(method, pack(request))
        if error:
            raise AssertionError(f"{method} of {self.address}: {error}")
        return answer

    def is_led(self):
        """Whether a leader has begun its work."""
        return not self.call("Operator.AutopilotGetConfiguration", b"\x80")[0]

    def close(self):
        if self.connection:
            self.connection.socket.close()
            self.connection = None
