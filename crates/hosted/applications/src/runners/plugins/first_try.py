"""Reports the first try of a test that a plugin repeats.

A rerun begins with new data, so it passes after a write was done twice.
"""

from __future__ import annotations

import copy
import importlib
import os
from collections.abc import Generator
from typing import Any

# Those of pytest-rerunfailures and pytest-retry.
REPEATED = ("rerun", "retried")

# The plugin `flaky` logs no report of a try that it repeats.
unlogged: dict[str, Any] = {}


def pytest_runtest_makereport(item: Any) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.when == "setup" and item.nodeid in unlogged:
        earlier = unlogged.pop(item.nodeid)
        # A later hook may have made it a skip.
        if earlier.failed:
            report_failure(earlier)
    if report.failed:
        unlogged[item.nodeid] = report


# For the type checker, the name `pytest` is the file beside this one.
importlib.import_module("pytest").hookimpl(hookwrapper=True)(pytest_runtest_makereport)


def pytest_runtest_logreport(report: Any) -> None:
    if report.nodeid in unlogged and unlogged[report.nodeid] is report:
        del unlogged[report.nodeid]
    if report.outcome in REPEATED:
        report_failure(report)


def report_failure(report: Any) -> None:
    failed = copy.copy(report)
    failed.outcome = "failed"
    tap = importlib.import_module("squall_tap")
    tap.pytest_runtest_logreport(failed)
    if tap.STREAM is not None:
        name = " ".join(report.nodeid.split())
        os.write(tap.STREAM, f"\n# retried {name}\n".encode(errors="replace"))
