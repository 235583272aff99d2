"""Lets unittest print each start and result at once, and run the listed tests.

This file is installed as the package `unittest`, because `python3 -S` loads no
`sitecustomize`. It puts the real package in its own place.
"""

from __future__ import annotations

import copy
import functools
import importlib.machinery
import importlib.util
import itertools
import json
import os
import sys
import traceback
from collections.abc import Iterator
from typing import Any

PLUGINS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BUILT_IN = (os.path.dirname(os.__file__) + "/", "<")
IS_NESTED = "SQUALL_TAP" in os.environ

numbers = itertools.count(1)
stream: int | None = None
is_running = False


def load_real_package() -> Any:
    path = [entry for entry in sys.path if os.path.abspath(entry) != PLUGINS]
    spec = importlib.machinery.PathFinder.find_spec("unittest", path)
    if spec is None or spec.loader is None:
        raise ModuleNotFoundError("No module named 'unittest'", name="unittest")
    package = sys.modules["unittest"] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    return package


unittest = load_real_package()
plain_run = unittest.TextTestRunner.run
# It must see the calls of `random.seed` while the tests are imported.
selection = importlib.import_module("squall_selection")


@functools.wraps(plain_run)
def run(self: Any, test: Any) -> Any:
    global stream, is_running
    # Not at the import: pytest, and programs that start a runner, import unittest too.
    if stream is None and not IS_NESTED and "SQUALL_TAP" not in os.environ:
        stream = os.dup(2)
        os.environ["SQUALL_TAP"] = "1"
    if stream is None or is_running:
        return plain_run(self, test)
    make_result, tap = self._makeResult, Tap(stream)
    self._makeResult = lambda: tap.listen(make_result())
    is_running = True
    try:
        return plain_run(self, selected(test))
    finally:
        is_running = False
        self._makeResult = make_result


unittest.TextTestRunner.run = run


def selected(suite: Any) -> Any:
    if not os.environ.get("SQUALL_TESTS") and not os.environ.get("SQUALL_SKIPPED"):
        return suite
    chosen = selection.select(list(paths(suite)), lambda path: name_of(path[-1]))
    return unittest.TestSuite(regrouped(chosen))


def paths(test: Any) -> Iterator[tuple[Any, ...]]:
    """Yields each test after the suites around it, which may set something up."""
    if not isinstance(test, unittest.BaseTestSuite):
        yield (test,)
        return
    # Django's parallel suite keeps its tests elsewhere, so a copy would run them all.
    around = () if hasattr(test, "subsuites") else (test,)
    for child in test:
        yield from (around + path for path in paths(child))


def regrouped(chosen: list[tuple[Any, ...]]) -> Iterator[Any]:
    for _, neighbors in itertools.groupby(chosen, lambda path: id(path[0])):
        group = list(neighbors)
        if len(group[0]) == 1:
            yield from (path[0] for path in group)
        else:
            suite = copy.copy(group[0][0])
            suite._tests = list(regrouped([path[1:] for path in group]))
            yield suite


def name_of(test: Any) -> str:
    return " ".join(str(test).split())


class Tap:
    """Hears the calls of a `TestResult`, and prints one result for each test."""

    def __init__(self, stream: int) -> None:
        # A test may replace `os.write` with a mock.
        self.write = functools.partial(os.write, stream)
        # A test may also change the directory.
        self.root = os.path.join(os.getcwd(), "")
        self.test: Any = None
        self.directive: str | None = None
        self.reason: str | None = None

    def listen(self, result: Any) -> Any:
        events = ["Success", "Error", "Failure", "SubTest", "Skip"]
        events += ["ExpectedFailure", "UnexpectedSuccess"]
        for name in ["startTest", "stopTest"] + [f"add{event}" for event in events]:
            if hasattr(result, name):
                setattr(result, name, self.hearing(name, getattr(result, name)))
        return result

    def hearing(self, event: str, method: Any) -> Any:
        def heard(test: Any, *args: Any, **options: Any) -> Any:
            self.hear(event, test, [*args, *options.values()])
            return method(test, *args, **options)

        return heard

    def hear(self, event: str, test: Any, args: list[Any]) -> None:
        if event == "startTest":
            self.start(test)
        elif event == "stopTest":
            self.stop()
        elif self.test is not None:
            self.note(event, test, args)
        else:
            # The fixture of a class or a module has a result, but no start.
            self.start(test)
            self.note(event, test, args)
            self.stop()

    def start(self, test: Any) -> None:
        self.test, self.directive, self.reason = test, None, None
        self.print(f"# started {name_of(test)}")
        selection.reseed()

    def note(self, event: str, test: Any, args: list[Any]) -> None:
        if event in ("addError", "addFailure", "addSubTest") and args[-1]:
            self.reason = self.reason or reason(name_of(test), self.root, *args[-1])
        elif event == "addUnexpectedSuccess":
            self.reason = self.reason or block("unexpected success", [])
        elif event in ("addSkip", "addExpectedFailure") and test is self.test:
            self.directive = " # SKIP"
        else:
            self.directive = self.directive or ""

    def stop(self) -> None:
        test, self.test = self.test, None
        # An interrupted test has no result.
        if test is None or (self.reason is None and self.directive is None):
            return
        point = f"{next(numbers)} - " + name_of(test).replace("#", "\\#")
        failed = f"not ok {point}\n{self.reason}"
        self.print(failed if self.reason else f"ok {point}{self.directive}")

    def print(self, text: str) -> None:
        self.write(f"\n{text}\n".encode(errors="replace"))


def reason(name: str, root: str, kind: Any, error: Any, trace: Any) -> str:
    place = outermost_own_line(trace, root)
    # Unlike `str`, this survives an error that cannot be printed.
    message = "".join(traceback.format_exception_only(kind, error))
    is_fixture = name.startswith(("setUpClass (", "setUpModule ("))
    details = [f"phase: {'setup' if is_fixture else 'call'}"]
    details += [f"raised: {kind.__name__} at {place or 'a library'}"]
    return block(f"{place}: {message}" if place else message, details)


def block(message: str, details: list[str]) -> str:
    text = json.dumps(" ".join(message.split())[:300])
    lines = ["---", f"message: {text}", *details, "..."]
    return "\n".join(f"  {line}" for line in lines)


def outermost_own_line(trace: Any, root: str) -> str | None:
    for frame, line in traceback.walk_tb(trace):
        file = frame.f_code.co_filename
        if "-packages/" not in file and not file.startswith(BUILT_IN):
            start = len(root) if file.startswith(root) else 0
            return f"{file[start:]}:{line}"
    return None
