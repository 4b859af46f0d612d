"""Keys, password files and the signers of apps, for scenarios of `require`."""

import base64
import json
import re
import shutil
import subprocess

import pytest

from conftest import MACHINES_ENVIRONMENT, PATIENCE_S, ROOT

KINDS = {"rsa": ["RSA"], "ec": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"], "foreign": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"],
         "p384": ["EC", "-pkeyopt", "ec_paramgen_curve:P-384"], "p521": ["EC", "-pkeyopt", "ec_paramgen_curve:P-521"], "ed": ["ED25519"]}
SECRET = "00112233445566778899aabbccddeeff" * 2
URL = "http://www.example.test"


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=PATIENCE_S).stdout


class Keys:
    """Private keys by the names of KINDS, each made when it is first used."""

    def __init__(self, folder):
        self.folder = folder

    def file(self, name):
        path = self.folder / f"{name}.key"
        if not path.exists():
            output_of("openssl", "genpkey", "-algorithm", *KINDS[name], "-out", path)
        return path

    def __getitem__(self, name):
        return self.file(name).read_text()

    def public(self, *names):
        return "".join(output_of("openssl", "pkey", "-in", self.file(name), "-pubout") for name in names)


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    return Keys(tmp_path_factory.mktemp("keys"))


@pytest.fixture(scope="module")
def signer():
    """signer(function, **arguments): calls a function of signers.mjs."""
    if shutil.which("npm") is None:
        pytest.skip("there is no npm; deploy/packages test installs it")
    modules = ROOT / "build/signers"
    modules.mkdir(parents=True, exist_ok=True)
    status = subprocess.run(["flock", modules, ROOT / "deploy/node_packages", ROOT / "tests/signers", modules],
                            env=MACHINES_ENVIRONMENT).returncode
    if status == 3:
        pytest.skip("npm reaches no registry")
    assert status == 0
    with subprocess.Popen(["node", "--no-deprecation", ROOT / "tests/scenario/signers.mjs", modules], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as node:
        def call(function, **arguments):
            print(json.dumps([function, arguments]), file=node.stdin, flush=True)
            return json.loads(node.stdout.readline())

        yield call


def user_line(name, password, *options):
    if shutil.which("htpasswd") is None:
        pytest.skip("there is no htpasswd; deploy/packages test installs it")
    return output_of("htpasswd", "-nb", *(options or ["-B", "-C", "4"]), name, password).strip() + "\n"


def login(name, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def cookie(values):
    return {"Cookie": "; ".join(f"{name}={value}" for name, value in values.items())}


def verdict(got):
    """200, or the status and the reason of a refusal."""
    if got.status == 200:
        return 200
    assert got["Cache-Control"] == "no-store"
    return got.status, re.search(r"detail=([\w-]+)", got["Cache-Status"])[1]


def replace(path, text):
    """Puts the new text in place in one step."""
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").replace(path)
