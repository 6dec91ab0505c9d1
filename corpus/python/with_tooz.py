import math
import uuid
from importlib.metadata import version

from driver import Acquire, Held, Open, serve
from tenacity import RetryError
from tooz import coordination


class Client:
    def __init__(self, request: Open) -> None:
        server, seconds = request["servers"][0], math.ceil(request["session_ms"] / 1000)
        url = f"etcd3+http://{server['host']}:{server['port']}?lock_timeout={seconds}"
        self.coordinator = coordination.get_coordinator(url, uuid.uuid4().hex.encode())
        self.coordinator.start(start_heart=True)

    def acquire(self, request: Acquire) -> Held | None:
        lock = self.coordinator.get_lock(request["key"].encode())
        try:
            if not lock.acquire(blocking=request["timeout_ms"] / 1000 or False):
                return None
        except RetryError:  # How a wait on etcd reports its timeout.
            return None
        return Held(lambda: "removed" if lock.release() else "not-held")

    def close(self) -> None:
        self.coordinator.stop()


serve("tooz", version("tooz"), Client)
