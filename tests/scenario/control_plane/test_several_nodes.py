"""Commands of an operator whose login has several control nodes."""

import contextlib
import json
import signal
import socket

from conftest import until
from control import etcd  # noqa: F401 - fixture
from edge_fixtures import app, scripted  # noqa: F401 - fixtures
from test_fleet_secrets import SecretFleet


def test_join_token_names_all_nodes_of_the_login(start, tmp_path, app, etcd):  # noqa: F811
    def nodes_of_token(name, *options):
        token = json.loads(fleet.run("join-token", "make", name, "--output", "json", *options).stdout)["token"]
        return ["https://" + each for each in token.split(":", 5)[5].split(",")]

    fleet = SecretFleet(start, tmp_path, app, nodes=2, etcd={"endpoints": etcd(1).clients, "lease": "2s"})
    assert nodes_of_token("all") == fleet.servers
    assert nodes_of_token("one", "--server", fleet.servers[1]) == fleet.servers[1:]


def test_command_skips_silent_nodes_if_the_remaining_one_is_not_ready(start, tmp_path, app, etcd):  # noqa: F811
    store = etcd(1)
    fleet = SecretFleet(start, tmp_path, app, etcd={"endpoints": store.clients, "lease": "2s", "timeout": "1s"})
    store.signal(0, signal.SIGKILL)
    until(lambda: fleet.call("GET", "/readyz")[0] == 503)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        login = json.loads((tmp_path / "login.json").read_text())
        url = f"https://127.0.0.1:{silent.getsockname()[1]}"
        (tmp_path / "login.json").write_text(json.dumps({**login, "server": url, "more_servers": [*fleet.servers, url]}))
        assert fleet.run("edge", "list").returncode == 0
        silent.setblocking(False)
        connections = 0
        with contextlib.suppress(BlockingIOError):
            while True:
                silent.accept()[0].close()
                connections += 1
    assert connections == 2, "one check of readiness for each"
