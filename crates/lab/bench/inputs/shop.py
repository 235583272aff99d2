"""An application on PostgreSQL, with a table for each line of the file `routes`.

`shop.py migrate` creates the tables. `shop.py careless` loses updates, and `shop.py careful` does not.
"""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2  # type: ignore[import-untyped]

URL = "postgres://postgres@localhost/postgres?connect_timeout=2"
idle: list[Any] = []


def sell(table: str) -> None:
    connection = idle.pop() if idle else psycopg2.connect(URL)
    with connection, connection.cursor() as db:
        db.execute(f"SELECT sold FROM {table}")
        sold = "sold" if sys.argv[1] == "careful" else db.fetchone()[0]
        db.execute(f"UPDATE {table} SET sold = {sold} + 1")
    idle.append(connection)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            sell(self.path[1:])
            self.send_response(204)
        except psycopg2.Error:
            self.send_response(503)
        self.end_headers()


if sys.argv[1] == "migrate":
    with psycopg2.connect(URL) as first, open("routes") as routes:
        for route in routes.read().split():
            first.cursor().execute(f"CREATE TABLE {route} AS SELECT 0 sold")
else:
    ThreadingHTTPServer(("", 8000), Handler).serve_forever(poll_interval=60)
