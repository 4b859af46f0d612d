"""Starts a control plane on SQLite or etcd, and edges that follow it: simulated ones and real meridian-edge processes."""

import dataclasses
import http.client
import json
import re
import shutil
import ssl
import subprocess
import time

import harness

CONFIG = """
connections: 20000
connections_per_address: 20000
rates: {requests: 1000000, request_burst: 1000000, targets: 10000000, target_burst: 10000000}
"""
PATIENCE_S = 60


def until(condition, what):
    """Polls `condition` until it is true; the programs send no notice."""
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end:
            raise harness.BenchError(f"gave up after {PATIENCE_S} s of waiting until {what}")
        time.sleep(0.005)


@dataclasses.dataclass(frozen=True)
class Place:
    """Where a program runs: the command that enters its network namespace, and an address there."""

    entrance: tuple = ()
    address: str = "127.0.0.1"


HERE = Place()


class Lab:
    """Regions with a delay between them, by meridian-lab. `delays`: {region: milliseconds one way to the first region}."""

    def __init__(self, build, delays):
        home = next(iter(delays))
        argv = [build / "meridian-lab"]
        for region, delay_ms in delays.items():
            argv += ["--region", region] + (["--link", f"{home}:{region}={delay_ms}ms"] if region != home else [])
        self._child = subprocess.Popen([str(part) for part in argv], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.places = {}
        for line in self._child.stdout or ():
            if line == "ready\n":
                return
            said = re.match(r"region (\S+): (\S+)\.0/24, (nsenter \S+) COMMAND$", line)
            if said:
                self.places[said.group(1)] = Place(tuple(said.group(3).split()), f"{said.group(2)}.1")
        raise harness.BenchError("meridian-lab did not start; it needs root and /dev/net/tun")

    def stop(self):
        self._child.communicate()  # the end of its input ends the lab


class Etcd:
    """Three etcd servers with their data on the measured disk."""

    def __init__(self, stage, folder):
        ports = [harness.free_port() for _ in range(6)]
        self.clients = [f"http://127.0.0.1:{port}" for port in ports[:3]]
        peers = [f"http://127.0.0.1:{port}" for port in ports[3:]]
        cluster = ",".join(f"e{i}={peer}" for i, peer in enumerate(peers))
        self.children = [stage.start(
            ["etcd", "--name", f"e{i}", "--data-dir", folder / f"e{i}", "--listen-client-urls", self.clients[i],
             "--advertise-client-urls", self.clients[i], "--listen-peer-urls", peers[i],
             "--initial-advertise-peer-urls", peers[i], "--initial-cluster", cluster, "--log-level", "error"],
            f"etcd-{i}", None) for i in range(3)]
        for port, child in zip(ports, self.children):
            harness.wait_for_port(port, child)

    def config(self, row):
        servers = ", ".join(f'"{url}"' for url in self.clients)
        return f"etcd: {{endpoints: [{servers}], prefix: /bench-{row}/, attempt_timeout: 2s, timeout: 10s}}\n"


class Control:
    """A control plane with its own log. `tls`: with a certificate authority, so that edges can join. `place`: see Lab."""

    count = 0

    def __init__(self, stage, build, folder, store=None, tls=False, place=HERE):
        Control.count += 1
        self.stage, self.build, self.address = stage, build, place.address
        self.data = folder / f"control-{Control.count}"
        config = folder / f"control-{Control.count}.yaml"
        config.write_text(CONFIG + (store.config(Control.count) if store else "") + ("tls: {own: true}\n" if tls else ""),
                          encoding="ascii")
        self.child = stage.start([*place.entrance, build / "meridian-control", "--config", config, "--data", self.data,
                                  "--listen", f"{place.address}:0", "--node", "bench"], "control", None)
        self.port = self.child.announced_port(rf"^listening on {place.address}:(\d+)$")
        self.url = f"{'https' if tls else 'http'}://{place.address}:{self.port}"
        self.token_file = self.data / "admin.token"
        self.authority = self.data / "ca.pem" if tls else None
        until(lambda: "first administrator's token is in" in self.child.output(), "there was an administrator's token")
        if tls:
            until(self.authority.exists, "the control plane had its authority")
        self._token = self.token_file.read_text(encoding="ascii").strip()

    def ask(self, method, path, body=None, **fields):
        """Returns the parsed answer; ends the bench if the request fails."""
        if self.authority:
            context = ssl.create_default_context(cafile=str(self.authority))
            connection: http.client.HTTPConnection = http.client.HTTPSConnection(self.address, self.port, timeout=PATIENCE_S, context=context)
        else:
            connection = http.client.HTTPConnection(self.address, self.port, timeout=PATIENCE_S)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": f"Bearer {self._token}",
                                **{name.replace("_", "-"): value for name, value in fields.items()}})
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status // 100 != 2:
                raise harness.BenchError(f"{method} {path}: {answer.status} {text}")
            return json.loads(text)
        finally:
            connection.close()

    def stop(self):
        self.stage.stop(self.child)
        shutil.rmtree(self.data, ignore_errors=True)


