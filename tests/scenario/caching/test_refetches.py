"""Rules of docs/concepts/transparency.md that need an exact order of events, which tests/transparency does not generate."""

import gzip
import json

import pytest

from conftest import until
from edge_fixtures import app, at, edge, scripted, stage  # noqa: F401  (fixtures)
from range_origin import RangeOrigin
from scripted_origin import Gate, Raw, Say

HOUR = {"Cache-Control": "max-age=3600"}
EXPIRED = {"Cache-Control": "max-age=10, stale-if-error=3600", "Age": "10"}
BODY = b"0123456789" * 200


def test_origin_that_dies_after_its_head_leaves_the_stale_copy(stage):
    path = stage.say(Say(200, EXPIRED, "old"), Raw(Say(200, HOUR, "new").head))
    assert [stage.get(path).body for _ in range(2)] == [b"old"] * 2 and stage.count(path) == 2


def test_last_modified_that_equals_date_does_not_revalidate(stage):
    now = at()
    path = stage.say(Say(200, {**EXPIRED, "Date": now, "Last-Modified": now}, "old"), Say(200, HOUR, "new"))
    assert [stage.get(path).body for _ in range(2)] == [b"old", b"new"] and "If-Modified-Since" not in stage.asked(path)


def test_304_without_the_compression_filter_s_vary_keeps_the_response(stage):
    fields = {"Cache-Control": "no-cache", "Vary": "Accept"}
    path = stage.say(Say(200, {**fields, "ETag": 'W/"1"', "Vary": "Accept, Accept-Encoding"}, BODY), Say(304, {**fields, "ETag": '"1"'}))
    assert {(got.body, got["ETag"]) for got in (stage.get(path) for _ in range(3))} == {(BODY, 'W/"1"')}


@pytest.mark.parametrize("status", [200, 404])
def test_stored_head_answers_only_head_and_is_invalidated(stage, status):
    path = stage.say(Say(status, HOUR, BODY), Say(204), Say(200, HOUR, "new"))
    heads = [stage.get(path, method="HEAD") for _ in range(2)]
    assert [(got.status, got["Content-Length"], got.hit) for got in heads] == [(status, "2000", False), (status, "2000", True)]
    stage.get(path, method="POST")
    assert stage.get(path, method="HEAD")["Content-Length"] == "3" and stage.get(path).body == b"new"
    assert [asked.method for asked in stage.app.asked_for(path)] == ["HEAD", "POST", "HEAD", "GET"]


def test_second_range_fetches_all_and_the_log_says_so(edge, app, tmp_path):
    log = tmp_path / "access.log"
    file = RangeOrigin(BODY, fields=[*HOUR.items(), ("Content-Type", "text/plain")])
    app.say("/a", file)
    served = edge(app, site="compress: true", top=f"access_log: {{ path: {log} }}")
    for first in (3, 3, 55, 107):
        got = served.get("/a", {"Range": f"bytes={first}-{first + 1}"})
        assert (got.status, got.body, got["Vary"]) == (206, BODY[first:first + 2], "Accept-Encoding")
    until(lambda: log.read_text().count("\n") == 4)
    assert [json.loads(line).get("refetch") for line in log.read_text().splitlines()] == [None, None, "all-ranges", None]
    assert file.ranges() == ["bytes=3-4", "bytes=0-"]


@pytest.mark.parametrize("shared", ["bytes=0-", ""], ids=["its own fetch of all ranges", "another client's fetch"])
def test_range_starts_over_if_a_shared_fetch_breaks_before_it(edge, app, shared):
    cut = Gate(keep=False)

    def cut_the_shared_fetch(number, asked, status, fields, body):
        cut.first = Say(status, fields, body).head + body[:100]
        return cut if asked["Range"] == shared else None

    file = RangeOrigin(BODY, change=cut_the_shared_fetch)
    app.say("/a", file)
    served = edge(app)
    with served.client() as first, served.client() as second:
        first.request("/a", fields={"Range": "bytes=0-1"} if shared else {})
        first.read_response(head_only=not shared)
        second.request("/a", fields={"Range": "bytes=1500-1502"})
        cut.wait_reached()
        until(lambda: served.metric("meridian_edge_fills_running") == 1)
        file.become(BODY[::-1], '"two"')
        cut.open()
        got = second.read_response()
    assert (got.status, got.whole, got.body, got["ETag"]) == (206, True, b"987", '"two"')


def test_range_gets_its_head_if_a_shared_fetch_stalls_before_it(edge, app):
    stall = Gate(Say(200, {**HOUR, "ETag": '"one"'}, BODY).head + BODY[:100], BODY[100:])
    app.say("/a", stall)
    served = edge(app, site="cache: { collapse_wait: 100ms }")
    with served.client() as first, served.client() as second:
        first.request("/a")
        first.read_response(head_only=True)
        second.request("/a", fields={"Range": "bytes=1500-1502"})
        second.reader.peek(1)
        stall.open()
        got = second.read_response()
    assert (got.status, got.body, len(app.asked_for("/a"))) == (206, BODY[1500:1503], 1)


def test_several_ranges_are_served_from_the_cache_after_the_first_request(stage):
    path = stage.say(Say(206, {**HOUR, "Content-Type": "multipart/byteranges; boundary=b"}, "--b--"), RangeOrigin(BODY))
    ranges = {"Range": "bytes=0-1,5-6"}
    assert stage.get(path, ranges).body == b"--b--"
    until(lambda: stage.get(path, {"Cache-Control": "only-if-cached"}).status == 200)
    assert b"\r\n56\r\n" in stage.get(path, ranges).body and stage.count(path) == 2


def test_requests_that_give_up_a_slow_fetch_share_the_next(edge, app):
    hung, second = Gate(rest=Say(200, HOUR, "late")), Gate(Say(200, HOUR, "soon").head, b"soon")
    app.say("/a.txt", hung, second)
    served = edge(app, site="cache: { collapse_wait: 2s }")
    with served.client() as leader, served.client() as one, served.client() as other:
        leader.request("/a.txt")
        hung.wait_reached()
        for each in (one, other):
            each.request("/a.txt")
        assert [each.read_response(head_only=True).status for each in (one, other)] == [200, 200]
        hung.open()
        second.open()
    assert len(app.asked_for("/a.txt")) == 2


@pytest.mark.parametrize("is_warm", [False, True])
@pytest.mark.parametrize("site", ["", "compress: true"])
@pytest.mark.parametrize("length", ["auto", None])
def test_ranges_that_the_origin_compresses_after_cutting_pass_unchanged(edge, app, site, is_warm, length):
    def compress(number, asked, status, fields, body):
        return len(body) > 1000 and Say(status, [*fields, ("Content-Encoding", "gzip")], gzip.compress(body),
                                        length=length if status == 206 else None)

    app.say("/a.csv", RangeOrigin(BODY, 'W/"1"', [*HOUR.items(), ("Vary", "Accept-Encoding"), ("Accept-Ranges", "bytes")], compress))
    served = edge(app, site=site)
    if is_warm:
        served.get("/a.csv", {"Accept-Encoding": "gzip"})
    for first, last in (3, 9), (25, 31), (7, 1999), (1504, 1999):
        got = served.get("/a.csv", {"Accept-Encoding": "gzip", "Range": f"bytes={first}-{last}"})
        assert (got.status, got.whole) == (206, True)
        assert (gzip.decompress(got.body) if got["Content-Encoding"] else got.body) == BODY[first:last + 1]
