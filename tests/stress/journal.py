"""Records what happened in one seed, and turns each failure into a report with its history."""

import collections
import dataclasses

from clock import now

FLEET = "fleet"  # the subject of events that concern every request
REPORTS_PER_KIND = 2
HISTORY_S = 20
HISTORY_LINES = 40


@dataclasses.dataclass
class Failure:
    kind: str
    detail: str
    history: list
    request_id: str


class Journal:
    def __init__(self, folder):
        self.folder = folder
        self.counts = collections.Counter()
        self.failure_counts = collections.Counter()
        self._failures = []
        self._events = collections.deque(maxlen=20_000)
        self._file = open(folder / "events.log", "w", encoding="utf-8")

    def note(self, subject, text):
        """`subject` is a URL, or FLEET."""
        self._events.append((now(), subject, text))
        self._file.write(f"{now():8.3f} {subject}: {text}\n")

    def fail(self, kind, detail, request=None):
        self.note(request.url if request else FLEET, f"FAILURE {kind}")
        self.failure_counts[kind] += 1
        if self.failure_counts[kind] <= REPORTS_PER_KIND:
            self._failures.append(Failure(kind, detail, self._history(request), request.id if request else ""))

    def _history(self, request):
        """Returns the request's own events, and the latest ones of its URL and of the fleet."""
        since = (request.began if request else now()) - HISTORY_S
        recent = [event for event in self._events if event[0] >= since]
        events = set([event for event in recent if event[1] == FLEET][-HISTORY_LINES // 2:])
        if request:
            of_url = [event for event in recent if event[1] == request.url]
            events.update(of_url[-HISTORY_LINES:], (event for event in of_url if request.id in event[2]))
        return [f"{time:8.3f} {'fleet: ' if subject == FLEET else ''}{text}" for time, subject, text in sorted(events)]

    def _access_log(self, request_id):
        for path in sorted(self.folder.glob("*/access.log")):
            with open(path, encoding="utf-8", errors="replace") as log:
                yield from (f"{path.parent.name}: {line.strip()}" for line in log if request_id in line)

    def report(self, seed):
        """Yields the lines that describe the failures. Call after the edges have stopped, so that their logs are complete."""
        self._file.flush()
        for failure in self._failures:
            yield f"seed {seed}: {failure.kind}: {failure.detail}"
            yield "  history:"
            yield from (f"  {line}" for line in failure.history)
            if failure.request_id:
                yield "  access logs:"
                yield from (f"    {line}" for line in self._access_log(failure.request_id))
