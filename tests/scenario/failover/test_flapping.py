"""A region whose outages are each too short for a verdict loses its clients."""

import time

import pytest

from conftest import SOAK, until
from lab_world import world  # noqa: F401  (fixture)
from test_client_evidence import AROUND, EU, FLEET, US, clients, status


@pytest.mark.skipif(not SOAK, reason="takes two minutes; set MERIDIAN_SOAK=1")
@pytest.mark.timeout(400)
def test_clients_stay_away_between_repeated_outages(world, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setenv("MERIDIAN_GEO_DIR", str(tmp_path))
    (tmp_path / "fleet.yaml").write_text(FLEET)
    # If eu had the only origin, its outages would look like those of the name server in us.
    lab = world(AROUND + "origins: [us]\n", "--fleet", tmp_path / "fleet.yaml", "--https")

    def answers():
        return [lab.ask(place, "plain", "www.example.test") for place in ("berlin", "boston")]

    def run_phase(command, seconds):
        assert lab.say(command) == ["ok"]
        end = time.monotonic() + seconds
        until(lambda: time.monotonic() > end)

    until(lambda: answers() == [{EU}, {US}])
    with clients(lab, "berlin", EU) as in_eu, clients(lab, "boston", US) as in_us:
        until(lambda: min(len(in_eu), len(in_us)) > 200)
        after_pauses = []
        for _ in range(4):
            run_phase("fault loss=100% eu", 5)
            run_phase("heal eu", 15)
            after_pauses.append(answers())
        assert after_pauses[2:] == [[{US}, {US}]] * 2
        assert "repeated outages" in status(lab)
        run_phase("heal eu", 20)
        until(lambda: answers() == [{EU}, {US}])
