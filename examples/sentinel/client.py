"""Adds elements to a set at the primary that a Sentinel names, or checks that all acknowledged ones are there."""

import itertools
import socket
import sys
import time
from io import BufferedRWPair
from pathlib import Path
from typing import Any

ADDRESSES = sys.argv[2].split(",")
NAME = socket.gethostname()


def connect(address: str, port: int = 6379) -> BufferedRWPair:
    return socket.create_connection((address, port), timeout=1).makefile("rwb")


def reply(server: BufferedRWPair) -> Any:
    line = server.readline().decode()
    if not line.endswith("\n") or line[0] == "-":
        raise OSError(line)
    if line[0] == "*":
        return [reply(server) for _ in range(int(line[1:]))]
    return (
        server.read(int(line[1:]) + 2).decode().strip()
        if line[0] == "$"
        else line[1:].strip()
    )


def ask(server: BufferedRWPair, command: str) -> Any:
    server.write(f"{command}\r\n".encode())
    server.flush()
    return reply(server)


def primary(sentinel: str) -> Any:
    return ask(connect(sentinel, 26379), "sentinel get-master-addr-by-name main")[0]


def add() -> None:
    numbers = itertools.count()
    with open("acknowledged", "a") as file:
        for sentinel in itertools.cycle(ADDRESSES):
            try:
                server = connect(address := primary(sentinel))
                for number in numbers:
                    ask(server, f"sadd {NAME} {number}")
                    print(number, address, file=file, flush=True)
                    time.sleep(0.1)
            except OSError:
                time.sleep(0.1)


def settled_set() -> tuple[str, set[str]]:
    while True:
        try:
            primaries = [
                address
                for address in ADDRESSES
                if ask(connect(address), "role")[0] == "master"
            ]
            if all([primary(sentinel)] == primaries for sentinel in ADDRESSES):
                return primaries[0], set(ask(connect(primaries[0]), f"smembers {NAME}"))
        except OSError:
            pass
        time.sleep(1)


def check() -> None:
    address, found = settled_set()
    log = Path("acknowledged")
    written = (
        [line.split() for line in log.read_text().splitlines()] if log.exists() else []
    )
    if lost := [server for number, server in written if number not in found]:
        sys.exit(
            f"lost {len(lost)} of {len(written)} writes, acknowledged by {sorted(set(lost))}; the primary is now {address}"
        )


{"add": add, "check": check}[sys.argv[1]]()
