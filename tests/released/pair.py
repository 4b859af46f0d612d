"""Two edges of one region: r1-e1 is a program, and r1-e2 is played by whoever asks."""

import pathlib
from collections.abc import Callable
from typing import Any

import scripted_control
from edge_client import Client, Got
from edge_link import applied, link, state, until
from fleet import Fleet
from scripted_origin import Asked, Say, ScriptedOrigin
from small_fleet import Pages

REFUSED = Say(503, [("Meridian-Fill", "refused=unable")])


def own_question(fields: list[tuple[str, str]]) -> list[tuple[str, str]]:
    """Returns the fields without the client's scheme, as in a request that an edge makes for itself."""
    return [(name, ";".join(each for each in value.split(";") if not each.startswith("scheme=")) if name == "Meridian-Hop" else value)
            for name, value in fields]


class Pair:
    """`told`: the events that a control plane has for r1-e1."""

    def __init__(self, start: Callable[..., Any], folder: pathlib.Path, told: list[Any]):
        self.told = told
        self.app, self.node = ScriptedOrigin(), scripted_control.ScriptedControl(self._tell)
        self.app.say("*", Pages("old"))
        top = link(folder / "data", self.node.url, token=self._token(folder), more=", neighbours_after: 50ms, silence: 10m")
        self.fleet = Fleet(start, folder, self.app, [2], but=["r1-e2"], top=top)
        self.other = ScriptedOrigin(self.fleet.addresses["r1-e2"])
        self.other.say("*", REFUSED)
        self.edge = self.fleet.begin()["r1-e1"]
        applied(self.edge, told[-1]["seq"])

    @staticmethod
    def _token(folder: pathlib.Path) -> pathlib.Path:
        (folder / "secret").write_text("mer_" + "0" * 64 + "\n")
        return folder / "secret"

    def _tell(self, connection: Any, _: str) -> None:
        if self.told:
            scripted_control.begin(connection)
            scripted_control.say(connection, *self.told)
            connection.recv(1)

    def __enter__(self) -> "Pair":
        return self

    def __exit__(self, *_: object) -> None:
        self.edge.process.stop()
        for each in (self.app, self.other, self.node):
            each.close()

    def ask(self, target: str, fields: list[tuple[str, str]]) -> Got:
        """As r1-e2 asks, from its address."""
        with Client(self.fleet.addresses["r1-e1"], source=(self.fleet.addresses["r1-e2"][0], 0)) as client:
            return client.ask(target, fields=fields)

    def asked_for_a_page(self) -> Asked:
        """What r1-e2 is asked for the first page that it owns."""
        for number in range(100):
            self.edge.get(f"/o/{number}")
            if asked := self.other.asked_for(f"/o/{number}"):
                return asked[0]
        raise AssertionError("r1-e2 owns nothing")

    def asked_for_events(self) -> Asked:
        """What r1-e2 is asked once the control plane is gone."""
        self.told = []
        self.node.hang_up()
        until(lambda: state(self.edge)["link"] == "down")
        until(lambda: any("/events" in asked.target for asked in self.other.asked))
        return next(asked for asked in self.other.asked if "/events" in asked.target)
