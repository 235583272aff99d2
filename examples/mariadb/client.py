"""A client of MariaDB for the model `list-append`. Each list is one row."""

import json
import random
import sys
import time
from typing import Any

import pymysql  # type: ignore[import-untyped]

READ = "SELECT items FROM lists WHERE id = %s"
APPEND = "INSERT INTO lists VALUES (%s, %s) ON DUPLICATE KEY UPDATE items = CONCAT(items, ',', VALUES(items))"

# A row has changed since the snapshot, or there is a deadlock.
CONFLICTS = (1020, 1213)


def connect() -> Any:
    level = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"
    limits = {"connect_timeout": 2, "read_timeout": 2}
    return pymysql.connect(host=sys.argv[1], user="app", database="app", init_command=level, **limits)


def transact(session: Any, line: str) -> str:
    reads, cursor = [], session.cursor()
    # An application computes between its statements, so short transactions overtake long ones.
    pause = random.choice([0, 0, 0.01, 0.1])
    try:
        cursor.execute("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        for verb, *numbers in map(str.split, line.split(";")):
            cursor.execute(READ if verb == "read" else APPEND, numbers)
            if verb == "read":
                reads.append([int(item) for (items,) in cursor for item in items.split(",")])
            time.sleep(pause)
    except pymysql.Error as error:
        if error.args[0] not in CONFLICTS:
            raise
        session.rollback()
        return "rejected"
    session.commit()
    return f"ok {json.dumps(reads)}"


def main() -> None:
    session = None
    for line in sys.stdin:
        try:
            session = session or connect()
            answer = transact(session, line)
        except (OSError, pymysql.Error) as error:
            answer, session = f"{'unknown' if session else 'rejected'} {error!r}", None
        print(answer, flush=True)


main()
