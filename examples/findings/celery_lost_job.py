"""Celery loses a job with `task_acks_late` if its worker dies between BRPOP and the write to `unacked`.

Usage: python3 celery_lost_job.py [--later]. Needs `celery[redis]` and `redis-server`, and exits with 1 if the bug shows.
With `--later`, the worker dies while it runs the job, and the next worker repeats that job.
"""

import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from celery import Celery  # type: ignore[import-not-found]
from redis import Redis  # type: ignore[import-not-found]

PORT = 26320
REDIS = Redis("127.0.0.1", PORT)
app = Celery(broker=f"redis://127.0.0.1:{PORT}", task_acks_late=True)
app.conf.broker_transport_options = {"visibility_timeout": 5}


@app.task(name="job")  # type: ignore[untyped-decorator]
def job() -> None:
    time.sleep(3)
    REDIS.incr("done")


def start(command: list[str], stack: ExitStack) -> subprocess.Popen[bytes]:
    process = subprocess.Popen(command, cwd=Path(__file__).parent, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def start_worker(stack: ExitStack) -> subprocess.Popen[bytes]:
    # Mingling has a BRPOP of its own, which `is_in_brpop` would take for that of the jobs.
    options = f"-A {Path(__file__).stem} worker --pool solo --without-mingle"
    return start([sys.executable, "-m", "celery", *options.split()], stack)


def is_in_brpop() -> bool:
    return bool(REDIS.info("clients")["blocked_clients"])


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory, ExitStack() as stack:
        start(["redis-server", "--bind", "127.0.0.1", "--port", str(PORT), "--dir", directory], stack)
        time.sleep(1)
        # A BRPOP lasts only a second, so the producer connects beforehand.
        job.apply_async(queue="unused")
        worker = start_worker(stack)
        while not is_in_brpop():
            assert worker.poll() is None
            time.sleep(0.01)
        if "--later" not in sys.argv:
            # Redis still responds to the BRPOP, but the worker never reads that response.
            worker.send_signal(signal.SIGSTOP)
        job.delay()
        time.sleep(1)
        worker.kill()
        time.sleep(6)
        start_worker(stack)
        time.sleep(20)
        done = int(REDIS.get("done") or 0)
        print(f"done: {done}, queued: {REDIS.llen('celery')}, unacked: {REDIS.hlen('unacked')}")
        sys.exit(done == 0)
