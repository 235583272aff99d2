import os
import time


def test_passes() -> None:
    pass


def test_hurries() -> None:
    start = time.monotonic()
    for _ in range(2000):
        os.stat(".")
    assert time.monotonic() - start <= 0.05, "too slow"


def test_passes_too() -> None:
    pass
