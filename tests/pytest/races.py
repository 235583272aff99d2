"""A flaky test and a correct one, for `squall test`."""

import os
import threading
import time


def test_sleeps():
    results = []
    threading.Thread(target=lambda: results.append(os.listdir())).start()
    time.sleep(0.02)
    assert results


def test_joins():
    results = []
    thread = threading.Thread(target=results.append, args=[1])
    thread.start()
    thread.join()
    assert results
