"""The client repeats a command after a broken connection. That is harmless for `SET`, and wrong for `INCR`."""

import unittest
import uuid

import redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry

retry = Retry(ConstantBackoff(0.5), 8)
client = redis.Redis(retry=retry, retry_on_error=[redis.ConnectionError])


def test_set():
    key = uuid.uuid4().hex
    client.set(key, 1)
    assert client.get(key) == b"1"


class Counter(unittest.IsolatedAsyncioTestCase):
    async def test_incr(self):
        assert client.incr(uuid.uuid4().hex) == 1
