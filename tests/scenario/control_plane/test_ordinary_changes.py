"""Restarts, stopped pods and new addresses hurt no client and fail no command. MERIDIAN_SEED repeats a draw, and MERIDIAN_SOAK=1 draws more."""

import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import random
import signal
import subprocess
import threading
import time

import pytest
from conftest import PATIENCE_S, binary, until
from control import free_ports
from edge_client import Client
from name_server import NameServer
from scripted_origin import Say, ScriptedOrigin

REQUERY_S = 1  # Resolver::kRequeryMs
CATCH_UP_S = 1  # kCatchUpMs
MAX_RESTARTS = 3  # of one program; the next one is the incident `program-restarting`
ALONE = ("unshare", "--pid", "--fork", "--mount-proc")  # `doctor` examines every process that it sees, also those of other tests
CAN_RUN_ALONE = subprocess.run([*ALONE, "true"], capture_output=True).returncode == 0


class ChangingFleet:
    """A control node, joined edges with an SSD tier, and an app whose name has a long TTL."""

    def __init__(self, start, folder):
        self.start, self.folder = start, folder
        self.environment = {**os.environ, "HOME": str(folder), "MERIDIAN_LOGIN": str(folder / "login.json")}
        port, self.app_port, self.client_port, self.peer_port = free_ports(4)
        self.names, self.apps, self.edges, self.addresses = NameServer({}, ttl_s=600), [], {}, {}
        self.numbers, self.version, self.purged, self.app_moved_at = itertools.count(10), 0, 0, 0.0
        self.start_app()
        (folder / "control.yaml").write_text(json.dumps({"listen": f"127.0.0.1:{port}", "data": "control", "tls": {"own": True}, "leave_after_stop": "1h"}))
        self.start_node()
        self.apply_version()

    def run(self, *command):
        process = self.start(*command, cwd=self.folder, env=self.environment)
        process.address()
        return process

    def meridian(self, *arguments, statuses=(0,), prefix=()):
        done = subprocess.run([*prefix, binary("meridian"), *arguments], cwd=self.folder, env=self.environment, capture_output=True, text=True,
                              input="value", timeout=PATIENCE_S)
        assert done.returncode in statuses, f"{arguments}\n{done.stdout}{done.stderr}"
        return done.stdout

    def start_app(self):
        ip = f"127.0.0.{next(self.numbers)}"
        app = ScriptedOrigin((ip, self.app_port))
        app.say("/page", lambda *call: Say(200, {"Cache-Control": "max-age=3600"}, str(self.version))(*call))
        app.say("*", lambda *call: Say(200, {"Cache-Control": "no-store"}, str(self.version))(*call))
        self.apps.append(app)
        self.names.names["app.test"] = [ip]

    def start_node(self):
        self.node = self.run("meridian-control", "init", "--config", "control.yaml")
        self.token = self.node.wait_for(r"meridian-edge --join (\S+)")[1]

    def start_edge(self, name, ip=None, **keys):
        ip = ip or f"127.0.0.{next(self.numbers)}"
        (self.folder / f"{name}.ssd").mkdir(exist_ok=True)
        (self.folder / f"{name}.yaml").write_text(json.dumps({
            "workers": 1, "resolver": {"nameserver": f"127.0.0.1:{self.names.port}"}, "control": {"report_interval": "200ms", "retry": "200ms"},
            "cache": {"ssd": {"path": f"{name}.ssd", "size": "64MiB", "admission": "all"}}, **keys}))
        self.edges[name] = self.run("meridian-edge", "--config", f"{name}.yaml", "--join", self.token, "--name", name, "--data", name,
                                    "--listen", f"{ip}:{self.client_port}", "--peer", f"{ip}:{self.peer_port}", "--admin", "127.0.0.1:0")
        with Client(self.edges[name].address("admin on ")) as admin:
            until(lambda: admin.ask("/readyz").status == 200)
        self.addresses[name] = ip
        return ip

    def stop_edge(self, name):
        ip = self.addresses.pop(name)
        assert self.edges[name].stop() == 0
        return ip

    def get(self, ip, path="/page"):
        """Returns the status, the body, and whether the edge had a hit."""
        with contextlib.closing(http.client.HTTPConnection(ip, self.client_port, timeout=PATIENCE_S)) as connection:
            connection.request("GET", path, headers={"Host": "www.example.test"})
            response = connection.getresponse()
            return response.status, response.read().decode(), "; hit" in response.getheader("Cache-Status", "")

    def apply_version(self, *flags):
        (self.folder / "fleet.yaml").write_text(json.dumps({"regions": [{"name": "eu"}], "sites": [
            {"name": "app", "hosts": ["www.example.test"], "origins": [{"url": f"http://app.test:{self.app_port}"}]}]}))
        self.meridian("config", "apply", "fleet.yaml", "--yes", "--force", *flags)

    def publish(self):
        self.version += 1
        receipt = self.meridian("purge", "--all", "--wait")
        self.purged = self.version
        return receipt


