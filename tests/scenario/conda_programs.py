"""Finds programs that Debian lacks, and installs them from conda-forge where micromamba exists."""

import os
import shutil
import subprocess

import pytest

from conftest import MACHINES_ENVIRONMENT, ROOT

INSTALL_TIMEOUT_S = 600


def install(folder, *arguments):
    """Creates an environment in the folder. Returns False if that fails, or if there is no micromamba."""
    command = ["micromamba", "create", "-q", "-y", "-p", folder, "-c", "conda-forge", "--override-channels", *arguments]
    return bool(shutil.which("micromamba")) and subprocess.run(command, capture_output=True, timeout=INSTALL_TIMEOUT_S,
                                                               env=MACHINES_ENVIRONMENT).returncode == 0


def conda_program(name, package):
    """Returns the path of the program, from PATH or build/PACKAGE. Skips the test if it cannot be had."""
    folder = ROOT / "build" / package
    path = f"{os.environ['PATH']}:{folder}/bin"
    if not shutil.which(name, path=path):
        install(folder, package)
    return shutil.which(name, path=path) or pytest.skip(f"there is no {name}; conda-forge has it as {package}")
