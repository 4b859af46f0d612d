"""The API, `meridian status`, `meridian doctor` and the metrics show one list of problems. The edges here only send reports."""

import contextlib
import http.client
import json
import re
import signal
import threading
import time

import pytest
from conftest import until
from control import control  # noqa: F401 - a fixture
from mmdb_files import mmdb
from secure_api import context_of
from test_doctor import ALONE, MAY_MOUNT, examine
from test_edges import OWN, OWN_AND_PATIENT, cluster  # noqa: F401 - a fixture too
from test_meridian_cli import meridian  # noqa: F401 - a fixture

APP = "https://192.0.2.1"
EXPIRED = {"kind": "origin-certificate-invalid", "site": "pay", "subject": APP, "cause": "The certificate expired on 2026-01-02.", "age_ms": 90_000}
PASSING = {"passed": 4, "failed": 0, "pending": 0}


def document(name_servers=()):
    steering = {"zone": "cdn.test", "name_servers": [{"name": f"ns{n}.cdn.test", "addresses": [f"127.0.0.{n}"]} for n in name_servers]}
    return json.dumps({"regions": [{"name": "eu", "location": [50, 9], "addresses": ["127.0.0.1"]}],
                       "sites": [{"name": name, "hosts": [f"{name}.test"], "origins": [{"url": APP}]} for name in ("pay", "shop", "blog")],
                       **({"steering": steering} if name_servers else {})})


def apply(at, text):
    status, answer, _ = at.ask("POST", "/v1/config", {"document": text}, {"If-Match": "*"})
    assert status == 201, answer
    # An edge that joined during the roll-out would halt it, because the scripted edges confirm no version.
    until(lambda: at.ask("GET", "/v1/rollout")[1]["state"] == "finished")


def problems(at, query=""):
    status, answer, _ = at.ask("GET", "/v1/problems" + query)
    assert status == 200, answer
    return answer


def kinds(at, query=""):
    return [each["kind"] for each in problems(at, query)["problems"]]


def log_in(meridian, at):  # noqa: F811
    done = meridian("login", "--server", "https://%s:%d" % at.node.address, "--token-file", at.node.data / "admin.token", "--ca", at.node.data / "ca.pem")
    assert done.returncode == 0, done.stderr


def series(at, name):
    """Returns a metric's values by their label text."""
    text = at.api.call(at.node.address, context_of(at.node.data / "ca.pem"), "GET", "/metrics", None, {}, True)[1]
    return {labels: float(value) for labels, value in re.findall(rf"^{name}{{(.*)}} (\S+)$", text, re.M)}


@contextlib.contextmanager
def reporting(at, *names):
    """Yields the members that each edge adds to its reports, by the edge's name. An edge without an entry is silent."""
    edges = {name: at.joined(name) for name in names}
    members = {name: {"checks": PASSING} for name in names}
    over = threading.Event()

    def report():
        while not over.wait(0.1):
            for name, more in list(members.items()):
                sent = {"sent_ms": int(time.time() * 1000) + more.get("ahead_ms", 0), **{key: each for key, each in more.items() if key != "ahead_ms"}}
                with contextlib.suppress(OSError, http.client.HTTPException):
                    edges[name].stays_connected = True
                    edges[name].report(1 << 40, **sent)

    reporter = threading.Thread(target=report)
    reporter.start()
    try:
        yield members
    finally:
        over.set()
        reporter.join()


def test_a_node_that_was_paused_does_not_trust_the_waiting_reports(cluster):  # noqa: F811
    at = cluster(base="tls: { own: true }\n")
    apply(at, document())
    with reporting(at, "fra-1"):
        until(lambda: problems(at)["status"] == "ok")
        at.node.process.signal(signal.SIGSTOP)
        resume_at = time.monotonic() + 8  # the node's own clock must pass `edge_silence` and one evaluation
        until(lambda: time.monotonic() > resume_at)
        at.node.process.signal(signal.SIGCONT)
        until(lambda: "was paused" in problems(at).get("why", ""))
        until(lambda: problems(at)["status"] == "ok")


