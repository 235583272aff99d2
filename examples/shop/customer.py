"""Places orders during the faults, and checks the charges after them."""

import itertools
import sys
import time
from collections import Counter
from http.client import HTTPException
from pathlib import Path
from urllib.request import urlopen

SHOP = "http://web:8080/"
ACCEPTED = Path("accepted")


def place(order: str) -> bool:
    try:
        urlopen(SHOP + order, data=b"", timeout=3).close()
    except (OSError, HTTPException):
        return False
    with ACCEPTED.open("a") as file:
        file.write(f"{order}\n")
    return True


def order() -> None:
    for number in itertools.count(1):
        place(f"order-{number}")
        time.sleep(0.5)


def check() -> None:
    # The queue keeps its order, so this one is charged last.
    while not place("last"):
        time.sleep(1)
    while "last" not in (charges := Counter(urlopen(SHOP).read().decode().split())):
        time.sleep(1)
    for order in [*ACCEPTED.read_text().split(), *charges]:
        if charges[order] != 1:
            sys.exit(f"{order} was charged {charges[order]} times")


{"order": order, "check": check}[sys.argv[1]]()
