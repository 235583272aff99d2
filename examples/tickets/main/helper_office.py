"""The client of the ticket office."""

import json
import socket
import time
from pathlib import Path

from antithesis.assertions import always  # type: ignore[import-not-found]

# It has a file for each ticket that a customer has kept.
KEPT = Path("/tmp/kept")


def ask(request: str) -> list[int]:
    """Repeats a request until it has an answer."""
    while True:
        try:
            with socket.create_connection(("office", 8000), timeout=3) as connection:
                connection.sendall(f"{request}\n".encode())
                return list(json.loads(connection.makefile().readline()))
        except (OSError, ValueError):
            time.sleep(1)


def buy() -> int:
    (number,) = ask("buy")
    always(number not in kept(), "no ticket is sold twice", {"number": number})
    return number


def exchange() -> None:
    old, new = buy(), buy()
    (KEPT / str(new)).touch()
    ask(f"refund {old}")


def kept() -> set[int]:
    return {int(path.name) for path in KEPT.iterdir()}


def lost() -> list[int]:
    return sorted(kept() - set(ask("list")))
