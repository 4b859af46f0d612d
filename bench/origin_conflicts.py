"""For each workload that the edge misses, a situation that looks the same to a cache until it has decided to save the request.

Each function returns True if the client gets what the origin alone would give it.
"""

import contextlib
import dataclasses
import http.client
import time
from collections.abc import Callable, Iterator

from counting_origin import TAG, CountingOrigin, File, content
from servers import HOST

CHANGED = File(size=10 << 10, tag='"v2"')
ONE_USE = File(cache_control="no-store", is_for_one_use=True)


@dataclasses.dataclass(frozen=True)
class Resource:
    """One path of the origin, as seen through the server at `port`."""

    origin: CountingOrigin
    port: int
    path: str

    def publish(self, file: File) -> None:
        self.origin.publish(self.path, file)

    @contextlib.contextmanager
    def _request(self, fields: dict[str, str], method: str, timeout_s: float) -> Iterator[http.client.HTTPConnection]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout_s)) as connection:
            connection.request(method, self.path, headers={"Host": HOST, **fields})
            yield connection

    def fetch(self, fields: dict[str, str], method: str = "GET", timeout_s: float = 30) -> tuple[int, bytes]:
        """Returns the status 0 after a timeout."""
        with self._request(fields, method, timeout_s) as connection, contextlib.suppress(TimeoutError):
            response = connection.getresponse()
            return response.status, response.read()
        return 0, b""

    @contextlib.contextmanager
    def held_request(self, fields: dict[str, str]) -> Iterator[None]:
        """Sends a request that the origin holds for a minute."""
        self.publish(File(delay_s=60))
        with self._request(fields, "GET", 30):
            time.sleep(1)
            yield


def head_of_one_time_link(resource: Resource) -> bool:
    resource.publish(ONE_USE)
    resource.fetch({}, "HEAD")
    return resource.fetch({}) == (200, content(ONE_USE.size))


def range_of_one_time_link(resource: Resource) -> bool:
    resource.publish(ONE_USE)
    resource.fetch({"Range": "bytes=0-1"})
    return resource.fetch({}) == (200, content(ONE_USE.size))


def better_coding(resource: Resource) -> bool:
    file = File(gzips=True, brotli=b"No cache decodes these bytes.")
    resource.publish(file)
    resource.fetch({"Accept-Encoding": "gzip"})
    return resource.fetch({"Accept-Encoding": "gzip, br"}) == (200, file.brotli)


def fetch_after_change(resource: Resource, fields: dict[str, str]) -> tuple[int, bytes]:
    resource.publish(File())
    resource.fetch({})
    resource.publish(CHANGED)
    time.sleep(1.1)
    return resource.fetch(fields)


def if_match_after_change(resource: Resource) -> bool:
    return fetch_after_change(resource, {"If-Match": TAG})[0] == 412


def reload_after_change(resource: Resource) -> bool:
    return fetch_after_change(resource, {"Cache-Control": "max-age=0"}) == (200, content(CHANGED.size))


def long_poll_of_another_user(resource: Resource) -> bool:
    with resource.held_request({"Cookie": "visitor=1"}):
        resource.publish(File(cache_control="private"))
        return resource.fetch({"Cookie": "visitor=2"}, timeout_s=5)[0] == 200


def first_request_hangs(resource: Resource) -> bool:
    with resource.held_request({}):
        resource.publish(File())
        return resource.fetch({})[0] == 200


CONFLICTS: list[Callable[[Resource], bool]] = [head_of_one_time_link, range_of_one_time_link, better_coding, if_match_after_change,
                                               reload_after_change, long_poll_of_another_user, first_request_hangs]
