"""HTTP/2 on loopback: the cost of a hit, and reloads and upgrades under load."""

import os
import pathlib
import select
import signal
import socket
import ssl
import statistics
import subprocess
import time
from typing import Any

import harness
import servers
from door_parts import Figures, Setting, need
from door_parts.h2_frames import Connection

HIT, PASS = "/b/1024", "/nostore/1024"
CONNECTIONS, STREAMS = 16, 32
PATIENCE_S = 60


def start_origin(setting: Setting) -> dict[str, Any]:
    """Returns the settings of a server in front of it."""
    setting.program("meridian-edge")
    origin = setting.stage.start([setting.program("bench_origin")], "origin", setting.stage.load_core)
    return {"build": setting.build, "origin": origin.announced_port(), "cache_mib": 64, "logs": False,
            **servers.make_certificate(setting.stage.folder)}


def cpu_us_of_hit(setting: Setting, server: harness.Child, port: int, requests: int) -> float:
    before = server.cpu_ns()
    said = subprocess.run(["taskset", "-c", str(setting.stage.load_core), "h2load", "-n", str(requests), "-c", str(CONNECTIONS), "-m", str(STREAMS),
                           "-H", f":authority: {servers.HOST}", f"https://127.0.0.1:{port}{HIT}"], capture_output=True, text=True, check=False).stdout
    if "Application protocol: h2" not in said or harness.number_in(r"^status codes: (\d+) 2xx", said) != requests:
        raise harness.BenchError(f"{server.label} did not answer every request by HTTP/2:\n{said[-2000:]}")
    return float(server.cpu_ns() - before) / requests / 1000


def hit(setting: Setting) -> Figures:
    need("h2load", "haproxy", "taskset")
    stage, settings = setting.stage, start_origin(setting)
    edge, haproxy = servers.Edge(stage, settings).start(), servers.HAProxy(stage, settings).start()
    bare = stage.start([setting.program("bare_h2"), "--certificate", settings["certificate"], "--key", settings["key"]], "bare", stage.server_core)
    all_servers = {"the edge": (edge.child, edge.tls_port), "HAProxy": (haproxy.child, haproxy.tls_port), "bare nghttp2": (bare, bare.announced_port())}
    rounds, requests = (1, 10_000) if setting.quick else (5, 150_000)
    for child, port in all_servers.values():
        cpu_us_of_hit(setting, child, port, 2000)
    # In turns, so that all meet the same weather on the machine.
    turns = [{name: cpu_us_of_hit(setting, child, port, requests) for name, (child, port) in all_servers.items()} for _ in range(rounds)]
    us = {name: statistics.median(turn[name] for turn in turns) for name in all_servers}
    return {**{f"HTTP/2 hit, CPU us: {name}": value for name, value in us.items()},
            "HTTP/2 hit: CPU relative to HAProxy": us["the edge"] / us["HAProxy"],
            "HTTP/2 hit: CPU relative to bare nghttp2": us["the edge"] / us["bare nghttp2"]}


class Load:
    """Keeps all streams of some connections busy. A connection that gets GOAWAY is replaced."""

    def __init__(self, port: int, certificate: pathlib.Path):
        self._port, self._context = port, ssl.create_default_context(cafile=certificate)
        self._open: list[Connection] = []
        self._closed: list[Connection] = []

    def count(self, what: str) -> int:
        return sum(getattr(connection, what) for connection in self._open + self._closed)

    def turn(self, asks: bool = True) -> None:
        while asks and sum(connection.may_ask for connection in self._open) < CONNECTIONS:
            try:
                self._open.append(Connection(socket.create_connection(("127.0.0.1", self._port), PATIENCE_S), self._context))
            except OSError as error:
                raise harness.BenchError(f"the edge accepted no connection: {error}") from error
        for connection in self._open:
            if asks and connection.may_ask and len(connection.running) <= STREAMS // 2:
                connection.get(PASS, *[HIT] * (STREAMS - len(connection.running) - 1))
        ready = select.select([connection.socket for connection in self._open], [], [], PATIENCE_S)[0]
        if not ready:
            raise harness.BenchError(f"the edge has answered nothing for {PATIENCE_S} s")
        for connection in list(self._open):
            if connection.socket in ready:
                connection.read()
            if not connection.is_open:
                connection.socket.close()
                self._open.remove(connection)
                self._closed.append(connection)

    def run(self, requests: int) -> None:
        goal = self.count("answered") + self.count("failed") + requests
        while self.count("answered") + self.count("failed") < goal:
            self.turn()

    def finish(self) -> None:
        while any(connection.running for connection in self._open):
            self.turn(asks=False)
        for connection in self._open:
            connection.socket.close()


def changes(setting: Setting) -> Figures:
    settings = start_origin(setting)
    others = set(harness.descendants(os.getpid()))
    edge = servers.Edge(setting.stage, settings).start()
    harness.wait_for_port(edge.tls_port, edge.child)

    def edges() -> list[int]:
        """The process that an upgrade starts is a child of this program too."""
        return [pid for pid in harness.descendants(os.getpid()) if pid not in others]

    load = Load(edge.tls_port, settings["certificate"])
    times, requests = (1, 2000) if setting.quick else (5, 10_000)
    try:
        for _ in range(times):
            pid = edges()[0]
            load.run(requests)
            os.kill(pid, signal.SIGHUP)
            load.run(requests)
            os.kill(pid, signal.SIGUSR2)
            end = time.monotonic() + PATIENCE_S
            while os.waitpid(pid, os.WNOHANG)[0] == 0:
                if time.monotonic() > end:
                    raise harness.BenchError(f"the upgrade did not finish:\n{edge.child.output()}")
                load.turn()
        load.run(requests)
        load.finish()
    finally:
        for pid in edges():
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
    return {"reloads and upgrades: number of each": times, "reloads and upgrades: requests": load.count("answered") + load.count("failed"),
            "reloads and upgrades: failed requests": load.count("failed")}


ROWS = {"h2-hit": hit, "h2-changes": changes}
