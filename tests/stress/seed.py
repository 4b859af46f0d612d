"""Runs one seed: starts a fleet, runs the activities against it, and makes the final checks."""

import asyncio
import contextlib
import logging
import random
import traceback

import activities
from catalog import Catalog
from client import Clients
from clock import Hang, now, pause, wait_at_most
from fleet import Fleet
from journal import FLEET, Journal
from leaks import LeakCheck
from oracle import Violation
from origin import Origins
from outages import Outages
from program import adopt_orphans
from streams import Malformed

# On a slow machine this limit lowers the rate, so that no backlog builds up.
MOST_CLIENTS = 40
# Shows which paths of the edges a run has reached: name -> (metric, label).
COVERAGE = {
    "ram hits": ("meridian_edge_cache_lookups_total", 'tier="ram",result="hit"'),
    "ssd hits": ("meridian_edge_cache_lookups_total", 'tier="ssd",result="hit"'),
    "memcached hits": ("meridian_edge_memcached_gets_total", 'result="hit"'),
    "HTTP/3 requests": ("meridian_edge_requests_by_version_total", 'version="3"'),
    "QUIC migrations": ("meridian_edge_quic_events_total", 'event="migration"'),
    "peer requests": ("meridian_edge_peer_requests_total", ""),
    "slice fetches": ("meridian_edge_slice_fetches_total", ""),
    "compressed": ("meridian_edge_compressed_total", ""),
    "stalled": ("meridian_edge_stalled_total", ""),
    "left behind": ("meridian_edge_left_behind_total", ""),
    "shed": ("meridian_edge_overload_shed_total", ""),
}


class Run:
    """The parts of one seed's test. Every activity receives it."""

    def __init__(self, seed, folder):
        self.seed, self.folder = seed, folder
        self.journal = Journal(folder)
        self.outages = Outages()
        self.catalog = Catalog(self.rng("catalog"))
        self.origins = Origins(self)
        self.fleet = Fleet(self)
        self.clients = Clients(self, self.fleet.authority.pem)
        self.ending = asyncio.Event()
        self._tasks = set()

    def rng(self, purpose):
        """Returns a generator of its own for each purpose, so that the timing of one activity does not change another's choices."""
        return random.Random(f"{self.seed} {purpose}")

    def note(self, text):
        self.journal.note(FLEET, text)

    def change(self, resource):
        resource.version += 1
        self.journal.note(resource.url, f"the origin now has version {resource.version}")

    @contextlib.contextmanager
    def reporting(self, request=None):
        """Turns an exception of the block into a failure of the run."""
        where = f"{request.id} for {request.url}: " if request else ""
        try:
            yield
        except Violation as violation:
            self.journal.fail(violation.kind, where + violation.detail, request)
        except Malformed as error:
            self.journal.fail("protocol error", f"{where}{error}", request)
        except Hang as hang:
            self.journal.fail("hang", str(hang), request)
            self.ending.set()
        except Exception:
            self.journal.fail("exception in the test", where + traceback.format_exc(), request)

    async def guarded(self, coroutine):
        with self.reporting():
            await coroutine

    def spawn(self, coroutine):
        task = asyncio.create_task(self.guarded(coroutine))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def close_all_connections(self):
        self.clients.close_all_connections()
        self.origins.close_all_connections()
        for relay in self.fleet.relays.values():
            relay.cut()


async def _send_traffic(run, rate, weights):
    rng, slots = run.rng("traffic"), asyncio.Semaphore(MOST_CLIENTS)
    due = now()
    while weights and not run.ending.is_set():
        await slots.acquire()
        activity = rng.choices(list(weights), list(weights.values()))[0]
        run.spawn(activity(run, random.Random(rng.random()))).add_done_callback(lambda _: slots.release())
        # A late timer must not lower the rate, but at most a second is made up for.
        due = max(due, now() - 1) + rng.expovariate(rate)
        if due > now():
            await pause(due - now())
    for _ in range(MOST_CLIENTS):
        await slots.acquire()


async def _repeat(run, activity, every_s, seconds):
    rng = run.rng(activity.__name__)
    await wait_at_most(run.ending, rng.uniform(0.1, 0.9) * min(every_s, seconds))
    while not run.ending.is_set():
        await run.guarded(activity(run, random.Random(rng.random())))
        run.journal.counts[activity.__name__] += 1
        await wait_at_most(run.ending, rng.uniform(0.5, 1.5) * every_s)


async def _until_crash(run):
    while not run.journal.failure_counts["crash"]:
        for program in run.fleet.programs:
            program.poll()
        await pause(0.2)


async def _exercise(run, options, figures):
    await run.origins.start(run.fleet.origin_address, run.fleet.server_context)
    await run.fleet.start(run.rng("fleet"))
    leaks, end = LeakCheck(run), now() + options.seconds
    weights = {each: weight for each, weight in activities.TRAFFIC.items() if each.__name__ in options.activities}
    loops = [run.spawn(_send_traffic(run, options.rate, weights))]
    loops += [run.spawn(_repeat(run, each, every_s, options.seconds))
              for each, every_s in activities.PERIODIC.items() if each.__name__ in options.activities]
    while now() < end and not run.ending.is_set():
        await wait_at_most(run.ending, min(2, end - now()))
        leaks.sample()
    run.ending.set()
    await asyncio.wait(loops)
    for program in run.fleet.programs:
        await run.fleet.metrics(program)
    metrics = run.fleet.latest_metrics.values()
    figures.append("edges: " + ", ".join(f"{sum(each.total(*series) for each in metrics)} {name}" for name, series in COVERAGE.items()))
    figures += await leaks.check()
    await run.fleet.stop()


async def run_seed(seed, folder, options):
    """Prints the statistics and the failures. Returns the number of failures of each kind."""
    adopt_orphans()
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # writes to a connection that the peer has reset are normal here
    run, figures = Run(seed, folder), []
    tasks = [run.spawn(_exercise(run, options, figures)), run.spawn(_until_crash(run))]
    await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    run.fleet.stop_services()
    for program in run.fleet.programs:
        program.check_log()
    counts = ", ".join(f"{count} {name}" for name, count in sorted(run.journal.counts.items()))
    print(f"seed {seed}, {now():.0f} s: {counts}", *figures, sep="\n  ")
    for line in run.journal.report(seed):
        print(line)
    return run.journal.failure_counts
