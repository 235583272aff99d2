"""A delayed message does not run after a restart of Redis. Exits with 1 if the bug shows."""

import sys

from native import BROKER, HAS_FAULT, cluster, events, held, require, wait, work

with cluster() as nodes:
    worker = nodes.start_worker()
    work.send_with_options(args=["victim"], delay=15_000)
    require(lambda: BROKER.client.keys("dramatiq:__acks__.*.DQ"))
    if HAS_FAULT:
        # This outlasts the retries of redis-py, and ends before the message is due.
        nodes.restart_redis(10)
    work.send_with_options(args=["later"], delay=100)
    require(lambda: "later ends" in events())
    has_run = wait(50, lambda: "victim ends" in events())
    print("events:", events(), "in Redis:", held())
    if not has_run:
        worker.terminate()
        worker.wait()
        nodes.start_worker()
        print("runs after a restart of the worker:", wait(40, lambda: "victim ends" in events()))
sys.exit(not has_run)
