"""Machines of a joined fleet that get a new address, or are away while the log is restored."""

import json
import re
import shutil
import sys

import pytest
from conftest import until
from test_join import MACHINES, machines  # noqa: F401 - fixture

NAME_SERVERS = ("ns1", "fra-2")


def apply(machines, *sites, eu=MACHINES["fra-1"]):  # noqa: F811
    (machines.folder / "fleet.yaml").write_text(json.dumps({
        "regions": [{"name": "eu", "country": "DE", "addresses": [eu]}], "health": {},
        "steering": {"zone": "cdn.test", "name_servers": [{"name": f"{name}.cdn.test", "addresses": [MACHINES[name]]} for name in NAME_SERVERS]},
        "sites": [{"name": name, "hosts": [f"{name}.test"], "origins": [{"url": f"http://{MACHINES['world']}:3000"}]} for name in sites]}))
    machines.must("control", "meridian config apply fleet.yaml --yes")


def init(machines):  # noqa: F811
    control = machines.start("control", "meridian-control init --config control.yaml")
    tokens = [control.wait_for(rf"meridian-{role} --join (\S+)")[1] for role in ("edge", "dns")]
    apply(machines, "shop")
    return control, *tokens


def revoke_name_server(machines, name):  # noqa: F811
    tokens = json.loads(machines.must("control", "meridian token list --output json"))["tokens"]
    token, = (each["id"] for each in tokens if each["name"].startswith(name))
    machines.must("control", f"meridian token revoke {token}")


@pytest.mark.long
def test_running_edge_declares_the_new_address_of_its_machine(machines):  # noqa: F811
    def declared():
        edges = json.loads(machines.must("control", "meridian edge list --output json"))["edges"]
        return [(edge["peer"], edge["addresses"]) for edge in edges]

    _, token, _ = init(machines)
    # The kernel treats the second address of a subnet as secondary, and avoids it as a source.
    machines.must("fra-1", "ip address flush dev eth0 && ip address add 192.0.2.10/31 dev eth0 && ip address add 192.0.2.11/31 dev eth0"
                  " && ip route replace default dev eth0 src 192.0.2.11")
    edge = machines.start("fra-1", f"meridian-edge --join {token}")
    until(lambda: declared() == [("192.0.2.11:7443", ["http://192.0.2.11:80"])])
    machines.must("fra-1", "ip address add 192.0.2.99/32 dev eth0")
    apply(machines, "shop", eu="192.0.2.99")
    machines.must("fra-1", "ip route replace default dev eth0 src 192.0.2.99 && ip address del 192.0.2.11/31 dev eth0")
    until(lambda: declared() == [("192.0.2.99:7443", ["http://192.0.2.99:80"])])
    edge.wait_for_error("connections that were reset")
    machines.must("control", "meridian purge --all --wait")
    until(lambda: sum("address of this machine has changed" in line for line in edge.stderr) == 1)
    machines.must("fra-1", "ip address add 192.0.2.11/31 dev eth0")
    until(lambda: declared() == [("192.0.2.11:7443", ["http://192.0.2.11:80"])])


def resolve(machines, server, kind="A", options=""):  # noqa: F811
    """Returns the addresses of the site, or None if the server does not answer with NOERROR."""
    printed = machines.run("world", f"dig +tries=1 +timeout=1 {options} @{server} shop.cdn.test {kind}").stdout
    return re.findall(rf"\tIN\t{kind}\t(\S+)", printed) if "status: NOERROR" in printed else None


