"""Purges of a control plane that race clients of every kind, at three edges that are peers."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import http.server
import itertools
import json
import random
import re
import threading
from typing import Any

import cluster
import coded_texts
import harness
import servers
from door_parts import Figures, Setting, need
from door_parts.access import FILE, sign_file
from door_parts.compression import CODINGS, App, Edge, ask
from edge_client import Client
from h2_client import Client2

TEXT = coded_texts.text(1, 30_000)
OLD_RELEASE, RELEASE, PAGE = "/members/app-old.js", "/members/app-new.js", "/page"
# The row fails if one of these never occurs.
KINDS = [*CODINGS, "dcz", "304", "103", "signed", "HTTP/2", "through a peer"]


class Shop(App):
    """Every response but the old release names the shop's version: in its text, its ETag and its Link."""

    def __init__(self) -> None:
        http.server.ThreadingHTTPServer.__init__(self, ("127.0.0.1", 0), Handler)
        self.version = 0


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Shop

    def do_GET(self) -> None:
        version = self.server.version
        body, lines = b"%06d " % version + TEXT, f'Surrogate-Key: shop\r\nETag: "{version}"\r\nLink: </{version}.css>; rel=preload; as=style\r\n'
        if self.path == OLD_RELEASE:
            body, lines = TEXT, ""
        # The page is not stored, so each request for it can get hints.
        control = "no-store" if self.path == PAGE else "public, max-age=86400"
        head = f"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nCache-Control: {control}\r\n{lines}Content-Length: {len(body)}\r\n\r\n"
        self.wfile.write(head.encode() + body)

    def log_message(self, *_: object) -> None:
        pass


@dataclasses.dataclass
class Racer:
    """A response is outdated if its version is below that of the last purge that its edge had applied before the request."""

    edge: Edge
    purged: int = 0

    def has_applied(self, seq: int) -> bool:
        return bool(json.loads(ask(self.edge.admin, "/readyz", "identity")[1])["control"]["applied_seq"] >= seq)

    def ask_until(self, over: threading.Event, signed: list[str], speaks_http2: bool, seed: int) -> collections.Counter[str]:
        """Returns the number of responses, of outdated ones, and of each of KINDS."""
        seen: collections.Counter[str] = collections.Counter()
        dice, tags = random.Random(seed), dict[str, str]()
        with (Client2 if speaks_http2 else Client)(self.edge.address, servers.HOST) as client:
            client.ask(OLD_RELEASE)
            while not over.is_set():
                target = dice.choice([*signed, RELEASE, RELEASE, PAGE, PAGE])
                fields = dice.choice([*map(coded_texts.accept, CODINGS), coded_texts.offer(OLD_RELEASE, TEXT)])
                # Hints need two visitors who got the same link.
                fields.append(("X-Forwarded-For", f"192.0.2.{dice.randrange(1, 255)}"))
                if target in tags and target != PAGE and dice.random() < 0.25:
                    fields.append(("If-None-Match", tags[target]))
                least = self.purged
                got = client.ask(target, fields=fields)
                versions = versions_in(got, target)
                tags[target] = got["ETag"]
                seen.update({"responses": 1, "outdated responses": min(versions) < least,
                             "304" if got.status == 304 else got["Content-Encoding"] or "identity": 1,
                             "103": len(versions) > 1, "signed": target in signed, "HTTP/2": speaks_http2,
                             "through a peer": "detail=peer" in got["Cache-Status"]})
        return seen


def versions_in(got: Any, target: str) -> list[int]:
    """Returns the version of the response, and those of its hints."""
    if got.status not in (200, 304):
        raise harness.BenchError(f"{target} was answered with {got.status}")
    version = harness.number_in(r'"(\d+)', got["ETag"])
    if got.status == 200 and coded_texts.plain(got, TEXT) != b"%06d " % version + TEXT:
        raise harness.BenchError(f"{target} came with a body that does not match its ETag: {got.fields}")
    return [version, *(int(number) for hint in got.informational for number in re.findall(r"</(\d+)\.css>", hint["Link"]))]


def start_region(setting: Setting, shop: Shop, control: cluster.Control, signature_rule: dict[str, Any]) -> list[Racer]:
    addresses = {f"e{number}": (f"127.0.1.{number}", harness.free_port()) for number in (1, 2, 3)}
    members = [{"name": name, "address": "%s:%d" % address} for name, address in addresses.items()]
    site = {"name": "shop", "compress": True, "early_hints": {"make": "all"}, "forwarding": {"trusted_proxies": ["127.0.0.1"]},
            "rules": [signature_rule, {"path": "/members/*", "require": {"network": ["192.0.2.0/24", "127.0.0.1"]}, "deltas": "/members/app-*.js"}]}
    racers = []
    for name, address in addresses.items():
        data = setting.stage.folder / name
        data.mkdir()
        # Forms get hot soon, so that the better ones race too.
        top = {"listen": [{"address": "%s:%d" % address, "h2c": True}], "workers": 2, "compression": {"hot_after": 2},
               "peers": {"self": name, "members": members},
               "control": {"servers": [control.url], "data": str(data), "token": str(control.token_file)}}
        racers.append(Racer(Edge(setting, shop, site, top, address)))
    return racers


def purge(control: cluster.Control, racers: list[Racer], version: int) -> None:
    """By tag and by the plain URLs, in turns."""
    targets = [{"tag": "shop"}] if version % 2 else [{"url": f"http://{servers.HOST}{path}"} for path in (FILE, RELEASE, PAGE)]
    seq = max(control.ask("POST", "/v1/purges", target)["seq"] for target in targets)
    for racer in random.sample(racers, len(racers)):
        cluster.until(lambda: racer.has_applied(seq), "an edge had applied a purge")
        racer.purged = version


def racing_purges(setting: Setting) -> Figures:
    need("openssl")
    rule, signed = sign_file(setting)
    rounds, over = 50 if setting.quick else 1000, threading.Event()
    with Shop() as shop, contextlib.ExitStack() as stack:
        threading.Thread(target=shop.serve_forever, daemon=True).start()
        stack.callback(shop.shutdown)
        control = cluster.Control(setting.stage, setting.build, setting.stage.folder)
        racers = start_region(setting, shop, control, rule)
        # From here on every edge follows the control plane.
        purge(control, racers, 0)
        kinds = list(itertools.product(racers, (False, True), range(2)))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(kinds)))
        stack.callback(over.set)
        clients = [pool.submit(racer.ask_until, over, signed, speaks_http2, seed) for seed, (racer, speaks_http2, _) in enumerate(kinds)]
        for version in range(1, rounds + 1):
            shop.version = version
            purge(control, racers, version)
            over.wait(random.uniform(0, 0.1))
        over.set()
        seen = sum((client.result() for client in clients), collections.Counter[str]())
    if missing := [kind for kind in KINDS if not seen[kind]]:
        raise harness.BenchError(f"no response was of these kinds: {', '.join(missing)}")
    return {"racing purges: versions purged": rounds, **{f"racing purges: {kind}": seen[kind] for kind in ("responses", *KINDS, "outdated responses")}}


ROWS = {"racing-purges": racing_purges}
