"""What scripts and teams need from `meridian config` and `meridian token`: commands that are safe to repeat, warnings before a host
loses its site, canaries that compare more than 5xx, and tokens that expire or are limited to sites."""

import json
import subprocess
import types

import pytest
from conftest import PATIENCE_S, binary, tries, until
from control import control  # noqa: F401 - a fixture
from edge_fixtures import Edge, app, scripted  # noqa: F401 - fixtures
from scripted_origin import Say
from test_edges import OWN_AND_PATIENT, Cluster
from test_meridian_cli import meridian  # noqa: F401 - a fixture


def document(origin, shop="", bank="", host="www.shop.test"):
    return ("regions: [ { name: eu } ]\nrollout: { least_requests: 20 }\nsites:\n"
            f'  - {{ name: shop, hosts: [{host}, unused.shop.test], origins: [ {{ url: "{origin.url}" }} ]{shop} }}\n'
            f'  - {{ name: bank, hosts: [bank.test], origins: [ {{ url: "{origin.url}" }} ], request_headers: {{ X-Key: of-bank }}{bank} }}\n')


@pytest.fixture
def fleet(control, meridian, start, app, tmp_path):  # noqa: F811
    app.say("/", Say(200, {"Cache-Control": "max-age=600"}, "page"))
    at = Cluster(control(config=OWN_AND_PATIENT), tmp_path)
    server = "https://%s:%d" % at.node.address

    def log_in(token):
        done = meridian("login", "--server", server, "--token-file", "-", "--ca", at.node.data / "ca.pem", input=token)
        assert done.returncode == 0, done.stderr

    def config(command, text, *flags):
        (tmp_path / "fleet.yaml").write_text(text)
        return meridian("config", command, tmp_path / "fleet.yaml", *flags)

    def add_edge(name, *flags):
        (tmp_path / name).mkdir()
        (tmp_path / name / "token").write_text(meridian("edge", "add", name, "--region", "eu", *flags).stdout)
        file = tmp_path / f"{name}.yaml"
        file.write_text(f"listen: [ {{ address: 127.0.0.1:0 }} ]\nworkers: 1\nregion: eu\npeers: {{ self: {name} }}\n"
                        f'control: {{ servers: ["{server}"], data: {name}, join_token: {name}/token, retry: 50ms, report_interval: 100ms }}\n')
        edge = Edge(start("meridian-edge", "--config", file), file)
        until(lambda: edge.get("/", host="www.shop.test").status == 200)
        return edge

    log_in(at.token)
    assert config("apply", document(app), "--yes", "--wait").returncode == 0
    return types.SimpleNamespace(at=at, log_in=log_in, config=config, add_edge=add_edge,
                                 version=lambda: at.ask("GET", "/v1/rollout")[1]["version"])


def test_apply_diff_and_token_make_can_be_repeated(fleet, meridian, app):  # noqa: F811
    again = fleet.config("apply", document(app), "--wait")
    assert again.returncode == 0 and again.stdout.startswith("nothing changes: version 1"), again
    as_json = meridian("--output", "json", "config", "apply", "-", input=document(app))
    seq = fleet.at.ask("GET", "/v1/config/versions/1")[1]["seq"]
    assert json.loads(as_json.stdout) == {"version": 1, "seq": seq, "repeated": True, "unchanged": True} and fleet.version() == 1
    assert fleet.config("diff", document(app), "--exit-code").returncode == 0
    changed = document(app, shop=", rules: [ { path: [/a/*], cache: { enabled: false } } ]")
    assert fleet.config("diff", changed).returncode == 0
    drift = fleet.config("diff", changed, "--exit-code")
    assert drift.returncode == 1 and drift.stdout.split("\n\n")[0].count("->") == 2, drift.stdout
    assert fleet.config("diff", "sites: 7", "--exit-code").returncode == 2
    assert fleet.config("apply", document(app), "--yes", "--force").returncode == 0 and fleet.version() == 2

    make = ["token", "make", "--name", "ci", "--exist-ok", "--role"]
    first, second, other = meridian(*make, "viewer"), meridian(*make, "viewer"), meridian(*make, "admin")
    assert first.stdout.startswith("mer_") and (second.returncode, second.stdout) == (0, "")
    assert other.returncode == 1 and "another role" in other.stderr


