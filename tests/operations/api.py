"""An API with six mistakes in its handling of errors, or with their correct twins.

`api.py STORE careless` and `api.py STORE careful` keep their data in one of `STORES`.
`api.py ledger` is the service behind `http`.
"""

import contextlib
import importlib
import socket
import sys
import threading
import time
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

PASSWORD = "Tr0ub4dor"
TABLES = ["orders", "items", "members", "debits", "credits", "notes", "likes", "audit"]


class Store:
    """One connection. Each method raises `OSError` unless its write is acknowledged."""

    def close(self) -> None:
        raise NotImplementedError

    def add(self, name: str) -> None:
        raise NotImplementedError

    def add_once(self, name: str, key: str) -> None:
        raise NotImplementedError

    def add_both(self, first: str, second: str) -> None:
        raise NotImplementedError

    def deposit(self) -> None:
        raise NotImplementedError


class Server(Store):
    address = ("", 0)

    def __init__(self) -> None:
        self.peer = socket.create_connection(self.address, 2)
        self.replies = self.peer.makefile("rb")

    def close(self) -> None:
        self.replies.close()
        self.peer.close()


class Redis(Server):
    address = ("db1", 6379)

    def ask(self, *commands: str) -> None:
        for words in map(str.split, [f"AUTH {PASSWORD}", *commands]):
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

    def deposit(self) -> None:
        self.ask("EVAL redis.call('incrby','wallet',5)return(1) 0")


class Sql(Store):
    driver_name = ""
    insert_once = "INSERT INTO {} VALUES ('{}') ON CONFLICT DO NOTHING"

    def __init__(self) -> None:
        self.driver = importlib.import_module(self.driver_name)
        try:
            self.connection = self.connect()
        except self.driver.Error as error:
            raise OSError from error

    def connect(self) -> Any:
        raise NotImplementedError

    def close(self) -> None:
        self.connection.close()

    def commit(self, *statements: str) -> None:
        try:
            for sql in statements:
                self.connection.cursor().execute(sql)
            self.connection.commit()
        except self.driver.Error as error:
            # After a cancelled statement, the connection and its transaction are open.
            with contextlib.suppress(self.driver.Error):
                self.connection.rollback()
            raise OSError from error

    def add(self, name: str) -> None:
        self.commit(f"INSERT INTO {name} VALUES (NULL)")

    def add_once(self, name: str, key: str) -> None:
        self.commit(self.insert_once.format(name, key))

    def add_both(self, first: str, second: str) -> None:
        self.commit(*(f"INSERT INTO {it} VALUES (NULL)" for it in (first, second)))

    def deposit(self) -> None:
        self.commit("UPDATE wallets SET cents = COALESCE(cents, 0) + 5")

    def create(self) -> None:
        self.commit(
            *(f"CREATE TABLE IF NOT EXISTS {it} (name TEXT UNIQUE)" for it in TABLES),
            "CREATE TABLE IF NOT EXISTS wallets AS SELECT 1 AS id, 100 AS cents",
        )
        self.close()


class Postgres(Sql):
    driver_name = "psycopg2"

    def connect(self) -> Any:
        options = {"keepalives_idle": 1, "keepalives_interval": 1, "connect_timeout": 2}
        url = f"postgres://postgres:{PASSWORD}@db1?sslmode=disable&gssencmode=disable"
        return self.driver.connect(url, **options)


class Mariadb(Sql):
    driver_name = "pymysql"
    insert_once = "INSERT IGNORE INTO {} VALUES ('{}')"

    def connect(self) -> Any:
        return self.driver.connect(
            host="db1", user="app", password=PASSWORD, database="app", read_timeout=2
        )


class Sqlite(Sql):
    driver_name = "sqlite3"

    def connect(self) -> Any:
        return self.driver.connect("/data/app.db", timeout=1, check_same_thread=False)


class Http(Server):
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

    def deposit(self) -> None:
        self.ask("deposits")


STORES: dict[str, type[Store]] = {
    it.__name__.lower(): it for it in (Redis, Postgres, Mariadb, Sqlite, Http)
}
kept: list[Store] = []
pool = threading.Semaphore(8)


def succeeds(write: Callable[[Store], None], keeps: int = 0) -> bool:
    """Makes a write on a new connection. After an error, at most `keeps` connections stay open."""
    try:
        store = STORES[sys.argv[1]]()
    except OSError:
        return False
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
            return any(
                succeeds(lambda it: it.add("orders"))
                and succeeds(lambda it: it.add_once("items", "book"))
                for _ in range(2)
            )
        case "deposits":
            return any(succeeds(lambda it: it.deposit()) for _ in range(2))
        case "members":
            return succeeds(lambda it: it.add("members")) or True
        case "transfers":
            return succeeds(lambda it: it.add("debits")) and succeeds(
                lambda it: it.add("credits")
            )
        case "notes":
            return succeeds(lambda it: it.add("notes")) or threading.Event().wait()
        case _:
            # A driver of SQL closes a broken socket itself, so only its place in the pool is lost.
            if pool.acquire(timeout=1) and succeeds(lambda it: it.add("likes")):
                pool.release()
                return True
            return False


def careful(route: str) -> bool:
    key = uuid.uuid4().hex

    def later() -> None:
        while not succeeds(lambda it: it.add_once("members", key)):
            time.sleep(20)

    match route:
        case "orders":
            succeeds(lambda it: it.add("audit"))
            return any(
                succeeds(lambda it: it.add_once("orders", key)) for _ in range(2)
            )
        case "deposits":
            return succeeds(lambda it: it.deposit())
        case "members":
            if not succeeds(lambda it: it.add_once("members", key)):
                threading.Timer(20, later).start()
            return True
        case "transfers":
            return succeeds(lambda it: it.add_both("debits", "credits"))
        case "notes":
            return succeeds(lambda it: it.add("notes")) or threading.Event().wait(120)
        case _:
            with pool:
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


if issubclass(kind := STORES.get(sys.argv[1], Store), Sql):
    kind().create()
ThreadingHTTPServer(("", 80), Handler).serve_forever(poll_interval=60)
