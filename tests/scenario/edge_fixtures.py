"""Fixtures for scenarios of the edge: a running meridian-edge in front of a scripted origin."""

import contextlib
import email.utils
import itertools
import os
import re
import select
import signal
import socket
import ssl
import struct
import threading
import time

import pytest

from certificates import Authority
from conftest import PATIENCE_S, Process, binary, until
from edge_client import Client
from h2_client import Client2
from http3_support import require_http3
from scripted_origin import Say, ScriptedOrigin


class Edge:
    """A running meridian-edge. get() opens a new connection for each request."""

    wrap = None  # turns a client's socket into one with TLS

    def __init__(self, process: Process, config=None, admin=False):
        self.process, self.config = process, config
        self.address = process.address()
        self.admin = process.address("admin on ") if admin else None

    def client(self, **options) -> Client:
        return Client(self.address, **{"wrap": self.wrap, **options})

    def get(self, target, fields=(), method="GET", body=None, **options):
        with self.client() as client:
            return client.ask(target, method, fields, body, **options)

    def metric(self, name, **labels) -> float:
        """Returns the current value of a metric, 0 if it does not exist yet."""
        with Client(self.admin) as client:
            text = client.ask("/metrics").body.decode()
        total = 0.0
        for match in re.finditer(rf"\n{re.escape(name)}(?:\{{(.*)\}})? (\S+)$", "\n" + text, re.M):
            if all(f'{key}="{value}"' in (match[1] or "") for key, value in labels.items()):
                total += float(match[2])
        return total

    def ssd_settled(self):
        """Waits until the SSD tier has recovered or given up. Returns at once if there is none."""
        until(lambda: not self.metric("meridian_edge_ssd_state", state="recovering"))
        return self


def end_successor(served):
    """Ends the process that took over in an upgrade. It is not a child of the test, so it is found by the admin listener's
    socket."""
    ip = struct.unpack("=I", socket.inet_aton(served.admin[0]))[0]
    listening, inode = f"{ip:08X}:{served.admin[1]:04X}", None
    for line in open("/proc/net/tcp").read().splitlines()[1:]:
        columns = line.split()
        if columns[3] == "0A" and columns[1] == listening:
            inode = columns[9]
    for process in os.listdir("/proc"):
        # The first one may still drain, and hold the socket too.
        if not process.isdigit() or int(process) in (os.getpid(), served.process.pid):
            continue
        try:
            held = [os.readlink(f"/proc/{process}/fd/{fd}") for fd in os.listdir(f"/proc/{process}/fd")]
        except OSError:
            continue
        if f"socket:[{inode}]" in held:
            handle = os.pidfd_open(int(process))
            signal.pidfd_send_signal(handle, signal.SIGTERM)
            ended, _, _ = select.select([handle], [], [], PATIENCE_S)
            os.close(handle)
            if ended:
                return
    pytest.fail("the successor was not found, or did not end")


@contextlib.contextmanager
def upgraded(served):
    """Upgrades the edge: a new process takes over, and the first one ends. The new process ends with the context."""
    served.process.signal(signal.SIGUSR2)
    try:
        assert served.process.child.wait(timeout=PATIENCE_S) == 0
        yield served
    finally:
        end_successor(served)


@pytest.fixture
def scripted():
    """scripted() -> ScriptedOrigin; all are closed at the end of the test."""
    made = []

    def make():
        made.append(ScriptedOrigin())
        return made[-1]

    yield make
    for origin in made:
        origin.close()


@pytest.fixture
def app(scripted):
    """A scripted origin."""
    return scripted()


def write_config(file, origin, site="", top="", workers=1, h2c=False, http3_pair=None):
    def indented(text, by):
        return "".join(" " * by + line + "\n" for line in text.strip("\n").splitlines())

    urls = origin if isinstance(origin, list) else [origin]
    origins = ", ".join(f'{{ url: "{one.url}" }}' for one in urls)
    tls = ", tls: { certificate: %s, key: %s, http3: true }" % http3_pair if http3_pair else ""
    file.write_text(
        f"listen: [ {{ address: 127.0.0.1:0{', h2c: true' if h2c else ''}{tls} }} ]\n"
        "admin: { address: 127.0.0.1:0 }\n"
        f"workers: {workers}\n" + indented(top, 0) +
        "sites:\n"
        '  - hosts: ["*"]\n'
        f"    origins: [ {origins} ]\n" + indented(site, 4))
    return file


