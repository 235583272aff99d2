"""Creates a stream, publishes to it, or checks that it has each acknowledged message."""

import itertools
import json
import random
import socket
import sys
import time
from base64 import b64decode
from pathlib import Path
from typing import Any

ACKNOWLEDGED = Path("acknowledged")
SERVERS = sys.argv[2].split(",")


def ask(subject: str, body: str) -> Any:
    """Returns the answer to a request, or None. After a failure, the next request goes to any server."""
    address = SERVERS[0]
    inbox = f"inbox.{random.getrandbits(64)}"
    request = f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n"
    try:
        with socket.create_connection((address, 4222), timeout=1) as server:
            lines = server.makefile()
            lines.readline()
            server.sendall(f"CONNECT {{}}\r\nSUB {inbox} 1\r\n{request}".encode())
            for line in lines:
                if line.startswith("MSG"):
                    return json.loads(lines.readline())
    except (OSError, json.JSONDecodeError):
        pass
    random.shuffle(SERVERS)
    return None


def create() -> None:
    stream = {"name": "log", "subjects": ["log"], "num_replicas": len(SERVERS)}
    while "config" not in (ask("$JS.API.STREAM.CREATE.log", json.dumps(stream)) or {}):
        time.sleep(0.5)


def publish() -> None:
    with ACKNOWLEDGED.open("a") as file:
        for number in itertools.count():
            message = f"{socket.gethostname()}-{number}"
            random.shuffle(SERVERS)
            answer = ask("log", message)
            if answer and "error" not in answer:
                print(answer["seq"], message, file=file, flush=True)
            time.sleep(0.1)


def read(position: int) -> str | None:
    """Returns a message. The stream may still lack a leader, so only a clear answer counts."""
    while True:
        answer = ask("$JS.API.STREAM.MSG.GET.log", json.dumps({"seq": position})) or {}
        if "message" in answer:
            return b64decode(answer["message"]["data"]).decode()
        error = answer.get("error", {}).get("description")
        if error == "no message found":
            return None
        if error == "stream not found" and len(SERVERS) == 1:
            sys.exit("the stream is gone")
        random.shuffle(SERVERS)
        time.sleep(0.5)


def check() -> None:
    for line in ACKNOWLEDGED.read_text().splitlines() if ACKNOWLEDGED.exists() else []:
        position, message = line.split()
        if (found := read(int(position))) != message:
            sys.exit(f"{message} was acknowledged at {position}, which now has {found}")


{"create": create, "publish": publish, "check": check}[sys.argv[1]]()
