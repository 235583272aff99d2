#!/usr/bin/env python3
import sys

from helper_office import lost

if numbers := lost():
    sys.exit(f"the tickets {numbers} are lost")
