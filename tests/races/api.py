"""An API with races, or with their correct twins: `api.py STORE careless` and `api.py STORE careful`.

`api.py STORE worker` sends the mails that `/orders` puts into Redis.
"""

import importlib
import socket
import sys
import threading
import time
import uuid
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

STORE, ROLE = sys.argv[1:]
IS_CAREFUL = ROLE == "careful"
DRIVERS = {"postgres": "psycopg2", "mariadb": "pymysql", "sqlite": "sqlite3"}
SCHEMA = [
    "CREATE TABLE wallets (id INT PRIMARY KEY, cents INT, token TEXT)",
    "CREATE TABLE tokens (id INT PRIMARY KEY, used INT)",
    f"CREATE TABLE coupons (code VARCHAR(9) {'UNIQUE' * IS_CAREFUL})",
    "CREATE TABLE orders (name VARCHAR(32))",
    "CREATE TABLE mails (name VARCHAR(32))",
    "INSERT INTO wallets VALUES (1, 100, '')",
    "INSERT INTO tokens VALUES (1, 0)",
]
driver = importlib.import_module(DRIVERS[STORE])
process_lock = threading.Lock()


def connect() -> Any:
    if STORE == "sqlite":
        return driver.connect("/data/app.db")
    if STORE == "mariadb":
        return driver.connect(host="db1", user="app", database="app")
    return driver.connect("host=db1 user=postgres sslmode=disable gssencmode=disable")


def queue() -> Any:
    return importlib.import_module("redis").Redis("queue1")


def value(db: Any, sql: str) -> Any:
    """Returns the first value of a query, or the number of rows that a write has changed."""
    cursor = db.cursor()
    cursor.execute(sql)
    return (
        (cursor.fetchall() or [[None]])[0][0] if cursor.description else cursor.rowcount
    )


def deposits(db: Any) -> int:
    cents = value(db, "SELECT cents FROM wallets")
    new = "cents + 5" if IS_CAREFUL else cents + 5
    value(db, f"UPDATE wallets SET cents = {new}, token = '{uuid.uuid4()}'")
    return 200


def coupons(db: Any) -> int:
    if value(db, "SELECT code FROM coupons"):
        return 409
    try:
        value(db, "INSERT INTO coupons VALUES ('spring')")
    except driver.IntegrityError:
        return 409
    return 201


def tokens(db: Any) -> int:
    """Its data are serial even if the token works twice."""
    if value(db, "SELECT used FROM tokens"):
        return 401
    guard = "WHERE used = 0" if IS_CAREFUL else ""
    return (
        200
        if value(db, f"UPDATE tokens SET used = {time.time_ns() % 9973 + 1} {guard}")
        else 401
    )


def locked(db: Any) -> int:
    """It is correct on one node."""
    with process_lock:
        status = deposits(db)
        db.commit()
        return status


def orders(db: Any) -> int:
    name = uuid.uuid4().hex
    value(db, f"INSERT INTO orders VALUES ('{name}')")
    if IS_CAREFUL:
        db.commit()
    queue().rpush("jobs", name)
    db.commit()
    return 201


def work() -> None:
    jobs = queue()
    while True:
        name = jobs.blpop("jobs")[1].decode()
        time.sleep(0.05)
        with closing(connect()) as db:
            if value(db, f"SELECT name FROM orders WHERE name = '{name}'"):
                value(db, f"INSERT INTO mails VALUES ('{name}')")
            db.commit()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with closing(connect()) as db:
            status = globals()[self.path[1:]](db)
            db.commit()
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


if ROLE == "worker":
    work()
if socket.gethostname() == "api1":
    with closing(connect()) as first:
        for statement in SCHEMA:
            value(first, statement)
        first.commit()
ThreadingHTTPServer(("", 80), Handler).serve_forever(poll_interval=60)
