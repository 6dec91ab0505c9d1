"""A minimal Redis client with one connection for each thread. It never resends a command."""

import hashlib
import select
import socket
import threading


class ServerError(Exception):
    """An error reply. A broken connection or a timeout raises OSError instead."""


FAILURES = (OSError, ServerError)


class Connection:
    def __init__(self, server, timeout):
        self.socket = socket.create_connection((server["host"], server["port"]), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies = self.socket.makefile("rb")

    def is_stale(self):
        """Whether the server closed this idle connection."""
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return bool(poll.poll(0))

    def write(self, command):
        words = [str(word).encode() for word in command]
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(it), it) for it in words))

    def read(self):
        line = self.replies.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, text = line[:1], line[1:-2].decode()
        if kind == b"-":
            raise ServerError(text)
        if kind == b"+":
            return text
        number = int(text)
        if kind == b":":
            return number
        if number < 0:
            return None
        if kind == b"*":
            return [self.read() for _ in range(number)]
        data = self.replies.read(number + 2)
        if len(data) < number + 2:
            raise ConnectionError("the server closed the connection")
        return data[:-2].decode()

    def close(self):
        self.replies.close()
        self.socket.close()


class Redis:
    """A connection is closed when its thread ends or this object is dropped."""

    def __init__(self, server, timeout):
        self.server, self.timeout = server, timeout
        self.local = threading.local()

    def __call__(self, *command):
        self.send(*command)
        return self.receive(self.timeout)

    def script(self, source, keys, *arguments):
        try:
            return self("EVALSHA", hashlib.sha1(source.encode()).hexdigest(), len(keys), *keys, *arguments)
        except ServerError as error:
            if not str(error).startswith("NOSCRIPT"):
                raise
        return self("EVAL", source, len(keys), *keys, *arguments)

    def send(self, *command):
        try:
            connection = getattr(self.local, "connection", None)
            if connection is None or connection.is_stale():
                connection = self.connect()
            connection.write(command)
        except FAILURES:
            self.disconnect()
            raise

    def receive(self, timeout):
        try:
            self.local.connection.socket.settimeout(timeout)
            return self.local.connection.read()
        except OSError:
            self.disconnect()
            raise

    def connect(self):
        self.disconnect()
        connection = self.local.connection = Connection(self.server, self.timeout)
        if self.server["password"]:
            connection.write(["AUTH", self.server["username"] or "default", self.server["password"]])
            connection.read()
        if self.server["database"]:
            connection.write(["SELECT", self.server["database"]])
            connection.read()
        return connection

    def disconnect(self):
        if connection := vars(self.local).pop("connection", None):
            connection.close()
