"""Rate limits across a region, and an edge that gets more than it can take."""

import collections
import contextlib
import http.client
import json
import os
import random
import resource
import select
import socket
import sys
import time
from collections.abc import Iterator
from typing import Any

import harness
from door_parts import Figures, Setting

PATIENCE_S = 60
HIT, MISS = "/hit.txt", "/miss.txt"


def start_origin(setting: Setting) -> str:
    """Returns the URL of a server with a small file to store, and a text that is not stored."""
    child = setting.stage.start([sys.executable, harness.ROOT / "bench" / "load" / "chunking_origin.py"], "origin", setting.stage.load_core)
    return "http://127.0.0.1:%d" % child.announced_port()


def start_edge(setting: Setting, address: tuple[str, int], site: dict[str, Any], top: dict[str, Any]) -> None:
    file = setting.stage.folder / f"edge-{address[0]}.yaml"
    file.write_text(json.dumps({"listen": [{"address": "%s:%d" % address}], "workers": 1, **top, "sites": [{"hosts": ["*"], **site}]}), encoding="utf-8")
    setting.stage.start([setting.program("meridian-edge"), "--config", file], "edge", setting.stage.server_core).announced_port(r"^listening on \S+:(\d+)$")


def region(setting: Setting) -> Figures:
    """Two clients, one of which spreads its requests evenly."""
    allowed, period_s = (100, 6) if setting.quick else (1000, 60)
    addresses = [(f"127.0.77.{number}", harness.free_port()) for number in (1, 2, 3)]
    members = [{"name": f"e{number}", "address": "%s:%d" % address} for number, address in enumerate(addresses)]
    site = {"origins": [{"url": start_origin(setting)}], "limit": {"rate": f"{allowed}/{period_s}s", "by": "client", "across": "region"}}
    for member, address in zip(members, addresses):
        start_edge(setting, address, site, {"region": "here", "peers": {"self": member["name"], "members": members}})
    loads = {"even": ("127.0.0.1", [1, 1, 1]), "uneven": ("127.0.0.2", [90, 9, 1])}
    connections = {name: [http.client.HTTPConnection(*address, timeout=PATIENCE_S, source_address=(source, 0)) for address in addresses]
                   for name, (source, _) in loads.items()}
    passed: collections.Counter[str] = collections.Counter()
    dice, began = random.Random(1), time.monotonic()
    for number in range(10 * allowed):
        time.sleep(max(0.0, began + number * period_s / (10 * allowed) - time.monotonic()))
        if time.monotonic() - began >= period_s:
            break
        for name, (_, weights) in loads.items():
            connection = dice.choices(connections[name], weights)[0]
            connection.request("GET", HIT, headers={"Host": "www.example.test"})
            answer = connection.getresponse()
            answer.read()
            if answer.status not in (200, 429):
                raise harness.BenchError(f"an edge has answered {answer.status}")
            passed[name] += answer.status == 200
    figures: Figures = {}
    for name in loads:
        figures[f"limit across 3 edges, {name} load: requests allowed"] = passed[name]
        figures[f"limit across 3 edges, {name} load: relative error"] = abs(passed[name] / allowed - 1)
    return figures


