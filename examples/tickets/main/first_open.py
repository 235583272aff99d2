#!/usr/bin/env python3
from helper_office import KEPT, ask

KEPT.mkdir()
ask("list")
