"""The rules that bench/rules and bench/instructions measure, with the same logic for nginx and Varnish."""

import dataclasses

BODY_BYTES = 1024
# The origin answers 404 to any path that does not begin with /b/, so a response proves the rewrite.
PLAIN_PATH = f"/b/{BODY_BYTES}/products/picture-large.jpg"
VERSIONED_PATH = f"/v2/{BODY_BYTES}/products/picture-large.jpg"
EXPRESSION = r"^/v(\d+)/(.+)$"


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    path: str
    # The text for @rules@ in each server's template.
    rules: dict[str, str]
    request_headers: dict[str, str] = dataclasses.field(default_factory=dict)
    expected_headers: dict[str, str] = dataclasses.field(default_factory=dict)


def _rewriting_rules(edge: str, nginx: str, varnish: str) -> dict[str, str]:
    """Adds the arguments to a rule that rewrites the path. Varnish rewrites only for a fetch, which costs a hit nothing."""
    return {
        "edge": f"rules: [{{ path: '~{EXPRESSION}', rewrite: '/b/{{2}}', {edge} }}]",
        "nginx": rf"rewrite ^/v(?<api>\d+)/(.+)$ /b/$2 break; add_header X-Api-Version $api; {nginx}",
        "varnish": rf"""
            sub vcl_backend_fetch {{ set bereq.url = regsub(bereq.url, "{EXPRESSION}", "/b/\2"); }}
            sub vcl_deliver {{ set resp.http.X-Api-Version = regsub(req.url, "{EXPRESSION}", "\1"); }}
            {varnish}""",
    }


PLAIN = Case("no rules", PLAIN_PATH, {"edge": "", "nginx": "", "varnish": ""})
REWRITE = Case(
    "rewrite, request and response header", VERSIONED_PATH,
    _rewriting_rules("request_headers: { X-Real-IP: '{client}' }, response_headers: { X-Api-Version: '{1}' }",
                     "proxy_set_header X-Real-IP $remote_addr;",
                     "sub vcl_backend_fetch { set bereq.http.X-Real-IP = client.ip; }"),
    expected_headers={"X-Api-Version": "2"})
RESPONSE_HEADERS = Case(
    "rewrite, two response headers", VERSIONED_PATH,
    _rewriting_rules("response_headers: { X-Client: '{client}', X-Api-Version: '{1}' }",
                     "add_header X-Client $remote_addr;",
                     "sub vcl_deliver { set resp.http.X-Client = client.ip; }"),
    expected_headers={"X-Api-Version": "2", "X-Client": "127.0.0.1"})
KEYED_HEADER = Case(
    "rewrite, keyed and response header", VERSIONED_PATH,
    _rewriting_rules("request_headers: { X-Lang: '{cookie:lang}', Cookie: '' }, response_headers: { X-Api-Version: '{1}' }",
                     'proxy_set_header X-Lang $cookie_lang; proxy_set_header Cookie ""; proxy_cache_key $host$request_uri$cookie_lang;',
                     r"""sub vcl_recv {
                           set req.http.X-Lang = regsub(req.http.Cookie, "^(?:.*; )?lang=([^;]*).*$", "\1");
                           unset req.http.Cookie;
                         }
                         sub vcl_hash { hash_data(req.http.X-Lang); }"""),
    request_headers={"Cookie": "theme=dark; lang=de"}, expected_headers={"X-Api-Version": "2"})
TEMPLATE_CASES = [REWRITE, RESPONSE_HEADERS, KEYED_HEADER]


def many_rules(name: str, pattern: str, count: int) -> Case:
    """Returns rules for `pattern` with each number in place of N. The request matches only the last, which alone allows it."""
    rules = [f"\n      - {{ path: '{pattern.replace('N', str(number))}', methods: [GET] }}" for number in range(count)]
    return Case(name, f"/b/{BODY_BYTES}/section-{count - 1}/picture-large.jpg", {"edge": "methods: [POST]\n    rules:" + "".join(rules)})
