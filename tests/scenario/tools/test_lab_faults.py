"""The partial failures of meridian-lab, and a lab that is built from a fleet configuration."""

import http.server
import itertools
import pathlib
import socket
import ssl
import subprocess
import threading

import pytest

from conftest import PATIENCE_S, binary, until
from lab_world import world  # noqa: F401  (fixture)

FLEET = """
regions:
  - { name: eu, country: DE, addresses: [192.0.2.1, 192.0.2.2, "2001:db8:aa::1"] }
  - { name: us, country: US, addresses: [203.0.113.1, "2001:db8:bb::1"] }
steering: { zone: cdn.example.test, ttl: 1s, name_servers: [ { name: ns.example.test } ] }
sites:
  - name: shop
    hosts: [www.example.test]
    origins: [ { url: "https://app.example.test" } ]
    https: { hsts: 1d }
"""
AROUND = """
control: [us]
name_servers: [us]
places: [ { name: berlin, country: DE, resolvers: [plain] } ]
links: [ { between: [eu], delay: 1ms }, { between: [us], delay: 1ms } ]
"""
EU, EU_V6, US_V6, ORIGIN = "198.18.1.100", "2001:db8:1::100", "2001:db8:2::100", ("198.18.1.80", 8000)
BODY = bytes(range(256)) * 4096
paths = (f"/{number}" for number in itertools.count())


