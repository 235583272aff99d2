"""Adds numbers to a set, and notes those that Redis has promised to keep.

everysec: Redis has gone on answering on the same connection for three more seconds.
waitaof:  WAITAOF has confirmed the local sync.
"""

import itertools
import socket
import sys
import time
from collections import deque
from pathlib import Path
from typing import Any

MODE, HOST, KEY = sys.argv[1:]
PROMISED = Path("promised")
NUMBERS = itertools.count(1)
PACE = 0.1
LATER_ANSWERS = 30


class Redis:
    def __init__(self) -> None:
        self.socket = socket.create_connection((HOST, 6379), timeout=3)
        self.lines = self.socket.makefile("rb")

    def read(self) -> Any:
        line = self.lines.readline()
        if not line.endswith(b"\n") or line[:1] not in b":*$":
            raise ConnectionError(line)
        number = int(line[1:])
        if line[:1] == b"*":
            return [self.read() for _ in range(number)]
        return int(self.lines.readline()) if line[:1] == b"$" else number

    def ask(self, command: str) -> Any:
        self.socket.sendall(f"{command}\r\n".encode())
        return self.read()


def write(redis: Redis) -> None:
    recent: deque[int] = deque()
    with PROMISED.open("a", buffering=1) as promised:
        for number in NUMBERS:
            redis.ask(f"SADD {KEY} {number}")
            recent.append(number)
            if redis.ask("WAITAOF 1 0 2000")[0] if MODE == "waitaof" else len(recent) > LATER_ANSWERS:
                print(recent.popleft(), file=promised)
            time.sleep(PACE)


def check(redis: Redis) -> None:
    kept = set(redis.ask(f"SMEMBERS {KEY}"))
    PROMISED.touch()
    lost = sorted(set(map(int, PROMISED.read_text().split())) - kept)
    sys.exit(f"lost: {lost}" if lost else 0)


while True:
    try:
        (check if MODE == "check" else write)(Redis())
    except (OSError, ValueError):
        time.sleep(0.5)
