"""Places an order each second, or demands that each accepted one succeeds."""

import itertools
import json
import sys
import time
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

MODE, HOST, NAME = sys.argv[1:]
ACCEPTED = Path("accepted")
PATIENCE = 100


def get(path: str) -> Any:
    try:
        with closing(HTTPConnection(HOST, 8080, timeout=3)) as app:
            app.request("GET", path)
            return json.load(app.getresponse())
    except (OSError, HTTPException, ValueError):
        return None


def order() -> None:
    with ACCEPTED.open("a", buffering=1) as accepted:
        for number, way in enumerate(itertools.cycle(["start", "enqueue"])):
            if answer := get(f"/{way}/{NAME}-{way}-{number}"):
                print(answer, file=accepted)
            time.sleep(1)


def check() -> None:
    ACCEPTED.touch()
    deadline = time.monotonic() + PATIENCE
    while True:
        if (states := get("/states")) is not None:
            unfinished = {
                each: states.get(each) for each in ACCEPTED.read_text().split() if states.get(each) != "SUCCESS"
            }
            if not unfinished:
                return
            if time.monotonic() > deadline:
                sys.exit(f"unfinished: {unfinished}")
        time.sleep(4)


{"order": order, "check": check}[MODE]()
