"""Compression of real files: the cost of a hit, a cold region, texts in RAM, and deltas in Chromium."""

import asyncio
import collections
import contextlib
import http.client
import http.server
import json
import pathlib
import queue
import re
import resource
import statistics
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import harness
import servers
from door_parts import Figures, Setting, need

LIBRARIES = {"React DOM": ("react-dom", "umd/react-dom.production.min.js"), "Bootstrap": ("bootstrap", "dist/css/bootstrap.min.css"),
             "jQuery": ("jquery", "dist/jquery.min.js")}
CODINGS = ["br", "zstd", "gzip", "identity"]
PATIENCE_S = 60
# The browser registers a dictionary some time after it has come, so the page asks until it gets a delta.
PAGE = """<!doctype html><script type="module">
const found = {};
for (const name of %s) {
  await (await fetch(`/${name}/old`)).text();
  for (let attempt = 0; attempt < 100 && !found[name]; attempt++) {
    const answer = await fetch(`/${name}/new`, { cache: "no-store" });
    const text = await answer.text();
    if (answer.headers.get("Content-Encoding") == "dcz") found[name] = [Number(answer.headers.get("Content-Length")), text];
    else await new Promise((go) => setTimeout(go, 100));
  }
}
await fetch("/result", { method: "POST", body: JSON.stringify(found) });
</script>"""


def read_releases() -> dict[str, bytes]:
    """Returns the files by their paths, such as /jquery/old."""
    folder = harness.ROOT / "build" / "releases"
    if subprocess.run([harness.ROOT / "deploy" / "node_packages", harness.ROOT / "bench" / "releases", folder], check=False).returncode != 0:
        raise harness.BenchError("npm could not install the packages of bench/releases")
    return {f"/{package}/{age}": (folder / "node_modules" / f"{package}-{age}" / file).read_bytes()
            for package, file in LIBRARIES.values() for age in ("old", "new")}


