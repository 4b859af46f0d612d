"""An origin whose misses cost an edge far more than they cost the origin: it sends a prepared text in thousands of small chunks,
as an app does that flushes each word. /hit.txt is a small file to store, /private.txt a small file not to store, and
/stored.txt the chunked text to store. Queries are ignored. Requests must come whole, one at a time."""

import contextlib
import select
import socket

HIT = b"HTTP/1.1 200 OK\r\nCache-Control: max-age=86400\r\nContent-Length: 500\r\n\r\n" + b"x" * 500
MISS = b"HTTP/1.1 200 OK\r\nCache-Control: no-store\r\nTransfer-Encoding: chunked\r\n\r\n" + b"4\r\nword\r\n" * 2000 + b"0\r\n\r\n"
RESPONSES = {b"/hit.txt": HIT, b"/private.txt": HIT.replace(b"max-age=86400", b"no-store"), b"/stored.txt": MISS.replace(b"no-store", b"max-age=86400")}


def answer(connection: socket.socket) -> bool:
    """Returns whether the connection stays open."""
    with contextlib.suppress(ConnectionError):
        if request := connection.recv(65536):
            connection.sendall(RESPONSES.get(request.split(b" ", 2)[1].partition(b"?")[0], MISS))
            return True
    return False


def serve(listener: socket.socket) -> None:
    poll = select.epoll()
    poll.register(listener, select.EPOLLIN)
    connections: dict[int, socket.socket] = {}
    while True:
        for number, _ in poll.poll():
            if number == listener.fileno():
                connection = listener.accept()[0]
                connections[connection.fileno()] = connection
                poll.register(connection, select.EPOLLIN)
            elif not answer(connections[number]):
                connections.pop(number).close()


if __name__ == "__main__":
    with socket.create_server(("127.0.0.1", 0), backlog=4096) as listening:
        print("port", listening.getsockname()[1], flush=True)
        serve(listening)
