"""A group's callback runs early if another member runs twice. Exits with 1 if the bug shows."""

import sys

from dramatiq import group  # type: ignore[import-not-found]

from native import HAS_FAULT, cluster, events, require, work

with cluster(has_proxy=True) as nodes:
    if HAS_FAULT:
        # redis-py then repeats the request, so the message is in the queue twice.
        nodes.lose_response = lambda request, response: b"quick" in request and b"NOSCRIPT" not in response
    members = group([work.message("quick"), work.message("slow", seconds=5)])
    members.add_completion_callback(work.message("callback"))
    members.run()
    nodes.start_worker()
    require(lambda: {"slow ends", "callback ends"} <= set(events()))
    print("events:", events())
    is_early = events().index("callback starts") < events().index("slow ends")
sys.exit(is_early)