class App(http.server.ThreadingHTTPServer):
    """Serves the releases. A query makes another text of a file."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.files = read_releases()
        self.asked: collections.Counter[str] = collections.Counter()
        self.posted: queue.Queue[bytes] = queue.Queue()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: App

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        self.server.asked[self.path] += 1
        if path in self.server.files:
            self._answer("text/css" if "bootstrap" in path else "text/javascript", query.encode() + self.server.files[path])
        else:
            self._answer("text/html", (PAGE % json.dumps([package for package, _ in LIBRARIES.values()])).encode())

    def do_POST(self) -> None:
        self.server.posted.put(self.rfile.read(int(self.headers["Content-Length"])))
        self._answer("text/plain", b"")

    def _answer(self, kind: str, body: bytes) -> None:
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Type: {kind}\r\nCache-Control: max-age=86400\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def running_app() -> Iterator[App]:
    with App() as app:
        threading.Thread(target=app.serve_forever, daemon=True).start()
        try:
            yield app
        finally:
            app.shutdown()


class Edge:
    def __init__(self, setting: Setting, app: App, site: dict[str, Any], top: dict[str, Any] | None = None,
                 address: tuple[str, int] | None = None, env: dict[str, str] | None = None):
        self.address = address or ("127.0.0.1", harness.free_port())
        file = setting.stage.folder / f"edge-{self.address[1]}.yaml"
        file.write_text(json.dumps({
            "listen": [{"address": "%s:%d" % self.address}], "admin": {"address": "127.0.0.1:0"}, "workers": 1, **(top or {}),
            "sites": [{"hosts": ["*"], "origins": [{"url": f"http://127.0.0.1:{app.server_port}"}], **site}]}), encoding="utf-8")
        self.child = setting.stage.start([setting.program("meridian-edge"), "--config", file], "edge", setting.stage.server_core, env)
        self.admin = ("127.0.0.1", self.child.announced_port(r"admin on \S+:(\d+)$"))

    def forms_made(self, coding: str) -> int:
        text = ask(self.admin, "/metrics", "identity")[1].decode()
        return sum(map(int, re.findall(rf'^meridian_edge_forms_made_total{{coding="{coding}".*}} (\d+)$', text, re.M)))


def ask(address: tuple[str, int], path: str, coding: str, control: str = "") -> tuple[int, bytes]:
    with contextlib.closing(http.client.HTTPConnection(*address, timeout=PATIENCE_S)) as connection:
        connection.request("GET", path, headers={"Host": servers.HOST, "Accept-Encoding": coding, "Cache-Control": control})
        answer = connection.getresponse()
        if answer.status == 200 and answer.getheader("Content-Encoding", "identity") != coding:
            raise harness.BenchError(f"{path} was not served with the content coding {coding}")
        return answer.status, answer.read()


class GzipNginx(servers.Nginx):
    """With its default level, which is the fastest."""

    def render(self, template: str, target: str | None = None) -> pathlib.Path:
        path: pathlib.Path = super().render(template, target)
        path.write_text(path.read_text(encoding="utf-8").replace("sendfile on;", "sendfile on; gzip on; gzip_types text/javascript;"), encoding="utf-8")
        return path


def cpu_us_of_hit(setting: Setting, server: harness.Child, port: int, coding: str) -> float:
    before = server.cpu_ns()
    said = subprocess.run(["taskset", "-c", str(setting.stage.load_core), "wrk", "-t1", "-c16", "-d1s" if setting.quick else "-d2s",
                           "-s", harness.ROOT / "bench" / "wrk_report.lua", "-H", f"Host: {servers.HOST}", "-H", f"Accept-Encoding: {coding}",
                           f"http://127.0.0.1:{port}/react-dom/new"], capture_output=True, text=True, check=False).stdout
    counts = harness.parse_last_json(said, "wrk")
    if counts["errors"] or not counts["requests"]:
        raise harness.BenchError(f"{server.label} did not answer every request:\n{said[-2000:]}")
    return float((server.cpu_ns() - before) / counts["requests"] / 1000)


def hit(setting: Setting) -> Figures:
    need("wrk", "nginx", "taskset")
    with running_app() as app:
        compressing, plain = Edge(setting, app, {"compress": True}), Edge(setting, app, {})
        nginx = GzipNginx(setting.stage, {"origin": app.server_port, "cache_mib": 64, "logs": False,
                                          **servers.make_certificate(setting.stage.folder)}).start()
        cases = {"brotli": (compressing.child, compressing.address[1], "br"), "plain": (plain.child, plain.address[1], "identity"),
                 "nginx with gzip": (nginx.child, nginx.port, "gzip")}
        for _, port, coding in cases.values():
            ask(("127.0.0.1", port), "/react-dom/new", coding)
        # The form gets hot, and is made again meanwhile.
        cpu_us_of_hit(setting, *cases["brotli"])
        turns = [{name: cpu_us_of_hit(setting, *case) for name, case in cases.items()} for _ in range(1 if setting.quick else 5)]
    us = {name: statistics.median(turn[name] for turn in turns) for name in cases}
    return {**{f"hit of a 130 KB script, CPU us: {name}": value for name, value in us.items()},
            "compressed hit: CPU relative to an uncompressed hit": us["brotli"] / us["plain"],
            "compressed hit: CPU relative to nginx with gzip": us["brotli"] / us["nginx with gzip"]}


async def ask_at_once(edges: list[Edge], askers: int) -> list[bytes]:
    """Returns the responses. All clients connect first."""
    streams = [await asyncio.open_connection(*edges[number % len(edges)].address) for number in range(askers)]
    for number, (_, writer) in enumerate(streams):
        writer.write(f"GET /react-dom/new HTTP/1.1\r\nHost: {servers.HOST}\r\nAccept-Encoding: {CODINGS[number % 4]}\r\nConnection: close\r\n\r\n".encode())
    answers = await asyncio.wait_for(asyncio.gather(*(reader.read() for reader, _ in streams)), PATIENCE_S)
    for _, writer in streams:
        writer.close()
    return answers


def cold_region(setting: Setting) -> Figures:
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    addresses = {f"e{number}": (f"127.0.1.{number}", harness.free_port()) for number in (1, 2, 3)}
    members = [{"name": name, "address": "%s:%d" % address} for name, address in addresses.items()]
    with running_app() as app:
        # With the best level a hot form would be made a second time.
        edges = [Edge(setting, app, {"compress": True}, {"peers": {"self": name, "members": members}, "compression": {"hot_after": 0}}, address)
                 for name, address in addresses.items()]
        answers = asyncio.run(ask_at_once(edges, 1000))
        made = [sum(edge.forms_made(coding) for edge in edges) for coding in CODINGS]
        forms = [ask(edges[0].address, "/react-dom/new", coding)[1] for coding in CODINGS]
        others = sum(answer.partition(b"\r\n\r\n")[2] != forms[number % 4] for number, answer in enumerate(answers))
        return {"1,000 clients, cold cache: origin requests": app.asked["/react-dom/new"],
                "1,000 clients, cold cache: max compressions per coding": max(made),
                "1,000 clients, cold cache: bodies that differ from the stored one": others}


def texts_in_ram(setting: Setting) -> Figures:
    ram_mib = 4 if setting.quick else 16
    held = {}
    with running_app() as app:
        paths = [f"{path}?{number}" for number in range(8 * ram_mib) for path in app.files]
        for coding in ("identity", "br"):
            edge = Edge(setting, app, {"compress": coding != "identity"}, {"cache": {"ram": f"{ram_mib}MiB"}})
            for path in paths:
                ask(edge.address, path, coding)
            held[coding] = sum(ask(edge.address, path, coding, "only-if-cached")[0] == 200 for path in paths)
    return {f"responses in {ram_mib} MiB: uncompressed": held["identity"], f"responses in {ram_mib} MiB: brotli": held["br"],
            "RAM per response: brotli relative to uncompressed": held["identity"] / held["br"]}


def deltas(setting: Setting) -> Figures:
    need("chromium")
    figures: Figures = {}
    with running_app() as app:
        edge = Edge(setting, app, {"compress": True, "rules": [{"path": f"/{package}/*", "deltas": f"/{package}/*"} for package, _ in LIBRARIES.values()]})
        setting.stage.start(["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update",
                             "--no-first-run", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                             f"--user-data-dir={setting.stage.folder}/profile", "http://%s:%d/" % edge.address], "chromium", None)
        try:
            found = json.loads(app.posted.get(timeout=PATIENCE_S))
        except queue.Empty:
            raise harness.BenchError(f"Chromium has reported nothing for {PATIENCE_S} s") from None
        for name, (package, _) in LIBRARIES.items():
            if package not in found or found[package][1].encode() != app.files[f"/{package}/new"]:
                raise harness.BenchError(f"Chromium got no delta of {name}, or decoded it to a different text")
            delta, brotli = found[package][0], len(ask(edge.address, f"/{package}/new", "br")[1])
            figures |= {f"next release of {name}, bytes: brotli": brotli, f"next release of {name}, bytes: delta": delta,
                        f"next release of {name}: delta size relative to brotli": delta / brotli}
    return figures


ROWS = {"compressed-hit": hit, "compressed-cold": cold_region, "compressed-ram": texts_in_ram, "deltas": deltas}
