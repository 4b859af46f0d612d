"""A visitor's text stays text in every key that takes a template. The oracles are Python's parsers and Node.js."""

import email.message
import html.parser
import http.cookies
import itertools
import json
import random
import re
import subprocess
import urllib.request
from urllib.parse import parse_qs, quote, unquote, urljoin, urlsplit
from xml.etree import ElementTree

import pytest

from conftest import ROOT, SOAK
from edge_fixtures import app, edge, scripted
from scripted_origin import Say

PIECES = ["<script>", "</script>", "<b>", "</title>", "</style>", "-->", "]]>", '"', "'", "`", "\\", "${hit()}", "hit()", "*/", "&lt;", "&b=2",
          " onload=x", "; Domain=x", ", x=1", ">", "\r\nX-Added: 1", "\n", "/", "..", "?", "#", "%", "%2e", "@", ":", "=", " ", "é", "\u2028", "a", "{1}"]


def texts():
    rng = random.Random(1)
    return PIECES + ["".join(rng.choices(PIECES, k=rng.randint(2, 6))) for _ in range(1000 if SOAK else 15)]


def template(text):
    return text.replace("VALUE", "{query:v}")


def serve(edge, app, rules):
    """Returns ask(index of the rule, text) -> response."""
    served = edge(app, "rules: " + json.dumps([{"path": f"/{i}", **rule} for i, rule in enumerate(rules)]))
    return lambda index, text: served.get(f"/{index}?v={quote(text, safe='')}", {"Accept": "text/html"})


# --- Headers. A parser returns the structure of a value.

def parse_parameters(line):
    message = email.message.Message()
    message["X"] = line.replace("\\\\", "%5C")  # this parser mistakes an escaped backslash before a quote
    return [name for name, _ in message.get_params(header="X")]


def parse_cookie(line):
    cookies = http.cookies.SimpleCookie(line.encode("ascii", "replace").decode())
    return [(name, [key for key, value in cookie.items() if value]) for name, cookie in cookies.items()]


def parse_url(line):
    url = urlsplit(urljoin("https://www.example.test/", line.strip()))
    return url.scheme, url.netloc, url.path.count("/"), list(parse_qs(url.query)), url.fragment


def parse_links(line):
    return [(parse_url(url), parse_parameters("x" + rest)) for url, rest in re.findall(r'<([^>]*)>((?:"(?:\\.|[^"\\])*"|[^,"])*)', line)]


URL = "/in/VALUE/file?a=VALUE&z=1"
HEADERS = [("Location", URL, parse_url), ("Content-Location", "https://a.example.test" + URL, parse_url),
           ("Refresh", "0; url=" + URL, lambda line: parse_url(line.split("=", 1)[1])),
           ("Set-Cookie", "a=VALUE; Path=/", parse_cookie), ("Cookie", "a=VALUE; b=1", parse_cookie),
           ("Link", f'<{URL}>; rel=VALUE; title="VALUE", </b>; rel=next', parse_links),
           ("Content-Disposition", 'inline; filename="VALUE"; size=1', parse_parameters),
           ("Content-Disposition", "inline; name=VALUE; filename*=UTF-8''VALUE", parse_parameters),
           ("Content-Security-Policy", "img-src VALUE.example.test; script-src 'nonce-VALUE'",
            lambda line: [(len(re.split("[ \t]+", part)), part.count("'"), "*" in part) for part in re.split("[;,]", line)]),
           ("Cache-Control", "private, x=VALUE", lambda line: len(urllib.request.parse_http_list(line))),
           ("X-Own", r'a="\"VALUE"; b=VALUE; c=1', parse_parameters), ("X-Own", "[VALUE]", lambda line: line[0] + line[-1])]
HEADER_KEYS = {"site.request_headers": lambda headers: {"request_headers": headers},
               "site.response_headers": lambda headers: {"response_headers": headers},
               "respond.headers": lambda headers: {"respond": {"headers": headers}},
               "response_rule.response_headers": lambda headers: {"on_response": [{"response_headers": headers}]}}