@pytest.fixture
def edge(start, tmp_path):
    """edge(origin, site="yaml lines", top="yaml lines") -> Edge in front of that origin, for every host."""

    def start_edge(origin, site="", top="", workers=1, settled=True):
        file = write_config(tmp_path / "edge.yaml", origin, site, top, workers)
        started = Edge(start("meridian-edge", "--config", file), file, admin=True)
        return started.ssd_settled() if settled else started

    return start_edge


def at(seconds=0):
    """Returns the HTTP date so many seconds from now."""
    return email.utils.formatdate(time.time() + seconds, usegmt=True)


class Stage:
    """One edge in front of one scripted origin for all cases of a module. Each case uses its own paths."""

    scheme = "http"
    _numbers = itertools.count(1)

    def __init__(self, served: Edge, app: ScriptedOrigin, speaks_http2=False):
        self.edge, self.app, self.speaks_http2 = served, app, speaks_http2

    def path(self):
        return f"/case-{next(self._numbers)}"

    def say(self, *answers):
        """Returns a new path, for which the origin gives these answers."""
        path = self.path()
        self.app.say(path, *answers)
        return path

    def get(self, path, fields=(), **options):
        if not self.speaks_http2:
            return self.edge.get(path, fields, **options)
        with Client2(self.edge.address) as client:
            return client.ask(path, fields=fields, **options)

    def count(self, path):
        return len(self.app.asked_for(path))

    def asked(self, path, number=-1):
        return self.app.asked_for(path)[number]

    def reuses(self, fields, status=200, first=(), second=(), body="what was said"):
        """Returns whether the cache answers a second request with the first response, without asking the origin."""
        path = self.say(Say(status, fields, b"" if status == 204 else body))
        one, two = self.get(path, first), self.get(path, second)
        assert (one.status, two.status, one.body) == (status, status, two.body)
        reused = self.count(path) == 1
        assert two.hit == reused, two["Cache-Status"]
        return reused


class Http3Stage(Stage):
    """get() sends all requests on one HTTP/3 connection. The raw clients of `edge` use TLS, so that they have the same cache keys."""

    scheme = "https"

    def __init__(self, served: Edge, app: ScriptedOrigin, ca):
        super().__init__(served, app)
        context = ssl.create_default_context(cafile=ca)
        served.wrap = lambda plain: context.wrap_socket(plain, server_hostname="127.0.0.1")
        self._client, self._connecting = None, threading.Lock()

    def get(self, path, fields=(), **options):
        from h3_client import Client3  # only these stages need aioquic

        with self._connecting:
            if not self._client or self._client.is_closed or self._client.goaways:
                self.close()
                self._client = Client3(self.edge.address)
        # Spaces around a value belong to the syntax of HTTP/1.1, and are invalid in HTTP/3 (RFC 9114 section 10.3).
        fields = [(name, str(value).strip(" \t")) for name, value in (fields.items() if isinstance(fields, dict) else fields)]
        return self._client.ask(path, fields=fields, **options)

    def close(self):
        if self._client:
            self._client.close()


@pytest.fixture(scope="module")
def stage(request, tmp_path_factory):
    """A Stage for the module, which may set SITE and TOP (yaml lines), and VERSIONS to run each case with these of HTTP."""
    version, folder, authority = getattr(request, "param", "h1"), tmp_path_factory.mktemp("stage"), None
    if version == "h3":
        require_http3()
        authority = Authority(folder)
    app = ScriptedOrigin()
    file = write_config(folder / "edge.yaml", app, getattr(request.module, "SITE", ""),
                        getattr(request.module, "TOP", ""), h2c=version == "h2", http3_pair=authority and authority.issue("edge"))
    process = Process([binary("meridian-edge"), "--config", file])
    try:
        served = Edge(process, file, admin=True)
        if authority:
            with contextlib.closing(Http3Stage(served, app, authority.pem)) as made:
                yield made
        else:
            yield Stage(served, app, version == "h2")
        status = process.stop()
        assert status == 0, f"the edge ended with {status}: {process.stderr[-40:]}"
    finally:
        if process.child.poll() is None:
            process.child.kill()
        app.close()
