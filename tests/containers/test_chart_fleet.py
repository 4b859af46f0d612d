"""The containers that the Helm chart renders form a fleet. They run as plain processes, and the test acts as cert-manager and kubelet."""

import fnmatch
import http.client
import json
import os
import re
import socket
import ssl
import subprocess

import dns.message
import dns.query
import pytest

from api_server import free_ports
from certificates import Authority
from chart import NAMESPACE, PAGE, RELEASE, only, pod_template, render
from conftest import PATIENCE_S, until
from local_pods import LocalPod, finish
from scripted_origin import Say, ScriptedOrigin

HOST = "shop.example.test"


def documented_credentials(folder):
    """Runs the docs' command with a kubectl that prints the Secret's keys."""
    command = re.search(r"^kubectl create secret generic meridian-credentials.*?[^\\]$", PAGE, re.M | re.S)[0]
    shim = 'kubectl() { for each in "${@:5}"; do key=${each#--from-file=}; echo "${key%%=*} $(cat "${key#*=}")"; done; }\n'
    ran = subprocess.run(["bash", "-eu", "-c", shim + command], cwd=folder, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, check=True)
    return {key: f"{value}\n".encode() for key, value in (line.split() for line in ran.stdout.splitlines())}


class Release:
    def __init__(self, folder, origin_url):
        self.folder, self.pods = folder, []
        self.authority = Authority(folder / "ca")
        api, query, admin = free_ports(3)
        self.values = {
            "fleet": {"config": {
                "regions": [{"name": "eu", "country": "DE", "addresses": ["127.0.0.1"]}],
                "steering": {"zone": "cdn.example.test", "name_servers": [{"name": "ns1.cdn.example.test", "addresses": ["127.0.0.1"]}]},
                "outside_checks": {"dns_port": query},
                "sites": [{"name": "shop", "hosts": [HOST], "origins": [{"url": origin_url}]}]}},
            "control": {"port": api, "config": {"leave_after_stop": "1s", "edge_silence": "3s"}},
            "edge": {"region": "eu", "workers": 1, "cache": {"ramMiB": 64},
                     "https": {"certificates": [{"name": "shop", "dnsNames": [HOST], "issuerRef": {"name": "public"}}]}},
            "dns": {"enabled": True, "ports": {"dns": query, "admin": admin}},
        }
        self.objects = render(folder, self.values)
        self.sources = {("Secret", "meridian-credentials"): documented_credentials(folder)}

    def issue(self, name):
        """Fills the Secret of a Certificate, and returns the certificate in DER."""
        spec = self.objects["Certificate", f"{RELEASE}-{name}"]["spec"]
        certificate, key = self.authority.issue(name, addresses=",".join(f"DNS:{host}" for host in spec["dnsNames"]))
        files = {"tls.crt": certificate, "tls.key": key, "ca.crt": self.authority.pem}
        self.sources["Secret", spec["secretName"]] = {key: file.read_bytes() for key, file in files.items()}
        for pod in self.pods:
            pod.update_volumes()
        return ssl.PEM_cert_to_DER_cert(certificate.read_text())

    def start(self, name, kind, workload=None, *values):
        objects = render(self.folder, self.values, *values)
        self.sources |= {key: {file: text.encode() for file, text in each["data"].items()} for key, each in objects.items() if key[0] == "ConfigMap"}
        pod = LocalPod(name, pod_template(objects[kind, f"{RELEASE}-{workload}"] if workload else only(objects, kind)), self.sources, self.folder)
        self.pods.append(pod)
        pod.start()
        return pod

    def start_edge(self, name):
        """The pods share one address here, so each gets its own ports."""
        return self.start(name, "Deployment", "edge", {"edge": {"ports": dict(zip(("http", "https", "admin", "peers"), free_ports(4)))}})

    def ask(self, *command):
        return json.loads(self.control.exec("meridian", "--output=json", *command))

    def shown_certificate(self, port, host):
        """Returns the verified certificate in DER, or None."""
        context = ssl.create_default_context(cafile=self.authority.pem)
        try:
            with context.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE_S), server_hostname=host) as connection:
                return connection.getpeercert(binary_form=True)
        except ssl.SSLError:
            return None


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    origin = ScriptedOrigin()
    origin.say("/", Say(200, {"Cache-Control": "max-age=600"}, "home"))
    made = Release(tmp_path_factory.mktemp("release"), origin.url)
    # A node that listens on all addresses refuses origins and edges on loopback.
    made.values["control"]["config"]["allow_origins"] = ["127.0.0.0/8"]
    try:
        made.issue("control")
        # Kubernetes starts the pods in any order. This one is the hardest.
        made.edge = made.start_edge(f"{RELEASE}-edge-5d8f7c9b6d-x2x7k")
        made.dns = made.start(f"{RELEASE}-dns-0", "StatefulSet", "dns")
        made.control = made.start(f"{RELEASE}-control-0", "StatefulSet", "control")
        until(lambda: made.control.passes("readinessProbe"))
        finish(made.start("first-job", "Job").process)
        login = re.search(r"^kubectl exec cdn-control-0 -- (meridian login .*)", PAGE, re.M)[1]
        made.control.exec(*login.replace(":7400", f":{made.control.port('api')}").split())
        until(lambda: made.edge.passes("readinessProbe") and made.dns.passes("readinessProbe"))
        yield made
    finally:
        for pod in reversed(made.pods):
            if pod.process:
                pod.process.stop()
        origin.close()


