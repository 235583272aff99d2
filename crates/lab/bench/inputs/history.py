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
    if MODEL == "cas-register":
        swap = "cas", [draw(5), draw(5)]
        return [("read", None), ("write", draw(5)), swap][draw(3)]
    # As in Jepsen, new keys replace old ones. Otherwise the file would grow faster than its operations.
    keys = {number // 30 + draw(10) for _ in range(1 + draw(4))}
    return "txn", [["r", k, None] if draw(2) else ["append", k, number] for k in keys]


def response(name: str, value: Any) -> tuple[str, str, Any]:
    global register
    if name == "read":
        return "ok", name, register
    if name == "cas" and register != value[0]:
        return "fail", name, value
    if name != "txn":
        register = value[1] if name == "cas" else value
        return "ok", name, value
    for kind, key, number in value:
        lists[key] += [number] * (kind == "append")
    found = [[kind, key, lists[key][:] if kind == "r" else n] for kind, key, n in value]
    return "ok", name, found


def log(client: int, kind: str, name: str, value: Any) -> None:
    print(json.dumps({"process": client, "type": kind, "f": name, "value": value}))


# An operation is invoked, takes effect and gets its response in three steps, so those of the clients overlap.
invoked: dict[int, tuple[str, Any]] = {}
served: dict[int, tuple[str, str, Any]] = {}
begun = 0
while begun < OPERATIONS or invoked or served:
    client = draw(CLIENTS)
    if client in served:
        kind, name, value = served.pop(client)
        log(client, kind if draw(1000) else "info", name, value)
    elif client in invoked:
        served[client] = response(*invoked.pop(client))
    elif begun < OPERATIONS:
        invoked[client] = operation(begun)
        log(client, "invoke", *invoked[client])
        begun += 1
