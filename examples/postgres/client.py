"""A client for the model `list-append`, by the wire protocol of PostgreSQL. Each list is one row."""

import json
import random
import socket
import struct
import sys
import time

CREATE = "CREATE TABLE IF NOT EXISTS lists (key int PRIMARY KEY, items bigint[])"
READ = "SELECT to_json(items) FROM lists WHERE key = {0}"
APPEND = (
    "INSERT INTO lists VALUES ({0}, ARRAY[{1}]) "
    "ON CONFLICT (key) DO UPDATE SET items = lists.items || excluded.items"
)

# The class of errors that abort a transaction: a serialization failure, or a deadlock.
ROLLED_BACK = b"\0C40"


class Aborted(Exception):
    pass


class Session:
    def __init__(self, address: str) -> None:
        self.socket = socket.create_connection((address, 5432), timeout=2)
        self.stream = self.socket.makefile("rb")
        self.send(b"", b"\0\3\0\0user\0postgres\0\0")

    def read(self, length: int) -> bytes:
        if len(content := self.stream.read(length)) < length:
            raise ConnectionError("the server has closed the connection")
        return content

    def send(self, kind: bytes, body: bytes) -> bytes | None:
        """Sends a message, and waits until the server is ready again. Returns the first column of the last row."""
        self.socket.sendall(kind + struct.pack("!I", 4 + len(body)) + body)
        row = error = None
        while kind != b"Z":
            kind, length = struct.unpack("!cI", self.read(5))
            body = self.read(length - 4)
            row = body[6:] if kind == b"D" else row
            error = body if kind == b"E" else error
        if error:
            raise Aborted if ROLLED_BACK in error else ConnectionError(error)
        return row

    def query(self, text: str) -> bytes | None:
        return self.send(b"Q", text.encode() + b"\0")

    def transact(self, line: str) -> str:
        reads = []
        # An application computes between its statements, so short transactions overtake long ones.
        pause = random.choice([0, 0, 0.01, 0.1])
        try:
            self.query("BEGIN ISOLATION LEVEL SERIALIZABLE")
            for verb, *numbers in map(str.split, line.split(";")):
                if verb == "read":
                    reads.append(json.loads(self.query(READ.format(*numbers)) or "[]"))
                else:
                    self.query(APPEND.format(*numbers))
                time.sleep(pause)
            self.query("COMMIT")
        except Aborted:
            self.query("ROLLBACK")
            return "rejected"
        return f"ok {json.dumps(reads)}"


def main() -> None:
    session = None
    for line in sys.stdin:
        try:
            session = session or Session(sys.argv[1])
            answer = session.transact(line)
        except OSError as error:
            answer, session = f"{'unknown' if session else 'rejected'} {error!r}", None
        print(answer, flush=True)


if sys.argv[2:] == ["create"]:
    Session(sys.argv[1]).query(CREATE)
else:
    main()
