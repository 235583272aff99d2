"""Enqueues jobs during the faults, and checks after them what the manual of RQ promises."""

import itertools
import json
import os
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from typing import Any

from redis import Redis, RedisError  # type: ignore[import-not-found]
from rq import Queue, Worker  # type: ignore[import-not-found]
from rq.job import Job  # type: ignore[import-not-found]

from jobs import work

ERRORS = (OSError, RedisError)
REDIS = Redis("redis1", socket_timeout=5, socket_connect_timeout=5)
QUEUE = Queue(connection=REDIS, default_timeout=10)
ACCEPTED = Path("accepted")
# TCP can take two minutes to notice the heal.
RESUME_S = 300
# The manual only says "eventually". This is twice the default interval of the maintenance.
SETTLE_S = 1200


def send(name: str) -> None:
    # By default a finished job is deleted after 500 s, and would look lost.
    QUEUE.enqueue(work, name, job_id=name, result_ttl=-1)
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
            send(f"job-{number}")
        time.sleep(1)


def fetch(names: list[str]) -> dict[str, Any]:
    return dict(zip(names, Job.fetch_many(names, connection=REDIS), strict=True))


def status(job: Any) -> str:
    return "missing" if job is None else str(job.get_status(refresh=False)).lower().removeprefix("jobstatus.")


def check() -> None:
    new: list[str] = []

    def runs_new_job() -> bool:
        if "finished" in map(status, fetch(new).values()):
            return True
        new.append(f"new-{len(new) + 1}")
        send(new[-1])
        return False

    # "Workers will read jobs from the given queues in an endless loop, waiting for new work to arrive".
    always("a new job runs", [] if wait(RESUME_S, runs_new_job) else new)

    ACCEPTED.touch()
    jobs: dict[str, Any] = dict.fromkeys(ACCEPTED.read_text().split())
    wrong: list[str] = []

    def settle() -> bool:
        """Keeps only the jobs that have not ended."""
        jobs.update(fetch(list(jobs)))
        for name, job in list(jobs.items()):
            if status(job) == "finished":
                if job.return_value() != name:
                    wrong.append(name)
                del jobs[name]
            elif job is not None and name in QUEUE.failed_job_registry:
                del jobs[name]
        return not jobs

    # The maintenance takes a lock that expires by the wall clock of Redis. After a jump back, it can last for hours.
    is_postponed = REDIS.ttl(QUEUE.registry_cleaning_key) > SETTLE_S - 60
    # The check does no maintenance itself: the manual leaves that to the workers.
    wait(SETTLE_S, settle)
    started = {name: job for name, job in jobs.items() if status(job) == "started"}

    # "The return value of a job is stored in Redis", and with `result_ttl=-1` it "never expires".
    always("a finished job has its result", wrong)
    # "Every job that doesn't execute successfully is stored" in the FailedJobRegistry.
    lost = [f"{name} is {status(job)}" for name, job in jobs.items() if name not in started]
    always("an accepted job finishes or fails", [] if is_postponed else lost)
    # "If the worker gets killed while a job is running, it will eventually end up in FailedJobRegistry".
    always("an abandoned job fails", [name for name, job in started.items() if is_overdue(job) and not is_postponed])


def is_overdue(job: Any) -> bool:
    """After a jump of a wall clock, an old job can still look recent to a worker. That only postpones its end."""
    clocks = [worker.last_heartbeat for worker in Worker.all(connection=REDIS) if worker.last_heartbeat]
    seen = job.last_heartbeat or job.started_at
    return seen is None or all(now - seen > timedelta(seconds=SETTLE_S / 2) for now in clocks)


{"produce": produce, "check": check}[sys.argv[1]]()