@pytest.mark.long
def test_running_name_server_answers_at_the_new_addresses_of_its_machine(machines):  # noqa: F811
    _, _, token = init(machines)
    machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: resolve(machines, MACHINES["ns1"]))
    for ip in ("198.51.100.54", "198.51.100.55"):
        machines.must("ns1", f"ip address add {ip}/32 dev eth0")
    document = machines.folder / "fleet.yaml"
    document.write_text(document.read_text().replace(MACHINES["ns1"], "198.51.100.54"))
    machines.must("control", "meridian config apply fleet.yaml --yes")
    until(lambda: resolve(machines, "198.51.100.54") and resolve(machines, "198.51.100.54", options="+tcp"))
    assert resolve(machines, MACHINES["ns1"]) and not resolve(machines, "198.51.100.55")
    machines.must("ns1", f"ip route replace default dev eth0 src 198.51.100.55 && ip -4 address flush dev eth0 to {MACHINES['ns1']}")
    machines.must("ns1", "ip address del 198.51.100.54/32 dev eth0")
    until(lambda: resolve(machines, "198.51.100.55"))


@pytest.mark.long
def test_name_server_that_answers_only_by_ipv6_is_reported(machines):  # noqa: F811
    def apply_name_server(ipv4):
        document = json.loads((machines.folder / "fleet.yaml").read_text())
        document["steering"]["name_servers"] = [{"name": "ns1.cdn.test", "addresses": [ipv4, "2001:db8::53"]}]
        (machines.folder / "fleet.yaml").write_text(json.dumps({**document, "outside_checks": {"interval": "3s", "timeout": "1s"}}))
        machines.must("control", "meridian config apply fleet.yaml --yes")

    def is_reported():
        return "for cdn.test by IPv4" in machines.run("control", "meridian status --output json").stdout

    _, edge_token, token = init(machines)
    for name, suffix in (("ns1", 53), ("fra-1", 11), ("world", 5)):
        machines.must(name, f"ip address add 2001:db8::{suffix}/64 dev eth0 nodad")
    apply_name_server("198.51.100.35")
    machines.start("ns1", f"meridian-dns --join {token}")
    machines.start("fra-1", f"meridian-edge --join {edge_token}")
    until(lambda: resolve(machines, "2001:db8::53"))
    until(is_reported)
    apply_name_server(MACHINES["ns1"])
    until(lambda: not is_reported())


@pytest.mark.long
def test_first_ipv6_addresses_are_withheld_until_one_answers(machines):  # noqa: F811
    def apply_regions(*ipv6):
        document = json.loads((machines.folder / "fleet.yaml").read_text())
        document["regions"] = [{"name": name, "country": country, "addresses": [MACHINES[edge], *ipv6[i:i + 1]]}
                               for i, (name, country, edge) in enumerate([("eu", "DE", "fra-1"), ("us", "US", "nyc-1")])]
        (machines.folder / "fleet.yaml").write_text(json.dumps(document))
        machines.must("control", "meridian config apply fleet.yaml --yes")

    def is_reported():
        assert not resolve(machines, MACHINES["ns1"], "AAAA")
        return "no probe has ever passed at the regions' address 2001:db8:1::11" in machines.run("control", "meridian status --output json").stdout

    _, edge_token, token = init(machines)
    apply_regions()
    for edge, region in (("fra-1", "eu"), ("nyc-1", "us")):
        machines.start(edge, f"meridian-edge --join {edge_token} --region {region}")
    server = machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: resolve(machines, MACHINES["ns1"]) and machines.must("control", "meridian edge list").count(" up ") == 2)
    apply_regions("2001:db8:1::11", "2001:db8:2::11")
    until(is_reported)
    server.stop()
    machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: resolve(machines, MACHINES["ns1"]))
    assert resolve(machines, MACHINES["ns1"], "AAAA") == []


