"""What `consul snapshot` says to a server: tag 5, a request, and a backup behind it or behind the answer."""

import socket

from speaker import decode, pack

LIMIT = 60
SAVE, RESTORE = 0, 1


def split(address):
    ip, _, port = address.rpartition(":")
    return ip, int(port)


def ask(address, body=b"", **request):
    """(the answer, what came behind it) of the server to a request, with `body` behind that."""
    request = {"AllowStale": False, "Datacenter": "dc1", "Op": SAVE, "Token": ""} | request
    with socket.create_connection(split(address), LIMIT) as connection:
        connection.sendall(b"\x05" + pack(request) + body)
        connection.shutdown(socket.SHUT_WR)
        said = b"".join(iter(lambda: connection.recv(1 << 16), b""))
    answer, end = decode(said)
    return answer, said[end:]
