"""The probes of a name server decide where no edge can: after the loss of all regions, and for a new address."""

import json
import re
import resource
import subprocess
import time

import dns.message
import dns.query
import dns.rcode
import pytest

from conftest import PATIENCE_S, until
from lab_world import world  # noqa: F401  (fixture)

WORLD = """
regions: [ { name: eu, country: DE, edges: 1 }, { name: us, country: US, edges: 1 } ]
control: [eu]
name_servers: [us]
places: [ { name: berlin, country: DE, resolvers: [plain] }, { name: boston, country: US, resolvers: [plain] } ]
ttl: 1s
"""
EU, US, UNUSED = "198.18.1.100", "198.18.2.100", "198.18.2.102"

pytestmark = pytest.mark.long


@pytest.fixture(name="lab")
def healthy_lab(world, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    lab = world(WORLD)
    until(lambda: answers(lab) == [{EU}, {US}])
    return lab


def answers(lab):
    return [lab.ask(place, "plain") for place in ("berlin", "boston")]


def meridian(lab, *words):
    return subprocess.run([lab.state / "at", "eu", "meridian", *words], capture_output=True, text=True, check=True).stdout


def dead_regions(lab):
    return re.findall(r"(?m)^(\w+) +dead", meridian(lab, "region", "list"))


def await_outside_votes(lab):
    """A region that has never answered an observer may be behind a firewall, so its faults move nobody."""
    def has_outside_vote(name):
        votes = json.loads(meridian(lab, "--output", "json", "why", name))["now"]["votes"]
        return any(vote["region"] != name and vote["state"] == "up" for vote in votes)

    until(lambda: has_outside_vote("eu") and has_outside_vote("us"))


def is_served_in_eu(lab):
    """Without further clients, eu would take the end of the lab's own requests for a sign of its isolation."""
    return lab.get("berlin", EU) == 200


def test_first_region_that_returns_gets_all_clients(lab):
    """The lab's name server reaches the control node from another address than its listed one."""
    assert lab.say("fault edge-kill us") == ["ok"]
    until(lambda: dead_regions(lab) == ["us"])
    assert lab.say("fault edge-kill eu") == ["ok"]
    until(lambda: dead_regions(lab) == ["eu", "us"])
    assert lab.say("heal us") == ["ok"]
    until(lambda: answers(lab) == [{US}, {US}])
    until(lambda: dead_regions(lab) == ["eu"])


def test_a_restore_or_removal_that_will_not_last_gets_a_warning(lab):
    def warnings(*words):
        return subprocess.run([lab.state / "at", "eu", "meridian", *words], capture_output=True, text=True, check=True).stderr

    assert lab.say("fault edge-kill us") == ["ok"]
    until(lambda: dead_regions(lab) == ["us"])
    meridian(lab, "region", "drain", "us", "--force")
    assert "the region is dead" in warnings("region", "restore", "us")
    assert "eu-1 has just reported" in warnings("edge", "remove", "eu-1")


def test_new_address_that_does_not_answer_is_never_published(lab):
    document = lab.state / "fleet.yaml"
    document.write_text(document.read_text().replace(f'"{US}"', f'"{UNUSED}", "{US}"'))
    meridian(lab, "config", "apply", document, "--yes")

    def is_judged():
        assert UNUSED not in answers(lab)[1]
        return UNUSED in meridian(lab, "region", "list")

    until(is_judged)


def test_mistyped_only_address_of_a_region_gets_no_clients(lab):
    document = lab.state / "fleet.yaml"
    document.write_text(document.read_text().replace(f'"{US}"', f'"{UNUSED}"'))
    applied = subprocess.run([lab.state / "at", "eu", "meridian", "config", "apply", document, "--yes"], capture_output=True, text=True)
    assert f"is still at {US}" in applied.stdout + applied.stderr, applied

    def is_judged():
        assert answers(lab)[1] in ({US}, {EU})
        return UNUSED in meridian(lab, "region", "list")

    until(is_judged)
    assert answers(lab) == [{EU}, {EU}]


def test_the_last_addresses_that_serve_stay_until_a_configured_one_does(lab):
    document = lab.state / "fleet.yaml"
    original = document.read_text()
    mistyped = original.replace(f'"{EU}"', '"198.18.1.102"')
    document.write_text(mistyped.replace(f'"{US}"', f'"{UNUSED}"'))
    meridian(lab, "config", "apply", document, "--yes")

    def is_judged():
        assert answers(lab) == [{EU}, {US}]
        return UNUSED in meridian(lab, "region", "list")

    until(is_judged)
    assert lab.say("fault edge-kill eu") == ["ok"]
    until(lambda: answers(lab) == [{US}, {US}])
    assert lab.say("heal eu") == ["ok"]
    document.write_text(original.replace(f'"{US}"', f'"{UNUSED}"'))
    meridian(lab, "config", "apply", document, "--yes")
    until(lambda: answers(lab) == [{EU}, {EU}])


def test_a_region_that_refuses_connections_ranks_below_a_silent_one(world, tmp_path, monkeypatch):  # noqa: F811
    """The name server cannot tell the partition from the death of eu, and hears nobody else."""
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    fleet = world(WORLD.replace("edges: 1 } ]", "edges: 1 }, { name: ap, country: SG, edges: 1 } ]") + "origins: [ap]\n")
    until(lambda: answers(fleet) == [{EU}, {US}])
    await_outside_votes(fleet)
    assert fleet.say("fault edge-kill ap") == ["ok"]
    assert fleet.say("fault towards=us eu") == ["ok"]
    until(lambda: answers(fleet) == [{US}, {US}])
    assert fleet.say("fault edge-kill us") == ["ok"]
    until(lambda: answers(fleet) == [{EU}, {EU}])


def test_a_large_configuration_reaches_an_edge_behind_an_mtu_black_hole(lab):
    assert lab.say("fault larger-than=1280 us") == ["ok"]
    document = lab.state / "fleet.yaml"
    document.write_text(document.read_text().replace("hosts: [", "hosts: [" + "".join(f"host-{i}.lab.test, " for i in range(500))))
    meridian(lab, "config", "apply", document, "--yes")
    until(lambda: "version 2 of the fleet's configuration is in force" in (lab.state / "us-1" / "log").read_text())


def test_the_return_of_clients_is_shown_until_it_is_complete(world, tmp_path, monkeypatch):  # noqa: F811
    """The name server is outside us, because only one that has seen the outage ramps up."""
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    lab = world(WORLD.replace("name_servers: [us]", "name_servers: [eu]"))
    until(lambda: answers(lab) == [{EU}, {US}])
    await_outside_votes(lab)
    assert lab.say("fault partition us") == ["ok"]
    until(lambda: is_served_in_eu(lab) and dead_regions(lab) == ["us"] and answers(lab) == [{EU}, {EU}])
    assert lab.say("heal us") == ["ok"]
    until(lambda: re.search(r"(?m)^us has recovered, and may take \d+ % of its clients now and all from .* UTC\.$", meridian(lab, "region", "list")))
    until(lambda: "has recovered" not in meridian(lab, "why", "us"))
    until(lambda: answers(lab) == [{EU}, {US}])


def test_the_ramp_after_an_outage_that_the_leader_missed_is_shown_and_survives_a_restart(world, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    fleet = world(WORLD.replace("ttl: 1s", "ttl: 5s") + "origins: [us]\n")
    until(lambda: answers(fleet) == [{EU}, {US}])
    await_outside_votes(fleet)
    assert fleet.say("fault partition eu") == ["ok"]
    until(lambda: answers(fleet) == [{US}, {US}])
    # An outage of up to 10 s needs no ramp.
    seconds = set()
    until(lambda: seconds.add(int(time.monotonic())) or (answers(fleet) == [{US}, {US}] and len(seconds) > 12))
    assert fleet.say("heal eu") == ["ok"]

    def ramp():
        return json.loads(meridian(fleet, "--output", "json", "why", "eu"))["now"].get("ramp", {})

    # While the name server is silent, `why` shows the leader's map, which has a ramp if the edge was slow to start.
    earliest_end_ms = time.time() * 1000 + 9 * 5000
    until(lambda: ramp().get("until_ms", 0) > earliest_end_ms)
    before = ramp()
    assert fleet.say("fault dns-restart us") == ["ok"]
    log = fleet.state / "ns1" / "log"
    until(lambda: log.read_text().count("answering for the zone") == 2)
    # Two more steps outlast the last heartbeat of the old process.
    restarted = ramp()
    until(lambda: ramp().get("percent", 100) >= restarted.get("percent", 0) + 20)
    assert ramp().get("until_ms") == before["until_ms"], log.read_text() + meridian(fleet, "log", "--kind", "verdict")


def test_name_server_that_missed_a_configuration_leaves_its_dead_address(world, tmp_path, monkeypatch):  # noqa: F811
    """The observer in ap finds eu up, at an address that the name server does not know."""
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    lab = world(WORLD.replace("DE, edges: 1 }", "DE, edges: 2 }, { name: ap, country: SG, edges: 1 }"))
    second = "198.18.1.101"
    document = lab.state / "fleet.yaml"
    both = document.read_text()

    def apply_without(omitted):
        document.write_text(re.sub(rf'"{omitted}", |, "{omitted}"', "", both, count=1))
        meridian(lab, "config", "apply", document, "--yes")

    until(lambda: answers(lab)[0] == {EU, second})
    apply_without(second)
    until(lambda: answers(lab)[0] == {EU})
    assert lab.say("fault direction=out,towards=control us") == ["ok"]
    apply_without(EU)
    until(lambda: "version 3 " in (lab.state / "ap-1" / "log").read_text())
    assert answers(lab)[0] == {EU}
    assert lab.say("fault direction=in,at=first-edge eu") == ["ok"]
    until(lambda: EU not in answers(lab)[0])
    drain = [lab.state / "at", "eu", "meridian", "region", "drain", "ap", "--force"]
    until(lambda: "may not get this drain" in subprocess.run(drain, capture_output=True, text=True, check=True).stderr)
    apply = [*drain[:3], "config", "apply", document, "--yes", "--wait"]
    applied = subprocess.run(apply, capture_output=True, text=True)
    assert "may not get this version" in applied.stderr, applied


def test_name_server_that_missed_a_configuration_denies_no_name(world, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    lab = world(WORLD.replace("name_servers: [us]", "name_servers: [eu, us]"))
    servers = [each["address"].partition(":")[0] for each in lab.map["name_servers"]]

    def codes(label, kind="A"):
        query = dns.message.make_query(f"{label}.cdn.lab.test", kind)
        with lab.inside("boston"):
            return [dns.rcode.to_text(dns.query.udp(query, server, timeout=PATIENCE_S).rcode()) for server in servers]

    until(lambda: "receiving messages from neighbour" in (lab.state / "ns2" / "log").read_text())
    assert codes("blog") == ["NXDOMAIN", "NXDOMAIN"]
    assert lab.say("fault direction=out,towards=control us") == ["ok"]
    # An edge that falls silent during a roll-out halts it.
    until(lambda: "unreachable" in meridian(lab, "edge", "list"))
    document = lab.state / "fleet.yaml"
    document.write_text(document.read_text().replace("hosts: [", "hosts: [blog.cdn.lab.test, ", 1))
    meridian(lab, "config", "apply", document, "--yes")
    until(lambda: codes("blog") == ["NOERROR", "SERVFAIL"])
    assert codes("shop") == codes("shop", "TXT") == ["NOERROR", "NOERROR"]
    assert lab.say("heal us") == ["ok"]
    until(lambda: codes("blog") == ["NOERROR", "NOERROR"] and codes("none") == ["NXDOMAIN", "NXDOMAIN"])


def test_name_server_without_descriptors_accuses_nobody_and_still_fails_over(lab):
    await_outside_votes(lab)
    pid = lab.map["name_servers"][0]["pid"]
    limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    log = lab.state / "ns1" / "log"
    earlier = len(log.read_text())
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))
    try:
        until(lambda: len(re.findall("cannot observe region .*Too many open files", log.read_text())) >= 2)
        assert not re.search(r"observers find region \w+ dead", log.read_text()[earlier:])
        assert answers(lab) == [{EU}, {US}]
        assert lab.say("fault edge-kill us") == ["ok"]
        until(lambda: answers(lab) == [{EU}, {EU}])
    finally:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
    assert lab.say("heal us") == ["ok"]
    until(lambda: dead_regions(lab) == [])
