"""`meridian dns export`: the records send clients where the map does, and fail over to the next nearest region."""

import re
import subprocess

import pytest
import yaml
from conftest import PATIENCE_S, binary
from route53_model import HostedZone

EU, EU2, EAST, WEST, ASIA, BRAZIL = "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4", "192.0.2.5", "192.0.2.6"
FLEET = f"""
regions:
  - {{ name: eu, country: DE, addresses: [{EU}, {EU2}, "2001:db8::1"] }}
  - {{ name: us-east, country: US, location: [39.0, -77.5], addresses: [{EAST}, "2001:db8::3"], first_for: [PT] }}
  - {{ name: us-west, country: US, location: [45.8, -119.7], addresses: [{WEST}, "2001:db8::4"] }}
  - {{ name: asia, country: SG, addresses: [{ASIA}, "2001:db8::5"], weight: 75 }}
  - {{ name: brazil, country: BR, addresses: [{BRAZIL}, "2001:db8::6"] }}
health: {{}}
sites:
  - name: shop
    hosts: [example.test, "*.shop.example.test", shop.other.test]
    origins: [ {{ url: "http://10.0.0.1" }} ]
  - name: bank
    hosts: [bank.example.test]
    origins: [ {{ url: "http://10.0.0.1" }} ]
    serve_from: {{ countries: [US] }}
    region_redirect: {{ host: "{{region}}.{{host}}" }}
"""
BALANCED = """
regions:
  - { name: eu, country: DE, addresses: [eu.lb.test] }
  - { name: us, country: US, addresses: [us.lb.test] }
sites: [ { name: shop, hosts: [www.example.test], origins: [ { url: "http://10.0.0.1" } ] } ]
"""
# Name, location, failing addresses, expected addresses.
ANSWERS = [
    ("example.test", "EU-FR", [], {EU, EU2}),
    ("example.test", "EU-FR", [EU], {EU2}),
    ("example.test", "EU-FR", [EU, EU2], {EAST}),
    ("example.test", "EU-PT", [], {EAST}),
    ("example.test", "NA-US-NY", [], {EAST}),
    ("example.test", "NA-US-CA", [], {WEST}),
    ("example.test", "NA-US-CA", [WEST], {EAST}),
    ("example.test", "NA-US-NY", [EAST], {WEST}),
    ("example.test", "SA-AR", [BRAZIL], {EAST}),
    ("example.test", "NA-US-NY", [EU, EU2, EAST, WEST, BRAZIL], {ASIA}),
    ("*.shop.example.test", "SA-BR", [], {BRAZIL}),
    ("bank.example.test", "EU-FR", [], {EAST}),
    ("bank.example.test", "EU-FR", [EAST, WEST], set()),
    ("us-west.bank.example.test", "EU-FR", [], {WEST}),
    ("us-west.bank.example.test", "EU-FR", [WEST], {EAST}),
]


@pytest.fixture
def export(tmp_path):
    def run(fleet, form, *options, status=0):
        (tmp_path / "fleet.yaml").write_text(fleet)
        ran = subprocess.run([binary("meridian"), "dns", "export", "fleet.yaml", "--format", form, "--zone", "Example.test.", *options],
                             cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE_S)
        assert (ran.returncode != 0) == (status != 0), ran.stderr
        return ran
    return run


@pytest.fixture
def deploy(export, tmp_path):
    def run(zone, fleet, *options):
        export(fleet, "route53", "--to", "out", "--current", zone.listing(), *options)
        return zone.apply(tmp_path / "out")
    return run


def simple(name, kind, value):
    return {"Name": name, "Type": kind, "TTL": 300, "ResourceRecords": [{"Value": value}]}


def test_route53_records_follow_the_map_and_fail_over(deploy, tmp_path):
    kept = [simple("example.test.", "MX", "1 mail.example.test."), simple("mail.example.test.", "A", "192.0.2.99")]
    zone = HostedZone(tmp_path, [*kept, simple("example.test.", "A", "192.0.2.98"), simple("bank.example.test.", "CNAME", "old.test")])
    deploy(zone, FLEET)
    for name, where, down, expected in ANSWERS:
        assert set(zone.resolve(name, where, down)) == expected, (name, where, down)
    assert set(zone.resolve("example.test", "EU-FR", kind="AAAA")) == {"2001:db8::1"}
    divided = zone.resolve("example.test", "AS-SG")
    assert divided[ASIA] / sum(divided.values()) == pytest.approx(0.75, abs=0.02)
    assert all(record in zone.records.values() for record in kept)
    assert {check["ResourcePath"] for check in zone.checks.values()} == {
        "/.well-known/meridian/health/example.test", "/.well-known/meridian/health/bank.example.test"}


def test_route53_reexport_leaves_no_stale_records(deploy, tmp_path):
    changed = FLEET.replace(", first_for: [PT]", "").replace(WEST, "192.0.2.44")
    zone, fresh = HostedZone(tmp_path), HostedZone(tmp_path)
    deploy(zone, FLEET)
    assert deploy(zone, changed).count("no longer use the health check") == 2
    deploy(fresh, changed)
    assert zone.records == fresh.records
    deploy(zone, changed, "--site", "bank")
    assert zone.records == fresh.records


