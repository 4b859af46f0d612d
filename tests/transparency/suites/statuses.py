"""Rule 1 for responses that are not a plain file: other statuses, and content that depends on the user."""

import asyncio

from combinations import Suite
from contents import decode
from edges import FEATURES, ONE_CACHE
from file_server import COMMON_STYLES, TYPES, VALIDATORS, File
from messages import Fields, Request, Response
from routes import FILE_ROUTES
from trial import ACCEPTS, FIRST, SECOND, require, require_content, require_success

# Each status has the fields without which a client cannot act on it.
STATUSES = {"202": {}, "301": {"location": "/new"}, "307": {"location": "/new"}, "401": {"www-authenticate": "Basic"}, "404": {}, "405": {"allow": "PUT"},
            "410": {}, "426": {"upgrade": "websocket"}, "429": {"retry-after": "5"}, "500": {}}
REQUESTS = {"get": ({}, "GET"), "head": ({}, "HEAD"), "post": ({"content-length": "0"}, "POST"), "range": ({"range": "bytes=100-199"}, "GET"),
            "tail": ({"range": "bytes=-100"}, "GET"), "tag": ({"if-none-match": '"r1"'}, "GET"), "if-match": ({"if-match": '"r0"'}, "GET"),
            "date": ({"if-modified-since": "Mon, 30 Jan 2023 10:00:00 GMT"}, "GET")}
PERSONAL = {"vary": {"cache-control": "max-age=3600", "vary": "Cookie"}, "vary-no-cache": {"cache-control": "public, no-cache", "vary": "Cookie"},
            "private": {"cache-control": "private, max-age=3600"}, "unmarked": {}}


async def other_status(trial):
    """The app ignores conditions and ranges, so every request gets its status."""
    def app(request):
        response = trial.file(Request("GET", request.path, Fields({"accept-encoding": request.fields["accept-encoding"]})))
        response.status = int(case.status)
        response.fields |= STATUSES[case.status]
        return response

    case, trial.target = trial.case, app
    for edge, name in ((FIRST, case.first), (SECOND, case.second), (FIRST, "get")):
        response = await trial.send(edge, *REQUESTS[name])
        require(response.status == int(case.status), 1, f"the app's status became {response.status}")
        require(STATUSES[case.status].items() <= response.fields.items(), 1, "a field of the status is lost")
        require(name == "head" or decode(response.fields, response.body) == trial.file.content(), 1, "the body of the status is wrong")


async def personal_files(trial):
    """Three users have different files of equal length and date under one URL."""
    async def visit(user):
        for edge, name in ((FIRST, case.first), (SECOND, case.second), (FIRST, "get")):
            fields, method = REQUESTS[name]
            response = await trial.send(edge, fields | {"cookie": user}, method)
            require_success(response, (200, 206))
            require(response.fields["x-user"] == user, 2, "a user gets another's fields")
            if response.status == 206:
                own = files[user].content("gzip" if response.fields["content-encoding"] else None)
                require(response.body in own, 2, "a user gets a range of another's file")
            elif method != "HEAD":
                require_content(response, [files[user].content()])

    case = trial.case
    trial.file.policy = PERSONAL[case.policy]
    files = {user: File(case, trial.file.policy | {"x-user": user}) for user in ("user=ann", "user=bob", "user=cy")}
    for version, file in enumerate(files.values()):
        file.version = version
    trial.target = lambda request: files[request.fields["cookie"]](request)
    await visit("user=ann")
    trial.head_delay_s = 0.005
    await asyncio.gather(*map(visit, files))


async def one_time_link(trial):
    """The app deletes the file once it has sent all of it. A link checker or a player looks at it first."""
    def respond(request):
        is_deleted = any(earlier.method == "GET" and len(sent.body) == len(trial.file.content()) for earlier, sent in trial.fetches)
        return Response(410, {}) if is_deleted else trial.file(request)

    trial.target = respond
    fields, method = LOOKS[trial.case.first]
    require_success(await trial.send(FIRST, fields, method), (200, 206))
    require_content(await trial.send(SECOND), [trial.file.content()])


LOOKS = {"head": ({}, "HEAD"), "range": ({"range": "bytes=0-1"}, "GET"), "tail": ({"range": "bytes=-22"}, "GET")}
SURROUNDINGS = {"feature": FEATURES, "topology": ONE_CACHE, "accept": ACCEPTS, "style": COMMON_STYLES, "extension": TYPES}
READS = ["get", "head", "range", "tail"]
SUITES = [
    Suite("statuses", other_status, {"status": STATUSES, "first": REQUESTS, "second": REQUESTS, "lifetime": ["fresh", "no-cache", "no-store"]},
          SURROUNDINGS | {"validator": VALIDATORS}, share=400),
    Suite("users", personal_files, {"policy": PERSONAL, "first": READS, "second": READS, "size": ["small", "sliced"], "route": FILE_ROUTES},
          SURROUNDINGS | {"validator": ["date", "none"]}, share=120),
    Suite("one-time-links", one_time_link, {"first": LOOKS, "feature": FEATURES, "topology": ONE_CACHE, "extension": TYPES, "lifetime": ["no-store"]},
          {"accept": ACCEPTS, "validator": VALIDATORS, "route": ["direct", *FILE_ROUTES], "style": ["plain"]}, share=60),
]
