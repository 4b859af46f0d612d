"""HTTP/2 (RFC 9113) for clients and origins. streams.py describes the interface of a stream.

The h2 package is not used because it rejects all frames after a GOAWAY, and draining edges finish their streams after one.
"""

import asyncio
import struct

import hpack

from streams import Broken, Malformed, NotProcessed, combine, disconnect

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, _, RST_STREAM, SETTINGS, _, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = range(10)
END_STREAM, ACK, END_HEADERS = 1, 1, 4
NO_ERROR, INTERNAL_ERROR, REFUSED_STREAM, CANCEL = 0, 2, 7, 8
INITIAL_WINDOW_SIZE = 4
DEFAULT_WINDOW, FRAME_BYTES, CONNECTION_WINDOW = 65535, 16384, 1 << 26


class Stream:
    def __init__(self, connection, number):
        self._connection, self.number = connection, number
        self.trailers = {}
        self.send_window = connection.peer_window
        self.error = None
        self._events = asyncio.Queue()  # heads, bytes, and an error or None at the end
        self._unacknowledged = 0
        self._received_all = self._sent_all = self._read_all = False

    def deliver(self, event, is_last):
        if event:
            self._events.put_nowait(event)
        if is_last:
            self._received_all = True
            self._events.put_nowait(None)

    def fail(self, error):
        self.error = error
        self._events.put_nowait(error)
        self._connection.writable.set()

    async def _next_event(self):
        event = await self._events.get()
        if isinstance(event, Exception):
            raise event
        return event

    async def read_head(self):
        head = await self._next_event()
        if not isinstance(head, dict):
            raise Malformed("a stream has no final head")
        return head

    async def read(self):
        # The window opens only when the reader asks for more, so that a pause of the reader reaches the peer.
        if self._unacknowledged >= self._connection.own_window // 2 and not self._received_all and not self.error:
            self._connection.send(WINDOW_UPDATE, 0, self.number, struct.pack(">I", self._unacknowledged))
            self._unacknowledged = 0
        while not self._read_all:
            event = await self._next_event()
            if isinstance(event, bytes):
                self._unacknowledged += len(event)
                return event
            self._read_all = event is None
            self.trailers = event or self.trailers
        return b""

    def send_head(self, head, end=False):
        if not self.error:
            self._sent_all = end
            block = self._connection.encoder.encode(head.items(), huffman=False)
            self._connection.send(HEADERS, END_HEADERS | (END_STREAM if end else 0), self.number, block)

    async def write(self, data):
        connection, at = self._connection, 0
        while at < len(data):
            if self.error:
                raise self.error
            size = min(len(data) - at, FRAME_BYTES, self.send_window, connection.send_window)
            if size <= 0:
                connection.writable.clear()
                await connection.writable.wait()
                continue
            connection.send(DATA, 0, self.number, data[at:at + size])
            self.send_window -= size
            connection.send_window -= size
            at += size

    def end(self, trailers=None):
        if trailers:
            self.send_head(trailers, end=True)
        elif not self.error:
            self._sent_all = True
            self._connection.send(DATA, END_STREAM, self.number)

    def abort(self, code=CANCEL):
        if not self.error:
            self._connection.send(RST_STREAM, 0, self.number, struct.pack(">I", code))
            self.fail(Broken("this end reset the stream"))

    def close(self):
        if not (self._received_all and self._sent_all):
            self.abort()
        self._connection.remove(self)


