"""A seeded generator of valid configurations and requests whose parts multiply each other's cost."""

import random

import yaml

ORIGINS = [{"url": "http://127.0.0.1:9"}]


class Generator:
    """Each document has a few long lists. An object that occurs twice is written as a YAML alias."""

    def __init__(self, seed):
        self.rng = random.Random(seed)
        self.values_left = 30_000

    def pick(self, *choices):
        return self.rng.choice(choices)

    def many(self, make, most=3000):
        count = min(self.pick(1, 1, 2, 30, 300, 3000), most)
        before = self.values_left
        members = [make(0)]
        size = before - self.values_left + 1 + len(str(members[0])) // 60
        count = max(1, min(count, self.values_left // size))
        if self.pick(True, False):
            self.values_left -= size * (count - 1)
            return members * count
        while len(members) < count and self.values_left > 0:
            members.append(make(len(members)))
            self.values_left -= 1 + len(str(members[-1])) // 60
        return members

    def regex(self):
        atoms = (".{1,900}", "a[ab]{200}", "(a|b)*", "(.*)", r"\pL", "a?", "(?i:ab)", "(a{1,30}){1,30}", "a.*c|a", "^.+", "", "/abab", r"\w+", ".")
        return "".join(self.pick(*atoms) for _ in range(self.pick(1, 1, 2, 5))) or "b*"

    def wildcard(self, number):
        return self.pick("*", f"*a{number}*", "*a" * 100 + "c*", "*" + "a" * 2000 + "c*", f"a{number}/*", "a/" * 500 + "*", "*" * 500)

    def path(self, number):
        return self.pick("~" + self.regex(), "/" + self.wildcard(number), "/*")

    def template(self, sources=("path", "query", "header:X-0", "cookie:c0", "query:q0")):
        step = self.pick("", "|lower", "|replace ^.+ " + r"\0" * 10, f"|replace {self.regex()} \\0a", "|replace . " + "a" * 50)
        return "/" + ("{" + self.pick(*sources) + step * self.pick(1, 2, 10) + "}") * self.pick(1, 1, 10, 300)

    def headers(self):
        prefix = self.pick("X-", "+X-", f"X-{self.rng.randrange(10**6)}-")
        return {f"{prefix}{i}": value for i, value in enumerate(self.many(lambda i: self.pick("a", f"{{header:H{i}}}", self.template()), 900))}

    def entries(self, prefix):
        return self.many(lambda i: f"{prefix}{self.pick(0, i)}=" + self.pick(self.wildcard(i), "~" + self.regex()))

    def condition(self):
        key, prefix = self.pick(("header", "X-"), ("cookie", "*c"), ("query", "*q"), ("path", ""))
        return {key: self.entries(prefix) if prefix else self.many(self.path)}

    def settings(self):
        names = lambda: self.many(lambda i: f"c{i}")
        makers = {
            "request_headers": self.headers, "response_headers": self.headers, "rewrite": self.template, "index": lambda: "index.html",
            "respond": lambda: {"body": self.pick("", "<a href=", "<script>") + self.template(), "headers": {"Content-Type": "text/html"}},
            "deny": lambda: self.pick(403, "off"), "limit": lambda: {"rate": "1000/s"},
            "require": lambda: self.pick({"network": ["127.0.0.0/8"], "except": self.many(lambda i: "/x" + self.wildcard(i))},
                                         {"forward": {"url": "http://127.0.0.1:9/auth", "headers": ["X-User"]}}),
            "cache": lambda: self.pick({"cookies": {"ignore": names()}}, {"key_cookies": names()}, {"key_headers": names()}),
            "cors": lambda: {"origins": self.many(lambda i: f"https://*.a{i}.test")},
            "origins": lambda: [{"url": f"http://127.0.0.1:9/{i}"} for i, _ in enumerate(self.many(lambda i: ORIGINS * 9, 256))],
            "on_response": lambda: self.many(lambda _: {"when": {"status": 502}, "unless": {"header": self.entries("X-")},
                                                        "next": self.template(["path"])}, 64)}
        return {key: makers[key]() for key in self.rng.sample(sorted(makers), self.pick(1, 1, 2))}

    def rule(self, _):
        self.values_left -= 3
        return {"path": self.many(self.path), **self.settings(), **({self.pick("when", "unless"): self.condition()} if self.pick(0, 1) else {})}

    def request(self):
        """Returns a target and headers within the edge's default limits."""
        text = lambda: self.pick("a", "a" * 3000, "a/" * 1500, "".join(self.rng.choices("ab", k=3000)), "%41;" * 700)
        return (f"/{text()}?" + self.pick(f"q0={text()}", "q[&" * 1000),
                {"X-0": text(), "Cookie": self.pick(f"c0={text()}", "c=a;" * 4000), "Origin": "https://" + "a" * 200 + ".test",
                 **{f"X-{i}": "a" for i in range(1, self.pick(1, 90))}})

    def test(self, _):
        target, headers = self.request() if self.pick(0, 1) else ("/abcdefgh", {})
        return {"url": target, "headers": headers, "expect": {"response_headers": {"X-Absent": ""}}}

    def document(self):
        """Returns the keys that an edge's file and a fleet configuration share. The first site has the host s0.test."""
        defaults = {"origins": ORIGINS, **(self.settings() if self.pick(0, 1) else {})}
        sites = self.many(lambda _: {"tests": self.many(self.test) if self.pick(0, 1) else [], "rules": self.many(self.rule)})
        return yaml.dump({"site_defaults": defaults, "sites": [{"hosts": [f"s{i}.test"], **site} for i, site in enumerate(sites)]},
                         Dumper=yaml.CSafeDumper, sort_keys=False, width=10**6)
