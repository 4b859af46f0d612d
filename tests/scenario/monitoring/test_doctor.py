"""`meridian doctor` finds each fault that is planted here, says nothing else, and is silent where nothing is wrong. Limits, disks and
programs are real: a namespace or a control group of the test's own holds what must not happen to the machine."""

import contextlib
import dataclasses
import glob
import json
import os
import pathlib
import signal
import subprocess

import pytest
from certificates import Authority
from conftest import PATIENCE_S, ROOT, Process, binary, is_sanitized, until
from control import Control, control, free_ports  # noqa: F401 - a fixture too
from edge_client import Client
from edge_fixtures import *  # noqa: F401,F403 - fixtures
from edge_fixtures import Edge, end_successor
from memcached_server import Memcached
from scripted_origin import Gate, ScriptedOrigin
from test_edge_joins import joining  # noqa: F401 - a fixture
from test_edges import cluster  # noqa: F401 - a fixture

# Sees no other program of this machine.
ALONE = ["unshare", "--pid", "--fork", "--mount-proc"]
MAY_MOUNT = os.geteuid() == 0 and subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode == 0
FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketime.so.1")), None)


def in_shell(commands: str) -> list[str]:
    """What stands behind it runs after these commands."""
    return ["sh", "-ec", f'{commands}\nexec "$@"', "sh"]


def mounted(commands: str) -> list[str]:
    if not MAY_MOUNT:
        pytest.skip("mounting needs root")
    return ["unshare", "--mount", *in_shell(commands)]


def examine(*arguments, prefix=(), login="/nonexistent") -> tuple[int, dict]:
    done = subprocess.run([*map(str, prefix), binary("meridian"), "--output", "json", "doctor", *map(str, arguments)], capture_output=True, text=True,
                          timeout=PATIENCE_S, env={**os.environ, "MERIDIAN_LOGIN": str(login)})
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def found(answer: dict) -> dict[str, str]:
    """The checks that have found something, with the level."""
    return {each["check"]: each["level"] for each in answer["findings"] if each["level"] != "unknown"}


def unknown(answer: dict) -> str:
    """What could not be checked."""
    return "\n".join(each["what"] for each in answer["findings"] if each["level"] == "unknown")


def expect(answer: tuple[int, dict], check: str, level: str, *words: str) -> None:
    """Exactly this check has found something, and says what it means and what to do."""
    status, told = answer
    assert found(told) == {check: level}, told
    assert status == (1 if level == "wrong" else 0)
    finding = next(each for each in told["findings"] if each["check"] == check and each["level"] == level)
    assert finding["means"].endswith(".") and finding["next"].endswith(".")
    for word in words:
        assert word in finding["what"] + " " + finding["means"], finding


# --- a configuration and what it names

@dataclasses.dataclass
class Neighbours:
    """Servers that an edge needs; all of them are fine."""
    origin: ScriptedOrigin
    node: Control
    memcached: Memcached
    edge: Edge


@pytest.fixture(scope="module")
def neighbours(tmp_path_factory):
    folder = tmp_path_factory.mktemp("neighbours")
    origin, memcached = ScriptedOrigin(), Memcached()
    other = Process([binary("meridian-edge"), "--listen", "127.0.0.1:0", "--origin", origin.url])
    data = folder / "control-1"
    node = Process([binary("meridian-control"), "--listen", "127.0.0.1:0", "--data", data])
    try:
        made = Neighbours(origin, Control(node, data), memcached, Edge(other))
        made.node.until_ready()
        yield made
        assert (node.stop(), other.stop()) == (0, 0)
    finally:
        for process in (node, other):
            if process.child.poll() is None:
                process.child.kill()
        memcached.close()
        origin.close()


