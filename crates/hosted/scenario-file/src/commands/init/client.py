"""A client for one register. Fill in the methods of `Connection`.

The client reads an operation a line from stdin, and prints one response for each:

- `ok`: the operation took effect.
- `rejected`: it had no effect, and never will.
- `unknown`: it may take effect at any later time, or never.
"""

from __future__ import annotations

import itertools
import json
import random
import socket
import sys
from collections.abc import Iterator

# The harness waits 5 s for a response.
TIMEOUT_S = 2


class Rejected(Exception):
    """Raise it only if the server promises that its error leaves no effect."""


class Connection:
    """A library must not repeat a write, so turn its retries off."""

    def __init__(self, host: str, port: int) -> None:
        """Connects, and logs in."""
        self.socket = socket.create_connection((host, port), TIMEOUT_S)

    def put(self, value: int) -> None:
        """Stores the number. Returns only if the server has acknowledged it."""
        sys.exit(f"{sys.argv[0]}: fill in put() and get()")

    def get(self) -> int | None:
        """Returns the stored number, or None if there is none."""
        sys.exit(f"{sys.argv[0]}: fill in put() and get()")

    def close(self) -> None:
        self.socket.close()


def serve(hosts: Iterator[str], port: int) -> None:
    connection = None
    for line in sys.stdin:
        operation, *values = line.split()
        is_write_sent = False
        try:
            if connection is None:
                connection = Connection(next(hosts), port)
            if operation == "write":
                is_write_sent = True
                connection.put(int(values[0]))
                answer = "ok"
            else:
                answer = f"ok {json.dumps(connection.get())}"
        except Exception as error:  # noqa: BLE001 (each library has its own errors)
            is_open = is_write_sent and not isinstance(error, Rejected)
            reason = " ".join(repr(error).split())
            answer = f"{'unknown' if is_open else 'rejected'} {reason}"
            # A late reply must not count for the next operation.
            if connection is not None:
                connection.close()
            connection = None
        print(answer, flush=True)


if __name__ == "__main__":
    # Each client has its own order, so some are on each side of a partition.
    names = sys.argv[1].split(",")
    random.shuffle(names)
    serve(itertools.cycle(names), int(sys.argv[2]))
