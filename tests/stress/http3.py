"""HTTP/3 (RFC 9114) for clients, on the scenarios' h3_session.py. streams.py describes the interface of a stream."""

import asyncio
import contextlib
import socket

from clock import now
from h3_session import ErrorCode, Session
from streams import Broken, Malformed, NotProcessed, combine

# A client learns that its edge has died, and an edge learns a new port, only when the client sends.
KEEP_ALIVE_S = 1
SILENCE_AFTER_CRASH_S = 5
DATAGRAMS_PER_PORT = 2000


class Stream:
    def __init__(self, connection, number):
        self._connection, self._session, self.number = connection, connection.session, number
        self.trailers = {}
        self._events = asyncio.Queue()  # heads, bytes, and an error or None at the end
        self._write_error = None
        self._unread = self._unacknowledged = 0
        self._received_all = self._sent_all = self._read_all = False

    def on_head(self, fields):
        self._events.put_nowait(combine(fields))

    def on_data(self, data):
        self._unread += len(data)
        self._events.put_nowait(data)

    def on_end(self):
        self._received_all = True
        self._events.put_nowait(None)

    def on_reset(self, code):
        self.fail((NotProcessed if code == ErrorCode.H3_REQUEST_REJECTED else Broken)(f"RESET_STREAM with code {code:#x}"))

    def on_stop_sending(self, code):
        self._write_error = Broken(f"STOP_SENDING with code {code:#x}")

    def fail(self, error):
        self._write_error = error
        self._events.put_nowait(error)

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
        # The window opens only when the reader asks for more, so that a pause of the reader reaches the edge.
        if self._unacknowledged >= self._connection.window // 4:
            self._session.open_window(self.number, self._connection.window - self._unread)
            self._connection.wake()
            self._unacknowledged = 0
        while not self._read_all:
            event = await self._next_event()
            if isinstance(event, bytes):
                self._unread -= len(event)
                self._unacknowledged += len(event)
                return event
            self._read_all = event is None
            self.trailers = event or self.trailers
        return b""

    def send_head(self, head, end=False):
        if not self._write_error:
            self._sent_all = end
            self._session.send_head(self.number, list(head.items()), end)
            self._connection.wake()

    async def write(self, data):
        if self._write_error:
            raise self._write_error
        self._session.send_data(self.number, data, ends=False)
        self._connection.wake()

    def end(self, trailers=None):
        if trailers:
            self.send_head(trailers, end=True)
        elif not self._write_error:
            self._sent_all = True
            self._session.send_data(self.number, b"", ends=True)
            self._connection.wake()

    def abort(self):
        self._session.cancel(self.number)
        self.fail(Broken("this end reset the stream"))
        self._connection.wake()

    def close(self):
        if not (self._received_all and self._sent_all):
            self.abort()
        del self._session.streams[self.number]
        self._connection.wake()


class Connection:
    """Changes its port now and then, as behind a NAT, and loses the datagrams that were on their way. The owner awaits run()."""

    def __init__(self, address, server_name, window, has_crashed_since):
        self.session, self.window = Session(address, server_name, window), window
        self.has_settings = asyncio.Event()
        self.accepts_streams = True
        self.streams_opened = 0
        self._address, self._has_crashed_since = address, has_crashed_since
        self._has_work = asyncio.Event()
        self._error = None
        self._received_at = self._pinged_at = now()

    @property
    def active_streams(self):
        return len(self.session.streams)

    def wake(self):
        self._has_work.set()

    def open_stream(self):
        """The caller sends the head before its next await, which takes the stream's number."""
        if not self.session.is_ready:
            raise Broken(f"no connection: {self._error}")
        if not self.accepts_streams:
            raise NotProcessed("the connection is closing")
        stream = Stream(self, self.session.quic.get_next_available_stream_id())
        self.streams_opened += 1
        self.session.streams[stream.number] = stream
        return stream

    def retire(self):
        """Closes the connection after its last stream."""
        self.accepts_streams = False
        self.wake()

    async def run(self):
        try:
            while not self.session.is_closed:
                await self._run_on_new_port()
            self._error = (Malformed if self.session.has_found_violation else Broken)(str(self.session.close_event or "stateless reset"))
        except OSError as error:
            self._error = Broken(repr(error))
        finally:
            self.accepts_streams = False
            self.has_settings.set()
            for stream in self.session.streams.values():
                stream.fail(self._error or Broken("the client has failed"))

    async def _run_on_new_port(self):
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.setblocking(False)
            udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
            udp.connect(self._address)
            asyncio.get_running_loop().add_reader(udp, self.wake)
            self.session.quic.send_ping(0)
            try:
                await self._exchange_datagrams(udp)
            except ConnectionRefusedError:
                # The kernel reports this error ahead of the last datagrams of an edge that has ended.
                while self._receive(udp):
                    pass
                raise
            finally:
                asyncio.get_running_loop().remove_reader(udp)

    async def _exchange_datagrams(self, udp):
        received = 0
        while True:
            self._has_work.clear()
            received += self._receive(udp)
            self._keep_alive()
            if not self.accepts_streams and not self.session.streams:
                self.session.close()
            for datagram in self.session.datagrams_to_send():
                with contextlib.suppress(BlockingIOError):
                    udp.send(datagram)
            if self.session.is_closed or received >= DATAGRAMS_PER_PORT:
                return
            timer = asyncio.get_running_loop().call_later(min(self.session.seconds_to_timer(), KEEP_ALIVE_S), self.wake)
            await self._has_work.wait()
            timer.cancel()

    def _receive(self, udp):
        """Returns the number of datagrams."""
        count = 0
        with contextlib.suppress(BlockingIOError):
            while count < 64:
                self.session.receive(udp.recv(65536))
                count, self._received_at = count + 1, now()
        if self.session.is_ready:
            self.has_settings.set()
        while self.session.goaways:
            first_rejected, self.accepts_streams = self.session.goaways.pop(), False
            for stream in self.session.streams.values():
                if stream.number >= first_rejected:
                    stream.fail(NotProcessed("GOAWAY"))
        return count

    def _keep_alive(self):
        # A restarted edge cannot reset a connection in its handshake, or one of a socket that it has not opened again.
        if now() - self._received_at > SILENCE_AFTER_CRASH_S and self._has_crashed_since(self._received_at):
            raise TimeoutError("the edge has been silent since its crash")
        if now() - max(self._received_at, self._pinged_at) >= KEEP_ALIVE_S:
            self.session.quic.send_ping(0)
            self._pinged_at = now()
