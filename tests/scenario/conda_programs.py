"""Finds programs that Debian lacks, and installs them from conda-forge where micromamba exists."""

import os
import shutil
import subprocess

import pytest

from conftest import ROOT

INSTALL_TIMEOUT_S = 600


def conda_program(name, package):
    """Returns the path of the program, from PATH or build/PACKAGE. Skips the test if it cannot be had."""
    folder = ROOT / "build" / package
    path = f"{os.environ['PATH']}:{folder}/bin"
    if not shutil.which(name, path=path) and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", folder, "-c", "conda-forge", "--override-channels", package],
                       capture_output=True, timeout=INSTALL_TIMEOUT_S)
    return shutil.which(name, path=path) or pytest.skip(f"there is no {name}; conda-forge has it as {package}")