URL_KEYS = {"site.rewrite": lambda app: {"rewrite": template(URL)},
            "redirect.to": lambda app: {"redirect": {"to": template(URL)}},
            "require_forward.login": lambda app: {"require": {"forward": {"url": app.url + "/auth", "login": template(URL)}}},
            "next_attempt.rewrite": lambda app: {"on_response": [{"when": {"status": 404}, "next": URL.replace("VALUE", "{response:X-Echo}")}]}}
# These take literal text, patterns to compare with, or only host names and key IDs.
OTHER_KEYS = {"expectation.request_headers", "expectation.response_headers", "site_test.headers", "require_jwt.headers", "tracing.headers",
              "response_condition.header", "region_redirect.host", "require_jwt.keys_url"}


def test_every_key_that_may_take_a_template_is_covered():
    keys = set()
    for file in (ROOT / "config/params").glob("*.def"):
        for key, kind, rest in re.findall(r"^PARAM\(\s*(\w+),\s*\w+,\s*(\w+),(.*?)\"\)$", file.read_text(), re.M | re.S):
            if kind in ("HeaderValues", "LongText") or re.search(r"emplate|laceholder|`[^` ]*\{\w+[:|}]", rest):
                keys.add(f"{file.stem}.{key}")
    assert keys - OTHER_KEYS == {*HEADER_KEYS, *URL_KEYS, "respond.body"}


@pytest.mark.parametrize("key", HEADER_KEYS)
def test_text_does_not_change_the_structure_of_a_header(edge, app, key):
    app.say("*", Say(200))
    ask = serve(edge, app, [HEADER_KEYS[key]({name: template(value)}) for name, value, _ in HEADERS])
    for (index, (name, value, parse)), text in itertools.product(enumerate(HEADERS), texts()):
        got = ask(index, text)
        message = app.asked[-1] if key == "site.request_headers" else got
        assert got.status == 200 and "X-Added" not in message
        assert parse(message[name]) == parse(value), (name, text, message[name])


@pytest.mark.parametrize("key", URL_KEYS)
def test_text_is_one_segment_and_one_parameter_of_a_url(edge, app, key):
    app.say("*", Say(200)), app.say("/auth", Say(401))
    ask = serve(edge, app, [URL_KEYS[key](app)])
    for text in texts():
        if key == "next_attempt.rewrite":
            text = re.sub("[^ -~]", "", text).strip() or "a"
            app.say("*", lambda connection, asked: Say(404 if asked.target.startswith("/0") else 200, {"X-Echo": text})(connection, asked))
        got = ask(0, text)
        if got.status >= 400:
            assert "rewrite" in key and "." in unquote(text), text
            continue
        url = got["Location"] or app.asked[-1].target
        assert parse_url(url) == parse_url(URL) and parse_qs(urlsplit(url).query)["a"] == [text], (text, url)


@pytest.mark.parametrize("location", ["https://a.example.test{1}", "https://a.example.test{path|replace ^/old }", "https://a.example.test{query:v}"])
def test_text_after_a_host_does_not_extend_it(edge, app, location):
    served = edge(app, "rules: " + json.dumps([{"path": "/old*", "respond": {"headers": {"Location": location}}}]))
    for text in (".other.test", "@other.test", ":1@other.test/", "/a", ""):
        assert urlsplit(served.get(f"/old{text}?v={text}")["Location"]).netloc == "a.example.test"


# --- Bodies

class Page(html.parser.HTMLParser):
    def __init__(self, body):
        super().__init__()
        self.shape, self.attributes, self.texts = [], {}, {}
        self.feed(body)
        self.close()

    def handle_starttag(self, tag, attributes):
        self.shape.append((tag, [name for name, _ in attributes]))
        self.attributes.update(attributes)

    def handle_endtag(self, tag):
        self.shape.append(("/" + tag, []))

    def handle_comment(self, text):
        self.shape.append(("comment", text.endswith("end")))

    def handle_data(self, text):
        self.texts[self.shape[-1][0] if self.shape else ""] = text


