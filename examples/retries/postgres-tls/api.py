import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2  # type: ignore[import-untyped]

DATABASE = "postgres://postgres@db1?sslmode=require&connect_timeout=3"
PRICE = "SELECT price FROM products WHERE id = %s"
BALANCE = "SELECT coalesce(sum(amount), 0) FROM entries WHERE account = %s"
DEPOSIT = "INSERT INTO entries VALUES (%s, 10) RETURNING amount"

idle: list[Any] = []


def query(sql: str, value: object) -> object:
    try:
        connection = idle.pop()
    except IndexError:
        connection = psycopg2.connect(DATABASE)
        connection.autocommit = True
    with connection.cursor() as cursor:
        cursor.execute(sql, [value])
        result = cursor.fetchone()[0]
    idle.append(connection)
    return result


def call(sql: str, value: object) -> str:
    retries = 2
    for _ in range(retries):
        try:
            return str(query(sql, value))
        except psycopg2.Error:
            print("retrying", sql)
            time.sleep(0.1)
    return str(query(sql, value))


class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def respond(self) -> None:
        _, resource, key = self.path.split("/")
        try:
            if resource == "pages":
                body = ",".join(call(PRICE, int(key) * 5 + row) for row in range(5))
            else:
                body = call(DEPOSIT if resource == "deposits" else BALANCE, key)
            self.send_response_only(200)
        except psycopg2.Error:
            body = "the database is unavailable"
            self.send_response_only(503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_GET = do_POST = respond


ThreadingHTTPServer(("", 8000), Api).serve_forever()
