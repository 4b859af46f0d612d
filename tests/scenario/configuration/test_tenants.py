"""A site's token affects only its site, and the fleet configuration reads only the files that an edge allows."""

import json
import socket
import subprocess

import pytest
from conftest import PATIENCE_S, binary, until
from edge_fixtures import app, scripted  # noqa: F401 - fixtures
from name_server import NameServer
from scripted_origin import Say
from test_join import Fleet


class Agency(Fleet):
    def begin(self, **edge):
        self.token = self.init()[0]
        self.configure_edge(**edge)
        self.apply({"respond": {"body": "front"}})
        self.start_edge()

    def configure_edge(self, **edge):
        (self.folder / "edge.yaml").write_text(json.dumps({"workers": 1, "control": {"report_interval": "100ms", "retry": "100ms"}, **edge}))

    def start_edge(self):
        self.process = self.edge(0, "--join", self.token, "--name", "e1", "--region", "eu", "--admin", f"127.0.0.1:{self.ports[2]}")
        until(lambda: self.serves(0) and self.rollout()["edges"][0].get("version"))

    def apply(self, blog, **top):
        """Returns the state of the roll-out after the command."""
        sites = [{"name": "blog", "hosts": ["blog.test"], **blog}, {"name": "bank", "hosts": ["a.test"], "respond": {"body": "front"}}]
        (self.folder / "fleet.yaml").write_text(json.dumps({"regions": [{"name": "eu"}], "sites": sites, **top}))
        self.meridian("config", "apply", "fleet.yaml", "--yes", "--wait", status=None)
        return self.rollout()

    def rollout(self):
        return json.loads(self.meridian("config", "status", "--output", "json", status=None))

    def become_tenant(self):
        file = self.folder / "tenant.token"
        file.touch(0o600)
        file.write_text(self.meridian("token", "make", "--name", "tenant", "--role", "operator", "--site", "blog"))
        self.meridian("login", "--server", f"https://127.0.0.1:{self.port}", "--token-file", file, "--ca", "made/control/ca.pem")

    def get(self, path, headers="", port=0):
        with socket.create_connection(("127.0.0.1", self.ports[port]), PATIENCE_S) as client:
            client.sendall(f"GET {path} HTTP/1.0\r\nHost: blog.test\r\n{headers}\r\n".encode())
            return client.makefile("rb").read().decode()


@pytest.fixture
def agency(start, tmp_path, app):  # noqa: F811
    return Agency(start, tmp_path, app)


def test_confined_site_reaches_no_private_server_by_name(agency, app, request):  # noqa: F811
    names = NameServer({"private.test": ["127.0.0.1"]})
    request.addfinalizer(names.close)
    agency.begin(resolver={"nameserver": f"127.0.0.1:{names.port}"}, allow_origins=["127.0.0.0/8"])
    url = f"http://private.test:{app.address[1]}"
    site = {"origins": [{"url": url}], "rules": [
        {"path": "/rule", "origins": [{"url": url + "/base"}]},
        {"path": "/next", "on_response": [{"when": {"status": [404, "5xx"]}, "next": url + "/base"}]},
        {"path": "/auth", "require": {"forward": url + "/check"}},
        {"path": "/metrics", "origins": [{"url": f"http://private.test:{agency.ports[2]}"}]}]}
    targets = {"/": "/", "/rule": "/base/rule", "/next": "/base/next", "/auth": "/check"}
    app.say("/next", Say(404))
    for target in [*targets.values(), "/auth"]:
        app.say(target, Say(200, {}, "private"))

    assert agency.apply({**site, "confine": {}})["state"] == "finished"
    for path, target in targets.items():
        assert agency.get(path).split()[1] in ("502", "503") and not app.asked_for(target), path
    assert agency.apply({**site, "confine": {"networks": ["127.0.0.1"]}})["state"] == "finished"
    for path, target in targets.items():
        assert agency.get(path).endswith("private") and app.asked_for(target), path
    assert agency.get("/metrics").split()[1] == "502"


def test_tenant_cannot_echo_a_secret(agency, app):  # noqa: F811
    agency.begin()
    (agency.folder / "key").write_text("private-text")
    agency.meridian("secret", "set", "key", "--file", "key")
    site = {"origins": [{"url": app.url}], "request_headers": {"X-Key": {"secret": "key"}}}
    version = agency.apply(site)["version"]
    agency.become_tenant()
    app.say("/echo", Say(200, {"Cache-Control": "max-age=60", "Vary": "X-Key"}, "<esi:vars>$(HTTP_X_KEY)</esi:vars>"))
    app.say("/check", Say(200))
    echo = {"response_headers": {"Echo": "<{header:X-Key}>"}, "esi": True, "cache": {"key_headers": ["X-Key"], "cache_status": "key"},
            "forwarding": {"request_id": "X-Key", "request_id_response": True}}
    assert agency.apply({**site, **echo})["version"] == version + 1
    for _ in ("miss", "hit"):
        answer = agency.get("/echo")
        assert "Echo: <" in answer and "private-text" not in answer
    assert "private-text" in str(app.asked_for("/echo")[0].fields)
    assert agency.apply({**site, "host_header": "echo.test"})["version"] == version + 1


