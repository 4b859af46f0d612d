"""A fleet orders certificates from Pebble while its leader is killed again and again."""

import contextlib
import itertools
import subprocess
from collections.abc import Callable

import cluster
import harness
from acme_authority import STEPS, Front, Pebble
from acme_fleet import AcmeFleet
from door_parts import Figures, Setting, need


def free_ports(count: int) -> list[int]:
    ports: set[int] = set()
    while len(ports) < count:
        ports.add(harness.free_port())
    return list(ports)


def until(condition: Callable[[], object]) -> None:
    cluster.until(condition, "the fleet's certificate orders made progress")


def kill(child: subprocess.Popen) -> None:
    child.kill()
    child.wait()


def start_etcd(stage: harness.Stage) -> str:
    """One server whose leases may be as short as a second."""
    port, peer_port = free_ports(2)
    url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_port}"
    harness.wait_for_port(port, stage.start(
        ["etcd", "--data-dir", stage.folder / "etcd", "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer,
         "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}", "--heartbeat-interval", "50", "--election-timeout", "500"],
        "etcd", None))
    return url


def killed_leaders(setting: Setting) -> Figures:
    need("pebble", "pebble-challtestsrv", "etcd")
    stage, kills = setting.stage, 5 if setting.quick else 20
    hosts = [f"host-{number}.example.test" for number in range(4 * kills)]
    numbers = itertools.count()

    def start(program: str, *arguments: object) -> subprocess.Popen:
        return stage.start([setting.program(program), *arguments], f"{program}-{next(numbers)}", None)

    with contextlib.ExitStack() as stack:
        pebble = Pebble(stage.folder / "pebble", free_ports, until)
        stack.callback(pebble.stop)
        front = stack.enter_context(contextlib.closing(Front(pebble)))
        store = {"etcd": {"endpoints": [start_etcd(stage)], "lease": "1s"}}
        fleet = AcmeFleet(stage.folder, pebble, start, kill, until, free_ports(3), [f"127.0.44.{number}" for number in (1, 2, 3)], store)
        fleet.join()
        steps = list(itertools.islice(itertools.cycle(STEPS), kills))
        fleet.kill_leaders(front, steps, lambda: fleet.apply(hosts, {"authorities": [front.config], "retry": "1s", "names": 1}))
        until(lambda: sum(each["state"] == "valid" for each in fleet.certificates().values()) == len(hosts))
        shown = [fleet.serials(host) for host in hosts]
    return {"killed leaders: kills": kills, "killed leaders: hosts": len(hosts), "killed leaders: ACME accounts": len(front.registrations),
            "killed leaders: most certificates for one host": max(front.issued.values()),
            "killed leaders: hosts whose certificate is missing or differs at an edge": sum(None in each or len(each) > 1 for each in shown)}


ROWS = {"acme-leaders": killed_leaders}
