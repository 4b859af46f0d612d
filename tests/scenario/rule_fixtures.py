"""Helpers for the scenarios of rewrites, fixed responses and response rules."""

import json

import pytest

from conftest import Process, binary
from scripted_origin import Say

ONE_HOUR = {"Cache-Control": "max-age=3600"}
LOCAL_PURGES = "purge: { networks: [127.0.0.0/8] }\n"


@pytest.fixture
def echo(app):
    """An origin whose cacheable responses show the request that it received."""
    def describe(connection, asked):
        headers = {name.lower(): asked[name] for name, _ in asked.fields}
        return Say(200, ONE_HOUR, json.dumps({"target": asked.target, **headers}))(connection, asked)

    app.say("*", describe)
    return app


def received(got):
    """Returns the request that the echo origin received for this response: its target, and headers by lower-case name."""
    assert got.status == 200, got.body
    return json.loads(got.body)


def vary_of(got):
    """Returns the names in Vary, without the one that compression adds."""
    return {name.strip().lower() for name in got["Vary"].split(",") if name} - {"accept-encoding"}


def check(tmp_path, site):
    """Runs `meridian-edge --check` on a file with one site. Returns the exit status and the messages."""
    file = tmp_path / "checked.yaml"
    file.write_text('listen: [ { address: 127.0.0.1:0 } ]\nsites:\n  - hosts: ["*"]\n'
                    '    origins: [ { url: "http://127.0.0.1:1" } ]\n'
                    + "".join(f"    {line}\n" for line in site.strip("\n").splitlines()))
    process = Process([binary("meridian-edge"), "--check", "--config", file])
    return process.wait(), "\n".join(process.stderr)
