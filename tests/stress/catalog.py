"""The sites and their resources. A body is a function of URL, version and variant, so any response can be checked."""

import dataclasses
import email.utils
import functools
import itertools
import random
import zlib

KIB, MIB = 1 << 10, 1 << 20
DOMAIN = "stress.test"
STAMP_EVERY = 4 * KIB
SLICE_BYTES = 256 * KIB
LIFETIMES = ["max-age=1", "max-age=3", "max-age=2, stale-while-revalidate=20", "max-age=30", "max-age=600", "max-age=600",
             "max-age=600, must-revalidate", "no-cache", "no-store"]


@dataclasses.dataclass(frozen=True)
class Site:
    name: str
    http2: bool = False
    tls: bool = False
    shielded: bool = True
    faulty: bool = False  # only such an origin answers 5xx, cuts bodies and ignores ranges

    @property
    def host(self):
        return f"{self.name}.{DOMAIN}"


H1, H2, TLS = Site("h1"), Site("h2", http2=True), Site("tls", tls=True, shielded=False)
SITES = [H1, H2, TLS, Site("faulty-h1", faulty=True), Site("faulty-h2", http2=True, tls=True, shielded=False, faulty=True)]


@dataclasses.dataclass(eq=False)
class Resource:
    site: Site
    path: str
    size: int
    cache_control: str = "max-age=600"
    validator: str = "strong"  # or weak, date, none
    content_type: str = "application/octet-stream"
    varies: bool = False  # by the request field X-Variant
    tag: str = "untagged"
    delivery: dict = dataclasses.field(default_factory=dict)  # overrides fields of origin.Delivery
    version: int = 1
    oldest_allowed: int = 1  # confirmed purges have removed all earlier versions

    @property
    def url(self):
        return self.site.host + self.path

    @property
    def folder(self):
        """The rules in configuration.py select by folder."""
        return self.path.split("/")[1]

    def length(self, version):
        """Two of three changes keep the length, so that the edge cannot rely on it to notice a change."""
        return self.size + (version // 3 % 2 * 17 if self.size > 1 else 0)

    def body(self, version, variant):
        # All assets have nearly the same text, like the releases of one script.
        return _body(f"{self.url} v{version} {variant}", self.length(version), self.folder == "assets")

    def validators(self, version, variant):
        if self.validator == "date":
            return {"last-modified": email.utils.formatdate(1_600_000_000 + 100 * version, usegmt=True)}
        if self.validator == "none":
            return {}
        return {"etag": f'{"W/" if self.validator == "weak" else ""}"{version}-{variant}"'}

    def link(self, variant):
        return f"</styles/{self.url}/{variant if self.folder == 'me' else 'all'}.css>; rel=preload; as=style"


@functools.cache
def _text():
    rng = random.Random(0)
    words = [bytes(rng.choices(b"abcdefghijklmnopqrstuvwxyz", k=rng.randint(2, 9))) for _ in range(2000)]
    return b" ".join(rng.choices(words, k=50_000)) * 20


@functools.lru_cache(maxsize=64)
def _body(name, size, has_shared_text):
    """Returns compressible text with stamps such as `[CHECKSUM NAME @OFFSET]`, which tell where misplaced bytes are from."""
    checksum = zlib.crc32(name.encode())
    start = 0 if has_shared_text else checksum % 300_000
    body = bytearray(_text()[start:start + size])
    prefix = f"[{checksum:08x} {name} @".encode()
    for offset in range(0, size, STAMP_EVERY):
        stamp = b"%s%d]" % (prefix, offset)
        body[offset:offset + len(stamp)] = stamp
    return bytes(body[:size])


class Catalog:
    def __init__(self, rng):
        self.permanent = [resource for site in SITES for resource in _resources_of(site, rng)]
        self._by_url = {resource.url: resource for resource in self.permanent}
        popularity = ((3 if each.folder in ("large", "assets") else 1) * (10 if rng.random() < 0.1 else 1) for each in self.permanent)
        self._cumulative_weights = list(itertools.accumulate(popularity))

    def find(self, url):
        return self._by_url.get(url)

    def pick(self, rng):
        return rng.choices(self.permanent, cum_weights=self._cumulative_weights)[0]

    def create(self, site, folder, size, **properties):
        """Returns a resource that no cache has seen, and that no other activity changes."""
        resource = Resource(site, f"/{folder}/{len(self._by_url)}", size, **properties)
        self._by_url[resource.url] = resource
        return resource


def _resources_of(site, rng):
    def make(path, size, **properties):
        chosen = {"cache_control": rng.choice(LIFETIMES), "tag": f"tag-{rng.randrange(16)}", "content_type": "text/html",
                  "validator": rng.choice(["strong", "strong", "weak", "date", "none"])}
        return Resource(site, path, size, **(chosen | properties))

    sizes = [0, 1, 700, KIB, 5000, 5000, 20_000, 32 * KIB, 33_000, 70_000, 200_000]
    for number in range(40):
        yield make(f"/pages/{number}", rng.choice(sizes), varies=rng.random() < 0.2, content_type=rng.choice(["text/html", "text/html", "image/png"]))
    # Without a strong validator the edge may cut a response whose chunks the SSD tier evicts meanwhile.
    for number in range(4):
        yield make(f"/large/{number}", rng.randint(2 * SLICE_BYTES + 1, 2 * MIB), validator="strong", varies=rng.random() < 0.2,
                   content_type=rng.choice(["video/mp4", "video/mp4", "text/plain"]))
    for number in range(3):
        yield make(f"/assets/app-{number}.js", rng.randint(30_000, 60_000), cache_control="max-age=3600", validator="strong",
                   content_type="text/javascript")
    for folder, count in (("members", 4), ("me", 2), ("limited", 1)):
        for number in range(count):
            yield make(f"/{folder}/{number}", rng.choice(sizes))
