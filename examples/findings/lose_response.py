"""A proxy on loopback that closes one connection in place of a response.

Usage: python3 lose_response.py PORT SERVER_PORT TEXT... Each text selects the first request that contains it.
"""

import select
import socket
import sys
from contextlib import suppress
from threading import Thread

PORT, SERVER_PORT = int(sys.argv[1]), int(sys.argv[2])
texts = [text.encode() for text in sys.argv[3:]]


def forward(client: socket.socket) -> None:
    with client, suppress(OSError), socket.create_connection(("127.0.0.1", SERVER_PORT)) as server:
        while True:
            source = select.select([client, server], [], [])[0][0]
            if not (data := source.recv(65536)):
                return
            (server if source is client else client).sendall(data)
            if source is client and (text := next((text for text in texts if text in data), None)):
                texts.remove(text)
                server.recv(65536)
                print("lost the response to", text.decode(), flush=True)
                return


with socket.create_server(("127.0.0.1", PORT)) as listener:
    while True:
        Thread(target=forward, args=[listener.accept()[0]], daemon=True).start()
