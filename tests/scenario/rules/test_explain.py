"""`meridian explain --config` against a real edge, and the `tests` of sites."""

import json
import os
import posixpath
import random
import re
import shlex
import signal
import subprocess
import urllib.parse

import pytest

from conftest import PATIENCE_S, ROOT, binary, until
from control import control  # noqa: F401  (fixture)
from edge_fixtures import Edge, app, scripted  # noqa: F401  (fixtures)
from scripted_origin import Say
from test_config import put

LISTEN = "listen: [ { address: 127.0.0.1:0 } ]\n"


@pytest.fixture
def run(tmp_path):
    """run(program, *arguments) -> the finished process, which ran in the test's folder."""

    def run_program(program, *arguments, **variables):
        return subprocess.run([binary(program), *arguments], capture_output=True, text=True, cwd=tmp_path, timeout=PATIENCE_S,
                              env=os.environ | variables)

    return run_program


@pytest.fixture
def explain(run):
    def explain_as_json(url, *options, file="edge.yaml", **variables):
        done = run("meridian", "--output", "json", "explain", url, "--config", file, *options, **variables)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    return explain_as_json


# --- The prediction and the real edge

EVERY_FEATURE = r"""
name: cdn
workers: 1
places: [ { networks: [127.0.0.2], country: DE }, { networks: [127.0.0.3], country: JP } ]
sites:
  - hosts: [www.example.test]
    origins: [ { url: "FIRST" } ]
    purge: { networks: [127.0.0.0/8] }
    redirect_map: redirects.csv
    forwarding: { trusted_proxies: [192.0.2.200] }
    request_headers: { X-Real-IP: "{client}", "X-Debug*": "" }
    response_headers: { X-Path: "{path}{query}" }
    cache: { cache_status: key, query_drop: ["utm_*"], cookies: { personal: [session], ignore: ["_ga*"] } }
    on_response: [ { when: { status: 200 }, response_headers: { X-Fine: "{method}" } } ]
    rules:
      - { path: /api/*, strip_prefix: /api, origins: [ { url: "SECOND/base" } ], host_header: origin, forwarding: { forwarded: true } }
      - { path: /api/*, cors: { origins: "https://*.example.test", credentials: true }, methods: [GET, HEAD, POST], body_limit: 3 }
      - { path: /docs/*, index: index.html, compress: true, cache: { query: sort, key_cookies: [lang] } }
      - { path: '~^/img/([^/]+)\.(\w+)$', rewrite: "/resize/{1|lower}.{2}?w={query:w|default 64}", host_header: img.internal }
      - { path: /shop/*, rewrite: "/{country|default xx}/*", client_geo: true, request_headers: { Authorization: "" } }
      - { path: /esi/*, esi: true, request_headers: { X-Language: "{cookie:lang|default en}", +X-Tag: b } }
      - { path: /old/*, unless: { query: [w] }, redirect: /docs/* }
      - { path: /fixed/*, respond: { status: 202, headers: { X-Country: "{country}" }, body: "{1} {header:X-Tag}" } }
      - { path: /secure/*, https: { only: true } }
      - { path: /inside/*, require: { network: [127.0.0.2], except: [/inside/docs/] } }
      - { path: /live/*, cache: { enabled: false }, forwarding: { request_id: X-Trace, x_forwarded: false } }
      - { path: "*.css", when: { country: [JP] }, deny: 451 }
      - { when: { header: ["User-Agent=~*mobile"] }, unless: { cookie: [lang=de] }, request_headers: { X-Device: mobile } }
"""
FOLDERS = ["", "/api", "/api", "/docs", "/img", "/shop", "/esi", "/old", "/fixed", "/secure", "/inside", "/live", "/%61pi", "/x/../docs", "//inside"]
FILES = ["/", "/docs/", "/A.png", "/a.css", "/a%2Fb.js", "/%7Ea", "/a+b;c", "/moved", "/..%2Fa"]
QUERIES = ["", "", "?", "?w=1", "?z=1&a=2", "?utm_source=x", "?w=a%26b&utm_id=1&b=%41"]
HEADERS = [
    ("Cookie", ["session=1", "_ga=1", "lang=de; _ga=1", "a=b; lang=fr"]), ("Accept-Encoding", ["gzip", "br;q=0.5, deflate", "identity"]),
    ("User-Agent", ["Mobile Safari", "curl"]), ("Origin", ["https://app.example.test", "https://other.test"]),
    ("Access-Control-Request-Method", ["PUT"]), ("Authorization", ["Bearer x"]), ("X-Tag", ["a"]), ("X-Debug-Level", ["9"]),
    ("X_Real_IP", ["10.0.0.1"]), ("X-Language", ["forged"]), ("X-Forwarded-For", ["10.0.0.1"]), ("If-None-Match", ['"x"']),
    ("Client-Geo", ["country=US"]), ("Surrogate-Capability", ['a="ESI/1.0"']), ("X-Request-ID", ["mine"]), ("Meridian-Target", ["/forged"])]


