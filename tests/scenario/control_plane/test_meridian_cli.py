"""The command line tool against a real control plane."""

import concurrent.futures
import contextlib
import http.server
import json
import os
import socket
import stat
import subprocess
import threading
import time

import pytest
from conftest import PATIENCE_S, binary, in_time, until
from control import control, etcd, free_ports  # noqa: F401 - fixtures


@pytest.fixture
def meridian(tmp_path):
    """meridian(*arguments) -> the finished process; the login is the test's own."""
    environment = {**os.environ, "MERIDIAN_LOGIN": str(tmp_path / "login" / "login.json")}

    def run(*arguments, **options):
        return subprocess.run([binary("meridian"), *map(str, arguments)], env=environment, capture_output=True, text=True,
                              timeout=PATIENCE_S, **options)

    run.environment = environment
    return run


def log_in(meridian, node):
    node.admin()
    done = meridian("login", "--server", "http://%s:%d" % node.address, "--token-file", node.data / "admin.token")
    assert done.returncode == 0, done.stderr


def test_login_purge_log_state(control, meridian, tmp_path):
    node = control()
    early = meridian("state")
    assert early.returncode == 1 and "meridian login" in early.stderr
    log_in(meridian, node)
    assert stat.S_IMODE(os.stat(meridian.environment["MERIDIAN_LOGIN"]).st_mode) == 0o600
    purged = meridian("purge", "--tag", "product-42", "--url", "HTTP://Example.test")
    assert purged.returncode == 0 and purged.stdout == "purge 3 is in the log: 2 targets\n", purged
    once = [meridian("--output", "json", "purge", "--site", "shop", "--key", "k") for _ in range(2)]
    assert [json.loads(each.stdout)["repeated"] for each in once] == [False, True]
    log = meridian("log", "--kind", "purge")
    assert "first-admin from 127.0.0.1 at control-1" in log.stdout and '"tag":"product-42"' in log.stdout
    entries = [json.loads(line) for line in meridian("log", "--output", "json").stdout.splitlines()]
    assert [each["seq"] for each in entries] == [1, 2, 3, 4]
    assert "purges kept" in meridian("state").stdout
    assert json.loads(meridian("--output", "json", "state", "--at", "2").stdout)["purges"]["kept"] == 0
    refused = meridian("purge", "--url", "nonsense")
    assert refused.returncode == 1 and "targets[0].url" in refused.stderr
    assert meridian("state", "--at", "99").returncode == 1


def test_following(control, meridian):
    node = control()
    log_in(meridian, node)
    child = subprocess.Popen([binary("meridian"), "log", "--follow", "--after", "0", "--output", "json"],
                             env=meridian.environment, stdout=subprocess.PIPE, text=True)
    try:
        assert [json.loads(child.stdout.readline())["kind"] for _ in range(2)] == ["leader", "token"]
        meridian("purge", "--all")
        assert json.loads(child.stdout.readline())["payload"]["targets"] == [{"all": True}]
    finally:
        child.kill()
        child.wait()


def test_output_that_does_not_arrive(control, meridian):
    """`head` goes when it has enough, and a disk may be full."""
    node = control()
    log_in(meridian, node)
    child = subprocess.Popen([binary("meridian"), "log", "--follow", "--after", "0"], env=meridian.environment, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, text=True)
    try:
        assert child.stdout.readline()
        child.stdout.close()
        assert meridian("purge", "--all").returncode == 0
        assert child.wait(timeout=PATIENCE_S) == 0 and child.stderr.read() == ""
    finally:
        child.kill()
        child.wait()
        child.stderr.close()
    with open("/dev/full", "w") as full:
        made = subprocess.run([binary("meridian"), "token", "make", "--name", "ci", "--role", "viewer"], env=meridian.environment, stdout=full,
                              stderr=subprocess.PIPE, text=True, timeout=PATIENCE_S)
    assert made.returncode == 3 and "its output is lost" in made.stderr, made


