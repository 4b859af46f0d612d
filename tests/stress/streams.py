"""The interface of one HTTP exchange, for clients and origins and for all versions of HTTP.

A head is a dict with lower-case names and the pseudo-fields of HTTP/2. A stream has:
    await read_head()          returns the next head, interim ones included
    await read()               returns the next bytes of the body, or b"" at its end; `trailers` is set then
    send_head(head, end)       `end`: no body follows
    await write(data)
    end(trailers)
    abort()                    breaks the exchange off
    close()                    releases the stream, and aborts it if it is incomplete
"""


class Broken(Exception):
    """The peer ended the connection or the stream before the message was complete."""


class NotProcessed(Broken):
    """The peer did not begin to process the request, so the client may send it again."""


class Malformed(Exception):
    """The peer violated the protocol."""


def disconnect(writer):
    """Closes a connection at once. The TLS transport of Python 3.11 fails if it is closed repeatedly."""
    if not writer.is_closing():
        writer.transport.abort()


def combine(fields):
    """Returns a head from (name, value) pairs. Repeated fields become one list (RFC 9110 section 5.3)."""
    head = {}
    for name, value in fields:
        head[name] = f"{head[name]}, {value}" if name in head else value
    return head


async def read_all(stream):
    body = bytearray()
    while data := await stream.read():
        body += data
    return bytes(body)


class BodyReader:
    """Reads a body in pieces of given sizes, for protocols that have their own framing."""

    def __init__(self, stream):
        self._stream, self._buffer = stream, bytearray()

    async def at_end(self):
        if not self._buffer:
            self._buffer += await self._stream.read()
        return not self._buffer

    async def exactly(self, size):
        while len(self._buffer) < size:
            data = await self._stream.read()
            if not data:
                raise Broken("the body ended within a message")
            self._buffer += data
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        return data
