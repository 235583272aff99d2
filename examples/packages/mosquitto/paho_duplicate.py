"""Shows on the real kernel that paho-mqtt publishes a message with QoS 2 twice if an attempt to reconnect fails.

A proxy loses the PUBCOMP. It then refuses one connection, unless the argument is `calm`. Exit code 1 shows the bug.
"""

import select
import socket
import sys
import time
from threading import Thread

from native import HOST, PORT, Broker, client

PUBCOMP = 0x70


def forward(near: socket.socket, until: int | None) -> None:
    with near, socket.create_connection((HOST, PORT)) as far:
        while True:
            source = select.select([near, far], [], [])[0][0]
            data = source.recv(4096)
            if not data or data[0] == until:
                return
            (far if source is near else near).sendall(data)


def proxy(listener: socket.socket) -> None:
    forward(listener.accept()[0], until=PUBCOMP)
    if sys.argv[1:] != ["calm"]:
        listener.accept()[0].close()
    forward(listener.accept()[0], until=None)


with Broker():
    Thread(target=proxy, args=(socket.create_server((HOST, PORT + 1)),), daemon=True).start()
    received: list[int] = []
    subscriber = client("subscriber", received)
    subscriber.subscribe("news", 2)
    publisher = client("publisher", port=PORT + 1)
    time.sleep(0.5)
    publisher.publish("news", 1, 2)
    time.sleep(6)
    print(f"published [1], received {received}")
sys.exit(len(received) > 1)
