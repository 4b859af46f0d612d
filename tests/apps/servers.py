"""What the real applications for tests have in common: their unpacked packages, and the servers that run them."""

import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import threading

PACKAGES = pathlib.Path(__file__).resolve().parents[2] / "build/apps"  # tests/apps/get fills it

# As a web server in front of PHP: files as they are, everything else by index.php.
ROUTER = """<?php
$target = parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH);
$file = $_SERVER['DOCUMENT_ROOT'] . urldecode($target);
if (is_file($file)) return false;
if (!is_file("$file/index.php")) {
  chdir($_SERVER['DOCUMENT_ROOT']);
  require 'index.php';
} elseif (str_ends_with($target, '/')) {
  $_SERVER['SCRIPT_NAME'] = $_SERVER['PHP_SELF'] = $target . 'index.php';
  chdir($file);
  require "$file/index.php";
} else {
  header("Location: $target/", true, 301);
}
"""


def copy(source: str, target: pathlib.Path) -> None:
    """Copies a tree of the packages, with what its links name in other packages, and without translations."""
    copy_tree(PACKAGES / source, target)


def is_translation(path: pathlib.Path) -> bool:
    return path.suffix == ".json" and path.stem != "en" and "i18n" in path.parts[-3:-1]


def link(source: pathlib.Path, target: pathlib.Path) -> None:
    """Thousands of copies would keep a busy disk at work for a minute. To change the target, delete it first."""
    target.unlink(missing_ok=True)
    try:
        os.link(source.resolve() if source.is_symlink() else source, target)
    except OSError:  # another file system
        shutil.copyfile(source, target)


def copy_tree(source: pathlib.Path, target: pathlib.Path) -> None:
    target.mkdir(parents=True, exist_ok=True)
    for path in source.iterdir():
        if is_translation(path):
            continue
        to = target / path.name
        if path.is_symlink() and os.readlink(path).startswith("/"):
            path = PACKAGES / os.readlink(path)[1:]
        if path.is_dir():
            copy_tree(path, to)
        elif path.exists():
            link(path, to)


def free_port() -> int:
    """A port that the kernel gives nobody for a connection before the server has it."""
    while True:
        port = random.randrange(10_000, 32_000)
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port


class Servers:
    """The servers of one application. They end with the context, the last one first."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.started: list[subprocess.Popen] = []
        self.ended = threading.Event()
        signal.signal(signal.SIGTERM, lambda *_: self.ended.set())

    def __enter__(self) -> "Servers":
        return self

    def __exit__(self, *_: object) -> None:
        for server in reversed(self.started):
            os.killpg(server.pid, signal.SIGTERM)  # PHP does not end its workers itself
            server.wait()

    def start(self, argv: list, says: str, **options: dict) -> None:
        """Starts a server and waits until it says on standard error that it runs."""
        server = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, start_new_session=True, **options)
        self.started.append(server)
        lines: list[bytes] = []
        while not lines or says.encode() not in lines[-1]:
            lines.append(server.stderr.readline())
            if not lines[-1]:
                sys.exit(f"{argv[0]} did not start: " + b"".join(lines).decode())
        # Its log must go somewhere, or the server would stop at a full pipe.
        log = open(self.folder / f"{pathlib.Path(argv[0]).name}.log", "wb")
        threading.Thread(target=lambda: shutil.copyfileobj(server.stderr, log), daemon=True).start()

    def start_php(self, site: pathlib.Path) -> int:
        """Serves a folder with PHP's built-in server, and returns its port."""
        port = free_port()
        (self.folder / "router.php").write_text(ROUTER)
        self.start(["php", "-d", "opcache.enable_cli=1", "-S", f"127.0.0.1:{port}", "-t", site, self.folder / "router.php"],
                   "started", env={**os.environ, "PHP_CLI_SERVER_WORKERS": "4"})
        return port

    def run(self, port: int) -> None:
        """Says where the application listens, and waits for SIGTERM."""
        print(f"listening on 127.0.0.1:{port}", flush=True)
        self.ended.wait()
