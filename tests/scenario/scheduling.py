"""Which worker of pytest-xdist runs which test. Its own batches of a hundred tests leave some workers busy for a minute when the others
have nothing left to do, and they make several workers set up the fixtures of one file."""

import collections
import functools
import itertools

from xdist.scheduler import LoadScheduling

# The test that runs, and the one behind it.
KNOWN_TO_WORKER = 2


class OneByOne(LoadScheduling):
    """Gives a worker its next test when it has begun the last one. A worker stays with a batch: the tests of one file that follow
    each other. Workers share a batch only when all batches have begun."""

    def __init__(self, config, log):
        super().__init__(config, log)
        self._batch_of_worker = {}

    @functools.cached_property
    def _batch_of_test(self):
        files = itertools.groupby(self.collection, lambda name: name.partition("::")[0])
        return [batch for batch, (_, names) in enumerate(files) for _ in names]

    def _next_batch(self):
        left = collections.Counter(self._batch_of_test[test] for test in self.pending)
        free = [batch for batch in left if batch not in self._batch_of_worker.values()]
        return free[0] if free else max(left, key=left.get)

    def _place_of_next_test(self, node):
        batch = self._batch_of_worker.get(node)
        return next((place for place, test in enumerate(self.pending) if self._batch_of_test[test] == batch), None)

    def _send_tests(self, node, num):
        for _ in range(min(num, KNOWN_TO_WORKER - len(self.node2pending[node]), len(self.pending))):
            if self._place_of_next_test(node) is None:
                self._batch_of_worker[node] = self._next_batch()
            self.pending.insert(0, self.pending.pop(self._place_of_next_test(node)))
            super()._send_tests(node, 1)
