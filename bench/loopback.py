"""A loopback device that belongs to this process and its children, so that a benchmark can change its MTU and count its traffic."""

import contextlib
import ctypes
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

from harness import number_in

CLONE_NEWNET = 0x40000000
DEFAULT_MTU = 65536


def _set(*settings: str) -> None:
    subprocess.run(["ip", "link", "set", "lo", *settings], check=True)


def make_private() -> bool:
    """Moves this process to a new network namespace. Returns false if it lacks the privileges."""
    if shutil.which("ip") is None or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    _set("up")
    return True


@contextlib.contextmanager
def ethernet_mtu() -> Iterator[None]:
    """Requires that make_private() has succeeded."""
    _set("mtu", "1500")
    try:
        yield
    finally:
        _set("mtu", str(DEFAULT_MTU))


def received_bytes() -> int:
    return number_in(r"^\s*lo:\s*(\d+)", pathlib.Path("/proc/self/net/dev").read_text(encoding="ascii"))
