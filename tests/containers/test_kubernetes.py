"""deploy/kubernetes: valid by the types of Kubernetes, whole in itself, and a fleet that runs when one types what
docs/operate/kustomize.md says."""

import re
import signal
import subprocess

import pytest
import yaml

from conftest import ROOT, until
from images import images
from pods import Cluster, Kubectl, of_kind, render
from typed import complaints

PAGE = (ROOT / "docs/operate/kustomize.md").read_text(encoding="utf-8")
ORIGIN = "10.96.3.1"
MIB = 2**20
UNITS = {"Ki": 2**10, "Mi": MIB, "Gi": 2**30, "KiB": 2**10, "MiB": MIB, "GiB": 2**30}
# Beside the cache: what it is filling, buffers of the disk tier, connections and the program itself.
BESIDE_CACHE = 768 * MIB


def size(text):
    number, unit = re.fullmatch(r"(\d+)(\w+)", text).groups()
    return int(number) * UNITS[unit]


def seconds(text):
    return int(text.removesuffix("s"))


@pytest.fixture(scope="module")
def control():
    return render("control")


@pytest.fixture(scope="module")
def edge():
    return render("edge")


@pytest.fixture(scope="module")
def another_region(tmp_path_factory):
    """The folder that the docs make for region us."""
    folder = tmp_path_factory.mktemp("copy")
    command = re.search(r"^cp -r .*?(?=^```)", PAGE, re.M | re.S)[0]
    subprocess.run(["bash", "-eu", "-c", command.replace("deploy/", f"{ROOT}/deploy/")], cwd=folder, check=True)
    return render(folder / "us")


@pytest.fixture(scope="module")
def monitoring():
    return render("monitoring")


@pytest.fixture(scope="module")
def edge_files(edge):
    """What the ConfigMap of the edges holds, by the names of their pods."""
    config, = of_kind(edge, "ConfigMap").values()
    return {name.removesuffix(".yaml"): yaml.safe_load(text) for name, text in config["data"].items()}


def pod_of(objects, name):
    return of_kind(objects, "StatefulSet")[name]["spec"]["template"]["spec"]


def alert_rules():
    """What the command of the docs sends to the Prometheus Operator."""
    command = re.search(r"^for rules .*?^done$", PAGE, re.M | re.S)[0].replace("kubectl apply -f -", "{ cat; echo ---; }")
    ran = subprocess.run(["bash", "-eu", "-c", command], cwd=ROOT, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    return [each for each in yaml.safe_load_all(ran.stdout) if each]


def test_kubernetes_takes_every_object(control, edge, monitoring):
    wrong = [
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}, "spec": {"slector": {}}},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "b"}, "spec": {"ports": [{"port": "80"}]}},
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "c"}, "spec": {"serviceName": "c", "selector": {}}},
        {"apiVersion": "monitoring.coreos.com/v1", "kind": "ServiceMonitor", "metadata": {"name": "d"}, "spec": {"selector": {}}},
    ]
    found = complaints(shipped=[*control, *edge, *monitoring, *alert_rules()], planted=wrong)
    assert found["shipped"] == []
    # Each object has a line of its own, behind the one of its import.
    assert {int(re.search(r"\((\d+),", line)[1]) for line in found["planted"] if "planted.ts(" in line} == {2, 4, 6, 8}


def test_no_pod_may_do_more_than_it_needs(control, edge):
    for stateful in [*of_kind(control, "StatefulSet").values(), *of_kind(edge, "StatefulSet").values()]:
        pod = stateful["spec"]["template"]["spec"]
        assert pod["securityContext"]["runAsNonRoot"] and pod["securityContext"]["seccompProfile"]["type"] == "RuntimeDefault"
        assert pod["automountServiceAccountToken"] is False
        for container in pod["containers"]:
            assert container["securityContext"] == {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}


def test_the_memory_limit_follows_the_cache(edge, edge_files):
    container, = pod_of(edge, "eu")["containers"]
    limit = size(container["resources"]["limits"]["memory"])
    assert container["resources"]["requests"]["memory"] == container["resources"]["limits"]["memory"]
    for name, file in edge_files.items():
        assert limit == size(file["cache"]["ram"]) * 9 // 8 + BESIDE_CACHE, name


def test_the_disk_tier_fits_its_volume(edge, edge_files):
    claims = {each["metadata"]["name"]: each["spec"]["resources"]["requests"]["storage"]
              for each in of_kind(edge, "StatefulSet")["eu"]["spec"]["volumeClaimTemplates"]}
    assert all(size(file["cache"]["ssd"]["size"]) <= size(claims["cache"]) * 0.9 for file in edge_files.values())


def test_an_edge_has_the_time_to_drain(edge, edge_files):
    pod = pod_of(edge, "eu")
    pause = pod["containers"][0]["lifecycle"]["preStop"]["sleep"]["seconds"]
    probe = pod["containers"][0]["readinessProbe"]
    assert pause >= 2 * probe["periodSeconds"]
    assert all(pod["terminationGracePeriodSeconds"] == pause + seconds(file["drain_timeout"]) + 10 for file in edge_files.values())


