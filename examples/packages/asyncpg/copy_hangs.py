"""A large COPY ignores its timeout and never ends if the server closes the connection. `--no-fault` omits that close."""

import asyncio
import sys

import asyncpg  # type: ignore[import-not-found]

from native import server

TIMEOUT_S = 5


async def hangs(url: str) -> bool:
    con, admin = await asyncpg.connect(url), await asyncpg.connect(url)
    # The default makes the server slower than the client, as indexes or a slow disk would. So the buffers fill.
    await con.execute("CREATE TABLE entries (data text, delay text DEFAULT pg_sleep(0.005)::text)")
    records = [("x" * 100_000,)] * 300
    copy = asyncio.create_task(
        con.copy_records_to_table("entries", records=records, columns=["data"], timeout=TIMEOUT_S)
    )
    await asyncio.sleep(0.5)
    if "--no-fault" not in sys.argv:
        await admin.execute("SELECT pg_terminate_backend($1)", con.get_server_pid())
    await asyncio.wait([copy], timeout=4 * TIMEOUT_S)
    if copy.done():
        print(f"the COPY ended with {copy.exception() or copy.result()!r}")
        return False
    print(f"the COPY still waits after {4 * TIMEOUT_S} s, with timeout={TIMEOUT_S} and is_closed()={con.is_closed()}")
    return True


with server() as url:
    sys.exit(asyncio.run(hangs(url)))
