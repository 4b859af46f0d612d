"""A noisy site holds all that it can get of one resource, and a quiet site on the same edge is still served."""

import contextlib
import json
import os
import random
import resource
import signal

import pytest
from conftest import until
from edge_fixtures import *  # noqa: F401,F403  (fixtures)
from edge_fixtures import Edge
from fleet import PATIENT, Fleet
from scripted_origin import Gate, Say

FRESH, NO_STORE = {"Cache-Control": "max-age=3600"}, {"Cache-Control": "no-store"}
NOISY, QUIET = "noisy.test", "quiet.test"
SHED, LIMITS = "meridian_edge_site_shed_total", "meridian_edge_limit_reached_total"
GZIP = {"Accept-Encoding": "gzip"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Key": "k"}


@pytest.fixture
def held(app):
    """Closes the connections that a test leaves open. Until then the origin does not answer unknown paths."""
    gate = Gate(rest=Say(200, FRESH, "late"))
    app.say("*", gate)
    app.say("/hit", Say(200, FRESH, "quiet"))
    app.say("/pass", Say(200, NO_STORE, "quiet"))
    with contextlib.ExitStack() as stack:
        stack.callback(gate.open)
        yield stack


def site(app, host, **keys):
    return {"name": host, "hosts": [host], "origins": [{"url": app.url}], "compress": True, "cache": {"collapse_wait": "10m"},
            "upstream": {"first_byte_timeout": "10m"}, **keys}


@pytest.fixture
def shared_edge(start, tmp_path, app):
    def start_edge(hosts=(NOISY, QUIET), descriptors=1024, noisy=None, pass_fds=(), **top):
        file = tmp_path / "edge.yaml"
        file.write_text(json.dumps({"listen": [{"address": "127.0.0.1:0"}], "admin": {"address": "127.0.0.1:0"}, "workers": 1,
                                    "sites": [site(app, host, **(noisy if noisy and host == NOISY else {})) for host in hosts], **top}))
        process = start("meridian-edge", "--config", file, pass_fds=pass_fds,
                        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors)))
        return Edge(process, file, admin=True)

    return start_edge


def hold(held, served, path, fields=(), host=NOISY):
    client = held.enter_context(served.client())
    client.request(path, fields=fields, host=host)
    return client


def stall_after(held, app, first):
    gate = Gate(first, keep=False)
    held.callback(gate.open)
    app.say("*", gate)


def assert_quiet_site_is_served(served):
    for path in ("/hit", "/pass") * 5:
        assert served.get(path, host=QUIET).body == b"quiet"
    assert served.metric(SHED, site=QUIET) == 0


@pytest.mark.parametrize("limit", [{"descriptors": 200}, {"limits": {"connections": 120}}], ids=["descriptors", "connections"])
@pytest.mark.parametrize("noisy_hosts, urls", [([NOISY], 1), ([NOISY, "loud.test"], 200)], ids=["collapsed", "two-sites"])
def test_hanging_origins_leave_connections_for_other_sites(shared_edge, held, limit, noisy_hosts, urls):
    served = shared_edge([*noisy_hosts, QUIET], **limit)
    with served.client() as kept:
        for number in range(160):
            last = hold(held, served, f"/{number % urls}", host=noisy_hosts[number % len(noisy_hosts)])
            assert kept.ask("/pass", host=QUIET).body == b"quiet"
    assert_quiet_site_is_served(served)
    refused = last.read_response()
    assert refused.status == 503 and "overload-descriptors" in refused["Cache-Status"] and last.closed()
    assert served.metric(SHED, site=NOISY) > 0
    held.close()
    until(lambda: served.get("/pass", host=NOISY).status == 200)


def switch_protocols(connection, _):
    connection.sendall(Say(101, UPGRADE).head)
    with contextlib.suppress(OSError):
        connection.recv(1)
    return False


