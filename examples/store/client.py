"""A client for the model `map`, by the HTTP API of the store. Each key is a partition of its own."""

import json
import random
import sys
from http.client import HTTPConnection, HTTPException
from urllib.parse import quote


def carry_out(store: HTTPConnection, verb: str, key: str, *texts: str) -> str:
    path = f"/kv/{key}/value" + (f"?expect={quote(texts[0])}" if verb == "swap" else "")
    method = {"get": "GET", "delete": "DELETE"}.get(verb, "PUT")
    store.request(method, path, texts[-1] if texts else None)
    response = store.getresponse()
    body = response.read().decode()
    match verb, response.status:
        case "get", 200 | 404:
            return f"ok {json.dumps(body if response.status == 200 else None)}"
        case "swap", 204 | 409:
            return f"ok {json.dumps(response.status == 204)}"
        case _, 204:
            return "ok"
    raise HTTPException(body)


def main() -> None:
    addresses = sys.argv[1].split(",")
    store = None
    for line in sys.stdin:
        answer = "rejected"
        try:
            if store is None:
                store = HTTPConnection(random.choice(addresses), 7401, timeout=2)
                store.connect()
            answer = "unknown"
            answer = carry_out(store, *line.split())
        except (OSError, HTTPException) as error:
            answer, store = f"{answer} {error!r}", None
        print(answer, flush=True)


main()
