"""Holds a key under a lease, and renews the lease three times in each TTL."""

import random
import sys
import time
from base64 import b64encode
from typing import Any

from gateway import ERRORS, stream

MODE, ADDRESSES, TTL = sys.argv[1], sys.argv[2].split(","), int(sys.argv[3])
KEY = b64encode(sys.argv[4].encode()).decode()

# The clock of a server may run a little fast.
TOLERANCE = 0.8


def ask(path: str, **request: object) -> dict[str, Any]:
    """Tries the members in turn, until one answers. `began` is the start of that try."""
    while True:
        began = time.monotonic()
        try:
            answer = next(stream(ADDRESSES[0], path, 1, **request))
            if "error" not in answer:
                return {**answer.get("result", answer), "began": began}
        except ERRORS as error:
            if "lease not found" in str(error):
                return {"began": began}
        ADDRESSES.append(ADDRESSES.pop(0))
        time.sleep(0.1)


def hold() -> None:
    grant = ask("lease/grant", TTL=TTL)
    lease, renewed, member = grant["ID"], grant["began"], ADDRESSES[0]
    ask("kv/put", key=KEY, lease=lease)
    while "kvs" in ask("kv/range", key=KEY):
        time.sleep(TTL / 3)
        renewal = ask("lease/keepalive", ID=lease)
        if int(renewal.get("TTL", 0)) > 0:
            renewed, member = renewal["began"], ADDRESSES[0]
    age = time.monotonic() - renewed
    if age < TOLERANCE * TTL:
        sys.exit(f"early end: lease {int(lease):x} of {TTL} s is gone {age:.2f} s after {member} renewed it")
    print(f"lease {int(lease):x} has ended in time", flush=True)


random.shuffle(ADDRESSES)
while MODE == "hold":
    hold()
while "kvs" in ask("kv/range", key=KEY):
    time.sleep(1)
