"""An API that repeats each failed query, also an INSERT that may have committed."""

import logging
import os
import time
from typing import Any

import psycopg2  # type: ignore[import-untyped]
from fastapi import FastAPI, HTTPException  # type: ignore[import-not-found]
from pydantic import BaseModel, NonNegativeInt  # type: ignore[import-not-found]

log = logging.getLogger("uvicorn.error")
app = FastAPI(title="wallet")


def query(sql: str, *args: object) -> Any:
    for attempt in range(5):
        try:
            db = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=3)
            try:
                with db, db.cursor() as cur:
                    cur.execute(sql, args)
                    return cur.fetchall() if cur.description else None
            finally:
                db.close()
        except (psycopg2.OperationalError, psycopg2.InterfaceError) as e:
            log.warning("database error, retrying: %s", str(e).splitlines()[0])
            time.sleep(0.2 * 2**attempt)
    raise HTTPException(503, "database unavailable")


class Deposit(BaseModel):  # type: ignore[misc]
    amount: NonNegativeInt


@app.post("/accounts/{name}/deposits", status_code=201)  # type: ignore[untyped-decorator]
def deposit(name: str, body: Deposit) -> dict[str, bool]:
    query("INSERT INTO entries (account, amount) VALUES (%s, %s)", name, body.amount)
    return {"ok": True}


@app.get("/accounts/{name}")  # type: ignore[untyped-decorator]
def account(name: str) -> dict[str, int]:
    return {"balance": int(query("SELECT coalesce(sum(amount), 0) FROM entries WHERE account = %s", name)[0][0])}
