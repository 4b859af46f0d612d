"""The only ways in which the edge may differ from the origin alone."""

import collections
import re

from file_server import STYLES

# A difference covers the violations whose text matches `pattern`, in the combinations for which `applies` holds.
Difference = collections.namedtuple("Difference", "pattern applies reason")


def needs_whole_body(case):
    is_scanned = "esi" in case.feature and case.extension == "html"
    is_decoded = case.style == "bucket" and case.accept == "none"
    return (is_scanned or is_decoded) and case.workload not in ("get", "current-tag", "old-tag", "codings")


ALLOWED = [
    Difference("are joined", lambda case: case.client == "blind" and case.content == "changes" and case.lifetime != "no-store",
               "A range without a condition names no version, so a cache answers it from the version that it has stored."),
    Difference("stalled client's response is cut", lambda case: case.content == "changes",
               "Memory for a stalled client is bounded. If the origin no longer has the rest of its body, the response breaks off visibly."),
    Difference("the app would refuse", lambda case: case.narrow == "unmarked" and case.login == "cookie" and case.route in ("next", "mirror")
               and case.wide in ("year", "s-maxage", "stale"),
               "A 404 without cache fields for a request with cookies looks like a file server's, so an explicitly public fallback is shared."),
    Difference("unexpected status 410", lambda case: "esi" in case.feature and case.extension == "html"
               and case.suite == "one-time-links" and case.first != "head",
               "A range of a template would expose its tags, so ESI fetches the whole page, even if that page is for one use."),
]

# These miss rule 3, because saving the request would change another client's answer: see `bench/origin_load --conflicts`.
# The report counts them as skipped, not as passed, and any higher count fails.
KNOWN_MISSES = [
    Difference("requested 2 times", lambda case: case.workload in ("head-then-get", "other-ranges", "suffixes", "range-then-get"),
               "The first HEAD or range of a file is passed on, because the file may be large or for one use. nginx and Varnish fetch all of it."),
    Difference("requested [23] times|three visits cost 4 requests", needs_whole_body,
               "If ESI or decompression needs the whole body, a GET follows the first HEAD or range, and may overlap another client's fetch."),
    Difference("requested [2-4] times", lambda case: case.workload == "codings" and STYLES[case.style].codes == "negotiated",
               "An origin that negotiates is asked once for each set of codings. Varnish asks only for gzip."),
]


def find(differences, case, violation):
    return next((each for each in differences if re.search(each.pattern, violation) and each.applies(case)), None)
