"""Time. Pauses shape the load; the only time limit that fails a run is PATIENCE_S."""

import asyncio
import contextlib
import time

# An operation hangs if it makes no progress for this long.
PATIENCE_S = 120
_START = time.monotonic()
_deadlines = []  # of the running operations, oldest first


class Hang(Exception):
    """An operation made no progress for PATIENCE_S."""


def now():
    """Returns the seconds since the start of this seed."""
    return time.monotonic() - _START


async def pause(seconds):
    await asyncio.sleep(seconds)


@contextlib.asynccontextmanager
async def deadline(what):
    """Cancels the block and raises Hang after PATIENCE_S. Yields the deadline, for extend()."""
    try:
        async with asyncio.timeout(PATIENCE_S) as limit:
            _deadlines.append(limit)
            try:
                yield limit
            finally:
                _deadlines.remove(limit)
    except TimeoutError:
        if not limit.expired():
            raise
        raise Hang(f"no progress for {PATIENCE_S} s: {what}") from None


def extend(limit):
    """Restarts the deadline of an operation that has made progress, and those of later operations, which may wait for it.
    For example, a stopping edge waits for a slow download."""
    when = asyncio.get_running_loop().time() + PATIENCE_S
    # Rescheduling is too expensive for every read.
    if when - limit.when() > PATIENCE_S / 10:
        for each in _deadlines[_deadlines.index(limit):]:
            if not each.expired():
                each.reschedule(when)


async def until(condition, what):
    """Polls the coroutine function `condition`. Returns its first true result."""
    async with deadline(what):
        while not (result := await condition()):
            await pause(0.1)
        return result


async def wait_at_most(event, seconds):
    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(event.wait(), seconds)
