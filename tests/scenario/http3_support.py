"""Finds out whether tests can use HTTP/3, and makes aioquic importable. As a program, it only installs aioquic.

Debian 13 has python3-aioquic. On Debian 12 the same version comes from conda-forge, without its dependencies: conda-forge's
cryptography needs a newer OpenSSL than the one that Debian's Python has loaded.
"""

import fcntl
import functools
import importlib.util
import shutil
import subprocess
import sys
import tempfile

import pytest

from conda_programs import install
from conftest import PATIENCE_S, ROOT, binary

FOLDER = ROOT / "build/aioquic"
PYTHON = "%d.%d" % sys.version_info[:2]


@functools.cache
def load_aioquic() -> bool:
    if importlib.util.find_spec("aioquic"):
        return True
    if not all(map(importlib.util.find_spec, ("cryptography", "OpenSSL", "service_identity", "certifi"))):
        return False
    installed = FOLDER / f"installed-{PYTHON}"
    FOLDER.parent.mkdir(exist_ok=True)
    with open(FOLDER.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not installed.exists():
            shutil.rmtree(FOLDER, ignore_errors=True)
            if not install(FOLDER, "--no-deps", "aioquic=1.2.0", "pylsqpack=0.3", f"python={PYTHON}"):
                return False
            installed.touch()
    sys.path.append(str(FOLDER / f"lib/python{PYTHON}/site-packages"))
    # aioquic imports two type aliases by the names that they have from cryptography 40 on.
    from cryptography.hazmat.primitives.asymmetric import types
    if not hasattr(types, "PrivateKeyTypes"):
        types.PrivateKeyTypes, types.CertificateIssuerPublicKeyTypes = types.PRIVATE_KEY_TYPES, types.CERTIFICATE_ISSUER_PUBLIC_KEY_TYPES
    return True


@functools.cache
def is_built() -> bool:
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write("listen: [ { address: 127.0.0.1:0, tls: { http3: true, folder: /nonexistent } } ]\n"
                   "sites: [ { hosts: [a.test], origins: [ { url: 'http://127.0.0.1:1' } ] } ]\n")
        file.flush()
        checked = subprocess.run([binary("meridian-edge"), "--config", file.name, "--check"], capture_output=True, text=True, timeout=PATIENCE_S)
    return "built without HTTP/3" not in checked.stderr


def why_unavailable() -> str:
    """Returns the reason why tests cannot use HTTP/3, or "" if they can."""
    if not is_built():
        return "meridian-edge is built without HTTP/3; deploy/packages http3 installs the libraries"
    return "" if load_aioquic() else "there is no aioquic; it needs deploy/packages test, and on Debian 12 also micromamba"


def require_http3():
    """Skips the test, or the module that is being imported, if it cannot use HTTP/3."""
    if reason := why_unavailable():
        pytest.skip(reason, allow_module_level=True)


if __name__ == "__main__":
    sys.exit(0 if load_aioquic() else "aioquic could not be installed")
