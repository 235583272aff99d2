"""A shop with one workflow. It starts half of the orders directly, and the others through a queue."""

import json
import os
import sys
import time
import traceback
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg  # type: ignore[import-not-found]
from dbos import DBOS, Queue, SetWorkflowID  # type: ignore[import-not-found]

DATABASE = f"postgresql://postgres:none@{sys.argv[1]}/shop"
DBOS(config={"name": "shop", "system_database_url": DATABASE, "executor_id": sys.argv[2], "run_admin_server": False})
QUEUE = Queue("orders")


@DBOS.step()  # type: ignore[untyped-decorator]
def work(seconds: float) -> None:
    time.sleep(seconds)


@DBOS.workflow()  # type: ignore[untyped-decorator]
def fulfil() -> None:
    work(0.5)
    work(1.5)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        match self.path.split("/")[1:]:
            case ["start", order]:
                with SetWorkflowID(order):
                    answer = DBOS.start_workflow(fulfil).workflow_id
            case ["enqueue", order]:
                with SetWorkflowID(order):
                    answer = QUEUE.enqueue(fulfil).workflow_id
            case _:
                answer = {
                    each.workflow_id: each.status for each in DBOS.list_workflows(load_input=False, load_output=False)
                }
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_: object) -> None:
        pass


# Each restart costs seconds of CPU time, so it waits for the database here.
while True:
    with suppress(psycopg.OperationalError), psycopg.connect(host=sys.argv[1], user="postgres", connect_timeout=2):
        break
    time.sleep(0.5)
try:
    DBOS.launch()
except Exception:  # noqa: BLE001
    traceback.print_exc(limit=0)
    time.sleep(10)
    os._exit(1)
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
