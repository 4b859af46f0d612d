"""Renders the Helm chart of deploy/helm."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest
import yaml

from conftest import ROOT

CHART = ROOT / "deploy/helm/meridian"
PAGE = (ROOT / "docs/operate/kubernetes.md").read_text(encoding="utf-8")
IMAGE = {"image": {"repository": "registry.example.test/meridian", "tag": "1"}}
RELEASE = "cdn"
NAMESPACE = "meridian"


def tool(name: str) -> str:
    """Returns the path of a Kubernetes program, or skips the test. tests/containers/run installs them in build/kubernetes."""
    found = shutil.which(name, path=f"{ROOT}/build/kubernetes/bin:{os.environ['PATH']}")
    if found is None:
        pytest.skip(f"there is no {name}; conda-forge has it")
    return found


def documented_values() -> list[dict]:
    return [yaml.safe_load(text) for text in re.findall(r"^```yaml\n(# values.yaml.*?)^```", PAGE, re.M | re.S)]


def value_options(folder: pathlib.Path, *values: dict) -> list[str]:
    """Returns Helm's options for the values. Later ones take precedence."""
    options = []
    for number, each in enumerate([IMAGE, *values]):
        file = folder / f"values-{number}.yaml"
        file.write_text(yaml.safe_dump(each))
        options.append(f"--values={file}")
    return options


def run_template(folder: pathlib.Path, *values: dict) -> subprocess.CompletedProcess:
    command = [tool("helm"), "template", RELEASE, CHART, f"--namespace={NAMESPACE}", "--kube-version=1.30.0", *value_options(folder, *values)]
    return subprocess.run(command, capture_output=True, text=True)


def render(folder: pathlib.Path, *values: dict) -> dict[tuple[str, str], dict]:
    """Returns the objects by kind and name."""
    ran = run_template(folder, *values)
    assert ran.returncode == 0, ran.stderr
    objects = [each for each in yaml.safe_load_all(ran.stdout) if each]
    by_name = {(each["kind"], each["metadata"]["name"]): each for each in objects}
    assert len(by_name) == len(objects), "two objects have the same name"
    return by_name


def only(objects: dict[tuple[str, str], dict], kind: str) -> dict:
    found, = (each for each in objects.values() if each["kind"] == kind)
    return found


def pod_template(workload: dict) -> dict | None:
    spec = workload.get("spec", {})
    return spec.get("jobTemplate", {}).get("spec", spec).get("template")
