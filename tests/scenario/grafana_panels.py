"""What Grafana would ask Prometheus for the dashboards of deploy/grafana."""

import json
import re
import urllib.parse

from conftest import ROOT


def dashboards():
    return {path.stem: json.loads(path.read_text()) for path in sorted((ROOT / "deploy/grafana/dashboards").glob("*.json"))}


def panels(dashboard):
    for panel in dashboard["panels"]:
        yield from panel["panels"] if panel["type"] == "row" else [panel]


def filled(expression, chosen=None, interval="5s"):
    """`chosen`: the values of variables. The others stand for everything."""
    expression = re.sub(r"\$__\w+", interval, expression)
    return re.sub(r"\$([a-z]\w*)", lambda match: (chosen or {}).get(match[1], ".*"), expression)


def led_to(link):
    """Returns the panel to which an alert leads, and what is chosen there."""
    parts = urllib.parse.urlsplit(link)
    query = dict(urllib.parse.parse_qsl(parts.query))
    dashboard = dashboards()[parts.path.removeprefix("/d/")]
    panel = next(each for each in panels(dashboard) if each["id"] == int(query["viewPanel"]))
    return panel, {name.removeprefix("var-"): value for name, value in query.items() if name.startswith("var-")}


def shown(prometheus, panel, chosen=None):
    """Returns the lines that the panel has at this moment."""
    return [line for target in panel["targets"] for line in prometheus.query(filled(target["expr"], chosen))]