SCRIPT = "/* it's VALUE */ put('VALUE', \"VALUE\", `VALUE`, VALUE) // VALUE\n"
HTML = ("<title>VALUE</title><!-- VALUE> end--><p a=\"VALUE\" b='VALUE' c=VALUE d=1 onclick=\"put('VALUE', VALUE)\">VALUE</p>"
        f'<a href="{URL}"></a><style>p {{ color: VALUE }}</style><script>{SCRIPT}</script><i>VALUE</i>')
XML = '<svg a="VALUE"><!-- VALUE --><text>VALUE</text><desc><![CDATA[VALUE]]></desc></svg>'


# Each of these returns the scripts in the body.
def check_html(body, text):
    page = Page(body)
    assert page.shape == Page(HTML).shape and parse_url(page.attributes["href"]) == parse_url(URL)
    assert {page.texts[tag] for tag in ("title", "p", "i")} | {page.attributes[name] for name in "abc"} == {text}
    assert re.fullmatch(r"p \{ color: [^;{}()'\"/]* \}", page.texts["style"])
    return [page.texts["script"], page.attributes["onclick"]]


def check_xml(body, text):
    root = ElementTree.fromstring(body)
    assert [child.text for child in root] == [text.replace("\r\n", "\n")] * 2 and root.attrib == {"a": re.sub("\r?\n", " ", text)}
    return []


def check_json(body, text):
    assert json.loads(body) == {"a": f'"{text}', "b": text}
    return []


BODIES = [("text/html", HTML, check_html), ("TEXT/HTML ; charset=utf-8", HTML, check_html), ("", HTML, check_html),
          ("image/svg+xml", XML, check_xml), ("application/problem+json", r'{"a": "\"VALUE", "b": VALUE }', check_json),
          ("text/javascript", SCRIPT, lambda body, text: [body])]
RUN_SCRIPTS = """
for (const [script, text] of JSON.parse(require('fs').readFileSync(0))) {
  const values = [];
  new Function('put', script)((...all) => values.push(...all));
  require('assert').deepStrictEqual([...new Set(values)], [text], script);
}"""


@pytest.mark.parametrize("source", ["respond", "response_headers", "replaced", "template"])
def test_body_is_escaped_for_its_final_type(edge, app, source):
    def rule(kind, body):
        own = {"respond": kind, "replaced": "application/json", "template": "{query:t|default %s}" % kind if kind else "{query:t}"}
        return {"respond": {"body": template(body), "headers": {"Content-Type": own[source]} if source in own else {}},
                "response_headers": {} if source in ("respond", "template") else {"content-type": kind}}

    ask = serve(edge, app, [rule(kind, body) for kind, body, _ in BODIES])
    scripts = []
    for (index, (kind, _, check)), text in itertools.product(enumerate(BODIES), texts()):
        got = ask(index, text)
        assert got["Content-Type"] == kind
        scripts += [(script, text) for script in check(got.body.decode(), text)]
    subprocess.run(["node", "-e", RUN_SCRIPTS], input=json.dumps(scripts), text=True, check=True)


# In these productions, E stands for an expression.
LITERALS = ["n", "1", "n++", "[1]", "n.in", "'\"/'", '"\'\\\\"', "`'/`", '/"/g', "/'\\/`/", '/[/"]/', "/=*'/", "/VALUE/", "put(VALUE)", "put('VALUE')",
            'put("VALUE")', "put(`VALUE`)"]
EXPRESSIONS = ["E / E", "(E) / E", "E + E", "typeof E", "E /* ' */", "/* \" */ E", "E // `\n", "`'${ E }\"`", "[E, E]", "({ a: E })", "(() => { return E })()"]
STATEMENTS = ["E;", "if (E) E; else E;", "{ E } E;", "do E; while (0) E;"]


def test_text_stays_text_in_generated_scripts(edge, app):
    rng = random.Random(1)

    def expand(production, depth):
        return re.sub(r"\bE\b", lambda _: expand(rng.choice(EXPRESSIONS if rng.randrange(3) < depth else LITERALS), depth - 1), production)

    bodies = [f"let n = 1; {expand(rng.choice(STATEMENTS), 3)} put(VALUE, 'VALUE')" for _ in range(2000 if SOAK else 200)]
    ask = serve(edge, app, [{"respond": {"body": template(body), "headers": {"Content-Type": "text/javascript"}}} for body in bodies])
    scripts = [(ask(index, text).body.decode(), text) for index in range(len(bodies)) for text in ("n", "", rng.choice(PIECES))]
    subprocess.run(["node", "-e", RUN_SCRIPTS], input=json.dumps(scripts), text=True, check=True)


