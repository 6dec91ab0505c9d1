"""A sale on MySQL, with a Redis lock for each item: shop.py PORT."""

import contextlib
import os
import sys
import threading
import time
import uuid
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import pymysql
import redis

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"
SOLD, SOLD_OUT, BUSY = 200, 409, 429

cache = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=1)
database = urlsplit(os.environ["DATABASE_URL"])
local = threading.local()


def take(key: str, owner: str) -> bool:
    return bool(cache.set(key, owner, nx=True, px=10_000))


@contextlib.contextmanager
def lock(key: str) -> Iterator[None]:
    owner = uuid.uuid4().hex
    deadline = time.monotonic() + 1
    while not take(key, owner):
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.005)
    try:
        yield
    finally:
        cache.eval(RELEASE, 1, key, owner)


@contextlib.contextmanager
def transaction() -> Iterator[pymysql.cursors.Cursor]:
    connection = vars(local).pop("connection", None) or pymysql.connect(
        host=database.hostname,
        port=database.port,
        user=database.username,
        password=database.password or "",
        database=database.path[1:],
        ssl_disabled=True,
    )
    with contextlib.ExitStack() as on_error:
        on_error.callback(connection.close)
        yield connection.cursor()
        connection.commit()
        on_error.pop_all()
    local.connection = connection


def stock_of(cursor: pymysql.cursors.Cursor, item: int) -> int:
    cursor.execute("SELECT stock FROM goods WHERE id = %s", item)
    return cursor.fetchone()[0]


def buy(item: int, user: int) -> int:
    with lock(f"lock:item:{item}"), transaction() as cursor:
        stock = stock_of(cursor, item)
        if stock <= 0:
            return SOLD_OUT
        time.sleep(0.005)  # stands for a call of another service
        cursor.execute("UPDATE goods SET stock = %s WHERE id = %s", (stock - 1, item))
        cursor.execute("INSERT INTO orders VALUES (%s, %s)", (item, user))
        return SOLD


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        query = dict(parse_qsl(urlsplit(self.path).query))
        try:
            status = buy(int(query["item"]), int(query["user"]))
        except TimeoutError:
            status = BUSY
        except (redis.RedisError, pymysql.MySQLError):
            status = 500
        self.send_response_only(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
