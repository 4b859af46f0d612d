import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const node = series('instance=~"$instance"');
const program = series('job=~"meridian-control.*",instance=~"$instance"');

export const controlPlane: Board = {
  uid: "meridian-control",
  title: "Meridian: control plane",
  help: "Can the control plane take commands? Without it edges keep serving, but purges fail.",
  choices: [{ name: "instance", title: "Node", from: "meridian_control_leader", label: "instance" }],
  first: {
    title: "Does it take commands?",
    panels: [
      timeline(1, "Nodes", "One `ready` node is enough for purges. None: `journalctl -u meridian-control -n 50` on a node.",
        [{ name: "not ready", color: "red" }, { name: "ready", color: "green" }],
        // Of a dead node Prometheus knows only that.
        [query("{{instance}}", `${node.max("meridian_control_log_current", "instance")} or 0 * ${program.max("up", "instance")}`)]),
      timeline(2, "Leader", "Exactly one node leads. Without a leader purges work, and roll-outs and steering stand still.",
        [{ name: "follows", color: "gray" }, { name: "leads", color: "green" }],
        [query("{{instance}}", node.max("meridian_control_leader", "instance"))]),
      lines(3, "Writes to the store, 99 % are faster", "s", "Every command waits for one. Above 100 ms: look at the disks of etcd or of the node.",
        [query("{{instance}}", node.quantile(0.99, "meridian_control_append_seconds", "instance"))], { limit: 0.1 }),
      lines(4, "Commands that wait or are lost", "short", "Commands that wait for the store. `expired` and `refused` ones were answered with an error.",
        [
          query("waiting", node.sum("meridian_control_commands_waiting", "")),
          query("expired", `sum(increase(${node.of("meridian_control_commands_expired_total")}[5m]))`),
          query("refused", `sum(increase(${node.of("meridian_control_commands_refused_total")}[5m]))`),
        ]),
      lines(5, "Answers of the API", "reqps", "`5xx`: see the panels beside. `4xx` for long: somebody uses a wrong token.",
        [query("{{status}}", node.rate("meridian_control_answers_total", "status"))]),
      lines(6, "Certificates", "s", "Time until each expires. `authority`: `meridian authority rotate` in time. The others are renewed by themselves.",
        [query("{{what}}", node.min("meridian_control_certificate_left_seconds", "what"))]),
    ],
  },
  rows: [
    {
      title: "Do edges follow?",
      panels: [
        lines(10, "Edges on each node", "short", "All on one node: the others are not in the edges' `control.servers`, or not reached.",
          [query("{{instance}}", node.sum("meridian_control_streams", "instance"))]),
        lines(11, "Events sent", "ops", "Purges, changes and verdicts, summed over all edges.",
          [query("{{instance}}", node.rate("meridian_control_stream_events_sent_total", "instance"))]),
        lines(12, "Edges that were too slow", "ops", "These edges got the whole state instead of each event. If this is frequent, a link has too little bandwidth.",
          [
            query("too slow", node.rate("meridian_control_stream_lagged_total", "")),
            query("whole states", node.rate("meridian_control_stream_snapshots_total", "")),
          ]),
        lines(13, "Edges that join", "ops", "`refused`: the join token is old or was used. Make a new one: `meridian edge token NAME`.",
          [query("{{result}}", node.rate("meridian_control_edge_joins_total", "result"))]),
      ],
    },
    {
      title: "Does the store keep up?",
      panels: [
        lines(20, "Length of the log", "short", "The length falls with each compaction. If it only grows, the disk fills up: see the panel beside.",
          [query("{{instance}}", `${node.max("meridian_control_log_seq", "instance")} - ${node.max("meridian_control_log_first", "instance")}`)]),
        lines(21, "Compactions", "short", "`failed`: the node's journal says why.",
          [
            query("done", `sum(increase(${node.of("meridian_control_compactions_total")}[1h]))`),
            query("failed", `sum(increase(${node.of("meridian_control_compaction_failures_total")}[1h]))`),
          ]),
        lines(22, "Writes", "ops", "`failed`: the store did not answer. `again`: another node was first, which is normal.",
          [
            query("written", node.rate("meridian_control_appends_total", "")),
            query("again", node.rate("meridian_control_append_conflicts_total", "")),
            query("failed", node.rate("meridian_control_append_failures_total", "")),
          ]),
        lines(23, "Changes of the leader", "short", "More than one an hour: check the clocks (`timedatectl`) and the network between nodes.",
          [query("{{instance}}", `increase(${node.of("meridian_control_terms_total")}[1h])`)]),
      ],
    },
    {
      title: "Is a node full?",
      panels: [
        lines(30, "Connections", "short", "`connections` of the configuration limits them.",
          [
            query("{{instance}}", node.sum("meridian_control_connections", "instance")),
            query("{{instance}} refused", `increase(${node.of("meridian_control_connections_refused_total")}[5m])`),
          ]),
        lines(31, "Limits that were reached", "ops", "By the key of the configuration.",
          [query("{{limit}}", node.rate("meridian_control_limit_reached_total", "limit"))]),
        lines(32, "Processors in use", "short", "A node needs little CPU. A core that stays busy means too many reports or queries.",
          [query("{{instance}}", program.rate("process_cpu_seconds_total", "instance"))]),
        lines(33, "Memory", "bytes", "The memory holds the state of the fleet, and the events that slow edges have not received yet.",
          [query("{{instance}}", program.sum("process_resident_memory_bytes", "instance"))]),
      ],
    },
  ],
};
