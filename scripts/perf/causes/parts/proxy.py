"""Makes a Redis on loopback look distant or slow, and prints the port that it listens on."""

import argparse
import asyncio
from contextlib import suppress

CHUNK_BYTES = 1 << 16


class Proxy:
    def __init__(self, redis_port: int, rtt_ms: float, service_ms: float) -> None:
        self.redis_port = redis_port
        self.one_way_s = rtt_ms / 2000
        self.service_s = service_ms / 1000
        self.server_turn = asyncio.Lock()

    async def forward(self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, service_s: float) -> None:
        """Service times of all connections queue behind each other, whereas travel times overlap."""
        loop = asyncio.get_running_loop()
        with suppress(ConnectionError):
            while chunk := await source.read(CHUNK_BYTES):
                if service_s:
                    async with self.server_turn:
                        await asyncio.sleep(service_s)
                loop.call_later(self.one_way_s, sink.write, chunk)
        loop.call_later(self.one_way_s, sink.close)

    async def connect(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_redis, to_redis = await asyncio.open_connection("127.0.0.1", self.redis_port)
        await asyncio.gather(
            self.forward(from_client, to_redis, self.service_s),
            self.forward(from_redis, to_client, service_s=0),
        )


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("redis_port", type=int)
    parser.add_argument("--rtt-ms", type=float, default=0, help="added to each round trip")
    parser.add_argument("--service-ms", type=float, default=0, help="for each request, one at a time")
    arguments = parser.parse_args()

    proxy = Proxy(arguments.redis_port, arguments.rtt_ms, arguments.service_ms)
    server = await asyncio.start_server(proxy.connect, "127.0.0.1", 0)
    print("listening on", server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
