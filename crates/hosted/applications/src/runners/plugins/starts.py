"""Prints the start of each test. Squall then adds no delay to the collection."""

from __future__ import annotations

import importlib
import os


def pytest_runtest_logstart(nodeid: str) -> None:
    stream = importlib.import_module("squall_tap").STREAM
    if stream is not None:
        name = " ".join(nodeid.split())
        os.write(stream, f"\n# started {name}\n".encode(errors="replace"))
    importlib.import_module("squall_selection").reseed()
