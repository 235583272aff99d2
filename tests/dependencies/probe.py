"""Prints what a client sees of the errors of its dependencies, and after them.

`probe.py real PORT PORT PORT PORT` provokes the errors in servers on this machine:
PostgreSQL, two of Redis, and nginx with `nginx.conf`.
`probe.py simulated` only sends the same requests, and a plan injects the errors.
"""

import hashlib
import socket
import struct
import sys
import threading
import time
from collections.abc import Callable

IS_REAL = sys.argv[1] == "real"
POSTGRES = ("127.0.0.1", int(sys.argv[2])) if IS_REAL else ("pg1", 5432)
REDIS = ("127.0.0.1", int(sys.argv[3])) if IS_REAL else ("redis1", 6379)
WEB = ("127.0.0.1", int(sys.argv[5])) if IS_REAL else ("web1", 8000)


def frame(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack("!I", len(body) + 4) + body


RUN = frame(b"B", bytes(8)) + frame(b"E", bytes(5)) + frame(b"S", b"")


class Session:
    def __init__(self) -> None:
        self.peer = socket.create_connection(POSTGRES)
        self.replies = self.peer.makefile("rb")
        self.send(frame(b"", b"\0\3\0\0user\0postgres\0\0"))

    def send(self, request: bytes) -> list[str]:
        """Returns the rows, errors and status of the response."""
        self.peer.sendall(request)
        seen = []
        while head := self.replies.read(5):
            body = self.replies.read(struct.unpack("!I", head[1:])[0] - 4)
            if head.startswith(b"E"):
                fields = body.decode().split("\0")
                seen += [it for it in fields if it.startswith(("S", "V", "C", "M"))]
            elif head.startswith(b"D"):
                seen.append(body[6:].decode())
            elif head.startswith(b"Z"):
                return [*seen, f"status {body.decode()}"]
        return [*seen, "the end of the stream"]

    def simple(self, sql: str) -> list[str]:
        return self.send(frame(b"Q", f"{sql}\0".encode()))

    def extended(self, sql: str) -> list[str]:
        parse = frame(b"P", f"\0{sql}\0\0\0".encode())
        return self.send(parse + RUN)

    def prepared(self, sql: str) -> list[str]:
        """Runs the unnamed statement in a request of its own."""
        self.send(frame(b"P", f"\0{sql}\0\0\0".encode()) + frame(b"S", b""))
        return self.send(RUN)


def begin(table: str) -> Session:
    session = Session()
    session.simple(f"CREATE TABLE {table} AS SELECT 0 AS n")
    session.simple("BEGIN")
    session.simple("UPDATE first SET n = 1")
    return session


def deadlock(table: str, send: Callable[[Session, str], list[str]]) -> None:
    session, rival = begin(table), Session()
    if IS_REAL:
        # The session that has waited longer is the victim.
        rival.simple(f"BEGIN; UPDATE {table} SET n = n")
        sql = "UPDATE first SET n = n; COMMIT"
        threading.Timer(0.3, rival.simple, [sql]).start()
    print("seen", table, send(session, f"UPDATE {table} SET n = 1"))
    print("seen", table, session.simple("SELECT 1"), session.simple("COMMIT"))
    print("seen", table, session.simple("SELECT n FROM first FOR UPDATE"))


def cancel_soon() -> None:
    victim = "pg_stat_activity WHERE wait_event_type = 'Lock'"
    sql = f"SELECT pg_cancel_backend(pid) FROM {victim}"
    threading.Timer(0.3, Session().simple, [sql]).start()


def cancellation() -> None:
    session, rival = begin("slow"), Session()
    if IS_REAL:
        rival.simple("BEGIN; UPDATE slow SET n = n")
        cancel_soon()
    print("seen slow", session.simple("UPDATE slow SET n = 1"))
    print("seen slow", session.simple("SELECT 1"), session.simple("COMMIT"))
    print("seen slow", session.simple("SELECT n FROM first FOR UPDATE"))
    if IS_REAL:
        cancel_soon()
    print("seen unnamed", session.prepared("DELETE FROM slow RETURNING n"))
    rival.simple("ROLLBACK")
    print("seen unnamed", session.send(RUN))
    print("seen unnamed", session.simple("SELECT count(*) FROM pg_prepared_statements"))


def shutdown() -> None:
    session = begin("ended")
    if IS_REAL:
        victim = "pg_stat_activity WHERE state = 'idle in transaction'"
        Session().simple(f"SELECT pg_terminate_backend(pid, 5000) FROM {victim}")
    print("seen ended", session.simple("UPDATE ended SET n = 1"))
    print("seen ended", Session().simple("SELECT n FROM first FOR UPDATE"))


def ask(peer: socket.socket, *commands: str) -> list[bytes]:
    def encode(words: list[str]) -> str:
        return f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)

    peer.sendall("".join(encode(it.split()) for it in commands).encode())
    replies = peer.makefile("rb")
    return [replies.readline() for _ in commands]


