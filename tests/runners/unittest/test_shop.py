import os
import time
import unittest


class Shop(unittest.TestCase):
    def test_passes(self) -> None:
        pass

    def test_hurries(self) -> None:
        start = time.monotonic()
        for _ in range(2000):
            os.stat(".")
        if time.monotonic() - start > 0.05:
            self.fail("too slow")

    def test_passes_too(self) -> None:
        pass
