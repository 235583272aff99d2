"""GET / lists the notes. POST / adds one."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

import psycopg2  # type: ignore[import-untyped]

FIXED = bool(os.environ.get("FIXED"))


def connect() -> Any:
    # Without keepalives, a query waits for hours if the database's machine crashes before it answers.
    new = psycopg2.connect("keepalives_idle=5 keepalives_interval=1" if FIXED else "")
    new.autocommit = True
    return new


def query(sql: str, *values: str) -> list[Any]:
    global connection
    if FIXED and connection.closed:
        connection = connect()
    with connection.cursor() as cursor:
        cursor.execute(sql, values)
        return [row[0] for row in cursor] if cursor.description else []


class Notes(BaseHTTPRequestHandler):
    timeout = 5

    def do_GET(self) -> None:
        self.answer("SELECT text FROM notes ORDER BY id")

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.answer("INSERT INTO notes (text) VALUES (%s) RETURNING id", text)

    def answer(self, sql: str, *values: str) -> None:
        try:
            status, body = 200, json.dumps(query(sql, *values))
        except psycopg2.Error as error:
            print(f"{type(error).__name__}: {error}", file=sys.stderr)
            status, body = 500, "database error"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


connection = connect()
query("CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, text text NOT NULL)")
HTTPServer(("", 8080), Notes).serve_forever()