class App(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = BODY if self.path == "/large" else b"app"
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


@pytest.fixture
def own_fleet(world, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    (tmp_path / "fleet.yaml").write_text(FLEET)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), App) as app:
        threading.Thread(target=app.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield world(AROUND, "--fleet", tmp_path / "fleet.yaml", "--origin", f"eu=http://127.0.0.1:{app.server_port}")
        finally:
            app.shutdown()


def connect(lab, network, address, timeout=PATIENCE_S):
    with lab.inside(network):
        return socket.create_connection(address, timeout)


def response(connection, path=None):
    with connection:
        connection.sendall(f"GET {path or next(paths)} HTTP/1.1\r\nHost: www.example.test\r\nConnection: close\r\n\r\n".encode())
        return b"".join(iter(lambda: connection.recv(65536), b""))


def status(lab, network, address):
    return int(response(connect(lab, network, address)).split()[1])


def handshake_error(lab):
    context = ssl.create_default_context(cafile=lab.map["ca"])
    try:
        context.wrap_socket(connect(lab, "berlin", (EU, 443)), server_hostname="www.example.test").close()
    except ssl.SSLCertVerificationError as error:
        return error.verify_message
    return ""


def is_dropped(lab, network, address):
    try:
        connect(lab, network, address, 0.2).close()
    except TimeoutError:
        return True
    return False


def inject(lab, *faults):
    for fault in faults:
        assert lab.say("fault " + fault) == ["ok"]


def heal(lab, region):
    assert lab.say("heal " + region) == ["ok"]


def test_own_fleet_serves_the_app_and_each_fault_has_its_effect(own_fleet):
    """One lab for all faults, because its start takes most of the time."""
    lab = own_fleet
    assert (lab.map["scheme"], lab.map["port"], lab.map["sites"][0]["host"]) == ("https", 443, "www.example.test")
    assert [(each["region"], each["user"], each["backup"]) for each in lab.map["origins"]] == [("eu", True, False)]
    assert set(lab.map["faults"]["eu"]) ^ set(lab.map["faults"]["us"]) == {"origin-503", "control-kill"}
    assert "health: {}  # added by the control plane" in (lab.state / "fleet.yaml").read_text()
    assert any("no GeoIP database" in note for note in lab.map["notes"])
    until(lambda: lab.ask("berlin", "plain", "www.example.test") == {EU, "198.18.1.101"})
    assert response(connect(lab, "berlin", (EU, 80)), "/large").endswith(BODY)
    assert lab.say("fault origin-503 us") == ["error: origin-503 is not possible: us has no origin"]
    for check in (check_origin_faults, check_family_faults, check_partial_network_faults, check_certificate_fault, check_edge_faults, check_overlapping_faults):
        check(lab)


def check_origin_faults(lab):
    inject(lab, "errors eu")
    assert (status(lab, "berlin", (EU, 80)), status(lab, "us", ORIGIN)) == (500, 200)
    inject(lab, "origin-503 eu")
    assert (status(lab, "eu", ORIGIN), status(lab, "us", ORIGIN)) == (500, 503)
    heal(lab, "eu")
    inject(lab, "origin-cut eu")
    assert is_dropped(lab, "eu", ORIGIN) and status(lab, "us", ORIGIN) == 200
    heal(lab, "eu")
    assert status(lab, "eu", ORIGIN) == 200


def check_family_faults(lab):
    for fault, lost, kept in [("ipv4-loss", EU, EU_V6), ("ipv6-loss", EU_V6, EU)]:
        inject(lab, fault + " eu")
        assert is_dropped(lab, "berlin", (lost, 443))
        connect(lab, "berlin", (kept, 443)).close()
        heal(lab, "eu")
    inject(lab, "observer-ipv6-loss eu")
    with pytest.raises(OSError, match="unreachable"):
        connect(lab, "eu", (US_V6, 443))
    connect(lab, "berlin", (EU_V6, 443)).close()
    heal(lab, "eu")
    connect(lab, "eu", (US_V6, 443)).close()


def check_partial_network_faults(lab):
    inject(lab, "closed-port eu")
    assert is_dropped(lab, "berlin", (EU, 443))
    inject(lab, "lost-egress eu", "mtu-black-hole eu")
    assert is_dropped(lab, "eu", (US_V6, 80)) and status(lab, "us", ORIGIN) == 200
    with connect(lab, "us", ORIGIN) as connection, pytest.raises(TimeoutError):
        connection.settimeout(0.3)
        response(connection, "/large")
    heal(lab, "eu")


def check_certificate_fault(lab):
    assert handshake_error(lab) == ""
    inject(lab, "expired-certificate eu")
    until(lambda: "expired" in handshake_error(lab))
    heal(lab, "eu")
    until(lambda: handshake_error(lab) == "")


def check_edge_faults(lab):
    def pids():
        return [edge["pid"] for edge in lab.map["regions"][0]["edges"]]

    def is_stopped():
        return "State:\tT" in pathlib.Path(f"/proc/{first}/status").read_text()

    def is_draining():
        return "drain" in subprocess.check_output([lab.state / "at", "us", "meridian", "edge", "list"], text=True)

    first, second = pids()
    for fault, is_in_force in [("edge-hang", is_stopped), ("edge-drain", is_draining)]:
        inject(lab, fault + " eu")
        until(is_in_force)
        heal(lab, "eu")
        until(lambda: not is_in_force())
    inject(lab, "edge-kill eu")
    assert pids() == [0, second]
    heal(lab, "eu")
    assert pids()[0] > 0


def check_overlapping_faults(lab):
    name_server = lab.map["name_servers"][0]["pid"]
    inject(lab, "kill eu", "dns-restart eu", "control-kill us")
    assert lab.map["name_servers"][0]["pid"] not in (0, name_server) and lab.map["control"][0]["pid"] == 0
    with pytest.raises(ConnectionRefusedError):
        connect(lab, "us", ORIGIN)
    # Closing a connection ends only its own faults.
    with socket.socket(socket.AF_UNIX) as other:
        other.connect(str(lab.state / "control"))
        other.sendall(b"fault edge-kill eu\n")
        assert other.recv(100) == b"ok\n"
        lab.hang_up()
        until(lambda: lab.map["control"][0]["pid"] > 0)
        assert [edge["pid"] > 0 for edge in lab.map["regions"][0]["edges"]] == [False, True]
    until(lambda: lab.map["regions"][0]["edges"][0]["pid"] > 0)
    assert status(lab, "us", ORIGIN) == 200


def test_check_prints_notes_prefers_city_files_and_names_bad_options(tmp_path, monkeypatch):
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    for name in ("country.mmdb", "city-ipv4.mmdb"):
        (tmp_path / name).touch()
    (tmp_path / "fleet.yaml").write_text(FLEET)

    def check(*options):
        return subprocess.run([binary("meridian-lab"), "--fleet", tmp_path / "fleet.yaml", "--check", *options], capture_output=True, text=True)

    notes = check().stdout
    assert "https://app.example.test is replaced by a meridian-origin in eu" in notes
    assert "city-ipv4.mmdb" in notes and "country.mmdb" not in notes
    for option, value in [("--geo", str(tmp_path / "absent")), ("--site", "blog"), ("--origin", "eu=3000")]:
        done = check(option, value)
        assert done.returncode == 2 and option in done.stderr and value in done.stderr
