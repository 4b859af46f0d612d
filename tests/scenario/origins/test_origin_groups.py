"""A site with a primary server and a backup: the backup stands in at once, and the primary comes back step by step."""

import collections

from conftest import until
from control import free_ports
from edge_fixtures import *  # noqa: F401,F403  (fixtures)
from scripted_origin import Say, ScriptedOrigin

# The first step lasts for the whole test.
UPSTREAM = "upstream: { breaker_failures: 2, breaker_span: 0s, breaker_open: 100ms, slow_start: 1h }\n"


def test_a_backup_stands_in_and_gives_back_step_by_step(scripted, edge):
    # Without kept connections nothing answers once it is closed.
    main = Say(fields={"Cache-Control": "no-store"}, body="primary", close=True)
    # The kernel gives this port to nobody else while the primary is away.
    primary, backup = ScriptedOrigin(("127.0.0.1", free_ports(1)[0])), scripted()
    primary.say("*", main)
    backup.say("*", Say(fields={"Cache-Control": "no-store"}, body="backup"))
    served = edge([primary, backup], site=UPSTREAM)
    file = served.config
    file.write_text(file.read_text().replace(f'"{backup.url}"', f'"{backup.url}", backup: true'))
    said = len(served.process.stderr)
    served.process.signal(1)
    served.process.wait_for_error("is in force", said)

    def ask(count):
        answers = [served.get("/") for _ in range(count)]
        assert {answer.status for answer in answers} == {200}
        return collections.Counter(answer.body for answer in answers)

    assert ask(10) == {b"primary": 10}
    primary.close()
    assert ask(30) == {b"backup": 30}
    again = ScriptedOrigin(primary.address)
    again.say("*", main)
    try:
        until(lambda: ask(1) == {b"primary": 1})
        # A tenth of the requests: 20 of 200.
        assert 3 <= ask(200)[b"primary"] <= 60
    finally:
        again.close()


def test_origin_that_awaits_its_health_checks_serves_when_the_other_stops(scripted, edge):
    old, new = scripted(), scripted()
    for origin, name, health in (old, "old", 200), (new, "new", 503):
        origin.say("/", Say(fields={"Cache-Control": "no-store", "Connection": "close"}, body=name, close=True))
        origin.say("/health", Say(health))
    served = edge([old, new], site="health_check: { path: /health, fall: 10 }\n")
    until(lambda: {served.get("/").body for _ in range(20)} == {b"old"})
    old.shut_down()
    assert {served.get("/", method="POST", body=b"x").body for _ in range(20)} == {b"new"}
