"""Paths that accept connections, but lose many packets or all large ones."""

import concurrent.futures
import contextlib
import json
import socket
import subprocess
import uuid

import pytest

from conftest import PATIENCE_S, binary, until
from lab_world import world  # noqa: F401  (fixture)

FLEET = """
regions:
  - { name: eu, country: DE, addresses: [192.0.2.1] }
  - { name: us, country: US, addresses: [203.0.113.1] }
steering: { zone: cdn.example.test, ttl: 1s, name_servers: [ { name: ns.example.test } ] }
sites: [ { name: shop, hosts: [www.example.test], upstream: { relay_for_speed: false }, origins: [ { url: "http://app.example.test" }%s ] } ]
"""
BACKUP = ', { url: "http://backup.example.test", backup: true }'
PLACES = "places: [ { name: berlin, country: DE, resolvers: [plain] }, { name: boston, country: US, resolvers: [plain] } ]\n"
PAGE = b"x" * 20_000


@pytest.fixture
def start_lab(world, tmp_path, monkeypatch):  # noqa: F811
    def start(has_backup, *options):
        monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
        (tmp_path / "fleet.yaml").write_text(FLEET % (BACKUP if has_backup else ""))
        return world(PLACES + "control: [us]\nname_servers: [us]\n", "--fleet", tmp_path / "fleet.yaml", *options)
    return start


def count_served_misses(lab):
    """Sends eight requests to the edge in us."""
    def is_served(_):
        with contextlib.suppress(OSError):
            with lab.inside("boston"):
                connection = socket.create_connection(("198.18.2.100", 80), 3)
            with connection, connection.makefile("rb") as response:
                connection.sendall(f"GET /page.html?{uuid.uuid4()} HTTP/1.0\r\nHost: www.example.test\r\n\r\n".encode())
                return response.read().endswith(PAGE)
        return False
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return sum(pool.map(is_served, range(8)))


@pytest.mark.parametrize("has_backup", [True, False])
@pytest.mark.parametrize("fault", ["larger-than=1280", pytest.param("loss=40%", marks=pytest.mark.long)])
def test_misses_take_another_path_to_an_origin(start_lab, has_backup, fault):
    lab = start_lab(has_backup)
    (lab.state / "site" / "page.html").write_bytes(PAGE)
    log = lab.state / "us-1" / "log"
    until(lambda: count_served_misses(lab) == 8)
    assert lab.say(f"fault direction=in,port=8000,{fault} eu") == ["ok"]
    until(lambda: count_served_misses(lab) == 8 and "loses packets" in log.read_text())
    status = [lab.state / "at", "us", "meridian", "--output", "json", "status"]
    until(lambda: "origin-degraded" in subprocess.run(status, capture_output=True, text=True, check=False).stdout)


@pytest.mark.parametrize("options", [(), pytest.param(("--https",), marks=pytest.mark.long)])
def test_the_evidence_names_a_loss_of_large_packets(start_lab, options):
    lab = start_lab(False, *options)

    def evidence():
        return subprocess.run([lab.state / "at", "us", "meridian", "why", "eu"], capture_output=True, text=True, check=False).stdout

    until(lambda: "eu is up" in evidence())
    assert lab.say(f"fault direction=in,port={443 if options else 80},larger-than=1280 eu") == ["ok"]
    until(lambda: "lost packets, perhaps in an MTU black hole" in evidence())


@pytest.mark.long
def test_a_lossy_region_moves_no_https_clients_of_another(start_lab):
    lab = start_lab(True, "--https")
    done = subprocess.run([binary("meridian"), "--output", "json", "drill", "region", "us", "--kind", "packet-loss", "--lab", lab.state,
                           "--before", "6s", "--for", "45s", "--after", "1s"], capture_output=True, text=True, timeout=3 * PATIENCE_S, check=True)
    assert json.loads(done.stdout)["all"]["moved_without_need"] == 0