def test_each_edge_has_its_file_and_its_service(edge, edge_files):
    stateful = of_kind(edge, "StatefulSet")["eu"]["spec"]
    names = [f"eu-{number}" for number in range(stateful["replicas"])]
    assert sorted(edge_files) == names
    for name, file in edge_files.items():
        assert file["peers"]["self"] == name and file["control"]["join_token"].endswith(f"/{name}")
        assert file["region"] == stateful["template"]["metadata"]["labels"]["region"]
        assert of_kind(edge, "Service")[name]["spec"]["selector"] == {"statefulset.kubernetes.io/pod-name": name}
    assert len({str(file).replace(name, "") for name, file in edge_files.items()}) == 1, "the files differ in more than the name"


def test_another_region_has_names_of_its_own(control, edge, another_region):
    names = [(each["kind"], each["metadata"]["name"]) for each in [*control, *edge, *another_region]]
    assert len(set(names)) == len(names) and ("Service", "us-clients") in names
    assert re.sub(r"\beu\b", "us", str(normal(edge))) == str(normal(another_region))


def normal(objects):
    """Without the hash in the name of the ConfigMap, and in an order that does not depend on names."""
    config, = of_kind(objects, "ConfigMap")
    return sorted(str(each).replace(config, "config") for each in objects)


def test_everything_that_is_selected_exists(control, edge, monitoring):
    objects = [*control, *edge, *monitoring]
    pods = {}  # by label, and by the name of their StatefulSet: the names of their ports
    for name, stateful in of_kind(objects, "StatefulSet").items():
        spec = stateful["spec"]["template"]
        ports = {port["name"] for port in spec["spec"]["containers"][0]["ports"]}
        pods[spec["metadata"]["labels"]["app.kubernetes.io/name"]] = ports
        pods[name] = ports
        assert of_kind(objects, "Service")[stateful["spec"]["serviceName"]]["spec"]["clusterIP"] == "None"
        assert of_kind(objects, "PodDisruptionBudget")[name]["spec"]["selector"] == stateful["spec"]["selector"]
        assert of_kind(objects, "NetworkPolicy")[name]["spec"]["podSelector"] == stateful["spec"]["selector"]

    def ports_of(selector):
        return pods[selector.get("app.kubernetes.io/name") or selector["statefulset.kubernetes.io/pod-name"].rsplit("-", 1)[0]]

    for service in of_kind(objects, "Service").values():
        for port in service["spec"]["ports"]:
            assert port.get("targetPort", port["name"]) in ports_of(service["spec"]["selector"])
    for policy in of_kind(objects, "NetworkPolicy").values():
        for rule in policy["spec"]["ingress"]:
            assert {port["port"] for port in rule["ports"]} <= ports_of(policy["spec"]["podSelector"]["matchLabels"])
            for source in rule.get("from", []):
                assert "podSelector" not in source or ports_of(source["podSelector"]["matchLabels"])
    for monitor in of_kind(objects, "ServiceMonitor").values():
        wanted = monitor["spec"]["selector"]["matchLabels"]
        service, = (each for each in of_kind(objects, "Service").values() if wanted.items() <= each["metadata"].get("labels", {}).items())
        assert {port["port"] for port in monitor["spec"]["endpoints"]} <= {port["name"] for port in service["spec"]["ports"]}
        assert monitor["spec"]["jobLabel"] in service["metadata"]["labels"]


@pytest.fixture(scope="module")
def cluster(control, edge, tmp_path_factory):
    """The fleet of somebody who has typed the commands of the docs, with an origin beside it."""
    folder = tmp_path_factory.mktemp("cluster")
    first, log_in, begin_edges, *_ = re.findall(r"^```\n(.*?)^```", PAGE.split("\n## Start the control plane\n")[1], re.M | re.S)
    made = Cluster(images()["meridian"], folder)
    made.run_beside("origin", ORIGIN, ["meridian-origin", "--listen", "0.0.0.0:3000"])
    kubectl = Kubectl(made, folder / "typed")
    (folder / "typed/fleet.yaml").write_text(f'regions: [ {{ name: eu }} ]\nsites: [ {{ hosts: ["*"], origins: [ {{ url: "http://{ORIGIN}:3000" }} ] }} ]\n')
    made.apply(control)
    kubectl.type(first)
    made.start("etcd")
    made.start("control")
    kubectl.type(log_in)
    made.apply(edge)
    kubectl.type(begin_edges)
    made.start("eu")
    yield made
    made.close()


def test_the_fleet_runs_as_the_docs_say(cluster, tmp_path):
    look = re.search(r"^kubectl exec control-0 -- meridian edge list\n", PAGE, re.M)[0]
    for pod in ("eu-0", "eu-1", "eu-2"):
        until(lambda: cluster.is_ready(pod))
    until(lambda: Kubectl(cluster, tmp_path).type(look).count(" up ") == 3)
    for pod, container in cluster.pods.items():
        assert container.status()["Uid"].split() == ["65532"] * 4, pod
        assert cluster.network.answers(cluster.probe(pod, "livenessProbe")), pod


def test_an_edge_that_ends_finishes_its_requests(cluster):
    until(lambda: cluster.is_ready("eu-2"))
    with cluster.network.begin(f"http://{cluster.names['eu-2']}:8080/_chunked/2000?piece=500&interval=300") as response:
        begun = response.read(500)
        ended = cluster.pods.pop("eu-2")
        ended.process.signal(signal.SIGTERM)
        assert len(begun + response.read()) == 2000
    assert ended.wait() == 0
    assert cluster.is_ready("eu-1")
