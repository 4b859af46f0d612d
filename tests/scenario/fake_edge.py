"""A simulated edge for the control plane: joins, follows the stream and reports over mutual TLS, but serves nothing."""

import http.client
import json
import subprocess
import time

from conftest import PATIENCE_S
from secure_api import SecureApi, context_of

REPORT = "/v1/edges/self/report"


def openssl(*arguments, **options):
    return subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, timeout=PATIENCE_S, **options).stdout


class FakeEdge:
    def __init__(self, node, token, folder):
        self.node, self.token = node, token
        self.name = token.split(":")[1]
        self.folder = folder / self.name
        self.folder.mkdir(parents=True, exist_ok=True)
        self.key, self.pem, self.ca = (self.folder / each for each in ("key.pem", "cert.pem", "ca.pem"))
        self.started_ms = int(time.time() * 1000)
        self._api, self.stays_connected = SecureApi(), False  # between its reports
        self.new_key()

    def new_key(self):
        openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", self.key)

    def request(self):
        # Whatever it calls itself: the token or the certificate says who it is.
        return openssl("req", "-new", "-key", self.key, "-subj", "/CN=whatever").decode()

    def context(self, known=True):
        return context_of(self.ca if self.ca.exists() else self.node.data / "ca.pem", *((self.pem, self.key) if known else ()))

    def ask(self, method, path, body=None, known=True, headers=None):
        sent = None if body is None else json.dumps(body)
        is_repeatable = self.stays_connected and path == REPORT
        response, text = self._api.call(self.node.address, self.context(known), method, path, sent, headers or {}, is_repeatable)
        kind = response.headers.get("Content-Type", "")
        return response.status, json.loads(text) if text and "json" in kind else text

    def join(self):
        status, answer = self.ask("POST", "/v1/join", {"token": self.token, "request": self.request()}, known=False)
        if status == 201:
            self.keep(answer)
        return status, answer

    def keep(self, answer):
        self.pem.write_text(answer["certificate"])
        self.ca.write_text(answer["authority"])

    def renew(self):
        status, answer = self.ask("POST", "/v1/edges/self/certificate", {"request": self.request()})
        if status == 200:
            self.keep(answer)
        return status, answer

    def serial(self):
        return openssl("x509", "-in", self.pem, "-noout", "-serial").decode().strip().split("=")[1].lower().lstrip("0")

    def report(self, applied_seq, edge=None, **more):
        return self.ask("POST", REPORT, {
            "edge": edge or self.name, "region": "eu", "version": "0", "started_ms": self.started_ms,
            "applied_seq": applied_seq, "epoch": 1, "chain": "0" * 16, "config": {"version": 0, "hash": ""}, **more})[0]

    def follow(self):
        """Opens the stream; returns (connection, response)."""
        connection = http.client.HTTPSConnection(*self.node.address, timeout=PATIENCE_S, context=self.context())
        connection.request("GET", "/v1/stream")
        response = connection.getresponse()
        assert response.status == 200, response.read()
        return connection, response
