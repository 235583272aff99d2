#!/usr/bin/env python3
from antithesis.assertions import always  # type: ignore[import-not-found]
from helper_office import lost

numbers = lost()
always(not numbers, "kept tickets stay valid", {"lost": numbers})