class Machine:
    """The configuration of an edge that uses all that there is, as a dictionary, and its files."""

    def __init__(self, folder: pathlib.Path, near: Neighbours):
        self.folder, self.near = folder, near
        self.file = folder / "edge.yaml"
        self.authority = Authority(folder)
        self.disk = folder / "disk"
        self.disk.mkdir()
        clients, edges = free_ports(2)
        certificate, key = self.issue("site")
        self.config = {
            "workers": 1,
            "listen": [{"address": f"127.0.0.1:{clients}", "tls": {"certificate": certificate, "key": key}}, {"address": f"127.0.0.1:{edges}"}],
            "admin": {"address": "127.0.0.1:%d" % free_ports(1)[0]},
            "cache": {"ram": "16MiB", "fills": "16MiB", "memcached": {"servers": [f"127.0.0.1:{near.memcached.port}"]},
                      "ssd": {"path": str(self.disk), "size": "64MiB", "write_buffer": "4MiB", "read_buffer": "4MiB"}},
            "peers": {"self": "e1", "members": [{"name": "e1", "address": f"127.0.0.1:{edges}"},
                                                {"name": "e2", "address": "%s:%d" % near.edge.address}]},
            "sites": [{"name": "shop", "hosts": ["www.example.test", "*.shop.test"], "origins": [{"url": near.origin.url}]}],
        }

    def issue(self, name, addresses="DNS:www.example.test,DNS:*.shop.test", days=30):
        return [str(file) for file in self.authority.issue(name, addresses=addresses, days=days)]

    def show(self, name, **options):
        """Clients get another certificate."""
        self.config["listen"][0]["tls"] = dict(zip(("certificate", "key"), self.issue(name, **options)))

    def follow(self, url):
        """Sites and edges come from a control plane now."""
        data = self.folder / "data"
        data.mkdir()
        self.config["control"] = {"servers": [url], "data": str(data)}
        self.config["allow_files"] = []
        del self.config["peers"]

    def write(self) -> pathlib.Path:
        self.file.write_text(json.dumps(self.config))  # which is valid YAML
        return self.file

    def examine(self, prefix=()) -> tuple[int, dict]:
        return examine("--file", self.write(), prefix=prefix)


@pytest.fixture
def machine(tmp_path, neighbours):
    return Machine(tmp_path, neighbours)


@contextlib.contextmanager
def refusing():
    """An address at which nobody listens."""
    port, = free_ports(1)
    yield f"127.0.0.1:{port}"


def test_silence_about_a_sound_configuration(machine):
    file = machine.write()
    done = subprocess.run([binary("meridian"), "doctor", "--file", file], capture_output=True, text=True, timeout=PATIENCE_S)
    assert (done.returncode, done.stdout, done.stderr) == (0, f"nothing is wrong with {file}\n", "")
    machine.follow("http://%s:%d" % machine.near.node.address)
    assert found(machine.examine()[1]) == {}


def test_few_open_files(machine):
    expect(machine.examine(["prlimit", "--nofile=1000:1000"]), "open-files", "warning", "1000 files", "750 client connections")
    machine.config["limits"] = {"connections": 6000}
    expect(machine.examine(["prlimit", "--nofile=5000:5000"]), "open-files", "warning", "`limits.connections` is 6000")


def test_few_mappings(machine, tmp_path):
    (tmp_path / "few").write_text("500\n")
    expect(machine.examine(mounted(f"mount --bind {tmp_path}/few /proc/sys/vm/max_map_count")), "mappings", "wrong", "500 memory mappings")


def test_little_locked_memory(machine, tmp_path):
    """Where the kernel still counts io_uring: that is an older one than this machine has."""
    (tmp_path / "release").write_text("5.10.0-8-amd64\n")
    older = mounted(f"mount --bind {tmp_path}/release /proc/sys/kernel/osrelease")
    limited = [*older, "prlimit", "--memlock=16384:16384"]
    expect(machine.examine([*limited, "setpriv", "--bounding-set", "-ipc_lock"]), "locked-memory", "warning", "16KiB", "Linux 5.10.0-8-amd64")
    # Root may lock all that there is.
    assert found(machine.examine(limited)[1]) == {}


@contextlib.contextmanager
def small_group(mib: int):
    """A control group that may have so much memory; yields what brings a program into it."""
    one, two = pathlib.Path("/sys/fs/cgroup/memory"), pathlib.Path("/sys/fs/cgroup")
    group = (one if one.is_dir() else two) / f"meridian-doctor-{os.getpid()}"
    try:
        group.mkdir()
        (group / ("memory.limit_in_bytes" if one.is_dir() else "memory.max")).write_text(str(mib << 20))
    except OSError as error:
        with contextlib.suppress(OSError):
            group.rmdir()
        pytest.skip(f"control groups cannot be made here: {error}")
    try:
        yield in_shell(f"echo $$ > {group}/cgroup.procs")
    finally:
        group.rmdir()


def test_a_cache_that_the_control_group_does_not_allow(machine):
    with small_group(200) as within:
        assert found(machine.examine(within)[1]) == {}
        machine.config["cache"]["ram"] = "190MiB"
        expect(machine.examine(within), "memory", "wrong", "may have 200MiB")
        machine.config["cache"]["ram"] = "1GiB"
        expect(machine.examine(within), "memory", "wrong", "`cache.ram` is 1GiB")


