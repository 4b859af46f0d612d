"""A control plane of three nodes on three real etcd servers, which are killed and stopped."""

import base64
import json
import os
import re
import signal
import subprocess
import threading
import time

import pytest
from conftest import PATIENCE_S, Late, binary, in_time
from control import control, etcd, first_token  # noqa: F401 - fixtures
from edge_link import until


def config(cluster):
    endpoints = ", ".join(f'"{client}"' for client in cluster.clients)
    return f"etcd: {{ endpoints: [{endpoints}], lease: 2s, timeout: 3s }}\ncommand_timeout: 6s\nheartbeat: 300ms\n"


def fleet(control, cluster):
    nodes = [control(f"node-{i}", config=config(cluster)) for i in range(3)]
    token = first_token(nodes)
    for node in nodes:
        node.until_ready()
        # A node may be ready before it has read the entry of the token.
        until(lambda: node.ask("GET", "/v1/state", token=token)[0] == 200)
    return nodes, token


def purge(node, token, name, key):
    return node.ask("POST", "/v1/purges", {"tag": name}, token, {"Idempotency-Key": key})


def purged(node, token, name):
    """Its seq in the log. An election of etcd may cost an answer: asked again with its key it is there once."""
    status = 503
    end = time.monotonic() + PATIENCE_S
    while status == 503:
        in_time(time.monotonic() < end, f"{name} was not purged")
        status, receipt, _ = purge(node, token, name, name)
    assert status in (200, 201), receipt
    return receipt["seq"]


def test_any_node_takes_commands_and_all_say_the_same(control, etcd):
    cluster = etcd(3)
    nodes, admin = fleet(control, cluster)
    stream = nodes[2].lines("/v1/stream", admin)
    assert stream.next()["event"] == "snapshot"
    seqs = [purged(nodes[i % 3], admin, f"t{i}") for i in range(9)]
    assert seqs == sorted(seqs) and len(set(seqs)) == 9
    deltas = [stream.next("delta") for _ in range(9)]
    assert [each["payload"]["targets"][0]["tag"] for each in deltas] == [f"t{i}" for i in range(9)]
    # Where an edge was with one node it goes on with another.
    other = nodes[0].lines(f"/v1/stream?after={deltas[3]['seq']}&chain={deltas[3]['chain']}", admin)
    assert [other.next("delta")["seq"] for _ in range(5)] == seqs[4:]
    # A key is one key everywhere.
    first = purge(nodes[0], admin, "once", "k")[1]
    assert purge(nodes[1], admin, "once", "k")[:2] == (200, {**first, "repeated": True})


def test_nodes_and_servers_die_and_nothing_acknowledged_is_lost(control, etcd):
    cluster = etcd(3)
    nodes, admin = fleet(control, cluster)
    stream = nodes[2].lines("/v1/stream", admin)
    acknowledged = {}
    wrong = []
    stop = threading.Event()

    def write(number, node):
        count = 0
        while not stop.is_set() and number in alive:
            name = f"w{number}-{count}"
            try:
                status, receipt, _ = purge(node, admin, name, name)
            except OSError:
                continue
            if status in (200, 201):
                acknowledged[name] = receipt["seq"]
                count += 1
            elif status != 503:
                # An assertion in a thread fails no test.
                wrong.append((name, status, receipt))

    alive = {0, 1, 2}
    writers = [threading.Thread(target=write, args=each) for each in enumerate(nodes)]
    for writer in writers:
        writer.start()

    def more(count):
        goal = len(acknowledged) + count
        waiting = threading.Event()
        for _ in range(PATIENCE_S * 20):
            if len(acknowledged) >= goal:
                return
            waiting.wait(0.05)
        raise Late(f"only {len(acknowledged)} of {goal} were acknowledged")

    more(30)
    cluster.kill(0)
    more(30)
    cluster.start(0)
    more(10)
    cluster.signal(1, signal.SIGSTOP)
    more(30)
    cluster.signal(1, signal.SIGCONT)
    alive.discard(0)
    nodes[0].process.signal(signal.SIGKILL)
    nodes[0].process.wait()
    more(30)
    stop.set()
    for writer in writers:
        writer.join(timeout=PATIENCE_S)
        assert not writer.is_alive()
    assert not wrong
    last = purged(nodes[1], admin, "last")
    # The log of the other node: every acknowledged purge once, at the seq that its receipt said.
    entries, after = [], 0
    while after < last:
        status, page, _ = nodes[2].ask("GET", f"/v1/log?after={after}&limit=1000", token=admin)
        assert status == 200
        # A new leader may have written an entry since.
        entries += [each for each in page["entries"] if each["seq"] <= last]
        after = page["next"]
    assert [each["seq"] for each in entries] == list(range(1, last + 1))
    epochs = [each["epoch"] for each in entries]
    assert epochs == sorted(epochs)
    logged = {}
    for each in entries:
        if each["kind"] == "purge":
            name = each["payload"]["targets"][0]["tag"]
            assert name not in logged, f"{name} was appended twice"
            logged[name] = each["seq"]
    for name, seq in acknowledged.items():
        assert logged.get(name) == seq
    # And so did the edge, in order, through all of it.
    assert stream.next()["event"] == "snapshot"
    seen = []
    while not seen or seen[-1]["seq"] < last:
        seen.append(stream.next("delta"))
    assert [each["seq"] for each in seen] == sorted(logged.values())
    assert all(seen[i]["prev"] == seen[i - 1]["seq"] for i in range(1, len(seen)))


