"""Requests to the HTTP gateway of etcd. After an error, the next one goes to any member."""

import json
import random
import sys
from base64 import b64encode
from http.client import HTTPConnection, HTTPException
from typing import Any

ERRORS = (OSError, HTTPException)
ADDRESSES = sys.argv[1].split(",")


def encode(text: str) -> str:
    return b64encode(text.encode()).decode()


class Gateway:
    connection: HTTPConnection | None = None

    def post(self, path: str, **request: object) -> Any:
        connection, self.connection = self.connection or HTTPConnection(random.choice(ADDRESSES), 2379, timeout=1), None
        connection.request("POST", f"/v3/{path}", json.dumps(request).encode())
        response = connection.getresponse()
        body = response.read()
        if response.status != 200 or b'"error"' in body or not body:
            raise HTTPException(body.decode())
        self.connection = connection
        return json.loads(body)
