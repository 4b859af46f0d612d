"""meridian drill: what clients feel while a region of a lab has a fault."""

import json
import os
import re
import signal
import subprocess

import pytest
from conftest import PATIENCE_S, SOAK, binary, in_time
from mmdb_files import geoip2, mmdb
from small_lab import HOST, SmallLab
from test_meridian_cli import meridian  # noqa: F401  (fixture)

WORLD = """\
regions:
  - { name: eu, country: DE, edges: 1 }
  - { name: us, country: US, location: [39.0, -77.5], edges: 1 }
control: [us]
places:
  - { name: berlin, country: DE, resolvers: [subnet] }
  - { name: boston, country: US, location: [42.4, -71.1], resolvers: [subnet] }
"""
# Each phase outlasts a pause of a busy machine.
QUICK = ["--before", "2500ms", "--for", "3s", "--after", "500ms", "--rate", "20", "--path", "/"]


@pytest.fixture
def small_lab(tmp_path):
    lab = SmallLab(tmp_path / "lab")
    yield lab
    lab.close()


def test_a_killed_region_is_felt_by_its_clients_alone(meridian, small_lab, tmp_path):  # noqa: F811
    (tmp_path / "budget.yaml").write_text("old: { blackout: 100ms }\nbystanders: { errors: 0%, moved_without_need: 0 }\n")
    done = meridian("drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK, "--budget", tmp_path / "budget.yaml",
                    "--json", tmp_path / "report.json", "--html", tmp_path / "report.html")
    assert done.returncode == 6, done.stderr
    assert "meridian: over budget: old.blackout: " in done.stderr
    assert "bystanders" not in done.stderr
    assert small_lab.commands == ["fault kill eu", "heal eu"]

    report = json.loads((tmp_path / "report.json").read_text())
    said_s = float(re.match(r"eu was killed for ([\d.]+) s\.\n", done.stdout)[1])
    assert said_s == pytest.approx((report["heal_us"] - report["fault_us"]) / 1e6, abs=0.5)
    rows = {(row["place"], row["clients_with"]): row for row in report["rows"]}
    assert {row for row, figures in rows.items() if figures["failed"]} <= {("berlin", kind) for kind in ["new", "kept", "old"]}
    assert rows["berlin", "old"]["errors"].keys() <= {"no connection", "broken connection"}
    assert rows["berlin", "old"]["failed"] > rows["berlin", "new"]["failed"]
    assert rows["berlin", "new"]["moved"] == rows["berlin", "kept"]["moved"] == 1
    assert report["all"]["moved_without_need"] == rows["berlin", "old"]["moved"] == 0
    assert [event["what"] for event in report["time_line"]].count("fault") == 1
    assert "<title>Drill: eu, kill</title>" in (tmp_path / "report.html").read_text()


