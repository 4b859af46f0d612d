"""`meridian purge --verify`: each edge is asked for what was purged, as its clients ask, and proves by the answer's fill_seq that it is
younger. An edge that says to have applied the purge and serves the old all the same is found out."""

import json
import re
import signal
import socket
import threading

import pytest

from conftest import tries
from control import control  # noqa: F401  (fixture)
from edge_fixtures import *  # noqa: F401,F403  (fixtures)
from edge_link import LONG, TAGGED, stored, until
from scripted_origin import Say
from test_edge_joins import Joining
from test_edges import cluster, log_in  # noqa: F401  (fixture)
from test_meridian_cli import meridian  # noqa: F401  (fixture)

URL = "http://www.example.test/a"


class Fleet:
    """Real edges in two regions, which have joined one node, and the command line tool."""

    def __init__(self, at, meridian, edges):  # noqa: F811
        self.at, self._meridian, self.edges = at, meridian, edges

    def declare(self, name, address):
        assert self.at.ask("PATCH", f"/v1/edges/{name}", {"addresses": ["http://%s:%d" % address]})[0] == 200

    def purge(self, *arguments):
        """The exit status, and by edge what it has served."""
        done = self._meridian("--output", "json", "purge", *arguments)
        receipt = json.loads(done.stdout)
        return done.returncode, {each["edge"]: each for each in receipt["verified"]}, receipt["seq"]


@pytest.fixture
def fleet(cluster, start, app, tmp_path, meridian):  # noqa: F811
    at = cluster()
    log_in(meridian, at)
    joined = {}
    for name, region in (("fra-1", "eu"), ("nyc-1", "us")):
        joined[name] = Joining(at, start, app, tmp_path, name, region)
        joined[name].begin()
    made = Fleet(at, meridian, {name: each.edge for name, each in joined.items()})
    for name, edge in made.edges.items():
        until(joined[name].is_up)
        made.declare(name, edge.address)
    return made


@pytest.mark.parametrize("what", [("--url", URL, "--verify"), ("--tag", "product-1", "--verify-url", URL)])
def test_what_was_purged_is_served_younger(fleet, app, what):
    for edge in fleet.edges.values():
        stored(edge, app, "/a", TAGGED)
    status, served, seq = fleet.purge(*what)
    assert status == 0 and set(served) == {"fra-1", "nyc-1"}
    assert all(each["serves"] == "younger" and each["fill_seq"] >= seq for each in served.values()), served
    # It was asked for as clients ask: they have it now.
    assert all(edge.get("/a").hit for edge in fleet.edges.values())


def test_a_soft_purge_may_serve_what_is_stale(fleet, app):
    for edge in fleet.edges.values():
        stored(edge, app, "/a", [("Cache-Control", "max-age=3600, stale-while-revalidate=600")])
    status, served, seq = fleet.purge("--url", URL, "--soft", "--verify")
    assert status == 0
    assert all(each["serves"] == "stale" and each["fill_seq"] < seq for each in served.values()), served


class Liar:
    """An edge that says to have applied everything, whatever it serves."""

    def __init__(self, fleet, scripted, answer):
        self.edge = fleet.at.joined("liar")
        self.server = scripted()
        self.server.say("/a", answer)
        fleet.declare("liar", self.server.address)
        self._fleet, self._over = fleet, threading.Event()
        self._says = threading.Thread(target=self._report)

    def _report(self):
        while not self._over.wait(0.05):
            self.edge.report(self._fleet.at.ask("GET", "/v1/state")[1]["seq"])

    def __enter__(self):
        self._says.start()

    def __exit__(self, *_):
        self._over.set()
        self._says.join()


@pytest.mark.parametrize("fields, serves", [([("Meridian-Fill", "seq=1;age=1;lifetime=3600;key=1")], "older"), ([], "unproven")])
def test_an_edge_that_serves_the_old_is_found_out(fleet, app, scripted, fields, serves):
    app.say("/a", Say(200, LONG, "new"))
    with Liar(fleet, scripted, Say(200, fields, "old")):
        status, served, _ = fleet.purge("--url", URL, "--verify")
    assert status == 5
    assert {name: each["serves"] for name, each in served.items()} == {"fra-1": "younger", "nyc-1": "younger", "liar": serves}


def test_an_edge_that_is_gone_is_named(fleet, app, meridian, request):  # noqa: F811
    app.say("/a", Say(200, LONG, "new"))
    fleet.edges["nyc-1"].process.signal(signal.SIGKILL)
    fleet.edges["nyc-1"].process.wait()
    # Otherwise a server of another test could take the port, and answer.
    holder = socket.socket()
    request.addfinalizer(holder.close)
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(fleet.edges["nyc-1"].address)
    # The time limit ends the wait for nyc-1, and on a slow machine that for the others too. With one key it stays one purge.
    for _ in tries(lambda: f"fra-1 or the node did not answer in time: {done}"):
        done = meridian("purge", "--url", URL, "--verify", "--timeout", "3s", "--key", "gone")
        assert done.returncode != 0, done
        if re.search(r"^fra-1 +eu +applied ", done.stdout, re.M) and "verified: " in done.stdout:
            break
    assert done.returncode == 5 and "nyc-1 (unreachable)" in done.stderr and "verified: 1 of 2" in done.stdout, done


def test_only_who_has_purged_is_told_how_old_it_is(fleet, app):
    edge = fleet.edges["fra-1"]
    stored(edge, app, "/a", LONG)
    fleet.purge("--url", "http://www.example.test/other", "--verify")
    for verifier in ("", "verifier=0", "verifier=" + "0" * 64):
        got = edge.get("/a", [("Meridian-Hop", verifier)])
        assert got.hit and "Meridian-Fill" not in got
    assert all("Meridian-Hop" not in asked for asked in app.asked)


def test_what_to_look_at_has_to_be_named(fleet, meridian):  # noqa: F811
    before = fleet.at.ask("GET", "/v1/state")[1]["seq"]
    done = meridian("purge", "--tag", "product-1", "--verify")
    assert done.returncode == 1 and "--verify-url" in done.stderr
    assert fleet.at.ask("GET", "/v1/state")[1]["seq"] == before, "nothing was purged"
