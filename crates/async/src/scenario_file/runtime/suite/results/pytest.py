"""Lets pytest print each result at once, as TAP. Squall then knows which requests belong to which test."""

import itertools
import json
import os
import sysconfig
import traceback
from typing import Any, Dict, Iterator, Optional, Set

# pytest loads its plugins before it captures the output. A worker or a nested pytest must not print a second result.
STREAM = None if "SQUALL_TAP" in os.environ else os.dup(2)
os.environ["SQUALL_TAP"] = "1"

BUILT_IN = (sysconfig.get_path("stdlib") + "/", "<")

numbers = itertools.count(1)
errors: Dict[str, BaseException] = {}
reported: Set[str] = set()
repeated: Set[str] = set()


def pytest_runtest_makereport(item: Any, call: Any) -> None:
    if call.excinfo is not None:
        errors[item.nodeid] = call.excinfo.value


def pytest_runtest_logreport(report: Any) -> None:
    error = errors.pop(report.nodeid, None)
    # A plugin repeats a test whose outcome is "rerun", and a skipped subtest has a context.
    is_skipped = report.skipped and not hasattr(report, "context")
    is_result = report.failed or is_skipped or (report.when == "teardown" and report.nodeid not in repeated)
    if report.outcome == "rerun":
        repeated.add(report.nodeid)
    elif report.when == "setup":
        repeated.discard(report.nodeid)
    if STREAM is None or not is_result or report.nodeid in reported:
        return
    reported.add(report.nodeid)
    name = " ".join(report.nodeid.replace("#", "\\#").split())
    lines = [f"{'not ok' if report.failed else 'ok'} {next(numbers)} - {name}{' # SKIP' if report.skipped else ''}"]
    if report.failed:
        crash = getattr(report.longrepr, "reprcrash", None)
        message = " ".join(str(crash.message if crash else report.longrepr).split())[:300]
        lines += ["  ---", f"  message: {json.dumps(message)}", f"  phase: {report.when}"]
        # The error itself stays in a worker of xdist.
        raised = list(places(error)) or [f"an error at {crash.path}:{crash.lineno}" for crash in [crash] if crash]
        lines += [f"  raised: {place}" for place in raised] + ["  ..."]
    os.write(STREAM, "".join(f"\n{line}" for line in lines).encode(errors="replace") + b"\n")


def places(error: Optional[BaseException]) -> Iterator[str]:
    """Yields the type of each error in a chain, with the outermost line of the project that it has passed."""
    for _ in range(8):
        if error is None:
            return
        lines = ((frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__))
        own = (f"{file}:{line}" for file, line in lines if "-packages/" not in file and not file.startswith(BUILT_IN))
        yield f"{type(error).__name__} at {next(own, 'a library')}"
        error = error.__cause__ or error.__context__
