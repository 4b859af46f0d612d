"""Which region serves whom, by the fleet's document alone: the map, what a change would move, and why a client goes where."""

import json

import pytest
from mmdb_files import SAMPLES
from test_meridian_cli import meridian  # noqa: F401  (fixture)

FLEET = """\
regions:
  - {{ name: eu-west, country: IE, location: [53.3, -6.3], capacity: {eu}, addresses: [192.0.2.10] }}
  - {{ name: us-east, country: US, location: [39.0, -77.5], capacity: 20000, addresses: [192.0.2.20]{us} }}
  - {{ name: ap-south, country: SG, location: [1.3, 103.8], capacity: 20000, addresses: [192.0.2.30] }}
steering: {{ load: {load} }}
places:
  - {{ networks: [10.1.0.0/16], country: DE, region: ap-south }}
sites:
  - {{ name: shop, hosts: ["*.shop.test"], origins: [ {{ url: "http://10.0.0.1" }} ] }}
  - name: bank
    hosts: [bank.test]
    origins: [ {{ url: "http://10.0.0.1" }} ]
    serve_from: {{ countries: [{bank}] }}
    region_redirect: {{ host: "{{region}}.{{host}}", enabled: true }}
"""
BRITISH, SWEDISH = "81.2.69.142", "89.160.20.112"


@pytest.fixture
def document(tmp_path):
    """document(name, **values) -> a file with the fleet, with other values where they are given."""
    def write(name="fleet.yaml", **values):
        file = tmp_path / name
        file.write_text(FLEET.format(**{"eu": 20000, "us": "", "bank": "IE", "load": 24000, **values}))
        return file
    return write


@pytest.fixture
def places(tmp_path):
    file = tmp_path / "city.mmdb"
    file.write_bytes(SAMPLES["city"])
    return file


def rows(text):
    """The cells of a table, by the first one of each row."""
    return {line.split()[0]: line for line in text.splitlines() if line.strip()}


def test_the_map_says_whom_each_region_serves(meridian, document):  # noqa: F811
    shown = meridian("map", "show", document())
    assert shown.returncode == 0, shown.stderr
    lines = rows(shown.stdout)
    assert "of 20000/s" in lines["eu-west"] and "km" in lines["eu-west"]
    assert "IN" in lines["ap-south"] and "US" in lines["us-east"]

    areas = rows(meridian("map", "show", document(), "--areas").stdout)
    assert "eu-west (" in areas["BE"] and "ap-south (" in areas["KH"]
    fenced = rows(meridian("map", "show", document(), "--areas", "--site", "bank").stdout)
    assert "eu-west (" in fenced["KH"]

    answer = json.loads(meridian("--output", "json", "map", "show", document()).stdout)
    assert sum(region["load"] for region in answer["regions"]) == pytest.approx(24000, abs=3)
    assert [region["name"] for region in answer["map"]["regions"]] == ["ap-south", "eu-west", "us-east"]


def test_a_region_can_be_imagined_away(meridian, document):  # noqa: F811
    dead = meridian("map", "show", document(), "--dead", "us-east")
    assert " 0.0 % " in rows(dead.stdout)["us-east"]
    refused = meridian("map", "show", document(eu=1000, bank="IE, US"), "--drain", "ap-south")
    assert refused.returncode == 1
    assert "ap-south serves " in refused.stderr and "are too many" in refused.stderr
    only = meridian("map", "show", document(), "--drain", "eu-west")
    assert only.returncode == 1 and "no other region may serve" in only.stderr
    misspelt = meridian("map", "show", document(), "--dead", "us-esat")
    assert misspelt.returncode == 1 and "it has eu-west, us-east, ap-south" in misspelt.stderr


def test_every_what_if_names_the_sites_without_a_region(meridian, document):  # noqa: F811
    one, two = document(), document("two.yaml", bank="IE, US", load=100)
    for words in (["show", one, "--dead", "eu-west"], ["show", one, "--dead", "eu-west", "--areas"], ["diff", one, "--weights", "eu-west=0"],
                  ["show", two, "--drain", "us-east", "--dead", "eu-west"]):
        assert "1 site would have no region: bank." in meridian("map", *words).stdout, words
        assert json.loads(meridian("--output", "json", "map", *words).stdout)["sites_without_region"] == ["bank"]
    for words in ([one, "--drain", "eu-west"], [two, "--drain", "us-east", "--drain", "eu-west"]):
        assert "1 site would have no region: bank" in meridian("map", "show", *words).stderr
    refusals = [meridian("map", "show", one, "--drain", "eu-west", flag, "us-east", flag, "ap-south").stderr for flag in ("--drain", "--dead")]
    assert all("With all given regions out, 2 sites would have no region" in each for each in refusals), refusals
    assert "no region" not in meridian("map", "show", two, "--dead", "eu-west").stdout


