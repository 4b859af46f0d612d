"""A small DNS server on loopback, by UDP and TCP, for the names of a test."""

import contextlib
import socket
import struct
import threading

TYPES = {1: socket.AF_INET, 28: socket.AF_INET6}
SRV = 33
HEADER = struct.Struct("!6H")


def service_data(priority, weight, port, host):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in host.split("."))
    return struct.pack("!3H", priority, weight, port) + labels + b"\0"


class NameServer:
    """`names` maps a name to its addresses, and that of a service to (priority, weight, port, host). Other names do not
    exist."""

    def __init__(self, names, ttl_s=1):
        self.ttl_s = ttl_s
        self.names, self.by_tcp, self.missing = dict(names), 0, 0
        while True:
            self.listening = socket.create_server(("127.0.0.1", 0))
            self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            self.port = self.listening.getsockname()[1]
            try:
                self.udp.bind(("127.0.0.1", self.port))
                break
            except OSError:
                self.udp.close()
                self.listening.close()
        for serve in (self.serve_udp, self.serve_tcp):
            threading.Thread(target=serve, daemon=True).start()

    def close(self):
        for one in (self.udp, self.listening):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
            one.close()

    def serve_udp(self):
        with contextlib.suppress(OSError):
            while True:
                query, client = self.udp.recvfrom(4096)
                if query:
                    self.udp.sendto(self.answer(query, 512), client)

    def serve_tcp(self):
        with contextlib.suppress(OSError):
            while True:
                with self.listening.accept()[0] as client, client.makefile("rb") as stream:
                    while size := stream.read(2):
                        answer = self.answer(stream.read(int.from_bytes(size, "big")), 65535)
                        self.by_tcp += 1
                        client.sendall(len(answer).to_bytes(2, "big") + answer)

    def answer(self, query, room):
        number, _, _, _, _, additional = HEADER.unpack_from(query)
        at, labels = HEADER.size, []
        while query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
            at += 1 + query[at]
        kind, = struct.unpack_from("!H", query, at + 1)
        question = query[HEADER.size:at + 5]
        if additional:
            room = max(room, struct.unpack_from("!H", query, at + 8)[0])
        known = self.names.get(".".join(labels))
        family = TYPES.get(kind)
        services = [each for each in known or [] if isinstance(each, tuple)]
        data = [service_data(*each) for each in services] if kind == SRV else [
            socket.inet_pton(family, ip) for ip in known or []
            if ip not in services and family == (socket.AF_INET6 if ":" in ip else socket.AF_INET)]
        records = b"".join(struct.pack("!HHHIH", 0xC00C, kind, 1, self.ttl_s, len(each)) + each for each in data)
        self.missing += known is None
        flags = 0x8180 if known is not None else 0x8183
        if HEADER.size + len(question) + len(records) > room:
            return HEADER.pack(number, flags | 0x0200, 1, 0, 0, 0) + question
        return HEADER.pack(number, flags, 1, len(data), 0, 0) + question + records
