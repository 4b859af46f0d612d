"""meridian drill all: every single failure of a fleet, each in a lab of its own."""

import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import tempfile

import pytest
from conftest import PATIENCE_S, binary, in_time, until
from reader import section

needs_lab = pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists("/dev/net/tun") or not shutil.which("unbound"),
                               reason="a lab needs root, TUN devices and unbound")

# Two regions, each too small for all clients. The only origin is in the shield's region.
FLAWED = """\
regions:
  - { name: eu, country: DE, capacity: 1000, addresses: [192.0.2.10] }
  - { name: us, country: US, capacity: 1000, addresses: [198.51.100.10] }
health: {}
steering: { load: 1500, ttl: 2s }
sites:
  - { name: shop, hosts: [shop.example.test], shield: eu, origins: [ { url: "http://10.0.1.5:8000" } ] }
"""


def command(folder, fleet, *arguments):
    (folder / "fleet.yaml").write_text(fleet)
    return [binary("meridian"), "drill", "all", "--fleet", folder / "fleet.yaml", "--json", folder / "report.json", *arguments]


def drill_all(folder, fleet, *arguments, patience_s=6 * PATIENCE_S):
    return subprocess.run(command(folder, fleet, *arguments), capture_output=True, text=True, timeout=patience_s)


def failures_in(folder):
    return {each["name"]: each for each in json.loads((folder / "report.json").read_text())["failures"]}


@needs_lab
def test_planted_flaws_are_named(tmp_path):
    done = drill_all(tmp_path, FLAWED, "--only", "kill:eu,overload,link-cut", "--before", "3s", "--for", "3s")
    in_time("kill:eu not judged" not in done.stderr, done.stderr)
    assert done.returncode == 6, done.stderr
    failures = failures_in(tmp_path)
    assert {name: each["reasons"] for name, each in failures.items()} == {
        "kill:eu": ["shield without fallback", "single origin region"], "link-cut": ["no third observer"],
        "overload:eu": ["too little spare capacity"], "overload:us": ["too little spare capacity"]}
    # Clients of the other region lose their uncacheable objects.
    assert failures["kill:eu"]["diagnosis"]["hurt_share"] > 0.5
    assert "get 500 requests/s more than their capacity" in " ".join(done.stdout.split())


