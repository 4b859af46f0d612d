"""A memory cgroup for the processes of one test. It is a child of the test's own cgroup, so existing limits still apply."""

import contextlib
import os
import pathlib
import re
import threading
import uuid

import pytest

from conftest import until


class MemoryCgroup:
    """`launcher` starts a command in the group. `peak` is the highest sampled usage without page cache, and `peak_with_sockets`
    adds the TCP buffers, which version 1 keeps outside the limit."""

    def __init__(self, limit):
        own = pathlib.Path("/proc/self/cgroup").read_text()
        v1 = re.search(r"^\d+:(?:\S*,)?memory(?:,\S*)?:/(.*)$", own, re.M)
        self.is_v1, self.limit, self.peak, self.peak_with_sockets = bool(v1), limit, 0, 0
        parent = f"memory/{v1[1]}" if v1 else own.partition("0::/")[2].strip()
        self.folder = pathlib.Path("/sys/fs/cgroup", parent, f"meridian-test-{uuid.uuid4().hex}")
        try:
            self.folder.mkdir()
            self._write("memory.limit_in_bytes" if v1 else "memory.max", limit)
        except OSError as error:
            with contextlib.suppress(OSError):
                self.folder.rmdir()
            pytest.skip(f"the test cannot make a memory cgroup below its own: {error}")
        # Version 1 counts TCP buffers only after they have been given a limit.
        for name, value in (("memory.swappiness", 0), ("memory.swap.max", 0), ("memory.kmem.tcp.limit_in_bytes", 2**40)):
            with contextlib.suppress(OSError):
                self._write(name, value)
        self.launcher = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', self.folder / "cgroup.procs"]
        self._over, self._sampler = threading.Event(), threading.Thread(target=self._sample)

    def __enter__(self):
        self._sampler.start()
        return self

    def __exit__(self, *_):
        self._over.set()
        self._sampler.join()

        def is_removed():
            for pid in self.pids():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, 9)
            with contextlib.suppress(OSError):
                self.folder.rmdir()
            return not self.folder.exists()

        until(is_removed)

    def pids(self):
        return [int(pid) for pid in (self.folder / "cgroup.procs").read_text().split()]

    def oom_kills(self):
        return self._table("memory.oom_control" if self.is_v1 else "memory.events")["oom_kill"]

    def usage(self):
        stat = self._table("memory.stat")
        return self._number("memory.usage_in_bytes" if self.is_v1 else "memory.current") - stat["active_file"] - stat["inactive_file"]

    def _write(self, name, value):
        with open(self.folder / name, "r+") as file:
            file.write(str(value))

    def _number(self, name):
        return int((self.folder / name).read_text()) if (self.folder / name).exists() else 0

    def _table(self, name):
        return {key: int(value) for key, value in map(str.split, (self.folder / name).read_text().splitlines())}

    def _sample(self):
        while not self._over.wait(0.01):
            # The cache shrinks while the sockets grow, so only the lower of two readings belongs to this usage.
            tcp = "memory.kmem.tcp.usage_in_bytes"
            before, usage, after = self._number(tcp), self.usage(), self._number(tcp)
            self.peak = max(self.peak, usage)
            self.peak_with_sockets = max(self.peak_with_sockets, usage + min(before, after))