@pytest.mark.long
def test_name_server_that_follows_a_restored_log_denies_no_newer_site(machines):  # noqa: F811
    def codes(label):
        printed = [machines.run("world", f"dig +tries=1 +timeout=1 @{MACHINES[name]} {label}.cdn.test").stdout for name in NAME_SERVERS]
        return [text.partition("status: ")[2].partition(",")[0] for text in printed]

    control, edge_token, token = init(machines)
    machines.start("fra-1", f"meridian-edge --join {edge_token}")
    _, absent = (machines.start(name, f"meridian-dns --join {token}") for name in NAME_SERVERS)
    until(lambda: codes("shop") == ["NOERROR", "NOERROR"])
    machines.must("control", "meridian backup backup.db")
    absent.stop()
    apply(machines, "shop", "blog")
    until(lambda: codes("blog")[0] == "NOERROR")
    control.stop()
    machines.must("control", "meridian-control --config control.yaml --restore backup.db")
    machines.start("control", "meridian-control --config control.yaml")
    machines.start(NAME_SERVERS[1], f"meridian-dns --join {token}").wait_for_error("following the log")

    until(lambda: codes("blog") == ["NOERROR", "SERVFAIL"])
    assert codes("shop") == ["NOERROR", "NOERROR"] and codes("none") == ["NXDOMAIN", "SERVFAIL"]
    until(lambda: any(each["subject"] == "fra-2.cdn.test" and "SERVFAIL" in each["cause"] for each in
                      json.loads(machines.run("control", "meridian status --output json").stdout)["problems"]))

    def keep():
        state, *_ = json.loads(machines.must("control", "meridian recovery --output json"))["states"]
        return machines.run("control", f"meridian recovery keep {state['id']}").returncode == 0

    until(keep)
    until(lambda: codes("blog") == ["NOERROR", "NOERROR"] and codes("none") == ["NXDOMAIN", "NXDOMAIN"])


@pytest.mark.long
def test_outdated_name_server_without_a_healthy_address_sends_resolvers_to_its_neighbour(machines):  # noqa: F811
    def answers():
        return [machines.run("world", f"dig +tries=1 +timeout=1 @{MACHINES[name]} shop.cdn.test").stdout for name in NAME_SERVERS]

    _, edge_token, token = init(machines)
    machines.start("fra-1", f"meridian-edge --join {edge_token}")
    stale, _ = (machines.start(name, f"meridian-dns --join {token}") for name in NAME_SERVERS)
    stale.wait_for_error("receiving messages from neighbour")
    revoke_name_server(machines, "ns1")
    machines.must("fra-1", "ip address add 192.0.2.99/32 dev eth0")
    apply(machines, "shop", eu="192.0.2.99")
    stale.wait_for_error("a neighbour has a newer configuration")
    until(lambda: resolve(machines, MACHINES["ns1"]) == [MACHINES["fra-1"]])
    machines.must("fra-1", f"ip rule add from {MACHINES['fra-1']} ipproto tcp sport 80 blackhole")
    until(lambda: "status: SERVFAIL" in (now := answers())[0] and "192.0.2.99" in now[1])


@pytest.mark.long
def test_two_edges_exchange_their_addresses(machines):  # noqa: F811
    def peers():
        edges = json.loads(machines.must("control", "meridian edge list --output json"))["edges"]
        return {edge["name"]: edge["peer"].rpartition(":")[0] for edge in edges if edge["state"] == "up" and edge.get("peer")}

    _, token, _ = init(machines)
    for name in ("fra-1", "fra-2"):
        machines.start(name, f"meridian-edge --join {token}")
    until(lambda: peers() == {name: MACHINES[name] for name in ("fra-1", "fra-2")})
    exchanged = {"fra-1": MACHINES["fra-2"], "fra-2": MACHINES["fra-1"]}
    for name, address in exchanged.items():
        machines.must(name, f"ip address add {address}/32 dev eth0 && ip address delete {MACHINES[name]}/32 dev eth0")
    for name in (*exchanged, "control"):
        machines.must(name, "ip neighbour flush all")
    until(lambda: peers() == exchanged)


