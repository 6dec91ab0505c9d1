"""Connections to the servers in REDIS_URL and DATABASE_URL."""

import contextlib
import importlib
import os
import queue
from urllib.parse import unquote, urlsplit

import redis

# Both libraries offer TLS without verifying it, yet parse all trusted certificates for each connection.
os.environ["SSL_CERT_FILE"] = os.devnull
if database := os.environ.get("DATABASE_URL"):
    library = importlib.import_module("pymysql" if database.startswith("mysql") else "pg8000.dbapi")

cache = redis.Redis.from_url(os.environ.get("REDIS_URL", "redis://"), socket_timeout=1, socket_connect_timeout=1)
idle = queue.LifoQueue()


def connect():
    url = urlsplit(database)
    user, password = unquote(url.username), unquote(url.password or "")
    return library.connect(host=url.hostname, port=url.port, user=user, password=password, database=url.path[1:])


@contextlib.contextmanager
def transaction():
    """Yields a function that executes a statement. Neither library sends BEGIN before that."""
    try:
        connection = idle.get_nowait()
    except queue.Empty:
        connection = connect()
    cursor = connection.cursor()

    def execute(statement, *values):
        cursor.execute(statement, values)
        return cursor.fetchone()[0] if cursor.description else cursor.rowcount

    try:
        yield execute
        connection.commit()
    except BaseException:
        with contextlib.suppress(Exception):
            connection.close()
        raise
    idle.put(connection)