class Followers:
    """Simulated edges, and optionally a purging client, by bench_fleet. Ready once all edges have their snapshot."""

    def __init__(self, control, place=HERE, **options):
        argv = [*place.entrance, control.build / "bench_fleet", "--url", control.url, "--token-file", control.token_file]
        if control.authority:
            argv += ["--ca", control.authority]
        for name, value in options.items():
            argv += [f"--{name}", value]
        self.child = subprocess.Popen([str(part) for part in argv], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.PIPE, text=True)
        if not self.child.stdout or self.child.stdout.readline() != "connected\n":
            raise harness.BenchError(f"bench_fleet: {self.child.communicate()[1]}")

    def figures(self):
        """Starts the purges, waits for the end and returns the figures."""
        told, complained = self.child.communicate("\n")
        if self.child.returncode != 0:
            raise harness.BenchError(f"bench_fleet: {complained}")
        return json.loads(told)


class Edge:
    """A meridian-edge that joins a control plane and follows it. Without an origin the control plane also provides its sites.
    `under`: returns the command that runs the edge, given its folder. `peer`: where other edges reach it. `more`: further
    configuration."""

    def __init__(self, control, folder, name, origin="http://127.0.0.1:9", under=lambda _folder: [], peer="", more=""):
        self.control, self.name = control, name
        self.folder = folder / f"{name}-of-{control.port}"
        self.folder.mkdir()
        token = self.folder / "join.token"
        token.write_text(control.ask("POST", "/v1/edges", {"name": name, "region": "eu", **({"peer": peer} if peer else {})})["token"], encoding="ascii")
        config = self.folder / "edge.yaml"
        config.write_text(
            "listen: [ { address: 127.0.0.1:0 } ]\nadmin: { address: 127.0.0.1:0 }\nworkers: 1\nregion: eu\n"
            f"peers: {{ self: {name} }}\n"
            + more + f"control: {{ servers: [\"{control.url}\"], data: \"{self.folder}\", join_token: \"{token}\" }}\n"
            + (f"sites: [ {{ name: shop, hosts: [\"*\"], origins: [ {{ url: \"{origin}\" }} ] }} ]\n" if origin else ""),
            encoding="ascii")
        self.child = control.stage.start([*under(self.folder), control.build / "meridian-edge", "--config", config], name, None)
        self.port = self.child.announced_port(r"^listening on 127.0.0.1:(\d+)$", seconds=PATIENCE_S)
        self._admin = self.child.announced_port(r"^admin on 127.0.0.1:(\d+)$", seconds=PATIENCE_S)

    def get(self, path, port=None, host="www.example.test", method="GET"):
        connection = http.client.HTTPConnection("127.0.0.1", port or self.port, timeout=PATIENCE_S)
        try:
            connection.request(method, path, headers={"Host": host})
            answer = connection.getresponse()
            return answer, answer.read().decode("latin-1")
        finally:
            connection.close()

    def knows(self, host):
        """Whether the edge serves this host: only then does it answer that the method is not allowed."""
        return self.get("/", host=host, method="TRACE")[0].status == 405

    def metric(self, name):
        return harness.number_in(rf"^{name} (\d+)", self.get("/metrics", self._admin)[1])

    def peers(self):
        """How many other edges it may ask."""
        return self.get("/metrics", self._admin)[1].count("meridian_edge_peer_running{")

    def applied_seq(self):
        return json.loads(self.get("/readyz", self._admin)[1])["control"]["applied_seq"]

    def until_applied(self, seq):
        until(lambda: self.applied_seq() >= seq, f"{self.name} had applied {seq}")

    def until_heard(self):
        until(lambda: self.control.ask("GET", f"/v1/edges/{self.name}")["state"] == "up", f"{self.name} had reported")

    def stop(self):
        self.control.stage.stop(self.child)
        shutil.rmtree(self.folder, ignore_errors=True)
