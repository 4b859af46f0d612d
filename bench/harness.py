"""Shared by all programs in bench/: the options --quick, --json and --check, the bars, child processes that never
outlive their parent, and the CPU clock of other processes."""

import contextlib
import ctypes
import datetime
import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
BARS = ROOT / "bench" / "bars.json"


class BenchError(Exception):
    """A measurement is impossible. The message says what to do about it."""


def default_build() -> pathlib.Path:
    """Returns the build folder of the preset `package`, which published figures use, or else that of `release`."""
    package = ROOT / "build" / "package"
    return package if (package / "bin" / "meridian-edge").exists() else ROOT / "build" / "release"


def add_habit(parser):
    parser.add_argument("--quick", action="store_true", help="take about two minutes: shorter rounds, smaller sets")
    parser.add_argument("--json", metavar="FILE", help="write the results to this file, too")
    parser.add_argument("--check", action="store_true", help="name each bar that is missed, and exit 1 if there is one")


def load_bars(program):
    with open(BARS, encoding="utf-8") as file:
        return json.load(file)[program]


def machine():
    cpuinfo = pathlib.Path("/proc/cpuinfo").read_text(encoding="utf-8")
    model = re.search(r"^model name\s*:\s*(.*)$", cpuinfo, re.M)
    return {
        "cores": os.cpu_count(),
        "cpu": model.group(1) if model else platform.machine(),
        "kernel": platform.release().split("-")[0],
        "memory_gib": round(os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30),
    }


def command_line():
    return shlex.join([os.path.relpath(sys.argv[0], ROOT), *sys.argv[1:]])


def today():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%d")


def write_json(path, results):
    """Writes the file atomically, so that a reader never sees half of it."""
    partial = f"{path}.partial"
    with open(partial, "w", encoding="utf-8") as file:
        json.dump(results, file, indent=2)
        file.write("\n")
    os.replace(partial, path)


def table(header, rows):
    """Returns aligned text: the first column to the left, the others to the right."""
    cells = [[str(cell) for cell in row] for row in [header, *rows]]
    widths = [max(len(row[column]) for row in cells) for column in range(len(header))]
    lines = []
    for row in cells:
        rest = [cell.rjust(width) for cell, width in zip(row[1:], widths[1:])]
        lines.append("  ".join([row[0].ljust(widths[0]), *rest]).rstrip())
    lines.insert(1, "  ".join("-" * width for width in widths))
    return "\n".join(lines)


def progress(text):
    if sys.stderr.isatty():
        sys.stderr.write(f"\r\x1b[K{text}")
        sys.stderr.flush()


