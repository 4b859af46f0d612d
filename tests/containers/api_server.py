"""A real kube-apiserver with etcd, on loopback. It validates and admits objects, but no controller or kubelet acts on them."""

import pathlib
import socket
import subprocess

import yaml

from certificates import Authority
from chart import NAMESPACE, tool
from conftest import Process, until


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def schemaless_definition(group: str, kind: str) -> dict:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{group}"},
            "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}


class ApiServer:
    def __init__(self, folder: pathlib.Path):
        etcd, api_server = tool("etcd"), tool("kube-apiserver")
        self._folder = folder
        client, peer, port = free_ports(3)
        authority = Authority(folder / "tls")
        certificate, key = authority.issue("server")
        admin_certificate, admin_key = authority.issue("admin", subject="/O=system:masters/CN=admin")
        self._config = folder / "kubeconfig"
        self._config.touch(0o600)
        self._config.write_text(yaml.safe_dump({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": str(authority.pem)}}],
            "users": [{"name": "test", "user": {"client-certificate": str(admin_certificate), "client-key": str(admin_key)}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}]}))
        clients, peers = f"http://127.0.0.1:{client}", f"http://127.0.0.1:{peer}"
        self._processes = [
            Process([etcd, f"--data-dir={folder}/etcd", f"--listen-client-urls={clients}", f"--advertise-client-urls={clients}",
                     f"--listen-peer-urls={peers}", f"--initial-advertise-peer-urls={peers}", f"--initial-cluster=default={peers}"]),
            Process([api_server, f"--etcd-servers={clients}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", f"--secure-port={port}",
                     "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", f"--client-ca-file={authority.pem}",
                     f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", "--service-account-issuer=https://kubernetes.test",
                     f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}"])]

    def prepare(self) -> None:
        """Waits for the server, then creates a `restricted` namespace and the kinds of cert-manager and of the Prometheus Operator."""
        def is_ready():
            assert self._processes[1].child.poll() is None, [each.stderr[-1:] for each in reversed(self._processes)]
            return self.kubectl("get", "--raw=/readyz").returncode == 0

        until(is_ready)
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        kinds = {"cert-manager.io": ["Certificate", "Issuer"], "monitoring.coreos.com": ["ServiceMonitor", "PrometheusRule"]}
        created = self.kubectl("create", "--filename=-", objects=[
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE, "labels": labels}},
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}},
            *(schemaless_definition(group, kind) for group in kinds for kind in kinds[group])])
        assert created.returncode == 0, created.stderr
        until(lambda: self.kubectl("get", "certificates,issuers,servicemonitors,prometheusrules").returncode == 0)

    def kubectl(self, *arguments: str, objects: list[dict] | None = None) -> subprocess.CompletedProcess:
        command = [tool("kubectl"), f"--kubeconfig={self._config}", f"--cache-dir={self._folder}/cache", *arguments]
        return subprocess.run(command, input=yaml.safe_dump_all(objects or []), capture_output=True, text=True)

    def helm(self, *arguments: object) -> subprocess.CompletedProcess:
        return subprocess.run([tool("helm"), f"--kubeconfig={self._config}", f"--namespace={NAMESPACE}", *map(str, arguments)], capture_output=True, text=True)

    def close(self) -> None:
        for process in reversed(self._processes):
            process.child.kill()
            process.child.wait()
