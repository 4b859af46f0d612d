"""Origins on Unix sockets."""

import concurrent.futures
import json
import os
import pathlib
import select
import socket
import tempfile
import types

import pytest

from conftest import PATIENCE_S, until
from edge_fixtures import edge, write_config  # noqa: F401 - a fixture too
from scripted_origin import Say, ScriptedOrigin
from test_doctor import examine
from test_fleet_secrets import SecretFleet

PAGE = Say(200, {"Cache-Control": "no-store"}, "page")


@pytest.fixture
def place():
    """The path and url of a socket that does not exist yet. pytest's own folders are too long for a socket's path."""
    with tempfile.TemporaryDirectory() as folder:
        yield types.SimpleNamespace(path=f"{folder}/app.sock", url=f"unix:{folder}/app.sock")


@pytest.fixture
def server(place):
    made = ScriptedOrigin(place.path)
    made.say("*", PAGE)
    yield made
    made.close()


def test_requests_share_one_connection(edge, server):  # noqa: F811
    served, upload = edge(server), os.urandom(1 << 20)
    assert served.get("/a/../../b?c").body == served.get("/upload", method="POST", body=upload).body == b"page"
    assert [(asked.target, asked["Host"], asked.body) for asked in server.asked] == [
        ("/a/../../b?c", "www.example.test", b""), ("/upload", "www.example.test", upload)]
    assert server.connections == 1 and served.metric("meridian_edge_origin_requests_total", target=server.url) == 2


def test_host_header_origin_is_localhost_and_redirects_to_it_are_rewritten(edge, server):  # noqa: F811
    server.say("/old", Say(302, {"Location": "http://localhost/new"}))
    got = edge(server, "host_header: origin\nforwarding: { rewrite_redirects: true }").get("/old")
    assert (server.asked[0]["Host"], got["Location"]) == ("localhost", "http://www.example.test/new")


def test_missing_socket_is_reported_until_the_server_starts(edge, place):  # noqa: F811
    served = edge(place, "health_check: { interval: 100ms, timeout: 100ms, rise: 1, rate: 100 }")
    served.process.wait_for_error(f"origin {place.url} is down: cannot connect to {place.path}: No such file or directory; start the server")
    got = served.get("/")
    assert got.status == 502 and place.path.encode() not in got.body
    server = ScriptedOrigin(place.path)
    server.say("*", PAGE)
    served.process.wait_for_error("is up again")
    assert served.get("/").body == b"page"
    server.close()


def test_request_that_a_busy_server_has_not_read_is_sent_once(edge, place):  # noqa: F811
    with socket.socket(socket.AF_UNIX) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        listener.bind(place.path)
        listener.listen()
        listener.settimeout(PATIENCE_S)
        served = edge(place, "upstream: { first_byte_timeout: 3s }")
        first = pool.submit(served.get, "/first")
        with listener.accept()[0] as kept:
            kept.recv(65536)
            # After an error, the edge checks the connections of waiting requests.
            kept.sendall(b"HTTP/1.1 500 Error\r\nContent-Length: 0\r\n\r\n")
            assert (first.result().status, served.get("/unread").status) == (500, 504)
        while select.select([listener], [], [], 0)[0]:
            with listener.accept()[0] as other:
                assert b"/unread" not in other.recv(65536)


def test_full_backlog_is_retried_until_the_connect_timeout(edge, place):  # noqa: F811
    with socket.socket(socket.AF_UNIX) as listener, socket.socket(socket.AF_UNIX) as waiting:
        listener.bind(place.path)
        listener.listen(0)
        listener.settimeout(PATIENCE_S)
        waiting.connect(place.path)
        served = edge(place, "upstream: { retries: 0, connect_timeout: 50s }\nrules: [ { path: /impatient, upstream: { connect_timeout: 50ms } } ]")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            patient = pool.submit(served.get, "/patient")
            until(lambda: served.metric("meridian_edge_origin_requests_total") == 1)
            assert served.get("/impatient").status == 504
            listener.accept()[0].close()
            with listener.accept()[0] as connection:
                assert connection.recv(4096).startswith(b"GET /patient ")
                connection.sendall(PAGE.head + PAGE.body)
                assert patient.result().body == b"page"


def test_doctor_reports_a_forbidden_or_missing_socket(server, tmp_path):
    file = write_config(tmp_path / "edge.yaml", server)
    without_privilege = ["setpriv", "--bounding-set", "-dac_override", "--inh-caps", "-dac_override"] if os.geteuid() == 0 else []

    def findings():
        return json.dumps(examine("--file", file, prefix=without_privilege)[1])

    assert server.url not in findings()
    os.chmod(server.address, 0)
    assert "Permission denied; this program's user needs write permission" in findings()
    pathlib.Path(server.address).unlink()
    assert "No such file or directory" in findings()


def test_fleet_may_use_only_the_sockets_that_the_edge_lists(start, server, tmp_path):
    fleet = SecretFleet(start, tmp_path, server)
    fleet.join()
    (tmp_path / "fleet.yaml").write_text(json.dumps({"regions": [{"name": "eu"}], "sites": [{"hosts": ["*"], "origins": [{"url": server.url}]}]}))
    assert fleet.run("config", "apply", tmp_path / "fleet.yaml", "--yes").returncode == 0, fleet.printed[-1]
    fleet.edge.process.wait_for_error("add its path to `allow_origin_sockets`")
    assert fleet.edge.get("/").status == 503 and server.connections == 0
    fleet.edge.process.stop()
    file = tmp_path / "edge.yaml"
    file.write_text(json.dumps({**json.loads(file.read_text()), "allow_origin_sockets": [server.address]}))
    fleet.start_edge()
    fleet.apply({})
    until(lambda: fleet.edge.get("/page").body == b"page")
