"""Lets pytest print each result at once, as TAP.

Squall then knows which requests belong to which test.
"""

from __future__ import annotations

import itertools
import json
import os
import sysconfig
import traceback
from collections.abc import Iterator
from typing import Any

# pytest loads its plugins before it captures the output.
# A worker or a nested pytest must not print a second result.
STREAM = None if "SQUALL_TAP" in os.environ else os.dup(2)
os.environ["SQUALL_TAP"] = "1"

BUILT_IN = (sysconfig.get_path("stdlib") + "/", "<")

numbers = itertools.count(1)
errors: dict[str, BaseException] = {}
reported: set[str] = set()
repeated: set[str] = set()


def pytest_runtest_makereport(item: Any, call: Any) -> None:
    if call.excinfo is not None:
        errors[item.nodeid] = call.excinfo.value


def pytest_runtest_logreport(report: Any) -> None:
    error = errors.pop(report.nodeid, None)
    if report.outcome == "rerun":
        repeated.add(report.nodeid)
    elif report.when == "setup":
        repeated.discard(report.nodeid)
    if STREAM is None or not is_result(report) or report.nodeid in reported:
        return
    reported.add(report.nodeid)
    name = " ".join(report.nodeid.replace("#", "\\#").split())
    test = f"{next(numbers)} - {name}{' # SKIP' if report.skipped else ''}"
    text = f"not ok {test}\n{reason(report, error)}" if report.failed else f"ok {test}"
    os.write(STREAM, f"\n{text}\n".encode(errors="replace"))


def is_result(report: Any) -> bool:
    # Only the report of a subtest has a context.
    is_skipped = report.skipped and not hasattr(report, "context")
    is_over = report.when == "teardown" and report.nodeid not in repeated
    return bool(report.failed or is_skipped or is_over)


def reason(report: Any, error: BaseException | None) -> str:
    crash = getattr(report.longrepr, "reprcrash", None)
    message = " ".join(str(crash.message if crash else report.longrepr).split())
    raised = list(places(error))
    # The error itself stays in a worker of xdist.
    if crash and not raised:
        raised = [f"an error at {crash.path}:{crash.lineno}"]
    lines = ["---", f"message: {json.dumps(message[:300])}", f"phase: {report.when}"]
    lines += [f"raised: {place}" for place in raised] + ["..."]
    return "\n".join(f"  {line}" for line in lines)


def places(error: BaseException | None) -> Iterator[str]:
    """Yields the type of each error in a chain, with its line."""
    for _ in range(8):
        if error is None:
            return
        yield f"{type(error).__name__} at {outermost_own_line(error)}"
        error = error.__cause__ or error.__context__


def outermost_own_line(error: BaseException) -> str:
    for frame, line in traceback.walk_tb(error.__traceback__):
        file = frame.f_code.co_filename
        if "-packages/" not in file and not file.startswith(BUILT_IN):
            return f"{file}:{line}"
    return "a library"