def test_tokens(control, meridian, tmp_path):
    node = control()
    log_in(meridian, node)
    made = meridian("token", "make", "--name", "ci", "--role", "purger", "--site", "shop")
    assert made.returncode == 0 and made.stdout.startswith("mer_")
    listed = meridian("token", "list").stdout
    assert "ci" in listed and made.stdout.strip()[20:] not in listed
    # By standard input, never as an argument.
    other = {**meridian.environment, "MERIDIAN_LOGIN": str(tmp_path / "other.json")}
    server = "http://%s:%d" % node.address
    done = subprocess.run([binary("meridian"), "login", "--server", server, "--token-file", "-"], input=made.stdout,
                          env=other, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stderr
    refused = subprocess.run([binary("meridian"), "purge", "--all"], env=other, capture_output=True, text=True,
                             timeout=PATIENCE_S)
    assert refused.returncode == 1 and "some sites only" in refused.stderr and "--site" in refused.stderr
    assert meridian("token", "revoke", made.stdout[4:20]).returncode == 0
    again = subprocess.run([binary("meridian"), "state"], env=other, capture_output=True, text=True, timeout=PATIENCE_S)
    assert again.returncode == 1 and "does not know this token" in again.stderr and "meridian login" in again.stderr, again
    missing = meridian("login", "--server", server, "--token-file", tmp_path / "nowhere")
    assert missing.returncode == 1 and "nowhere: No such file" in missing.stderr, missing


@pytest.mark.long
def test_of_several_nodes_one_that_answers_is_asked(control, meridian):
    """One is gone, and one takes connections and says nothing."""
    gone = "http://127.0.0.1:%d" % free_ports(1)[0]
    node = control()
    node.admin()
    with socket.create_server(("127.0.0.1", 0)) as silent:
        servers = [gone, "http://127.0.0.1:%d" % silent.getsockname()[1], "http://%s:%d" % node.address]
        named = [word for server in servers for word in ("--server", server)]
        done = meridian("login", *named, "--token-file", node.data / "admin.token")
        assert done.returncode == 0 and done.stdout == f"logged in at {servers[2]}\n", done
        assert done.stderr.count("meridian: warning: ") == 2
        commands = (["state"], ["purge", "--tag", "a"], ["token", "make", "--name", "ci", "--role", "viewer"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for done in pool.map(lambda command: meridian(*command), commands):
                assert done.returncode == 0, done
    refused = meridian("login", "--server", gone, "--server", gone, "--token-file", node.data / "admin.token")
    assert refused.returncode == 3 and "logged in" not in refused.stdout
    assert meridian("state").returncode == 0, "the login before is kept"


def test_the_log_since_a_time(control, meridian):
    node = control()
    log_in(meridian, node)
    for i in range(5):
        assert meridian("purge", "--tag", f"t{i}").returncode == 0

    def listed(*options):
        done = meridian("--output", "json", "log", *options)
        assert done.returncode == 0, done
        return [json.loads(line) for line in done.stdout.splitlines()]

    entries = listed()
    assert listed("--since", "1h") == entries and listed("--since", "2020-01-01") == entries
    assert listed("--since", "2100-01-01 10:00") == []
    # A text names whole seconds.
    second = entries[-1]["time_ms"] // 1000
    text = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(second))
    assert listed("--since", text) == [each for each in entries if each["time_ms"] >= second * 1000]
    wrong = meridian("log", "--since", "yesterday")
    assert wrong.returncode == 2 and "a duration such as 2h, or a time in UTC" in wrong.stderr


def test_tokens_and_names(control, meridian):
    node = control()
    log_in(meridian, node)
    for name in ("ci", "nightly job"):
        assert meridian("token", "make", "--name", name, "--role", "viewer").returncode == 0
    assert meridian("names", "token").stdout == "ci\nfirst-admin\nnightly job\n"
    assert meridian("token", "revoke", "nightly job").returncode == 0
    assert meridian("names", "token").stdout == "ci\nfirst-admin\n"
    unknown = meridian("token", "revoke", "nightly job")
    assert unknown.returncode == 1 and "no token has the id or name 'nightly job'" in unknown.stderr
    assert meridian("names", "site").stdout == ""


def test_a_server_that_is_not_there(control, meridian):
    node = control()
    log_in(meridian, node)
    node.process.stop()
    gone = meridian("purge", "--tag", "a")
    assert gone.returncode == 3 and gone.stderr


class Forgetful(http.server.BaseHTTPRequestHandler):
    """A node that takes a purge, and then answers nothing but 503."""

    def say(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.say(200 if self.path == "/v1/state" else 503, b"{}")

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.say(201, b'{"seq":7,"targets":1}')

    def log_message(self, *_):
        pass


class Silent(Forgetful):
    """A node that knows one version, and does not say whether it has taken what it is sent: `keys`."""

    keys = []

    def do_GET(self):
        self.say(200, b'{"versions":[{"version":1}],"before":1}')

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/v1/config/plan":
            return self.say(200, b'{"version":2}')
        self.keys.append(self.headers["Idempotency-Key"])
        return self.say(503, b'{"detail":"Nobody knows."}')


class Frozen(Silent):
    """One that says nothing at all to a purge, until `thawed`."""

    thawed = threading.Event()

    def do_POST(self):
        self.keys.append(self.headers["Idempotency-Key"])
        self.thawed.wait(PATIENCE_S)


@pytest.fixture
def logged_in(meridian, tmp_path):
    """logged_in(Handler): the tool knows a server that answers so."""
    with contextlib.ExitStack() as stack:

        def log_in_at(handler):
            (tmp_path / "token").write_text("mer_x\n")
            server = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
            stack.callback(server.shutdown)
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            done = meridian("login", "--server", "http://127.0.0.1:%d" % server.server_port, "--token-file", tmp_path / "token")
            assert done.returncode == 0, done.stderr

        yield log_in_at


def test_a_purge_that_nobody_tells_of_is_in_the_log(meridian, logged_in):
    logged_in(Forgetful)
    purged = meridian("purge", "--tag", "a", "--wait", "--timeout", "1ms")
    assert purged.returncode == 4 and "the purge is in the log" in purged.stderr, purged


def test_the_receipt_of_a_replaced_log_proves_nothing(meridian, logged_in):
    class Replaced(Forgetful):
        receipts = [b'{"seq":7,"era":2,"edges":[],"complete":true}', b'{"seq":7,"era":1,"edges":[],"complete":false}']

        def do_GET(self):
            self.say(200, self.receipts.pop() if self.path == "/v1/purges/7" else b"{}")

    logged_in(Replaced)
    purged = meridian("purge", "--tag", "a", "--wait")
    assert purged.returncode == 4 and "may have lost the purge" in purged.stderr, purged


def test_a_lost_answer_comes_with_the_key_to_ask_again_with(meridian, logged_in, tmp_path):
    logged_in(Silent)
    document = tmp_path / "fleet.yaml"
    document.write_text('sites: [ { name: www, hosts: [a.test], origins: [ { url: "http://192.0.2.1" } ] } ]\n')
    for command in (["purge", "--tag", "a"], ["config", "apply", document, "--yes"], ["config", "rollback", "--yes"]):
        Silent.keys.clear()
        lost = meridian(*command)
        assert lost.returncode == 3 and len(Silent.keys) == 2, lost
        assert lost.stderr == f"meridian: Nobody knows; run the command again with --key {Silent.keys[0]}\n"
        assert meridian(*command, "--key", "mine").stderr.endswith("--key mine\n")


def test_a_frozen_node_holds_nobody_up_for_longer_than_asked(meridian, logged_in):
    logged_in(Frozen)
    Frozen.keys.clear()
    late = meridian("purge", "--tag", "a", "--wait", "--timeout", "1ms")
    Frozen.thawed.set()
    until(lambda: Frozen.keys)
    assert late.returncode == 3 and f"--key {Frozen.keys[0]}" in late.stderr, late
    assert len(Frozen.keys) == 1, "there is no time to ask again"


def test_a_log_moves_to_etcd_and_back(control, etcd, meridian, tmp_path):
    node = control("node-1", config="log_window: 100\n")
    log_in(meridian, node)
    admin = (node.data / "admin.token").read_text().strip()
    receipts = [node.ask("POST", "/v1/purges", {"tag": f"t{i}"}, admin, {"Idempotency-Key": f"k{i}"})[1] for i in range(350)]
    before = node.ask("GET", "/v1/state", token=admin)[1]
    assert node.ask("GET", "/v1/log?after=0", token=admin)[0] == 404, "the log has been compacted"
    shown = [json.loads(line)["seq"] for line in meridian("log", "--kind", "purge", "--output", "json").stdout.splitlines()]
    assert shown[0] > 3 and shown[-1] == before["seq"], "what is left of it is shown all the same"
    database = node.data / "log.db"
    busy = meridian("store", "migrate", "--from", f"sqlite:{database}", "--to", f"sqlite:{tmp_path}/other.db")
    assert busy.returncode == 3 and "another process has the file open" in busy.stderr
    node.process.stop()
    cluster = etcd(1)
    # The slash at its end, which the node's own file has, may be left out.
    place = "etcd:" + ",".join(cluster.clients) + "/moved"
    # Until etcd is up; asking again is harmless, as nothing is written before all can be read.
    end = time.monotonic() + PATIENCE_S
    while (moved := meridian("store", "migrate", "--from", f"sqlite:{database}", "--to", place)).returncode == 3:
        in_time(time.monotonic() < end, moved.stderr)
    assert moved.returncode == 0, moved.stderr
    twice = meridian("store", "migrate", "--from", f"sqlite:{database}", "--to", place)
    assert twice.returncode == 1 and "not empty" in twice.stderr
    stale = subprocess.run([binary("meridian-control"), "--listen", "127.0.0.1:0", "--data", node.data],
                           capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert stale.returncode != 0 and "log.db was moved to" in stale.stderr, stale.stderr
    there = control("node-2", config=f'etcd: {{ endpoints: ["{cluster.clients[0]}"], prefix: /moved/ }}\n')
    there.until_ready()
    after = there.ask("GET", f"/v1/state?at={before['seq']}", token=admin)[1]
    assert after == before
    # Keys, too; and the epoch goes on.
    assert there.ask("POST", "/v1/purges", {"tag": "t349"}, admin, {"Idempotency-Key": "k349"})[:2] == (
        200, {**receipts[349], "repeated": True})
    there.ask("POST", "/v1/purges", {"tag": "more"}, admin)
    now = there.ask("GET", "/v1/state", token=admin)[1]
    assert now["epoch"] > before["epoch"]
    there.process.stop()
    back = meridian("store", "migrate", "--from", place, "--to", f"sqlite:{tmp_path}/back/log.db")
    assert back.returncode == 3, "its folder is not there"
    (tmp_path / "node-3").mkdir()
    back = meridian("store", "migrate", "--from", place, "--to", f"sqlite:{tmp_path}/node-3/log.db")
    assert back.returncode == 0, back.stderr
    home = control("node-3")
    home.until_ready()
    assert home.ask("GET", f"/v1/state?at={now['seq']}", token=admin)[1] == now
