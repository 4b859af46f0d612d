"""What rules and signatures add to a hit."""

import contextlib
import http.server
import pathlib
import statistics
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import harness
import servers
from door_parts import Figures, Setting, need
from door_parts.compression import App, Edge

FILE = "/downloads/file.js"


class Shop(App):
    """Serves one text at every path."""

    def __init__(self, size: int) -> None:
        http.server.ThreadingHTTPServer.__init__(self, ("127.0.0.1", 0), Handler)
        self.size = size


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Shop

    def do_GET(self) -> None:
        body = b"x" * self.server.size
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/javascript\r\nCache-Control: public, max-age=86400\r\n"
                         b"Content-Length: %d\r\n\r\n%s" % (len(body), body))

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def running_shop(size: int) -> Iterator[Shop]:
    with Shop(size) as shop:
        threading.Thread(target=shop.serve_forever, daemon=True).start()
        try:
            yield shop
        finally:
            shop.shutdown()


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def sign_file(setting: Setting) -> tuple[dict[str, Any], list[str]]:
    """Returns the rule that protects FILE, and its targets in CloudFront's format, with RSA, and in Akamai's."""
    rsa, secret, keys = (setting.stage.folder / name for name in ("rsa.key", "secret.key", "url-keys.pem"))
    output_of("openssl", "genpkey", "-algorithm", "RSA", "-out", rsa)
    secret.write_text(output_of("openssl", "rand", "-hex", "32"), encoding="ascii")
    keys.write_text(output_of("openssl", "pkey", "-in", rsa, "-pubout") + secret.read_text(encoding="ascii"), encoding="ascii")
    origin = f"http://{servers.HOST}"
    return ({"path": "/downloads/*", "require": {"signature": str(keys)}},
            [output_of(setting.program("meridian"), "sign", origin + FILE, "--for", "1h", "--key", key).strip().removeprefix(origin) for key in (rsa, secret)])


def cpu_us_of_hit(setting: Setting, edge: Edge, target: str) -> float:
    before = edge.child.cpu_ns()
    said = output_of("taskset", "-c", str(setting.stage.load_core), "wrk", "-t1", "-c16", "-d1s", "-s", harness.ROOT / "bench" / "wrk_report.lua",
                     "-H", f"Host: {servers.HOST}", f"http://127.0.0.1:{edge.address[1]}{target}")
    counts = harness.parse_last_json(said, "wrk")
    if counts["errors"] or not counts["requests"]:
        raise harness.BenchError(f"the edge did not answer every request for {target}:\n{said[-2000:]}")
    return float((edge.child.cpu_ns() - before) / counts["requests"] / 1000)


def hit(setting: Setting) -> Figures:
    need("wrk", "taskset", "openssl")
    rule, (cloudfront, akamai) = sign_file(setting)
    # Folders, files and endings; the last rule is that of the file.
    shapes = ["/section-%d/*", "/pages/%d.html", "*.kind%d"]
    paths = [shapes[number % 3] % number for number in range(99 if setting.quick else 9999)] + ["/downloads/*"]
    with running_shop(1024) as shop:
        plain, signed = Edge(setting, shop, {}), Edge(setting, shop, {"rules": [rule]})
        ruled = Edge(setting, shop, {"rules": [{"path": path, "body_limit": "1MiB"} for path in paths]})
        cases = {"unprotected": (plain, FILE), "10,000 rules": (ruled, FILE),
                 "signed, CloudFront": (signed, cloudfront), "signed, Akamai": (signed, akamai)}
        turns = [{name: cpu_us_of_hit(setting, *case) for name, case in cases.items()} for _ in range(1 if setting.quick else 9)]
    # The machine changes its pace, so each case is compared with the unprotected hit of its own turn.
    share = {name: statistics.median(turn[name] / turn["unprotected"] for turn in turns) for name in cases}
    return {**{f"hit of 1 KiB, CPU us: {name}": statistics.median(turn[name] for turn in turns) for name in cases},
            "hit with 10,000 rules: CPU relative to an unprotected hit": share["10,000 rules"],
            "hit with a known signature: CPU relative to an unprotected hit": max(share["signed, CloudFront"], share["signed, Akamai"])}


ROWS = {"access-hit": hit}
