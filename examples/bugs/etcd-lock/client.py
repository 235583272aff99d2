"""A client for the model `lock`: a key with the lease of a session, which a thread keeps alive."""

import json
import sys
import threading
import time

from gateway import ERRORS, Gateway, encode

TTL = 2
KEY = encode("lock")
lease: str | None = None


def keep_alive() -> None:
    global lease
    etcd = Gateway()
    while True:
        try:
            if lease is None:
                lease = etcd.post("lease/grant", TTL=TTL)["ID"]
            elif "TTL" not in etcd.post("lease/keepalive", ID=lease)["result"]:
                print("the lease has expired", file=sys.stderr, flush=True)
                lease = None
                continue
            time.sleep(TTL / 3)
        except ERRORS:
            time.sleep(0.1)


def carry_out(etcd: Gateway, verb: str, owner: str, lease: str | None) -> str:
    if lease is None:
        return "rejected without a session"
    change: object
    if verb == "acquire":
        compare = {"key": KEY, "target": "CREATE", "create_revision": 0}
        change = {"request_put": {"key": KEY, "value": encode(owner), "lease": lease}}
    else:
        compare = {"key": KEY, "target": "VALUE", "value": encode(owner)}
        change = {"request_delete_range": {"key": KEY}}
    try:
        return f"ok {json.dumps('succeeded' in etcd.post('kv/txn', compare=[compare], success=[change]))}"
    except ERRORS as error:
        return f"unknown {error!r}"


threading.Thread(target=keep_alive, daemon=True).start()
etcd = Gateway()
for line in sys.stdin:
    verb, owner = line.split()
    print(carry_out(etcd, verb, owner, lease), flush=True)
