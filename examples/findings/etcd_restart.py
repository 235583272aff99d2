"""A member of etcd does not come back after a crash. Takes `etcd` from PATH, and exits with 1 if the bug shows.

Usage: python3 etcd_restart.py first-boot|torn-wal|torn-db|none
`first-boot` only kills etcd. The next two write the files that a power loss can leave. `none` is an ordinary kill.
"""

import json
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import chdir, contextmanager, suppress
from pathlib import Path
from urllib.request import urlopen

URL, PEER = "http://127.0.0.1:26379", "http://127.0.0.1:26380"
WAL, DB = Path("data/member/wal"), Path("data/member/snap/db")
PAGE = 4096


@contextmanager
def etcd() -> Iterator[None]:
    """Runs a cluster of one member, and ends it with SIGKILL."""
    options = f"--name one --data-dir data --listen-client-urls {URL} --advertise-client-urls {URL}"
    options += f" --listen-peer-urls {PEER} --initial-advertise-peer-urls {PEER} --initial-cluster one={PEER}"
    with open("log", "w") as log:
        server = subprocess.Popen(["etcd", *options.split()], stderr=log)
    try:
        yield
    finally:
        server.kill()
        server.wait()


def accepts_write() -> bool:
    deadline = time.monotonic() + 20
    while time.monotonic() < deadline:
        with suppress(OSError), urlopen(f"{URL}/v3/kv/put", json.dumps({"key": "a2V5"}).encode(), timeout=2):
            return True
        time.sleep(0.5)
    return False


def kill_in_first_boot() -> None:
    deadline = time.monotonic() + 20
    with etcd():
        while not WAL.exists() and time.monotonic() < deadline:
            pass


def kill_after_write() -> None:
    with etcd():
        assert accepts_write()


def tear_wal() -> None:
    """Appends a record whose second half has not reached the disk. All synced records stay intact."""
    kill_after_write()
    with next(WAL.glob("*.wal")).open("r+b") as file:
        records = []
        while (header := file.read(8)) != bytes(8):
            padding = header[7] & 7
            records.append(header + file.read(int.from_bytes(header[:7], "little") + padding))
        file.seek(-8, 1)
        file.write(records[-1][: 8 + len(records[-1][8:]) // 2 + 4])


def tear_db() -> None:
    """Writes the four pages of bbolt's `DB.init`, of which only the two meta pages have reached the disk."""
    pages = b""
    for page in range(2):
        # The magic number, version, page size, flags, root bucket, freelist, number of pages, and transaction.
        meta = struct.pack("<4I5Q", 0xED0CDAED, 2, PAGE, 0, 3, 0, 2, 4, page)
        fnv = 0xCBF29CE484222325
        for byte in meta:
            fnv = (fnv ^ byte) * 0x100000001B3 % 2**64
        pages += (struct.pack("<QHHI", page, 4, 0, 0) + meta + struct.pack("<Q", fnv)).ljust(PAGE, b"\0")
    DB.parent.mkdir(parents=True)
    DB.write_bytes(pages.ljust(4 * PAGE, b"\0"))


CRASHES = {"first-boot": kill_in_first_boot, "torn-wal": tear_wal, "torn-db": tear_db, "none": kill_after_write}

with tempfile.TemporaryDirectory() as directory, chdir(directory):
    CRASHES[sys.argv[1]]()
    with etcd():
        has_recovered = accepts_write()
    print(Path("log").read_text())
print("etcd accepts a write" if has_recovered else "etcd accepts no write for 20 s")
sys.exit(not has_recovered)