def get(port):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
    connection.request("GET", "/", headers={"Host": HOST})
    response = connection.getresponse()
    answer = response.status, response.read()
    connection.close()
    return answer


def test_an_edge_serves_the_site_and_a_name_server_resolves_it(release):
    assert get(release.edge.port("http")) == (200, b"home")
    answer = dns.query.udp(dns.message.make_query("shop.cdn.example.test", "A"), "127.0.0.1", PATIENCE_S, release.dns.port("dns-udp"))
    assert [each.address for each in answer.answer[0]] == ["127.0.0.1"]
    for pod in (release.control, release.edge, release.dns):
        assert pod.passes("startupProbe") and pod.passes("livenessProbe"), pod.name


def test_the_servers_of_the_edges_are_pods_that_the_certificate_covers(release):
    """LocalPod replaces these names, so no other test uses them."""
    command = pod_template(release.objects["Deployment", f"{RELEASE}-edge"])["spec"]["containers"][0]["command"]
    host, = (found[1] for word in command if (found := re.fullmatch(r"--server=https://(.*):\d+", word)))
    service = release.objects["StatefulSet", f"{RELEASE}-control"]["spec"]["serviceName"]
    assert host == f"{RELEASE}-control-0.{service}.{NAMESPACE}.svc" and release.objects["Service", service]["spec"]["clusterIP"] == "None"
    assert any(fnmatch.fnmatch(host, name) for name in release.objects["Certificate", f"{RELEASE}-control"]["spec"]["dnsNames"])


def test_issued_and_renewed_certificates_need_no_restart(release):
    assert release.shown_certificate(release.edge.port("https"), HOST) is None
    for _ in ("issued", "renewed"):
        of_edge, of_node = release.issue("edge-shop"), release.issue("control")
        until(lambda: release.shown_certificate(release.edge.port("https"), HOST) == of_edge)
        until(lambda: release.shown_certificate(release.control.port("api"), "localhost") == of_node)


def test_only_a_changed_document_makes_a_version(release):
    def versions():
        return len(release.ask("config", "history")["versions"])

    finish(release.start("same-job", "Job").process)
    assert versions() == 1
    site = release.values["fleet"]["config"]["sites"][0]
    site["hosts"] = [HOST, "www.example.test"]
    finish(release.start("changed-job", "Job").process)
    assert versions() == 2


def test_a_new_pod_joins_and_a_removed_one_leaves(release):
    def edges():
        return {each["name"]: each["state"] for each in release.ask("edge", "list")["edges"]}

    added = release.start_edge(f"{RELEASE}-edge-5d8f7c9b6d-q9m4z")
    until(lambda: added.passes("readinessProbe") and edges().get(added.name) == "up")
    assert get(added.port("http")) == (200, b"home")
    assert added.process.stop() == 0
    until(lambda: list(edges()) == [release.edge.name])