def by_name(headers, without=()):
    joined = {}
    for name, value in headers:
        if name.lower() not in without:
            joined.setdefault(name.lower(), []).append(value)
    return joined


def test_prediction_equals_what_a_real_edge_does_for_random_requests(start, scripted, explain, tmp_path):
    seed = int(os.environ.get("MERIDIAN_SEED", "1"))
    choose = random.Random(seed)
    origins = scripted(), scripted()
    for each in origins:
        each.say("*", Say(200, {"Cache-Control": "public, max-age=600"}, "body"))
    (tmp_path / "redirects.csv").write_text("/moved,/docs/\n/old/moved?w=1,https://other.test/,302\n")
    (tmp_path / "edge.yaml").write_text(LISTEN + EVERY_FEATURE.replace("FIRST", origins[0].url).replace("SECOND", origins[1].url))
    edge = Edge(start("meridian-edge", "--config", tmp_path / "edge.yaml"))
    outcomes, written = set(), set()

    for _ in range(1000 if os.environ.get("MERIDIAN_SOAK") == "1" else 120):
        target = choose.choice(FOLDERS) + choose.choice(FILES) + choose.choice(QUERIES)
        method = choose.choice(["GET"] * 6 + ["HEAD", "POST", "DELETE", "OPTIONS", "OPTIONS"])
        client = choose.choice(["127.0.0.1", "127.0.0.2", "127.0.0.3"])
        fields = [(name, choose.choice(values)) for name, values in HEADERS if choose.random() < (0.8 if method == "OPTIONS" else 0.3)]
        body = b"x" * choose.choice([2, 5]) if method == "POST" else None
        if body:
            fields.append(("Content-Length", str(len(body))))
        said = explain("http://www.example.test" + target, "-X", method, "--client", client, *(f"-H{name}: {value}" for name, value in fields))
        case = f"seed {seed}: {method} {target} from {client} with {fields}"
        outcomes.add(said["outcome"])

        def send():
            for each in origins:
                each.asked.clear()
            with edge.client(source=(client, 0)) as connection:
                return connection.ask(target, method, fields, body)

        got = send()
        asked = [(each.url, one) for each in origins for one in each.asked]
        for name, values in by_name(said["response_headers"]).items():
            assert set(", ".join(values).split(", ")) <= set(got[name].split(", ")), case
        if said["request"] is None:
            assert (got.status, asked) == (said["status"], []), case
            assert said["outcome"] != "respond" or method == "HEAD" or got.body.decode() == said["body"], case
            continue

        [(url, real)], [server] = asked, said["request"]["origins"]
        assert server["url"].startswith(url), case
        assert (real.method, real.target, real["Host"]) == (said["request"]["method"], server["target"], server["host"]), case
        sent = [(name, "REQUEST-ID" if name in ("X-Request-ID", "X-Trace") and value != "mine" else value) for name, value in real.fields]
        assert by_name(sent, ("host", "content-length")) == by_name(said["request"]["headers"]), case
        path = posixpath.normpath(urllib.parse.unquote(target.partition("?")[0]))
        if method in ("POST", "DELETE"):
            written.add(path)
        if said["outcome"] == "pass":
            assert f"detail={said['reason']}" in got["Cache-Status"] or f"fwd={said['reason']}" in got["Cache-Status"], case
            continue
        assert f'key="{said["key"]}"' in got["Cache-Status"], case
        # An invalidation covers the other spellings of its URL until the end of its second (docs/concepts/tiers.md).
        if method == "GET" and path in written and not said["key"].endswith(".test" + target):
            until(lambda: send().hit)
        assert method == "HEAD" or send().hit, case
        purged = (said["also_purged_by"] or [said["key"]])[0]
        assert edge.get(purged.removeprefix("http://www.example.test"), method="PURGE").status == 200, case
        assert not send().hit, case
        edge.get("/*", method="PURGE")
    assert outcomes >= {"cache", "pass", "refused", "redirect", "respond"}


