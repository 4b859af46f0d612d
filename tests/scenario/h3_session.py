"""The client side of one HTTP/3 connection, by aioquic and without I/O. Scenarios and the stress test add the sockets.

aioquic lacks interim responses, GOAWAY, stateless resets and flow control by the reader. This module adds them, and is the only one
that uses aioquic's private members. Import it after http3_support has loaded aioquic.
"""

import ssl
import time

from aioquic.buffer import Buffer, encode_uint_var
from aioquic.h3.connection import ErrorCode, FrameType, H3Connection, HeadersState, encode_frame
from aioquic.h3.events import HeadersReceived
from aioquic.quic import events
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection
from aioquic.quic.stream import QuicStreamSender
from aioquic.tls import Epoch
from cryptography.hazmat.primitives.serialization import Encoding
from hpack.hpack import encode_integer

PRIORITY_UPDATE = 0xF0700
# The encoder of pylsqpack has a fixed buffer of 4 KiB.
MAX_COMPRESSED_HEAD_BYTES = 2000


def _reset_once(sender, error_code, reset=QuicStreamSender.reset):
    """aioquic resets a stream for every STOP_SENDING, and fails if a cancellation or a copy of that frame has already done so."""
    if sender._reset_error_code is None:
        reset(sender, error_code)


QuicStreamSender.reset = _reset_once


class _Quic(QuicConnection):
    def _write_stream_limits(self, builder, space, stream):
        """Keeps aioquic from doubling the window of a response as its bytes arrive."""
        if stream.stream_id % 4:
            return super()._write_stream_limits(builder, space, stream)
        received, stream.receiver.highest_offset = stream.receiver.highest_offset, 0
        try:
            super()._write_stream_limits(builder, space, stream)
        finally:
            stream.receiver.highest_offset = received


class _Http(H3Connection):
    def __init__(self, quic):
        super().__init__(quic)
        self.goaways, self.bodiless, self._statuses = [], set(), {}

    def _handle_control_frame(self, frame_type, frame_data):
        super()._handle_control_frame(frame_type, frame_data)
        if frame_type == FrameType.GOAWAY:
            self.goaways.append(Buffer(data=frame_data).pull_uint_var())

    def _decode_headers(self, stream_id, frame_data):
        fields = super()._decode_headers(stream_id, frame_data)
        self._statuses[stream_id] = dict(fields).get(b":status", b"")
        return fields

    def _handle_request_or_push_frame(self, frame_type, frame_data, stream, stream_ended):
        found = super()._handle_request_or_push_frame(frame_type, frame_data, stream, stream_ended)
        if self._statuses.get(stream.stream_id, b"").startswith(b"1"):
            stream.headers_recv_state = HeadersState.INITIAL
        return found

    def _check_content_length(self, stream):
        if stream.stream_id in self.bodiless or self._statuses.get(stream.stream_id) == b"304":
            stream.expected_content_length = 0
        super()._check_content_length(stream)

    def _encode_headers(self, stream_id, headers):
        if all(value for _, value in headers) and sum(len(name) + len(value) + 4 for name, value in headers) <= MAX_COMPRESSED_HEAD_BYTES:
            return super()._encode_headers(stream_id, headers)
        block = bytearray(2)
        for name, value in headers:  # RFC 9204 section 4.5.6
            prefix = encode_integer(len(name), 3)
            prefix[0] |= 0x20
            block += prefix + name + encode_integer(len(value), 7) + value
        return bytes(block)


