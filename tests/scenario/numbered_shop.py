"""An origin whose answers show their age, to check purges.

Each resource has a number that only grows, and an answer contains the number at the time of the request. The test raises the
number before it purges, so an answer from before the purge is recognised by its number. After an edge has acknowledged the
purge, no later request there may get an older number.
"""

import random
import threading

RESOURCES = 400
GROUPS = 28  # tags that several resources have
# More than the edges have memory for, so that their SSD is asked too.
LINES = 300


def path_of(i):
    return f"/c/{i:04}"


def body_of(i, number):
    return f"{i:04} is {number}\n".encode() * LINES


def choose(dice, among=range(RESOURCES)):
    """Chooses a resource. Some are requested and purged much more often than others."""
    return among[int(len(among) * dice.random() ** 3)]


class NumberedShop:
    def __init__(self, seed):
        self.numbers = [0] * RESOURCES
        self.purges = [[(0, 0)] for _ in range(RESOURCES)]  # of each: (seq, the number that must be served from it on)
        self.asked = {"whole": 0, "confirmed": 0}
        self._dice = random.Random(seed)
        self._slow = threading.Event()

    def __call__(self, connection, asked):
        """Answers a request, as an answer of ScriptedOrigin. A quarter of the resources need revalidation soon."""
        i = int(asked.target.rsplit("/", 1)[1])
        number = self.numbers[i]
        if self._dice.random() < 0.1:
            # So that purges come while it is on its way.
            self._slow.wait(self._dice.random() / 4)
        fields = (f"Cache-Control: max-age={1 if i % 4 == 0 else 3600}, must-revalidate\r\nETag: \"{number}\"\r\n"
                  f"Surrogate-Key: r-{i} g-{i % GROUPS}\r\n")
        if asked["If-None-Match"] == f'"{number}"':
            self.asked["confirmed"] += 1
            connection.sendall(f"HTTP/1.1 304 Not Modified\r\n{fields}\r\n".encode())
            return True
        self.asked["whole"] += 1
        body = body_of(i, number)
        connection.sendall(f"HTTP/1.1 200 OK\r\n{fields}Content-Length: {len(body)}\r\n\r\n".encode() + body)
        return True

    def hurry(self):
        """No answer is delayed from now on."""
        self._slow.set()

    def change(self, resources):
        """Raises the numbers of these resources before a purge. Each resource may have only one purge at a time."""
        for i in resources:
            self.numbers[i] += 1
        return {i: self.numbers[i] for i in resources}

    def purged(self, numbers, seq):
        for i, number in numbers.items():
            self.purges[i].append((seq, number))
            # Nobody lags by so many purges of one resource.
            del self.purges[i][:-100]

    def least(self, i, acknowledged):
        """Returns the lowest number that an edge may serve after it has acknowledged this seq."""
        return max((number for seq, number in list(self.purges[i]) if seq <= acknowledged), default=0)

    def wrong(self, i, least, body):
        """Returns what is wrong with an answer, or None. `least` is the lowest number allowed when the request was sent."""
        number = int(body.split(b"\n", 1)[0].rsplit(b" ", 1)[1])
        if body != body_of(i, number):
            return f"{path_of(i)}: these are not the bytes of {number}: {body[:60]!r}..."
        return f"{path_of(i)} {number} where it had to be {least}: {self.purges[i][-3:]}" if number < least else None
