"""Measures what purges add to a hit: valgrind counts the instructions in user space of a request that the edge answers
from memory, before and after ten thousand purges of other objects."""

import contextlib
import http.server
import pathlib
import socket
import subprocess
import threading
from collections.abc import Callable

import harness
from cluster import Control, Edge

PURGES = 10_000
CLIENTS = 32
BODY_BYTES = 1024
PATH = "/products/20042/picture-large.jpg"
TAGS = "product-20042 category-7 shop all"
REQUEST = f"GET {PATH} HTTP/1.1\r\nHost: www.example.test\r\n\r\n".encode()

# The purged objects resemble the requested one as much as possible: same host and folder, names of the same length.
KINDS = {
    "url": lambda i: {"url": f"http://www.example.test/products/{i}/picture-large.jpg"},
    "prefix": lambda i: {"prefix": f"http://www.example.test/products/{i}/"},
    "prefix without / at its end": lambda i: {"prefix": f"http://www.example.test/products/{i}"},
    "tag": lambda i: {"tag": f"product-{i}"},
    "tag of a site": lambda i: {"tag": f"product-{i}", "site": "shop"},
}
MIXTURE = "of all kinds"


class Origin:
    """An origin with one tagged object."""

    def __enter__(self):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                for name, value in (("Cache-Control", "max-age=86400"), ("Content-Type", "image/jpeg"),
                                    ("Surrogate-Key", TAGS), ("Content-Length", str(BODY_BYTES))):
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(b"o" * BODY_BYTES)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return f"http://127.0.0.1:{self.server.server_port}"

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()


def _callgrind(child, what):
    done = subprocess.run(["callgrind_control", f"--{what}", str(child.pid)], capture_output=True, text=True, check=False)
    if done.returncode != 0 or "OK" not in done.stdout:
        raise harness.BenchError(f"callgrind_control --{what}: {done.stdout}{done.stderr}")


def under_callgrind(folder: pathlib.Path) -> list[str]:
    """Returns the words that go before a program whose instructions `count` is to count."""
    return ["valgrind", "--tool=callgrind", f"--callgrind-out-file={folder}/profile"]


def count(child: harness.Child, folder: pathlib.Path, work: Callable[[], None]) -> int:
    """Returns the instructions that the child executes during `work`."""
    _callgrind(child, "zero")
    work()
    _callgrind(child, "dump")
    dump = max(folder.glob("profile.*"), key=lambda path: path.stat().st_mtime_ns)
    return harness.number_in(r"^(?:totals|summary): (\d+)", dump.read_text(encoding="latin-1"))


def _hit(clients, times):
    """Sends so many requests from each client, all clients at once each time."""
    for _ in range(times):
        for client in clients:
            client.write(REQUEST)
            client.flush()
        for client in clients:
            head = []
            while (line := client.readline()).strip():
                head.append(line)
            if not line or not any(b"; hit" in field for field in head):
                raise harness.BenchError(f"the edge did not answer {PATH} from RAM")
            client.read(BODY_BYTES)


def _instructions(edge, requests):
    """Returns the instructions of one hit, while several clients send requests."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(socket.create_connection(("127.0.0.1", edge.port))) for _ in range(CLIENTS)]
        clients = [stack.enter_context(connection.makefile("rwb")) for connection in connections]
        _hit(clients, 10)
        total = count(edge.child, edge.folder, lambda: _hit(clients, requests // CLIENTS))
    return total / (requests // CLIENTS * CLIENTS)


def purge(control, kinds, number):
    """Sends one request with so many purges; returns the seq of the last one."""
    targets = [KINDS[kinds[i % len(kinds)]](10_000 + i) for i in range(number)]
    return control.ask("POST", "/v1/purges", {"targets": targets})["seq"]


def measure(stage, build, folder, requests, progress):
    """Returns [(kind of purge, instructions of a hit without purges, with PURGES of them)]."""
    rows = []
    with Origin() as origin:
        for name in [*KINDS, MIXTURE]:
            progress(f"instructions of a hit: {name}")
            control = Control(stage, build, folder, tls=True)
            edge = Edge(control, folder, "edge", origin, under_callgrind)
            edge.until_heard()
            edge.get(PATH)
            before = _instructions(edge, requests)
            edge.until_applied(purge(control, list(KINDS) if name == MIXTURE else [name], PURGES))
            after = _instructions(edge, requests)
            if edge.metric("meridian_edge_purge_records") < PURGES:
                raise harness.BenchError("the edge has already forgotten some of the purges; the figure would be too low")
            rows.append((name, before, after))
            edge.stop()
            control.stop()
    return rows
