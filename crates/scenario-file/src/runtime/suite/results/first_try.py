"""Reports the first try of a test that pytest-rerunfailures repeats.

A rerun begins with new data, so it passes after a write was done twice.
"""

from __future__ import annotations

import copy
import importlib
from typing import Any


def pytest_runtest_logreport(report: Any) -> None:
    if report.outcome == "rerun":
        failed = copy.copy(report)
        failed.outcome = "failed"
        importlib.import_module("squall_tap").pytest_runtest_logreport(failed)
