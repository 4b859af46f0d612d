"""Checks requests to the control plane and its answers against docs/openapi.json."""

import functools
import json
import pathlib

import jsonschema

FILE = pathlib.Path(__file__).parents[2] / "docs/openapi.json"


def closed(schema):
    """Returns the schema without room for undescribed members. Clients must ignore unknown members, but tests must not."""
    if isinstance(schema, list):
        return [closed(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    made = {name: closed(value) for name, value in schema.items()}
    if isinstance(made.get("properties"), dict) and made.get("type") == "object":
        made.setdefault("additionalProperties", False)
    return made


class Description:
    def __init__(self):
        self.document = closed(json.loads(FILE.read_text()))
        self.resolver = jsonschema.RefResolver.from_schema(self.document)

    def operation(self, method, target):
        parts = target.partition("?")[0].split("/")

        def fits(path):
            named = path.split("/")
            return len(named) == len(parts) and all(a == b or a == "{id}" for a, b in zip(named, parts))

        # A path that is written out comes before one with a name in it.
        for path in sorted(filter(fits, self.document["paths"]), key=lambda each: "{id}" in each):
            if operation := self.document["paths"][path].get("get" if method == "HEAD" else method.lower()):
                return operation
        return None

    def check(self, what, schema, value):
        validator = jsonschema.Draft202012Validator(schema, resolver=self.resolver)
        error = jsonschema.exceptions.best_match(validator.iter_errors(value))
        assert error is None, f"{what} is not as {FILE.name} says, at {error.json_path}: {error.message}"

    @functools.lru_cache(maxsize=64)  # tests that poll get the same answer again and again
    def hold(self, method, target, asked, status, content_type, text):
        """Checks one call. `asked` is the body as sent: if the API accepted it, the description must allow it. The answer
        must match too."""
        operation = self.operation(method, target)
        # A head that is too large is refused before it is a call of anything.
        if operation is None or status in (414, 431):
            return
        what = f"{method} {target}"
        # One of thousands of purges takes long to look at, and says no more than a small one.
        if asked and len(asked) < 65_536 and 200 <= status < 300:
            assert "requestBody" in operation, f"{what} takes a body, and {FILE.name} has none"
            self.check(what, operation["requestBody"]["content"]["application/json"]["schema"], json.loads(asked))
        said = operation["responses"].get(str(status))
        assert said is not None, f"{what} is answered with {status}, of which {FILE.name} knows nothing: {text}"
        if method == "HEAD" or not text:
            return
        kind = content_type.partition(";")[0]
        assert kind in said["content"], f"{what} is answered {status} as {kind}"
        if "json" in kind:
            for each in text.splitlines() if "ndjson" in kind else [text]:
                self.check(f"{what}: {status} {each[:500]}", said["content"][kind]["schema"], json.loads(each))


description = Description()
