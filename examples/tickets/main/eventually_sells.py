#!/usr/bin/env python3
from helper_office import buy

buy()