def test_all_readers_show_the_same_problem(cluster, meridian):  # noqa: F811
    at = cluster(base=OWN_AND_PATIENT)
    log_in(meridian, at)
    apply(at, document())
    done = meridian("status")
    assert done.returncode == 9 and done.stdout.startswith("Status unknown\nThe control node has just started"), done
    with reporting(at, "fra-1", "fra-2") as members:
        until(lambda: problems(at)["status"] == "ok")
        done = meridian("status")
        print(done.stdout)
        assert done.returncode == 0 and done.stdout.startswith("All is well\n") and "8 passed, 0 failed" in done.stdout, done
        assert series(at, "meridian_control_fleet_status") == {'status="ok"': 1, 'status="problems"': 0, 'status="unknown"': 0}

        failed_check = {"kind": "check-failed", "site": "pay", "region": "eu", "subject": "pay.test", "cause": "Status 502."}
        members["fra-1"] = {"checks": PASSING, "problems": [EXPIRED, {**EXPIRED, "site": "shop"}]}
        members["fra-2"] = {"checks": {**PASSING, "failed": 1}, "problems": [EXPIRED, failed_check]}
        until(lambda: [(each["edge_names"], each["sites"]) for each in problems(at)["problems"]] == [(["fra-1", "fra-2"], ["pay", "shop"])])
        listed = problems(at)
        problem, = listed["problems"]
        assert (listed["status"], problem["severity"], problem["cause"], problem["regions"]) == ("problems", "critical", EXPIRED["cause"], ["eu"])
        assert listed["now_ms"] - problem["since_ms"] >= 90_000 and not problem["before"]
        assert at.ask("GET", "/v1/overview")[1]["findings"] == [problem]

        (labels, start), = series(at, "meridian_control_problem_start_timestamp_seconds").items()
        assert f'cause="{problem["cause"]}"' in labels and f'kind="{problem["kind"]}"' in labels and round(start * 1000) == problem["since_ms"]
        assert series(at, "meridian_control_outside_checks")['result="failed"'] == 1

        done = meridian("status")
        print(done.stdout)
        since = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(problem["since_ms"] // 1000))
        assert done.returncode == 8 and done.stdout.startswith("1 critical problem\n"), done
        for words in (problem["title"], problem["cause"], since, f"{APP}; sites pay, shop; region eu; edges fra-1, fra-2"):
            assert words in done.stdout
        assert json.loads(meridian("status", "--json").stdout)["problems"] == [problem]
        assert [meridian("status", "--site", site).returncode for site in ("shop", "blog", "misspelt")] == [8, 0, 9]

        if MAY_MOUNT:
            status, told = examine(prefix=ALONE, login=meridian.environment["MERIDIAN_LOGIN"])
            finding, = (each for each in told["findings"] if "kind" in each)
            assert status == 1 and finding["what"].startswith(problem["title"])
            assert (finding["means"], finding["next"], finding["since_ms"]) == (problem["cause"], problem["next_step"], problem["since_ms"])

        token = at.ask("POST", "/v1/tokens", {"name": "shop", "role": "purger", "sites": ["shop"]})[1]["token"]
        scoped = {"Authorization": f"Bearer {token}"}
        assert [each["sites"] for each in at.ask("GET", "/v1/problems", headers=scoped)[1]["problems"]] == [["shop"]]
        assert at.ask("GET", "/v1/problems?site=pay", headers=scoped)[0] == 403
        assert at.ask("GET", "/v1/problems?site=a&site=b")[0] == 400

        # A notice leaves the status as it is; a wrong clock and a kind of a later release do not.
        members["fra-1"] = {"checks": PASSING}
        members["fra-2"] = {"checks": PASSING, "problems": [{"kind": "geo-file-old", "subject": "/city.mmdb", "cause": "It is old."}]}
        until(lambda: kinds(at) == ["geo-file-old"])
        done = meridian("status")
        assert done.returncode == 0 and done.stdout.startswith("All is well (1 notice)\n"), done
        members["fra-2"] = {"ahead_ms": 600_000, "problems": [{"kind": "later-kind", "cause": "\x1b[2J"}]}
        until(lambda: kinds(at) == ["clock-wrong", "later-kind"])
        done = meridian("status")
        print(done.stdout)
        assert done.returncode == 8 and done.stdout.startswith("2 warnings\n") and "\x1b" not in done.stdout, done


def test_problems_of_a_silent_edge_do_not_count(cluster):  # noqa: F811
    at = cluster()
    with reporting(at, "fra-1") as members:
        members["fra-1"] = {"problems": [EXPIRED]}
        until(lambda: kinds(at) == [EXPIRED["kind"]])
    until(lambda: kinds(at) == ["edges-gone"])


@pytest.mark.long
def test_a_crash_loop_is_one_problem_until_it_stays_away(cluster, meridian):  # noqa: F811
    at = cluster(base=OWN_AND_PATIENT)
    log_in(meridian, at)
    apply(at, document())
    refused = {"kind": "origin-unreachable", "site": "pay", "subject": APP, "cause": "The origin refuses connections."}

    def severities():
        return [each["severity"] for each in problems(at)["problems"]]

    with reporting(at, "fra-1") as members:
        for pause_ms, between in ((6000, []), (6000, []), (0, ["warning"])):
            members["fra-1"] = {"checks": PASSING, "problems": [refused]}
            until(lambda: severities() == ["critical"])
            members["fra-1"] = {"checks": PASSING}
            until(lambda between=between: severities() == between)
            pause_end_ms = problems(at)["now_ms"] + pause_ms
            until(lambda end_ms=pause_end_ms: problems(at)["now_ms"] >= end_ms)
        done = meridian("status")
        print(done.stdout)
        assert done.returncode == 8 and "3 times" in done.stdout, done
        until(lambda: problems(at)["status"] == "ok")


def test_name_servers_are_listed_until_they_are_retired(cluster, start, tmp_path):  # noqa: F811
    at = cluster(base=OWN)
    apply(at, document([1, 2]))
    (tmp_path / "token").write_text(at.token)
    (tmp_path / "old.mmdb").write_bytes(mmdb({"81.0.0.0/8": {"country_code": "GB"}}, built=1_500_000_000))

    def states():
        return [each["state"] for each in problems(at)["name_servers"]]

    def name_server(number, more=""):
        (tmp_path / f"ns{number}").mkdir()
        file = tmp_path / f"ns{number}.yaml"
        file.write_text(f"listen: [ {{ address: 127.0.0.{number}:0 }} ]\n{more}\ncontrol: {{ servers: ['https://%s:%d'], data: ns{number}, "
                        f"token: token, ca: {at.node.data / 'ca.pem'} }}\n" % at.node.address)
        return start("meridian-dns", "--config", file)

    until(lambda: states() == ["unknown", "unknown"])
    first, second = name_server(1, "geo: { databases: [old.mmdb] }"), name_server(2)
    until(lambda: states() == ["up", "up"] and kinds(at) == ["geo-file-old"])
    assert "2017-07-14" in problems(at)["problems"][0]["cause"]
    first.signal(signal.SIGKILL)
    second.signal(signal.SIGKILL)
    until(lambda: kinds(at) == ["name-servers-dead"])
    assert series(at, "meridian_control_name_server_up") == {'name_server="ns1.cdn.test"': 0, 'name_server="ns2.cdn.test"': 0}
    apply(at, document([3]))
    until(lambda: states() == ["unknown"] and not kinds(at))
