"""Renewals of a wildcard certificate by DNS-01, while nodes and edges restart and the configuration changes."""

import asyncio

from activities import periodic
from clock import until
from configuration import ACME_WILDCARD


@periodic(every_s=30)
async def renew_certificate(run, rng):
    """Each renewal must reach all edges, with a certificate that clients accept."""
    host = ACME_WILDCARD.replace("*", f"customer-{rng.randrange(100)}")

    async def serial_other_than(old):
        serials = {await asyncio.to_thread(run.fleet.pebble.serial_at, (edge.address, edge.ports["https"]), host) for edge in run.fleet.edges}
        return serials.pop() if len(serials) == 1 and old not in serials else None

    before = await until(lambda: serial_other_than(None), f"one certificate for {host} at all edges")
    run.note(f"the renewal of {ACME_WILDCARD} begins")
    await run.fleet.command("certificates", "renew", ACME_WILDCARD)
    await until(lambda: serial_other_than(before), f"a new certificate for {host} at all edges")
    run.note("all edges have the new certificate")
