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


def test_machines_and_logins_follow_the_nodes_until_none_of_the_first_is_left(start, tmp_path, app, etcd):  # noqa: F811
    def restart_node(number, listed):
        if number in running:
            running.pop(number).stop()
        file = tmp_path / f"node-{number}.yaml"
        file.write_text(json.dumps({**json.loads(file.read_text()), "nodes": [urls[each] for each in listed]}))
        running[number] = fleet.start_node(number)

    def nodes_in_use(folder):
        file = tmp_path / folder / "control-nodes.json"
        return json.loads(file.read_text())["in_use"] if file.exists() else []

    def start_name_server():
        return start("meridian-dns", "--join", token, "--data", tmp_path / "dns", "--name", "ns1", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0")

    def name_server_states():
        return [each["state"] for each in json.loads(fleet.call("GET", "/v1/problems", node=2)[1])["name_servers"]]

    fleet = SecretFleet(start, tmp_path, app, nodes=3, etcd={"endpoints": etcd(1).clients, "lease": "2s"})
    urls, running = fleet.servers, dict(enumerate(fleet.nodes))
    # The machines know the first node under another name than the list has.
    fleet.servers = [urls[0].replace("127.0.0.1", "localhost")]
    token_file = next(tmp_path.glob("node-*/admin.token"))
    assert fleet.run("login", "--server", fleet.servers[0], "--token-file", token_file, "--ca", tmp_path / "node-0/ca.pem").returncode == 0
    token = json.loads(fleet.run("join-token", "make", "dns", "--name-servers", "--output", "json").stdout)["token"]
    fleet.join()
    name_server = start_name_server()
    assert fleet.apply({}).returncode == 0

    for number in (0, 1):
        restart_node(number, [0, 1])
    until(lambda: nodes_in_use("edge") == nodes_in_use("dns") == urls[:2])
    fleet.run("status")
    running.pop(0).stop()
    for number in (2, 1):
        restart_node(number, [1, 2])
    until(lambda: nodes_in_use("edge") == nodes_in_use("dns") == urls[1:])
    fleet.run("status")
    assert json.loads((tmp_path / "login.json").read_text())["server"] == urls[1]

    for process in (running.pop(1), fleet.edge.process, name_server):
        process.stop()
    fleet.start_edge()
    start_name_server()
    until(lambda: fleet.run("purge", "--all", "--wait", "--timeout", "2s").returncode == 0)
    fleet.set("origin", "Bearer new", node=2)
    assert fleet.apply({"request_headers": {"Authorization": {"secret": "origin"}}}).returncode == 0, fleet.printed[-1]
    assert fleet.credential() == "Bearer new"
    until(lambda: name_server_states() == ["up"])


def test_node_on_an_empty_store_keeps_the_token_of_the_lost_log(start, tmp_path, app):  # noqa: F811
    fleet = SecretFleet(start, tmp_path, app)
    fleet.nodes[0].stop()
    for file in (tmp_path / "node-0").glob("log.db*"):
        file.unlink()
    fleet.start_node().wait_for_error("If the log was lost")
    assert (tmp_path / "node-0/admin.token.old").read_text().strip() == fleet.token