# --- The command


def test_example_in_the_manual_prints_what_the_manual_shows(run, tmp_path):
    page = (ROOT / "docs/serve/explain.md").read_text()
    text = re.search(r"```yaml\n(.*?)```", page, re.S)[1]
    command, output = re.search(r"```\n\$ (.*?)\n(.*?)```", page, re.S).groups()
    (tmp_path / "edge.yaml").write_text(text)
    assert run(*shlex.split(command)).stdout == output

    (tmp_path / "edge.yaml").write_text(text.replace("index: index.html", 'index: ""'))
    refused = run("meridian-edge", "--config", "edge.yaml", "--check")
    assert refused.returncode != 0 and re.search(r"```text\n(.*?)```", page, re.S)[1] in refused.stderr
    assert "GET /docs/\n" in run(*shlex.split(command)).stdout


def test_fleet_document_is_explained_with_includes_and_secret_names(explain, tmp_path):
    (tmp_path / "fleet.yaml").write_text("regions: [ { name: eu } ]\ninclude: [shop.yaml]\n")
    (tmp_path / "shop.yaml").write_text("""sites:
  - hosts: [shop.test]
    origins: [ { url: "http://192.0.2.9" } ]
    request_headers: { X-Token: { secret: origin-token } }
    redirect_map: /nowhere/redirects.csv
    rules:
      - { path: /staff/*, require: { login: { users: { secret: staff }, user_header: X-User } } }
      - { path: /staff/*, unless: { country: [DE] }, deny: 403 }
      - path: /staff/*
        on_response: [ { when: { status: 404 }, next: /index.html } ]
""")
    said = explain("shop.test/staff/a", "-H", "X-User: root", "-H", "Authorization: Basic eDp5", "--country", "DE", file="fleet.yaml")
    assert [(rule["place"][-11:], rule["failed_condition"]) for rule in said["rules"]] == [
        ("shop.yaml:7", ""), ("shop.yaml:8", "unless.country"), ("shop.yaml:9", "")]
    assert ([each["summary"] for each in said["requires"]], said["outcome"], said["reason"]) == (["login"], "pass", "identity")
    headers = by_name(said["request"]["headers"])
    assert (headers["x-token"], headers["x-user"], "authorization" in headers) == (["{ secret: origin-token }"], ["<user name>"], False)
    assert [each["summary"] for each in said["on_response"]] == ["when.status [404]: next.rewrite /index.html"]
    assert "/nowhere/redirects.csv" in said["notes"][0]


