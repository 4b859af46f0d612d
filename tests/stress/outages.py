"""Knows which errors the test itself has caused. Every other error at a site with a sound origin is a failure."""

import contextlib
import dataclasses
import enum
import math

from catalog import TLS
from clock import now

# After an outage the edges still have to notice their dead connections.
AFTERMATH_S = 2


class Effect(enum.Enum):
    UPGRADE = "closes idle connections"
    RESTART = "also refuses new connections"
    CRASH = "also cuts responses, including those that other edges pass on"
    SHEDDING = "answers 503, and cuts responses that need another fetch"
    LINK_DOWN = "cuts responses between edges"
    NO_ORIGIN = "fails requests for one site while no other region can be asked"


@dataclasses.dataclass(eq=False)
class Outage:
    effect: Effect
    edge: object
    ended: float = math.inf


class Outages:
    def __init__(self):
        self._all = []
        self._requests = set()

    @contextlib.contextmanager
    def during(self, effect, edge):
        outage = Outage(effect, edge)
        self._all.append(outage)
        for request in self._requests:
            request.outages.add(outage)
        try:
            yield
        finally:
            outage.ended = now()

    @contextlib.contextmanager
    def watching(self, request):
        """Adds to `request.outages` those that overlap the block."""
        request.outages.update(outage for outage in self._all if now() < outage.ended + AFTERMATH_S)
        # The request may join a fetch that an earlier outage has broken, and that a slow client keeps alive.
        for other in self._requests:
            if other.url == request.url:
                request.outages |= other.outages
        self._requests.add(request)
        try:
            yield
        finally:
            self._requests.remove(request)

    def has_crashed(self, edge, since):
        return any(outage.edge is edge and outage.effect is Effect.CRASH and outage.ended >= since for outage in self._all)

    def closed_idle_connections(self, edge, since):
        stops = (Effect.UPGRADE, Effect.RESTART, Effect.CRASH)
        return any(outage.edge is edge and outage.effect in stops and outage.ended >= since for outage in self._all)


def excuse(request, response):
    """Returns the effect that explains a missing response, a cut one or a 5xx; None if there is none."""
    # Any request for this site may have been rerouted.
    may_be_rerouted = request.url.startswith(TLS.host)
    is_direct = request.is_direct and not may_be_rerouted
    for outage in request.outages:
        is_here = outage.edge is request.edge
        if outage.effect is Effect.RESTART:
            applies = is_here and response.error.startswith("no connection")
        elif outage.effect is Effect.LINK_DOWN:
            applies = not is_direct
        elif outage.effect is Effect.NO_ORIGIN:
            applies = may_be_rerouted
        else:
            applies = outage.effect is not Effect.UPGRADE and (is_here or not is_direct)
        if applies:
            return outage.effect
    return None
