"""The configurations that workloads need beyond the templates of bench/peers/, with the same behaviour in each server."""

import dataclasses
from typing import Any


@dataclasses.dataclass(frozen=True, eq=False)
class Setup:
    # Settings that replace those of the run, for all servers.
    settings: dict[str, Any] = dataclasses.field(default_factory=dict)
    # The @words@ of each server's template.
    words: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)
    request_headers: dict[str, str] = dataclasses.field(default_factory=dict)
    # A response must have these headers, which shows that the configuration is in effect.
    expected_headers: tuple[str, ...] = ()


SMALL_CACHE_MIB = 64

DEFAULT = Setup()
HTTP3 = Setup({"cache_mib": SMALL_CACHE_MIB, "http3": True})
SMALL_CACHE = Setup({"cache_mib": SMALL_CACHE_MIB})

# nginx and HAProxy would compress every hit anew. They store the origin's gzip variant instead, which is their cheapest way.
PRODUCTION = Setup(
    {"cache_mib": SMALL_CACHE_MIB, "logs": True},
    {
        "edge": {"rules": """compress: true
    limit: { rate: 1000000/s, burst: 1000000 }
    rules: [{ path: /assets/*, response_headers: { X-Content-Type-Options: nosniff } }]"""},
        "nginx": {"shared": """gzip on; gzip_types text/css;
                               limit_req_zone $binary_remote_addr zone=clients:10m rate=1000000r/s;
                               limit_req zone=clients burst=1000000 nodelay;""",
                  "rules": "location /assets/ { proxy_pass http://origin; add_header X-Content-Type-Options nosniff; }"},
        "haproxy": {"shared": "process-vary on",
                    "rules": """stick-table type ip size 200k expire 10s store http_req_rate(1s)
                                http-request track-sc0 src
                                http-request deny deny_status 429 if { sc_http_req_rate(0) gt 1000000 }
                                http-request set-var(txn.is_asset) bool(true) if { path_beg /assets/ }
                                http-response set-header X-Content-Type-Options nosniff if { var(txn.is_asset) -m bool }"""},
    },
    request_headers={"accept": "text/css,*/*;q=0.1", "accept-encoding": "gzip, deflate, br, zstd", "accept-language": "en-US,en;q=0.9",
                     "referer": "https://www.example.test/", "user-agent": "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"},
    expected_headers=("Content-Encoding", "X-Content-Type-Options"))

# Only the servers named here get purges. nginx and HAProxy have no PURGE.
PURGING = Setup(
    {"cache_mib": SMALL_CACHE_MIB},
    {"edge": {"rules": "purge: { networks: [127.0.0.1] }"},
     "varnish": {"rules": 'sub vcl_recv { if (req.method == "PURGE") { return (purge); } }'}})