def test_missing_files_do_not_matter_and_variables_stay_hidden(run, explain, tmp_path):
    (tmp_path / "edge.yaml").write_text("""listen: [ { address: "127.0.0.1:8443", tls: { certificate: none.pem, key: none.key } } ]
sites:
  - hosts: [a.test]
    origins: [ { url: "https://bucket.s3.example.test", s3: none.credentials } ]
    https: { only: true }
    request_headers: { X-Token: "Bearer ${TOKEN}" }
    tests: [ { url: /a, expect: { request_headers: { X-Token: other } } } ]
""")
    said = explain("https://a.test/a+b?versionId=1", TOKEN="hunter2")
    assert said["request"]["origins"][0]["target"] == "/a%2Bb"
    assert by_name(said["request"]["headers"])["x-token"] == ['<the value of "Bearer ${TOKEN}">']
    assert explain("http://a.test:8080/a")["response_headers"] == [["Location", "https://a.test:8443/a"]]

    (tmp_path / "edge.yaml").write_text(LISTEN + """sites:
  - hosts: [a.test]
    origins: [ { url: "http://192.0.2.9" } ]
    request_headers: { X-Token: "${TOKEN}", +X-Key: "{method} ${TOKEN}" }
    tests: [ { url: /a, expect: { request_headers: { X-Token: other, X-Key: other } } } ]
""")
    refused = run("meridian-edge", "--config", "edge.yaml", "--check", TOKEN="hunter2")
    assert refused.stderr.count("fails: expected") == 2 and "hunter2" not in refused.stderr


@pytest.mark.parametrize("arguments, message", [
    (["ftp://a.test/"], "must begin with https:// or http://"),
    (["https://a.test/a b"], "has a space"),
    (["https://b.test/"], "has the host b.test"),
    (["https://a.test/", "-H", "Cookie"], "is not of the form 'Name: value'"),
    (["https://a.test/", "-X", "G T"], "is not a method"),
    (["https://a.test/", "--client", "me"], "is not an address"),
    (["https://a.test/", "--country", "Germany"], "is not a country"),
])
def test_bad_request_is_named(run, tmp_path, arguments, message):
    (tmp_path / "edge.yaml").write_text("sites: [ { hosts: [a.test], respond: 204 } ]\n")
    done = run("meridian", "explain", "--config", "edge.yaml", *arguments)
    assert (done.returncode, done.stdout) == (1, "") and message in done.stderr


# --- Tests of sites


def site_with(tests, more=""):
    return f'sites:\n  - hosts: [www.example.test]\n    origins: [ {{ url: "http://192.0.2.9" }} ]\n{more}    tests: [ {tests} ]\n'


def test_reload_is_refused_if_only_the_redirect_map_breaks_a_test(start, tmp_path):
    redirects, file = tmp_path / "redirects.csv", tmp_path / "edge.yaml"
    redirects.write_text("/a,/b\n")
    file.write_text(LISTEN + site_with("{ url: /a, expect: { response_headers: { Location: /b } } }", "    redirect_map: redirects.csv\n"))
    edge = Edge(start("meridian-edge", "--config", file))
    redirects.write_text("/a,/c\n")
    edge.process.signal(signal.SIGHUP)
    edge.process.wait_for_error(r'edge.yaml:6:\d+: .*expected "/b", found "/c"')
    assert edge.get("/a")["Location"] == "/b"


def test_control_plane_refuses_a_document_whose_test_fails(control, run, tmp_path):
    node = control()
    document = "regions: [ { name: eu } ]\n" + site_with("{ url: /a, expect: { outcome: pass } }")
    status, answer = put(node, node.admin(), document, 0)[:2]
    assert status == 422 and "expected pass, found cache" in json.dumps(answer)
    (tmp_path / "fleet.yaml").write_text(document)
    checked = run("meridian", "config", "check", "fleet.yaml")
    assert checked.returncode == 1 and "fleet.yaml:5:" in checked.stderr
    assert put(node, node.admin(), document.replace("pass", "cache"), 0)[0] < 300
