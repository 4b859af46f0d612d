"""The programs are built with the compiler's hardening."""

import pathlib
import re
import subprocess

import pytest

from conftest import binary


@pytest.mark.parametrize("program", ["meridian", "meridian-edge", "meridian-control", "meridian-dns", "meridian-origin"])
def test_program_is_hardened(program):
    elf = subprocess.run(["readelf", "-W", "--dyn-syms", "--dynamic", "--program-headers", binary(program)], capture_output=True, text=True,
                         check=True).stdout
    if "__asan_" in elf or "__tsan_" in elf:
        pytest.skip("sanitizers replace the hardening")
    assert "__stack_chk_fail" in elf
    assert "GNU_RELRO" in elf and re.search(r"Flags:.* NOW.* PIE", elf)
    assert re.search(r"GNU_STACK.* RW +0", elf), "the stack is executable"
    cache = pathlib.Path(binary(program)).parent.parent / "CMakeCache.txt"
    if cache.exists() and "CMAKE_BUILD_TYPE:STRING=RelWithDebInfo" in cache.read_text(encoding="utf-8"):
        assert re.search(r"__\w+_chk@", elf), "_FORTIFY_SOURCE had no effect"