@pytest.mark.long
def test_a_name_server_that_has_missed_a_drain_learns_it_from_its_neighbour(machines):  # noqa: F811
    def answers(server):
        return resolve(machines, MACHINES[server])

    control, edge_token, token = init(machines)
    fleet = json.loads((machines.folder / "fleet.yaml").read_text())
    fleet["regions"].append({"name": "us", "country": "US", "addresses": [MACHINES["nyc-1"]]})
    (machines.folder / "fleet.yaml").write_text(json.dumps(fleet))
    machines.must("control", "meridian config apply fleet.yaml --yes")
    for name in ("fra-1", "nyc-1"):
        machines.start(name, f"meridian-edge --join {edge_token}")
    absent, _ = (machines.start(name, f"meridian-dns --join {token}") for name in NAME_SERVERS)
    absent.wait_for_error("receiving messages from neighbour")
    until(lambda: all(each["state"] == "up" for each in json.loads(machines.must("control", "meridian region list --output json"))["regions"]))
    until(lambda: answers("ns1") == answers("fra-2") != [])
    used, spare = ("eu", "nyc-1") if answers("ns1") == [MACHINES["fra-1"]] else ("us", "fra-1")
    absent.stop()
    machines.must("control", f"meridian region drain {used} --now")
    until(lambda: answers("fra-2") == [MACHINES[spare]])
    control.stop()
    machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: answers("ns1") == [MACHINES[spare]])


def test_a_removed_name_is_reported_while_resolvers_ask_for_it(machines):  # noqa: F811
    def ask(*labels):
        printed = machines.run("world", f"dig +tries=1 +timeout=1 @{MACHINES['ns1']} " + " ".join(f"{each}.cdn.test" for each in labels))
        return re.findall(r"status: (\w+)", printed.stdout)

    def reported():
        problems = json.loads(machines.run("control", "meridian status --output json").stdout)["problems"]
        return [(each["subject"], each["severity"]) for each in problems if each["kind"] == "host-not-served"]

    _, _, token = init(machines)
    apply(machines, "shop", "blog", "unused")
    machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: ask("shop", "blog") == ["NOERROR", "NOERROR"])
    apply(machines, "blog")
    until(lambda: ask("shop", "blog", "never") == ["NXDOMAIN", "NOERROR", "NXDOMAIN"] and reported())
    assert reported() == [("shop.cdn.test", "critical")]
    apply(machines, "shop", "blog")
    until(lambda: not reported())


def problems_of_kind(machines, kind):  # noqa: F811
    return [each for each in json.loads(machines.run("control", "meridian status --output json").stdout)["problems"] if each["kind"] == kind]


@pytest.mark.skipif(not shutil.which("unbound"), reason="no unbound")
def test_cname_keeps_resolving_after_its_site_and_zone_are_renamed(machines):  # noqa: F811
    def rename(site, zone):
        (machines.folder / "fleet.yaml").write_text(json.dumps({
            "regions": [{"name": "eu", "country": "DE", "addresses": [MACHINES["fra-1"]]}],
            "steering": {"zone": zone, "ttl": "1s", "name_servers": [{"name": f"ns1.{zone}", "addresses": [MACHINES["ns1"]]}]},
            "sites": [{"name": site, "hosts": ["www.example"], "origins": [{"url": f"http://{MACHINES['world']}:3000"}]}]}))
        machines.must("control", "meridian config apply fleet.yaml --yes")
        until(lambda: machines.run("world", f"dig +short +tries=1 +timeout=1 @{MACHINES['ns1']} {site}.{zone}").stdout.startswith("192"))

    def resolve():
        return machines.run("world", "dig +short +tries=1 @127.0.0.1 www.example").stdout.split()

    # The resolver's root zone delegates the first zone, and has the host's CNAME. Nothing is cached, so each query reaches ns1.
    (machines.folder / "root.zone").write_text(
        ". 60 SOA a. a. 1 60 60 60 60\n. 60 NS a.\nwww.example. 60 CNAME shop.cdn.test.\n"
        f"cdn.test. 60 NS ns1.cdn.test.\nns1.cdn.test. 60 A {MACHINES['ns1']}\n")
    (machines.folder / "unbound.conf").write_text(
        f'server:\n username: ""\n chroot: ""\n pidfile: ""\n directory: "{machines.folder}"\n use-syslog: no\n do-ip6: no\n'
        ' module-config: "iterator"\n cache-max-ttl: 0\n local-zone: "test." nodefault\n'
        'auth-zone:\n name: "."\n zonefile: "root.zone"\n for-downstream: no\n')
    _, _, token = init(machines)
    server = machines.start("ns1", f"meridian-dns --join {token}")
    machines.start("world", "unbound -d -c unbound.conf")
    rename("shop", "cdn.test")
    expected = ["shop.cdn.test.", MACHINES["fra-1"]]
    until(lambda: resolve() == expected)
    for site, zone in (("store", "cdn.test"), ("store", "edge.test")):
        rename(site, zone)
        assert [resolve() for _ in range(3)] == 3 * [expected]
    server.stop()
    machines.start("ns1", f"meridian-dns --join {token}").address()
    until(lambda: resolve() == expected)
    until(lambda: resolve() and [each for each in problems_of_kind(machines, "program-impaired") if "shop.cdn.test" in each["detail"]])
    assert not problems_of_kind(machines, "host-not-served")


