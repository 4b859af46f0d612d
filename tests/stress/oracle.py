"""Decides whether a response is correct."""

import dataclasses
import gzip
import hashlib
import re
import zlib

import brotli
import zstandard

from origin import resolve_range
from outages import excuse

# The edge never fetches a body of this size in several parts.
SINGLE_FETCH_BYTES = 32768
DCZ_HEADER = bytes.fromhex("5e2a4d1820000000")  # RFC 9842 section 5


class Violation(Exception):
    def __init__(self, kind, detail=""):
        super().__init__(kind, detail)
        self.kind, self.detail = kind, detail


def require(condition, kind, detail=""):
    if not condition:
        raise Violation(kind, detail)


@dataclasses.dataclass
class Copy:
    """A response that a client has kept, for conditional requests."""

    etag: str
    version: int
    encoded_body: bytes | None  # None if the response had no Content-Encoding


@dataclasses.dataclass
class Expectation:
    """What was known when the request began."""

    resource: object
    variant: str = "all"
    is_authorized: bool = True
    copy: Copy | None = None
    dictionary: bytes = b""
    oldest_allowed: int = dataclasses.field(init=False)

    def __post_init__(self):
        self.oldest_allowed = self.resource.oldest_allowed


def check_availability(request, response):
    """Raises Violation for an error that no outage explains. Returns the outcome for the statistics, or "" without an error."""
    if not response.error and response.status < 500:
        return ""
    effect = excuse(request, response)
    kind = "server error" if response.status >= 500 else "cut response" if response.status else "no response"
    require(effect, kind, f"status {response.status}, {len(response.body)} bytes, {response.error or bytes(response.body[:300])}")
    return f"errors by {effect.name.lower().replace('_', ' ')}"


def check(request, response, expected):
    """Raises Violation if the response is wrong. Returns the outcome for the statistics."""
    resource = expected.resource
    for link in response.hints:
        require(expected.is_authorized and link == resource.link(expected.variant), "wrong early hint", link)
    if 0 < response.status < 500:
        _check_message(request, response, expected)
    if resource.site.faulty and (response.error or response.status >= 500):
        return "errors by faulty origins"
    # The rest of a replaced version cannot be fetched any more.
    if response.error and resource.size > SINGLE_FETCH_BYTES and int(response.fields.get("x-version", resource.version)) < resource.version:
        return "errors by changed content"
    return check_availability(request, response) or ("correct responses" if response.is_complete else "abandoned responses")


def _check_message(request, response, expected):
    resource, status = expected.resource, response.status
    if response.is_complete and request.method != "HEAD" and status != 304:
        length = int(response.fields.get("content-length", len(response.body)))
        require(length == len(response.body), "wrong body", f"{len(response.body)} bytes with Content-Length {length}")
    if not expected.is_authorized:
        require(status == 401, "access without a valid token", f"status {status}")
    elif status == 429:
        require(resource.folder == "limited", "429 without a rate limit")
    elif request.method == "POST":
        require(status == 200, "unexpected status", str(status))
        _compare(response.body, hashlib.sha256(request.upload).hexdigest().encode(), response.is_complete)
    elif status == 304:
        require("if-none-match" in request.fields, "304 without a condition")
        require(expected.copy.version >= expected.oldest_allowed, "purged body", f"304 for version {expected.copy.version}")
    elif status == 416:
        copy = expected.copy
        length = len(copy.encoded_body) if copy and copy.encoded_body and "if-range" in request.fields else resource.size
        require(any(first > last for first, last in _ranges(request, length)), "416 for a satisfiable range")
    else:
        require(status in (200, 206), "unexpected status", str(status))
        _check_representation(request, response, expected)