@pytest.mark.parametrize("prefix", ["0;", "0;url=", "1.5 ; URL = '"])
def test_text_does_not_change_the_target_of_a_meta_refresh(edge, app, prefix):
    url = "/VALUE/file?a=VALUE"
    ask = serve(edge, app, [{"respond": {"body": template(f'<meta content="{prefix}{url}" http-equiv=refresh>'), "headers": {"Content-Type": "text/html"}}}])
    for text in texts():
        assert parse_url(Page(ask(0, text).body.decode()).attributes["content"].removeprefix(prefix)) == parse_url(url), text


@pytest.mark.parametrize("kind, body, text, expected", [
    ("text/html", '<a href="VALUE">', " Java\tScript:x", '<a href=" Java%09Script:x">'),
    ("text/html", '<a href="VALUE">', "JavaScript:x", '<a href="./JavaScript:x">'),
    ("text/html", '<a href="VALUE">', "https://a.test/?a&b", '<a href="https://a.test/?a&amp;b">'),
    ("text/html", "<VALUE VALUE>", "script x", "<x-script-x x-script-x>"),
    ("text/html", "<p a=VALUE b>", "", '<p a="" b>'),
    ("text/html", "{query:v|replace & &amp;|replace < &lt;}", "<&>", "&lt;&amp;&gt;"),
    ("application/json", r'"{query:v|replace " \\"}"', 'a"\\', r'"a\"\\"'),
    ("application/json", "[VALUE]", "-1.5", "[-1.5]"),
    ("text/javascript", "VALUE(1)", "app.on_data", "app.on_data(1)"),
    ("text/plain, text/html", "VALUE", "<b>", "%3Cb%3E"),
    ("text/event-stream", "data: VALUE", "a\nb", "data: a%0Ab"),
    ("text/plain", "VALUE", '<b>"', '<b>"')])
def test_special_places_and_explicit_filters(edge, app, kind, body, text, expected):
    ask = serve(edge, app, [{"respond": {"body": template(body)}, "response_headers": {"Content-Type": kind}}])
    assert ask(0, text).body.decode() == expected


def test_copied_lists_and_defaults_keep_their_separators(edge, app):
    app.say("*", Say(200, {"Cache-Control": "private, max-age=1"}))
    got = edge(app, "response_headers: " + json.dumps({
        "Cache-Control": "{response:Cache-Control}, immutable", "Allow": "{query:v|default GET, PUT}",
        "Access-Control-Allow-Headers": "{header:Access-Control-Request-Headers}, c"})).get("/", {"Access-Control-Request-Headers": "a, b"})
    assert (got["Cache-Control"], got["Allow"], got["Access-Control-Allow-Headers"]) == ("private, max-age=1, immutable", "GET, PUT", "a, b, c")


def test_plain_fragment_is_escaped_for_its_page(edge, app):
    app.say("/", Say(200, {"Content-Type": "text/html"}, '<p><esi:include src="/name"/></p>'))
    served = edge(app, 'esi: true\nrules: [ { path: /name, respond: { body: "{header:X-Name}" } } ]')
    text = '<b><esi:include src="/other"/>'
    assert Page(served.get("/", {"X-Name": text}).body.decode()).texts == {"p": text}


def test_request_id_is_escaped_in_an_error_page(edge, app, tmp_path):
    (tmp_path / "pages").mkdir()
    (tmp_path / "pages/403.html").write_text("<p id='{request_id}'>")
    served = edge(app, "deny: 403\nerror_pages: { directory: pages }\nforwarding: { trusted_proxies: [127.0.0.0/8] }")
    got = served.get("/", {"Accept": "text/html", "X-Request-ID": "'autofocus'&lt"})
    assert Page(got.body.decode()).attributes == {"id": "'autofocus'&lt"}
