"""The job. A worker cannot import it from the main module of the client."""

import time


def work(name: str) -> str:
    # It takes a while, so that faults strike running jobs too.
    time.sleep(0.5)
    return name
