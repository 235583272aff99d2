"""Sells numbered tickets. Each connection has one line of request and one of answer."""

import os
import socketserver
import sqlite3

database = sqlite3.connect("/data/tickets.db", isolation_level=None)
database.execute("PRAGMA synchronous = EXTRA")
database.execute("CREATE TABLE IF NOT EXISTS tickets (number, is_valid)")

# The planted bug: after a purge, the count is lower than the last number.
LAST = "ifnull(max(number), 0)" if os.getenv("FIXED") else "count(*)"
(last,) = database.execute(f"SELECT {LAST} FROM tickets").fetchone()

STATEMENTS = {
    "buy": "INSERT INTO tickets VALUES (?, 1) RETURNING number",
    "refund": "UPDATE tickets SET is_valid = 0 WHERE number = ?",
    "purge": "DELETE FROM tickets WHERE NOT is_valid",
    "list": "SELECT number FROM tickets WHERE is_valid",
}


class Office(socketserver.StreamRequestHandler):
    timeout = 1

    def handle(self) -> None:
        global last
        verb, *words = self.rfile.readline().decode().split()
        last += verb == "buy"
        values = [last] if verb == "buy" else [int(word) for word in words]
        rows = database.execute(STATEMENTS[verb], values).fetchall()
        self.wfile.write(f"{[number for (number,) in rows]}\n".encode())


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", 8000), Office).serve_forever()
