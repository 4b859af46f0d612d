"""A fleet that gets its certificates from a Pebble: control nodes, and joined edges with ports for HTTP and HTTPS. bench/door uses it too."""

import contextlib
import http.client
import json
import ssl

from acme_authority import WAIT_S, Trap


class AcmeFleet:
    """`start(program, *arguments)` starts a program, `kill` takes what it returned, and `until(condition)` waits. Each edge listens at
    one of `addresses`. `control`: further configuration of the nodes."""

    def __init__(self, folder, pebble, start, kill, until, ports, addresses, control=None):
        self.folder, self.pebble, self._start, self._kill, self._until = folder, pebble, start, kill, until
        self.ports = {f"node-{number}": port for number, port in enumerate(ports, 1)}
        self.addresses = {f"edge-{number}": address for number, address in enumerate(addresses, 1)}
        self.running: dict = {}
        key = folder / "cluster.key"
        key.touch(0o600)
        key.write_text("5a" * 32)
        for name, port in self.ports.items():
            self._write(name, {"node": name, "listen": f"127.0.0.1:{port}", "data": str(folder / name), "tls": {"own": True}, "cluster_key": str(key),
                               "edge_silence": "1s", "rates": {"requests": 10_000, "request_burst": 10_000}, **(control or {})})
            self.begin(name)
        until(lambda: all((folder / name / "ca.pem").exists() for name in self.ports))
        self.ca = folder / "node-1" / "ca.pem"
        self._trust = ssl.create_default_context(cafile=str(self.ca))
        self.token = ""
        until(self._find_token)

    def _find_token(self):
        for file in self.folder.glob("node-*/admin.token"):
            self.token, self.token_file = file.read_text().strip(), file
            if self.ask("GET", "/v1/state"):
                return True
        return False

    def _write(self, name, config):
        (self.folder / f"{name}.yaml").write_text(json.dumps(config))

    def begin(self, name):
        self.running[name] = self._start("meridian-control" if name in self.ports else "meridian-edge", "--config", self.folder / f"{name}.yaml")

    def kill(self, name):
        self._kill(self.running.pop(name))

    def ask_raw(self, method, path, body=None, fields=()):
        """Returns (status, bytes) of the first node that answers; (0, b"") if none does."""
        for port in self.ports.values():
            connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=WAIT_S, context=self._trust)
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connection):
                connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {self.token}", **dict(fields)})
                response = connection.getresponse()
                if response.status != 503:
                    return response.status, response.read()
        return 0, b""

    def ask(self, method, path, body=None):
        status, text = self.ask_raw(method, path, body)
        return json.loads(text) if status // 100 == 2 else None

    def join(self, plain=True, more_ports=()):
        for name, address in self.addresses.items():
            token = self.folder / f"{name}.token"
            token.write_text(self.ask("POST", "/v1/edges", {"name": name, "region": "eu"})["token"])
            (self.folder / name).mkdir()
            listen = [{"address": f"{address}:{self.pebble.tls_port}", "tls": {}}, {"address": f"{address}:{self.pebble.http_port}"}]
            self._write(name, {
                "listen": listen if plain else listen[:1], "workers": 1, "region": "eu", "peers": {"self": name},
                "control": {"servers": [f"https://127.0.0.1:{port}" for port in (*self.ports.values(), *more_ports)], "data": str(self.folder / name),
                            "join_token": str(token), "retry": "200ms", "report_interval": "200ms"}})
            self.begin(name)
        self._until(lambda: all(edge["state"] == "up" for edge in self.ask("GET", "/v1/edges")["edges"]))

    def apply(self, hosts, acme, origin="http://127.0.0.1:9", **more):
        """Rolls out one site. Its hosts lead to the edges in turn. `more`: further keys of the fleet's configuration."""
        addresses = list(self.addresses.values())
        for number, host in enumerate(host for host in hosts if "*" not in host):
            self.pebble.point(host, addresses[number % len(addresses)])
        document = {"regions": [{"name": "eu"}], "sites": [{"name": "shop", "hosts": hosts, "origins": [{"url": origin}]}],
                    "rollout": {"stages": [{"wait": "0s"}]}, "acme": acme, **more}
        version = self.ask("GET", "/v1/state")["config"]["version"]
        status, answer = self.ask_raw("POST", "/v1/config", {"document": json.dumps(document)}, {"If-Match": f'"{version}"'})
        assert status // 100 == 2, answer

    def ask_as(self, edge, method, body=None):
        """Calls the route of certificates with the edge's own certificate, and returns the first line of the answer."""
        context = ssl.create_default_context(cafile=str(self.ca))
        context.load_cert_chain(self.folder / edge / "identity.pem")
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.ports["node-1"], timeout=WAIT_S, context=context)) as connection:
            connection.request(method, "/v1/edges/self/certificates", body and json.dumps(body))
            response = connection.getresponse()
            assert response.status == 200
            return json.loads(response.readline())

    def command(self, *words):
        """Runs `meridian` as the administrator, and returns its standard output."""
        login = ["login", "--server", f"https://127.0.0.1:{self.ports['node-1']}", "--ca", self.ca, "--token-file", self.token_file]
        for each in (login, words):
            process = self._start("meridian", "--login", self.folder / "login.json", *each)
            assert process.wait() == 0, process.stderr
        return process.stdout

    def certificates(self):
        return {each["host"]: each for each in (self.ask("GET", "/v1/certificates") or {"certificates": []})["certificates"]}

    def serials(self, host):
        """What the edges show for the host."""
        return {self.pebble.serial_at((address, self.pebble.tls_port), host) for address in self.addresses.values()}

    def kill_leaders(self, front, steps, first):
        """Calls `first`, and then kills the leader at each of the steps, before it learns how the step has ended."""
        traps = [Trap(step) for step in steps]
        front.trap = traps[0]
        first()
        for trap, following in zip(traps, [*traps[1:], None]):
            self._until(trap.reached.is_set)
            leader = self._leader()
            self.kill(leader)
            front.trap = following
            trap.released.set()
            self.begin(leader)

    def _leader(self):
        state: dict = {}

        def is_told():
            state.update(self.ask("GET", "/v1/state") or {})
            return state

        self._until(is_told)
        return state["leader"]
