"""Edges that joined a control plane know each other by the certificates that it gave them: nobody makes a file by hand."""

import contextlib
import json
import re
import signal
import ssl

import pytest

import oracle
from conftest import WORKER
from control import control, free_ports  # noqa: F401  (fixture)
from edge_client import Askers, Client
from edge_fixtures import *  # noqa: F401,F403  (fixtures)
from edge_fixtures import Edge
from edge_link import until
from fake_edge import openssl
from fleet import Fleet, caches, key_of
from scripted_origin import Say
from test_edges import cluster  # noqa: F401  (fixture)
from wall_clock import clock  # noqa: F401  (fixture)

FRESH = [("Cache-Control", "max-age=3600"), ("ETag", '"one"')]
REQUESTS = "meridian_edge_peer_requests_total"


class JoinedFleet:
    """Edges of two regions; each has a token, and an address for other edges that its control plane knows. `fleet` is the
    document without the `peers`; by default r2 is the shield of r1."""

    def __init__(self, at, start, app, folder, names, fleet=None):
        self.at, self._start, self.folder = at, start, folder
        self.edges, self.peer_addresses = {}, {}
        # However slow the machine is, nobody is passed over.
        document = "peers: { connect_timeout: 1m, first_byte_timeout: 1m, behind_wait: 10s, hedge_percentile: 0 }\n" + (
            fleet or "regions: [ { name: r1 }, { name: r2 } ]\nsites:\n  - name: www\n    hosts: [\"*\"]\n    shield: r2\n"
            f"    cache: {{ hit_for_miss: 0s }}\n    origins: [ {{ url: \"{app.url}\" }} ]\n")
        status, answer, _ = at.ask("POST", "/v1/config", {"document": document}, {"If-Match": '"0"'})
        assert status == 201, answer
        # Once there are edges, a roll-out takes minutes.
        until(lambda: at.ask("GET", "/v1/config")[1]["outcome"] == "finished")
        self.join(*names)

    def join(self, *names):
        """Returns when all edges know each other."""
        for name in names:
            ip = "127.%d.%s.%s" % (100 + WORKER, *(part[1:] for part in name.split("-")))
            self.peer_addresses[name] = (ip, free_ports(1, ip)[0])
            self.add(name)
            self.begin(name)
        until(lambda: all(self.version(name) == 1 and self.knows(name) == len(self.edges) - 1 for name in self.edges))

    def add(self, name):
        peer = "%s:%d" % self.peer_addresses[name]
        status, answer, _ = self.at.ask("POST", "/v1/edges", {"name": name, "region": name.split("-")[0], "peer": peer})
        assert status == 201, answer
        data = self.folder / name
        data.mkdir()
        (data / "token").write_text(answer["token"] + "\n")
        (self.folder / f"{name}.yaml").write_text(
            "listen: [ { address: 127.0.0.1:0 } ]\nadmin: { address: 127.0.0.1:0 }\nworkers: 2\n"
            f"peers: {{ self: {name} }}\n"
            f"control: {{ servers: [\"https://%s:%d\"], data: {data}, join_token: {data}/token, retry: 50ms, "
            "report_interval: 200ms }\n" % self.at.node.address)

    def begin(self, name):
        file = self.folder / f"{name}.yaml"
        self.edges[name] = Edge(self._start("meridian-edge", "--config", file), file, admin=True)

    def __getitem__(self, name):
        return self.edges[name]

    def version(self, name):
        """Of the fleet's configuration, as it is in force there."""
        with Client(self[name].admin) as client:
            return json.loads(client.ask("/readyz").body)["fleet"]["version"]

    def knows(self, name):
        """How many other edges it would ask."""
        with Client(self[name].admin) as client:
            return client.ask("/metrics").body.decode().count("meridian_edge_peer_running{")

    def total(self, metric, **labels):
        return sum(edge.metric(metric, **labels) for edge in self.edges.values())

    def troubles(self):
        """How often an edge was asked in vain."""
        outcomes = ["refused", "unproven", "outdated", "failed", "outrun", "abandoned"]
        reasons = ["behind", "overload", "unable", "malformed", "stranger"]
        return {outcome: self.total(REQUESTS, outcome=outcome) for outcome in outcomes} | {
            reason: self.total("meridian_edge_peer_refused_total", reason=reason) for reason in reasons}

    def certificate(self, name):
        """The one that it shows to other edges."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with Client(self.peer_addresses[name], wrap=context.wrap_socket) as client:
            return client.socket.getpeercert(binary_form=True)


@pytest.fixture
def joined(cluster, start, app, tmp_path):  # noqa: F811
    def make(*names, more="", fleet=None):
        return JoinedFleet(cluster(more), start, app, tmp_path, names, fleet)

    return make


def say(app, path):
    body = oracle.body(path, 5000)
    app.say(path, Say(200, FRESH, body))
    return body


def goes_round(fleet, app):
    """A cold key that r1-e2 owns comes to r1-e1 by way of it and of the shield."""
    path = key_of(fleet, app, "r1-e2", "r1-e1")
    body = say(app, path)
    got = fleet["r1-e1"].get(path)
    assert got.body == body
    return [name for name, _ in caches(got)] == ["r2-e1", "r1-e2", "r1-e1"]


class Peer:
    """A client that shows a certificate to an edge, as another edge would."""

    def __init__(self, address, authority, pem, key):
        context = ssl.create_default_context(cafile=str(authority))
        context.check_hostname = False
        context.load_cert_chain(pem, key)
        self.client = Client(address, wrap=context.wrap_socket)

    def ask(self, name):
        return self.client.ask("/who", fields=Fleet.hop_fields(name))


def test_peers_and_shields_by_the_clusters_certificates(joined, app):
    fleet = joined("r1-e1", "r1-e2", "r2-e1")
    assert goes_round(fleet, app)
    assert fleet.total(REQUESTS, outcome="answered", role="peer") > 0 < fleet.total(REQUESTS, outcome="answered", role="shield")
    # Nothing else is understood there.
    with Client(fleet.peer_addresses["r1-e2"]) as plain:
        assert plain.ask("/who", fields=Fleet.hop_fields("r1-e1")) is None


def test_who_is_no_edge_is_refused(joined, app, tmp_path):
    fleet = joined("r1-e1", "r1-e2", "r2-e1")
    address = fleet.peer_addresses["r1-e1"]
    app.say("/who", Say(200, FRESH, "an answer"))
    known = fleet.at.joined("r1-e9", region="r1")
    # A certificate that another authority has signed for the same name.
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=r1-e9",
            "-keyout", tmp_path / "stranger.key", "-out", tmp_path / "stranger.pem")
    try:
        answer = Peer(address, known.ca, tmp_path / "stranger.pem", tmp_path / "stranger.key").ask("r1-e9")
    except OSError:
        answer = None
    assert answer is None
    until(lambda: Peer(address, known.ca, known.pem, known.key).ask("r1-e9").status == 200)
    kept = Peer(address, known.ca, known.pem, known.key)
    assert "Meridian-Fill" in kept.ask("r1-e9")
    assert fleet.at.ask("POST", "/v1/edges/r1-e9/revoke")[0] == 200
    until(lambda: Peer(address, known.ca, known.pem, known.key).ask("r1-e9").status == 403)
    # So is what it says on the connection that it has, which ends with that.
    refused = kept.ask("r1-e9")
    assert refused.status == 403 and "Meridian-Fill" not in refused and kept.client.closed()


def test_a_revoked_edge_is_asked_no_more(joined, app):
    fleet = joined("r1-e1", "r1-e2", "r2-e1")
    assert goes_round(fleet, app)
    assert fleet.at.ask("POST", "/v1/edges/r1-e2/revoke")[0] == 200
    until(lambda: fleet.knows("r1-e1") == 1)
    # It goes on to serve its own clients; the others send it away.
    refused = fleet.total("meridian_edge_peer_refused_total", reason="stranger")
    for number in range(8):
        body = say(app, f"/later-{number}")
        assert fleet["r1-e2"].get(f"/later-{number}").body == body
    assert fleet.total("meridian_edge_peer_refused_total", reason="stranger") > refused


def test_an_edge_that_drains_hands_its_keys_to_the_others(joined, app):
    fleet = joined("r1-e1", "r1-e2", "r2-e1")
    assert goes_round(fleet, app)
    assert fleet.at.ask("PATCH", "/v1/edges/r1-e2", {"draining": True})[0] == 200
    until(lambda: fleet.knows("r1-e1") == 1)
    # It serves whoever still comes, and asks as before.
    assert fleet.knows("r1-e2") == 2
    body = say(app, "/while-it-drains")
    assert fleet["r1-e2"].get("/while-it-drains").body == body
    assert fleet.at.ask("PATCH", "/v1/edges/r1-e2", {"draining": False})[0] == 200
    until(lambda: fleet.knows("r1-e1") == 2)
    assert goes_round(fleet, app)


@pytest.mark.long
def test_renewal_and_rotation_refuse_nobody(joined, app, clock):
    fleet = joined("r1-e1", "r1-e2", "r2-e1", more=f"certificate_life: {12 if clock.is_held else 30}s\n")
    until(lambda: goes_round(fleet, app))
    app.say("/each", Say(200, [("Cache-Control", "no-store")], "each time"))
    before_them = fleet.troubles()
    names = list(fleet.edges)
    before = {name: fleet.certificate(name) for name in names}

    def ask(number):
        got = fleet[names[number % len(names)]].get("/each")
        return None if got.status == 200 else got.status

    def authorities():
        return [each["number"] for each in fleet.at.ask("GET", "/v1/authority")[1]["authorities"] if each["announced"]]

    def reports(name):
        return fleet[name].metric("meridian_edge_control_reports_total", result="taken")

    @contextlib.contextmanager
    def asked_at(second):
        """Clients ask while the clock moves, and until all edges have dealt with what the context has waited for."""
        with Askers(ask, 2, pause_s=0.02):
            clock.move_to(second)
            yield
            reported = {name: reports(name) for name in names}
            until(lambda: all(reports(name) > reported[name] and fleet.at.edge(name)["lag"] == 0 for name in names))
            done = fleet.total(REQUESTS, outcome="answered")
            until(lambda: fleet.total(REQUESTS, outcome="answered") > done + 50)
        clock.expect(fleet.troubles() == before_them, f"at second {second}: {fleet.troubles()}, before: {before_them}")

    with asked_at(0):
        assert fleet.at.ask("POST", "/v1/authority/rotate")[0] == 202
        until(lambda: authorities() == [1, 2])
    # They renew after two thirds of the life, and go on showing the old certificate for half of the rest.
    with asked_at(9):
        # The edges have joined one after another, so by the machine's clock each has its own schedule.
        for name in names:
            until(lambda: len(fleet.at.edge(name)["serials"]) == 2 and not (fleet.folder / name / "joining.key").exists())
            clock.expect(fleet.certificate(name) == before[name], "a new certificate was shown at once")
    assert not clock.is_held or all(fleet.certificate(name) == before[name] for name in names)
    with asked_at(11):
        until(lambda: all(fleet.certificate(name) != before[name] for name in names))
    # The old certificates have expired, and a quarter of a life later their authority is dropped.
    with asked_at(16):
        until(lambda: authorities() == [2])


def test_without_a_control_plane_they_know_each_other(joined, app):
    fleet = joined("r1-e1", "r1-e2", "r2-e1")
    assert goes_round(fleet, app)
    fleet.at.node.process.stop()
    for name in fleet.edges:
        fleet[name].process.signal(signal.SIGKILL)
        fleet[name].process.wait()
    for name in fleet.edges:
        fleet.begin(name)
    # From the first request on.
    assert goes_round(fleet, app)
    assert not any(fleet.troubles().values()) and fleet.total(REQUESTS, outcome="answered") > 0
    # They also ask each other for what they have heard.
    until(lambda: fleet["r1-e1"].metric("meridian_edge_control_neighbours_total", event="answered") > 0)


def test_an_address_that_clients_use_is_refused(joined, app):
    fleet = joined("r1-e1")
    taken = "%s:%d" % fleet["r1-e1"].address
    file = fleet.folder / "r1-e1.yaml"
    file.write_text(file.read_text().replace("127.0.0.1:0 } ]\nadmin", taken + " } ]\nadmin", 1)
                    .replace("self: r1-e1", f"self: r1-e1, listen: \"{taken}\""))
    fleet["r1-e1"].process.signal(signal.SIGHUP)
    said = f'peers.listen: other edges connect by TLS to "{taken}", which is listen[0]'
    fleet["r1-e1"].process.wait_for_error(re.escape(said))
    assert fleet.version("r1-e1") == 1
