"""The old leader of a stream keeps an unacknowledged message in place of an acknowledged one.

Usage: python3 nats_diverge.py. Takes `nats-server` from PATH, and exits with 1 if the bug shows.
"""

import json
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, chdir, suppress
from pathlib import Path
from typing import Any

NODES = [1, 2, 3]
ROUTES = ",".join(f"nats://127.0.0.1:2662{node}" for node in NODES)


def start(node: int, stack: ExitStack) -> subprocess.Popen[bytes]:
    options = f"--name {node} --addr 127.0.0.1 --port 2642{node} --jetstream --store_dir {node} --log {node}.log"
    options += f" --cluster_name test --cluster nats://127.0.0.1:2662{node} --routes {ROUTES}"
    server = subprocess.Popen(["nats-server", *options.split()])
    stack.callback(server.wait)
    stack.callback(server.kill)
    return server


def ask(node: int, subject: str, body: str = "") -> Any:
    """Returns the response, which is empty after a timeout."""
    with suppress(OSError), socket.create_connection(("127.0.0.1", 26420 + node), timeout=1) as server:
        server.sendall(f"CONNECT {{}}\r\nSUB inbox 1\r\nPUB {subject} inbox {len(body)}\r\n{body}\r\n".encode())
        return next((json.loads(line) for line in server.makefile() if line.startswith("{")), {})
    return {}


def wait_for_leader(node: int) -> int:
    for _ in range(60):
        ask(node, "$JS.API.STREAM.CREATE.log", '{"name":"log","num_replicas":3}')
        if leader := ask(node, "$JS.API.STREAM.INFO.log").get("cluster", {}).get("leader"):
            return int(leader)
        time.sleep(0.5)
    print("the stream has no leader")
    sys.exit(2)


def stored(node: int) -> list[str]:
    block = Path(f"{node}/jetstream/$G/streams/log/msgs/1.blk").read_bytes()
    return [message for message in ["first", "unanswered", "acknowledged", "last"] if message.encode() in block]


with tempfile.TemporaryDirectory() as directory, chdir(directory), ExitStack() as stack:
    servers = {node: start(node, stack) for node in NODES}
    old = wait_for_leader(1)
    followers = [node for node in NODES if node != old]
    print("first:", ask(old, "log", "first"))
    time.sleep(2)

    # The kills and the pause stand in for a partition that cuts off the leader.
    for node in followers:
        servers[node].kill()
        servers[node].wait()
    print("unanswered:", ask(old, "log", "unanswered"))
    servers[old].send_signal(signal.SIGSTOP)
    for node in followers:
        start(node, stack)
    new = wait_for_leader(followers[0])
    servers[old].send_signal(signal.SIGCONT)
    time.sleep(5)

    print("acknowledged:", ask(new, "log", "acknowledged"))
    print("last:", ask(new, "log", "last"))
    time.sleep(10)
    for node in NODES:
        print(f"server {node}{' (the old leader)' if node == old else ''} has", stored(node))
    sys.exit("unanswered" in stored(old) and stored(old) != stored(new))
