"""Pebble, the test server of Let's Encrypt, on loopback, and a front that adds what Pebble 2.4 lacks: renewal information
(RFC 9773) and the challenge dns-persist-01. The front also counts, and fails when it is told to. bench/door uses them too."""

import base64
import collections
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import socket
import ssl
import subprocess
import threading
import time

from certificates import Authority

WAIT_S = 60
ISSUER = "pebble.test"
BINDING = ("kid-1", "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W")
# The requests of an order, by the begin of their paths.
STEPS = ("/order-plz", "/authZ/", "/chalZ/", "/finalize-order/", "/certZ/")


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def decoded(text):
    return json.loads(base64.urlsafe_b64decode(text + "==") or "{}")


def problem(status, kind, detail, fields=()):
    return status, {"Content-Type": "application/problem+json", **dict(fields)}, \
        json.dumps({"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail}).encode()


class Pebble:
    """Validates at `http_port` and `tls_port` of 127.0.0.1, or of the address that point() gave a host. Refuses every fifth nonce.
    `resolver` is the "ip:port" of a DNS server to ask instead of Pebble's own at `dns_port`."""

    def __init__(self, folder, free_ports, until, resolver=None):
        self.port, management, self.dns_port, self.dns_management, self.http_port, self.tls_port = free_ports(6)
        authority = Authority(folder, "acme-ca")
        self.ca, self.identity = authority.pem, authority.issue("acme")
        self.trust = ssl.create_default_context(cafile=str(self.ca))
        (folder / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{self.port}", "managementListenAddress": f"127.0.0.1:{management}",
            "certificate": str(self.identity[0]), "privateKey": str(self.identity[1]), "httpPort": self.http_port, "tlsPort": self.tls_port,
            "certificateValidityPeriod": 90 * 86400, "externalAccountMACKeys": dict([BINDING])}}))
        commands = [
            ["pebble-challtestsrv", "-dns01", f"127.0.0.1:{self.dns_port}", "-management", f"127.0.0.1:{self.dns_management}",
             "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv6", ""],
            ["pebble", "-config", folder / "pebble.json", "-dnsserver", resolver or f"127.0.0.1:{self.dns_port}"]]
        settings = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "20", "PEBBLE_AUTHZREUSE": "0"}
        with open(folder / "pebble.log", "wb") as log:
            self._children = [subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdout=log, stderr=log, env={**os.environ, **settings})
                              for command in commands]
        until(lambda: all(map(self._listens, (self.dns_management, self.dns_port, self.port, management))))
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", management, context=self.trust, timeout=WAIT_S)) as connection:
            connection.request("GET", "/roots/0")
            self.root = connection.getresponse().read().decode()
        self.clients = self.client_context()
        self.texts = set()  # (name, text) of the TXT records

    @staticmethod
    def _listens(port):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    def client_context(self):
        return ssl.create_default_context(cadata=self.root)

    def _tell_dns(self, path, **body):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.dns_management, timeout=WAIT_S)) as connection:
            connection.request("POST", path, json.dumps(body))
            assert connection.getresponse().status == 200

    def point(self, host, address):
        self._tell_dns("/clear-a", host=host)
        self._tell_dns("/add-a", host=host, addresses=[address])

    def alias(self, name, target):
        self._tell_dns("/set-cname", host=name, target=target)

    def publish(self, name, text):
        self._tell_dns("/set-txt", host=name, value=text)
        self.texts.add((name, text))

    def serial_at(self, address, host):
        """Returns the serial of the certificate that a client who trusts Pebble accepts for the host; None if the handshake fails."""
        try:
            with socket.create_connection(address, WAIT_S) as plain, self.clients.wrap_socket(plain, server_hostname=host) as secure:
                return (secure.getpeercert() or {})["serialNumber"]
        except OSError:
            return None

    def stop(self):
        for child in self._children:
            child.kill()
            child.wait()


class Trap:
    """Holds back the answer to the next request of a step, which Pebble has already carried out."""

    def __init__(self, step):
        self.step, self.reached, self.released = step, threading.Event(), threading.Event()