@needs_lab
def test_ctrl_c_gives_a_partial_report_that_is_no_pass(tmp_path):
    fleet = FLAWED.replace("load: 1500", "load: 500")
    with subprocess.Popen(command(tmp_path, fleet, "--only", "kill,overload:eu", "--jobs", "1", "--for", "1h"), stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as drill:
        assert any(line.startswith("Trying 2 failures") for line in drill.stderr)
        drill.send_signal(signal.SIGINT)
        said, errors = drill.communicate(timeout=3 * PATIENCE_S)
    assert drill.returncode == 3, errors
    assert "survives 1 of 3 single failures. Not run, because of an interrupt: 2." in said
    assert failures_in(tmp_path)["kill:us"]["result"] == "not run"


@needs_lab
def test_a_drawn_failure_is_replayed_by_its_command(tmp_path):
    (tmp_path / "my fleet.yaml").write_text(FLAWED)
    listed = subprocess.run([binary("meridian"), "drill", "random", "--fleet", tmp_path / "my fleet.yaml", "--seed", "1", "--count", "3", "--before", "3s",
                             "--list"], capture_output=True, text=True, timeout=3 * PATIENCE_S)
    assert len(listed.stdout.splitlines()) == 3, listed.stderr
    words = shlex.split(listed.stdout.splitlines()[0])
    words[words.index("--for") + 1] = "1s"
    done = subprocess.run([binary(words[0]), *words[1:]], capture_output=True, text=True, timeout=3 * PATIENCE_S)
    in_time("not ready for a drill" not in done.stderr, done.stderr)
    assert done.stdout.startswith(f"{words[3]} had a network fault ({words[5]}"), done.stderr


def drill_region(folder, fleet, *arguments, status=0):
    (folder / "fleet.yaml").write_text(fleet)
    done = subprocess.run([binary("meridian"), "drill", "region", *arguments, "--fleet", folder / "fleet.yaml", "--before", "4s", "--after", "1s",
                           "--json", folder / "report.json"], capture_output=True, text=True, timeout=6 * PATIENCE_S)
    in_time("not ready for a drill" not in done.stderr and "was overloaded" not in done.stderr, done.stderr)
    assert done.returncode == status, done.stderr
    return " ".join(done.stdout.split())


@needs_lab
def test_faults_without_effect_and_other_sites_are_named(tmp_path):
    fleet = FLAWED + '  - { name: api, hosts: [api.example.test], origins: [ { url: "http://198.51.100.20:8000" } ] }\n'
    said = drill_region(tmp_path, fleet, "us", "--kind", "kill", "--for", "1s", "--with", "port=81:eu", "--with", "towards=origins,loss=1%:eu", status=3)
    assert "The fault port=81 in eu has matched no packet." in said
    assert "has spared the region's own origin" in said
    assert "Every origin of api is in us." in said


@needs_lab
@pytest.mark.parametrize("fault", [["--network", "towards=atlantis"], ["--kind", "kill", "--with", "towards=atlantis:eu"]])
def test_a_wrong_fault_is_refused_before_the_baseline(tmp_path, fault):
    (tmp_path / "fleet.yaml").write_text(FLAWED)
    done = subprocess.run([binary("meridian"), "drill", "region", "us", *fault, "--fleet", tmp_path / "fleet.yaml", "--before", "30m"],
                          capture_output=True, text=True, timeout=6 * PATIENCE_S)
    assert done.returncode == 1 and "atlantis" in done.stderr, done.stderr


@needs_lab
def test_a_fault_without_effect_proves_no_budget(tmp_path):
    (tmp_path / "budget.yaml").write_text("blackout: 1h\n")
    said = drill_region(tmp_path, FLAWED, "us", "--network", "port=81", "--for", "1s", "--budget", tmp_path / "budget.yaml", status=3)
    assert "unproven blackout" in said and "; a fault lacked its full effect" in said


@needs_lab
def test_a_site_without_a_region_exceeds_the_budget(tmp_path):
    fleet = FLAWED + '  - { name: bank, hosts: [bank.example.test], serve_from: { countries: [US] }, origins: [ { url: "http://10.0.1.5:8000" } ] }\n'
    (tmp_path / "budget.yaml").write_text("errors: 100%\n")
    said = drill_region(tmp_path, fleet, "us", "--kind", "kill", "--for", "1s", "--budget", tmp_path / "budget.yaml", status=6)
    assert "The figures cover only the site shop" in said
    assert "broken other sites Without us, 1 site would have no region: bank." in said


@needs_lab
@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGKILL])
def test_a_drill_that_ends_while_its_lab_starts_leaves_no_folder(tmp_path, ending):
    with tempfile.TemporaryDirectory() as folder:
        with subprocess.Popen(command(tmp_path, FLAWED), env={**os.environ, "TMPDIR": folder}, stderr=subprocess.DEVNULL) as drill:
            until(lambda: list(pathlib.Path(folder).glob("*/control")))
            drill.send_signal(ending)
        until(lambda: not os.listdir(folder))


@needs_lab
def test_an_expired_certificate_hurts_clients_with_new_connections(tmp_path):
    said = drill_region(tmp_path, FLAWED, "us", "--kind", "expired-certificate", "--https", "--for", "8s")
    # Clients with old answers fail from the reload of the certificate to the end of the fault.
    in_time("with old DNS answers" in said and "NO CONNECTION" in said, said)


@needs_lab
def test_only_name_server_leaves_its_region_when_that_loses_egress(tmp_path):
    """The origin is in the other region, which might be the one that refuses connections. Only its probes say that it serves."""
    servers = "zone: cdn.example.test, name_servers: [ { name: ns1.cdn.example.test, addresses: [198.51.100.53] } ]"
    said = drill_region(tmp_path, FLAWED.replace("load: 1500", "load: 500, " + servers), "us", "--kind", "lost-egress", "--for", "35s")
    in_time("The first DNS answer without us came after" in said, said)


def test_lab_that_does_not_start_is_an_error(tmp_path):
    done = drill_all(tmp_path, FLAWED.replace("capacity", "capacty"))
    assert done.returncode == 3 and done.stdout == ""
    assert "the lab did not start" in done.stderr and "capacty" in done.stderr
    done = subprocess.run([binary("meridian"), "drill", "all"], capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 1 and "--fleet" in done.stderr


@needs_lab
@pytest.mark.skipif(os.environ.get("MERIDIAN_SOAK") != "1", reason="takes ten minutes; set MERIDIAN_SOAK=1")
@pytest.mark.timeout(3600)
def test_fleet_of_the_guide_survives_every_failure(tmp_path):
    fleet = re.search(r"```yaml\n(.*?)```", section("start/drill.md", "Describe a fleet"), re.S)[1]
    done = drill_all(tmp_path, fleet, "--https", "--skip", "flap:eu", patience_s=3600)
    assert done.returncode == 0, done.stdout + done.stderr
    assert len({each["kind"] for each in failures_in(tmp_path).values()}) == 23
