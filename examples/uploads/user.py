"""`upload` sends lists of numbers, and notes those that were accepted. `check` demands that the worker finishes each of them."""

import json
import socket
import sys
import time
from http.client import HTTPConnection, HTTPException
from itertools import count
from pathlib import Path

ACCEPTED = Path("accepted")


def request(method: str, name: str, body: str | None = None) -> int | None:
    connection = HTTPConnection("web", 8080, timeout=3)
    try:
        connection.request(method, f"/{name}", body)
        return connection.getresponse().status
    except (OSError, HTTPException):
        return None
    finally:
        connection.close()


def upload() -> None:
    for number in count():
        name = f"{socket.gethostname()}-{number}"
        if request("PUT", name, json.dumps(list(range(2000)))) == 201:
            with ACCEPTED.open("a") as notes:
                print(name, file=notes)
        time.sleep(0.17)


def check() -> None:
    deadline = time.monotonic() + 20
    for name in ACCEPTED.read_text().split() if ACCEPTED.exists() else []:
        while request("GET", name) != 200:
            if time.monotonic() > deadline:
                sys.exit(f"{name} was accepted, but never finished")
            time.sleep(0.5)


{"upload": upload, "check": check}[sys.argv[1]]()