def test_status_names_the_machines_that_the_control_node_refuses(machines):  # noqa: F811
    def refused():
        return {each["subject"]: each["detail"] for each in problems_of_kind(machines, "program-impaired") if "refuses" in each["cause"]}

    _, edge_token, dns_token = init(machines)
    machines.start("fra-1", f"meridian-edge --join {edge_token}").wait_for_error("is in force")
    machines.start("ns1", f"meridian-dns --join {dns_token}").wait_for_error("answering for the zone")
    namesake = machines.start("nyc-1", f"meridian-edge --join {edge_token} --name fra-1")
    revoke_name_server(machines, "ns1")
    until(lambda: len(refused()) == 2)
    assert "Another edge has the name fra-1" in refused()[f"edge at {MACHINES['nyc-1']}"]
    assert "revoked" in refused()[f"name server at {MACHINES['ns1']}"]
    namesake.stop()
    machines.start("nyc-1", f"meridian-edge --join {edge_token}")
    until(lambda: list(refused()) == [f"name server at {MACHINES['ns1']}"])
    machines.must("control", "meridian edge revoke fra-1")
    machines.start("fra-2", f"meridian-edge --join {edge_token} --name fra-1").wait_for_error("The edge fra-1 is revoked")


def start_two_regions(machines, *us_addresses):  # noqa: F811
    """Starts fra-1 and nyc-1. The clients in 192.0.2.0/24 belong to the second."""
    control = machines.start("control", "meridian-control init --config control.yaml")
    edge_token, dns_token = (control.wait_for(rf"meridian-{role} --join (\S+)")[1] for role in ("edge", "dns"))
    (machines.folder / "fleet.yaml").write_text(json.dumps({
        "regions": [{"name": "eu", "country": "DE", "addresses": [MACHINES["fra-1"]]}, {"name": "us", "country": "US", "addresses": us_addresses}],
        "places": [{"networks": ["192.0.2.0/24"], "country": "US"}],
        "steering": {"zone": "cdn.test", "ttl": "1s", "name_servers": [{"name": "ns1.cdn.test", "addresses": [MACHINES["ns1"]]}]},
        "sites": [{"name": "shop", "hosts": ["shop.test"], "origins": [{"url": f"http://{MACHINES['world']}:3000"}]}]}))
    machines.must("control", "meridian config apply fleet.yaml --yes")
    machines.start("world", f"{sys.executable} -m http.server --bind {MACHINES['world']} --directory world 3000")
    # An origin shows an edge's isolation only if it has answered that edge before.
    until(lambda: machines.run("world", f"curl -s http://{MACHINES['world']}:3000/").returncode == 0)
    for name in ("fra-1", "nyc-1"):
        machines.start(name, f"meridian-edge --join {edge_token}").wait_for_error("is in force")
    machines.start("ns1", f"meridian-dns --join {dns_token}")
    return control


