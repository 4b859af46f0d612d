"""An HTTP/1.1 load generator that sends on schedule, whether or not earlier requests have been answered."""

import collections
import contextlib
import dataclasses
import select
import socket
import struct
import time
from collections.abc import Callable

TIMEOUT_S = 10
MAX_CONNECTIONS = 15_000


@dataclasses.dataclass
class Exchange:
    connection: socket.socket
    unsent: bytes
    is_kept: bool
    began: float
    received: bytes = b""

    def is_complete(self) -> bool:
        head, blank, body = self.received.partition(b"\r\n\r\n")
        length = head.partition(b"Content-Length: ")[2].partition(b"\r")[0]
        return bool(blank) and (len(body) >= int(length) if length else body.endswith(b"\r\n0\r\n\r\n"))


@dataclasses.dataclass
class Tally:
    outcomes: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)  # by status or kind of failure
    latencies_s: list[float] = dataclasses.field(default_factory=list)  # of the 200s
    sent: int = 0


class Clients:
    """The visitors of one host. `plan` maps a request's number to its path, and to whether it uses a kept connection. Nothing is retried."""

    def __init__(self, address: tuple[str, int], host: str, plan: Callable[[int], tuple[str, bool]]):
        self._address, self._host, self._plan = address, host, plan
        self._poll = select.epoll()
        self._idle: list[socket.socket] = []
        self._running: collections.OrderedDict[int, Exchange] = collections.OrderedDict()
        self.tally = Tally()

    def send_at_rate(self, per_second: float, seconds: float) -> None:
        began = time.monotonic()
        while (passed_s := time.monotonic() - began) < seconds:
            for _ in range(min(int(per_second * passed_s) - self.tally.sent, MAX_CONNECTIONS - len(self._running), 256)):
                self._begin()
            self._handle_events()

    def keep_busy(self, connections: int, seconds: float) -> None:
        """Runs a closed loop, which finds the peak rate."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for _ in range(connections - len(self._running)):
                self._begin()
            self._handle_events()

    def wait_for_responses(self) -> None:
        while self._running:
            self._handle_events()

    def close(self) -> None:
        for connection in self._idle + [exchange.connection for exchange in self._running.values()]:
            connection.close()
        self._poll.close()

    def _connect(self) -> socket.socket:
        connection = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        # Closing with a reset leaves no port in TIME_WAIT.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.connect_ex(self._address)
        return connection

    def _reuse_or_connect(self) -> socket.socket:
        """Skips connections that the server closed while they were idle, as a browser does."""
        while self._idle:
            connection = self._idle.pop()
            with contextlib.suppress(ConnectionError):
                try:
                    connection.recv(1)
                except BlockingIOError:
                    return connection
            connection.close()
        return self._connect()

    def _begin(self) -> None:
        path, is_kept = self._plan(self.tally.sent)
        self.tally.sent += 1
        connection = self._reuse_or_connect() if is_kept else self._connect()
        request = f"GET {path} HTTP/1.1\r\nHost: {self._host}\r\n\r\n".encode()
        self._running[connection.fileno()] = Exchange(connection, request, is_kept, time.monotonic())
        self._poll.register(connection, select.EPOLLOUT)

    def _handle_events(self) -> None:
        for number, _ in self._poll.poll(0.002):
            try:
                self._advance(self._running[number])
            except OSError:
                self._end(self._running[number], "reset")
        while self._running and (oldest := next(iter(self._running.values()))).began < time.monotonic() - TIMEOUT_S:
            self._end(oldest, "timeout")

    def _advance(self, exchange: Exchange) -> None:
        if exchange.unsent:
            exchange.connection.sendall(exchange.unsent)
            exchange.unsent = b""
            self._poll.modify(exchange.connection, select.EPOLLIN)
        elif data := exchange.connection.recv(65536):
            exchange.received += data
            if exchange.is_complete():
                self._end(exchange, exchange.received[9:12].decode())
        else:
            self._end(exchange, "closed")

    def _end(self, exchange: Exchange, outcome: str) -> None:
        del self._running[exchange.connection.fileno()]
        self._poll.unregister(exchange.connection)
        self.tally.outcomes[outcome] += 1
        if outcome == "200":
            self.tally.latencies_s.append(time.monotonic() - exchange.began)
        if exchange.is_kept and outcome.isdigit() and b"Connection: close" not in exchange.received:
            self._idle.append(exchange.connection)
        else:
            exchange.connection.close()
