"""The application. Each actor is idempotent, as the manual demands."""

import time
from contextlib import suppress

import dramatiq  # type: ignore[import-not-found]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import-not-found]
from dramatiq.middleware import CurrentMessage, GroupCallbacks  # type: ignore[import-not-found]
from dramatiq.rate_limits import backends as limits  # type: ignore[import-not-found]
from dramatiq.results import Results, backends  # type: ignore[import-not-found]
from redis import Redis, RedisError  # type: ignore[import-not-found]

REDIS = Redis("redis1", socket_timeout=5, socket_connect_timeout=5)
RESULTS = backends.RedisBackend(client=REDIS)
# By default one command in 1,000 looks for dead workers, which takes an idle cluster many minutes.
BROKER = RedisBroker(client=REDIS, heartbeat_timeout=10_000, maintenance_chance=200_000)
BROKER.add_middleware(CurrentMessage())
BROKER.add_middleware(GroupCallbacks(limits.RedisBackend(client=REDIS)))
BROKER.add_middleware(Results(backend=RESULTS, result_ttl=86_400_000))
dramatiq.set_broker(BROKER)


@dramatiq.actor(store_results=True, min_backoff=500, max_backoff=2000)  # type: ignore[untyped-decorator]
def work(name: str, *_: str) -> str:
    time.sleep(0.2)
    if name.startswith("retried") and not CurrentMessage.get_current_message().options.get("retries"):
        raise dramatiq.Retry
    while True:
        with suppress(RedisError):
            REDIS.rpush("done", name)
            return name
        time.sleep(1)
