"""TLS at the listeners: the start with very many certificates, and sessions at other edges."""

import base64
import json
import pathlib
import socket
import ssl
import statistics
import time
from typing import Any

import harness
from certificates import Authority
from door_parts import Figures, Setting, need

PATIENCE_S = 120
FIRST_NAME = "host-00000.example.test"


def host(number: int) -> str:
    return f"host-{number:05}.example.test"


def write_certificates(folder: pathlib.Path, count: int) -> None:
    """Writes NAME.pem, with a chain of two, and NAME.key for each host. All are one ECDSA certificate with another name
    patched in, since signing would take minutes; no server checks its own certificate's signature."""
    authority = Authority(folder.parent / "authority")
    certificate, key = authority.issue("model", addresses=f"DNS:{FIRST_NAME}")
    der, issuer, secret = ssl.PEM_cert_to_DER_cert(certificate.read_text()), authority.pem.read_text(), key.read_text()
    folder.mkdir()
    for number in range(count):
        text = base64.b64encode(der.replace(FIRST_NAME.encode(), host(number).encode())).decode()
        lines = "".join(text[at:at + 64] + "\n" for at in range(0, len(text), 64))
        (folder / f"{host(number)}.pem").write_text(f"-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n{issuer}")
        (folder / f"{host(number)}.key").write_text(secret)


def any_server(version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode, context.maximum_version = False, ssl.CERT_NONE, version
    return context


def edge_command(setting: Setting, port: int, folder: pathlib.Path, hosts: list[str], **top: str) -> list[Any]:
    file = setting.stage.folder / f"edge-{port}.yaml"
    site = {"hosts": hosts, "origins": [{"url": "http://127.0.0.1:9"}], "deny": 404}
    file.write_text(json.dumps({"listen": [{"address": f"127.0.0.1:{port}", "tls": {"folder": str(folder)}}], "workers": 1, "sites": [site], **top}))
    return [setting.program("meridian-edge"), "--config", file]


def nginx_command(setting: Setting, port: int, folder: pathlib.Path, hosts: list[str]) -> list[Any]:
    home = setting.stage.folder
    blocks = "".join(f"server {{ listen 127.0.0.1:{port} ssl; server_name {name}; ssl_certificate {folder}/{name}.pem; "
                     f"ssl_certificate_key {folder}/{name}.key; return 404; }}\n" for name in hosts)
    paths = "".join(f"{kind}_temp_path {home}/{kind};\n" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (home / "nginx.conf").write_text(f"daemon off;\nmaster_process off;\npid {home}/nginx.pid;\nevents {{}}\nhttp {{\naccess_log off;\n{paths}"
                                     f"ssl_protocols TLSv1.2 TLSv1.3;\nserver_names_hash_max_size 65536;\nserver_names_hash_bucket_size 256;\n{blocks}}}\n")
    return ["nginx", "-p", home, "-e", home / "error.log", "-c", home / "nginx.conf"]


def seconds_to_handshake(setting: Setting, command: list[Any], port: int, name: str) -> float:
    """From the start of the program until a client has got the certificate for this name."""
    context, began = any_server(), time.monotonic()
    child = setting.stage.start(command, pathlib.Path(command[0]).name, setting.stage.server_core)
    while child.poll() is None and time.monotonic() < began + PATIENCE_S:
        try:
            plain = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        except ConnectionRefusedError:
            time.sleep(0.002)
            continue
        with context.wrap_socket(plain, server_hostname=name) as secure:
            seconds, shown = time.monotonic() - began, secure.getpeercert(binary_form=True)
        setting.stage.stop(child)
        if name.encode() not in (shown or b""):
            raise harness.BenchError(f"{child.label} did not show the certificate of {name}")
        return seconds
    raise harness.BenchError(f"{child.label} did not start:\n{child.output()[-2000:]}")


def start(setting: Setting) -> Figures:
    need("nginx", "openssl")
    count, rounds = (300, 1) if setting.quick else (10_000, 3)
    folder, hosts = setting.stage.folder / "certificates", [host(number) for number in range(count)]
    write_certificates(folder, count)
    ports = [harness.free_port() for _ in range(rounds + 1)]
    edge = statistics.median(seconds_to_handshake(setting, edge_command(setting, port, folder, hosts), port, hosts[-1]) for port in ports[1:])
    # Once: it takes long.
    nginx = seconds_to_handshake(setting, nginx_command(setting, ports[0], folder, hosts), ports[0], hosts[-1])
    return {f"start with {count:,} certificates, seconds: the edge": edge, f"start with {count:,} certificates, seconds: nginx": nginx,
            f"start with {count:,} certificates: time relative to nginx": edge / nginx}


def visit(port: int, context: ssl.SSLContext, session: ssl.SSLSession | None) -> tuple[bool, ssl.SSLSession | None]:
    """Returns whether the session was resumed, and the one for the next visit."""
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE_S), server_hostname=FIRST_NAME, session=session) as secure:
        secure.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        secure.sendall(f"HEAD / HTTP/1.1\r\nHost: {FIRST_NAME}\r\n\r\n".encode())
        if not secure.recv(4096).startswith(b"HTTP/1.1 404"):
            raise harness.BenchError("an edge did not answer")
        return bool(secure.session_reused), secure.session


def sessions(setting: Setting) -> Figures:
    """Clients of TLS 1.2 and 1.3 go round three edges that have one `ticket_secret`."""
    need("openssl")
    folder, secret = setting.stage.folder / "certificates", setting.stage.folder / "ticket.secret"
    write_certificates(folder, 1)
    secret.write_bytes(base64.b64encode(ssl.RAND_bytes(48)))
    ports = []
    for _ in range(3):
        ports.append(harness.free_port())
        command = edge_command(setting, ports[-1], folder, [FIRST_NAME], ticket_secret=str(secret))
        harness.wait_for_port(ports[-1], setting.stage.start(command, "edge", setting.stage.server_core))
    resumed = []
    for client in range(10 if setting.quick else 400):
        context = any_server(ssl.TLSVersion.TLSv1_2 if client % 2 else ssl.TLSVersion.TLSv1_3)
        _, session = visit(ports[client % 3], context, None)
        for step in range(1, 6):
            was_resumed, session = visit(ports[(client + step) % 3], context, session)
            resumed.append(was_resumed)
    return {"TLS sessions at another edge: visits": len(resumed), "TLS sessions at another edge: % not resumed": 100 * resumed.count(False) / len(resumed)}


ROWS = {"certificates": start, "sessions": sessions}
