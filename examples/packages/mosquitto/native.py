"""A broker on loopback and its clients, for the scripts that run without Squall."""

import getpass
import os
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Self

import paho.mqtt.client as mqtt  # type: ignore[import-not-found, import-untyped]

HOST, PORT = "127.0.0.1", 26220


class Broker:
    def __init__(self, settings: str = "", variables: dict[str, str] | None = None, port: int = PORT) -> None:
        self.variables = variables or {}
        self.folder = TemporaryDirectory()
        self.file = Path(self.folder.name, "mosquitto.conf")
        self.log = self.file.with_suffix(".log")
        self.file.write_text(
            f"user {getpass.getuser()}\nlistener {port} {HOST}\nallow_anonymous true\n"
            f"persistence_location {self.folder.name}\n{settings}\n"
        )

    def start(self) -> None:
        with self.log.open("w") as log:
            self.process = subprocess.Popen(["mosquitto", "-c", self.file], stderr=log, env=os.environ | self.variables)
        self.wait_for(" running\n")

    def wait_for(self, text: str, times: int = 1) -> None:
        deadline = time.monotonic() + 20
        while self.log.read_text().count(text) < times:
            if time.monotonic() > deadline:
                print(f"the broker has not logged {text!r}:\n{self.log.read_text()}")
                sys.exit(2)
            time.sleep(0.002)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.folder.cleanup()


def client(name: str, received: list[int] | None = None, port: int = PORT) -> Any:
    """Connects a persistent session of MQTT 3.1.1, which has no limit for the messages in flight."""
    new = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, name, clean_session=False)
    new.max_inflight_messages_set(0)
    if received is not None:
        new.on_message = lambda _, __, message: received.append(int(message.payload))
    new.connect(HOST, port)
    new.loop_start()
    return new
