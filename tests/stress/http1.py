"""One exchange on an HTTP/1.1 connection, at either end. streams.py describes the interface."""

import asyncio
import contextlib

from streams import Broken, Malformed, combine, disconnect

READ_BYTES = 65536
NONE, LENGTH, CHUNKED, UNTIL_CLOSE = range(4)


@contextlib.contextmanager
def _translated_errors():
    try:
        yield
    except (EOFError, OSError) as error:
        raise Broken(f"the connection ended ({type(error).__name__})") from None
    except (ValueError, asyncio.LimitOverrunError) as error:
        raise Malformed(str(error)) from None


class Stream:
    def __init__(self, reader, writer, release=None):
        """`release(reader, writer)` receives the connection if it can carry another exchange."""
        self._reader, self.writer, self._release = reader, writer, release
        self.trailers = {}
        self.chunk_bytes = 1 << 20  # the largest chunk that write() sends
        self.ends_by_close = False  # sends a body without a length unchunked
        self.keeps_alive = True
        self._method = ""
        self._framing, self._left = None, 0
        self._sends_chunks = self._sent_all = False

    async def read_head(self):
        with _translated_errors():
            first, *lines = (await self._reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")[:-2]
            head = combine((name.lower(), value.strip()) for name, value in (line.split(":", 1) for line in lines))
            one, two, _ = first.split(" ", 2)
            if not self._method:
                head |= {":method": one, ":path": two, ":authority": head.get("host", "")}
            elif one == "HTTP/1.1":
                head[":status"] = two
            else:
                raise Malformed(f"the response begins with {first[:80]!r}")
            self._choose_framing(head)
        return head

    def _choose_framing(self, head):
        status = head.get(":status")
        self.keeps_alive &= "close" not in head.get("connection", "")
        if status == "101" or (not status and "upgrade" in head):
            self._framing, self.keeps_alive = UNTIL_CLOSE, False
        elif status and status < "200":
            self._framing = None
        elif status in ("204", "304") or self._method == "HEAD":
            self._framing = NONE
        elif "transfer-encoding" in head:
            self._framing = CHUNKED
        elif status and "content-length" not in head:
            raise Malformed("a response to HTTP/1.1 has neither a length nor chunks, so a cut would be invisible")
        else:
            self._left = int(head.get("content-length", 0))
            self._framing = LENGTH if self._left else NONE

    async def read(self):
        with _translated_errors():
            if self._framing == UNTIL_CLOSE:
                return await self._reader.read(READ_BYTES)
            if self._framing == CHUNKED and not self._left:
                await self._begin_chunk()
            if self._framing == NONE:
                return b""
            data = await self._reader.read(min(self._left, READ_BYTES))
            if not data:
                raise EOFError
            self._left -= len(data)
            if not self._left and self._framing == LENGTH:
                self._framing = NONE
            elif not self._left and await self._reader.readexactly(2) != b"\r\n":
                raise Malformed("a chunk is longer than its size")
            return data

    async def _begin_chunk(self):
        self._left = int((await self._reader.readuntil(b"\r\n")).split(b";")[0], 16)
        if self._left:
            return
        while line := (await self._reader.readuntil(b"\r\n")).decode("latin-1").strip():
            name, value = line.split(":", 1)
            self.trailers[name.lower()] = value.strip()
        self._framing = NONE

    def send_head(self, head, end=False):
        if ":status" in head:
            lines = [f"HTTP/1.1 {head[':status']} Status"]
        else:
            self._method = head[":method"]
            lines = [f"{self._method} {head[':path']} HTTP/1.1", f"host: {head[':authority']}"]
        lines += [f"{name}: {value}" for name, value in head.items() if name[0] != ":"]
        self.keeps_alive &= "close" not in head.get("connection", "")
        is_unframed = self.ends_by_close or "upgrade" in head or head.get(":status") == "103"
        self._sends_chunks = not (end or is_unframed or "content-length" in head)
        self._sent_all = end
        if self._sends_chunks:
            lines.append("transfer-encoding: chunked")
        self._send("\r\n".join([*lines, "", ""]).encode("latin-1"))

    async def write(self, data):
        if self._sends_chunks:
            chunks = (data[at:at + self.chunk_bytes] for at in range(0, len(data), self.chunk_bytes))
            data = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks)
        self._send(data)
        with _translated_errors():
            await self.writer.drain()

    def end(self, trailers=None):
        self._sent_all = True
        if self._sends_chunks:
            self._send("".join(["0\r\n", *(f"{name}: {value}\r\n" for name, value in (trailers or {}).items()), "\r\n"]).encode())

    def _send(self, data):
        if not self.writer.is_closing():
            self.writer.write(data)

    def abort(self):
        self.keeps_alive = False
        disconnect(self.writer)

    @property
    def is_reusable(self):
        return self.keeps_alive and self._sent_all and self._framing == NONE

    def close(self):
        if self.is_reusable and self._release:
            self._release(self._reader, self.writer)
        else:
            self.abort()
