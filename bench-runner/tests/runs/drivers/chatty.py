"""A Redis lock whose options add traffic: `pings` with each attempt, `idle` connections, and a `port` of its own."""

import socket
import threading
import time
import uuid

from driver import Held, serve


class Chatty:
    def __init__(self, request):
        server, self.options = request["servers"][0], request["options"]
        self.address = (server["host"], self.options.get("port", server["port"]))
        self.idle = [socket.create_connection(self.address) for _ in range(self.options.get("idle", 0))]
        self.local, self.password = threading.local(), server["password"]

    def ask(self, command, pings=0):
        if not hasattr(self.local, "file"):
            self.local.file = socket.create_connection(self.address).makefile("rwb")
            if self.password:
                self.ask(f"AUTH {self.password}")
        self.local.file.write(b"PING\r\n" * pings + command.encode() + b"\r\n")
        self.local.file.flush()
        return [self.local.file.readline() for _ in range(pings + 1)][-1]

    def acquire(self, request):
        key, deadline = request["key"], time.monotonic() + request["timeout_ms"] / 1000
        command = f"SET {key} {uuid.uuid4()} NX PX {request['lease_ms']}"
        while self.ask(command, self.options.get("pings", 0)) != b"+OK\r\n":
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.02)
        return Held(lambda: "removed" if self.ask(f"DEL {key}") == b":1\r\n" else "not-held")

    def close(self):
        for connection in self.idle:
            connection.close()


serve("chatty", "1", Chatty)
