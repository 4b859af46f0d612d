"""Runs what kustomize renders as Kubernetes would: the pods of each StatefulSet, with its command, volumes and user, and services as
further addresses of their pods."""

import os
import pathlib
import re
import shutil
import subprocess

import yaml

from conftest import ROOT, until
from containers import Container, Mount, Network, Spec, own_volume
from images import Image, host_root

FOLDER = ROOT / "deploy/kubernetes"


def render(name: str | pathlib.Path) -> list[dict]:
    ran = subprocess.run(["kubectl", "kustomize", FOLDER / name], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    return list(yaml.safe_load_all(ran.stdout))


def of_kind(objects: list[dict], kind: str) -> dict[str, dict]:
    return {each["metadata"]["name"]: each for each in objects if each["kind"] == kind}


class Cluster:
    def __init__(self, image: Image, folder: pathlib.Path):
        self._image, self._folder = image, folder
        self.network = Network("10.96.255.1")
        self.objects: list[dict] = []
        self.names: dict[str, str] = {}  # of pods and services, with their addresses
        self.pods: dict[str, Container] = {}
        self._others: list[Container] = []

    def run_beside(self, name: str, address: str, argv: list[str]) -> None:
        """Runs a program of the image that is no pod."""
        env = dict(each.split("=", 1) for each in self._image.config["Env"])
        self._others.append(Container(Spec(name, self._image.root, argv, [address], [], env), self.network, {}, self._folder))

    def apply(self, objects: list[dict]) -> None:
        """Gives names to the pods and services, and starts nothing yet."""
        self.objects += objects
        for name, stateful in of_kind(objects, "StatefulSet").items():
            for number in range(stateful["spec"]["replicas"]):
                pod = f"{name}-{number}"
                address = f"10.96.1.{len(self.names) + 1}"
                self.names |= {f"{pod}.{stateful['spec']['serviceName']}": address}
        for name, service in of_kind(objects, "Service").items():
            if service["spec"].get("clusterIP") != "None" and "type" not in service["spec"]:
                self.names[name] = f"10.96.2.{len(self.names) + 1}"

    def create_secret(self, name: str, files: dict[str, bytes]) -> None:
        """The files of a secret belong to root, and the pod's group may read them (SetVolumeOwnership in kubelet)."""
        folder = own_volume(self._folder / "secrets" / name, 0, 65532, 0o2750)
        for file, content in files.items():
            place = folder / file
            place.write_bytes(content)
            os.chown(place, 0, 65532)
            place.chmod(0o440)

    def start(self, name: str) -> None:
        """Starts the pods of one StatefulSet, each when the one before is ready unless they may start together."""
        stateful = of_kind(self.objects, "StatefulSet")[name]["spec"]
        for number in range(stateful["replicas"]):
            pod = f"{name}-{number}"
            self.pods[pod] = self._start(pod, stateful)
            if stateful.get("podManagementPolicy") != "Parallel":
                until(lambda: self.is_ready(pod))

    def probe(self, pod: str, kind: str) -> str:
        """The URL of a probe."""
        container, = self._pod_of(pod)["containers"]
        get = container[kind]["httpGet"]
        port = next(each["containerPort"] for each in container["ports"] if each["name"] == get["port"])
        return f"{get.get('scheme', 'HTTP').lower()}://{self.pods[pod].spec.addresses[0]}:{port}{get['path']}"

    def is_ready(self, pod: str) -> bool:
        assert self.pods[pod].process.child.poll() is None, f"{pod} has ended: {self.pods[pod].process.stderr}"
        return self.network.answers(self.probe(pod, "readinessProbe"))

    def _pod_of(self, pod: str) -> dict:
        return of_kind(self.objects, "StatefulSet")[pod.rsplit("-", 1)[0]]["spec"]["template"]["spec"]

    def _start(self, pod: str, stateful: dict) -> Container:
        template = stateful["template"]["spec"]
        container, = template["containers"]
        is_own = "meridian" in container["image"]
        # Kubernetes knows other variables too; these pods have one.
        env = {each["name"]: pod for each in container.get("env", []) if each["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.name"}
        argv = [re.sub(r"\$\((\w+)\)", lambda found: env[found[1]], word) for word in container["command"]]
        owner = template["securityContext"]
        headless = self.names[f"{pod}.{stateful['serviceName']}"]
        spec = Spec(name=pod, root=self._image.root if is_own else host_root(), argv=argv,
                    addresses=[headless, *([self.names[pod]] if pod in self.names else [])], user=owner["runAsUser"],
                    group=owner["runAsGroup"], groups=[owner["fsGroup"]], mounts=[],
                    env={"PATH": "/usr/local/bin:/usr/bin:/bin", **env})
        if is_own:
            spec.env |= dict(each.split("=", 1) for each in self._image.config["Env"])
            spec.cwd = self._image.config["WorkingDir"]
        else:
            spec.mounts.append(Mount(pathlib.Path("/usr"), "/usr", True))
        volumes = {each["name"]: each for each in template.get("volumes", [])}
        claims = {each["metadata"]["name"] for each in stateful.get("volumeClaimTemplates", [])}
        for mount in container["volumeMounts"]:
            source = self._volume(pod, mount["name"], volumes, claims, owner["fsGroup"])
            spec.mounts.append(Mount(source, mount["mountPath"], mount.get("readOnly", False)))
        return Container(spec, self.network, self.names, self._folder)

    def _volume(self, pod: str, name: str, volumes: dict[str, dict], claims: set[str], group: int) -> pathlib.Path:
        if name in claims:
            return own_volume(self._folder / "claims" / f"{name}-{pod}", 0, group, 0o2770)
        if secret := volumes[name].get("secret"):
            folder = self._folder / "secrets" / secret["secretName"]
            assert folder.exists() or secret.get("optional"), f"{pod} waits for the secret {secret['secretName']}"
            return own_volume(folder, 0, group, 0o2750)
        config = of_kind(self.objects, "ConfigMap")[volumes[name]["configMap"]["name"]]
        folder = own_volume(self._folder / f"config-{pod}", 0, group, 0o2750)
        for file, text in config["data"].items():
            # An edge reserves its disk tier at the start, and this machine is no cluster.
            (folder / file).write_text(re.sub(r"(ssd: .* size: )\d+GiB", r"\g<1>256MiB", text), encoding="utf-8")
        return folder

    def close(self) -> None:
        for pod in [*reversed(self.pods.values()), *self._others]:
            pod.stop()
        self.network.close()
        shutil.rmtree(self._folder / "claims", ignore_errors=True)


class Kubectl:
    """A `kubectl` for the commands of docs/operate/kustomize.md: `exec`, `create secret` and `get service` act on the cluster of the test.
    `apply` and `rollout status` are the test's own business."""

    def __init__(self, cluster: Cluster, folder: pathlib.Path):
        self.cluster, self.folder = cluster, folder
        folder.mkdir(exist_ok=True)

    def type(self, commands: str) -> str:
        """Runs the commands in a shell, and returns what they print."""
        secrets = self.folder / "secrets"
        shutil.rmtree(secrets, ignore_errors=True)
        cases = []
        for name, pod in self.cluster.pods.items():
            environment = " ".join(f"{key}={value}" for key, value in pod.spec.env.items())
            cases.append(f"'exec {name}') shift; exec env -i {environment} {' '.join(pod.entrance())} \"$@\" ;;")
        cases += [f"'get {name}') echo {address} ;;" for name, address in self.cluster.names.items()]
        program = self.folder / "kubectl"
        program.write_text(SHIM.replace("@CASES@", "\n  ".join(cases)).replace("@SECRETS@", str(secrets)), encoding="utf-8")
        program.chmod(0o755)
        ran = subprocess.run(["bash", "-eu", "-o", "pipefail", "-c", commands], cwd=self.folder, capture_output=True, text=True,
                             env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}, timeout=120)
        assert ran.returncode == 0, f"{commands}\n{ran.stdout}\n{ran.stderr}"
        for made in secrets.glob("*"):
            self.cluster.create_secret(made.name, {file.name: file.read_bytes() for file in made.iterdir()})
        return ran.stdout


SHIM = r"""#!/bin/bash
# Made by tests/containers/pods.py.
set -eu
case "$1 ${2:-}" in
  'apply '* | 'rollout '* | 'config '*) exit ;;
  'create secret')
    name=$4
    mkdir -p "@SECRETS@/$name"
    for option in "${@:5}"; do
      file=${option#--from-file=}
      [[ $file != "$option" && -s $file ]] || { echo "cannot read $option" >&2; exit 1; }
      cp "$file" "@SECRETS@/$name/$(basename "$file")"
    done
    exit ;;
esac
verb=$1
shift
if [[ $1 == service ]]; then shift; fi
if [[ $1 == -i ]]; then shift; else exec </dev/null; fi
name=$1
if [[ ${2:-} == -- ]]; then shift; fi
case "$verb $name" in
  @CASES@
  *) echo "kubectl $verb $name: not known here" >&2; exit 1 ;;
esac
"""
