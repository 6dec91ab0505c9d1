"""Lock.acquire is denied by its own key when the reply to its SET is lost."""

import contextlib
import socket
import subprocess
import threading
import time
from collections.abc import Iterator

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

HOST = "127.0.0.1"


@contextlib.contextmanager
def redis_server() -> Iterator[int]:
    """Runs a redis-server, and yields its port."""
    with socket.create_server((HOST, 0)) as free:
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", HOST, "--port", str(port), "--save", ""]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            if not any("Ready to accept" in line for line in server.stdout or ()):
                raise RuntimeError("redis-server did not start")
            yield port
        finally:
            server.kill()


def relay(port: int) -> int:
    """Starts a relay to `port`, and returns its port. It closes the connection of the first SET before the reply."""
    listener = socket.create_server((HOST, 0))

    def serve() -> None:
        lost = False
        while True:
            with listener.accept()[0] as client, socket.create_connection((HOST, port)) as server:
                while request := client.recv(65536):
                    server.sendall(request)
                    # Lets the replies to a pipeline arrive together.
                    time.sleep(0.05)
                    reply = server.recv(65536)
                    if b"\r\nSET\r\n" in request and not lost:
                        lost = True
                        break
                    client.sendall(reply)

    threading.Thread(target=serve, daemon=True).start()
    return int(listener.getsockname()[1])


def acquire(name: str, client: redis.Redis) -> None:
    lock = client.lock(name, timeout=30, blocking_timeout=2)
    try:
        outcome = str(lock.acquire(token="ours"))
    except redis.ConnectionError as error:
        outcome = type(error).__name__
    print(f"{name}: acquire of a free lock: {outcome}; owner {client.get(name)!r}, TTL {client.ttl(name)!r} s")


def main() -> None:
    print(f"redis-py {redis.__version__}; expected: True or an error")
    with redis_server() as port:
        acquire("default", redis.Redis(HOST, relay(port)))
        acquire("without retries", redis.Redis(HOST, relay(port), retry=Retry(NoBackoff(), 0)))


if __name__ == "__main__":
    main()
