"""A client of HTTP/3 for scenarios, with the interface of h2_client.py. Importing it skips the tests where they cannot use HTTP/3."""

import contextlib
import itertools
import os
import select
import socket
import threading

from conftest import PATIENCE_S, in_time
from edge_client import Got
from http3_support import require_http3

require_http3()

from h3_session import ErrorCode, Session

_arrivals = itertools.count()


def udp_socket(address, source=None):
    """Returns a connected socket, which receives only datagrams whose source is `address`."""
    made = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET, socket.SOCK_DGRAM)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    made.settimeout(PATIENCE_S)
    if source:
        made.bind((source, 0))
    made.connect(address)
    return made


class Stream(Got):
    """A response as far as it has come. `reset` and `stopped` are the error codes of RESET_STREAM and STOP_SENDING. `arrivals` has a
    number for each piece of the body, which rises across all streams."""

    def __init__(self, number):
        super().__init__(None, "", [])
        self.number, self.reset, self.stopped = number, None, None
        self.body, self.arrivals = bytearray(), []

    @property
    def is_over(self):
        return self.whole or self.reset is not None

    def on_head(self, fields):
        if self.status:
            self.trailers = fields
        elif int(fields[0][1]) < 200:
            self.informational.append(Got(int(fields[0][1]), "", fields[1:]))
        else:
            self.status, self.fields = int(fields[0][1]), fields[1:]

    def on_data(self, data):
        self.body += data
        self.arrivals.append(next(_arrivals))

    def on_end(self):
        self.body, self.whole = bytes(self.body), True

    def on_reset(self, code):
        self.reset = code

    def on_stop_sending(self, code):
        self.stopped = code


class Client3:
    """One connection, which several threads may use. A thread of its own acknowledges packets, as the kernel does for TCP.
    `drops(datagram)` chooses incoming datagrams to lose, and `sizes` has the sizes of the others. `options` go to Session.
    After `keep_alive_s` of silence the client sends a PING, as browsers do. The constructor raises ConnectionError if the handshake fails."""

    def __init__(self, address, host="www.example.test", source=None, drops=lambda datagram: False, keep_alive_s=None, **options):
        self.address, self.host, self.drops, self.sizes = address, host, drops, []
        self.session = Session(address, host, **options)
        self.goaways = self.session.goaways
        self._sockets = [udp_socket(address, source)]  # the last one is in use
        self._changed, self._wake = threading.Condition(), os.eventfd(0)
        self._open_batches, self._failure, self._keep_alive_s = 0, None, keep_alive_s
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()
        try:
            self.until(lambda: self.session.is_ready)
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if not self._sockets:
            return
        with self.batch() as session:
            session.close()
        self._thread.join()
        os.close(self._wake)
        while self._sockets:
            self._sockets.pop().close()

    @property
    def is_closed(self):
        return self.session.is_closed

    @contextlib.contextmanager
    def batch(self):
        """Yields the session. Nothing is sent or received until the outermost batch ends."""
        with self._changed:
            self._open_batches += 1
            try:
                yield self.session
            finally:
                self._open_batches -= 1
            if not self._open_batches:
                self._flush()
                os.eventfd_write(self._wake, 1)

    def request(self, target, method="GET", fields=(), body=None, host=None, ends=True) -> Stream:
        fields = [(name.lower(), value) for name, value in (fields.items() if isinstance(fields, dict) else fields)]
        if body is not None and ends and "content-length" not in dict(fields):
            fields.append(("content-length", len(body)))
        return self.request_with([(":method", method), (":scheme", "https"), (":authority", host or self.host), (":path", target), *fields], body, ends)

    def request_with(self, head, body=None, ends=True) -> Stream:
        """Sends exactly these fields."""
        with self.batch() as session:
            stream = Stream(session.quic.get_next_available_stream_id())
            session.streams[stream.number] = stream
            session.send_head(stream.number, head, ends and not body)
            if body:
                self.send(stream, body, ends)
        return stream

    def send(self, stream, data, ends=False):
        """Queues the bytes, unless the edge has asked for no more."""
        with self.batch() as session:
            if stream.stopped is None:
                session.send_data(stream.number, data, ends)

    def response(self, stream) -> Stream:
        self.until(lambda: stream.is_over or self.is_closed)
        return stream

    def ask(self, target, method="GET", fields=(), body=None, **options) -> Stream:
        return self.response(self.request(target, method, fields, body, **options))

    def open_window(self, stream, size=2**30):
        with self.batch() as session:
            session.open_window(stream.number, size)

    def cancel(self, stream):
        with self.batch() as session:
            session.cancel(stream.number)

    def ping(self):
        with self.batch() as session:
            session.quic.send_ping(0)

    def move(self, source=None, changes_id=False):
        """Continues from another port. A migrating client changes the connection ID too; a NAT does not."""
        with self.batch() as session:
            self._sockets.append(udp_socket(self.address, source))
            if changes_id:
                session.quic.change_connection_id()
            self.ping()

    def close_code(self):
        """Waits for CONNECTION_CLOSE, and returns its error code."""
        self.until(lambda: self.session.close_event)
        return self.session.close_event.error_code

    def until(self, condition):
        """Waits for a condition on this connection or its streams."""
        with self._changed:
            in_time(self._changed.wait_for(lambda: condition() or self.is_closed or self._failure, PATIENCE_S), "the edge did not answer by QUIC")
            if self._failure:
                raise self._failure
            if not condition():
                raise ConnectionError(f"the connection has ended: {self.session.close_event or 'stateless reset'}; GOAWAY: {self.goaways}")

    def _flush(self):
        for datagram in self.session.datagrams_to_send():
            with contextlib.suppress(ConnectionRefusedError):
                self._sockets[-1].send(datagram)

    def _receive(self):
        self._sockets[-1].setblocking(False)
        try:
            for _ in range(16):
                if not self.drops(datagram := self._sockets[-1].recv(65536)):
                    self.sizes.append(len(datagram))
                    self.session.receive(datagram)
        except BlockingIOError:
            pass
        except ConnectionRefusedError:
            # Like a browser, the client believes ICMP only before the server has answered.
            if not self.sizes:
                raise

    def _run(self):
        while True:
            with self._changed:
                self._changed.notify_all()
                try:
                    self._receive()
                    self._flush()
                except Exception as error:
                    self._failure = error
                if self.is_closed or self._failure:
                    return
                wait_s, poll = self.session.seconds_to_timer(), select.poll()
                for source in (self._sockets[-1], self._wake):
                    poll.register(source, select.POLLIN)
            wait_s = min(wait_s, self._keep_alive_s or wait_s)
            ready = dict(poll.poll(1000 * wait_s))
            if self._wake in ready:
                os.eventfd_read(self._wake)
            elif not ready and wait_s == self._keep_alive_s:
                with self.batch() as session:
                    session.send_keep_alive()
