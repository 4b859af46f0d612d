"""Records the locks and memory writes of one thread of an unmodified child process, on x86-64.

ptrace(2) steps through the thread's instructions. objdump then decodes them, and the saved registers give the address
of each write. Writes by the kernel are not seen.
"""

import collections
import ctypes
import dataclasses
import functools
import os
import pathlib
import re
import signal
import subprocess
import tempfile
from collections.abc import Callable

from harness import BenchError

PTRACE_SINGLESTEP, PTRACE_GETREGS, PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 9, 12, 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000  # __WALL
MAX_STEPS = 2_000_000
# The fields of struct user_regs_struct.
Registers = collections.namedtuple(
    "Registers", "r15 r14 r13 r12 rbp rbx r11 r10 r9 r8 rax rcx rdx rsi rdi orig_rax rip cs eflags rsp ss fs_base gs_base ds es fs gs")
LOCK_FUNCTIONS = ["pthread_mutex_lock", "pthread_mutex_trylock", "pthread_rwlock_rdlock", "pthread_rwlock_wrlock"]
WAIT_FUNCTIONS = ["epoll_wait", "epoll_pwait", "epoll_pwait2"]
# In AT&T syntax an instruction writes its last operand, with the exceptions in READS_ONLY.
MEMORY_OPERAND = re.compile(r"[ ,](?:%es:)?(-?0x[0-9a-f]+)?\((?:%(\w+))?(?:,%(\w+),(\d))?\)(?:\{%k\d\})?$")
READS_ONLY = re.compile(r"\b(cmps?[bwlq]?|test.?|bt[wlq]?|nop.?|push.?|prefetch\w*|i?mul.?|i?div.?|f(?!n?i?st)\w+|v?ldmxcsr|xrstor\w*) ")

libc = ctypes.CDLL("libc.so.6", use_errno=True)
libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]


@dataclasses.dataclass
class Trace:
    locks: list[int]  # the address of the lock, for each acquisition
    writes: list[tuple[int, int]]  # the written address and the instruction's address, for each write


def _ptrace(request: int, thread: int, data: int = 0) -> None:
    if libc.ptrace(request, thread, None, data) != 0:
        raise BenchError(f"ptrace failed: {os.strerror(ctypes.get_errno())}")


def _libc_addresses(pid: int, names: list[str]) -> set[int]:
    """Returns the addresses of functions in a process that uses the same C library as this one."""
    def base(process: int) -> int:
        maps = pathlib.Path(f"/proc/{process}/maps").read_text(encoding="utf-8").splitlines()
        return next(int(line.split("-")[0], 16) for line in maps if "/libc.so" in line)

    shift = base(pid) - base(os.getpid())
    return {(ctypes.cast(getattr(libc, name), ctypes.c_void_p).value or 0) + shift for name in names if hasattr(libc, name)}


def _step(thread: int, start: Callable[[], None], is_done: Callable[[], bool]) -> list[Registers]:
    waits = _libc_addresses(thread, WAIT_FUNCTIONS)
    buffer = (ctypes.c_uint64 * len(Registers._fields))()
    steps: list[Registers] = []
    _ptrace(PTRACE_SEIZE, thread)
    try:
        _ptrace(PTRACE_INTERRUPT, thread)
        os.waitpid(thread, WAIT_FOR_THREADS)
        start()
        for _ in range(MAX_STEPS):
            _ptrace(PTRACE_SINGLESTEP, thread)
            status = os.waitpid(thread, WAIT_FOR_THREADS)[1]
            if not os.WIFSTOPPED(status) or os.WSTOPSIG(status) != signal.SIGTRAP:
                raise BenchError(f"the traced thread ended or got a signal (status {status:#x})")
            _ptrace(PTRACE_GETREGS, thread, ctypes.addressof(buffer))
            registers = Registers._make(buffer[:])
            if registers.rip in waits and is_done():
                return steps
            # The rest of the interrupted loop iteration does not belong to the work.
            if steps or registers.rip in waits:
                steps.append(registers)
        raise BenchError(f"the traced thread did not finish within {MAX_STEPS} instructions")
    finally:
        libc.ptrace(PTRACE_DETACH, thread, None, None)


def _disassemble(pid: int, addresses: list[int]) -> dict[int, tuple[str, int]]:
    """Returns the text and the length of the instruction at each address."""
    slot_bytes, longest_instruction = 32, 15
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory, tempfile.NamedTemporaryFile() as code:
        # The padding of one-byte no-ops makes objdump start an instruction at each slot.
        code.writelines(os.pread(memory.fileno(), longest_instruction, at).ljust(slot_bytes, b"\x90") for at in addresses)
        code.flush()
        listing = subprocess.run(["objdump", "-Dz", "-bbinary", "-mi386:x86-64", "--insn-width=16", code.name],
                                 capture_output=True, text=True, check=True).stdout
    return {addresses[int(offset, 16) // slot_bytes]: (text.strip(), len(encoding.split()))
            for offset, encoding, text in re.findall(r"^ *([0-9a-f]*0):\t([^\t\n]+)\t([^#\n]+)", listing, re.M)
            if int(offset, 16) % slot_bytes == 0}


def _written_address(text: str, length: int, registers: Registers) -> int | None:
    """Returns None if the instruction writes no memory, or writes only by a push or through the thread pointer."""
    operand = MEMORY_OPERAND.search(text)
    if operand is None or READS_ONLY.search(text):
        return None
    displacement, base, index, scale = operand.groups()
    address = int(displacement or "0", 16)
    if base:
        address += getattr(registers, base) + (length if base == "rip" else 0)
    if index:
        address += getattr(registers, index) * int(scale)
    return address % 2**64


def record(thread: int, start: Callable[[], None], is_done: Callable[[], bool]) -> Trace:
    """Stops the thread of an event loop, calls `start`, and traces whole loop iterations until `is_done` returns True."""
    steps = _step(thread, start, is_done)
    instructions = _disassemble(thread, list({step.rip for step in steps}))
    lock_functions = _libc_addresses(thread, LOCK_FUNCTIONS)
    written = ((_written_address(*instructions[step.rip], step), step.rip) for step in steps)
    return Trace([step.rdi for step in steps if step.rip in lock_functions],
                 [(address, rip) for address, rip in written if address is not None])


@functools.cache
def _functions(path: str) -> list[tuple[int, str]]:
    listing = subprocess.run(["nm", "-C", path], capture_output=True, text=True, check=False).stdout
    return [(int(offset, 16), name) for offset, name in re.findall(r"^([0-9a-f]+) [TtWw] (.*)", listing, re.M)]


def function_name(pid: int, address: int) -> str:
    """Returns the function that contains an instruction of position-independent code, or its file if that has no symbols."""
    starts: dict[str, int] = {}
    for line in pathlib.Path(f"/proc/{pid}/maps").read_text(encoding="utf-8").splitlines():
        span, *_, path = line.split()
        begin, end = (int(part, 16) for part in span.split("-"))
        offset = address - starts.setdefault(path, begin)
        if begin <= address < end:
            return max((function for function in _functions(path) if function[0] <= offset), default=(0, path))[1]
    return hex(address)
