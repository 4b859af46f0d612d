"""The edges of a region behind HAProxy, which polls their health URL and repeats no connection."""

import json
import shutil
import signal
import sys

import pytest
from conftest import until
from test_changed_machines import resolve
from test_join import MACHINES, machines  # noqa: F401 - fixture

HAPROXY = shutil.which("haproxy") or "/usr/sbin/haproxy"


@pytest.mark.long
def test_stopping_edges_serve_until_the_balancer_or_dns_has_moved_the_clients(machines):  # noqa: F811
    def wait_for_responses(count):
        until(lambda enough=len(clients.stderr) + count: len(clients.stderr) >= enough)

    balancer = MACHINES["control"]
    control = machines.start("control", "meridian-control init --config control.yaml")
    token, dns_token = (control.wait_for(rf"meridian-{role} --join (\S+)")[1] for role in ("edge", "dns"))
    (machines.folder / "fleet.yaml").write_text(json.dumps({
        "regions": [{"name": "eu", "country": "DE", "addresses": [balancer]}, {"name": "us", "country": "US", "addresses": [MACHINES["nyc-1"]]}],
        "places": [{"networks": ["203.0.113.0/24"], "country": "DE"}],
        "steering": {"zone": "cdn.test", "name_servers": [{"name": "ns1.cdn.test", "addresses": [MACHINES["ns1"]]}]},
        "sites": [{"name": "shop", "hosts": ["shop.test"], "origins": [{"url": f"http://{MACHINES['world']}:3000"}]}]}))
    machines.must("control", "meridian config apply fleet.yaml --yes")
    machines.start("world", f"{sys.executable} -m http.server --bind {MACHINES['world']} --directory world 3000")
    edges = {name: machines.start(name, f"meridian-edge --join {token} --region eu") for name in ("fra-1", "fra-2")}
    machines.start("nyc-1", f"meridian-edge --join {token}")
    for edge in edges.values():
        edge.wait_for_error("is in force")
    (machines.folder / "haproxy.cfg").write_text("\n".join([
        "defaults", " mode tcp", " retries 0", " timeout connect 30s", " timeout client 30s", " timeout server 30s",
        "listen edges", " bind :80", " option httpchk GET /.well-known/meridian/health?scope=edge",
        *(f" server {name} {MACHINES[name]}:80 check" for name in edges), ""]))
    machines.start("control", f"{HAPROXY} -db -f haproxy.cfg")
    until(lambda: machines.run("world", f"curl -sf -H Host:shop.test http://{balancer}/").returncode == 0)
    machines.start("ns1", f"meridian-dns --join {dns_token}")
    until(lambda: resolve(machines, MACHINES["ns1"]) == [balancer])
    clients = machines.start("world", "curl -s --rate 10/s --http1.0 -H Host:shop.test -o /dev/null -w %{stderr}%{http_code}\\n "
                                      f"http://{balancer}/?[1-900]")
    wait_for_responses(60)
    assert edges["fra-1"].stop() == 0
    wait_for_responses(20)
    assert resolve(machines, MACHINES["ns1"]) == [balancer]

    edges["fra-2"].signal(signal.SIGTERM)
    until(lambda: resolve(machines, MACHINES["ns1"]) == [MACHINES["nyc-1"]])
    # That takes longer than the balancer needs to drop an edge, and less than the TTL.
    wait_for_responses(70)
    clients.stop()
    assert {line.strip() for line in clients.stderr} == {"200"}
