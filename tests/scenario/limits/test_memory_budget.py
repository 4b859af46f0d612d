"""An edge with default sizes in a real memory cgroup. MERIDIAN_SOAK=1 runs more limits and seeds, MERIDIAN_SEED sets the first
seed, and pytest's -s shows the peak usage."""

import concurrent.futures
import contextlib
import json
import os
import random
import resource
import shutil
import signal
import subprocess
import sys

import pytest

from certificates import Authority
from conftest import PATIENCE_S, Process, binary, is_sanitized, until
from control import control  # noqa: F401  (fixture)
from edge_client import Client
from edge_link import token_file  # noqa: F401  (fixture)
from http3_support import is_built
from memory_cgroup import MemoryCgroup
from memory_load import HOST, MIB, Load, LoadOrigin, body_of
from secure_edge import SecureEdge, files, site
from test_config import until_finished
from test_fleet_config import Deployment, asks, ready, runs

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


@pytest.mark.skipif(not shutil.which("h2load"), reason="h2load is not installed")
@pytest.mark.parametrize("limit_mib", LIMITS_MIB)
def test_edge_survives_stalled_streams_that_share_one_body(tmp_path, limit_mib):
    with confined(tmp_path, limit_mib) as served:
        served.download(target := served.new_target(2 * MIB))
        subprocess.run(["h2load", f"-c{6 * limit_mib}", "-m100", "-w4", "-D3", "http://%s:%d%s" % (*served.plain, target)],
                       stdout=subprocess.DEVNULL, timeout=PATIENCE_S)
        until(served.stores)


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


def redirects(count):
    return [{"path": f"~^/old-{i}/([^/]+)/(.*)$", "redirect": "/new/{1}"} for i in range(count)]


def test_growing_expressions_are_evicted_and_still_match(tmp_path):
    rng, statuses = random.Random(1), []
    with confined(tmp_path, 128, workers=2) as served:
        served.settings["sites"][0]["rules"] = [
            {"path": f"/file/10/{rule}", "when": {"header": [f"X-T=~a[ab]{{14}}[c]{rule}[-]{i}[z]" for i in range(100)]}, "deny": 403}
            for rule in range(40)]
        served.reload()
        for rule in range(40):
            letters = "".join(rng.choices("ab", k=400))
            with Client(served.plain) as client:
                got = client.ask(f"/file/10/{rule}", fields=[("X-T", f"{letters}c{rule}-99z")])
            assert got.status in ((403, 503) if letters[-15] == "a" else (200, 503))
            statuses.append(got.status)
        assert {200, 403} <= set(statuses[20:])
        until(served.stores)


def test_rule_combinations_stay_within_the_budget(tmp_path):
    with confined(tmp_path, 128, workers=1) as served, Client(served.plain) as client:
        served.settings["sites"][0].update(
            request_headers={f"X-Large-{i}": 1000 * "x" for i in range(30)},
            rules=[{"when": {"header": [f"X-{bit}=1"]}, "deny": 403} for bit in range(11)])
        served.reload()
        for bits in range(1, 2**11):
            assert client.ask("/", fields=[(f"X-{bit}", str(bits >> bit & 1)) for bit in range(11)]).status == 403
        assert served.group.peak < 80 * MIB


def test_removed_rules_free_their_memory_for_the_next_version(tmp_path):
    with confined(tmp_path, 128, workers=1) as served:
        def reloads(**labels):
            return served.metric("meridian_edge_config_reloads_total", **labels)

        def is_accepted():
            before, accepted = reloads(), reloads(result="ok")
            served.process.signal(signal.SIGHUP)
            until(lambda: reloads() > before)
            return reloads(result="ok") > accepted

        for count in (8000, 1, 8000):
            served.settings["sites"][0]["rules"] = redirects(count)
            served.config.write_text(json.dumps(served.settings, default=str))
            until(is_accepted)
        until(served.stores)
        assert served.group.peak < 106 * MIB, "the edge has used its reserve"


def test_version_that_does_not_fit_is_refused_also_at_a_restart(tmp_path, control, token_file):  # noqa: F811
    if is_sanitized("meridian-edge"):
        pytest.skip("a sanitizer multiplies the memory that the edge needs")

    def document(host, count):
        return json.dumps({"regions": [{"name": "eu"}],
                           "sites": [{"hosts": [host], "origins": [{"url": "http://127.0.0.1:9"}], "deny": 403, "rules": redirects(count)}]})

    with MemoryCgroup(64 * MIB) as group, contextlib.ExitStack() as processes:
        def start(program, *arguments):
            process = Process([*launcher, binary(program), *arguments])
            processes.callback(process.stop)
            return process

        launcher = []
        fleet = Deployment(control(), start, tmp_path, token_file)
        edge = fleet.begin("e", "eu")
        fleet.everywhere(fleet.apply(document("large.test", 9000)))
        until_finished(fleet.node, fleet.admin, 1)
        edge.process.stop()
        launcher = group.launcher
        edge = fleet.again("e")
        edge.process.wait_for_error("stored version 1 is refused.*spare memory")
        assert ready(edge)[0] == 503
        fleet.everywhere(fleet.apply(document("small.test", 1)))
        until_finished(fleet.node, fleet.admin, 2)
        fleet.apply(document("large.test", 9000))
        edge.process.wait_for_error("version 3 .* is refused")
        edge.process.wait_for_error("version 3 is too large to read")
        until(lambda: asks(edge, "small.test") == 403)
        assert group.oom_kills() == 0


@pytest.mark.parametrize("has_expressions", [False, True])
def test_site_that_grows_until_it_is_refused_does_not_block_small_changes(tmp_path, control, token_file, has_expressions):  # noqa: F811
    if is_sanitized("meridian-edge"):
        pytest.skip("a sanitizer multiplies the memory that the edge needs")

    def is_accepted(rule_count, **small):
        origins = [{"url": "http://127.0.0.1:9"}]
        rules = redirects(rule_count) if has_expressions else [{"path": f"/old/{i}", "redirect": f"/new/{i}"} for i in range(rule_count)]
        version = fleet.apply(json.dumps({"regions": [{"name": "eu"}], "sites": [
            {"hosts": ["large.test"], "origins": origins, "rules": rules}, {"hosts": ["small.test"], "origins": origins, **small}]}))
        until(lambda: runs(edge) == version or "refused" in ready(edge)[1]["fleet"])
        if runs(edge) != version:
            assert fleet.node.ask("POST", "/v1/config/rollback", {}, fleet.admin, {"If-Match": f'"{version}"'})[0] == 201
            fleet.everywhere(version + 1)
            return False
        until_finished(fleet.node, fleet.admin, version)
        return True

    with MemoryCgroup(64 * MIB) as group, contextlib.ExitStack() as processes:
        def start(program, *arguments):
            process = Process([*group.launcher, binary(program), *arguments])
            processes.callback(process.stop)
            return process

        fleet = Deployment(control(), start, tmp_path, token_file)
        edge = fleet.begin("e", "eu")
        largest = next(count for count in range(0, 10_000, 500) if not is_accepted(count + 500))
        assert not is_accepted(9000) and not is_accepted(7000)
        for status in (403, 404, 410):
            assert is_accepted(largest, deny=status)
            until(lambda: asks(edge, "small.test") == status)