def loading() -> None:
    peer, other = socket.create_connection(REDIS), socket.create_connection(REDIS)
    if IS_REAL:
        ask(other, "DEBUG POPULATE 2000", "CONFIG SET key-load-delay 1000")
        ask(other, "CONFIG SET loading-process-events-interval-bytes 1024")
        reload = threading.Thread(target=ask, args=(other, "DEBUG RELOAD"))
        reload.start()
        time.sleep(0.5)
    print("seen redis", ask(peer, "INCR alone", "GET other"))
    print("seen redis", ask(peer, "MULTI", "INCR alone", "INCR both", "EXEC"))
    if IS_REAL:
        reload.join()
    print("seen redis", ask(peer, "EXISTS alone both"))


def refuse_writes(state: str, enter: str, leave: str) -> None:
    peer, other = socket.create_connection(REDIS), socket.create_connection(REDIS)
    script = "redis.call('set',KEYS[1],1)"
    digest = hashlib.sha1(script.encode()).hexdigest()
    if IS_REAL:
        ask(other, enter)
    print("seen", state, ask(peer, f"INCR {state}", "RPUSH list 1"))
    print("seen", state, ask(peer, "MULTI", "GET other", f"DEL {state}", "EXEC"))
    print("seen", state, ask(peer, f"EVAL {script} 1 {state}"))
    print("seen", state, ask(peer, f"EVALSHA {digest} 1 {state}"))
    print("seen", state, ask(peer, f"LPOP {state}"))
    print("seen", state, ask(peer, f"EXISTS {state} list"))
    if IS_REAL:
        ask(other, leave)


def loading_replica() -> None:
    """The sweep injects LOADING only here, and only for reads."""
    primary = socket.create_connection(REDIS)
    peer = socket.create_connection(("127.0.0.1", int(sys.argv[4])))
    ask(primary, "CONFIG SET repl-diskless-sync-delay 0")
    ask(peer, "CONFIG SET key-load-delay 1000")
    ask(peer, "CONFIG SET loading-process-events-interval-bytes 1024")
    ask(peer, f"REPLICAOF 127.0.0.1 {REDIS[1]}")
    deadline = time.monotonic() + 30
    while not ask(peer, "EXISTS other")[0].startswith(b"-LOADING"):
        assert time.monotonic() < deadline, "the replica has never said LOADING"
        time.sleep(0.05)
    assert ask(peer, "INCR alone")[0].startswith(b"-READONLY")


def fetch(method: str, path: str, version: str) -> None:
    """Reads to the end of the stream, so a connection that stays open times out."""
    sent = "x" if method in ("POST", "PUT", "PATCH") else ""
    headers = f"Host: web\r\nContent-Length: {len(sent)}\r\n"
    with socket.create_connection(WEB, 5) as peer:
        peer.sendall(f"{method} {path} HTTP/{version}\r\n{headers}\r\n{sent}".encode())
        head, _, body = peer.makefile("rb").read().partition(b"\r\n\r\n")
    first, *lines = head.decode().lower().split("\r\n")
    fields = dict(line.split(": ", 1) for line in lines)
    is_whole = len(body) == int(fields["content-length"])
    extent = "a whole body" if is_whole else "a part" if body else "no body"
    print(
        "seen", method, path, version, first.split()[:2], fields["connection"], extent
    )


def http() -> None:
    for version in ("1.1", "1.0"):
        for method in ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"):
            for path in ("/down", "/limited", "/slow"):
                fetch(method, path, version)


print("ready", flush=True)
time.sleep(0.5)
Session().simple("CREATE TABLE first AS SELECT 0 AS n")
deadlock("simple", Session.simple)
deadlock("extended", Session.extended)
shutdown()
cancellation()
loading()
refuse_writes("demoted", "REPLICAOF 127.0.0.1 0", "REPLICAOF NO ONE")
refuse_writes("full", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0")
if IS_REAL:
    loading_replica()
    # It accepts connections for the proxy, and never responds.
    upstream = socket.create_server(("127.0.0.1", WEB[1] + 1), backlog=99)
http()
sys.stdout.flush()
time.sleep(0 if IS_REAL else 99)