@pytest.fixture
def fleet(start, tmp_path):
    made = ChangingFleet(start, tmp_path)
    yield made
    for server in (made.names, *made.apps):
        server.close()


def restart_edge(fleet, name):
    fleet.start_edge(name, fleet.stop_edge(name))


def move_edge(fleet, name):
    fleet.stop_edge(name)
    fleet.start_edge(name)


def replace_pod(fleet, name):
    fleet.start_edge(f"pod-{next(fleet.numbers)}")
    fleet.stop_edge(name)


def restart_node(fleet, _):
    assert fleet.node.stop() == 0
    fleet.start_node()


def move_app(fleet, end):
    until(lambda: time.monotonic() > fleet.app_moved_at + REQUERY_S)
    fleet.start_app()
    end(fleet.apps[-2])
    assert {fleet.get(ip, "/live")[0] for ip in fleet.addresses.values()} == {200}
    fleet.app_moved_at = time.monotonic()


def replace_app(fleet, _):
    move_app(fleet, ScriptedOrigin.shut_down)


def replace_app_machine(fleet, _):
    move_app(fleet, ScriptedOrigin.drop_packets)


def browse(fleet, ended):
    while not ended.wait(0.02):
        for (name, ip), path in itertools.product(list(fleet.addresses.items()), ("/page", "/live")):
            purged, process = fleet.purged, fleet.edges[name]
            try:
                status, body, _ = fleet.get(ip, path)
            except ConnectionError:
                assert fleet.addresses.get(name) != ip or fleet.edges[name] is not process, f"{name} is in service"
                continue
            assert status == 200 and int(body) >= purged, (name, path, status, body, purged)


def run_commands(fleet, dice):
    commands = [fleet.publish, fleet.apply_version, lambda: fleet.apply_version("--wait"), lambda: fleet.meridian("secret", "set", "key"),
                lambda: [fleet.meridian("edge", verb, "a") for verb in ("drain", "undrain")], lambda: fleet.meridian("status")]
    if CAN_RUN_ALONE:
        commands.append(lambda: fleet.meridian("doctor", prefix=ALONE))
    for command in dice.sample(commands, len(commands)):
        command()


@pytest.mark.timeout(600)
def test_drawn_changes_hurt_no_client_and_fail_no_command(fleet):
    seed = int(os.environ.get("MERIDIAN_SEED", "1"))
    dice, ended, restarts = random.Random(seed), threading.Event(), collections.Counter()
    changes = [restart_edge, move_edge, replace_pod, restart_node, replace_app, replace_app_machine] * (4 if os.environ.get("MERIDIAN_SOAK") else 1)
    for name in "ab":
        fleet.start_edge(name)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        clients = pool.submit(browse, fleet, ended)
        try:
            for change in dice.sample(changes, len(changes)):
                name = dice.choice(sorted(fleet.addresses))
                if program := {restart_edge: name, move_edge: name, restart_node: "node"}.get(change):
                    restarts[program] += 1
                    change = change if restarts[program] <= MAX_RESTARTS else replace_pod
                print(f"seed {seed}: {change.__name__}, {name}")
                commands = pool.submit(run_commands, fleet, random.Random(dice.random()))
                change(fleet, name)
                commands.result()
        finally:
            ended.set()
        clients.result()


@pytest.mark.skipif(not CAN_RUN_ALONE, reason="needs a PID namespace")
def test_a_stopping_edge_delays_no_roll_out(fleet):
    ip, gate = fleet.start_edge("a"), threading.Event()
    fleet.start_edge("b")
    fleet.apps[-1].say("/slow", lambda *call: gate.wait(PATIENCE_S) and Say(200, {}, "late")(*call))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(fleet.get, ip, "/slow")
        until(lambda: fleet.apps[-1].asked_for("/slow"))
        fleet.edges["a"].signal(signal.SIGTERM)
        until(lambda: "draining" in fleet.meridian("edge", "list"))
        fleet.apply_version("--wait")
        states = fleet.meridian("config", "status")
        gate.set()
        assert "stopping" in states and running.result()[1] == "late"


def test_doctor_only_warns_of_a_replaced_pod(fleet):
    fleet.start_edge("a")
    replace_pod(fleet, "a")
    until(lambda: "edges-gone" in fleet.meridian("status", "--json", statuses=(0, 9)))
    assert "warning: the fleet: Edges have stopped reporting" in fleet.meridian("doctor", prefix=ALONE)


def test_a_stopped_edge_delays_no_purge_and_serves_nothing_purged_without_the_control_plane(fleet):
    ip = fleet.start_edge("a")
    until(lambda: fleet.get(ip) == (200, "0", True))
    fleet.stop_edge("a")
    restart_node(fleet, None)
    assert "again: a" in fleet.publish()
    fleet.node.stop()
    fleet.start_edge("a", ip)
    assert fleet.get(ip) == (200, "1", False)
    fleet.start_node()
    until(lambda: fleet.get(ip) == (200, "1", True))
    fleet.edges["a"].signal(signal.SIGKILL)
    fleet.meridian("purge", "--all", "--wait", "--timeout", "1s", statuses=[4])


