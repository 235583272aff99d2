"""The application, with the settings that the manual of Celery offers for reliability."""

import socket
import time
from contextlib import suppress

from celery import Celery  # type: ignore[import-not-found]
from redis import Redis, RedisError  # type: ignore[import-not-found]

VISIBILITY_S = 10
# The manual asks for a timeout on all I/O of a task, and for a database that only the broker uses.
RECORDS = Redis("redis1", db=1, socket_timeout=5, socket_connect_timeout=5)

app = Celery("tasks", broker="redis://redis1/0")
app.conf.update(
    # Without these two, the manual allows the loss of a task whose process is killed.
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    broker_connection_retry_on_startup=True,
    broker_connection_max_retries=None,
    broker_channel_error_retry=True,
    broker_transport_options={
        "visibility_timeout": VISIBILITY_S,
        "unacked_mutex_expire": VISIBILITY_S,
        # The heartbeats of Celery exist only for AMQP, so the sockets must notice a dead connection.
        "socket_timeout": 5,
        "socket_connect_timeout": 5,
        "socket_keepalive": True,
        "socket_keepalive_options": {socket.TCP_KEEPIDLE: 10, socket.TCP_KEEPINTVL: 5, socket.TCP_KEEPCNT: 3},
    },
    # The manual demands the same timeout in all three places.
    result_backend_transport_options={"visibility_timeout": VISIBILITY_S},
    visibility_timeout=VISIBILITY_S,
)


@app.task  # type: ignore[untyped-decorator]
def work(name: str) -> None:
    """Records its name and the worker's clock. It is idempotent, as `task_acks_late` demands."""
    # It takes a while, so that faults strike running tasks too.
    time.sleep(0.3)
    # A task that raises an error is acknowledged too, and would look lost.
    while True:
        with suppress(OSError, RedisError):
            RECORDS.hsetnx("done", name, time.time())
            return
        time.sleep(1)
