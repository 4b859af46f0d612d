"""What programs of a release have said to each other, as spoken/ has it."""

import json
import pathlib
from typing import Any

import offers


class Conversation:
    def __init__(self, release: pathlib.Path, name: str):
        self.lines: list[dict[str, Any]] = [json.loads(line) for line in (release / "spoken" / f"{name}.jsonl").read_text().splitlines()]

    def all(self, who: str, what: str = "") -> list[dict[str, Any]]:
        return [line for line in self.lines if who in line and str(line[who]).startswith(what)]

    def events(self) -> list[dict[str, Any]]:
        """Of the first stream."""
        told: list[dict[str, Any]] = []
        for line in self.lines:
            if "event" in line and (not told or line["event"]["seq"] > told[-1]["seq"]):
                told.append(line["event"])
        return told


def lacks(old: Any, now: Any) -> offers.Facts:
    """What an old program has found in the first text, and does not in the second."""
    known: offers.Facts = {}
    new: offers.Facts = {}
    offers.shape(known, "it", old)
    offers.shape(new, "it", now)
    return offers.gone(known, new)
