"""Calls the control plane's API over TLS. A handshake costs as much as ten calls, so calls that a test repeats share a connection."""

import contextlib
import functools
import http.client
import pathlib
import ssl

from conftest import PATIENCE_S
from openapi import description


def context_of(authority: pathlib.Path, *identity: pathlib.Path) -> ssl.SSLContext:
    """Returns the same context while the files stay the same. `identity` is a certificate and its key."""
    return _context(authority.read_text(), identity, tuple(file.read_bytes() for file in identity))


@functools.lru_cache(maxsize=32)
def _context(authority, identity, _contents):
    context = ssl.create_default_context(cadata=authority)
    if identity:
        context.load_cert_chain(*identity)
    return context


class SecureApi:
    def __init__(self):
        self._idle = []  # of ((address, context), connection)

    def call(self, address, context, method, path, sent, fields, is_repeatable):
        """Returns the response and its text. A call that is not repeatable has a connection of its own."""
        peer = (address, context)
        if is_repeatable and (connection := self._take(peer)):
            # The node may have closed the connection meanwhile.
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                return self._exchange(connection, peer, method, path, sent, fields)
        connection = http.client.HTTPSConnection(*address, timeout=PATIENCE_S, context=context)
        return self._exchange(connection, peer if is_repeatable else None, method, path, sent, fields)

    def hang_up(self):
        self._take(None)

    def _take(self, peer):
        """Returns an idle connection to this peer, and closes other ones on the way."""
        with contextlib.suppress(IndexError):
            while True:
                its_peer, connection = self._idle.pop()
                if its_peer == peer:
                    return connection
                connection.close()
        return None

    def _exchange(self, connection, keep_for, method, path, sent, fields):
        with contextlib.ExitStack() as closing:
            closing.callback(connection.close)
            connection.request(method, path, sent, fields)
            response = connection.getresponse()
            text = response.read().decode()
            if keep_for:
                closing.pop_all()
                self._idle.append((keep_for, connection))
        description.hold(method, path, sent, response.status, response.headers.get("Content-Type", ""), text)
        return response, text