def test_a_typo_in_a_host_gets_a_warning_and_stops_at_the_canary(fleet, meridian, app, tmp_path):  # noqa: F811
    canary, other = fleet.add_edge("eu-1", "--label", "canary=yes"), fleet.add_edge("eu-2")
    typo = document(app, host="ww.shop.test")
    until(lambda: "www.shop.test had requests in the last hour, and would lose its site shop" in fleet.config("diff", typo).stderr)
    assert fleet.config("diff", document(app).replace(", unused.shop.test", "")).stderr == ""
    apply = subprocess.Popen([binary("meridian"), "config", "apply", "-", "--yes", "--wait", "--stage", "label=canary:yes,wait=1h"],
                             env=meridian.environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    apply.stdin.write(typo)
    apply.stdin.close()
    for _ in tries(lambda: "the version was not rolled back"):
        canary.get("/", host="www.shop.test")
        assert other.get("/", host="www.shop.test").status == 200
        if apply.poll() is not None:
            break
    assert apply.wait(PATIENCE_S) == 1 and "was rolled back" in apply.stderr.read()
    assert "are for hosts without a site" in apply.stdout.read()
    until(lambda: canary.get("/", host="www.shop.test").status == 200)


def test_a_token_expires(fleet, meridian):  # noqa: F811
    lasting = meridian("token", "make", "--name", "lasting", "--role", "admin", "--expires", "90d").stdout.strip()
    brief = meridian("token", "make", "--name", "brief", "--role", "viewer", "--expires", "1ms").stdout.strip()
    until(lambda: fleet.at.ask("GET", "/v1/state", headers={"Authorization": f"Bearer {brief}"})[0] == 401)
    until(lambda: "brief" not in meridian("token", "list").stdout)
    assert fleet.at.ask("GET", "/v1/tokens", headers={"Authorization": f"Bearer {lasting}"})[0] == 200
    # The cluster must not be left with only an administrator whose token expires.
    assert "last admin token" in meridian("token", "revoke", "first-admin").stderr


def test_new_kinds_of_token_wait_for_the_upgrade_of_all_nodes(fleet):
    assert fleet.at.joined("e1").report(0, older_node={"url": "https://control-2.test:7400", "log_format": 2}) == 204
    for more, status in [({"role": "viewer", "life_ms": 60_000}, 409), ({"role": "operator", "sites": ["shop"]}, 409),
                         ({"role": "purger", "sites": ["shop"]}, 201)]:
        assert fleet.at.ask("POST", "/v1/tokens", {"name": "ci", **more})[0] == status


def test_roles_are_limited_to_sites(fleet, meridian, app):  # noqa: F811
    viewer, operator = (meridian("token", "make", "--name", role, "--role", role, "--site", "shop").stdout for role in ("viewer", "operator"))
    assert "cannot limit the role admin" in meridian("token", "make", "--name", "a", "--role", "admin", "--site", "shop").stderr
    assert meridian("secret", "set", "of-another", input="value").returncode == 0
    own_change = document(app, shop=", cache: { enabled: false }")

    fleet.log_in(viewer)
    assert meridian("names", "site").stdout.split() == ["shop"]
    for refused in (meridian("purge", "--site", "shop"), meridian("config", "show"), fleet.config("diff", own_change)):
        assert refused.returncode == 1, refused

    fleet.log_in(operator)
    shown = meridian("config", "show").stdout
    assert "shop" in shown and "bank" not in shown
    assert meridian("purge", "--site", "shop").returncode == 0
    for arguments in (["purge", "--site", "bank"], ["purge", "--tag", "t"], ["config", "history"], ["config", "rollback", "--yes"], ["config", "halt"],
                      ["edge", "add", "e1", "--region", "eu"], ["logs"], ["logs", "--site", "bank"]):
        assert meridian(*arguments).returncode == 1, arguments
    assert meridian("logs", "--site", "shop", "--for", "1ms").returncode == 0
    for text, reason in [(document(app).replace("of-bank", "guess"), "other parts"), (document(app) + "health: {}\n", "other parts"),
                         (document(app, host="login.bank.test"), "`hosts`"),
                         (document(app, shop=", request_headers: { X-Key: { secret: of-another } }"), "the secret of-another"),
                         (document(app, shop=", error_pages: { directory: /etc/meridian }"), "/etc/meridian as error_pages.directory")]:
        refused = fleet.config("apply", text, "--yes")
        assert refused.returncode == 1 and reason in refused.stderr and "of-bank" not in refused.stdout + refused.stderr, refused
        authorization = {"Authorization": f"Bearer {operator.strip()}", "If-Match": "*"}
        assert fleet.at.ask("POST", "/v1/config", {"document": text}, authorization)[0] == 403
    assert "stages" in fleet.config("apply", own_change, "--yes", "--stage", "all").stderr
    assert fleet.config("apply", own_change, "--yes", "--wait").returncode == 0 and fleet.version() == 2
    # Neither change shows in `config diff`.
    literal = document(app, shop=', request_headers: { X-Key: "{ secret: of-another }" }')
    assert fleet.config("apply", literal, "--yes", "--wait").returncode == 0
    assert "the secret of-another" in fleet.config("apply", literal.replace('"{ secret: of-another }"', "{ secret: of-another }"), "--yes").stderr
    assert "other parts" in fleet.config("apply", "site_defaults: {}\n" + literal, "--yes").stderr
