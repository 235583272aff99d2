"""Sends tasks during the faults, and checks after them what the manual of Celery promises."""

import itertools
import json
import os
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from kombu.exceptions import OperationalError  # type: ignore[import-not-found]
from redis import Redis, RedisError  # type: ignore[import-not-found]

from tasks import RECORDS, work

ERRORS = (OSError, OperationalError, RedisError)
BROKER = Redis("redis1", socket_timeout=5, socket_connect_timeout=5)
ACCEPTED = Path("accepted")
# TCP can take two minutes to notice the heal, and the worker waits longer after each failed connection.
RESUME_S = 300
# A "periodic sweep" delivers tasks again. The manual gives it no period, so this is 60 visibility timeouts.
SETTLE_S = 600


def send(name: str) -> None:
    work.apply_async([name], task_id=name)
    with ACCEPTED.open("a") as file:
        file.write(f"{name}\n")


def always(message: str, offenders: list[str]) -> None:
    """Writes the record of an assertion, as the Antithesis SDK does. So each promise is a property of its own."""
    kind = {"assert_type": "always", "display_type": "Always", "hit": True, "must_hit": True}
    location = {"file": "client.py", "begin_line": sys._getframe(1).f_lineno}
    record = {**kind, "message": message, "condition": not offenders, "location": location, "details": offenders[:10]}
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as output:
        print(json.dumps({"antithesis_assert": record}), file=output)


def wait(seconds: int, is_done: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(*ERRORS):
            if is_done():
                return True
        time.sleep(5)
    return False


def produce() -> None:
    for number in itertools.count(1):
        with suppress(*ERRORS):
            send(f"task-{number}")
        time.sleep(1)


def done() -> dict[str, float]:
    return {name.decode(): float(clock) for name, clock in RECORDS.hgetall("done").items()}


def held() -> dict[str, float]:
    """Returns the tasks that the broker still has, with the time of their delivery. The manual names these keys."""
    transaction = BROKER.pipeline().lrange("celery", 0, -1).hgetall("unacked")
    queued, unacked, index = transaction.zrange("unacked_index", 0, -1, withscores=True).execute()
    times = dict(index)
    tasks = {json.loads(entry)[0]["headers"]["id"]: times.get(tag, 0.0) for tag, entry in unacked.items()}
    return tasks | {json.loads(message)["headers"]["id"]: 0.0 for message in queued}


def check() -> None:
    new: list[str] = []

    def runs_new_task() -> bool:
        if done().keys() & new:
            return True
        new.append(f"new-{len(new) + 1}")
        send(new[-1])
        return False

    # "Celery will automatically retry reconnecting to the broker", and with these settings it will "retry forever".
    always("a new task runs", [] if wait(RESUME_S, runs_new_task) else new)

    ACCEPTED.touch()
    accepted = ACCEPTED.read_text().split()
    wait(SETTLE_S, lambda: done().keys() >= set(accepted))
    # In this order, a task that ends between the two reads does not look lost.
    waiting, ran = held(), done()
    missing = [name for name in accepted if name not in ran]

    # "A task message is not removed from the queue until that message has been acknowledged by a worker."
    always("an accepted task is not lost", [name for name in missing if name not in waiting])
    # "If a task isn't acknowledged within the visibility timeout the task will be redelivered [...] and executed."
    # After the worker's clock has jumped back, a delivery can lie in its future. That only postpones the timeout.
    resumed = min((ran[name] for name in new if name in ran), default=float("inf"))
    overdue = [name for name in missing if name in waiting and waiting[name] < resumed + SETTLE_S / 2]
    always("an unacknowledged task is delivered again", overdue)


{"produce": produce, "check": check}[sys.argv[1]]()
