"""A server of the product as a child process, with its files in a folder of its own."""

import asyncio
import ctypes
import json
import os
import pathlib
import re
import signal

from clock import until
from conftest import binary

PR_SET_CHILD_SUBREAPER = 36
ALARMS = re.compile(r"Sanitizer|runtime error: |check failed|impossible state|reload refused|upgrade (refused|failed)")


def adopt_orphans():
    """Makes the successor of an upgraded edge a child of this process, so that its exit status can be read."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def write_private(path, text):
    """Replaces a file atomically. Only its owner can read it."""
    temporary = path.with_suffix(".new")
    temporary.touch(mode=0o600)
    temporary.write_text(text)
    temporary.rename(path)


class Program:
    def __init__(self, run, name, executable, address, ports):
        self.name, self.executable, self.address, self.ports = name, executable, address, ports
        self._journal = run.journal
        self.folder = run.folder / name
        (self.folder / "data").mkdir(parents=True, mode=0o700)
        self.config_file, self.log_file = self.folder / "config.yaml", self.folder / "output.log"
        self.lock = asyncio.Lock()  # held while an activity signals or reconfigures the program
        self.pid = None
        self.starts = 0
        self._expected_status = None

    def endpoint(self, port_name):
        return f"{self.address}:{self.ports[port_name]}"

    def configure(self, config):
        write_private(self.config_file, json.dumps(config, indent=1, default=str))  # JSON is YAML

    def start(self):
        output = [(os.POSIX_SPAWN_OPEN, 1, str(self.log_file), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600), (os.POSIX_SPAWN_DUP2, 1, 2)]
        command = [binary(self.executable), "--config", str(self.config_file)]
        self._watch(os.posix_spawn(command[0], command, os.environ, file_actions=output))

    def _watch(self, pid):
        self.pid, self._expected_status = pid, None
        self.starts += 1

    def send_signal(self, number):
        if self.pid:
            os.kill(self.pid, number)

    def poll(self):
        """Returns whether the process runs. Reports an exit that was not asked for, or that has the wrong status."""
        if self.pid:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                self.pid, status = None, os.waitstatus_to_exitcode(status)
                if status != self._expected_status:
                    end = self.log_file.read_text(errors="replace").splitlines()[-15:]
                    self._journal.fail("crash", "\n    ".join([f"{self.name} ended with status {status}", *end]))
        return self.pid is not None

    async def stop(self, number=signal.SIGTERM):
        async def has_ended():
            return not self.poll()

        self._expected_status = -number if number == signal.SIGKILL else 0
        self.send_signal(number)
        await until(has_ended, f"the exit of {self.name} after {number.name}")

    async def upgrade(self):
        await self.stop(signal.SIGUSR2)
        successor = self._find_successor()
        if successor:
            self._watch(successor)
        else:
            self._journal.fail("crash", f"{self.name} has no successor after its upgrade")

    def _find_successor(self):
        for entry in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                parent = int((entry / "stat").read_text().rpartition(")")[2].split()[1])
                if parent == os.getpid() and bytes(self.config_file) in (entry / "cmdline").read_bytes():
                    return int(entry.name)
            except OSError:
                continue
        return None

    def check_log(self):
        """Reports the first alarming line of all processes that this program has had."""
        lines = self.log_file.read_text(errors="replace").splitlines() if self.starts else []
        first = next((number for number, line in enumerate(lines) if ALARMS.search(line)), None)
        if first is not None:
            kind = "sanitizer report" if re.search("Sanitizer|runtime error", lines[first]) else "error in the log"
            self._journal.fail(kind, "\n    ".join([self.name, *lines[first:first + 40]]))

    def usage(self):
        """Returns (resident MiB without mapped files, open descriptors), or None without a process."""
        try:
            status = pathlib.Path(f"/proc/{self.pid}/status").read_text()
            kib = sum(int(size) for size in re.findall(r"Rss(?:Anon|Shmem):\s*(\d+)", status))
            return kib // 1024, len(os.listdir(f"/proc/{self.pid}/fd"))
        except OSError:
            return None
