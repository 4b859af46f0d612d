"""Further URLs under which rules serve the catalog's resources. Responses must be those of the resource's own URL."""

import oracle
from origin import service

CORS_ORIGIN = "https://app.stress.test"
FOLDERS = ("pages", "large")
# Routes that work for every method, and those that need a further attempt and so only for GET and HEAD.
REWRITING = ("stripped", "captured", "by-header", "by-cookie", "paced", "cors", "authorized")
RETRYING = ("missing", "moved")


def rules_of_routes(number, auth_url):
    """Returns the rules for version `number` of the configuration. Versions differ in how they reach the same target."""
    def route(name, **settings):
        return {"path": [f"/{name}/{folder}/*" for folder in FOLDERS], "strip_prefix": f"/{name}", **settings}

    return [
        route("stripped"),
        {"path": r"~^/captured/(pages|large)/(\d+)$", "rewrite": "/{1}/{2}" if number % 2 else "/{1|lower}/{2}",
         "response_headers": {"X-Captured": "{2} {header:User-Agent}"}},
        *({"path": f"/by-header/{folder}", "rewrite": f"/{folder}/{{header:X-Name}}"} for folder in FOLDERS),
        route("by-cookie", request_headers={"X-Variant": "{cookie:variant}"}, cache={"cookies": {"ignore": ["*"]}}),
        route("paced", download_rate="1MiB"),
        route("cors", cors={"origins": [CORS_ORIGIN]}),
        route("authorized", cache={"key_headers": ["X-Group"]}, request_headers={"X-Variant": "{header:X-Group}"}, require={"forward": {
            "url": f"{auth_url}/authorize", "send": ["header:X-Pass"], "headers": ["X-Group"], "timeout": "10m"}}),
        {"path": "/missing/*", "on_response": [{"when": {"status": 404}, "next": "/{1}"}]},
        {"path": "/moved/*", "on_response": [{"follow": "self"}]},
    ]


def choose(rng, request, expected):
    """Changes some requests so that they reach the resource by a rule. Returns the name of the route, or ""."""
    resource = expected.resource
    if resource.folder not in FOLDERS or rng.random() < 0.7:
        return ""
    route = rng.choice(REWRITING + (RETRYING if request.method != "POST" else ()))
    request.url = f"{resource.site.host}/{route}{resource.path}"
    if route == "by-header":
        request.url, request.fields["x-name"] = request.url.rsplit("/", 1)
    elif route == "by-cookie" and "x-variant" in request.fields:
        request.fields |= {"cookie": f"visit={request.id}; variant={request.fields['x-variant']}", "x-variant": "forged"}
    elif route == "cors":
        request.fields["origin"] = rng.choice([CORS_ORIGIN, "https://other.stress.test"])
    elif route == "authorized":
        expected.is_authorized = rng.random() < 0.8
        request.fields["x-pass"] = f"{'yes' if expected.is_authorized else 'no'} {expected.variant} {rng.randrange(20)}"
        request.fields |= {"x-variant": "forged", "x-group": "forged"}
    return route


def check(route, request, response):
    """Raises Violation if a header that the route's rule computes for each request is wrong."""
    if response.status not in (200, 206):
        return
    if route == "captured":
        found = response.fields.get("x-captured")
        oracle.require(found == f"{request.url.rsplit('/', 1)[1]} {request.id}", "wrong head", f"X-Captured: {found}")
    elif route == "cors":
        found = response.fields.get("access-control-allow-origin")
        oracle.require(found == (CORS_ORIGIN if request.fields["origin"] == CORS_ORIGIN else None), "wrong head", f"CORS for {found}")


@service("/missing/")
async def _answer_not_found(run, stream, request):
    stream.send_head({":status": "404", "content-length": "0"}, end=True)


@service("/moved/")
async def _redirect(run, stream, request):
    stream.send_head({":status": "307", "location": request[":path"].removeprefix("/moved"), "content-length": "0",
                      "cache-control": "max-age=600"}, end=True)


@service("/authorize")
async def _authorize(run, stream, request):
    """The service of forward authentication. It admits by X-Pass, and names the client's variant."""
    verdict, variant, number = request["x-pass"].split()
    stream.send_head({":status": "200" if verdict == "yes" else "401", "x-group": variant, "content-length": "0",
                      "cache-control": "max-age=5" if int(number) % 2 else "no-store"}, end=True)
