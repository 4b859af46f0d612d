"""Busy connections follow a change in Unbound's records, although the old address goes on answering."""

import collections
import itertools
import json
import shutil
import signal
import time

import pytest

from conftest import Process, tries, until
from edge_fixtures import Edge
from lab import lab  # noqa: F401  (fixture)

# Answers on all addresses, with the server's address and the client's port. /STATUS/ADDRESS gets that status at that address.
# With a further /close, the response ends the connection.
APP = """
const answer = (request, response) => request.resume().on("end", () => {
  const [, status, address, close] = request.url.split("/");
  if (close) response.setHeader("Connection", "close");
  response.statusCode = address === request.socket.localAddress ? Number(status) : 200;
  response.end(`${request.socket.localAddress} ${request.socket.remotePort}`);
});
require("http").createServer({ keepAliveTimeout: 0 }, answer).listen(81, "0.0.0.0", () =>
  require("http2").createServer(answer).listen(82, "0.0.0.0", () => console.log("ready")));
"""
UNBOUND = """server:
  interface: 127.0.0.1
  do-daemonize: no
  use-syslog: no
  chroot: ""
  username: ""
  pidfile: ""
  module-config: iterator
  local-zone: "." static
"""
REGIONS = {"http1": "near", "http2": "near", "distant": "far", "rotating": "near"}
OLD, NEW = 3, 4


@pytest.fixture
def run():
    started = []

    def start_process(*argv, **options):
        if not shutil.which(argv[0]):
            pytest.skip(f"there is no {argv[0]}")
        started.append(Process(argv, **options))
        return started[-1]

    yield start_process
    for process in started:
        process.stop()


class NamedOrigins:
    """An edge with a site for each name of REGIONS, whose origins Unbound lists."""

    def __init__(self, networks, run, start, folder, ttl):
        self.networks, self.zone, self.ttl = networks, folder / "unbound.conf", ttl
        self.write_zone(OLD, OLD)
        file = folder / "edge.yaml"
        file.write_text(json.dumps({
            "listen": [{"address": "127.0.0.1:80"}], "admin": {"address": "127.0.0.1:0"}, "workers": 1, "resolver": {"nameserver": "127.0.0.1:53"},
            "sites": [{"name": name, "hosts": [f"{name}.test"], "origins": [{"url": f"http://{name}.test:{82 if name == 'http2' else 81}"}],
                       "upstream": {"http2": name == "http2"}} for name in REGIONS]}))
        self.unbound = run("unbound", "-c", self.zone)
        until(lambda: any("start of service" in line for line in self.unbound.stderr))
        self.edge = Edge(start("meridian-edge", "--config", file), file, admin=True)

    def address(self, name, host):
        return self.networks.address(REGIONS[name], host)

    def write_zone(self, host, rotating_host):
        hosts = dict.fromkeys(REGIONS, host) | {"rotating": rotating_host}
        self.zone.write_text(UNBOUND + "".join(f'  local-data: "{name}.test. {self.ttl} A {self.address(name, hosts[name])}"\n' for name in REGIONS))

    def move(self, host, rotating_host):
        self.write_zone(host, rotating_host)
        self.unbound.signal(signal.SIGHUP)

    def post(self, name, target="/"):
        """Returns the status, and the connection as the origin's address and the edge's port."""
        got = self.edge.get(target, method="POST", body=b"1", host=f"{name}.test")
        return got.status, tuple(got.body.decode().split())


@pytest.fixture
def named_origins(lab, run, start, tmp_path):  # noqa: F811
    networks = lab("near", "far", links=["*=15ms"])
    for region in "near", "far":
        run("node", "-e", APP, **networks.runs_in(region)).wait_for("ready")
    with networks.inside("near"):
        yield lambda ttl: NamedOrigins(networks, run, start, tmp_path, ttl)


@pytest.mark.parametrize("status", [404, 502])
def test_connections_that_get_only_errors_leave_a_removed_address_before_its_ttl(named_origins, status):
    origins, names = named_origins(ttl=3600), ("http1", "http2", "distant")
    targets = {name: f"/{status}/{origins.address(name, OLD)}" for name in names}
    for name in names:
        connection = origins.post(name)[1]
        assert {origins.post(name, targets[name]) for _ in range(4)} == {(status, connection)}, "a listed address keeps its connection"
        assert origins.post(name) == (200, connection)
    origins.move(NEW, NEW)
    until(lambda: all([origins.post(name, targets[name])[0] == 200 for name in names]))


def test_errors_cause_a_new_lookup_even_if_each_has_its_own_connection(named_origins):
    origins = named_origins(ttl=3600)
    target = f"/404/{origins.address('http1', OLD)}/close"
    assert origins.post("http1", target)[0] == 404
    origins.move(NEW, NEW)
    until(lambda: origins.post("http1", target)[0] == 200)


@pytest.mark.long
@pytest.mark.bulk
def test_busy_connections_leave_a_removed_address_but_not_a_rotating_one(named_origins):
    origins, seen = named_origins(ttl=1), collections.defaultdict(list)

    def post_for(seconds):
        end = time.monotonic() + seconds
        for _ in tries(lambda: "the requests are too slow"):
            for name in REGIONS:
                status, connection = origins.post(name)
                assert status == 200
                seen[name].append(connection)
            # Single errors do not end a connection early.
            origins.post("rotating", f"/404/{origins.address('rotating', OLD)}")
            if time.monotonic() > end:
                return

    def names_at(host):
        return {name for name in REGIONS if seen[name][-1][0] == origins.address(name, host)}

    post_for(2)
    assert names_at(OLD) == set(REGIONS)
    for rotating_host in itertools.islice(itertools.cycle([NEW, OLD]), 4):
        origins.move(NEW, rotating_host)
        post_for(10)
        assert names_at(NEW) >= {"http1", "http2", "distant"}
    # Only its second change shows that a name rotates.
    assert [len(set(seen[name])) for name in ("http1", "http2", "rotating")] == [2, 2, 2]
