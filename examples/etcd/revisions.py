"""Puts and deletes a key in turn, and demands a higher revision for each change."""

import itertools
import sys
import time
from contextlib import suppress

from gateway import ERRORS, post

last = 0
for method in itertools.cycle(["put", "deleterange"]):
    with suppress(*ERRORS):
        response = post(sys.argv[1], f"kv/{method}", key="eA==")
        revision, is_change = int(response["header"]["revision"]), method == "put" or "deleted" in response
        if revision < last + is_change:
            sys.exit(f"the revision has decreased: a {method} got {revision} after {last}")
        last = revision
    time.sleep(int(sys.argv[2]) / 1000)
