"""Opens a page in Chromium. The page reports to the test's origin."""

import base64
import contextlib
import hashlib
import os
import shutil
import signal
import subprocess

import pytest

# The shell costs less processor time than the whole browser.
PROGRAM = shutil.which("chromium-headless-shell") or shutil.which("chromium")


def trusting(key_file):
    """Returns the option that makes Chromium accept the certificates of this key, also for QUIC."""
    public = subprocess.run(["openssl", "pkey", "-in", key_file, "-pubout", "-outform", "DER"], capture_output=True, check=True).stdout
    return f"--ignore-certificate-errors-spki-list={base64.b64encode(hashlib.sha256(public).digest()).decode()}"


@contextlib.contextmanager
def opened(url, folder, *options):
    if PROGRAM is None:
        pytest.skip("there is no Chromium; deploy/packages test installs it")
    # Without a port for debugging, Chromium would end when the page has loaded.
    browser = subprocess.Popen(
        [PROGRAM, "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server", "--no-first-run",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--remote-debugging-port=0", f"--user-data-dir={folder}/profile",
         *["--ignore-certificate-errors"] * url.startswith("https:"), *options, url],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(browser.pid, signal.SIGKILL)
        browser.wait()
