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


def ask(subject: str, body: str) -> Any:
    """Sends a request to any server. Returns its answer, or None."""
    address = random.choice(sys.argv[2].split(","))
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
    return None


def create() -> None:
    replicas = len(sys.argv[2].split(","))
    stream = {"name": "log", "subjects": ["log"], "num_replicas": replicas}
    while "config" not in (ask("$JS.API.STREAM.CREATE.log", json.dumps(stream)) or {}):
        time.sleep(0.5)


def publish() -> None:
    with ACKNOWLEDGED.open("a") as file:
        for number in itertools.count():
            message = f"{socket.gethostname()}-{number}"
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
        if error == "stream not found" and "," not in sys.argv[2]:
            sys.exit("the stream is gone")
        time.sleep(0.5)


def check() -> None:
    for line in ACKNOWLEDGED.read_text().splitlines() if ACKNOWLEDGED.exists() else []:
        position, message = line.split()
        if (found := read(int(position))) != message:
            sys.exit(f"{message} was acknowledged at {position}, which now has {found}")


{"create": create, "publish": publish, "check": check}[sys.argv[1]]()
