"""The origin of bench/origin_load, which counts what it serves for each path."""

import collections
import contextlib
import dataclasses
import functools
import gzip
import http.server
import random
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any

MODIFIED = "Mon, 02 Jan 2023 10:00:00 GMT"
TAG = '"v1"'
# Bodies leave at about 25 MiB/s, so that a cache can cancel a transfer as it could on a real network.
PIECE_BYTES, PIECE_S = 256 << 10, 0.01


@dataclasses.dataclass(frozen=True)
class File:
    name: str = "page.html"
    size: int = 20 << 10
    status: int = 200
    cache_control: str = "max-age=3600"
    delay_s: float = 0.2
    tag: str = TAG  # empty for none
    has_ranges: bool = True
    gzips: bool = False  # as nginx does: with a weak tag, and without ranges
    brotli: bytes = b""  # the body for clients that accept `br`
    is_for_one_use: bool = False  # The file is deleted once a response has held all of it.


@dataclasses.dataclass
class Load:
    requests: int = 0
    bodies: int = 0
    body_bytes: int = 0

    def __str__(self) -> str:
        return f"{self.requests} / {self.bodies} / {round(self.body_bytes / 1024)}"


@functools.cache
def content(size: int) -> bytes:
    return random.Random(size).randbytes(size // 2).hex().encode()


def range_of(field: str, size: int) -> slice:
    first, last = field.removeprefix("bytes=").split("-")
    return slice(int(first), min(int(last or size) + 1, size)) if first else slice(max(size - int(last), 0), size)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "CountingOrigin"

    def handle(self) -> None:
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, PIECE_BYTES)
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        with self.server.serving(self.path) as (file, load):
            time.sleep(file.delay_s)
            status, fields, body = self.response_for(file)
            if file.is_for_one_use and self.command == "GET" and len(body) == file.size:
                self.server.publish(self.path, File(status=410, size=0))
            self.send_response(status)
            for name, value in fields.items():
                self.send_header(name, value)
            self.end_headers()
            if self.command == "GET" and body:
                load.bodies = 1
                for at in range(0, len(body), PIECE_BYTES):
                    load.body_bytes += self.wfile.write(body[at : at + PIECE_BYTES])
                    time.sleep(PIECE_S)

    do_HEAD = do_GET

    def response_for(self, file: File) -> tuple[int, dict[str, str], bytes]:
        asked, status, body = self.headers, file.status, content(file.size)
        fields = {"Cache-Control": file.cache_control, "Last-Modified": MODIFIED}
        if file.tag:
            fields["ETag"] = file.tag
        if file.gzips:
            fields["Vary"] = "Accept-Encoding"
        if asked.get("If-Match", file.tag) != file.tag:
            return 412, {"Content-Length": "0"}, b""
        if file.tag in asked["If-None-Match"] if "If-None-Match" in asked else asked["If-Modified-Since"] == MODIFIED:
            return 304, fields, b""
        fields["Content-Type"] = "video/mp4" if file.name.endswith(".mp4") else "text/html"
        if file.brotli and "br" in asked.get("Accept-Encoding", ""):
            body = file.brotli
            fields |= {"Content-Encoding": "br", "ETag": "W/" + file.tag}
        elif file.gzips and "gzip" in asked.get("Accept-Encoding", ""):
            body = gzip.compress(body, 1, mtime=0)
            fields |= {"Content-Encoding": "gzip", "ETag": "W/" + file.tag}
        elif file.has_ranges:
            fields["Accept-Ranges"] = "bytes"
            if "Range" in asked:
                part = range_of(asked["Range"], file.size)
                status, body = 206, body[part]
                fields["Content-Range"] = f"bytes {part.start}-{part.stop - 1}/{file.size}"
        return status, fields | {"Content-Length": str(len(body))}, body

    def log_message(self, *_: Any) -> None:
        pass


class CountingOrigin(http.server.ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self._published: dict[str, tuple[File, Load]] = {}
        self._active: collections.Counter[str] = collections.Counter()
        self._lock = threading.Lock()  # guards `_active` and the loads

    def publish(self, path: str, file: File) -> Load:
        """Returns the path's totals, which grow as requests end."""
        self._published[path] = file, Load()
        return self._published[path][1]

    @contextlib.contextmanager
    def serving(self, path: str) -> Iterator[tuple[File, Load]]:
        """Yields the file, and the load of one request for the caller to fill in."""
        (file, total), load = self._published[path], Load()
        with self._lock:
            self._active[path] += 1
        try:
            yield file, load
        finally:
            with self._lock:
                total.requests += 1
                total.bodies += load.bodies
                total.body_bytes += load.body_bytes
                self._active[path] -= 1

    def wait_until_idle(self, path: str) -> None:
        """Waits for fetches that continue after their clients have left."""
        total, seen = self._published[path][1], -1
        while self._active[path] or total.requests != seen:
            seen = total.requests
            time.sleep(0.3)
