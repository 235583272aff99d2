"""A task that records its message."""

import time

import dramatiq  # type: ignore[import-not-found]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import-not-found]
from redis import Redis  # type: ignore[import-not-found]

# With the defaults, the messages of a dead worker come back only after many minutes.
dramatiq.set_broker(RedisBroker(host="redis1", heartbeat_timeout=10_000, maintenance_chance=100_000))
results = Redis("redis1", socket_timeout=4)


@dramatiq.actor(min_backoff=1000, max_backoff=5000, max_retries=1000)  # type: ignore[untyped-decorator]
def work(key: str, number: int) -> None:
    time.sleep(0.1)
    results.rpush(f"done:{key}", number)
