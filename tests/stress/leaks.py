"""Checks that memory and descriptors stay flat, in the programs that were never restarted."""

import collections
import pathlib

from clock import Hang, now, until
from conftest import binary

# Connections to the control plane, etcd and memcached, and health probes, come and go.
SPARE_DESCRIPTORS = 16
# Caches, buffers and malloc's arenas fill during this time.
WARM_UP_S = 60
GROWTH_MIB = 40
# Several times what the configured caches and buffers can hold.
CEILING_MIB = 512


def has_sanitizer(executable):
    code = pathlib.Path(binary(executable)).read_bytes()
    return b"__asan_init" in code or b"__tsan_init" in code


class LeakCheck:
    def __init__(self, run):
        self._run = run
        self._began = now()
        self._samples = collections.defaultdict(list)  # program -> (seconds since the start, MiB, descriptors)
        self.sample()

    def sample(self):
        for program in self._run.fleet.programs:
            if program.starts == 1 and (usage := program.usage()):
                self._samples[program].append((now() - self._began, *usage))

    async def check(self):
        """Call after the last request. Returns a line of figures for each program."""
        lines = []
        for program, samples in self._samples.items():
            if program.starts == 1 and program.pid:
                descriptors = await self._check_descriptors(program, samples[0][2])
                # A sanitizer keeps freed memory. LeakSanitizer reports leaks at the exit instead.
                if not has_sanitizer(program.executable):
                    self._check_memory(program, samples)
                memory = " ".join(str(samples[(len(samples) - 1) * sixth // 6][1]) for sixth in range(7))
                lines.append(f"{program.name}: MiB {memory}; descriptors {samples[0][2]} before, {descriptors} after")
        return lines

    async def _check_descriptors(self, program, before):
        async def are_released():
            self._run.close_all_connections()
            usage = program.usage()
            return usage is None or usage[1] <= before + SPARE_DESCRIPTORS

        try:
            await until(are_released, "")
        except Hang:
            self._run.journal.fail("descriptor leak", f"{program.name} had {before} descriptors, and has {program.usage()[1]} without clients")
        return (program.usage() or (0, 0))[1]

    def _check_memory(self, program, samples):
        peak = max(mib for _, mib, _ in samples)
        if peak > CEILING_MIB:
            self._run.journal.fail("memory leak", f"{program.name} used {peak} MiB")
        warm = [mib for seconds, mib, _ in samples if seconds >= WARM_UP_S]
        third = len(warm) // 3
        # A burst raises single samples, but only a leak raises all of them.
        if third >= 5 and min(warm[-third:]) > max(warm[:third]) + GROWTH_MIB:
            self._run.journal.fail("memory leak", f"{program.name} grew from at most {max(warm[:third])} to at least {min(warm[-third:])} MiB")
