#!/usr/bin/python3
"""Runs clang-tidy over the sources of the product, in the groups in which a unity build compiles them.

Only the files that differ from the commit in tests/tidy/passed are checked: a source with its group, a header with one group that reads
it. Write a newer commit there when it has passed. A group that has passed on this machine is not checked again until one of its sources or
headers, its compiler options, .clang-tidy or clang-tidy itself changes. The build must be up to date, because it knows the headers.
"""

import argparse
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PASSED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "meridian" / "clang-tidy"
PRODUCT = re.compile(r"(lib|config|origin|edge|control-plane|deploy|docs|bench)/.*(/Unity/|hash_avx2)")


def without_root(text: str) -> bytes:
    """Clones in different folders share their results."""
    return text.replace(str(ROOT), "").encode()


@functools.cache
def digest_of(path: pathlib.Path) -> bytes:
    return hashlib.sha256(path.read_bytes().replace(bytes(ROOT), b"")).digest()


def inputs_by_object(build: pathlib.Path) -> dict[str, list[pathlib.Path]]:
    """Returns the files that the compiler has read for each object file that is up to date."""
    listed = subprocess.run(["ninja", "-C", build, "-t", "deps"], capture_output=True, text=True, check=True).stdout
    inputs = {}
    for block in listed.split("\n\n"):
        head, *names = block.strip().split("\n")
        if head.endswith("(VALID)"):
            inputs[head.partition(": #deps")[0]] = [pathlib.Path(os.path.normpath(build / name.strip())) for name in names]
    return inputs


def object_of(command: str) -> str:
    return command.partition(" -o ")[2].partition(" -c ")[0]


def changed_files() -> set[pathlib.Path] | None:
    """Returns what differs from the commit that has passed, or None if everything must be checked."""
    commit = (ROOT / "tests/tidy/passed").read_text(encoding="utf-8").strip()
    changed = set()
    for words in (["diff", "--name-only", commit, "--"], ["ls-files", "--others", "--exclude-standard"]):
        listed = subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=False)
        if listed.returncode != 0:  # a shallow clone, or no clone
            return None
        changed |= {ROOT / name for name in listed.stdout.splitlines()}
    return None if ROOT / ".clang-tidy" in changed else changed


def groups_that_read(changed: set[pathlib.Path], groups: list[dict[str, str]], inputs: dict[str, list[pathlib.Path]]) -> list[dict[str, str]]:
    """Returns few groups that together read all of these files, and the groups of which the build does not know what they read."""
    unseen = {object_of(entry["command"]): changed.intersection(inputs.get(object_of(entry["command"]), [])) for entry in groups}
    chosen = {name for name in unseen if name not in inputs}
    while any(unseen.values()):
        best = max(unseen, key=lambda name: len(unseen[name]))
        chosen.add(best)
        seen = unseen[best]
        unseen = {name: files - seen for name, files in unseen.items()}
    return [entry for entry in groups if object_of(entry["command"]) in chosen]


def mark_of(command: str, inputs: list[pathlib.Path], version: str) -> pathlib.Path:
    """Returns the file that exists if clang-tidy has passed exactly this."""
    digest = hashlib.sha256(without_root(version + command))
    for path in [ROOT / ".clang-tidy", *inputs]:
        digest.update(digest_of(path))
    return PASSED / digest.hexdigest()


def passes(build: pathlib.Path, source: str, mark: pathlib.Path | None) -> bool:
    done = subprocess.run(["clang-tidy", "--quiet", "-p", build, source], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        print(done.stdout, flush=True)
    elif mark is not None:
        mark.touch()
    return done.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="folder of a build by clang")
    parser.add_argument("--all", action="store_true", help="also check what has passed before")
    args = parser.parse_args()
    build = args.build.resolve()
    version = subprocess.run(["clang-tidy", "--version"], capture_output=True, text=True, check=True).stdout
    inputs = inputs_by_object(build)
    entries = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    groups = [entry for entry in entries if PRODUCT.match(object_of(entry["command"]))]
    if not groups:
        sys.exit(f"{build} compiles no source of the product")
    changed = None if args.all else changed_files()
    PASSED.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        runs = []
        for entry in groups if changed is None else groups_that_read(changed, groups, inputs):
            read = inputs.get(object_of(entry["command"]))
            mark = mark_of(entry["command"], read, version) if read else None
            if args.all or mark is None or not mark.exists():
                runs.append(pool.submit(passes, build, entry["file"], mark))
        failed = sum(not run.result() for run in runs)
    print(f"{len(groups)} groups of sources: {len(groups) - len(runs)} unchanged, {len(runs)} checked, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
