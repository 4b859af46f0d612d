"""Seeded traffic that makes an edge hold memory, and its origin."""

import concurrent.futures
import contextlib
import functools
import random
import socket
import socketserver
import threading

import h2.exceptions

from edge_client import Client
from h2_client import Client2
from http3_support import why_unavailable
from secure_edge import browser

KIB, MIB, HOST = 2**10, 2**20, "www.example.test"


@functools.cache
def _text():
    return memoryview(random.Random(0).randbytes(11 * MIB).hex().encode())


def body_of(target):
    """A target is /KIND/SIZE/NUMBER."""
    size, number = map(int, target.split("/")[2:])
    return _text()[number % MIB:][:size]


class _Handler(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            while line := self.rfile.readline():
                while self.rfile.readline().strip():
                    pass
                method, target, _ = line.decode().split()
                if method == "POST":
                    self.server.released.wait()
                    return
                self._answer(target)

    def _answer(self, target):
        _, kind, size, number = target.split("/")
        body = body_of(target)
        if kind == "esi":
            body = "".join(f'<esi:include src="/private/{int(size) // 8}/{int(number) + part}"/>' for part in range(8)).encode()
        elif kind == "page":
            body = b'<esi:comment text=""/>' + body[:3 * MIB]
        media = {"esi": "text/html", "page": "text/html", "text": "text/css", "private": "text/css"}.get(kind, "video/mp4")
        framing = f"Transfer-Encoding: chunked\r\n\r\n{len(body):x}" if kind == "chunked" else f"Content-Length: {len(body)}\r\n"
        self.wfile.write(f'HTTP/1.1 200 OK\r\nContent-Type: {media}\r\nETag: "{number}"\r\n'
                         f'Cache-Control: {"no-store" if kind == "private" else "max-age=3600"}\r\n{framing}\r\n'.encode())
        self.wfile.write(body)
        if kind == "chunked":
            self.wfile.write(b"\r\n0\r\n\r\n")


class LoadOrigin(socketserver.ThreadingTCPServer):
    """The origin reads no upload, and closes its connection at release_uploads()."""

    daemon_threads, request_queue_size = True, 1024

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 128 * KIB)
        self.url, self.released = f"http://127.0.0.1:{self.server_address[1]}", threading.Event()
        _text()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def release_uploads(self):
        waiting, self.released = self.released, threading.Event()
        waiting.set()

    def __exit__(self, *_):
        self.released.set()
        self.shutdown()
        self.server_close()


class Load:
    """Each of KINDS opens connections, which stay open until the context ends. The edge may refuse or close any of them."""

    KINDS = ["large_misses", "slow_clients", "evicted_objects", "connections", "uploads", "compression", "esi", "shared_page",
             "http2_downloads", "http2_uploads", "http3"]

    def __init__(self, served, scale):
        self.served, self.scale, self._open, self._tls = served, scale, contextlib.ExitStack(), browser()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._open.close()

    def run(self, kinds, seed):
        with concurrent.futures.ThreadPoolExecutor(len(kinds)) as pool:
            list(pool.map(lambda kind: getattr(self, kind)(random.Random(f"{seed} {kind}")), kinds))

    def _each(self, items, action):
        results = []
        for item in items:
            with contextlib.suppress(OSError, h2.exceptions.ProtocolError):
                results.append(action(item))
        return results

    def _connect(self, rng, count, tls_share=0.2):
        def connect(is_tls):
            client = self._open.enter_context(self.served.visit(HOST, self._tls) if is_tls else Client(self.served.plain))
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 * KIB)
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 64 * KIB)
            return client

        return self._each([rng.random() < tls_share for _ in range(min(count * self.scale, 3000))], connect)

    def _target(self, rng, *kinds):
        return f"/{rng.choice(kinds)}/{rng.choice([100 * KIB, 900 * KIB, 3 * MIB, 6 * MIB, 15 * MIB])}/{rng.getrandbits(40)}"

    def _read_some(self, clients, rounds):
        for _ in range(rounds):
            self._each(clients, lambda client: (client.socket.settimeout(0.001), client.socket.recv(256 * KIB)))

    def _burst(self, rng, count, target, fields=dict, rounds=2):
        clients = self._connect(rng, count)
        self._each(clients, lambda client: client.request(target(), fields=fields()))
        self._read_some(clients, rounds)

    def large_misses(self, rng):
        self._burst(rng, 30, lambda: self._target(rng, "file", "chunked"), rounds=40)

    def slow_clients(self, rng):
        self._burst(rng, 300, lambda: self._target(rng, "file", "chunked", "private"))

    def evicted_objects(self, rng):
        for client in self._connect(rng, 100):
            self._each([f"/file/{2 * MIB}/{rng.getrandbits(40)}"], client.request)
            self._read_some([client], 5)

    def connections(self, rng):
        self._each(self._connect(rng, 1500, 0.1), lambda client: client.send(f"GET / HTTP/1.1\r\nCookie: {'c' * 30_000}"))

    def uploads(self, rng):
        clients = self._connect(rng, 400)
        self._each(clients, lambda client: client.request("/upload", "POST", {"Content-Length": rng.choice([128 * KIB, 99 * MIB])}))
        for _ in range(8):
            self._each(clients, lambda client: (client.socket.setblocking(False), client.socket.send(_text()[:127 * KIB])))

    def compression(self, rng):
        self._burst(rng, 100, lambda: self._target(rng, "text", "private"), lambda: {"Accept-Encoding": rng.choice(["gzip", "br", "zstd"])}, 6)

    def esi(self, rng):
        self._burst(rng, 150, lambda: self._target(rng, "esi", "page"), rounds=6)

    def shared_page(self, rng):
        target = f"/page/{self.scale * 900 * KIB}/{rng.getrandbits(40)}"
        self._burst(rng, 300, lambda: target)

    def _http2(self, count, request):
        def run(_):
            client = self._open.enter_context(Client2(self.served.plain, window=KIB))
            client.until(lambda: client.is_closed or client.h2.remote_settings.max_concurrent_streams <= 1000)
            for _ in range(min(client.h2.remote_settings.max_concurrent_streams, 128)):
                request(client)

        self._each(range(count * self.scale), run)

    def http2_downloads(self, rng):
        self._http2(20, lambda client: client.request(self._target(rng, "file", "private", "esi")))

    def http2_uploads(self, rng):
        def upload(client):
            stream = client.request("/upload", "POST", {"content-length": rng.choice([128 * KIB, 99 * MIB])}, ends=False)
            # The library raises an error when the connection's window is full.
            for _ in range(3):
                client.h2.send_data(stream.number, bytes(16 * KIB))

        self._http2(100, upload)

    def http3(self, rng):
        if why_unavailable():
            return
        from h3_client import Client3

        def run(_):
            client = self._open.enter_context(Client3(self.served.address, window=KIB))
            with client.batch():
                for _ in range(30):
                    client.request(self._target(rng, "file", "private", "esi"))
                client.request("/upload", "POST", body=bytes(60 * KIB), ends=False)

        self._each(range(8 * self.scale), run)
