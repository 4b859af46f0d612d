import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const all = series("");

export const changes: Board = {
  uid: "meridian-changes",
  title: "Meridian: purges and configuration",
  help: "Have purges reached all edges, and does every edge run the intended configuration?",
  choices: [],
  first: {
    title: "Do users get what was changed?",
    panels: [
      lines(1, "Purge until the last edge", "s",
        "Time from the acceptance of a purge until the last reporting edge has applied it. Usually far below a second. Above 5 s: the next panel says which region is late.",
        [
          query("99 % are faster", all.quantile(0.99, "meridian_control_purge_seconds", "")),
          query("half are faster", all.quantile(0.5, "meridian_control_purge_seconds", "")),
        ],
        { limit: 5 }),
      lines(2, "Edges that lack the newest purges", "short",
        "These edges may serve purged content. `meridian edge list` names them, and `curl http://EDGE/readyz` says why one is behind.",
        [
          query("{{region}} late", all.max("meridian_control_edges", "region", 'state="late"')),
          query("{{region}} unreachable", all.min("meridian_control_edges", "region", 'state="unreachable"')),
        ]),
      timeline(3, "Roll-out of the configuration",
        "`halted` waits for you: `meridian config status`, then `meridian config resume` or `rollback`.",
        [{ name: "done", color: "green" }, { name: "running", color: "blue" }, { name: "halted", color: "red" }],
        [query("roll-out", all.state("meridian_control_rollout_state", "", ["done", "running", "halted"]))]),
      lines(4, "Edges by configuration in force", "short",
        "More than one version for long, without a roll-out: `meridian edge list` shows which edges are behind.",
        [query("{{source}} {{version}}", "count by (source, version) (meridian_edge_config_info)")], { stacked: true }),
      lines(5, "Purges", "ops", "Purges as one edge applies them. A flood empties the caches: `meridian log --kind purge` says who sends it.",
        [query("purges", `max(rate(${all.of("meridian_edge_purges_applied_total")}[$__rate_interval]))`)]),
    ],
  },
  rows: [
    {
      title: "What do purges cost?",
      panels: [
        lines(10, "Stored responses that purges have hit", "ops",
          "`stale`: served, and fetched anew. `dead`: fetched anew. `unsure`: older than the purges that the edge remembers, so it asks the origin.",
          [query("{{verdict}}", all.rate("meridian_edge_purge_judged_total", "verdict", 'verdict!="alive"'))]),
        lines(11, "Freed memory", "Bps", "Of purged objects.",
          [query("{{region}}", all.rate("meridian_edge_purge_dropped_bytes_total", "region"))]),
        lines(12, "Purges that edges remember", "short", "If the number stays at `cache.purge_records`, raise that key: forgotten purges cost revalidations.",
          [
            query("{{edge}} {{instance}}", all.max("meridian_edge_purge_records", "edge, instance")),
            query("{{edge}} {{instance}} has forgotten", all.rate("meridian_edge_purge_overflows_total", "edge, instance")),
          ]),
        lines(13, "Purges of more than was asked", "ops",
          "An edge did not understand a purge, and purged more to be safe. Upgrade it: `meridian purge dead-letters`.",
          [query("{{edge}} {{instance}}", all.rate("meridian_edge_control_widened_total", "edge, instance"))]),
        lines(14, "PURGE requests of clients", "ops", "`forbidden`: a plug-in has a wrong token. `too-many`: purge by tag instead.",
          [query("{{result}}", all.rate("meridian_edge_client_purges_total", "result"))]),
      ],
    },
    {
      title: "Does the configuration arrive?",
      panels: [
        lines(20, "Steps of roll-outs", "short", "`halt` and `rollback` have a reason: `meridian config status`.",
          [
            query("{{step}}", "sum by (step) (increase(meridian_control_rollout_steps_total[10m])) > 0"),
            query("edges that refuse the version", "max(meridian_control_edges_refusing) > 0"),
          ]),
        lines(21, "Reloads", "short", "`failed`: the old configuration stays in force, and the edge's journal names the line.",
          [query("{{edge}} {{instance}} {{result}}", "sum by (edge, instance, result) (increase(meridian_edge_config_reloads_total[10m])) > 0")]),
        lines(22, "Age of the configuration in force", "s", "An edge whose configuration is older than the others' has not got the last one.",
          [query("{{edge}} {{instance}}", `time() - ${all.max("meridian_edge_config_loaded_timestamp_seconds", "edge, instance")}`)]),
        lines(23, "Releases of edges", "short", "More than one for long: an upgrade has stopped half-way.",
          [query("{{version}}", all.max("meridian_control_edges_by_version", "version"))], { stacked: true }),
      ],
    },
  ],
};