@pytest.mark.parametrize("limit", [{"descriptors": 128}, {"limits": {"connections": 40}}], ids=["descriptors", "connections"])
@pytest.mark.parametrize("path, fields", [("/hit", {}), ("/large", {}), ("/hit", {"Content-Length": "9"}), ("/socket", UPGRADE)],
                         ids=["idle", "slow-hit", "upload", "tunnel"])
def test_site_with_the_most_connections_gives_way(shared_edge, held, app, limit, path, fields):
    served = shared_edge(noisy={"rules": [{"path": "/hit", "respond": 200}]}, **limit)
    app.say("/large", Say(200, FRESH, b"x" * (1 << 20)))
    app.say("/socket", switch_protocols)
    served.get("/large", host=NOISY)
    kept = held.enter_context(served.client())
    assert [kept.ask("/hit", host=host).status for host in (NOISY, QUIET)] == [200, 200]
    for _ in range(100):
        hold(held, served, path, fields).read_response(head_only=True)
        assert kept.ask("/hit", host=QUIET).body == b"quiet"
    assert_quiet_site_is_served(served)


@pytest.mark.parametrize("limit", [{"descriptors": 200}, {"limits": {"connections": 120}}], ids=["descriptors", "connections"])
@pytest.mark.parametrize("sent", [b"", b"GET /slow HTTP/1.1\r\n", b"GET /slow HTTP/1.1\r\nHost: noisy.test\r\n\r\n"],
                         ids=["silent", "partial", "hanging"])
def test_new_clients_are_served_within_a_burst_of_connections(shared_edge, held, limit, sent):
    served = shared_edge(**limit)
    assert_quiet_site_is_served(served)
    served.process.signal(signal.SIGSTOP)
    try:
        quiet = []
        for _ in range(10):
            for _ in range(50):
                held.enter_context(served.client()).send(sent)
            quiet.append(hold(held, served, "/hit", host=QUIET))
    finally:
        served.process.signal(signal.SIGCONT)
    assert [client.read_response().body for client in quiet] == [b"quiet"] * 10


def test_unread_requests_do_not_give_way_to_later_ones(shared_edge, held):
    """Inherited files hold most descriptors, as idle origin connections may, so one batch of new clients takes the rest."""
    served = shared_edge(descriptors=800, pass_fds=[held.enter_context(open(os.devnull)).fileno() for _ in range(540)])
    assert_quiet_site_is_served(served)
    served.process.signal(signal.SIGSTOP)
    try:
        quiet = [hold(held, served, "/hit", {"Connection": "close"}, QUIET) for _ in range(55)]
    finally:
        served.process.signal(signal.SIGCONT)
    assert all(client.read_response().status in (200, 503) for client in quiet)


COSTLY = "a[ab]{400}c"
COSTLY_RULE = {"rules": [{"when": {"header": ["X-T=~" + COSTLY]}, "deny": 403}]}
COSTLY_HEADER = {"X-A": "{header:X-T|replace %s x}" % COSTLY}