def test_tenant_reads_and_applies_only_its_own_site(agency):
    def apply(text, *options):
        (agency.folder / "own.yaml").write_text(text)
        return subprocess.run([binary("meridian"), "config", "apply", "own.yaml", "--yes", *options], cwd=agency.folder, env=agency.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S).stdout

    agency.begin()
    agency.apply({"shield": "eu", "respond": {"body": "first"}})
    agency.become_tenant()
    own = agency.meridian("config", "show")
    assert "bank" not in own and "front" not in own
    apply(own.replace("first", "second"), "--wait")
    assert agency.get("/").endswith("second") and agency.serves(0)
    assert json.loads(apply(own.replace("first", "second"), "--output", "json"))["unchanged"]
    for text, reason in [(own.replace("shield", "sheild"), "sites[0]: unknown key"), (own.replace("blog.test", "a.test"), "a name is taken"),
                         (own + "    redirect_map: /etc/passwd\n", "may not"), (own + "    shield: eu\n", "sites[0].shield"),
                         ("sites: [{name: bank, hosts: [a.test], respond: 204}]", "may not")]:
        said = apply(text)
        assert reason in said and "bank" not in said, said
    assert agency.get("/").endswith("second") and agency.serves(0)


def test_edge_refuses_files_outside_its_folders(agency, tmp_path):
    files, outside = tmp_path / "files", tmp_path / "files-of-others"
    (files / "pages").mkdir(parents=True)
    outside.mkdir()
    for folder in (files, outside):
        (folder / "map.csv").write_text("/old,/new\n")
    (files / "keys.csv").write_text("Name,Key\nprivate-text,private-text\n")
    (files / "link").symlink_to(outside)
    (files / "dangling").symlink_to(outside / "later")
    (files / "pages/502.html").symlink_to(outside / "map.csv")
    agency.begin(allow_files=["files"])
    site = {"respond": 204}
    for keys in [{"redirect_map": f"{files}/../files-of-others/map.csv"}, {"rules": [{"path": "/a", "redirect_map": f"{files}/link/map.csv"}]},
                 {"require": {"login": f"{files}/dangling"}}, {"error_pages": {"directory": f"{files}/pages"}}]:
        assert "`allow_files`" in agency.apply({**site, **keys})["message"], keys
    assert "`allow_files`" in agency.apply(site, outside_checks={"ca": f"{outside}/map.csv"})["message"]
    assert agency.apply({"redirect_map": f"{files}/map.csv"})["state"] == "finished"
    assert "Location: /new" in agency.get("/old")
    refusal = json.dumps(agency.apply({"redirect_map": f"{files}/keys.csv"}))
    assert "keys.csv:2" in refusal and "private-text" not in refusal
    agency.become_tenant()
    assert "keys.csv" not in json.dumps(agency.rollout())


def test_only_newly_joined_edges_restrict_files_by_default(agency, tmp_path):
    def allows_all_after_restart():
        assert agency.process.stop() == 0
        agency.start_edge()
        return "allows_all_files" in agency.get("/readyz", port=2)

    agency.settings["leave_after_stop"] = "1h"
    agency.begin()
    assert not allows_all_after_restart()
    agency.configure_edge(allow_files=["/"])
    assert allows_all_after_restart()
    agency.configure_edge()
    (tmp_path / "made/0/restricts-files").unlink()
    assert allows_all_after_restart()


def test_doctor_says_how_to_restrict_files(agency, tmp_path):
    edge = {"listen": [{"address": "127.0.0.1:0"}], "peers": {"self": "e1"},
            "control": {"servers": [f"http://127.0.0.1:{agency.port}"], "data": "data", "token": "token"}}
    (tmp_path / "data").mkdir()
    (tmp_path / "token").touch(0o600)
    (tmp_path / "token").write_text("mer_" + "0" * 64)
    for more in ({}, {"allow_files": []}):
        agency.configure_edge(**edge, **more)
        said = agency.meridian("doctor", "--file", "edge.yaml", status=None)
        assert ("allow_files: [/etc/meridian/files]" in said) == (not more), said