def test_without_a_quorum_reads_and_streams_go_on_and_the_rest_is_said(control, etcd):
    cluster = etcd(3)
    nodes, admin = fleet(control, cluster)
    before = purged(nodes[0], admin, "before")
    stream = nodes[1].lines("/v1/stream", admin)
    while stream.next()["seq"] < before:
        pass
    for i in (0, 1):
        cluster.signal(i, signal.SIGSTOP)
    status, problem, fields = purge(nodes[1], admin, "lost?", "lost?")
    assert status == 503 and problem["type"] == "urn:meridian:problem:store-unavailable"
    assert fields["Retry-After"] == "1" and "retryable" not in problem
    until(lambda: nodes[1].ask("GET", "/readyz")[0] == 503)
    assert nodes[1].ask("GET", "/healthz")[0] == 200
    assert nodes[1].ask("GET", "/v1/state", token=admin)[1]["purges"]["kept"] == 1
    assert stream.next("heartbeat")["seq"] == before
    for i in (0, 1):
        cluster.signal(i, signal.SIGCONT)
    # Asked again with its key it is there once, whether it was the first time or not.
    seq = purged(nodes[1], admin, "lost?")
    assert stream.next("delta")["seq"] == seq
    until(lambda: nodes[2].ask("GET", "/readyz")[0] == 200 and nodes[2].ask("GET", "/v1/state", token=admin)[1]["seq"] >= seq)
    _, log, _ = nodes[2].ask("GET", "/v1/log?kind=purge", token=admin)
    assert [each["payload"]["targets"][0]["tag"] for each in log["entries"]] == ["before", "lost?"]


@pytest.mark.parametrize("arguments", ["token list", "logs"])
def test_command_waits_for_a_node_that_has_not_read_its_log(control, etcd, tmp_path, arguments):
    cluster = etcd(1)
    first = control("first", config=config(cluster))
    admin = first_token([first])
    cluster.signal(0, signal.SIGSTOP)
    node = control("starting", config=config(cluster))
    status, problem, _ = purge(node, admin, "early", "early")
    assert (status, problem["type"], problem.get("retryable")) == (503, "urn:meridian:problem:store-unavailable", True)
    login = tmp_path / "login.json"
    login.touch(0o600)
    login.write_text(json.dumps({"server": "http://%s:%d" % node.address, "token": admin}))
    environment = {**os.environ, "MERIDIAN_LOGIN": str(login)}
    with subprocess.Popen([binary("meridian"), *arguments.split()], cwd=tmp_path, env=environment, stderr=subprocess.PIPE, text=True) as command:
        until(lambda: int(re.search(r'answers_total\{status="5xx"\} (\d+)', node.ask("GET", "/metrics")[1])[1]) >= 2)
        cluster.signal(0, signal.SIGCONT)
        assert command.wait(PATIENCE_S) == 0, command.stderr.read()


def test_one_server_goes_on_when_the_others_are_lost_for_good(control, etcd):
    """As docs/operate/recovery.md says."""
    cluster = etcd(3)
    nodes, admin = fleet(control, cluster)
    before = purged(nodes[0], admin, "before")
    # The first server's answer waits until it has what a majority has. It notes on its disk that the purge is valid with the
    # entry behind it, at the latest.
    key = base64.b64encode(b"/").decode()
    assert cluster.ask("/v3/kv/put", {"key": key, "value": key})[0] == 200
    assert cluster.ask("/v3/kv/range", {"key": key})[0] == 200
    for i in range(3):
        cluster.kill(i)
    for node in nodes:
        node.process.stop()
    cluster.flags["force-new-cluster"] = "true"
    cluster.start(0)
    again = control("node-0", config=config(cluster))
    again.until_ready()
    assert purged(again, admin, "after") > before
    _, log, _ = again.ask("GET", "/v1/log?kind=purge", token=admin)
    assert [each["payload"]["targets"][0]["tag"] for each in log["entries"]] == ["before", "after"]


def test_a_quota_that_is_used_up_is_told_until_there_is_room(control, etcd):
    cluster = etcd(1, flags={"quota-backend-bytes": "4000000"})
    node = control(config=config(cluster))
    admin = node.admin()
    node.until_ready()
    first = purged(node, admin, "before")
    # Somebody else fills it, and nobody sends commands.
    status = 200
    for i in range(100):
        junk = {"key": base64.b64encode(b"junk-%d" % i).decode(), "value": base64.b64encode(os.urandom(200_000)).decode()}
        status, _ = cluster.ask("/v3/kv/put", junk)
        if status != 200:
            break
    assert status == 429
    until(lambda: node.ask("GET", "/readyz")[0] == 503)
    text = node.ask("GET", "/readyz")[1]
    assert "quota" in text and "etcdctl compact" in text and "etcdctl alarm disarm" in text
    node.process.wait_for_error("the log takes no commands: .*etcdctl defrag")
    status, problem, fields = purge(node, admin, "during", "during")
    assert (status, problem["type"]) == (503, "urn:meridian:problem:disk-full")
    assert "quota" in problem["detail"] and "nothing was changed" in problem["detail"] and fields["Retry-After"]
    # What the text tells to do, as etcdctl does it.
    everything = {"key": base64.b64encode(b"junk-").decode(), "range_end": base64.b64encode(b"junk.").decode()}
    revision = cluster.ask("/v3/kv/deleterange", everything)[1]["header"]["revision"]
    assert cluster.ask("/v3/kv/compaction", {"revision": revision, "physical": True})[0] == 200
    assert cluster.ask("/v3/maintenance/defragment", {})[0] == 200
    for alarm in cluster.ask("/v3/maintenance/alarm", {"action": "GET"})[1]["alarms"]:
        assert cluster.ask("/v3/maintenance/alarm", {**alarm, "action": "DEACTIVATE"})[0] == 200
    node.until_ready()
    assert purged(node, admin, "during") > first
