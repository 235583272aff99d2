"""Runs one module of CPython's tests, and prints a line for `run` about each test."""

import importlib
import json
import sys
import unittest


def report(test: unittest.TestCase, outcome: str) -> None:
    # A test may have left a line unfinished.
    print("\noutcome:", json.dumps([test.id(), outcome[:300]]), flush=True)


class Outcomes(unittest.TestResult):
    """Reports at once, so that a run that ends early keeps its results."""

    outcome = ""

    def startTest(self, test: unittest.TestCase) -> None:
        self.report_problems()
        self.outcome = "did not pass"
        report(test, "did not end")

    def addSuccess(self, test: unittest.TestCase) -> None:
        self.outcome = "ok"

    def stopTest(self, test: unittest.TestCase) -> None:
        self.report_problems()
        report(test, self.outcome)

    def report_problems(self) -> None:
        """Covers subtests and the set-up of a class too, which have their own names."""
        for test, reason in self.skipped:
            self.outcome = f"skipped: {reason}"
            report(test, self.outcome)
        for test, traceback in self.failures + self.errors:
            print(traceback)
            # The exception follows the last frame, and can have several lines.
            lines = traceback.rpartition('\n  File "')[2].splitlines()
            unindented = (line for line in lines[1:] if not line.startswith(" "))
            self.outcome = next(unindented, lines[-1])
            report(test, self.outcome)
        self.skipped, self.failures, self.errors = [], [], []


def main() -> None:
    # As with `python3 -m test`, no test gets an optional resource such as the network.
    vars(importlib.import_module("test.support")).update(use_resources=[], verbose=0)
    module = importlib.import_module(f"test.{sys.argv[1]}")
    outcomes = Outcomes()
    unittest.defaultTestLoader.loadTestsFromModule(module).run(outcomes)
    outcomes.report_problems()
    print("\nall tests have run", flush=True)


if __name__ == "__main__":
    main()
