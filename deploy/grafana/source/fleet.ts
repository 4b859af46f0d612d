import { lines, query, table } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const all = series("");
const region = { uid: "meridian-region", label: "region" };

export const fleet: Board = {
  uid: "meridian-fleet",
  title: "Meridian: fleet",
  help: "Are users hurt, where, and since when? Begin here.",
  choices: [],
  first: {
    title: "Are users hurt?",
    panels: [
      lines(1, "Requests that edges fail", "percentunit",
        "Errors that the edges themselves cause, as a share of all requests. A month's allowance is 0.05 %, the line. " +
        "Above it: click the region, and see whether all of its edges fail or one.",
        [query("{{region}}",
          `${all.rate("meridian_edge_error_answers_total", "region", 'side="edge"')} / ${all.rate("meridian_edge_requests_total", "region")}`)],
        { limit: 0.0005, opens: region }),
      lines(2, "Errors, by whose fault", "reqps",
        "Errors that edges have sent. `edge`: see the panel on the left. `origin`: open the dashboard of sites, and tell the " +
        "owner of the site. `client`: nothing to do.",
        [query("{{side}}", all.rate("meridian_edge_error_answers_total", "side"))]),
      lines(3, "First byte of hits", "s",
        "How long users wait for what is in the cache. Above 25 ms, the line, edges are overloaded or a disk is slow: open the " +
        "region that is busiest.",
        [
          query("99 % are faster", all.quantile(0.99, "meridian_edge_first_byte_seconds", "", 'result="hit"')),
          query("half are faster", all.quantile(0.5, "meridian_edge_first_byte_seconds", "", 'result="hit"')),
        ],
        { limit: 0.025 }),
      lines(4, "Requests of clients", "reqps",
        "A sudden fall means that users do not reach the region: check DNS, BGP and the edges there.",
        [query("{{region}}", all.rate("meridian_edge_requests_total", "region"))], { opens: region }),
      lines(5, "Sent to clients", "bps", "Compare it with the bandwidth of the region's links.",
        [query("{{region}}", `8 * ${all.rate("meridian_edge_client_sent_bytes_total", "region")}`)], { opens: region }),
      table(6, "Alerts", "alertname",
        "Alerts that fire now, with their number of series. The runbook of each is in docs/runbooks of Meridian's sources.",
        [query("series", 'count by (alertname, severity) (ALERTS{alertname=~"Meridian.+",alertname!="MeridianWatchdog",alertstate="firing"})')]),
    ],
  },
  rows: [
    {
      title: "Where?",
      panels: [
        table(10, "Regions", "region",
          "The regions as the control plane sees them. A purge lag that stays above 0 means edges that do not apply purges. Click a region.",
          [
            query("edges up", all.max("meridian_control_edges", "region", 'state="up"')),
            query("unreachable", all.min("meridian_control_edges", "region", 'state="unreachable"')),
            query("busiest edge", all.max("meridian_control_edges_load", "region"), "percentunit"),
            query("hit ratio", all.max("meridian_control_edges_hit_ratio", "region"), "percentunit"),
            query("requests", all.max("meridian_control_edges_requests_per_second", "region"), "reqps"),
            query("5xx", all.max("meridian_control_edges_errors_per_second", "region"), "reqps"),
            query("purge lag",
              `scalar(max(meridian_control_log_edge_seq)) - ${all.max("meridian_control_edges_applied_seq", "region")}`),
          ],
          { opens: region }),
        lines(11, "Edges that do not report", "short",
          "Edges that report to no node of the control plane. A third of a region or more triggers a page. `meridian edge list` names them.",
          [query("{{region}}", all.min("meridian_control_edges", "region", 'state="unreachable"'))], { opens: region }),
        lines(12, "Programs that Prometheus does not reach", "short",
          "Look at the service on that machine: `systemctl status`, `journalctl -n 50`.",
          [query("{{job}}", 'count by (job) (up{job=~"meridian.*"} == 0)')]),
      ],
    },
    {
      title: "What has changed?",
      panels: [
        lines(20, "Versions", "short", "Programs by version. Two for days: an upgrade was not finished.",
          [query("{{program}} {{version}}", "count by (program, version) (meridian_build_info)")], { stacked: true }),
        lines(21, "Starts", "short",
          "Programs that have started. More than a few without an upgrade are crashes: `journalctl` has their last messages.",
          [query("{{instance}}", 'changes(process_start_time_seconds{job=~"meridian.*"}[10m]) > 0')]),
        lines(22, "Errors that programs have found in themselves", "short", "Please report them, with what the journal says.",
          [query("{{instance}}", "increase(meridian_bugs_total[10m]) > 0")]),
      ],
    },
  ],
};