class Front:
    """An authority as its clients see it."""

    def __init__(self, pebble):
        self.pebble = pebble
        self.orders = []  # the payloads
        self.issued: collections.Counter[str] = collections.Counter()  # by name
        self.challenges = []  # (name, type) of those that the client has answered
        self.registrations = []  # the payloads that made an account
        self.windows = {}  # by certificate id: (start, end)
        self.looks = []  # the certificate ids that were asked for
        self.trouble = lambda path, payload: None  # may return an answer in Pebble's place
        self.trap = None
        self.offers_persistent_dns = False  # dns-persist-01 replaces dns-01
        self.behind_s = 0  # how far its clock is behind
        self._thumbprints, self._offered = {}, {}
        self._server = self._serve()
        self.url = f"https://127.0.0.1:{self._server.server_port}"
        self.config = {"directory": f"{self.url}/dir", "ca": str(pebble.ca)}

    def _serve(self):
        front = self
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.pebble.identity)

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self):
                self.behind = http.client.HTTPSConnection("127.0.0.1", front.pebble.port, context=front.pebble.trust, timeout=WAIT_S)
                # Tests kill clients.
                with contextlib.suppress(OSError), contextlib.closing(self.behind):
                    super().handle()

            def do_POST(self):
                status, fields, body = front.answer(self, self.rfile.read(int(self.headers.get("Content-Length", 0))))
                self.send_response_only(status)
                for name, value in {**fields, "Date": self.date_time_string(int(time.time()) - front.behind_s), "Content-Length": len(body)}.items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(b"" if self.command == "HEAD" else body)

            do_GET = do_HEAD = do_POST

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        return server

    def answer(self, request, body):
        path = request.path
        header, payload = (decoded(json.loads(body)[part]) if body else {} for part in ("protected", "payload"))
        if instead := self.trouble(path, payload):
            return instead
        if path.startswith("/renewal-info/"):
            return self._renewal_info(path.rpartition("/")[2])
        if path.startswith("/chalZ/"):
            self._check_standing_record(path, header["kid"])
        request.behind.request(request.command, path, body or None, {name: request.headers[name] for name in ("Host", "Content-Type", "User-Agent")
                                                                     if name in request.headers})
        response = request.behind.getresponse()
        text = response.read()
        fields = {name: response.headers[name] for name in ("Content-Type", "Location", "Replay-Nonce") if name in response.headers}
        if response.status < 300:
            if "json" in fields.get("Content-Type", "") and text:
                text = json.dumps(self._note(path, header, payload, response, json.loads(text))).encode()
            trap = self.trap
            if trap and path.startswith(trap.step):
                self.trap = None
                trap.reached.set()
                trap.released.wait(WAIT_S)
        return response.status, fields, text

    def _note(self, path, header, payload, response, told):
        if path == "/dir":
            told["renewalInfo"] = f"{self.url}/renewal-info"
        elif path == "/sign-me-up":
            key = json.dumps(header["jwk"], sort_keys=True, separators=(",", ":"))
            self._thumbprints[response.headers["Location"]] = base64url(hashlib.sha256(key.encode()).digest())
            if response.status == 201:
                self.registrations.append(payload)
        elif path == "/order-plz":
            self.orders.append(payload)
        elif path.startswith("/finalize-order/"):
            self.issued.update(each["value"] for each in told["identifiers"])
        elif path.startswith("/chalZ/"):
            self.challenges.append(self._offered[path][:2])
        elif path.startswith("/authZ/"):
            for challenge in told["challenges"]:
                if challenge["type"] == "dns-01" and self.offers_persistent_dns:
                    challenge.update({"type": "dns-persist-01", "issuer-domain-names": [ISSUER]})
                self._offered[challenge["url"].removeprefix(self.url)] = (told["identifier"]["value"], challenge["type"], challenge["token"])
        return told

    def _check_standing_record(self, path, account):
        """If the record names this account, publishes what Pebble's dns-01 looks for."""
        name, kind, token = self._offered[path]
        if kind == "dns-persist-01" and (f"_validation-persist.{name}.", f"{ISSUER}; accounturi={account}; policy=wildcard") in self.pebble.texts:
            self.pebble.publish(f"_acme-challenge.{name}.", base64url(hashlib.sha256(f"{token}.{self._thumbprints[account]}".encode()).digest()))

    def _renewal_info(self, certificate):
        self.looks.append(certificate)
        if certificate not in self.windows:
            return problem(404, "malformed", "no suggestion", {"Retry-After": 1})
        start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(each)) for each in self.windows[certificate])
        return 200, {"Content-Type": "application/json", "Retry-After": 1}, json.dumps({"suggestedWindow": {"start": start, "end": end}}).encode()

    def close(self):
        self._server.shutdown()
        self._server.server_close()
