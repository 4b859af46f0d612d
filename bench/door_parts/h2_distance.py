"""HTTP/2 on a path of 100 ms, which meridian-lab makes: large bodies, and an urgent response beside one."""

import contextlib
import http.server
import json
import os
import re
import socket
import ssl
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator

import harness
import servers
from door_parts import Figures, Setting, need
from door_parts.h2_frames import Connection
from networks import inside_of

ROUND_TRIP_S = 0.1
LARGE = bytes(10 * 2**20)
PORT = 8443


class Site(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        self._answer(*(("text/css", bytes(2000)) if self.path.endswith(".css") else ("application/octet-stream", LARGE)))

    def do_PUT(self) -> None:
        self._answer("text/plain", b"%d" % len(self.rfile.read(int(self.headers["Content-Length"]))))

    def _answer(self, kind: str, body: bytes) -> None:
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Type: {kind}\r\nCache-Control: max-age=3600\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)

    def log_message(self, *_: object) -> None:
        pass


class Path:
    """An edge with its origin in one network, and clients in another."""

    def __init__(self, setting: Setting, networks: dict[str, tuple[str, str]], origin_port: int):
        stage, files = setting.stage, servers.make_certificate(setting.stage.folder)
        self.address, self.certificate = networks["edge"][0] + ".1", files["certificate"]
        self.entrances = {name: entrance for name, (_, entrance) in networks.items()}
        file = stage.folder / "edge.yaml"
        file.write_text(json.dumps({
            "listen": [{"address": f"{self.address}:{PORT}", "tls": {"certificate": str(self.certificate), "key": str(files["key"])}}],
            "workers": 1, "sites": [{"hosts": ["*"], "origins": [{"url": f"http://{self.address}:{origin_port}"}]}]}), encoding="utf-8")
        with inside_of(self.entrances["edge"]):
            stage.start([setting.program("meridian-edge"), "--config", file], "edge", None).announced_port(r"listening on \S+:(\d+)$")
        for path in ("/large", "/style.css"):
            self.seconds("edge", path, "2")

    def seconds(self, network: str, path: str, version: str, *more: str) -> float:
        """Returns the time of one request by curl, from the end of the TLS handshake."""
        with inside_of(self.entrances[network]):
            done = subprocess.run(["curl", "-sSf", "--noproxy", "*", "--max-time", "60", f"--http{version}", "--cacert", self.certificate, "-H", "Expect:",
                                   "--resolve", f"{servers.HOST}:{PORT}:{self.address}", "-o", os.devnull, *more,
                                   "-w", "%{http_version} %{time_appconnect} %{time_total}", f"https://{servers.HOST}:{PORT}{path}"],
                                  capture_output=True, text=True, check=False)
        if done.returncode != 0 or done.stdout.split()[0] != version:
            raise harness.BenchError(f"curl failed with HTTP/{version}: {done.stdout} {done.stderr}")
        return float(done.stdout.split()[2]) - float(done.stdout.split()[1])


@contextlib.contextmanager
def path_of(setting: Setting, rate: str) -> Iterator[Path]:
    need("curl")
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        raise harness.BenchError("the lab needs root and /dev/net/tun")
    link = f"edge:client={ROUND_TRIP_S * 500:.0f}ms,rate={rate}"
    # The lab ends when its input closes.
    with subprocess.Popen([setting.program("meridian-lab"), "--region", "edge", "--region", "client", "--link", link],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as lab:
        assert lab.stdout is not None
        networks = {}
        while (line := lab.stdout.readline()) != "ready\n":
            if not line:
                raise harness.BenchError("meridian-lab ended early")
            if found := re.match(r"region (\w+): (\S+)\.0/24, nsenter --net=(\S+) ", line):
                networks[found[1]] = (found[2], found[3])
        with inside_of(networks["edge"][1]):
            origin = http.server.ThreadingHTTPServer((networks["edge"][0] + ".1", 0), Site, bind_and_activate=False)
            # HTTPServer would look for the name of its address.
            origin.socket.bind(origin.server_address)
            origin.server_activate()
        threading.Thread(target=origin.serve_forever, daemon=True).start()
        try:
            yield Path(setting, networks, origin.socket.getsockname()[1])
        finally:
            origin.shutdown()
            origin.socket.close()


def transfers(setting: Setting) -> Figures:
    body = setting.stage.folder / "body"
    body.write_bytes(LARGE)
    figures: Figures = {}
    with path_of(setting, "200mbit") as path:
        for way, target in (("down", "/large"), ("up", "/upload")):
            more = ["-T", str(body)] if way == "up" else []
            turns = [[path.seconds("client", target, version, *more) for version in ("1.1", "2")] for _ in range(1 if setting.quick else 5)]
            old, new = (statistics.median(times) for times in zip(*turns))
            figures |= {f"10 MiB {way}load at 100 ms, seconds: HTTP/1.1": old, f"10 MiB {way}load at 100 ms, seconds: HTTP/2": new,
                        f"10 MiB {way}load at 100 ms: time relative to HTTP/1.1": new / old}
    return figures


def urgency(setting: Setting) -> Figures:
    waits = []
    with path_of(setting, "10mbit") as path:
        with inside_of(path.entrances["client"]):
            client = Connection(socket.create_connection((path.address, PORT), 30), ssl.create_default_context(cafile=path.certificate))
        large = client.get("/large")
        for mib in range(2, 5 if setting.quick else 9):
            while client.running.get(large, len(LARGE)) < mib * 2**20:
                client.read()
            began, style = time.monotonic(), client.get("/style.css")
            while client.running.get(style) == 0:
                client.read()
            waits.append((time.monotonic() - began) / ROUND_TRIP_S)
        client.socket.close()
    if client.failed:
        raise harness.BenchError("a request failed during the download")
    return {"style sheet during a download, round trips: median": statistics.median(waits),
            "style sheet during a download, round trips: max": max(waits)}


ROWS = {"h2-transfers": transfers, "h2-urgency": urgency}
