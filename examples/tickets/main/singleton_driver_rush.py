#!/usr/bin/env python3
import os
import subprocess
import time

from helper_office import exchange

for number in range(20):
    if number == 10:
        subprocess.run([os.environ["ANTITHESIS_STOP_FAULTS"], "5"], check=True)
    exchange()
    time.sleep(1)
