"""Redis loses acknowledged writes after a kill has cut a transaction short in its AOF.

Usage: python3 redis_open_multi.py [--no-fault]. Takes `redis-server` from PATH, and exits with 1 if the bug shows.
"""

import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

PORT = 26310
SIZE = 64 << 20


@contextmanager
def redis(directory: str) -> Iterator[tuple[subprocess.Popen[bytes], socket.socket]]:
    log = Path(directory, "log")
    options = f"--bind 127.0.0.1 --port {PORT} --appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0"
    with log.open("w") as output:
        server = subprocess.Popen(["redis-server", *options.split(), "--save", ""], cwd=directory, stdout=output)
    try:
        for _ in range(300):
            if "Ready to accept connections" in log.read_text():
                break
            time.sleep(0.1)
        print(*(line for line in log.read_text().splitlines(True) if "AOF" in line and " # " in line), sep="", end="")
        with socket.create_connection(("127.0.0.1", PORT), timeout=30) as client:
            yield server, client
    finally:
        server.terminate()
        server.wait()


def call(client: socket.socket, command: str) -> bytes:
    client.sendall(f"{command}\r\n".encode())
    return client.recv(100)


with tempfile.TemporaryDirectory() as directory:
    with redis(directory) as (server, client):
        # The large value makes the write so slow that the kill can interrupt it.
        client.sendall(f"EVAL \"redis.call('SET','a',1) redis.call('SET','b',('x'):rep({SIZE}))\" 0\r\n".encode())
        aof = next(Path(directory).glob("appendonlydir/*.incr.aof"))
        deadline = time.monotonic() + 30
        while aof.stat().st_size == 0 and time.monotonic() < deadline:
            pass
        if "--no-fault" not in sys.argv:
            server.kill()
    print(f"the AOF has {aof.stat().st_size} bytes, and the value has {SIZE}")
    with redis(directory) as (_, client):
        response = call(client, "SET acknowledged 1")
        print("SET:", response)
    with redis(directory) as (_, client):
        value = call(client, "GET acknowledged")
        print("GET after a clean restart:", value)
sys.exit(response == b"+OK\r\n" and value == b"$-1\r\n")
