"""The database and the queue."""

import time
from typing import Any

import psycopg2  # type: ignore[import-untyped]
import redis  # type: ignore[import-not-found]

queue = redis.Redis("queue", socket_timeout=5, decode_responses=True)


class Database:
    """A connection that survives a restart of the database."""

    connection: Any = None

    def run(self, statement: str, *values: object) -> list[Any]:
        """Commits a statement, and returns its rows."""
        while True:
            try:
                if not self.connection or self.connection.closed:
                    self.connection = psycopg2.connect(
                        "keepalives_idle=5 keepalives_interval=1"
                    )
                with self.connection.cursor() as cursor:
                    cursor.execute(statement, values)
                    rows = list(cursor) if cursor.description else []
                self.connection.commit()
                return rows
            except psycopg2.Error as error:
                # An error without a code comes from the connection, even if that is not marked as closed.
                if error.pgcode and not self.connection.closed:
                    raise
                self.connection = None
                print(f"retrying {values}: {str(error).splitlines()[0]}", flush=True)
                time.sleep(1)
