"""Opens a page in Chromium's headless shell. The page reports to the test's origin."""

import contextlib
import os
import shutil
import signal
import subprocess

import pytest

PROGRAM = "chromium-headless-shell"


@contextlib.contextmanager
def opened(url, folder):
    if shutil.which(PROGRAM) is None:
        pytest.skip(f"there is no {PROGRAM}; deploy/packages test installs it")
    # Without a port for debugging, Chromium would end when the page has loaded.
    browser = subprocess.Popen(
        [PROGRAM, "--no-sandbox", "--disable-gpu", "--disable-software-rasterizer", "--disable-background-networking", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--remote-debugging-port=0", f"--user-data-dir={folder}/profile",
         *["--ignore-certificate-errors"] * url.startswith("https:"), url],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(browser.pid, signal.SIGKILL)
        browser.wait()
