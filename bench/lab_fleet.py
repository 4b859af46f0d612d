"""A fleet in the regions of meridian-lab, and name servers there that observe them."""

import contextlib
import http.client
import json
import os
import pathlib
import secrets
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time
from collections.abc import Callable

import geo_data
import harness
from networks import LabCommands, inside_of

PATIENCE_S = 90
NAME_SERVER_HOST = 60


def wait_until(condition: Callable[[], bool], what: str, pause_s: float = 0.25) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end:
            raise harness.BenchError(f"{what} did not happen within {PATIENCE_S} s")
        time.sleep(pause_s)


class Fleet:
    """A running `meridian-lab --world`."""

    def __init__(self, folder: pathlib.Path, programs: pathlib.Path, world: str):
        if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
            raise harness.BenchError("the lab needs root and /dev/net/tun")
        folder.mkdir()
        self.programs, self.state = programs, folder / "state"
        (folder / "world.yaml").write_text(world, encoding="utf-8")
        self.databases = geo_data.cities(programs) or [geo_data.country(programs)]
        geo = [word for each in self.databases for word in ("--geo", str(each))]
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen([programs / "meridian-lab", "--world", folder / "world.yaml", "--state", self.state, *geo],
                                            stdin=subprocess.PIPE, stdout=log, stderr=log)

        def is_ready() -> bool:
            text = (folder / "log").read_text(encoding="utf-8", errors="replace")
            if self.process.poll() is not None:
                raise harness.BenchError(f"meridian-lab ended early:\n{text[-2000:]}")
            return "\nready\n" in text

        try:
            wait_until(is_ready, "the start of the lab")
        except BaseException:
            logs = [folder / "log", *self.state.glob("**/ns*/log")]
            print(*(f"{each}:\n{each.read_text(encoding='utf-8', errors='replace')[-1000:]}" for each in logs), sep="\n", file=sys.stderr)
            self.close()
            raise
        self.map = json.loads((self.state / "world.json").read_text(encoding="utf-8"))
        self.networks = {each["name"]: each["network"] for each in self.map["regions"] + self.map["places"]}
        self.edges = {region["name"]: {edge["address"].split(":")[0] for edge in region["edges"]} for region in self.map["regions"]}
        self.commands = LabCommands(self.state, PATIENCE_S)

    def close(self) -> None:
        """All programs of the lab end with it."""
        if self.process.stdin:
            self.process.stdin.close()
        try:
            self.process.wait(timeout=20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def say(self, command: str) -> None:
        try:
            answer = self.commands.say(command)
        except OSError as error:
            raise harness.BenchError(f"the lab does not answer `{command}`: {error}") from error
        if answer[-1] != "ok":
            raise harness.BenchError(f"the lab refused `{command}`: {answer[-1]}")

    def meridian(self, region: str, *words: str) -> str:
        """Runs the command line tool in a region, as an administrator."""
        done = subprocess.run([self.state / "at", region, "meridian", *words], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise harness.BenchError(f"meridian {' '.join(words[:5])} failed: {done.stderr}")
        return done.stdout

    def _ask(self, node: dict, path: str) -> tuple[int, str]:
        """Returns the status and the text of this node's answer; status 0 and the reason if there is none."""
        data = self.state / "control-1"
        fields = {"Authorization": "Bearer " + (data / "admin.token").read_text(encoding="ascii").strip()}
        host, port = node["url"].removeprefix("https://").split(":")
        try:
            with inside_of(self.networks[node["region"]]):
                connection = http.client.HTTPSConnection(host, int(port), timeout=5, context=ssl.create_default_context(cafile=str(data / "ca.pem")))
                connection.request("GET", path, headers=fields)
                answer = connection.getresponse()
                return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error)

    def ask(self, path: str) -> dict:
        """Returns what the first node of the control plane that answers says."""
        refusals = []
        for node in self.map["control"]:
            status, text = self._ask(node, path)
            if status == 200:
                return json.loads(text)
            refusals.append(f"{node['name']}: {status or ''} {text.strip()}")
        raise harness.BenchError(f"no node of the control plane answers {path}: {'; '.join(refusals)}")

    def control_is_whole(self) -> bool:
        """Whether all nodes have read the log. The next loss may only then take one of them."""
        return all(self._ask(node, "/v1/state")[0] == 200 for node in self.map["control"])

    def leader(self) -> str:
        """Returns the region of the leader."""
        name = self.ask("/v1/state")["leader"]
        return next((node["region"] for node in self.map["control"] if node["name"] == name), "")

    def entries(self, kind: str) -> int:
        return len(self.ask(f"/v1/log?kind={kind}&limit=1000")["entries"])

    def kill_control_plane(self) -> None:
        for node in json.loads((self.state / "world.json").read_text(encoding="utf-8"))["control"]:
            if node["pid"] > 0:
                os.kill(node["pid"], signal.SIGKILL)


def query(subnet: str) -> bytes:
    """The question for the site's addresses, for clients of this /24."""
    told = struct.pack("!HBB", 1, 24, 0) + socket.inet_aton(subnet)[:3]
    option = struct.pack("!HH", 8, len(told)) + told
    return (struct.pack("!6H", 1, 0, 1, 0, 0, 1) + b"\4shop\3cdn\3lab\4test\0" + struct.pack("!HH", 1, 1) +
            b"\0" + struct.pack("!HHIH", 41, 1232, 0, len(option)) + option)


def addresses_in(answer: bytes) -> set[str]:
    """Each record has 16 bytes, as its owner is a reference to the question."""
    records = struct.unpack_from("!H", answer, 6)[0]
    begin = answer.index(b"\0", 12) + 5
    return {socket.inet_ntoa(answer[begin + 16 * i + 12:begin + 16 * i + 16]) for i in range(records)}


class NameServer:
    """A meridian-dns of the bench that follows the lab's control plane and observes, in the network of a region or place."""

    def __init__(self, fleet: Fleet, where: str, everywhere: list[str], secret: pathlib.Path):
        self.fleet, self.where = fleet, where
        self.address = self.address_in(fleet, where)
        self.folder = fleet.state.parent / f"observer-{where}"
        (self.folder / "data").mkdir(parents=True)
        neighbours = json.dumps([f"{self.address_in(fleet, each)}:7401" for each in everywhere])
        (self.folder / "dns.yaml").write_text(f"""listen: [ {{ address: "{self.address}:53" }} ]
cookie_secret: {secret}
rate_limit: 0
geo: {{ databases: {json.dumps([str(each) for each in fleet.databases])} }}
observe: {{ region: {where}, name: observer-{where}, listen: "{self.address}:7401", neighbours: {neighbours}, allow_origins: [198.18.0.0/15, "2001:db8::/32"] }}
""", encoding="utf-8")
        self.process: subprocess.Popen | None = None
        self.start()

    @staticmethod
    def address_in(fleet: Fleet, where: str) -> str:
        number = 1 + list(fleet.networks).index(where)
        return f"198.18.{number}.{NAME_SERVER_HOST}"

    def start(self) -> None:
        with inside_of(self.fleet.networks[self.where]):
            self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.connect((self.address, 53))
        self.socket.settimeout(0.2)
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(["nsenter", f"--net={self.fleet.networks[self.where]}", self.fleet.programs / "meridian-dns",
                                             "--config", self.folder / "dns.yaml", "--join-file", self.fleet.state / "control-1" / "dns-join.token",
                                             "--name", self.folder.name, "--data", self.folder / "data"], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None
            self.socket.close()

    def answer(self, subnet: str) -> set[str]:
        """Returns the addresses that clients there get; none if the server does not answer."""
        if self.process is None or self.process.poll() is not None:
            raise harness.BenchError(f"the name server in {self.where} ended:\n{(self.folder / 'log').read_text(encoding='utf-8')[-2000:]}")
        with contextlib.suppress(OSError):
            self.socket.send(query(subnet))
            return addresses_in(self.socket.recv(4096))
        return set()


class Observers:
    """One name server in each of these networks."""

    def __init__(self, fleet: Fleet, networks: list[str]):
        self.fleet = fleet
        secret = fleet.state.parent / "neighbours.key"
        secret.write_text(secrets.token_hex(16) + "\n", encoding="ascii")
        secret.chmod(0o600)
        self.servers: list[NameServer] = []
        try:
            for each in networks:
                self.servers.append(NameServer(fleet, each, networks, secret))
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        for server in self.servers:
            server.kill()

    def clients_near(self, region: str) -> str:
        """The network of the place that is near this region."""
        return next(place["address"] for place in self.fleet.map["places"] if place["name"] == f"near-{region}")

    def send(self, region: str, to: set[str], besides: str = "") -> bool:
        """Whether all name servers outside of `besides` send the clients near a region only to these addresses."""
        clients = self.clients_near(region)
        return all(answer and answer <= to for answer in
                   (server.answer(clients) for server in self.servers if server.where != besides))