def test_a_diff_says_who_would_move(meridian, document, places, tmp_path):  # noqa: F811
    assert meridian("map", "diff", document(), document("same.yaml")).stdout == "nobody would move\n"
    people = meridian("map", "diff", document(), "--weights", "us-east=0")
    assert people.returncode == 0, people.stderr
    assert "people" in people.stdout.splitlines()[0]
    assert "us-east" in rows(people.stdout)

    log = tmp_path / "access.json"
    lines = [{"client": BRITISH, "site": "shop"}] * 3 + [{"client": SWEDISH, "site": "shop"}, {"client": BRITISH, "site": "bank"}]
    log.write_text("".join(json.dumps(line) + "\n" for line in lines) + "torn {\n")
    old = document(load=2400)
    moved = document("new.yaml", us=", first_for: [GB]", bank="IE, US", load=2400)
    counted = meridian("map", "diff", old, moved, "--log", log, "--geo", places)
    assert counted.returncode == 0, counted.stderr
    assert counted.stdout.startswith("2 of 3 clients in the log would move (66.7 %), with 80.0 % of the requests; 1 lines")
    answer = json.loads(meridian("--output", "json", "map", "diff", old, moved, "--log", log, "--geo", places).stdout)
    assert answer["moves"] == [{"from": "eu-west", "to": "us-east", "clients": 2, "requests": 4}]

    combined = tmp_path / "access.log"
    combined.write_text(f'{BRITISH} - - [21/Dec/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 5 "-" "-"\n')
    assert "1 of 1 clients" in meridian("map", "diff", old, moved, "--log", combined, "--geo", places).stdout
    line = combined.read_text()
    combined.write_text(line, "utf-8-sig", newline="\r\n")
    assert "1 of 1 clients" in meridian("map", "diff", old, moved, "--log", combined, "--geo", places).stdout
    combined.write_text(line, "utf-16")
    assert "is in UTF-16" in meridian("map", "diff", old, moved, "--log", combined, "--geo", places).stderr


def test_a_diff_says_what_it_lacks(meridian, document, places, tmp_path):  # noqa: F811
    empty = tmp_path / "empty.json"
    empty.write_text("")
    packed = tmp_path / "access.json.gz"
    packed.write_bytes(b"\x1f\x8b\x08\x00")
    for arguments, said in [
        ([], "there is nothing to compare with"),
        (["--weights", "eu=50"], "--weights eu=50: must be a region of the document"),
        (["--weights", "eu-west=101"], "0 to 100"),
        (["--weights", "eu-west=50", "--log", empty, "--geo", places], "names no client"),
        (["--weights", "eu-west=50", "--log", packed, "--geo", places], "is compressed"),
        (["--weights", "eu-west=50", "--log", empty, "--geo", empty], "empty.json"),
    ]:
        refused = meridian("map", "diff", document(), *arguments)
        assert refused.returncode == 1 and said in refused.stderr, (arguments, refused.stderr)


def test_explain_names_the_rule(meridian, document, places):  # noqa: F811
    def explained(url, client, *more, **values):
        done = meridian("explain", url, "--client", client, "--fleet", document(**values), "--geo", places, *more)
        assert done.returncode == 0, done.stderr
        return done.stdout

    near = explained("https://www.shop.test/a?b", BRITISH)
    assert "GB" in near and "eu-west" in near and "this region is the nearest" in near
    fenced = explained("bank.test", BRITISH, bank="SG")
    assert "ap-south" in fenced and "not eu-west" in fenced and "serve_from" in fenced
    assert "send the client to ap-south.bank.test" in fenced
    sent = explained("https://ap-south.bank.test/a", BRITISH, bank="SG, IE")
    assert "ap-south" in sent and "the name of the site in this region" in sent and "redirect" not in sent
    assert "eu-west" in explained("ap-south.bank.test", BRITISH), "the region may not serve the site any more"
    assert "`first_for`" in explained("www.shop.test", BRITISH, us=", first_for: [GB]")
    assert "`places`" in explained("www.shop.test", "10.1.2.3")
    assert "unknown; --geo FILE" in explained("www.shop.test", "192.0.2.1")
    answer = json.loads(explained("www.shop.test", SWEDISH, "--output", "json"))
    assert answer["region"] == "eu-west" and answer["site"] == "shop"

    for url, client, said in [("nobody.test", BRITISH, "no site in"), ("http://", BRITISH, "has no host"),
                              ("www.shop.test", "www", "is not an address")]:
        refused = meridian("explain", url, "--client", client, "--fleet", document())
        assert refused.returncode == 1 and said in refused.stderr


def test_a_site_without_a_region_is_refused(meridian, document):  # noqa: F811
    refused = meridian("config", "check", document(bank="FR"))
    assert refused.returncode == 1
    assert "fleet.yaml:13:" in refused.stderr and "leaves the site without a region" in refused.stderr
