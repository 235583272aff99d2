"""Charges the orders of the queue. An order stays there until it is paid."""

import time

import redis  # type: ignore[import-not-found]
from backends import Database, queue

CHARGE = "INSERT INTO charges (order_id, cents) VALUES (%s, 999)"

database = Database()
while True:
    try:
        if order := queue.blmove("orders", "orders", 2, "LEFT", "LEFT"):
            # The queue can deliver an order again.
            if not database.run("SELECT 1 FROM charges WHERE order_id = %s", order):
                database.run(CHARGE, order)
            queue.lrem("orders", 1, order)
    except redis.RedisError:
        time.sleep(1)
