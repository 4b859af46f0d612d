"""A TCP relay in front of an edge's peer listener. Connections from other regions get a delay and a bandwidth limit."""

import asyncio
import contextlib
import dataclasses

from clock import now, pause

READ_BYTES = 65536
READS_IN_FLIGHT = 16


@dataclasses.dataclass
class Link:
    delay_s: float = 0
    bytes_per_s: float = float("inf")
    stalled_until: float = 0


class Relay:
    def __init__(self, target, link_from):
        """`link_from(address)` returns the Link for connections from an address."""
        self._target, self._link_from = target, link_from
        self._connections = {}  # writer -> Link

    async def start(self, address, port):
        await asyncio.start_server(self._serve, address, port, backlog=1024)

    def cut(self, link=None):
        """Resets the connections on one link, or all."""
        for writer, its_link in self._connections.items():
            if link is None or link is its_link:
                writer.transport.abort()

    async def _serve(self, near_reader, near_writer):
        source = near_writer.get_extra_info("peername")
        with contextlib.closing(near_writer), contextlib.suppress(OSError):
            far_reader, far_writer = await asyncio.open_connection(*self._target)
            link = self._link_from(source[0] if source else "")
            self._connections |= {near_writer: link, far_writer: link}
            with contextlib.closing(far_writer):
                await asyncio.gather(_forward(near_reader, far_writer, link), _forward(far_reader, near_writer, link))
            del self._connections[near_writer], self._connections[far_writer]


async def _forward(reader, writer, link):
    """Copies one direction up to its end. A reset arrives as an end of the stream, after the bytes before it."""
    in_flight = asyncio.Queue(READS_IN_FLIGHT)

    async def receive():
        with contextlib.suppress(OSError):
            while data := await reader.read(READ_BYTES):
                await in_flight.put((now() + link.delay_s, data))
        await in_flight.put((now() + link.delay_s, b""))

    receiver = asyncio.create_task(receive())
    try:
        while True:
            due, data = await in_flight.get()
            wait_s = max(due - now(), link.stalled_until - now(), len(data) / link.bytes_per_s)
            if wait_s > 0.001:
                await pause(wait_s)
            if writer.is_closing():
                return
            if not data:
                return writer.write_eof()
            writer.write(data)
            await writer.drain()
    except OSError:
        pass
    finally:
        receiver.cancel()
