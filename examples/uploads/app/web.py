"""`PUT /NAME` stores an upload for the worker. `GET /NAME` tells whether the worker has finished it."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

UPLOADS = Path("/uploads")


class Handler(BaseHTTPRequestHandler):
    timeout = 2

    def do_PUT(self) -> None:
        final = UPLOADS / f"{Path(self.path).name}.json"
        # The planted bug: the file has its final name from its first byte on.
        path = final.with_suffix(".part") if os.environ["FIXED"] else final
        left = int(self.headers["Content-Length"])
        with path.open("wb", buffering=0) as file:
            while left and (chunk := self.rfile.read(min(left, 4096))):
                left -= file.write(chunk)
        if left:
            path.unlink()
            return
        if path != final:
            path.rename(final)
        self.answer(201)

    def do_GET(self) -> None:
        self.answer(200 if (UPLOADS / f"{Path(self.path).name}.done").exists() else 404)

    def answer(self, status: int) -> None:
        self.send_response(status)
        self.end_headers()


HTTPServer(("", 8080), Handler).serve_forever()
