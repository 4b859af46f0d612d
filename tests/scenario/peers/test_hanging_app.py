"""Reads whose clients never give up leave a route on which the app hangs, unless it hangs on all routes."""

import concurrent.futures
import contextlib
import threading

import pytest

from conftest import until
from edge_fixtures import *  # noqa: F401,F403  (fixtures)
from fleet import fleet  # noqa: F401  (fixture)
from scripted_origin import Say
from test_reroute import FRESH, miss

PAGE = Say(200, FRESH, "page")
NO_TIMEOUT = "upstream: { first_byte_timeout: 5m }"
# The edges of r1, the shield, and the edge that gets the requests.
ROUTES = pytest.mark.parametrize("edges, shield, asked", [(1, "", "r1-e1"), (1, "r1", "r2-e1"), (2, "r1", "r2-e1")],
                                 ids=["direct", "shield", "shield-of-two"])


@contextlib.contextmanager
def misses_while_app_hangs(served, app, is_enough):
    """Starts a miss whenever the last is answered or slow, until `is_enough(futures)`. The app answers when the context ends."""
    for _ in range(16):
        miss(served)
    gate, started = threading.Event(), []
    app.say("*", lambda *call: gate.wait() and PAGE(*call))

    def start_another():
        started.append(pool.submit(miss, served))
        concurrent.futures.wait(started[-1:], timeout=0.25)
        return is_enough(started)

    with concurrent.futures.ThreadPoolExecutor(256) as pool:
        try:
            until(start_another)
            yield started
        finally:
            gate.set()
    assert all(each.result() for each in started)


@ROUTES
def test_waiting_reads_are_served_by_another_region(fleet, app, scripted, edges, shield, asked):  # noqa: F811
    app.say("*", PAGE)
    regions = fleet([edges, 1], begin=False, shield=shield, site=NO_TIMEOUT).begin("r2-e1")
    regions.app = scripted()
    regions.app.say("*", PAGE)
    regions.begin(*(f"r1-e{number + 1}" for number in range(edges)))
    with misses_while_app_hangs(regions[asked], regions.app, lambda started: len(started) > 12 and all(each.done() for each in started[:12])) as started:
        assert {each.result()[0] for each in started[:12]} == {"r2-e1"}


@ROUTES
def test_reads_that_hang_in_all_regions_are_not_repeated(fleet, app, edges, shield, asked):  # noqa: F811
    app.say("*", PAGE)
    served = fleet([edges, 1], shield=shield, site=NO_TIMEOUT)[asked]
    with misses_while_app_hangs(served, app, lambda started: len(started) == 40):
        targets = [each.target for each in app.asked]
        assert len(targets) == len(set(targets))
