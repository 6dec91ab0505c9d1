"""A lock in one process whose clients take longer than a trial for their first acquire, wait and release."""

import collections
import socket
import threading
import time

from driver import Held, serve

locks = collections.defaultdict(threading.Lock)


class Lazy:
    def __init__(self, request):
        self.server = request["servers"][0]["host"], request["servers"][0]["port"]
        self.loaded = set()

    def load(self, step):
        if step not in self.loaded:
            time.sleep(2)
            self.loaded.add(step)

    def acquire(self, request):
        self.load("acquire")
        with socket.create_connection(self.server) as connection:
            connection.sendall(f"INCR {request['key']}:token\r\n".encode())
            connection.recv(100)
        lock = locks[request["key"]]
        if not lock.acquire(blocking=False):
            self.load("wait")
            if not lock.acquire(timeout=request["timeout_ms"] / 1000):
                return None
        return Held(lambda: self.load("release") or lock.release() or "removed")

    def close(self):
        pass


serve("lazy", "1", Lazy)