def start_clients(machines, address):  # noqa: F811
    return machines.start("world", f"curl -s --rate 6/s --http1.0 -H Host:shop.test -o /dev/null http://{address}/?[1-900]")


@pytest.mark.long
def test_clients_at_one_address_of_an_edge_do_not_vouch_for_another(machines):  # noqa: F811
    def answer():
        return set(resolve(machines, MACHINES["ns1"], options="+subnet=192.0.2.0/24") or [])

    declared, second = MACHINES["nyc-1"], "198.51.100.12"
    machines.must("nyc-1", f"ip address add {second}/32 dev eth0")
    start_two_regions(machines, declared, second)
    clients = start_clients(machines, second)
    until(lambda: answer() == {declared, second})
    machines.must("nyc-1", f"ip rule add from {declared} ipproto tcp sport 80 blackhole")
    until(lambda: answer() == {second})
    clients.stop()


@pytest.mark.long
def test_region_that_admits_only_the_fleet_is_reported(machines):  # noqa: F811
    def resolve_and_report():
        resolve(machines, MACHINES["ns1"], options="+norecurse +subnet=192.0.2.0/24")
        return [each["subject"] for each in problems_of_kind(machines, "traffic-vanished") if "none arrives" in each["cause"]]

    closed = f"to {MACHINES['world']} ipproto tcp sport 80 blackhole"
    machines.must("nyc-1", f"ip rule add {closed}")
    start_two_regions(machines, MACHINES["nyc-1"])
    clients = [start_clients(machines, MACHINES[name]) for name in ("fra-1", "nyc-1")]
    until(lambda: resolve_and_report() == ["us"])
    machines.must("nyc-1", f"ip rule del {closed}")
    clients.append(start_clients(machines, MACHINES["nyc-1"]))
    until(lambda: not resolve_and_report())
    for each in clients:
        each.stop()


@pytest.mark.long
def test_edge_that_has_lost_the_fleet_and_the_origin_fails_its_health_url(machines):  # noqa: F811
    def health(edge):
        return machines.run("fra-2", f"curl -s -m 2 http://{MACHINES[edge]}/.well-known/meridian/health").stdout.strip()

    def change_rules(verb):
        for name in ("control", "fra-1", "ns1", "world"):
            machines.must(name, f"ip rule {verb} to {MACHINES['nyc-1']} blackhole")

    start_two_regions(machines, MACHINES["nyc-1"])
    until(lambda: machines.must("control", "meridian region list").count(" 1 of 1 ") == 4)  # votes and edges
    change_rules("add")
    until(lambda: health("nyc-1") == "region is dead")
    assert health("fra-1") == "ok"
    change_rules("del")
    until(lambda: health("nyc-1") == "ok")


@pytest.mark.long
def test_health_url_follows_the_votes_of_other_edges_without_a_control_plane(machines):  # noqa: F811
    def health(edge):
        return machines.run(edge, "curl -s -m 2 http://127.0.0.1/.well-known/meridian/health").stdout.strip()

    control = start_two_regions(machines, MACHINES["nyc-1"])
    until(lambda: machines.must("control", "meridian region list").count(" up ") == 2)
    control.stop()
    closed = f"from {MACHINES['nyc-1']} ipproto tcp sport 80 blackhole"
    machines.must("nyc-1", f"ip rule add {closed}")
    until(lambda: health("nyc-1") == "region is dead")
    assert health("fra-1") == "ok"
    machines.must("nyc-1", f"ip rule del {closed}")
    until(lambda: health("nyc-1") == "ok")


def test_name_server_restarts_without_a_route_to_the_control_plane(machines):  # noqa: F811
    _, _, token = init(machines)
    server = machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: resolve(machines, MACHINES["ns1"]))
    server.stop()
    machines.must("ns1", f"ip route del default && ip route add {MACHINES['world']} dev eth0")
    machines.start("ns1", f"meridian-dns --join {token}")
    until(lambda: resolve(machines, MACHINES["ns1"]))
