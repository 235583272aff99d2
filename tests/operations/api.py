"""An API with five mistakes in its handling of errors, or with their correct twins.

`api.py STORE careless` and `api.py STORE careful` keep their data in `redis`, `postgres` or `http`.
`api.py ledger` is the service behind `http`.
"""

import contextlib
import socket
import struct
import sys
import threading
import time
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Store:
    """One connection. Each method raises `OSError` unless its write is acknowledged."""

    address = ("", 0)

    def __init__(self) -> None:
        self.peer = socket.create_connection(self.address, 2)
        self.replies = self.peer.makefile("rb")

    def close(self) -> None:
        self.replies.close()
        self.peer.close()

    def add(self, name: str) -> None:
        raise NotImplementedError

    def add_once(self, name: str, key: str) -> None:
        raise NotImplementedError

    def add_both(self, first: str, second: str) -> None:
        raise NotImplementedError


class Redis(Store):
    address = ("db1", 6379)

    def ask(self, *commands: str) -> None:
        for words in map(str.split, commands):
            strings = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            self.peer.sendall(f"*{len(words)}\r\n{strings}".encode())
            if self.replies.readline()[:1] not in (b":", b"+", b"*"):
                raise OSError

    def add(self, name: str) -> None:
        self.ask(f"RPUSH {name} a")

    def add_once(self, name: str, key: str) -> None:
        self.ask(f"SADD {name} {key}")

    def add_both(self, first: str, second: str) -> None:
        self.ask("MULTI", f"RPUSH {first} a", f"RPUSH {second} a", "EXEC")


class Postgres(Store):
    address = ("db1", 5432)
    is_logged_in = False

    def send(self, kind: bytes, body: bytes) -> None:
        self.peer.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        kinds = []
        while b"Z" not in kinds and len(head := self.replies.read(5)) == 5:
            self.replies.read(struct.unpack("!I", head[1:])[0] - 4)
            kinds.append(head[:1])
        if b"E" in kinds or b"Z" not in kinds:
            raise OSError

    def ask(self, *queries: str) -> None:
        if not self.is_logged_in:
            self.send(b"", b"\0\3\0\0user\0postgres\0\0")
            self.is_logged_in = True
        for sql in queries:
            self.send(b"Q", f"{sql}\0".encode())

    def add(self, name: str) -> None:
        self.ask(f"INSERT INTO {name} VALUES (NULL)")

    def add_once(self, name: str, key: str) -> None:
        self.ask(f"INSERT INTO {name} VALUES ('{key}') ON CONFLICT DO NOTHING")

    def add_both(self, first: str, second: str) -> None:
        self.ask("BEGIN")
        self.add(first)
        self.add(second)
        self.ask("COMMIT")


class Http(Store):
    address = ("db1", 80)

    def ask(self, path: str, header: str = "") -> None:
        self.peer.sendall(f"POST /{path} HTTP/1.1\r\n{header}\r\n".encode())
        if not self.replies.readline().startswith(b"HTTP/1.1 2"):
            raise OSError
        while self.replies.readline().strip():
            pass
        self.replies.readline()

    def add(self, name: str) -> None:
        self.ask(name)

    def add_once(self, name: str, key: str) -> None:
        self.ask(name, f"Idempotency-Key: {key}\r\n")

    def add_both(self, first: str, second: str) -> None:
        self.ask(f"{first}/{second}")


STORES: dict[str, type[Store]] = {"redis": Redis, "postgres": Postgres, "http": Http}
kept: list[Store] = []


def succeeds(write: Callable[[Store], None], keeps: int = 0) -> bool:
    """Makes a write on a new connection. After an error, at most `keeps` connections stay open."""
    store = STORES[sys.argv[1]]()
    try:
        write(store)
    except OSError:
        if len(kept) < keeps:
            kept.append(store)
        else:
            store.close()
        return False
    store.close()
    return True


def careless(route: str) -> bool:
    match route:
        case "orders":
            return any(succeeds(lambda it: it.add("orders")) for _ in range(2))
        case "members":
            return succeeds(lambda it: it.add("members")) or True
        case "transfers":
            return succeeds(lambda it: it.add("debits")) and succeeds(
                lambda it: it.add("credits")
            )
        case "notes":
            return succeeds(lambda it: it.add("notes")) or threading.Event().wait()
        case _:
            return succeeds(lambda it: it.add("likes"), keeps=sys.maxsize)


def careful(route: str) -> bool:
    key = uuid.uuid4().hex

    def later() -> None:
        while not succeeds(lambda it: it.add_once("members", key)):
            time.sleep(20)

    match route:
        case "orders":
            succeeds(lambda it: it.add("cache"))
            return any(
                succeeds(lambda it: it.add_once("orders", key)) for _ in range(2)
            )
        case "members":
            if not succeeds(lambda it: it.add_once("members", key)):
                threading.Timer(20, later).start()
            return True
        case "transfers":
            return succeeds(lambda it: it.add_both("debits", "credits"))
        case "notes":
            return succeeds(lambda it: it.add("notes")) or threading.Event().wait(120)
        case _:
            return succeeds(lambda it: it.add("likes"), keeps=30)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        if sys.argv[1] == "ledger":
            status, body = 201, self.headers.get("Idempotency-Key", uuid.uuid4().hex)
        else:
            handle = careful if sys.argv[2] == "careful" else careless
            status, body = 503, ""
            with contextlib.suppress(OSError):
                status = 200 if handle(self.path[1:]) else 503
        head = f"HTTP/1.1 {status} Done\r\nContent-Length: {len(body) + 1}"
        self.wfile.write(f"{head}\r\n\r\n{body}\n".encode())

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()


if sys.argv[1] == "postgres":
    names = ["orders", "members", "debits", "credits", "notes", "likes", "cache"]
    Postgres().ask(
        *(f"CREATE TABLE IF NOT EXISTS {it} (key text UNIQUE)" for it in names)
    )
ThreadingHTTPServer(("", 80), Handler).serve_forever(poll_interval=60)
