"""POST /ORDER queues an order. GET / lists the order of each charge."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis  # type: ignore[import-not-found]
from backends import Database, queue


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            queue.rpush("orders", self.path[1:])
            self.answer(202)
        except redis.RedisError:
            self.answer(503)

    def do_GET(self) -> None:
        charges = Database().run("SELECT order_id FROM charges")
        self.answer(200, " ".join(order for (order,) in charges))

    def answer(self, status: int, text: str = "") -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


ThreadingHTTPServer(("", 8080), Shop).serve_forever()
