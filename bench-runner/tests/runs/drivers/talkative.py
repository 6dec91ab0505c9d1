"""A lock within one process that logs its key in several encodings. If the file `refuse` exists, it fails with the key."""

import base64
import json
import os
import threading
import urllib.parse

from driver import Acquire, Held, Open, Released, serve

key, lock = os.environ["KEY"], threading.Lock()


class Talkative:
    def __init__(self, _: Open) -> None:
        encoded = base64.b64encode(key.encode()).decode()
        print("login", key, json.dumps(key), repr(key), key.encode(), urllib.parse.quote_plus(key), encoded)
        print(f"length {len(key)}, level {os.environ['LEVEL']}")
        if os.path.exists("refuse"):
            raise ValueError(f"bad key {json.dumps(key)}")

    def acquire(self, request: Acquire) -> Held | None:
        return Held(self.release) if lock.acquire(timeout=request["timeout_ms"] / 1000) else None

    def release(self) -> Released:
        lock.release()
        return "removed"

    def close(self) -> None:
        pass


serve("talkative", "1", Talkative)
