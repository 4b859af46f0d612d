"""The summary of tests/results.py, for generated results."""

import collections
import random
import re
import subprocess
import sys

import pytest
from conftest import PATIENCE_S, ROOT


def results(*arguments):
    return subprocess.run([sys.executable, ROOT / "tests/results.py", *map(str, arguments)], capture_output=True, text=True, env={}, timeout=PATIENCE_S)


@pytest.mark.parametrize("failures", [0, 3, 100])
@pytest.mark.parametrize("reasons", [0, 5, 60])
def test_summary_fits_a_screen_and_ends_with_the_failures(tmp_path, failures, reasons):
    dice = random.Random(failures + reasons)
    skips = [("skipped", dice.randint(1, 9), f"skip-{i}", f"reason {dice.randrange(reasons)}") for i in range(10 * reasons)]
    rows = [("passed", 7, "good", ""), *skips, *(("failed", 1, f"bad-{i}", "wrong") for i in range(failures)),
            *(("passed", 0, f"search-{i}", "3 rounds") for i in range(reasons))]
    dice.shuffle(rows)
    (tmp_path / "results.tsv").write_text("".join("%s\t%d\t%s\t%s\n" % row for row in rows))
    (tmp_path / "times.tsv").write_text("".join(f"stage {i}\t{i}\n" for i in range(40)))
    ran = results("summary", tmp_path / "results.tsv", 61)
    lines = ran.stdout.splitlines()
    skipped = collections.Counter(why for _, count, _, why in skips for _ in range(count))

    assert ran.returncode == bool(failures)
    assert lines[-2:] == ["1 min 1 s", f"7 passed, {failures} failed, {skipped.total()} skipped"]
    shown = [f"failed: {what}: wrong" for outcome, _, what, _ in rows if outcome == "failed"][:20] + ["and 80 more"] * (failures == 100)
    assert lines[-2 - len(shown):-2] == shown and len(lines) - len(shown) <= 24
    groups = re.findall(r"^skipped (\d+): (.*)", ran.stdout, re.M)
    assert [int(count) for count, _ in groups] == [skipped[why] for _, why in groups] == sorted(skipped.values(), reverse=True)[:8]
    details = (tmp_path / "details.txt").read_text()
    assert all(f"{what}: {why}\n" in details for _, _, what, why in rows if why)


@pytest.mark.parametrize("status, output, expected", [
    (0, "SKIPPED [2] a.py:3: no helm\nskipped: no php\n0 passed, 0 failed, 3 skipped\nskipped: no node\n1 passed, 0 failed, 9 skipped",
     "passed\t1\tit\t\nskipped\t2\tit\tno helm\nskipped\t3\tit\tno php\nskipped\t4\tit\tno node"),
    (1, "FAILED one\nFAILED two\n0 passed, 2 failed, 0 skipped", "failed\t2\tit\tone; two"),
    (1, "0 passed, 0 failed, 0 skipped", "failed\t1\tit\tended with status 1 though no case failed"),
    (0, "", "failed\t1\tit\tended with status 0 and counted nothing"),
])
def test_a_counted_program_is_reported_with_its_reasons(tmp_path, status, output, expected):
    (tmp_path / "out").write_text(output)
    assert results("counted", "it", status, tmp_path / "out").stdout == expected + "\n"
