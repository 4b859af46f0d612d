"""Compares the edge's figures with the bars and the other servers, and makes the table of results.

Results are {name: {"title", "figures": {server: {"value"}}, "unit" (optional)}}. A bar is {"against": a column,
`best peer`, or `bytes` for an absolute figure, "at_most": the highest ratio, "ahead_of_peers": whether the edge must beat every other
server, "best_peer_at_most" (optional): a second bar}.
Servers with "in_memory" in their figure do not count: they answered from memory in place of the disk.
"""

import math

import harness


def judge(results, bars, peers):
    """Adds ratio, bar and verdict to each row; returns a line for each bar that was missed."""
    missed = []
    for name, result in results.items():
        bar, figures = bars.get(name), result["figures"]
        edge = figures.get("edge")
        if bar is None:
            continue
        result["bar"] = bar["at_most"]
        against = bar["against"]
        rivals = [peer.name for peer in peers if peer.name in figures and not figures[peer.name].get("in_memory")]
        if rivals:
            figures = {**figures, "best peer": {"value": min(figures[peer]["value"] for peer in rivals)}}
        if edge is None or (against != "bytes" and against not in figures):
            continue
        base = 1.0 if against == "bytes" else figures[against]["value"]
        result["ratio"] = edge["value"] / base
        reasons = []
        if result["ratio"] > bar["at_most"]:
            what = f"{edge['value']:.0f} B" if against == "bytes" else f"{result['ratio']:.2f} x {against}"
            reasons.append(f"{what}, the bar is {bar['at_most']}")
        if rivals and figures["best peer"]["value"] > 0:
            result["best_peer_ratio"] = edge["value"] / figures["best peer"]["value"]
            if result["best_peer_ratio"] > bar.get("best_peer_at_most", math.inf):
                reasons.append(f"{result['best_peer_ratio']:.2f} x best peer, the bar is {bar['best_peer_at_most']}")
        behind = [peer for peer in rivals if bar["ahead_of_peers"] and figures[peer]["value"] <= edge["value"]]
        if behind:
            reasons.append("behind " + ", ".join(behind))
        result["ok"] = not reasons
        if reasons:
            missed.append(f"{name}: " + "; ".join(reasons))
    return missed


def show(results, bars, kinds, title="CPU us per request"):
    columns = ["limit", *(kind.name for kind in kinds)]
    rows = []
    for name, result in results.items():
        figures = result["figures"]
        digits = result.get("digits", 1)
        cells = [f"{figures[c]['value']:.{digits}f}" if c in figures else "-" for c in columns]
        bar = bars.get(name)
        in_bytes = bar is not None and bar["against"] == "bytes"
        ratio = f"{result['ratio']:.2f}" if "ratio" in result and not in_bytes else "-"
        limit = "-"
        if bar is not None:
            limit = f"<= {bar['at_most']} B" if in_bytes else f"<= {bar['at_most']} x {bar['against']}"
        verdict = {True: "ok", False: "MISSED", None: "-"}[result.get("ok")]
        of_best = f"{result['best_peer_ratio']:.2f}" if "best_peer_ratio" in result else "-"
        rows.append([result["title"], *cells, of_best, ratio, limit, verdict])
    return harness.table([title, *columns, "/ best peer", "ratio", "bar", ""], rows)
