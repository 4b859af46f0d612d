"""The registry of everything that happens during a run. An activity is a coroutine function of (run, rng)."""

import importlib
import pathlib

TRAFFIC = {}  # function -> weight
PERIODIC = {}  # function -> mean interval in seconds


def traffic(weight):
    """Registers a client. Clients start at the rate of the run, each kind in proportion to its weight, and run concurrently."""
    def register(function):
        TRAFFIC[function] = weight
        return function

    return register


def periodic(every_s):
    """Registers an activity that repeats, and that never overlaps itself. A shorter run still starts it once."""
    def register(function):
        PERIODIC[function] = every_s
        return function

    return register


def load():
    """Imports all features. Returns the names of their activities."""
    for file in sorted(pathlib.Path(__file__).with_name("features").glob("*.py")):
        importlib.import_module(f"features.{file.stem}")
    return [function.__name__ for function in (*TRAFFIC, *PERIODIC)]