def test_a_disk_that_cannot_be_written(machine):
    expect(machine.examine(mounted(f"mount -t tmpfs -o ro none {machine.disk}")), "ssd", "wrong", "mounted read-only")


def test_a_disk_without_room_for_the_cache(machine):
    expect(machine.examine(mounted(f"mount -t tmpfs -o size=32m none {machine.disk}")), "ssd", "wrong", "64MiB are missing", "32MiB left")


def test_a_full_disk_below_the_journal(machine):
    machine.follow("http://%s:%d" % machine.near.node.address)
    expect(machine.examine(mounted(f"mount -t tmpfs -o size=8m none {machine.folder}/data")), "folders", "wrong", "`control.data`", "8MiB left")


def test_a_log_that_is_no_file(machine):
    """Where devices are, there is often little room."""
    machine.config["access_log"] = {"path": "/dev/stdout"}
    assert found(machine.examine(mounted("mount -t tmpfs -o size=1m none /dev"))[1]) == {}


def test_the_end_of_a_certificate(machine):
    machine.show("old", days=-1)
    expect(machine.examine(), "certificate-times", "wrong", "old.pem", "expired on")


def test_the_end_of_an_authority(machine):
    """One that ends within the fifth of its life that is left."""
    script = "from certificates import Authority; import pathlib, sys; Authority(pathlib.Path(sys.argv[1]))"
    if FAKETIME is None:
        pytest.skip("needs faketime")
    subprocess.run(["python3", "-c", script, machine.folder / "earlier"], check=True, cwd=ROOT / "tests/scenario",
                   env={**os.environ, "LD_PRELOAD": FAKETIME, "FAKETIME": "-47h"})
    machine.config["sites"][0]["upstream"] = {"tls": {"ca": str(machine.folder / "earlier" / "ca.pem")}}
    expect(machine.examine(), "certificate-times", "warning", "upstream.tls", "expires on")


def test_a_key_of_another_certificate(machine):
    machine.issue("other")
    (machine.folder / "site.key").write_bytes((machine.folder / "other.key").read_bytes())
    expect(machine.examine(), "certificate-keys", "wrong", "listen[0].tls", "does not belong to the certificate")


def test_a_folder_of_certificates(machine):
    folder = machine.folder / "certificates"
    folder.mkdir()
    machine.config["listen"][0]["tls"] = {"folder": str(folder)}
    for file in machine.issue("elsewhere", addresses="DNS:example.test") + machine.issue("www"):
        pathlib.Path(file).rename(folder / pathlib.Path(file).name)
    expect(machine.examine(), "certificate-chains", "warning", "elsewhere.pem is incomplete", "CN=ca")
    (folder / "ca.crt").write_bytes(machine.authority.pem.read_bytes())
    assert found(machine.examine()[1]) == {}, "a certificate that a root has signed needs no chain"
    (folder / "old.pem").write_text("".join(pathlib.Path(file).read_text() for file in machine.issue("old", days=-1)))
    assert found(machine.examine()[1]) == {}, "www.pem supersedes the expired file"
    (folder / "elsewhere.key").write_bytes((folder / "www.key").read_bytes())
    expect(machine.examine(), "certificate-keys", "wrong", "listen[0].tls.folder", "elsewhere.pem")


def test_a_folder_without_certificates_is_an_error(machine):
    (machine.folder / "empty").mkdir()
    machine.config["listen"][0]["tls"] = {"folder": str(machine.folder / "empty")}
    expect(machine.examine(), "certificate-names", "wrong", "empty has no certificate")


def test_a_revocation_list_of_the_wrong_kind_is_an_error(machine):
    machine.config["sites"][0]["client_certificate"] = {"ca": str(machine.authority.pem), "crl": str(machine.authority.pem)}
    expect(machine.examine(), "certificate-keys", "wrong", "client_certificate.crl", "has certificates instead")


def test_a_certificate_for_other_names(machine):
    machine.show("elsewhere", addresses="DNS:*.example.com,DNS:example.test")
    expect(machine.examine(), "certificate-names", "warning", "www.example.test")
    machine.show("wildcard", addresses="DNS:*.example.test")
    expect(machine.examine(), "certificate-names", "warning", "is for *.shop.test")
    machine.show("both", addresses="DNS:*.example.test,DNS:one.shop.test")
    assert found(machine.examine()[1]) == {}


