"""A forum on PostgreSQL, with a login, tokens against CSRF, and one race.

`app.py migrate` creates its tables, and `app.py` serves it on http://localhost:8000.
"""

import html
import os
import secrets
import sys
from contextlib import closing
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl

import psycopg2  # type: ignore[import-untyped]

SCHEMA = """
CREATE TABLE sessions (id text PRIMARY KEY, csrf text);
CREATE TABLE topics (id serial PRIMARY KEY, title text, likes int DEFAULT 0);
"""


def connect() -> Any:
    return psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)


def form(action: str, csrf: str, field: str = "") -> str:
    token = f'<input type="hidden" name="csrf" value="{csrf}">'
    return f'<form method="post" action="{action}">{token}{field}<button>Send</button></form>'


class Handler(BaseHTTPRequestHandler):
    def page(self, db: Any) -> tuple[int, str]:
        if self.path == "/login":
            session = secrets.token_hex(16)
            db.execute(
                "INSERT INTO sessions VALUES (%s, %s)", (session, secrets.token_hex(16))
            )
            self.cookie = f"session={session}"
            return 303, "/"
        cookie = SimpleCookie(self.headers["Cookie"] or "").get("session")
        db.execute(
            "SELECT csrf FROM sessions WHERE id = %s", (cookie.value if cookie else "",)
        )
        (csrf,) = db.fetchone() or [None]
        if csrf is None:
            return 200, form("/login", "")
        if self.command == "GET":
            db.execute("SELECT id, title, likes FROM topics ORDER BY id")
            topics = (
                form(f"/topics/{id}/like", csrf, f"{html.escape(title)}: {likes}")
                for id, title, likes in db
            )
            return 200, "".join(topics) + form("/topics", csrf, '<input name="title">')
        if self.fields.get("csrf") != csrf:
            return 403, "wrong token"
        if self.path == "/topics":
            db.execute("INSERT INTO topics (title) VALUES (%s)", [self.fields["title"]])
            return 303, "/"
        topic = self.path.split("/")[2]
        db.execute("SELECT likes FROM topics WHERE id = %s", [topic])
        if (row := db.fetchone()) is None:
            return 404, "no such topic"
        db.execute("UPDATE topics SET likes = %s WHERE id = %s", (row[0] + 1, topic))
        return 303, "/"

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.fields, self.cookie = dict(parse_qsl(body.decode())), ""
        try:
            with closing(connect()) as connection, connection:
                status, text = self.page(connection.cursor())
        except psycopg2.Error:
            status, text = 503, "try again"
        self.send_response(status)
        if status == 303:
            self.send_header("Location", text)
        if self.cookie:
            self.send_header("Set-Cookie", self.cookie)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(f"<html>{text}</html>".encode())

    do_GET = do_POST = serve


if sys.argv[1:] == ["migrate"]:
    with connect() as first:
        first.cursor().execute(SCHEMA)
else:
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever(poll_interval=60)
