"""An edge that serves HTTP/3 without privileges, and its fixtures."""

import contextlib
import json
import os
import pathlib
import random
import select
import signal

import pytest

from certificates import Authority
from conftest import PATIENCE_S, in_time, until
from http3_support import is_built
from scripted_origin import Say, ScriptedOrigin
from secure_edge import SecureEdge, browser, files, site

HOST = "www.example.test"
FRESH, NO_STORE = {"Cache-Control": "max-age=600", "ETag": '"1"'}, {"Cache-Control": "no-store"}
LARGE = random.Random(3).randbytes(1_500_000)
MEDIUM = LARGE[:100_000]


class QuicEdge(SecureEdge):
    """Its origin `app` answers /small, /medium, /large and /echo. `site_settings` apply to the site for all hosts."""

    # Of root's capabilities, the edge keeps only the access to the test's files.
    launcher = ["setpriv", "--inh-caps=-all", "--bounding-set=-all,+dac_override"] if os.geteuid() == 0 else []

    def __init__(self, folder, authority, address="127.0.0.1:0", tls=(), site_settings=(), sites=lambda app: [], **top):
        self.authority, self.app = authority, ScriptedOrigin()
        for path, body in (("/small", b"small"), ("/medium", MEDIUM), ("/large", LARGE)):
            self.app.say(path, Say(200, FRESH, body))
        self.app.say("/echo", lambda connection, asked: Say(200, NO_STORE, asked.body)(connection, asked))
        self.tls = {**files(authority.pair), "http3": True, **dict(tls)}
        super().__init__(folder, self.tls, [*sites(self.app), site(["*"], self.app, **dict(site_settings))], address=address, **top)
        self._processes = {self.process.pid: os.pidfd_open(self.process.pid)}  # oldest first
        self._clients = []

    def __exit__(self, *_):
        self.close_clients()
        self.app.close()
        self._find_successors()
        for handle in self._processes.values():
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(handle, signal.SIGTERM)
        hanging = [handle for handle in self._processes.values() if not self._ends(handle, PATIENCE_S)]
        for handle in hanging:
            signal.pidfd_send_signal(handle, signal.SIGKILL)
        for handle in self._processes.values():
            os.close(handle)
        assert (self.process.wait() == 0 or self.process.was_killed) and not hanging, self.process.stderr[-40:]
        # Successors are no children of the test, but they write to the same pipe.
        assert not any(word in line for line in self.process.stderr for word in ("Sanitizer: ", "CHECK", "Assertion")), self.process.stderr[-60:]

    def connect(self, host=HOST, address=None, **options):
        """Returns a Client3, which is closed at the end of the test."""
        from h3_client import Client3  # the import skips the test if aioquic is missing

        self._clients.append(Client3(address or self.address, host, **options))
        return self._clients[-1]

    def close_clients(self):
        while self._clients:
            self._clients.pop().close()

    def get_by_tcp(self, target, **options):
        with self.visit(HOST, browser()) as client:
            return client.ask(target, **options)

    def events(self, name):
        return self.metric("meridian_edge_quic_events_total", event=name)

    def logged(self, word):
        """Waits for a line of the access log that has the word, and returns the first."""
        def lines():
            return [line for line in self.log.read_text().splitlines(keepends=True) if word in line and line.endswith("\n")]

        until(lines)
        return json.loads(lines()[0])

    def upgrade(self) -> bool:
        """Upgrades the newest process with the current `settings`, and returns whether a new one has taken over."""
        self.config.write_text(json.dumps(self.settings, default=str))
        lines = len(self.process.stderr)
        signal.pidfd_send_signal(list(self._processes.values())[-1], signal.SIGUSR2)
        if "upgraded" not in self.process.wait_for_error("upgraded: |upgrade failed|upgrade refused", lines):
            return False
        self._find_successors()
        return True

    def wait_for_old_processes(self, but=0):
        """Waits until the replaced processes have ended, except the `but` oldest."""
        for handle in list(self._processes.values())[but:-1]:
            in_time(self._ends(handle, PATIENCE_S), "an old process still drains")

    def _find_successors(self):
        """Only the processes of this edge have its configuration file as an argument."""
        for folder in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if int(folder.name) not in self._processes and bytes(self.config) in (folder / "cmdline").read_bytes().split(b"\0"):
                    self._processes[int(folder.name)] = os.pidfd_open(int(folder.name))

    @staticmethod
    def _ends(handle, within_s):
        poll = select.poll()
        poll.register(handle, select.POLLIN)
        return bool(poll.poll(1000 * within_s))


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    if not is_built():
        pytest.skip("meridian-edge is built without HTTP/3")
    made = Authority(tmp_path_factory.mktemp("tls"))
    made.pair = made.issue("edge", "/CN=edge", f"DNS:{HOST},IP:127.0.0.1")
    return made


@pytest.fixture
def quic_edge(tmp_path_factory, authority):
    """quic_edge(**options) -> QuicEdge for one test."""
    with contextlib.ExitStack() as edges:
        yield lambda **options: edges.enter_context(QuicEdge(tmp_path_factory.mktemp("edge"), authority, **options))


@pytest.fixture(scope="module")
def module_edge(request, tmp_path_factory, authority):
    with QuicEdge(tmp_path_factory.mktemp("edge"), authority, **getattr(request.module, "SETTINGS", {})) as made:
        yield made


@pytest.fixture
def served(module_edge):
    """The QuicEdge that the tests of a module share. The module may set SETTINGS."""
    yield module_edge
    module_edge.close_clients()
    assert module_edge.process.child.poll() is None, module_edge.process.stderr[-40:]
    assert module_edge.metric("meridian_bugs_total") == 0
