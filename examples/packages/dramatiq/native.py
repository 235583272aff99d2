"""What the scripts for the real kernel share: actors, Redis, a worker and a proxy. `--no-fault` omits their fault."""

import os
import select
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, chdir, contextmanager, suppress
from pathlib import Path

import dramatiq  # type: ignore[import-not-found]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import-not-found]
from dramatiq.middleware import GroupCallbacks  # type: ignore[import-not-found]
from dramatiq.rate_limits.backends import RedisBackend  # type: ignore[import-not-found]

HAS_FAULT = "--no-fault" not in sys.argv
PORT = 26300
# The timeout is half the default, and still longer than each outage.
# Each fetch looks for dead workers, so a message that stays behind is not just waiting for the maintenance.
BROKER = RedisBroker(host="127.0.0.1", port=PORT, heartbeat_timeout=30_000, maintenance_chance=1_000_000)
BROKER.add_middleware(GroupCallbacks(RedisBackend(client=BROKER.client)))
dramatiq.set_broker(BROKER)


@dramatiq.actor(min_backoff=500, max_backoff=1000)  # type: ignore[untyped-decorator]
def work(name: str, seconds: float = 0, failures: int = 0) -> None:
    record(f"{name} starts")
    time.sleep(seconds)
    if events().count(f"{name} starts") <= failures:
        raise RuntimeError("this attempt fails")
    record(f"{name} ends")


def record(event: str) -> None:
    with open("events", "a") as file:
        print(event, file=file)


def events() -> list[str]:
    return Path("events").read_text().splitlines()


def wait(seconds: float, is_done: Callable[[], object]) -> bool:
    deadline = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def require(is_done: Callable[[], object]) -> None:
    """Waits for a step of the preparation. Its failure must not look like the bug, whose exit code is 1."""
    if not wait(30, is_done):
        print("the preparation has failed:", events())
        sys.exit(2)


def held() -> list[str]:
    """Returns the hashes that still have messages, including dead letters."""
    return [key.decode() for key in BROKER.client.keys("dramatiq:*.msgs")]


class Cluster:
    def __init__(self, stack: ExitStack, has_proxy: bool) -> None:
        self.stack = stack
        self.redis_port = PORT + 1 if has_proxy else PORT
        self.lose_response: Callable[[bytes, bytes], bool] | None = None
        """The proxy closes the connection in place of the first response for which this holds, given the request."""
        self.start_redis()
        if has_proxy:
            threading.Thread(target=self.accept, args=[socket.create_server(("127.0.0.1", PORT))], daemon=True).start()

    def start(self, command: list[str], ready: str) -> subprocess.Popen[bytes]:
        environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parent)}
        with tempfile.NamedTemporaryFile(dir=".", suffix=".log", delete=False) as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, env=environment)
        self.stack.callback(process.wait)
        self.stack.callback(process.terminate)
        require(lambda: ready in Path(log.name).read_text())
        return process

    def start_redis(self) -> None:
        options = f"--bind 127.0.0.1 --port {self.redis_port} --appendonly yes --appendfsync always"
        self.redis = self.start(["redis-server", *options.split()], "Ready to accept connections")

    def restart_redis(self, seconds: float) -> None:
        self.redis.terminate()
        self.redis.wait()
        time.sleep(seconds)
        self.start_redis()

    def start_worker(self) -> subprocess.Popen[bytes]:
        options = "native --processes 1 --worker-shutdown-timeout 2000"
        return self.start([sys.executable, "-m", "dramatiq", *options.split()], "Worker process is ready")

    def accept(self, listener: socket.socket) -> None:
        while True:
            threading.Thread(target=self.forward, args=[listener.accept()[0]], daemon=True).start()

    def forward(self, client: socket.socket) -> None:
        with client, suppress(OSError), socket.create_connection(("127.0.0.1", self.redis_port)) as server:
            request = b""
            while True:
                source = select.select([client, server], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                if source is client:
                    request = data
                elif self.lose_response and self.lose_response(request, data):
                    self.lose_response = None
                    return
                (server if source is client else client).sendall(data)


@contextmanager
def cluster(has_proxy: bool = False) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as directory, chdir(directory), ExitStack() as stack:
        Path("events").touch()
        yield Cluster(stack, has_proxy)