class Clients:
    """Connections of HTTP/1.1 with one request each at a time, hits and misses in turns."""

    def __init__(self, address: tuple[str, int], count: int):
        self._poll = select.epoll()
        self._sockets = {each.fileno(): each for each in (socket.create_connection(address, PATIENCE_S) for _ in range(count))}
        for number, each in self._sockets.items():
            each.setblocking(False)
            self._poll.register(number, select.EPOLLIN)
        self.idle = list(self._sockets)
        self._running: dict[int, tuple[str, float, bytearray]] = {}
        self._asked = 0
        self.answers: list[tuple[str, int, float, float]] = []  # path, status, when asked, when answered

    @property
    def running(self) -> int:
        return len(self._running)

    def ask(self) -> None:
        number, path = self.idle.pop(), (HIT, MISS)[self._asked % 2]
        self._asked += 1
        self._running[number] = (path, time.monotonic(), bytearray())
        self._sockets[number].send(f"GET {path} HTTP/1.1\r\nHost: www.example.test\r\n\r\n".encode())

    def read(self, wait_s: float) -> None:
        for number, _ in self._poll.poll(wait_s, 64):
            data = self._sockets[number].recv(65536)
            if not data:
                raise harness.BenchError("the edge has closed a connection")
            path, asked, got = self._running[number]
            got += data
            body_at, length_at = got.find(b"\r\n\r\n") + 4, got.find(b"Content-Length: ", 0, 1000)
            if body_at < 4:
                continue
            if got.endswith(b"\r\n0\r\n\r\n") if length_at < 0 else len(got) - body_at >= int(got[length_at + 16:got.find(b"\r", length_at)]):
                self.answers.append((path, int(got[9:12]), asked, time.monotonic()))
                del self._running[number]
                self.idle.append(number)

    def finish(self) -> list[tuple[str, int, float, float]]:
        end = time.monotonic() + PATIENCE_S
        while self._running:
            if time.monotonic() > end:
                raise harness.BenchError(f"{self.running} requests got no answer")
            self.read(0.1)
        answers, self.answers = self.answers, []
        return answers

    def close(self) -> None:
        for each in self._sockets.values():
            each.close()


@contextlib.contextmanager
def on_core(core: int) -> Iterator[None]:
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {core})
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def best_rate(clients: Clients, seconds: float) -> float:
    began = time.monotonic()
    while time.monotonic() - began < seconds:
        while clients.running < 64:
            clients.ask()
        clients.read(0.1)
    return sum(status == 200 for _, status, _, _ in clients.finish()) / (time.monotonic() - began)


def overload(setting: Setting) -> Figures:
    """Each miss comes in thousands of chunks, so that the edge runs out of processor time long before the other core does."""
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    address, seconds, count = ("127.0.0.1", harness.free_port()), 4 if setting.quick else 25, 500 if setting.quick else 8000
    start_edge(setting, address, {"origins": [{"url": start_origin(setting)}], "upstream": {"connections": count, "idle_connections": count}},
               {"limits": {"header_timeout": "10m", "idle_timeout": "10m"}})
    with contextlib.closing(Clients(address, count)) as clients, on_core(setting.stage.load_core):
        best = max(best_rate(clients, seconds / 8) for _ in range(3))
        began, offered, unsent = time.monotonic(), 0, 0
        while (passed_s := time.monotonic() - began) < seconds:
            while offered < 1.5 * best * passed_s:
                offered += 1
                if clients.idle:
                    clients.ask()
                else:
                    unsent += 1
            clients.read(0.001)
        answers = clients.finish()
    served = [(path, asked, answered) for path, status, asked, answered in answers if status == 200]
    tenths_with_misses = {int(asked * 10) for path, asked, _ in served if path == MISS}
    refused_hits = [asked for path, status, asked, _ in answers if path == HIT and status != 200]
    hit_waits = sorted(answered - asked for path, asked, answered in served if path == HIT)
    rate = sum(answered - began <= seconds for _, _, answered in served) / seconds
    return {"overload: peak responses per second": best, "overload: responses per second at 1.5 x the peak load": rate,
            "overload: share of the peak rate lost": max(0.0, 1 - rate / best),
            "overload: misses refused": sum(path == MISS and status != 200 for path, status, _, _ in answers),
            "overload: hits refused while misses are admitted": sum(int(asked * 10) in tenths_with_misses for asked in refused_hits),
            "overload: hit latency, ms: median": 1000 * hit_waits[len(hit_waits) // 2],
            "overload: requests that found no free connection": unsent}


ROWS = {"limit-region": region, "overload": overload}