def test_clients_keep_a_replaced_answer_for_parts_of_its_ttl(meridian, small_lab):  # noqa: F811
    file = small_lab.folder / "world.json"
    world = json.loads(file.read_text())
    del world["places"][1]
    world["name_servers"] = [{"address": world["places"][0]["resolvers"][0]["address"]}]
    file.write_text(json.dumps(world))
    done = meridian("--output", "json", "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK)
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    moved = {move["cache_phase"]: move["at_us"] for move in report["moves"] if move["client_with"] == "new"}
    assert sorted(moved) == [0, 0.25, 0.5, 0.75, 1]
    assert moved[1] >= report["fault_us"] + 1_000_000  # the TTL
    assert 0 < report["hurt"]["median_us"] <= report["hurt"]["worst_us"]
    assert report["all"]["sent"] < report["all"]["requests"]


def test_an_access_log_sets_paths_and_shares(meridian, small_lab, tmp_path):  # noqa: F811
    (tmp_path / "geo.mmdb").write_bytes(mmdb({"81.0.0.0/8": geoip2("FR", "EU"), "82.0.0.0/8": geoip2("KR", "AS")}))
    file = small_lab.folder / "world.json"
    world = json.loads(file.read_text())
    world["geo"] = [str(tmp_path / "geo.mmdb")]
    world["places"][0]["country"], world["places"][1]["country"] = "DE", "JP"
    file.write_text(json.dumps(world))
    requests = [("81.0.0.1", "GET", "/fr", 200), ("81.0.0.2", "POST", "/cart", 200), ("82.0.0.1", "GET", "/gone", 404)] + 2 * [("82.0.0.2", "GET", "/kr", 200)]
    log = tmp_path / "access.json"
    log.write_text("".join(json.dumps({"client": client, "method": method, "host": HOST, "path": path, "status": status}) + "\n"
                           for client, method, path, status in requests) + '{"client": "8')
    command = ["--output", "json", "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK[:-2], "--log", log]
    done = meridian(*command)
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert set(small_lab.regions["eu"].paths) == {"/fr"} and set(small_lab.regions["ap"].paths) == {"/fr", "/gone", "/kr"}
    assert "4xx" not in report["all"]["errors"]
    assert report["notes"][0].endswith("berlin 25 %, tokyo 75 %.")
    assert f"Skipped 1 unreadable line, first {log}:6: not a JSON object." in report["notes"]

    log.write_text('192.0.2.1 - - [26/Dec/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 2\n')
    done = meridian(*command)
    assert done.returncode == 1 and f"{log}:1: not a JSON object" in done.stderr and "format: json" in done.stderr


def test_further_faults_begin_and_end_with_the_first(meridian, small_lab):  # noqa: F811
    done = meridian("drill", "region", "eu", "--network", "port=7", "--with", "delay=1s:ap", "--lab", small_lab.folder, *QUICK)
    assert done.stdout.startswith("eu had a network fault (port=7 with delay=1s:ap) for "), done.stderr
    assert small_lab.commands == ["check port=7 eu", "check delay=1s ap", "fault delay=1s ap", "fault port=7 eu", "warnings", "heal ap", "heal eu"]


def test_wrong_files_are_refused_before_the_drill(meridian, small_lab, tmp_path):  # noqa: F811
    for options in (["--budget", tmp_path / "missing"], ["--json", tmp_path / "report", "--html", tmp_path / "report"]):
        done = meridian("drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK, *options)
        assert (done.returncode, small_lab.commands) == (1, []), done.stderr


def test_ctrl_c_ends_the_fault_and_still_reports(small_lab):
    drill = subprocess.Popen([binary("meridian"), "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, "--before", "2500ms", "--for", "1h",
                              "--path", "/"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    with drill:
        assert any(line.startswith("With the fault") for line in drill.stderr)
        drill.send_signal(signal.SIGINT)
        said, _ = drill.communicate(timeout=PATIENCE_S)
    assert drill.returncode == 0
    assert small_lab.commands == ["fault kill eu", "heal eu"]
    assert "eu was killed for " in said and "The drill was interrupted." in said


def test_ctrl_c_before_the_fault_is_no_drill(small_lab):
    drill = subprocess.Popen([binary("meridian"), "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, "--before", "1h", "--path", "/"],
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    with drill:
        assert any(line.startswith("Without a fault") for line in drill.stderr)
        drill.send_signal(signal.SIGINT)
        said, errors = drill.communicate(timeout=PATIENCE_S)
    assert drill.returncode == 3 and said == "" and "no fault was injected" in errors
    assert small_lab.commands == []


def test_a_second_ctrl_c_does_not_wait_for_the_end_of_the_fault(small_lab):
    small_lab.may_heal.clear()
    drill = subprocess.Popen([binary("meridian"), "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, "--before", "2500ms", "--for", "1h",
                              "--path", "/"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    with drill:
        for said in ("With the fault", "Interrupted"):
            assert any(line.startswith(said) for line in drill.stderr)
            drill.send_signal(signal.SIGINT)
        said, _ = drill.communicate(timeout=PATIENCE_S)
    assert "The end of the fault is not confirmed." in said
    small_lab.may_heal.set()
    assert small_lab.healed.wait(PATIENCE_S)


def test_a_drill_that_is_killed_leaves_no_fault(small_lab):
    drill = subprocess.Popen([binary("meridian"), "drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, "--before", "2500ms", "--for", "1h",
                              "--path", "/"], stderr=subprocess.PIPE, text=True)
    with drill:
        assert any(line.startswith("With the fault") for line in drill.stderr)
        drill.kill()
    assert small_lab.healed.wait(PATIENCE_S)


def test_a_fleet_that_is_ill_already_gets_no_fault(meridian, small_lab):  # noqa: F811
    small_lab.regions["ap"].stop()
    done = meridian("drill", "region", "eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK)
    assert done.returncode == 1
    assert "the fleet is not ready for a drill: no client in tokyo gets a good answer: no connection" in done.stderr
    assert small_lab.commands == []


def test_what_is_wrong_is_named(meridian, small_lab, tmp_path):  # noqa: F811
    def refused(*arguments):
        done = meridian("drill", "region", *arguments)
        assert done.returncode in (1, 2)
        return done.stderr

    assert "the lab has no region 'us'; it has eu, ap" in refused("us", "--kind", "kill", "--lab", small_lab.folder)
    assert "start a lab with: meridian-lab" in refused("eu", "--kind", "kill", "--lab", tmp_path / "none")
    (tmp_path / "ended").mkdir()
    (tmp_path / "ended" / "world.json").write_text((small_lab.folder / "world.json").read_text())
    assert "no lab answers at " in refused("eu", "--kind", "kill", "--lab", tmp_path / "ended")
    assert "cannot write " in refused("eu", "--kind", "kill", "--lab", small_lab.folder, *QUICK, "--html", tmp_path / "none" / "report.html")
    assert small_lab.commands == []
    assert "--kind or --network is required" in refused("eu", "--lab", small_lab.folder)
    assert "'loss=30': expected a share" in refused("eu", "--network", "port=443,loss=30", "--lab", small_lab.folder)
    assert "--with: the lab has no region 'us'" in refused("eu", "--kind", "kill", "--with", "kill:us", "--lab", small_lab.folder)
    assert "are for labs" in refused("eu", "--network", "port=443")
    assert "fry" in refused("eu", "--kind", "fry", "--lab", small_lab.folder)
    assert "at most 5000000" in refused("eu", "--kind", "kill", "--lab", small_lab.folder, "--for", "10d")
    assert "no control plane" in refused("eu", "--kind", "drain", "--lab", small_lab.folder)


def test_a_world_of_its_own(meridian, tmp_path):  # noqa: F811
    """Takes some seconds: a whole fleet starts, and loses a region for two of them."""
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        pytest.skip("network namespaces and TUN devices need root")
    (tmp_path / "world.yaml").write_text(WORLD)
    done = meridian("--output", "json", "drill", "region", "eu", "--kind", "kill", "--world", tmp_path / "world.yaml", "--before", "3s",
                    "--for", "2s", "--after", "1s")
    in_time("was overloaded" not in done.stderr, done.stderr)
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert [note for note in report["notes"] if not note.startswith("Lab: ")] == []
    assert report["diagnosis"]["causes"][0]["label"] == "fault too short"
    rows = {(row["place"], row["clients_with"]): row for row in report["rows"]}
    assert rows["berlin", "old"]["affected"] and rows["berlin", "old"]["failed"] > 0
    assert not rows["boston", "old"]["affected"] and rows["boston", "old"]["moved"] == 0
    assert report["all"]["moved_without_need"] == 0
    assert report["hit_share"]["before"] > 0 and report["origin_requests_per_s"].keys() >= {"before", "during"}


@pytest.mark.skipif(not SOAK, reason="ten drills take seven minutes; set MERIDIAN_SOAK=1")
@pytest.mark.timeout(1200)
def test_the_result_does_not_depend_on_when_the_fault_begins(tmp_path):
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        pytest.skip("network namespaces and TUN devices need root")
    (tmp_path / "world.yaml").write_text(WORLD + "ttl: 10s\n")
    (tmp_path / "budget.yaml").write_text("new: { blackout: 8s }\n")
    results = []
    for before_s in range(6, 16):
        done = subprocess.run([binary("meridian"), "--output", "json", "drill", "region", "eu", "--kind", "kill", "--world", tmp_path / "world.yaml",
                               "--budget", tmp_path / "budget.yaml", "--before", f"{before_s}s", "--for", "18s", "--after", "1s"],
                              capture_output=True, text=True, timeout=4 * PATIENCE_S)
        assert done.returncode == 6, done.stderr
        results.append(json.loads(done.stdout)["hurt"])
        print(f"--before {before_s}s: {results[-1]}")
    worst = [each["worst_us"] for each in results]
    assert max(worst) <= 1.15 * min(worst), results
