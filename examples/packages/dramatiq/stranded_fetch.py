"""A message does not run if the response to its fetch is lost. Exits with 1 if the bug shows."""

import sys

from native import HAS_FAULT, cluster, events, held, require, wait, work

with cluster(has_proxy=True) as nodes:
    work.send("victim")
    if HAS_FAULT:
        nodes.lose_response = lambda _, response: b"victim" in response
    worker = nodes.start_worker()
    require(lambda: nodes.lose_response is None)
    work.send("later")
    require(lambda: "later ends" in events())
    has_run = wait(50, lambda: "victim ends" in events())
    print("events:", events(), "in Redis:", held())
    if not has_run:
        worker.terminate()
        worker.wait()
        nodes.start_worker()
        print("runs after a restart of the worker:", wait(40, lambda: "victim ends" in events()))
sys.exit(not has_run)
