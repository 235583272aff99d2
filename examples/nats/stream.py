"""Creates a stream, or is its client for the model `messages`. Each key is a subject."""

import json
import random
import socket
import sys
import time
from base64 import b64decode
from pathlib import Path
from typing import Any

BATCH = 8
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
    stream = {"name": "log", "subjects": ["log.*"], "num_replicas": len(SERVERS)}
    while "config" not in (ask("$JS.API.STREAM.CREATE.log", json.dumps(stream)) or {}):
        time.sleep(0.5)


def send(key: str, message: str) -> None:
    answer = ask(f"log.{key}", message)
    print("ok" if answer and "error" not in answer else f"unknown {answer}", flush=True)


def receive(key: str) -> None:
    """Reads on from the last position. That is in a file, because a client restarts after a timeout."""
    file = Path(f"position-{key}")
    position = int(file.read_text()) if file.exists() else 0
    messages = []
    for _ in range(BATCH):
        request = json.dumps({"seq": position + 1, "next_by_subj": f"log.{key}"})
        answer = ask("$JS.API.STREAM.MSG.GET.log", request) or {}
        if "message" not in answer:
            break
        messages.append(int(b64decode(answer["message"]["data"])))
        position = answer["message"]["seq"]
    # In a cluster the stream may only lack a leader, so only a clear answer counts.
    error = answer.get("error", {}).get("description")
    is_gone = error == "stream not found" and len(SERVERS) == 1
    is_clear = messages or is_gone or error == "no message found"
    print(f"ok {messages}" if is_clear else f"rejected {error}", flush=True)
    file.write_text(str(position))


def serve() -> None:
    for line in sys.stdin:
        random.shuffle(SERVERS)
        match line.split():
            case ["send", key, message]:
                send(key, message)
            case ["receive", key]:
                receive(key)


{"create": create, "serve": serve}[sys.argv[1]]()
