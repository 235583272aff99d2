"""Uses one pool through all faults, and asserts what the manual of asyncpg promises."""

import asyncio
import itertools
import json
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import asyncpg  # type: ignore[import-not-found]

INSERT = "INSERT INTO entries VALUES ($1, $2)"
ECHO = "SELECT $1::int FROM generate_series(1, 2)"
ERRORS = (OSError, asyncpg.PostgresError, asyncpg.InterfaceError)
MIN_SIZE, MAX_SIZE = 2, 3
IDS = itertools.count(1)
acknowledged: set[int] = set()


def always(message: str, condition: bool, details: object = None) -> None:
    """Each promise is a property of its own."""
    record = {"message": message, "condition": condition, "details": repr(details)}
    if not condition:
        with open("/dev/assertions", "a") as output:
            print(json.dumps({"antithesis_assert": record}), file=output)


async def eventually(message: str, is_true: Callable[[], bool], details: object = None) -> None:
    # TCP can take two minutes to notice the heal.
    deadline = time.monotonic() + 300
    while not is_true() and time.monotonic() < deadline:
        await asyncio.sleep(1)
    always(message, is_true(), details)


async def operate(con: Any, name: str, n: int) -> list[Any] | None:
    """Each write stores two rows, and each read returns two."""
    if name == "executemany":
        await con.executemany(INSERT, [(n, 1), (n, 2)])
    elif name == "copy":
        await con.copy_records_to_table("entries", records=[(n, 1), (n, 2)])
    elif name == "transaction":
        async with con.transaction():
            await con.execute(INSERT, n, 1)
            await asyncio.sleep(0.3)
            async with con.transaction():
                await con.execute(INSERT, n, 2)
    elif name == "cursor":
        async with con.transaction():
            return [row async for row in con.cursor(ECHO, n, prefetch=1)]
    else:
        with suppress(TimeoutError):
            await con.execute("SELECT pg_sleep(1)", timeout=0.1)
        return list(await con.fetch(ECHO, n))
    acknowledged.add(n)
    return None


async def work(pool: Any, name: str) -> None:
    while not Path("healed").exists():
        n, start = next(IDS), time.monotonic()
        try:
            async with pool.acquire(timeout=5) as con:
                always("a connection comes without a transaction", not con.is_in_transaction())
                rows = await operate(con, name, n)
            always("a response belongs to its request", rows is None or [row[0] for row in rows] == [n, n], rows)
        except ERRORS as error:
            print(f"{name} {n} failed: {error!r}")
        except asyncpg.InternalClientError as error:
            always("no internal error occurs", False, error)
        # No operation has more than ten steps, and each has a timeout of 5 s.
        always("timeouts limit a call", time.monotonic() - start < 55, (name, time.monotonic() - start))
        await asyncio.sleep(2)


async def main() -> None:
    url = "postgres://postgres:example@db1/postgres"
    pool = await asyncpg.create_pool(url, min_size=MIN_SIZE, max_size=MAX_SIZE, timeout=5, command_timeout=5)
    print("started")
    names = ["executemany", "copy", "transaction", "cursor", "cancel"]
    tasks = [asyncio.create_task(work(pool, name), name=name) for name in names]
    while not Path("healed").exists():
        await asyncio.sleep(1)

    await eventually("each call ends", lambda: all(task.done() for task in tasks), tasks)
    await asyncio.gather(*tasks)
    # "Closed connections are replaced in the background to restore this floor."
    await eventually("the pool returns to min_size", lambda: pool.get_size() >= MIN_SIZE)
    await eventually("the pool leaks no connection", lambda: pool.get_idle_size() == pool.get_size())
    counts = None
    # Each idle connection may have died unnoticed, and the network may need a while.
    for _ in range(30):
        with suppress(*ERRORS):
            async with pool.acquire(timeout=5) as con:
                counts = dict(await con.fetch("SELECT id, count(*) FROM entries GROUP BY id"))
            break
        await asyncio.sleep(5)
    always("the pool works again", counts is not None)
    assert counts is not None
    always("a write is atomic and happens once", set(counts.values()) <= {2}, counts)
    always("an acknowledged write is stored", acknowledged <= counts.keys(), acknowledged - counts.keys())
    await eventually("the pool closes", asyncio.create_task(pool.close()).done)
    Path("checked").touch()
    await asyncio.Future()


asyncio.run(main())
