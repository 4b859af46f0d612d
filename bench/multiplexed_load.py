"""Load over HTTP/2 and HTTP/3. Both functions return the same counts as bench_load."""

import subprocess
import time
from collections.abc import Iterable

import loopback
from harness import BenchError, number_in
from servers import HOST

H2_CONNECTIONS, H2_STREAMS = 16, 32
H3_CONNECTIONS = 4
TIMEOUT_S = 120


def _output_of(core: int, argv: list[str]) -> str:
    try:
        return subprocess.run(["taskset", "-c", str(core), *argv], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                              timeout=TIMEOUT_S, check=False).stdout
    except subprocess.TimeoutExpired as late:
        raise BenchError(f"{argv[0]} did not finish in time") from late


def http2(core: int, port: int, path: str, headers: Iterable[tuple[str, str]], seconds: int) -> dict[str, float]:
    output = _output_of(core, ["h2load", f"--duration={seconds}", f"--clients={H2_CONNECTIONS}", f"--max-concurrent-streams={H2_STREAMS}",
                               "--tls13-ciphers=TLS_AES_128_GCM_SHA256",
                               *(f"--header={name}: {value}" for name, value in [(":authority", HOST), *headers]), f"https://127.0.0.1:{port}{path}"])
    if "Application protocol: h2" not in output:
        raise BenchError(f"the server did not choose HTTP/2:\n{output[-2000:]}")
    return {"requests": number_in(r"(\d+) succeeded", output), "seconds": seconds,
            "errors": number_in(r"(\d+) failed", output) + number_in(r"(\d+) 3xx", output)}


def _http3_command(port: int, path: str, requests: int) -> list[str]:
    # The client keeps the kernel's default receive buffer. A larger window would overflow it, and the row would measure retransmissions.
    return ["gtlsclient", "--exit-on-all-streams-close", "--timeout=5s", "--max-data=160K", f"--nstreams={requests}",
            "127.0.0.1", str(port), f"https://{HOST}{path}"]


def check_http3(core: int, port: int, path: str) -> None:
    output = _output_of(core, [*_http3_command(port, path, 1), "--no-quic-dump", "--no-http-dump"])
    if "[:status: 200]" not in output:
        raise BenchError(f"{path} was not served by HTTP/3:\n{output[-2000:]}")


def http3(core: int, port: int, path: str, body_bytes: int, seconds: int) -> dict[str, float]:
    """Runs batches of connections until the time is over. Each uses as many streams as the server allows.

    A quiet gtlsclient reports only errors, so the traffic on loopback has to prove that the bodies were sent.
    """
    per_connection = min(5000, 2**25 // body_bytes)
    command = ["taskset", "-c", str(core), *_http3_command(port, path, per_connection), "--quiet"]
    began, bytes_before = time.monotonic(), loopback.received_bytes()
    requests = errors = 0
    while time.monotonic() < began + seconds:
        clients = [subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) for _ in range(H3_CONNECTIONS)]
        for client in clients:
            errors += b"ERR_" in client.communicate()[0] or client.returncode != 0
            requests += per_connection
    errors += max(0, requests - (loopback.received_bytes() - bytes_before) // body_bytes)
    return {"requests": requests, "errors": errors, "seconds": time.monotonic() - began}
