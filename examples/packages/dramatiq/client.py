"""Sends messages during the faults, and checks after them what the manual of Dramatiq promises."""

import itertools
import json
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from dramatiq import Message, group  # type: ignore[import-not-found]
from redis import RedisError  # type: ignore[import-not-found]

from actors import REDIS, RESULTS, work

ACCEPTED = Path("accepted")


def always(message: str, offenders: list[str]) -> None:
    """Each promise is a property of its own."""
    record = {"message": message, "condition": not offenders, "details": offenders[:10]}
    with open("/dev/assertions", "a") as output:
        print(json.dumps({"antithesis_assert": record}), file=output)


def wait(seconds: int, is_done: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(RedisError):
            if is_done():
                return True
        time.sleep(3)
    return False


def produce() -> None:
    for number, kind in enumerate(itertools.cycle(["plain", "delayed", "retried", "piped", "callback"])):
        message = work.message(f"{kind}-{number}")
        with suppress(RedisError), ACCEPTED.open("a") as file:
            if kind == "piped":
                (work.message(f"first-{number}") | message).run()
            elif kind == "callback":
                members = group([work.message(f"{member}-of-{kind}-{number}") for member in "ab"])
                members.add_completion_callback(message)
                members.run()
            else:
                work.broker.enqueue(message, delay=2000 if kind == "delayed" else None)
            print(message.encode().decode(), file=file)
        time.sleep(0.5)


def done() -> list[str]:
    return [name.decode() for name in REDIS.lrange("done", 0, -1)]


def check() -> None:
    always("a new message runs", [] if wait(300, lambda: work.send("new") and "new" in done()) else ["new"])
    ACCEPTED.touch()
    accepted = {message.args[0]: message for message in map(Message.decode, ACCEPTED.read_bytes().splitlines())}
    # The manual only says "eventually". This is nine timeouts of the heartbeat.
    wait(90, lambda: set(done()) >= accepted.keys() and not REDIS.keys("dramatiq:*.msgs"))
    stored = [Message.decode(data) for key in REDIS.keys("dramatiq:*.msgs") for data in REDIS.hvals(key)]
    ran = done()
    missing = [name for name in accepted if name not in ran]
    # "Messages that are in flight when a worker is terminated are going to be redelivered later."
    always("a stored message runs", [message.args[0] for message in stored if message.args[0] not in ran])
    # "Messages are only ever acknowledged to (removed from) the broker after they have been successfully processed."
    for kind in ["plain", "delayed", "retried", "piped", "callback"]:
        always(f"no {kind} message is lost", [name for name in missing if name.startswith(kind) and not stored])
    # A completion callback runs "once every job in this group has completed".
    calls = [name for name in ran if name.startswith("callback")]
    early = [name for name in calls if not {f"a-of-{name}", f"b-of-{name}"} <= set(ran[: ran.index(name)])]
    always("a callback follows its group", early)
    # `Results` "automatically stores actor results".
    keys = {name: RESULTS.build_message_key(message) for name, message in accepted.items() if name in ran}
    always("each result is stored", [name for name, key in keys.items() if not stored and not REDIS.exists(key)])


{"produce": produce, "check": check}[sys.argv[1]]()
