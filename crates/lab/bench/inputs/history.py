"""`history.py MODEL OPERATIONS` prints a valid history of five clients, in Jepsen's JSON."""

import json
import random
import sys
from collections import defaultdict
from typing import Any

MODEL, OPERATIONS = sys.argv[1], int(sys.argv[2])
CLIENTS = 5
draw = random.Random(1).randrange
register = None
lists: dict[int, list[int]] = defaultdict(list)


def operation(number: int) -> tuple[str, Any]:
    if MODEL == "register":
        return ("read", None) if draw(2) else ("write", number)
    # As in Jepsen, new keys replace old ones. Otherwise the file would grow faster than its operations.
    keys = {number // 30 + draw(10) for _ in range(1 + draw(4))}
    return "txn", [["r", k, None] if draw(2) else ["append", k, number] for k in keys]


def result(name: str, value: Any) -> Any:
    global register
    if name == "write":
        register = value
    if name != "txn":
        return register
    for kind, key, number in value:
        lists[key] += [number] * (kind == "append")
    return [[kind, key, lists[key][:] if kind == "r" else n] for kind, key, n in value]


def log(client: int, kind: str, name: str, value: Any) -> None:
    print(json.dumps({"process": client, "type": kind, "f": name, "value": value}))


# An operation is invoked, takes effect and gets its response in three steps, so those of the clients overlap.
invoked: dict[int, tuple[str, Any]] = {}
served: dict[int, tuple[str, Any]] = {}
begun = 0
while begun < OPERATIONS or invoked or served:
    client = draw(CLIENTS)
    if client in served:
        log(client, "ok" if draw(1000) else "info", *served.pop(client))
    elif client in invoked:
        name, value = invoked.pop(client)
        served[client] = name, result(name, value)
    elif begun < OPERATIONS:
        invoked[client] = operation(begun)
        log(client, "invoke", *invoked[client])
        begun += 1