def free_port():
    """Returns a port that is free now, for programs that cannot choose one themselves."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def wait_for_port(port, child, seconds=20):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if child.poll() is not None:
            raise BenchError(f"{child.label} exited early with status {child.returncode}:\n{child.output()}")
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=1):
            return
        time.sleep(0.02)
    raise BenchError(f"{child.label} did not listen within {seconds} s:\n{child.output()}")


def cpu_ns(pid):
    """Returns user and system time of a process in nanoseconds, with all threads, ended ones included. /proc/PID/stat
    has the same sum, rounded to ticks (clock_getcpuclockid(3))."""
    return time.clock_gettime_ns((~pid << 3) | 2)


def number_in(pattern: str, text: str) -> int:
    """Returns the number that the first group of the pattern has in the text."""
    match = re.search(pattern, text, re.M)
    if match is None:
        raise BenchError(f"no number matches {pattern} in this output:\n{text[-2000:]}")
    return int(match.group(1))


def descendants(pid):
    """Returns the process and all its descendants."""
    found = [pid]
    for parent in found:
        with contextlib.suppress(OSError):
            for task in os.listdir(f"/proc/{parent}/task"):
                children = pathlib.Path(f"/proc/{parent}/task/{task}/children").read_text(encoding="ascii")
                found.extend(int(child) for child in children.split())
    return found


def pss_bytes(pid):
    """Returns the proportional set size (PSS) of a process."""
    text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="ascii")
    return number_in(r"^Pss:\s+(\d+) kB", text) * 1024


class Child(subprocess.Popen):
    """A process on one core. Its standard output goes to a file, unless the program is to announce its port there."""

    def __init__(self, argv, label, core, log, env=None, group=None):
        self.label = label
        self.group = group
        self.log_path = log
        with open(log, "wb") as output:
            super().__init__(
                [str(part) for part in argv], stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env={**os.environ, **(env or {})}, start_new_session=True, preexec_fn=lambda: _prepare(core, group))

    def output(self):
        return pathlib.Path(self.log_path).read_text(encoding="utf-8", errors="replace")[-2000:]

    def announced_port(self, pattern=r"^port (\d+)$", file=None, seconds=10):
        """Returns the port that the program printed or wrote to a file."""
        deadline, text = time.monotonic() + seconds, ""
        while time.monotonic() < deadline:
            with contextlib.suppress(FileNotFoundError):
                text = self.output() if file is None else file.read_text(encoding="ascii")
            said = re.search(pattern, text, re.M)
            if said:
                return int(said.group(1))
            if self.poll() is not None:
                break
            time.sleep(0.01)
        raise BenchError(f"{self.label} announced no port:\n{self.output()}")

    def cpu_ns(self):
        total = 0
        for pid in descendants(self.pid):
            with contextlib.suppress(OSError):
                total += cpu_ns(pid)
        return total

    def disk_read_bytes(self):
        """Returns the bytes that the process read from the disk, without reads from the page cache."""
        total = 0
        for pid in descendants(self.pid):
            with contextlib.suppress(OSError):
                text = pathlib.Path(f"/proc/{pid}/io").read_text(encoding="ascii")
                total += number_in(r"^read_bytes: (\d+)$", text)
        return total

    def memory_bytes(self):
        return sum(pss_bytes(pid) for pid in descendants(self.pid))


@contextlib.contextmanager
def paused(children: list[Child]) -> Iterator[None]:
    """Stops these processes and their descendants for the time of the context."""
    def send(number: int) -> None:
        for pid in [pid for child in children for pid in descendants(child.pid)]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    try:
        send(signal.SIGSTOP)
        yield
    finally:
        send(signal.SIGCONT)


def _prepare(core, group):
    if group is not None:
        group.enter()
    if core is not None:
        os.sched_setaffinity(0, {core})
    # Each child has its own session. Where the kernel schedules by session, the stage's priority must be repeated for it.
    with contextlib.suppress(OSError):
        pathlib.Path("/proc/self/autogroup").write_text(str(os.getpriority(os.PRIO_PROCESS, 0)), encoding="ascii")
    # A child must not outlive a bench that was killed outright (prctl PR_SET_PDEATHSIG).
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)


def prepare_forked_child(core: int) -> None:
    """Gives the calling process the session, core and priority that a Child has."""
    os.setsid()
    _prepare(core, None)


class Stage:
    """A temporary folder and its child processes. Both are removed when the context ends, after an error too."""

    def __init__(self, server_core=0, load_core=1, needs_two_cores=True):
        # Whatever else the machine does leaves fewer traces when it waits. Only root may ask for that.
        with contextlib.suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, 0, -10)
        cores = sorted(os.sched_getaffinity(0))
        if len(cores) < 2 and needs_two_cores:
            raise BenchError("the benchmark needs two cores: one for the server, one for load and origin")
        self.server_core, self.load_core = cores[server_core], cores[load_core % len(cores)]
        self._children = []

    def __enter__(self):
        signal.signal(signal.SIGTERM, _interrupt)
        signal.signal(signal.SIGHUP, _interrupt)
        # In memory where that is possible, so that no disk takes part.
        place = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="meridian-bench-", dir=place))
        # A server that gives up root must still reach its files below.
        self.folder.chmod(0o755)
        return self

    def __exit__(self, *_):
        for child in reversed(list(self._children)):
            self.stop(child)
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(self, argv, label, core, env=None, group=None):
        log = self.folder / f"{label}-{len(self._children)}.log"
        child = Child(argv, label, core, log, env, group)
        self._children.append(child)
        return child

    def stop(self, child):
        family = descendants(child.pid) if child.poll() is None else []
        if child.poll() is None:
            child.terminate()
            try:
                child.wait(timeout=5)
            except subprocess.TimeoutExpired:
                child.kill()
                child.wait()
        # What it had started itself ends with it, or is ended here.
        for pid in family[1:]:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        if child.group is not None:
            child.group.remove()
        self._children.remove(child)


def _interrupt(_signum, _frame):
    raise KeyboardInterrupt


def parse_last_json(text, what):
    for line in reversed(text.splitlines()):
        if line.startswith("{"):
            return json.loads(line)
    raise BenchError(f"{what} printed no JSON result:\n{text[-2000:]}")