def send_burst(served, texts):
    """Returns the responses to requests that the edge finds all at once."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(served.client()) for _ in texts]
        for client in clients:
            client.ask("/hit", host=NOISY)
        served.process.signal(signal.SIGSTOP)
        try:
            for client, text in zip(clients, texts):
                client.request("/hit", fields={"X-T": text}, host=NOISY)
        finally:
            served.process.signal(signal.SIGCONT)
        return [client.read_response() for client in clients]


def costly_texts(count):
    return ["".join(random.Random(seed).choices("ab", (8, 1), k=2500)) for seed in range(count)]


@pytest.mark.parametrize("settings", [COSTLY_RULE, {"response_headers": COSTLY_HEADER}], ids=["condition", "template"])
def test_site_is_refused_beyond_its_share_of_processor_time(shared_edge, held, settings):
    served = shared_edge(noisy=settings)
    refused = [got for got in send_burst(served, costly_texts(200)) if got.status == 503]
    assert 0 < len(refused) == served.metric(SHED, site=NOISY) < 200
    assert all("overload-lag" in got["Cache-Status"] and not got["X-A"] for got in refused)
    assert_quiet_site_is_served(served)
    until(lambda: served.get("/hit", host=NOISY).status == 200)


def test_overestimated_work_is_not_refused(shared_edge, held):
    assert {got.status for got in send_burst(shared_edge(noisy=COSTLY_RULE), ["b" * 8000] * 50)} == {200}


def test_single_site_may_use_all_processor_time(shared_edge, held):
    assert {got.status for got in send_burst(shared_edge([NOISY], noisy=COSTLY_RULE), costly_texts(24))} == {200}


def test_single_site_may_use_all_connections(shared_edge, held, app):
    served = shared_edge([NOISY], limits={"connections": 20})
    for number in range(20):
        hold(held, served, f"/{number}")
        app.wait_asked(f"/{number}")


def test_light_site_is_served_on_reserved_descriptors(shared_edge, held):
    served = shared_edge(descriptors=200, limits={"header_timeout": "10m"}, noisy={"rules": [{"path": "/kept", "shed": False, "respond": 200}]})
    for _ in range(20):
        hold(held, served, "/slow")

    def is_noisy_site_refused():
        for _ in range(10):
            hold(held, served, "/kept").read_response()
        return served.get("/hit", host=NOISY).status == 503

    until(is_noisy_site_refused)
    until(lambda: (got := served.get("/hit", host=QUIET)).body == b"quiet" and got["Connection"] == "close")


def test_memory_pressure_sheds_the_site_with_the_open_requests(shared_edge, held, app):
    served = shared_edge()
    for number in range(100):
        hold(held, served, f"/{number}")
    app.wait_asked("/99")
    served.config.write_text(json.dumps({**json.loads(served.config.read_text()), "overload": {"memory": "1MiB"}}))
    served.process.signal(signal.SIGHUP)
    until(lambda: "overload-memory" in served.get("/pass", host=NOISY)["Cache-Status"])
    assert_quiet_site_is_served(served)


def test_stalled_fills_leave_memory_for_other_sites(shared_edge, held, app):
    served = shared_edge(cache={"fills": "1MiB"})
    large = Say(200, FRESH, b"x" * 100_000)
    stall_after(held, app, large.head + large.body[1:])
    for number in range(12):
        hold(held, served, f"/{number}").reader.read(len(large.body))
    assert served.metric(LIMITS, limit="fills") > 0
    app.say("/large", large)
    assert [served.get("/large", host=host).hit for host in (NOISY, NOISY, QUIET, QUIET)] == [False, False, False, True]


def test_stalled_streams_leave_an_encoder_for_other_sites(shared_edge, held, app):
    served = shared_edge(compression={"streams": 4})
    page = Say(200, {**NO_STORE, "Content-Type": "text/html"}, "text " * 2000)
    stall_after(held, app, page.head + page.body[1:])
    for number in range(4):
        assert hold(held, served, f"/{number}", GZIP).read_response(head_only=True)["Content-Encoding"] == "gzip"
    app.say("/page", page)
    assert [served.get("/page", GZIP, host=host)["Content-Encoding"] for host in (NOISY, QUIET)] == ["", "gzip"]


class TwoSiteFleet(Fleet):
    def write(self, name):
        file = super().write(name)
        file.write_text(file.read_text() + f"  - {json.dumps(site(self.app, NOISY, shield=self.shield))}\n")
        return file


@pytest.mark.parametrize("key", ["connections", "served_at_once"])
def test_hanging_origin_leaves_the_shield_to_other_sites(start, tmp_path, held, app, key):
    edges = TwoSiteFleet(start, tmp_path, app, [1, 1], shield="r2", peers=f"{PATIENT}, {key}: 8").begin()
    for number in range(12):
        hold(held, edges["r1-e1"], f"/{number}")
        app.wait_asked(f"/{number}")
    assert ["r2-e1" in edges["r1-e1"].get("/hit", host=host)["Cache-Status"] for host in (NOISY, QUIET)] == [False, True]
