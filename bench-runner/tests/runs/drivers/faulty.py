"""A lock within one process, whose tenth acquire fails in the way that the argument names."""

import itertools
import os
import socket
import sys
import threading
import time

from driver import Held, serve

lock, calls = threading.Lock(), itertools.count(1)


class Faulty:
    def acquire(self, request):
        if next(calls) == 10:
            print("tenth acquire")
            if sys.argv[1] == "crash":
                os._exit(7)
            if sys.argv[1] == "hang":
                threading.Event().wait()
            if sys.argv[1] == "garbage":
                socket.socket.sendall = lambda self, _: self.send(b"<html>\n")
        return Held(lambda: lock.release() or "removed") if lock.acquire(timeout=request["timeout_ms"] / 1000) else None

    def close(self):
        pass


class SlowPermits(Faulty):
    """A correct semaphore for one worker: each permit has expired before the next is granted."""

    def acquire(self, request):
        time.sleep(request["lease_ms"] / 1000)
        return Held(lambda: "removed")


serve("faulty", "1", lambda _: SlowPermits() if sys.argv[1] == "permits" else Faulty())
