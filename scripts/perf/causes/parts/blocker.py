"""blocker.py PORT MILLISECONDS: blocks the Redis on a loopback port with a script, for a fifth of the time."""

import socket
import sys
import time

SPIN = """local function now() local time = redis.call('TIME') return time[1] * 1000 + time[2] / 1000 end
local deadline = now() + ARGV[1] while now() < deadline do end return 0"""


def main() -> None:
    _, port, milliseconds = sys.argv
    words = ["EVAL", SPIN, "0", milliseconds]
    request = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)

    with socket.create_connection(("127.0.0.1", int(port))) as redis:
        while True:
            redis.sendall(request.encode())
            redis.recv(64)
            time.sleep(4 * int(milliseconds) / 1000)


if __name__ == "__main__":
    main()
