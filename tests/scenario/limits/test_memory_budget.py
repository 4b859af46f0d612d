"""An edge with default sizes in a real memory cgroup. MERIDIAN_SOAK=1 runs more limits and seeds, MERIDIAN_SEED sets the first
seed, and pytest's -s shows the peak usage."""

import concurrent.futures
import contextlib
import os
import random
import resource
import signal
import sys

import pytest

from certificates import Authority
from conftest import Process, is_sanitized, until
from edge_client import Client
from http3_support import is_built
from memory_cgroup import MemoryCgroup
from memory_load import HOST, MIB, Load, LoadOrigin, body_of
from secure_edge import SecureEdge, files, site

IS_SOAK = bool(os.environ.get("MERIDIAN_SOAK"))
LIMITS_MIB = [128, 256, 1024] if IS_SOAK else [128]
SEEDS = [int(os.environ.get("MERIDIAN_SEED", 1)) + offset for offset in range(3 if IS_SOAK else 1)]
SHED = "meridian_edge_overload_shed_total"


class ConfinedEdge(SecureEdge):
    def __init__(self, folder, group, origin, **top):
        self.launcher, self.group, self.origin, self._objects = group.launcher, group, origin, 0
        tls = {**files(Authority(folder).issue("edge", "/CN=edge", f"DNS:{HOST}")), "http3": is_built()}
        super().__init__(folder, tls, [site(["*"], origin, esi=True, compress=True)], **{"workers": 0, **top})
        self.settings["listen"][1]["h2c"] = True
        self.reload()

    def capacity(self):
        return self.metric("meridian_edge_cache_capacity_bytes", tier="ram")

    def new_target(self, size):
        self._objects += 1
        return f"/file/{size}/{self._objects}"

    def download(self, target):
        with Client(self.plain) as client:
            got = client.ask(target)
        is_right = got.body == bytes(body_of(target))
        assert got.status == 200 and is_right, (got.status, got["Cache-Status"], len(got.body))
        return got

    def fill_cache(self):
        for _ in range(int(self.capacity()) // MIB + 4):
            self.download(self.new_target(MIB))

    def stores(self):
        target = self.new_target(100_000)
        with contextlib.suppress(ConnectionError), Client(self.plain) as client:
            return client.ask(target) and (again := client.ask(target)) and again.hit


@contextlib.contextmanager
def confined(folder, limit_mib, **top):
    if is_sanitized("meridian-edge"):
        pytest.skip("a sanitizer multiplies the memory that the edge needs")
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    with MemoryCgroup(limit_mib * MIB) as group, LoadOrigin() as origin:
        served = ConfinedEdge(folder, group, origin, **top)
        resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors[1], descriptors[1]))
        try:
            yield served
            assert served.metric("meridian_bugs_total") == 0
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, descriptors)
            print(f"\npeak of {limit_mib} MiB: {group.peak // MIB}, with sockets {group.peak_with_sockets // MIB}; kills: {group.oom_kills()}")
            served.process.child.kill()
            served.process.child.wait()
            assert group.oom_kills() == 0, "the kernel killed a process"


@pytest.mark.parametrize("limit_mib", LIMITS_MIB if IS_SOAK else [256])
def test_ten_downloads_complete_with_a_full_cache(tmp_path, limit_mib):
    with confined(tmp_path, limit_mib) as served, concurrent.futures.ThreadPoolExecutor(10) as pool:
        served.fill_cache()
        list(pool.map(served.download, [served.new_target(20_000_000) for _ in range(10)]))


@pytest.mark.bulk
@pytest.mark.timeout(600)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("limit_mib", LIMITS_MIB)
def test_edge_survives_mixed_traffic_and_recovers(tmp_path, limit_mib, seed):
    rng = random.Random(seed)
    kinds = rng.sample(Load.KINDS, len(Load.KINDS))
    disk = {"cache": {"ssd": {"path": tmp_path, "size": "256MiB"}}} if seed % 3 == 0 else {}
    with confined(tmp_path, limit_mib, **disk) as served:
        capacity = served.capacity()
        served.fill_cache()
        while kinds:
            count = rng.randint(1, 5)
            mix, kinds = kinds[:count], kinds[count:]
            with Load(served, min(limit_mib // 128, 4)) as load:
                load.run(mix, seed)
                print(mix, served.group.peak // MIB, served.group.peak_with_sockets // MIB)
            assert served.process.child.poll() is None, served.process.stderr[-20:]
            until(lambda: served.origin.release_uploads() or served.stores())
        until(lambda: served.origin.release_uploads() or served.capacity() == capacity and served.metric("meridian_edge_origin_running") < 50)
        until(lambda: served.metric("meridian_edge_overloaded_workers") == 0)
        served.download(served.new_target(20_000_000))


NEIGHBOUR = """
import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
held = []
while True:
    print("ready", flush=True)
    signal.sigwait([signal.SIGUSR1])
    held.append(b"x" * 2**20)
"""


def test_growing_neighbour_shrinks_the_cache_then_stops_storing_then_causes_refusals(tmp_path):
    with confined(tmp_path, 128, workers=1) as served:
        capacity, steps = served.capacity(), []
        served.fill_cache()
        neighbour = Process([*served.group.launcher, sys.executable, "-c", NEIGHBOUR])
        while "refuses" not in steps:
            neighbour.wait_for("ready")
            # This traffic makes the edge measure, however late its timers are.
            stored = [served.stores() for _ in range(4)]
            step = "refuses" if served.metric(SHED) else "streams" if not any(stored) else "shrinks" if served.capacity() < capacity else "stores"
            steps += [step] * (step not in steps)
            neighbour.signal(signal.SIGUSR1)
        assert steps == ["stores", "shrinks", "streams", "refuses"]
        neighbour.stop()
        until(lambda: served.capacity() == capacity and served.stores())


def test_upgrade_with_a_full_cache_keeps_the_budget(tmp_path):
    with confined(tmp_path, 128) as served:
        capacity = served.capacity()
        served.fill_cache()
        with Client(served.plain) as slow:
            slow.request(target := served.new_target(20_000_000))
            slow.reader.peek(1)
            served.process.signal(signal.SIGUSR2)
            served.process.wait_for_error("draining: ")
            served.fill_cache()
            is_right = slow.read_response().body == bytes(body_of(target))
        assert is_right
        until(lambda: len(served.group.pids()) == 1 and served.capacity() == capacity)


def test_oversized_configuration_causes_a_warning_and_no_kill(tmp_path):
    with confined(tmp_path, 128, cache={"ram": "120MiB", "fills": "128MiB"}) as served:
        served.fill_cache()
        served.process.wait_for_error("memory: 128MiB available.*cache.fills 128MiB")
        served.process.wait_for_error("the configured sizes need")
