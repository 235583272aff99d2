"""Reads 40 pages of five products each, and makes one deposit among them."""

import os
import sys
from http.client import HTTPConnection

api = HTTPConnection("api1", 8000, timeout=30)


def request(method: str, path: str) -> str:
    api.request(method, path)
    response = api.getresponse()
    body = response.read().decode()
    if response.status != 200:
        sys.exit(f"{method} {path}: status {response.status}")
    return body


account = os.urandom(16).hex()
for page in range(40):
    if page == 20:
        request("POST", f"/deposits/{account}")
    request("GET", f"/pages/{page}")
if (balance := request("GET", f"/balances/{account}")) != "10":
    sys.exit(f"the balance is {balance} after one deposit of 10")
