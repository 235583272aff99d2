"""Correct tests with threads, sockets and files."""

import socket
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor


class Jobs(unittest.TestCase):
    def echo(self, text: bytes) -> bytes:
        near, far = socket.socketpair()
        with near, far, tempfile.TemporaryFile() as file:
            near.sendall(text)
            file.write(far.recv(100))
            file.seek(0)
            return file.read()

    def work(self) -> None:
        texts = [b"job %d" % number for number in range(8)]
        with ThreadPoolExecutor(3) as pool:
            self.assertEqual(list(pool.map(self.echo, texts)), texts)


for test in range(int("$SIZE")):
    setattr(Jobs, f"test_{test}", lambda self: self.work())
