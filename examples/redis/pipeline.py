"""Increments a counter by pipelined requests, and demands that no value comes twice.

Redis uses its I/O threads only while several clients wait for an answer.
"""

import contextlib
import random
import socket
import sys
import time
from pathlib import Path

CONNECTIONS = 8
DEPTH = 4
ANSWERS = Path("answers")


def count(host: str, bursts: int) -> None:
    with contextlib.ExitStack() as stack:
        answers = stack.enter_context(ANSWERS.open("ab", buffering=0))
        connections = [
            stack.enter_context(socket.create_connection((host, 6379), timeout=2))
            for _ in range(CONNECTIONS)
        ]
        readers = [stack.enter_context(each.makefile("rb")) for each in connections]
        for _ in range(bursts):
            for _ in range(DEPTH):
                for connection in connections:
                    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    connection.sendall(b"INCR counter\r\n")
                time.sleep(random.random() * 0.005)
            for reader in readers * DEPTH:
                line = reader.readline()
                if not (line.startswith(b":") and line.endswith(b"\n")):
                    raise ConnectionError(line)
                answers.write(line[1:])
            time.sleep(0.1)


def main(mode: str, host: str) -> None:
    while True:
        try:
            count(host, 1 if mode == "check" else sys.maxsize)
            break
        except OSError:
            time.sleep(0.5)
    values = sorted(map(int, ANSWERS.read_bytes().split()))
    for index in range(1, len(values)):
        if values[index - 1] == values[index]:
            sys.exit(f"lost: {values[index]} was acknowledged twice")


if __name__ == "__main__":
    main(*sys.argv[1:])
