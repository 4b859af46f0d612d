#!/usr/bin/python3
"""Turns the reports of test programs into result lines, and result lines into the summary of tests/run.

A result line is outcome, count, what and why, with tabs between. The outcome is passed, failed, skipped or flaky. A flaky test
timed out and passed on its retry; it counts as passed, and with MERIDIAN_SOAK as failed. A passed line with a why is a note.
"""

import collections
import json
import os
import pathlib
import re
import sys
import xml.etree.ElementTree as ElementTree


MOST_FAILURES = 20
MOST_REASONS = 8
MOST_NOTES = 10
WIDTH = 160
MOST_SLOW = 20


def flaky_tests_fail():
    """A timeout that does not repeat may be a lost wake-up, so a soak accepts none."""
    return bool(os.environ.get("MERIDIAN_SOAK"))


def line(outcome, count, what, why=""):
    """Several programs append to one file at once, so a line is one write, however Python buffers."""
    if count:
        fields = (outcome, str(count), " ".join(what.split()), " ".join(why.split())[:300])
        os.write(sys.stdout.fileno(), ("\t".join(fields) + "\n").encode(errors="replace"))


def gtest(what, status, path):
    """The cases of one GoogleTest binary."""
    try:
        with open(path, encoding="utf-8") as file:
            report = json.load(file)
    except (OSError, ValueError):
        line("failed", 1, what, f"ended with status {status} and left no report")
        return
    passed = failed = 0
    for suite in report["testsuites"]:
        for case in suite["testsuite"]:
            name = f"{what} {suite['name']}.{case['name']}"
            if case.get("failures"):
                failed += 1
                line("failed", 1, name, case["failures"][0]["failure"])
            elif case.get("result") == "SKIPPED":
                messages = case.get("skipped") or [{}]
                line("skipped", 1, name, re.sub(r"^\S+:\d+\n", "", messages[0].get("message", "says no reason")))
            elif case.get("result") == "COMPLETED":
                passed += 1
    line("passed", passed, what)
    if status != 0 and failed == 0:
        line("failed", 1, what, f"ended with status {status} though no case failed")


def cases_in(path):
    """Of pytest's report; None: there is none."""
    try:
        return list(ElementTree.parse(path).getroot().iter("testcase"))
    except (OSError, ElementTree.ParseError):
        return None


def late(path):
    """Prints the tests that have failed by time limits alone: tests/scenario/conftest.py marks them."""
    for case in cases_in(path) or []:
        for mark in case.iter("property"):
            if mark.get("name") == "late":
                print(mark.get("value"))


def passed_again(path):
    """Of a second run, if there was one: the tests that passed in it."""
    broken, all_of_them = set(), set()
    for case in cases_in(path) or []:
        name = (case.get("classname"), case.get("name"))
        all_of_them.add(name)
        if any(case.find(what) is not None for what in ("failure", "error", "skipped")):
            broken.add(name)
    return all_of_them - broken


def pytest(what, status, path, again):
    """`again`: the report of a second run of those that were late. Returns whether any has failed."""
    cases, in_time_now = cases_in(path), passed_again(again)
    if cases is None:
        line("failed", 1, what, f"ended with status {status} and left no report")
        return True
    passed = failed = flaky = 0
    for case in cases:
        name = f"{what} {case.get('classname')}.{case.get('name')}"
        broken = case.find("failure") if case.find("failure") is not None else case.find("error")
        skip = case.find("skipped")
        if broken is not None and (case.get("classname"), case.get("name")) in in_time_now:
            flaky += 1
            line("flaky", 1, name, f"timed out, and passed when tried again by itself; at first: {broken.get('message')}")
        elif broken is not None:
            failed += 1
            line("failed", 1, name, broken.get("message") or "")
        elif skip is not None:
            line("skipped", 1, name, skip.get("message") or "says no reason")
        else:
            passed += 1
    line("passed", passed, what)
    # With status 1 pytest says that some have failed, and nothing else.
    if failed == 0 and status != (1 if flaky else 0):
        failed = 1
        line("failed", 1, what, f"ended with status {status} though no case failed")
    return failed > 0 or (flaky > 0 and flaky_tests_fail())