def test_servers_that_are_away(machine):
    with refusing() as nobody:
        config = json.dumps(machine.config)
        machine.config["sites"][0]["origins"][0]["url"] = f"http://{nobody}"
        expect(machine.examine(), "origins", "wrong", f"http://{nobody} of shop")
        machine.config["sites"][0]["origins"].append({"url": machine.near.origin.url})
        expect(machine.examine(), "origins", "warning", f"http://{nobody} of shop")
        machine.config = json.loads(config)
        machine.config["cache"]["memcached"]["servers"] = [nobody]
        expect(machine.examine(), "memcached", "wrong", nobody)
        machine.config = json.loads(config)
        machine.config["peers"]["members"][1]["address"] = nobody
        expect(machine.examine(), "peers", "wrong", f"e2 ({nobody})")
        machine.config = json.loads(config)
        machine.follow(f"http://{nobody}")
        expect(machine.examine(), "control-nodes", "wrong", f"http://{nobody}")


def test_a_node_whose_store_is_away(start, tmp_path):
    """The file of a control node, whose etcd nobody has started."""
    with refusing() as nobody:
        file = tmp_path / "control.yaml"
        file.write_text(f"listen: 127.0.0.1:0\ndata: {tmp_path}\netcd: {{ endpoints: ['http://{nobody}'] }}\n")
        expect(examine("--file", file), "etcd", "wrong", nobody)


def ahead(seconds: int) -> dict[str, str]:
    """An environment in which the clock is wrong by so much."""
    if FAKETIME is None or is_sanitized("meridian-control"):
        pytest.skip("needs faketime")
    return {**os.environ, "LD_PRELOAD": FAKETIME, "FAKETIME": f"{seconds:+}s", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "DONT_FAKE_MONOTONIC": "1"}


def test_a_clock_that_is_wrong(machine, start, tmp_path):
    data = tmp_path / "control-2"
    node = Control(start("meridian-control", "--listen", "127.0.0.1:0", "--data", data, env=ahead(100)), data)
    node.until_ready()
    machine.follow("http://%s:%d" % node.address)
    expect(machine.examine(), "clock", "wrong", "ahead of that of this machine")


def test_mistakes_in_the_file(machine):
    machine.config["cache"]["rom"] = "1MiB"
    expect(machine.examine(), "configuration", "wrong", 'cache: unknown key "rom"')


# --- what runs

def test_what_waits_for_a_restart(machine, start):
    served = Edge(start("meridian-edge", "--config", machine.write()), admin=True)
    served.ssd_settled()
    assert found(machine.examine()[1]) == {}
    machine.config["workers"] = 2
    expect(machine.examine(), "restart", "warning", "was changed after the running edge had read it")
    for _ in range(2):  # the second time nothing is new, and still it waits
        said = len(served.process.stderr)
        served.process.signal(signal.SIGHUP)
        served.process.wait_for_error("`workers` changes at the next restart", said)
        expect(machine.examine(), "restart", "warning", "`workers` waits for a restart")
    machine.config["workers"] = 1
    machine.write()
    said = len(served.process.stderr)
    served.process.signal(signal.SIGHUP)
    served.process.wait_for_error("is in force", said)
    assert found(machine.examine()[1]) == {}


def test_a_tier_that_the_edge_cannot_use(machine, start):
    """The disk is fine, but another edge has the file."""
    Edge(start("meridian-edge", "--config", machine.write()), admin=True).ssd_settled()
    clients, edges, admin = free_ports(3)
    machine.config["listen"][0]["address"] = f"127.0.0.1:{clients}"
    machine.config["listen"][1]["address"] = machine.config["peers"]["members"][0]["address"] = f"127.0.0.1:{edges}"
    machine.config["admin"]["address"] = f"127.0.0.1:{admin}"
    machine.file = machine.folder / "second.yaml"
    start("meridian-edge", "--config", machine.write()).wait_for_error("the edge serves without it")
    expect(machine.examine(), "edge-status", "warning", "the tier ssd is off: another process uses ")


def test_an_admin_listener_with_tls(joining, tmp_path):  # noqa: F811
    """The edge has to show there what its cluster has signed."""
    it = joining()
    admin = "admin: { address: 127.0.0.1:%d, tls: true }" % free_ports(1)[0]
    it.file.write_text(it.file.read_text().replace("admin: { address: 127.0.0.1:0 }", admin + "\nallow_files: []"))
    it.begin()
    until(it.is_up)
    it.file.write_text(it.file.read_text() + "# changed\n")
    expect(examine("--file", it.file), "restart", "warning", "was changed after the running edge had read it")
    (it.data / "authority.pem").write_bytes(Authority(tmp_path / "other").pem.read_bytes())
    told = examine("--file", it.file)[1]
    assert "restart" not in found(told) and "cannot ask the edge which changes need a restart: " in unknown(told), told


