"""A control node, an edge that has joined it, and a login, all on one folder: made by one release, and opened by later ones."""

import glob
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import time
from collections.abc import Callable
from typing import Any

import pytest
from conftest import PATIENCE_S, Process, binary, until
from control import Control
from edge_client import Client
from edge_fixtures import Edge
from scripted_origin import Asked, Say

DATE = "made"  # the file that says when the folder was made, in seconds since 1970
HOST = "www.example.test"
# How long the edge's certificate is good: `certificate_life` below.
CERTIFICATE_LIFE_S = 365 * 86_400
# Of the origin that the stored configuration names: an address that nothing else uses, which a test takes before it starts an edge.
ORIGIN = ("127.111.0.1", 8111)
# By number, what was purged: by a tag, softly by URL, by prefix.
COUNT = 30
TAGGED, SOFT, PREFIX = (7, 17, 27), (11,), (2, *range(20, 30))
SMALL_WINDOW_PURGES = 220  # with a log_window of 100 the older ones are in the base
# A body that is kept in slices, and the part of it that was asked for.
LARGE, LARGE_BODY, PART = "/large", b"a line of a large body\n" * 200_000, (1_500_000, 1_600_000)
COMPRESSED = "/text"  # a page that a rule compresses, in releases after the first
# A page that memory does not take goes to the disk as it comes.
EDGE = """listen: [ { address: 127.0.0.1:0 } ]
admin: { address: 127.0.0.1:0 }
workers: 1
region: eu
peers: { self: e1 }
control: { servers: ["%s"], data: e1, join_token: e1.token, retry: 50ms, report_interval: 200ms%s }
cache: { ram: 1MiB, max_object_share: 0.01, ssd: { path: cache, size: 64MiB, admission: all } }
"""
CONTROL = """listen: 127.0.0.1:0
data: control
node: n1
tls: { own: true }
certificate_life: 365d
log_window: 100
"""


def document(origin: str, more: str = "") -> str:
    """The fleet's, with one site."""
    head = "regions: [ { name: eu }, { name: us } ]\nsites:\n"
    return head + f'  - name: app\n    hosts: ["*"]\n    origins: [ {{ url: "{origin}" }} ]\n{more}'


class Pages:
    """What the origin says: the page's version and name, long enough that memory does not take it."""

    def __init__(self, version: str):
        self.version = version

    def body(self, path: str) -> bytes:
        return f"{self.version} {path}\n".encode() * 2000

    def __call__(self, connection: Any, asked: Asked) -> bool:
        name = asked.target.rpartition("/")[2]
        # Still fresh when those who read this have retired.
        fields = [("Cache-Control", "public, max-age=2000000000"), ("Surrogate-Key", f"t{name[-1]} all"), ("ETag", f'"{self.version}"')]
        return Say(200, fields, self.body(asked.target))(connection, asked)


def as_of(folder: pathlib.Path) -> dict[str, str]:
    """The environment in which it is the day on which the folder was made, as certificates end. A program with AddressSanitizer
    asks for the time before the library can tell it, and hangs: it uses the present date, for as long as that is good."""
    library = next(iter(glob.glob("/usr/lib/*/faketime/libfaketime.so.1")), None)
    past = int((folder / DATE).read_text()) - int(time.time())
    if library is None or b"__asan_init" in pathlib.Path(binary("meridian-control")).read_bytes():
        if past < -CERTIFICATE_LIFE_S:
            pytest.skip("the kept certificates have expired, and these programs cannot run at an earlier date")
        return dict(os.environ)
    return {**os.environ, "LD_PRELOAD": library, "FAKETIME": f"{past:+d}", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "DONT_FAKE_MONOTONIC": "1"}


class SmallFleet:
    """`start(program, *arguments, env=...)` is the fixture of that name, or does as it does."""

    def __init__(self, start: Callable[..., Process], folder: pathlib.Path):
        self.start, self.folder = start, folder
        self.environment = {**as_of(folder), "MERIDIAN_LOGIN": str(folder / "login.json")}
        self.control: Control | None = None
        self.edge: Edge | None = None
        self.url = ""

    def begin_control(self) -> None:
        (self.folder / "control.yaml").write_text(CONTROL)
        process = self.start("meridian-control", "--config", self.folder / "control.yaml", env=self.environment)
        self.control = Control(process, self.folder / "control")
        self.url = "https://%s:%d" % self.control.address
        until(self.is_ready)

    def connection(self) -> http.client.HTTPSConnection:
        """To the control node, whose certificate is of the day on which the folder was made."""
        assert self.control
        context = ssl.create_default_context()
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        return http.client.HTTPSConnection(*self.control.address, timeout=PATIENCE_S, context=context)

    def is_ready(self) -> bool:
        connection = self.connection()
        try:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200
        except OSError:  # no certificate yet
            return False
        finally:
            connection.close()

    def use_login(self) -> None:
        """The login that was kept is of another port, and in another folder."""
        file = self.folder / "login.json"
        login = json.loads(file.read_text())
        login["server"] = self.url
        login["ca"] = str(self.folder / "control" / "ca.pem")
        file.write_text(json.dumps(login))
        file.chmod(0o600)

    def begin_edge(self, server: str = "", more: str = "") -> Edge:
        """`more`: of its block `control`."""
        (self.folder / "edge.yaml").write_text(EDGE % (server or self.url, more))
        process = self.start("meridian-edge", "--config", self.folder / "edge.yaml", env=self.environment)
        self.edge = Edge(process, self.folder / "edge.yaml", admin=True).ssd_settled()
        return self.edge

    def run(self, *arguments: object, **environment: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([binary("meridian"), *map(str, arguments)], env={**self.environment, **environment}, capture_output=True,
                              text=True, timeout=PATIENCE_S, check=False)

    def meridian(self, *arguments: object) -> str:
        ran = self.run(*arguments)
        assert ran.returncode == 0, (arguments, ran.stderr)
        return ran.stdout

    def apply(self, text: str, message: str, *more: str) -> None:
        (self.folder / "fleet.yaml").write_text(text)
        self.meridian("config", "apply", self.folder / "fleet.yaml", "--yes", "--message", message, *more)

    def ready(self) -> dict[str, Any]:
        assert self.edge
        with Client(self.edge.admin) as client:
            return json.loads(client.ask("/readyz").body)

    def until_version(self, version: int) -> None:
        until(lambda: self.ready()["fleet"]["version"] == version)
