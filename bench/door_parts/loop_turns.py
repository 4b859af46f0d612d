"""How long compression holds an event loop, measured inside a running edge by bench/probe/turn_probe.cc."""

import base64
import concurrent.futures
import itertools
import random
import struct
from collections.abc import Callable

import coded_texts
import harness
import servers
from door_parts import Figures, Setting
from door_parts.compression import CODINGS, App, Edge, ask, running_app
from edge_client import Client

RECORD = struct.Struct("qqq")
AT_ONCE = 32
# Real text, text that hardly shrinks, and a body of one piece.
TEXTS = ["/react-dom/new", "/bootstrap/new", "/noise", "/small"]


def add_texts(app: App) -> None:
    app.files["/noise"] = base64.b64encode(random.Random(1).randbytes(750_000))
    app.files["/small"] = app.files["/jquery/new"][:2000]


def stream(edge: Edge, clients: int, rounds: int) -> None:
    """The first response in each coding meets a fresh encoder, and so do most of those that come at once."""
    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        for _, path, coding in itertools.product(range(rounds), TEXTS, coded_texts.CODINGS):
            for asked in [pool.submit(ask, edge.address, path, coding) for _ in range(clients)]:
                asked.result()


def store(edge: Edge, app: App, rounds: int) -> None:
    """Each form is made, decoded for the next one, and made again when it is hot."""
    for number, path, coding, _ in itertools.product(range(rounds), TEXTS, CODINGS, range(3)):
        ask(edge.address, f"{path}?{number}", coding)
    ask(edge.address, "/react-dom/old", "br")
    with Client(edge.address, servers.HOST) as client:
        if client.ask("/react-dom/new", fields=coded_texts.offer("/react-dom/old", app.files["/react-dom/old"]))["Content-Encoding"] != "dcz":
            raise harness.BenchError("the edge has sent no delta")


def loop_turns(setting: Setting) -> Figures:
    rounds = 2 if setting.quick else 10
    figures: Figures = {}
    most_ns = 0
    with running_app() as app:
        add_texts(app)
        cases: dict[str, tuple[bool, Callable[[Edge], None]]] = {
            "one stream": (False, lambda edge: stream(edge, 1, rounds)),
            f"{AT_ONCE} streams": (False, lambda edge: stream(edge, AT_ONCE, rounds // 2)),
            "stored forms": (True, lambda edge: store(edge, app, rounds))}
        for number, (name, (stores, load)) in enumerate(cases.items()):
            file = setting.stage.folder / f"turns-{number}"
            edge = Edge(setting, app, {"compress": True, "deltas": "/react-dom/*", "cache": {"enabled": stores}},
                        {"compression": {"hot_after": 2, "wait": "1m"}},
                        env={"LD_PRELOAD": str(setting.program("turn_probe.so")), "MERIDIAN_TURN_FILE": str(file)})
            ask(edge.address, "/small", "identity")
            start_bytes = file.stat().st_size
            load(edge)
            turns, coders, elsewhere = (sorted(column) for column in zip(*RECORD.iter_unpack(file.read_bytes()[start_bytes:])))
            setting.stage.stop(edge.child)
            if not any(coders) and not any(elsewhere):
                raise harness.BenchError("the probe saw no calls of compression libraries; the edge must link them dynamically")
            for what, values in (("compression on the event loop", coders), ("whole loop iteration", turns)):
                for share, label in ((0.5, "p50"), (0.99, "p99"), (1, "max")):
                    figures[f"{name}, {what}, ms: {label}"] = values[int(share * (len(values) - 1))] / 1e6
            figures[f"{name}, compression on other threads, total ms"] = sum(elsewhere) / 1e6
            most_ns = max(most_ns, coders[-1])
    return {**figures, "compression on an event loop, ms per iteration: max": most_ns / 1e6}


ROWS = {"compressed-loop": loop_turns}
