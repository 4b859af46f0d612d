"""Time. Pauses shape the load; the only time limit that fails a run is PATIENCE_S."""

import asyncio
import contextlib
import time

# An operation that takes this long hangs. The slowest correct one takes about 15 s on an idle machine.
PATIENCE_S = 120
_START = time.monotonic()


class Hang(Exception):
    """An operation did not finish within PATIENCE_S."""


def now():
    """Returns the seconds since the start of this seed."""
    return time.monotonic() - _START


async def pause(seconds):
    await asyncio.sleep(seconds)


@contextlib.asynccontextmanager
async def deadline(what):
    """Cancels the block and raises Hang after PATIENCE_S."""
    try:
        async with asyncio.timeout(PATIENCE_S) as limit:
            yield
    except TimeoutError:
        if not limit.expired():
            raise
        raise Hang(f"no result after {PATIENCE_S} s: {what}") from None


async def until(condition, what):
    """Polls the coroutine function `condition`. Returns its first true result."""
    async with deadline(what):
        while not (result := await condition()):
            await pause(0.1)
        return result


async def wait_at_most(event, seconds):
    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(event.wait(), seconds)