@pytest.mark.long
@pytest.mark.parametrize("returns_at_once", [False, True])
def test_an_edge_that_is_killed_during_its_drain_counts_as_stopped(fleet, returns_at_once):
    ip, gate = fleet.start_edge("a", drain_timeout="5m" if returns_at_once else "15s"), threading.Event()
    until(lambda: fleet.get(ip) == (200, "0", True))
    fleet.apps[-1].say("/slow", lambda *call: gate.wait(PATIENCE_S) and Say(200, {}, "late")(*call))
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        stack.callback(gate.set)
        pool.submit(fleet.get, ip, "/slow")
        until(lambda: fleet.apps[-1].asked_for("/slow"))
        fleet.edges["a"].signal(signal.SIGTERM)
        until(lambda: "draining" in fleet.meridian("edge", "list"))
        assert "again: a" not in fleet.publish()
        fleet.edges["a"].signal(signal.SIGKILL)
        assert fleet.edges["a"].wait() == -signal.SIGKILL
    if not returns_at_once:
        assert "again: a" in fleet.publish()
    fleet.node.stop()
    fleet.start_edge("a", ip)
    assert [fleet.get(ip) for _ in range(2)] == [(200, str(fleet.version), False)] * 2
    fleet.start_node()
    until(lambda: fleet.get(ip) == (200, str(fleet.version), True))
    fleet.edges["a"].signal(signal.SIGKILL)
    fleet.meridian("purge", "--all", "--wait", "--timeout", "1s", statuses=[4])


def test_an_edge_reaches_its_app_after_a_restart_while_the_resolver_is_down(fleet, tmp_path):
    ip = fleet.start_edge("a")
    assert fleet.get(ip, "/live")[0] == 200
    fleet.names.close()
    restart_edge(fleet, "a")
    assert fleet.get(ip, "/live")[0] == 200
    fleet.stop_edge("a")
    (tmp_path / "a/addresses.json").write_text('[{"name": "app.test"')
    fleet.start_edge("a", ip)
    fleet.edges["a"].wait_for_error("addresses.json, so origins depend on DNS")


def test_an_edge_keeps_its_cache_if_no_node_has_heard_of_its_stop(fleet):
    ip = fleet.start_edge("a")
    until(lambda: fleet.get(ip) == (200, "0", True))
    fleet.node.stop()
    restart_edge(fleet, "a")
    until(lambda: fleet.get(ip) == (200, "0", True))


def test_an_edge_revalidates_while_it_asks_for_the_missed_purges(fleet):
    ip = fleet.start_edge("a")
    until(lambda: fleet.get(ip) == (200, "0", True))
    fleet.node.stop()
    fleet.stop_edge("a")
    may_use_cache_at = time.monotonic() + CATCH_UP_S

    def check_and_tell_if_over():
        with contextlib.suppress(ConnectionError):
            assert not fleet.get(ip)[2] or time.monotonic() > may_use_cache_at
        return time.monotonic() > may_use_cache_at

    with concurrent.futures.ThreadPoolExecutor() as pool:
        client = pool.submit(lambda: until(check_and_tell_if_over))
        fleet.start_edge("a", ip)
        client.result()


def test_an_edge_revalidates_after_a_long_stop_that_no_node_has_heard_of(fleet):
    ip = fleet.start_edge("a")
    until(lambda: fleet.get(ip) == (200, "0", True))
    fleet.node.stop()
    fleet.stop_edge("a")
    fleet.version += 1
    saved = fleet.folder / "a/stopped"
    mark, time_ms = saved.read_text().split()
    saved.write_text(f"{mark} {int(time_ms) - 61_000}")
    fleet.start_edge("a", ip)
    assert fleet.get(ip) == (200, "1", False)
    fleet.start_node()
    until(lambda: fleet.get(ip) == (200, "1", True))


def test_an_edge_that_cannot_save_a_version_runs_it(fleet):
    fleet.start_edge("a")
    (fleet.folder / "a/fleet.json.new").mkdir()
    fleet.apply_version("--wait")
    fleet.edges["a"].wait_for_error("cannot save version 2")


def test_reload_declares_the_changed_listeners(fleet, tmp_path):
    ports = free_ports(2, "127.0.0.9")

    def listen_on(port):
        (tmp_path / "edge.yaml").write_text(json.dumps({"workers": 1, "listen": [{"address": f"127.0.0.9:{port}"}]}))

    def declared():
        return [port for port in ports if f"http://127.0.0.9:{port}" in fleet.meridian("edge", "list")]

    listen_on(ports[0])
    edge = fleet.run("meridian-edge", "--config", "edge.yaml", "--join", fleet.token, "--name", "edge", "--data", "edge",
                     "--peer", f"127.0.0.9:{fleet.peer_port}", "--admin", "127.0.0.1:0")
    until(lambda: declared() == ports[:1])
    listen_on(ports[1])
    edge.signal(signal.SIGHUP)
    until(lambda: declared() == ports[1:])
