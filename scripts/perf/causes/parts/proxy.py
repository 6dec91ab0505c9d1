"""Makes a Redis on loopback look slow, or its network lossy, and prints the port that it listens on."""

import argparse
import asyncio
import random
from contextlib import suppress

CHUNK_BYTES = 1 << 16


class Proxy:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.server_turn = asyncio.Lock()

    async def forward(self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, is_request: bool) -> None:
        """Service times of all connections queue behind each other, whereas late replies do not."""
        with suppress(ConnectionError):
            while chunk := await source.read(CHUNK_BYTES):
                if is_request and self.arguments.service_ms:
                    async with self.server_turn:
                        await asyncio.sleep(self.arguments.service_ms / 1000)
                if not is_request and random.random() < self.arguments.late_share:
                    await asyncio.sleep(self.arguments.late_ms / 1000)
                sink.write(chunk)
        sink.close()

    async def connect(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_redis, to_redis = await asyncio.open_connection("127.0.0.1", self.arguments.redis_port)
        await asyncio.gather(
            self.forward(from_client, to_redis, is_request=True),
            self.forward(from_redis, to_client, is_request=False),
        )


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("redis_port", type=int)
    parser.add_argument("--late-share", type=float, default=0, help="of the replies")
    parser.add_argument("--late-ms", type=float, default=0, help="the delay of those")
    parser.add_argument("--service-ms", type=float, default=0, help="for each request, one at a time")

    proxy = Proxy(parser.parse_args())
    server = await asyncio.start_server(proxy.connect, "127.0.0.1", 0)
    print("listening on", server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
