"""The workloads of bench/origin_load. Each requests one cacheable file, starting with an empty cache."""

import dataclasses

from counting_origin import MODIFIED, TAG, File

MIB = 1 << 20


@dataclasses.dataclass(frozen=True)
class Visit:
    fields: dict[str, str] = dataclasses.field(default_factory=dict)
    method: str = "GET"
    pause_s: float = 0  # from the start of its wave
    leaves: str = ""  # "before the head" or "after the head"


@dataclasses.dataclass
class Workload:
    file: File
    waves: list[list[Visit]]  # The visits of a wave run at once. A wave starts when the previous one has ended.


def ranges(count: int, step: int, length: int) -> list[Visit]:
    return [Visit({"Range": f"bytes={100 + n * step}-{99 + n * step + length}"}) for n in range(count)]


def in_turn_and_crowd(name: str, file: File, visits: list[Visit]) -> dict[str, Workload]:
    return {name: Workload(file, [[visit] for visit in visits]), f"{name}-crowd": Workload(file, [visits])}


def after_expiry(file: File, visit: Visit, directives: str = "") -> Workload:
    """One GET stores the file, and a crowd arrives after each of two lifetimes."""
    first = GZIP if file.gzips else GET
    crowd = [dataclasses.replace(visit, pause_s=3.5)] * 10
    return Workload(dataclasses.replace(file, cache_control="max-age=2" + directives), [[first], crowd, crowd])


GET, HEAD, GZIP = Visit(), Visit(method="HEAD"), Visit({"Accept-Encoding": "gzip"})
CODINGS = [Visit({"Accept-Encoding": each}) for each in ("gzip, deflate, br, zstd", "gzip, deflate, br", "gzip, deflate", "gzip", "deflate, gzip",
                                                         "br;q=1.0, gzip;q=0.8", "zstd, gzip", "br", "*", "identity")]
SMALL, MEDIUM, LARGE = File(), File("clip.mp4", 3 * MIB // 2), File("film.mp4", 32 * MIB)
WORKLOADS = {
    "app-takes-17s": Workload(File(delay_s=17), [[GET] * 10]),
    "app-slower-than-lifetime": Workload(File(delay_s=2.2, cache_control="max-age=2"), [[Visit(pause_s=n / 5) for n in range(36)]]),
    **in_turn_and_crowd("get", SMALL, [GET] * 10),
    **in_turn_and_crowd("head", SMALL, [HEAD] * 10),
    **in_turn_and_crowd("head-and-get", SMALL, [HEAD, GET] * 5),
    **in_turn_and_crowd("not-found", File(status=404), [GET] * 10),
    **in_turn_and_crowd("if-none-match", SMALL, [Visit({"If-None-Match": TAG})] * 10),
    **in_turn_and_crowd("if-modified-since", SMALL, [Visit({"If-Modified-Since": MODIFIED})] * 10),
    **in_turn_and_crowd("if-match", SMALL, [Visit({"If-Match": TAG})] * 10),
    **in_turn_and_crowd("reload", SMALL, [Visit({"Cache-Control": "max-age=0"})] * 10),
    **in_turn_and_crowd("cookie", SMALL, [Visit({"Cookie": f"visitor={n}"}) for n in range(10)]),
    **in_turn_and_crowd("equal-ranges", SMALL, ranges(10, 0, 1000)),
    **in_turn_and_crowd("ranges", SMALL, ranges(10, 2000, 1000)),
    **in_turn_and_crowd("suffixes", SMALL, [Visit({"Range": f"bytes=-{n}00"}) for n in range(1, 11)]),
    **in_turn_and_crowd("ignored-ranges", File(has_ranges=False), ranges(10, 2000, 1000)),
    **in_turn_and_crowd("medium-ranges", MEDIUM, ranges(10, 150_000, 1000)),
    **in_turn_and_crowd("codings", File(gzips=True), CODINGS),
    "early-aborts": Workload(File(delay_s=1), [[Visit(leaves="before the head")]] * 9 + [[GET]]),
    "medium-aborts": Workload(MEDIUM, [[Visit(leaves="after the head", pause_s=0.1)]] * 9 + [[GET]]),
    "expiry": after_expiry(SMALL, GET),
    "expiry-date": after_expiry(File(tag=""), GET),
    "expiry-gzip": after_expiry(File(gzips=True), GZIP),
    "expiry-head": after_expiry(SMALL, HEAD),
    "expiry-range": after_expiry(SMALL, ranges(1, 0, 1000)[0]),
    "expiry-background": after_expiry(SMALL, GET, ", stale-while-revalidate=60"),
    "no-cache-gzip": Workload(File(gzips=True, cache_control="no-cache"), [[GZIP]] * 10),
    "large-get-crowd": Workload(LARGE, [[GET] * 3]),
    "large-open-range": Workload(LARGE, [[Visit({"Range": "bytes=0-"})]]),
    "large-equal-ranges-crowd": Workload(LARGE, [ranges(10, 0, 1000)]),
    **in_turn_and_crowd("large-ranges", LARGE, ranges(4, 8 * MIB, 1000)),
    "large-head": Workload(LARGE, [[HEAD]] * 10),
    "large-if-none-match": Workload(LARGE, [[Visit({"If-None-Match": TAG})]] * 10),
    "large-abort": Workload(LARGE, [[Visit(leaves="after the head")]]),
}