def test_limits_are_those_of_the_running_edge(machine, start):
    process = start("meridian-edge", "--config", machine.write())
    Edge(process, admin=True).ssd_settled()
    subprocess.run(["prlimit", "--pid", str(process.pid), "--nofile=2000:2000"], check=True)
    expect(machine.examine(), "open-files", "warning", "the running edge may open 2000 files")


def test_after_an_upgrade_the_new_process_counts(machine, start):
    """The old one only ends what it has begun: its limits do not matter any more."""
    gate = Gate(first=b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n", rest=b"ok")
    machine.near.origin.say("/slow", gate)
    served = Edge(start("meridian-edge", "--config", machine.write()), admin=True).ssd_settled()
    host, port = machine.config["listen"][1]["address"].split(":")
    with Client((host, int(port))) as running:
        running.request("/slow")
        gate.wait_reached()
        served.process.signal(signal.SIGUSR2)
        served.process.wait_for_error("this one drains")
        try:
            subprocess.run(["prlimit", "--pid", str(served.process.pid), "--nofile=2000:2000"], check=True)
            assert found(machine.examine()[1]) == {}
        finally:
            gate.open()
            end_successor(served)
        assert running.read_response().body == b"ok"


@contextlib.contextmanager
def own_machine(*argv):
    """Runs a program that is the only one of its machine; yields what brings others there."""
    if not MAY_MOUNT:
        pytest.skip("namespaces need root")
    process = Process([*ALONE, "--kill-child", *argv])
    try:
        process.address()
        inside, = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        yield ["nsenter", "--target", inside, "--pid", "--mount"]
    finally:
        process.child.kill()
        process.wait()


def test_this_machine(machine):
    with own_machine(binary("meridian-edge"), "--config", machine.write()) as there:
        done = subprocess.run([*there, binary("meridian"), "doctor"], capture_output=True, text=True, timeout=PATIENCE_S,
                              env={**os.environ, "MERIDIAN_LOGIN": "/nonexistent"})
        assert (done.returncode, done.stdout) == (0, f"nothing is wrong with {machine.file}\n"), done.stderr
        (machine.folder / "site.key").write_text("no key")
        status, told = examine(prefix=there)
        assert (status, found(told)) == (1, {"certificate-keys": "wrong"})


def test_programs_in_another_network_namespace_are_left_alone(machine):
    """The servers that the edge reaches on its loopback interface cannot be reached from here."""
    with own_machine(binary("meridian-edge"), "--config", machine.write()) as there:
        done = subprocess.run([*there, "unshare", "--net", binary("meridian"), "doctor"], capture_output=True, text=True, timeout=PATIENCE_S,
                              env={**os.environ, "MERIDIAN_LOGIN": "/nonexistent"})
    assert not done.stdout and "no program of Meridian runs in this network namespace" in done.stderr


def test_problems_of_an_edge_that_runs_without_a_file():
    port, admin = free_ports(2)
    with refusing() as nobody, own_machine(binary("meridian-edge"), "--listen", f"127.0.0.1:{port}", "--origin", f"http://{nobody}",
                                           "--admin", f"127.0.0.1:{admin}") as there:
        def is_named():
            with Client(("127.0.0.1", port)) as client:
                client.ask("/")
            return found(examine(prefix=there)[1])

        until(is_named)
        expect(examine(prefix=there), "problems", "wrong", "An origin does not answer", nobody)


def test_a_login_that_cannot_be_read(machine):
    """What is found on the machine is told all the same."""
    login = machine.folder / "login.json"
    login.write_text("{}")
    login.chmod(0o644)
    with own_machine(binary("meridian-edge"), "--config", machine.write()) as there:
        answer = examine(prefix=there, login=login)
        expect(answer, "login", "wrong", "chmod 600")
        assert answer[1]["examined"] == [str(machine.file)]


def test_nothing_to_look_at():
    if not MAY_MOUNT:
        pytest.skip("namespaces need root")
    done = subprocess.run([*ALONE, binary("meridian"), "doctor"], capture_output=True, text=True, timeout=PATIENCE_S,
                          env={**os.environ, "MERIDIAN_LOGIN": "/nonexistent"})
    assert done.returncode == 1 and "meridian doctor --file edge.yaml" in done.stderr