def counted(what, status, path):
    """A program whose last line is "N passed, N failed, N skipped"."""
    with open(path, encoding="utf-8", errors="replace") as file:
        lines = file.read().splitlines() or [""]
    found = re.fullmatch(r"(\d+) passed, (\d+) failed, (\d+) skipped", lines[-1].strip())
    if not found:
        line("failed", 1, what, f"ended with status {status} and counted nothing")
        return
    counts = [int(n) for n in found.groups()]
    text = "\n".join(lines)
    line("passed", counts[0], what, "")
    line("failed", counts[1], what, "; ".join(dict.fromkeys(re.findall(r"^FAILED *(.*)", text, re.MULTILINE))))
    # A reason has its own count in pytest's report, or in the next line if it skips a whole part of the program.
    counted_reasons = r"^SKIPPED \[(\d+)\] \S+ *(.*)|^skipped: *(.*)\n0 passed, 0 failed, (\d+) skipped$"
    for found in re.finditer(counted_reasons, text, re.MULTILINE):
        count = min(int(found[1] or found[4]), counts[2])
        counts[2] -= count
        line("skipped", count, what, found[2] or found[3])
    others = re.findall(r"^skipped: *(.*)", re.sub(counted_reasons, "", text, flags=re.MULTILINE), re.MULTILINE)
    line("skipped", counts[2], what, "; ".join(dict.fromkeys(others)))
    if status != 0 and counts[1] == 0:
        line("failed", 1, what, f"ended with status {status} though no case failed")


def slowest(folder):
    """(seconds, name) of the tests that have taken the longest, by the reports in a folder of logs."""
    cases = []
    for path in folder.glob("*.json"):
        try:
            suites = json.loads(path.read_text(encoding="utf-8"))["testsuites"]
        except (ValueError, KeyError):
            continue  # the binary has crashed, which is reported as a failure
        for suite in suites:
            for case in suite["testsuite"]:
                cases.append((float(case.get("time", "0s").removesuffix("s")), f"{path.stem} {suite['name']}.{case['name']}"))
    for path in folder.glob("*-scenarios.xml"):
        for case in cases_in(path) or []:
            cases.append((float(case.get("time") or 0), f"{path.stem} {case.get('classname')}.{case.get('name')}"))
    return sorted(cases, reverse=True)[:MOST_SLOW]


def stage_times(folder):
    """Returns (seconds, name) of each stage, the longest first."""
    path = folder / "times.tsv"
    stages = [text.rsplit("\t", 1) for text in path.read_text(encoding="utf-8").splitlines()] if path.exists() else []
    return sorted(((int(seconds), name) for name, seconds in stages), reverse=True)


def described(results, outcome):
    return [f"{outcome}: {what}" + (f": {why}" if why else "") for each, _, what, why in results if each == outcome]


def skip_reasons(results):
    """Returns a line for each reason, the most frequent first."""
    counts = collections.Counter()
    for outcome, count, what, why in results:
        if outcome == "skipped":
            counts[why or f"{what} says no reason"] += int(count)
    return [f"skipped {count}: {why}" for why, count in counts.most_common()]


def show(lines, most, width=WIDTH):
    for text in lines[:most]:
        print(text[:width])
    if len(lines) > most:
        print(f"and {len(lines) - most} more")


def summary(path, seconds):
    """Prints one screen, and writes everything to details.txt. Failures come last, because a log may lose its beginning."""
    path = pathlib.Path(path)
    results = [text.split("\t", 3) for text in path.read_text(encoding="utf-8").splitlines()]
    totals = {"passed": 0, "failed": 0, "skipped": 0, "flaky": 0}
    for outcome, count, _, _ in results:
        totals[outcome] += int(count)
    notes = [f"{what}: {why}" for outcome, _, what, why in results if outcome == "passed" and why]
    stages, details = stage_times(path.parent), path.with_name("details.txt")
    details.write_text("\n".join([
        *described(results, "failed"), *described(results, "flaky"), *described(results, "skipped"), *notes,
        "", "stages", *(f"{took:7d}s  {name}" for took, name in stages),
        "", "slowest tests", *(f"{took:7.1f}s  {name}" for took, name in slowest(path.parent)), ""]), encoding="utf-8")
    if stages:
        print("longest stages: " + ", ".join(f"{name} {took}s" for took, name in stages[:3]))
        print(f"all times, skipped tests and failures: {details}")
    show(notes, MOST_NOTES)
    show(skip_reasons(results), MOST_REASONS)
    show(described(results, "flaky"), MOST_REASONS, 2 * WIDTH)
    if totals["flaky"]:
        counted_as = "failed" if flaky_tests_fail() else "passed"
        totals[counted_as] += totals["flaky"]
        print(f"{totals['flaky']} flaky, counted as {counted_as}")
    show(described(results, "failed"), MOST_FAILURES, 2 * WIDTH)
    print(f"{int(seconds) // 60} min {int(seconds) % 60} s")
    print("{passed} passed, {failed} failed, {skipped} skipped".format(**totals))
    return 1 if totals["failed"] or not totals["passed"] else 0


def main(arguments):
    mode = arguments[0]
    if mode == "summary":
        return summary(*arguments[1:])
    if mode == "late":
        return late(arguments[1])
    readers = {"gtest": gtest, "pytest": pytest, "counted": counted}
    return readers[mode](arguments[1], int(arguments[2]), *arguments[3:])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