class Session:
    """`streams` maps stream IDs to objects with on_head(fields), on_data(data), on_end(), on_reset(code) and on_stop_sending(code).
    The server's certificate is not verified, so that a test can look at it. `settings` go to aioquic's QuicConfiguration."""

    def __init__(self, address, server_name, window=2**30, certificate=None, **settings):
        configuration = QuicConfiguration(server_name=server_name, verify_mode=ssl.CERT_NONE, max_data=2**40, max_stream_data=window,
                                          **{"alpn_protocols": ["h3"], "idle_timeout": 86400, **settings})
        if certificate:
            configuration.load_cert_chain(*certificate)
        self.streams, self.tickets = {}, []
        self.handshake = None  # aioquic's HandshakeCompleted
        self.was_reset = False  # by a stateless reset
        self._address = address
        self.quic = _Quic(configuration=configuration, session_ticket_handler=self.tickets.append)
        # Pacing and delayed acknowledgements would only add wake-ups.
        self.quic._ack_delay, self.quic._loss._pacer.next_send_time = 0, lambda now: None
        self.quic.connect(address, time.monotonic())
        self._http = _Http(self.quic)
        self.goaways = self._http.goaways

    @property
    def is_ready(self):
        return self.quic._handshake_confirmed and self._http.received_settings is not None

    @property
    def close_event(self):
        """Returns aioquic's ConnectionTerminated without waiting for the draining period, or None."""
        return self.quic._close_event

    @property
    def is_closed(self):
        return self.was_reset or self.close_event is not None

    @property
    def has_found_violation(self):
        """Returns whether the client has closed the connection because the server broke a rule of HTTP/3."""
        return self._http._is_done

    @property
    def was_retried(self):
        return self.quic._retry_count > 0

    @property
    def settings(self):
        return self._http.received_settings

    @property
    def stream_limit(self):
        return self.quic._remote_max_streams_bidi

    @property
    def server_certificate(self):
        return self.quic.tls._peer_certificate

    def has_server_certificate(self, file):
        return self.server_certificate.public_bytes(Encoding.PEM) in file.read_bytes()

    def send_head(self, number, fields, ends):
        if (":method", "HEAD") in fields:
            self._http.bodiless.add(number)
        self._http.send_headers(number, [(name.encode("latin-1"), str(value).encode("latin-1")) for name, value in fields], ends)

    def send_data(self, number, data, ends):
        self.quic.send_stream_data(number, encode_frame(FrameType.DATA, bytes(data)) if data else b"", ends)

    def send_control_bytes(self, data):
        self.quic.send_stream_data(self._http._local_control_stream_id, data)

    def send_control_frame(self, kind, payload):
        self.send_control_bytes(encode_frame(kind, payload))

    def update_priority(self, number, priority):
        self.send_control_frame(PRIORITY_UPDATE, encode_uint_var(number) + priority.encode())

    def open_window(self, number, size):
        """Lets the server send `size` bytes beyond those that have arrived."""
        if stream := self.quic._streams.get(number):
            stream.max_stream_data_local = max(stream.max_stream_data_local, stream.receiver.starting_offset() + size)

    def cancel(self, number):
        if stream := self.quic._streams.get(number):
            if not stream.sender.is_finished:
                self.quic.reset_stream(number, ErrorCode.H3_REQUEST_CANCELLED)
            if not stream.receiver.is_finished:
                self.quic.stop_stream(number, ErrorCode.H3_REQUEST_CANCELLED)

    def send_keep_alive(self):
        """Sends a PING with an ACK, because aioquic does not repeat a lost ACK by itself."""
        self.quic.send_ping(0)
        if self.is_ready:
            self.quic._spaces[Epoch.ONE_RTT].ack_at = time.monotonic()

    def close(self):
        self.quic.close(ErrorCode.H3_NO_ERROR)

    def receive(self, datagram):
        if datagram[-16:] == self.quic._peer_cid.stateless_reset_token:
            self.was_reset = True
            return
        self.quic.receive_datagram(datagram, self._address, time.monotonic())
        while event := self.quic.next_event():
            self._dispatch(event)

    def datagrams_to_send(self):
        """Also runs the timers that are due."""
        if self.seconds_to_timer() == 0:
            self.quic.handle_timer(time.monotonic())
        return [] if self.was_reset else [datagram for datagram, _ in self.quic.datagrams_to_send(time.monotonic())]

    def seconds_to_timer(self):
        return None if self.is_closed else max(0, self.quic.get_timer() - time.monotonic())

    def _dispatch(self, event):
        if isinstance(event, events.HandshakeCompleted):
            self.handshake = event
        elif isinstance(event, events.StreamReset) and event.stream_id in self.streams:
            self.streams[event.stream_id].on_reset(event.error_code)
        elif isinstance(event, events.StopSendingReceived) and event.stream_id in self.streams:
            self.streams[event.stream_id].on_stop_sending(event.error_code)
        for part in self._http.handle_event(event):
            if (stream := self.streams.get(part.stream_id)) is None:
                continue
            if isinstance(part, HeadersReceived):
                stream.on_head([(name.decode("latin-1"), value.decode("latin-1")) for name, value in part.headers])
            elif part.data:
                stream.on_data(part.data)
            if part.stream_ended:
                stream.on_end()