def _check_representation(request, response, expected):
    resource, fields = expected.resource, response.fields
    version, coding = int(fields.get("x-version", 0)), fields.get("content-encoding")
    require(1 <= version <= resource.version, "wrong head", f"the origin never had version {version}")
    require(version >= expected.oldest_allowed, "purged body", f"version {version}, but all before {expected.oldest_allowed} were purged")
    # After a further attempt, an ETag has a prefix, or encodes Last-Modified.
    require("etag" not in fields or re.match(rf'(W/)?"(\d+\.)?({version}-{expected.variant}|date\.)', fields["etag"]), "wrong head", "ETag")
    require(not coding or coding in request.fields.get("accept-encoding", ""), "wrong head", f"{coding} was not accepted")
    if resource.folder in ("members", "me"):
        require(re.search("private|no-store", fields.get("cache-control", "")), "wrong head", "a protected response is not private")
    body = resource.body(version, expected.variant)
    if request.method == "HEAD":
        require(coding or int(fields.get("content-length", len(body))) == len(body), "wrong head", "Content-Length")
    elif response.status == 206:
        require(not coding or (expected.copy and expected.copy.encoded_body), "wrong head", "a range of an encoding that the client never had")
        _check_ranges(request, response, expected.copy.encoded_body if coding else body)
    else:
        _compare(_decode(response, expected.dictionary) if coding else response.body, body, response.is_complete)


def _ranges(request, length):
    return [resolve_range(spec, length) for spec in re.findall(r"\d*-\d*", request.fields.get("range", ""))]


def _check_ranges(request, response, body):
    fields = response.fields
    condition = request.fields.get("if-range")
    require(condition in (None, fields.get("etag", condition)), "wrong head", "206 although If-Range does not match")
    wanted = [(first, last) for first, last in _ranges(request, len(body)) if first <= last]
    require(wanted, "wrong head", "206 without a satisfiable range")
    sent = []
    for content_range, data, is_complete in _parts(response):
        numbers = re.fullmatch(r"bytes (\d+)-(\d+)/(\d+)", content_range)
        require(numbers and int(numbers[3]) == len(body), "wrong range", f"{content_range} of {len(body)} bytes")
        sent.append((int(numbers[1]), int(numbers[2])))
        _compare(data, body[sent[-1][0]:sent[-1][1] + 1], is_complete)
    if len(wanted) == 1 and sent:
        require(sent == wanted, "wrong range", f"{sent} instead of {wanted}")
    elif response.is_complete:
        # The edge may merge ranges.
        is_covered = all(any(begin <= first and last <= end for begin, end in sent) for first, last in wanted)
        require(is_covered, "wrong range", f"{sent} instead of {wanted}")


def _parts(response):
    """Yields (Content-Range, bytes, whether they are complete) for each part of a 206."""
    if "content-range" in response.fields:
        yield response.fields["content-range"], response.body, response.is_complete
        return
    boundary = response.fields.get("content-type", "").partition("boundary=")[2]
    require(boundary, "wrong head", "206 without Content-Range or a boundary")
    for part in (b"\r\n" + response.body).split(b"\r\n--" + boundary.encode())[1:-1]:
        head, _, data = part.partition(b"\r\n\r\n")
        found = re.search(rb"(?i)content-range: *([^\r]*)", head)
        yield found[1].decode("latin-1") if found else "", data, True


def _decode(response, dictionary):
    """Returns the plain body; for an incomplete response, as much of it as can be decoded."""
    coding, data = response.fields["content-encoding"], bytes(response.body)
    try:
        if coding == "gzip":
            return gzip.decompress(data) if response.is_complete else zlib.decompressobj(wbits=31).decompress(data)
        if coding == "br":
            return brotli.decompress(data) if response.is_complete else brotli.Decompressor().process(data)
        options = {}
        if coding == "dcz":
            _compare(data[:40], DCZ_HEADER + hashlib.sha256(dictionary).digest(), response.is_complete)
            data, options = data[40:], {"dict_data": zstandard.ZstdCompressionDict(dictionary, dict_type=zstandard.DICT_TYPE_RAWCONTENT)}
        return zstandard.ZstdDecompressor(**options).decompressobj().decompress(data) if data else b""
    except (OSError, EOFError, zlib.error, brotli.error, zstandard.ZstdError) as error:
        raise Violation("wrong body", f"invalid {coding}: {error}") from None


def _compare(got, expected, is_complete):
    if got == expected or (not is_complete and expected.startswith(got)):
        return
    at = next((at for at, (one, other) in enumerate(zip(got, expected)) if one != other), min(len(got), len(expected)))
    stamp = re.compile(rb"\[[0-9a-f]{8} [^\]]{1,100}\]").search(got, at)
    source = f"; byte {stamp.start()} has the stamp {stamp[0].decode('latin-1')}" if stamp else ""
    raise Violation("wrong body", f"{len(got)} bytes ({'complete' if is_complete else 'incomplete'}) for {len(expected)}, different from byte {at}{source}")
