"""Serves the lockbench driver protocol, with one thread for each connection."""

from __future__ import annotations

import json
import os
import socket
import sys
import time
from collections.abc import Callable
from threading import Thread
from typing import Any, Literal, NamedTuple, Protocol, TypedDict

Released = Literal["removed", "not-held", "unverified"]


class Number(float):
    """A decimal in `options`. `str()` gives the digits of the scenario, such as 3.20."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __repr__(self) -> str:
        return self.text


class Server(TypedDict):
    host: str
    port: int
    username: str | None
    password: str | None
    database: int
    tls: bool


class Open(TypedDict):
    topology: str
    servers: list[Server]
    path: str
    sentinel_username: str | None
    sentinel_password: str | None
    workers: int
    session_ms: int
    options: dict[str, Any]


class Acquire(TypedDict):
    key: str
    mode: str
    permits: int
    timeout_ms: int
    lease_ms: int
    renew: bool


class Held(NamedTuple):
    """An acquired lock, with its fencing token if it has one."""

    release: Callable[[], Released]
    token: int | None = None


class Client(Protocol):
    """One instance of a library, shared by its workers. A lock is released on the thread that acquired it."""

    def acquire(self, request: Acquire) -> Held | None:
        """Returns None if the lock was not acquired within the timeout."""

    def close(self) -> None: ...


def redis_arguments(server: Server) -> dict[str, Any]:
    """The keyword arguments of redis.Redis."""
    return {
        "host": server["host"],
        "port": server["port"],
        "username": server["username"],
        "password": server["password"],
        "db": server["database"],
        "ssl": server["tls"],
    }


def serve(library: str, version: str, open_client: Callable[[Open], Client]) -> None:
    """Serves until standard input ends, and then exits."""
    clients: dict[str, Client] = {}

    def answer(request: dict[str, Any], held: dict[int, Held]) -> dict[str, Any]:
        op = request["op"]
        if op == "hello":
            clock_ms = time.time_ns() // 1_000_000
            return {"result": "hello", "protocol": 1, "library": library, "version": version, "clock_ms": clock_ms}
        if op == "open":
            clients[request["client"]] = open_client(request["open"])
            return {"result": "opened"}
        if op == "acquire":
            lock = clients[request["client"]].acquire(request["acquire"])
            if lock is None:
                return {"result": "denied"}
            held[request["id"]] = lock
            return {"result": "granted", "token": lock.token}
        if op == "release":
            return {"result": held.pop(request["id"]).release()}
        if op == "close":
            clients.pop(request["client"]).close()
            return {"result": "closed"}
        raise ValueError(f"unknown op {op}")

    def converse(connection: socket.socket) -> None:
        held: dict[int, Held] = {}
        with connection, connection.makefile("rb") as lines:
            for line in lines:
                try:
                    reply = answer(json.loads(line, parse_float=Number), held)
                except Exception as error:
                    reply = {"result": "error", "message": f"{type(error).__name__}: {error}"}
                connection.sendall(json.dumps(reply).encode() + b"\n")

    def accept() -> None:
        while True:
            Thread(target=converse, args=[listener.accept()[0]]).start()

    listener = socket.socket(socket.AF_UNIX)
    listener.bind(os.environ["LOCKBENCH_SOCKET"])
    listener.listen(1024)
    Thread(target=accept).start()
    sys.stdin.read()
    os._exit(0)
