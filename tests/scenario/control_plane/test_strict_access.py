"""`strict_access`: who reads a control node's metrics, and who may report as a name server."""

import http.client
import json

import pytest
from conftest import PATIENCE_S, until
from edge_fixtures import *  # noqa: F401,F403 - fixtures
from secure_api import context_of
from test_join import fleet  # noqa: F401 - a fixture


def ask(fleet, target, token=None, body=None, data="made/control"):
    connection = http.client.HTTPSConnection("127.0.0.1", fleet.port, timeout=PATIENCE_S, context=context_of(fleet.folder / data / "ca.pem"))
    connection.request("POST" if body else "GET", target, body and json.dumps(body), {"Authorization": f"Bearer {token}"} if token else {})
    response = connection.getresponse()
    text = response.read().decode()
    connection.close()
    return response.status, text


def viewer(fleet, name, *flags):
    return fleet.meridian("token", "make", "--name", name, "--role", "viewer", *flags).strip()


@pytest.mark.parametrize("settings, statuses", [({}, [200, 200, 200]), ({"strict_access": True}, [401, 403, 200])])
def test_who_reads_metrics(fleet, settings, statuses):
    fleet.settings |= settings
    fleet.init()
    fleet.meridian("config", "apply", "fleet.yaml", "--yes")
    assert "strict_access" not in fleet.meridian("doctor", status=None)
    tokens = [None, viewer(fleet, "customer", "--site", "app"), viewer(fleet, "prometheus")]
    answers = [ask(fleet, "/metrics", token) for token in tokens]
    assert [(status, "meridian_build_info" in text) for status, text in answers] == [(status, status == 200) for status in statuses]
    assert ask(fleet, "/readyz")[0] == 200
    assert ("strict_access: true" in fleet.meridian("doctor", status=None)) == (not settings)


def test_a_new_fleet_is_strict(fleet):
    fleet.node = fleet.run("meridian-control", "init", "--listen", f"127.0.0.1:{fleet.port}", "--data", "new")
    fleet.node.wait_for("meridian-dns --join")
    assert ask(fleet, "/metrics", data="new")[0] == 401


def test_a_viewer_reports_only_from_the_address_of_a_name_server(fleet):
    fleet.settings["strict_access"] = True
    _, join_token = fleet.init()
    fleet.meridian("config", "apply", "fleet.yaml", "--yes", "--wait")
    token = viewer(fleet, "anybody")
    report = {"host": "invented", "listen": [], "old_geo_files": [{"file": "a", "cause": "an invented notice"}]}
    status, text = ask(fleet, "/v1/name-servers/report", token, report)
    assert status == 403 and "127.0.0.1 is not in steering.name_servers" in text

    fleet.run("meridian-dns", "--join", join_token, "--listen", "127.0.0.1:0", "--data", "made/dns").address()
    until(lambda: [each["state"] for each in json.loads(ask(fleet, "/v1/problems", token)[1])["name_servers"]] == ["up"])
    assert "invented" not in ask(fleet, "/v1/problems", token)[1]

    document = json.loads((fleet.folder / "fleet.yaml").read_text())
    document["steering"]["name_servers"] = [{"name": "ns.cdn.test", "addresses": ["127.0.0.1"]}]
    (fleet.folder / "fleet.yaml").write_text(json.dumps(document))
    fleet.meridian("config", "apply", "fleet.yaml", "--yes")
    until(lambda: ask(fleet, "/v1/name-servers/report", token, report)[0] in (200, 204))
    until(lambda: "an invented notice" in ask(fleet, "/v1/problems", token)[1])
