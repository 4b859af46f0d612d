"""Work budgets refuse costly documents and requests, and spare ordinary ones."""

import json
import os
import pathlib
import resource

import pytest

from conftest import SOAK, is_sanitized
from control import control
from costly_documents import ORIGINS, Generator
from edge_fixtures import Edge, app, edge, scripted
from rule_fixtures import ONE_HOUR, check
from scripted_origin import Say

GROWING = "{path%s}" % (("|replace ^/big.+ " + r"\0" * 10) * 10)
COSTLY = "~" + "[ab]{900}" * 4
LONG = "a" * 4000
# MERIDIAN_SEEDS=100-200 searches further.
FIRST_SEED, END_SEED = map(int, os.environ.get("MERIDIAN_SEEDS", "0-300" if SOAK else "0-5").split("-"))


def lines(settings):
    return "\n".join(f"{key}: {json.dumps(value)}" for key, value in settings.items())


def is_refused(got, place=""):
    return got.status == 400 and b"work budget of a request" in got.body and place.encode() in got.body


def plan(node, document):
    connection = node.connection()
    connection.request("POST", "/v1/config/plan", json.dumps({"document": document}), {"Authorization": f"Bearer {node.admin()}"})
    response = connection.getresponse()
    return response.status, json.load(response).get("detail", "")


@pytest.mark.parametrize("settings, place", [
    ({"request_headers": {"X-A": GROWING}}, "X-A"), ({"request_headers": {"X-A": GROWING + "{cookie:a}"}}, "X-A"),
    ({"response_headers": {"X-A": GROWING}}, "X-A"), ({"rewrite": GROWING}, "rewrite"), ({"redirect": {"to": GROWING}}, "Location"),
    ({"respond": {"body": GROWING}}, "respond.body"), ({"on_response": {"response_headers": {"X-A": GROWING}}}, "X-A")])
def test_growing_template_fails_only_its_request(edge, app, settings, place):
    app.say("*", Say(200, ONE_HOUR, "content"))
    with edge(app, lines(settings)).client() as client:
        for headers in ({}, {}, {"Range": "bytes=1-2"}):
            assert is_refused(client.ask("/bigger", fields=headers), place)
            assert client.ask("/small").status in (200, 302)


@pytest.mark.parametrize("guard", [{"deny": 403}, {"require": {"network": ["192.0.2.1"]}}, {"limit": {"rate": "1/s"}}])
@pytest.mark.parametrize("condition", [{"path": COSTLY}, {"when": {"header": ["X-A=" + COSTLY]}}, {"unless": {"query": ["a=" + COSTLY]}}])
def test_guard_fails_closed_when_its_condition_exceeds_the_budget(edge, app, guard, condition):
    served = edge(app, lines({"rules": [guard | condition]}))
    assert is_refused(served.get(f"/{LONG}?a={LONG}", {"X-A": LONG}), "rules") and not app.asked


def test_response_is_not_stored_when_its_rule_exceeds_the_budget(edge, app):
    app.say("*", Say(200, ONE_HOUR | {"X-A": LONG}))
    served = edge(app, lines({"on_response": {"when": {"header": ["X-A=" + COSTLY]}, "store": False}}))
    assert served.get("/").status == served.get("/").status == 200 and len(app.asked) == 2


@pytest.mark.parametrize("count, status", [(2, 200), (200, 400)])
def test_fragments_of_a_page_share_a_budget(edge, app, count, status):
    app.say("/", Say(200, {"Content-Type": "text/html"}, "".join(f'<esi:include src="/part{i}"/>' for i in range(count))))
    served = edge(app, lines({"esi": True, "rules": [{"path": "/part*", "unless": {"header": ["X-A=" + COSTLY]}, "respond": 200}]}))
    assert served.get("/", {"X-A": "c" * 500}).status == status