def test_route53_large_fleet_stays_within_limits(deploy, tmp_path):
    countries = "DE GB ES SE PL IT ZA NG KE AE IN SG JP AU BR CL MX US CA TR".split()
    regions = "".join(f"  - {{ name: r{i}, country: {code}, addresses: [192.0.2.{i + 1}] }}\n" for i, code in enumerate(countries))
    hosts = ", ".join(f"www{i}.example.test" for i in range(7))
    zone = HostedZone(tmp_path)
    deploy(zone, f"regions:\n{regions}sites: [ {{ name: s, hosts: [{hosts}], origins: [ {{ url: 'http://10.0.0.1' }} ] }} ]", "--shared-checks")
    assert len(zone.batches) >= 3
    assert set(zone.resolve("www6.example.test", "AS-JP")) == {"192.0.2.13"}
    assert {check["ResourcePath"] for check in zone.checks.values()} == {"/.well-known/meridian/health"}


def test_route53_host_names_become_cnames_or_aliases(deploy, export, tmp_path):
    zone = HostedZone(tmp_path)
    deploy(zone, BALANCED)
    assert set(zone.resolve("www.example.test", "EU-FR", ["eu.lb.test"], "CNAME")) == {"us.lb.test"}
    with_apex = BALANCED.replace("www.example.test", "www.example.test, example.test")
    assert "give --alias us.lb.test=ID" in export(with_apex, "route53", "--to", "out", status=1).stderr
    deploy(zone, with_apex, "--alias", "eu.lb.test=ZEU", "--alias", "us.lb.test=ZUS")
    assert set(zone.resolve("example.test", "EU-FR")) == {"eu.lb.test"}
    assert {kind for _, kind in zone.groups} == {"A"}


def octodns_answer(record, where, down):
    dynamic = record["dynamic"]
    pool = next(rule["pool"] for rule in dynamic["rules"] if where.startswith(tuple(rule.get("geos", [""]))))
    while pool:
        if values := {each["value"] for each in dynamic["pools"][pool]["values"]} - set(down):
            return values
        pool = dynamic["pools"][pool].get("fallback")
    return set()


def check_key_order(node):
    """octoDNS refuses keys that are not in natural order."""
    if isinstance(node, dict):
        assert list(node) == sorted(node, key=lambda key: [int(part) if part.isdigit() else part for part in re.split(r"(\d+)", key)])
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else []:
        check_key_order(child)


def test_octodns_records_follow_the_map_and_fail_over(export):
    ran = export(FLEET, "octodns", "--protocol", "http")
    zone = yaml.safe_load(ran.stdout)
    check_key_order(zone)
    for name, where, down, expected in ANSWERS:
        assert octodns_answer(zone[name.removesuffix("example.test").rstrip(".")][0], where, down) == expected, (name, where, down)
    for record in zone[""]:
        *located, default = record["dynamic"]["rules"]
        assert "geos" not in default and len({rule["pool"] for rule in located}) == len(located)
        lengths = [len(geo) for rule in located for geo in rule["geos"]]
        assert lengths == sorted(lengths, reverse=True)
        assert record["octodns"]["healthcheck"] == {
            "host": "example.test", "path": "/.well-known/meridian/health/example.test", "port": 80, "protocol": "HTTP"}
    assert "shop.other.test is not a name in the zone" in ran.stderr
    assert re.search(r"providers divide only the US.* CA\b", ran.stderr)
    assert octodns_answer(yaml.safe_load(export(BALANCED, "octodns").stdout)["www"][0], "EU-FR", []) == {"eu.lb.test."}


def test_bad_input_is_rejected_with_its_cause(export, tmp_path):
    (tmp_path / "example.test.yaml").write_text("www: mine\n")
    (tmp_path / "partial.json").write_text('{"ResourceRecordSets": [], "NextToken": "x"}')
    (tmp_path / "other.json").write_text('{"ResourceRecordSets": [{"Name": "other.test.", "Type": "SOA"}]}')
    route53 = ["route53", "--to", "out"]
    for fleet, options, error in [
        (BALANCED, ["route53"], "needs --to"),
        (BALANCED, ["octodns", "--to", "."], "was not written by this command"),
        (BALANCED, ["octodns", "--alias", "eu.lb.test=Z1"], "need --format route53"),
        (BALANCED, ["octodns", "--site", "nope"], "nope"),
        (BALANCED, [*route53, "--alias", "eu.lb.test"], "expected HOST=ID"),
        (BALANCED, [*route53, "--alias", "ap.lb.test=Z1"], "no region has this host name"),
        (BALANCED, [*route53, "--current", "partial.json"], "incomplete"),
        (BALANCED, [*route53, "--current", "other.json"], "of the zone other.test"),
        (BALANCED, [*route53, "--current", "fleet.yaml"], "fleet.yaml: "),
        (BALANCED.replace("eu.lb.test", EU), ["octodns"], "cannot mix"),
        (BALANCED.replace("[eu.lb.test]", "[]"), ["octodns"], "the region eu needs `addresses`"),
        (BALANCED.replace("www.example", "www.notexample"), ["octodns"], "no host of any site lies in the zone"),
    ]:
        assert error in export(fleet, *options, status=1).stderr
    assert (tmp_path / "example.test.yaml").read_text() == "www: mine\n" and not (tmp_path / "out").exists()


@pytest.mark.parametrize("count, warns", [(1, False), (200, True)])
def test_more_records_than_the_default_quota_cause_a_warning(export, count, warns):
    hosts = ", ".join(f"h{number}.example.test" for number in range(count))
    ran = export(FLEET.replace("shop.other.test", hosts), "route53", "--to", "out")
    assert ("default quota of 10000" in ran.stderr) == warns
