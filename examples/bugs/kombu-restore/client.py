"""Sends each message as a task, and receives the messages whose tasks have run."""

import sys
from collections import Counter

from tasks import results, work

seen: Counter[str] = Counter()
for line in sys.stdin:
    verb, key, *rest = line.split()
    try:
        if verb == "send":
            work.delay(key, int(rest[0]))
            print("ok", flush=True)
        else:
            batch = [int(n) for n in results.lrange(f"done:{key}", seen[key], -1)]
            print("ok", batch, flush=True)
            seen[key] += len(batch)
    except Exception as error:  # noqa: BLE001 - any error leaves the result unknown
        print("unknown", type(error).__name__, flush=True)