def test_refusal_of_a_document_names_the_budget_and_the_place(tmp_path):
    status, said = check(tmp_path, lines({"rules": [{"path": f"~/{i}/.{{1,900}}", "deny": 403} for i in range(300)]}))
    assert status == 1 and "work budget of a site is exceeded by compiling regular expressions at sites[0].rules[" in said
    status, said = check(tmp_path, lines({"rewrite": GROWING, "tests": [{"url": "/bigger", "expect": {"outcome": "cache"}}]}))
    assert status == 1 and "sites[0].tests[0]: the work budget of a request is exceeded" in said


def test_sites_have_separate_budgets_and_cached_checks_still_count(control):
    def document(costly):
        rules = [{"path": "~" + "a?b?" * 2300, "deny": 403}]
        return "sites:\n" + "".join(f"  - {json.dumps({'hosts': [f's{i}.test'], 'origins': ORIGINS, 'rules': rules * (i < costly)})}\n" for i in range(40))

    node = control()
    assert plan(node, document(2))[0] == 200
    status, detail = plan(node, document(3))
    assert status == 422 and "sites[2]: the work budget of the document" in detail
    assert plan(control("fresh"), document(3)) == (status, detail)


@pytest.mark.bulk
def test_thousands_of_expressions_match_a_long_path(edge, app):
    app.say("*", Say(200))
    served = edge(app, lines({"rules": [{"path": [rf"~/section-{i}/[^/]+\.jpg" for i in range(5000)], "respond": 204}]}))
    assert [served.get(f"/{LONG}/section-4321/a.{kind}").status for kind in ("jpg", "png")] == [204, 200]


@pytest.mark.bulk
def test_long_lists_of_referrers_and_redirects_serve_long_requests(edge, app):
    app.say("*", Say(200))
    rules = [{"when": {"header": [rf"Referer=~*\bbest\-seo{i}x{j}\.com\b" for j in range(50)]}, "deny": 403} for i in range(140)]
    rules += [{"path": rf"~*^/(en|de|fr)/(product-{i}|item)/([\w-]+)/?$", "redirect": "/new/{1}"} for i in range(500)]
    served = edge(app, lines({"rules": rules}))
    assert [served.get("/", {"Referer": f"https://{host}/?id=" + "Cj0KCQb" * 280}).status for host in ("a.test", "Best-SEO139x7.com")] == [200, 403]
    assert [served.get(start + "red-shoe" * 250).status for start in ("/shop/", "/de/product-77/")] == [200, 302]


def cap(process, seconds, mebibytes):
    """Lets the process use so much more processor time and memory. The kernel ends it beyond that."""
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    used_s = (int(fields[11]) + int(fields[12])) // os.sysconf("SC_CLK_TCK") + 1
    data_bytes = int(pathlib.Path(f"/proc/{process.pid}/statm").read_text().split()[5]) * resource.getpagesize()
    for kind, limit in ((resource.RLIMIT_CPU, used_s + seconds), (resource.RLIMIT_DATA, data_bytes + (mebibytes << 20)), (resource.RLIMIT_CORE, 0)):
        resource.prlimit(process.pid, kind, (limit, resource.getrlimit(kind)[1]))


@pytest.mark.bulk
@pytest.mark.parametrize("seed", range(FIRST_SEED, END_SEED))
def test_generated_documents_and_requests_stay_within_caps(control, start, tmp_path, seed):
    if is_sanitized("meridian-edge"):
        pytest.skip("sanitizers need more memory than the caps")
    generator = Generator(seed)
    document = generator.document()
    node = control()
    cap(node.process, 15, 512)
    status, detail = plan(node, document)
    if status != 200:
        assert status in (400, 413, 422) and any(word in detail for word in ("work budget", "than allowed", "3145728")), detail[:500]
        return
    (tmp_path / "edge.yaml").write_text("listen: [ { address: 127.0.0.1:0 } ]\nworkers: 1\n" + document)
    process = start("meridian-edge", "--config", tmp_path / "edge.yaml")
    cap(process, 20, 1024)
    served = Edge(process)
    cap(process, 5, 256)
    for _ in range(10):
        assert served.get(*generator.request(), host="s0.test").status in (200, 400, 403, 502, 503)
