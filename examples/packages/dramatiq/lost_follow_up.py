"""A retry, the rest of a pipeline and a group's callback vanish while Redis restarts. Exits with 1 if the bug shows."""

import sys

from dramatiq import group  # type: ignore[import-not-found]

from native import HAS_FAULT, cluster, events, held, require, wait, work

EXPECTED = {"retried ends", "second ends", "callback ends"}

with cluster() as nodes:
    work.send("retried", seconds=2, failures=1)
    (work.message("first", seconds=2) | work.message_with_options(args=("second",), pipe_ignore=True)).run()
    members = group([work.message("member", seconds=2)])
    members.add_completion_callback(work.message("callback"))
    members.run()
    nodes.start_worker()
    require(lambda: len(events()) >= 3)
    if HAS_FAULT:
        # This outlasts the actors and the retries of redis-py.
        nodes.restart_redis(12)
    work.send("later")
    require(lambda: "later ends" in events())
    wait(50, lambda: set(events()) >= EXPECTED)
    missing = sorted(EXPECTED - set(events()))
    print("missing:", missing, "in Redis:", held())
sys.exit(bool(missing))