class Connection:
    def __init__(self, reader, writer, window=DEFAULT_WINDOW, on_stream=None):
        """`window` is the receive window of each stream. A server passes `on_stream(stream)`. The owner awaits run()."""
        self._reader, self._writer, self._on_stream = reader, writer, on_stream
        self.own_window, self.peer_window, self.send_window = window, DEFAULT_WINDOW, DEFAULT_WINDOW
        self.encoder, self._decoder = hpack.Encoder(), hpack.Decoder()
        self.writable, self.has_settings = asyncio.Event(), asyncio.Event()
        self.accepts_streams = True
        self.streams_opened = 0
        self._streams = {}
        self._unacknowledged = 0
        if not on_stream:
            writer.write(PREFACE)
        self.send(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, window))
        self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", CONNECTION_WINDOW))

    @property
    def active_streams(self):
        return len(self._streams)

    def send(self, kind, flags, number, payload=b""):
        if not self._writer.is_closing():
            self._writer.write(struct.pack(">IBI", len(payload) << 8 | kind, flags, number) + payload)

    def open_stream(self):
        """The caller sends the head before its next await, because stream numbers must rise."""
        if not self.accepts_streams:
            raise NotProcessed("the connection is closing")
        stream = Stream(self, 2 * self.streams_opened + 1)
        self.streams_opened += 1
        self._streams[stream.number] = stream
        return stream

    def remove(self, stream):
        del self._streams[stream.number]
        if not self.accepts_streams:
            self.retire()

    def retire(self):
        """Closes the connection after its last stream."""
        self.accepts_streams = False
        if not self._streams:
            disconnect(self._writer)

    async def run(self):
        """Reads frames until the connection ends."""
        error = Broken("the connection ended")
        try:
            if self._on_stream:
                await self._reader.readexactly(len(PREFACE))
            while True:
                await self._handle(*await self._read_frame())
        except (EOFError, OSError):
            pass
        except (Malformed, hpack.HPACKError) as violation:
            error = Malformed(str(violation))
        finally:
            self.accepts_streams = False
            self.has_settings.set()
            disconnect(self._writer)
            for stream in self._streams.values():
                stream.fail(error)

    async def _read_frame(self):
        size_and_kind, flags, number = struct.unpack(">IBI", await self._reader.readexactly(9))
        if size_and_kind >> 8 > FRAME_BYTES:
            raise Malformed(f"a frame has {size_and_kind >> 8} bytes")
        return size_and_kind & 255, flags, number, await self._reader.readexactly(size_and_kind >> 8)

    async def _handle(self, kind, flags, number, payload):
        stream = self._streams.get(number)
        if kind == DATA:
            self._acknowledge(len(payload))
            if stream:
                stream.deliver(payload, flags & END_STREAM)
        elif kind == HEADERS:
            await self._on_headers(flags, number, payload)
        elif kind == RST_STREAM and stream:
            code = int.from_bytes(payload, "big")
            stream.fail((NotProcessed if code == REFUSED_STREAM else Broken)(f"RST_STREAM with code {code}"))
        elif kind == SETTINGS and not flags & ACK:
            self._on_settings(dict(struct.iter_unpack(">HI", payload)))
        elif kind == PING and not flags & ACK:
            self.send(PING, ACK, 0, payload)
        elif kind == GOAWAY:
            self._on_goaway(*struct.unpack(">II", payload[:8]))
        elif kind == WINDOW_UPDATE and (stream or number == 0):
            (stream or self).send_window += int.from_bytes(payload, "big")
            self.writable.set()

    def _acknowledge(self, size):
        self._unacknowledged += size
        if self._unacknowledged >= CONNECTION_WINDOW // 4:
            self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", self._unacknowledged))
            self._unacknowledged = 0

    async def _on_headers(self, flags, number, block):
        is_last = flags & END_STREAM
        while not flags & END_HEADERS:
            kind, flags, _, more = await self._read_frame()
            if kind != CONTINUATION:
                raise Malformed("another frame interrupts a header block")
            block += more
        head = combine(self._decoder.decode(block))
        if self._on_stream and ":method" in head:
            self._streams[number] = Stream(self, number)
            self._on_stream(self._streams[number])
        if number in self._streams:
            self._streams[number].deliver(head, is_last)

    def _on_settings(self, settings):
        window = settings.get(INITIAL_WINDOW_SIZE, self.peer_window)
        for stream in self._streams.values():
            stream.send_window += window - self.peer_window
        self.peer_window = window
        self.send(SETTINGS, ACK, 0)
        self.writable.set()
        self.has_settings.set()

    def _on_goaway(self, last_number, code):
        if self._on_stream:
            return
        for stream in self._streams.values():
            if code != NO_ERROR:
                stream.fail(Broken(f"GOAWAY with code {code}"))
            elif stream.number > last_number:
                stream.fail(NotProcessed("GOAWAY"))
        self.retire()
