"""A task that records its message."""

import time

from celery import Celery  # type: ignore[import-not-found]
from redis import Redis, RedisError  # type: ignore[import-not-found]

app = Celery("tasks", broker="redis://redis1")
app.conf.update(
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    broker_connection_max_retries=None,
    # The default is an hour.
    broker_transport_options={"visibility_timeout": 10},
)
results = Redis("redis1", socket_timeout=4)


@app.task  # type: ignore[untyped-decorator]
def work(key: str, number: int) -> object:
    time.sleep(0.1)
    # A task that raises counts as done, so it must not give up.
    while True:
        try:
            return results.rpush(f"done:{key}", number)
        except RedisError:
            time.sleep(1)
