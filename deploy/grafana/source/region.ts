import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const edge = series('region=~"$region",instance=~"$instance"');
const program = series('job=~"meridian-edge.*",region=~"$region",instance=~"$instance"');

export const region: Board = {
  uid: "meridian-region",
  title: "Meridian: region and edge",
  help: "The activity of one region, and of each of its edges.",
  choices: [
    { name: "region", title: "Region", from: "meridian_edge_workers", label: "region" },
    { name: "instance", title: "Edge", from: 'meridian_edge_workers{region=~"$region"}', label: "instance" },
  ],
  first: {
    title: "Are users hurt?",
    panels: [
      lines(1, "Requests that edges fail", "percentunit",
        "One edge above the others: take it out (`systemctl stop meridian-edge`), and its clients go to the next. All at once: " +
        "look for a change (`meridian config history`).",
        [query("{{edge}} {{instance}}",
          `${edge.rate("meridian_edge_error_answers_total", "edge, instance", 'side="edge"')} / ` +
          edge.rate("meridian_edge_requests_total", "edge, instance"))],
        { limit: 0.0005 }),
      lines(2, "First byte of hits, 99 % are faster", "s",
        "Above 25 ms, the line: see the busiest worker, and below under \"Is an edge full?\".",
        [query("{{edge}} {{instance}}", edge.quantile(0.99, "meridian_edge_first_byte_seconds", "edge, instance", 'result="hit"'))], { limit: 0.025 }),
      lines(3, "Busiest worker", "percentunit",
        "The share of its time that the busiest worker of an edge works. Near 100 %: add edges, or lower the region's `capacity`.",
        [query("{{edge}} {{instance}}", edge.max("meridian_edge_worker_busy_ratio", "edge, instance"))], { limit: 0.9 }),
      lines(4, "Requests of clients", "reqps", "An edge that gets none is not in DNS, or its address is not announced.",
        [query("{{edge}} {{instance}}", edge.rate("meridian_edge_requests_total", "edge, instance"))]),
      lines(5, "Responses by status", "reqps",
        "`5xx`: the panel \"Errors, by whose fault\" of the fleet says whose. `aborted`: the client got a part only.",
        [query("{{status}}", edge.rate("meridian_edge_requests_total", "status"))], { stacked: true }),
      lines(6, "No word from the control plane", "s",
        "Edges get an event every few seconds. An edge without events keeps serving, and may serve purged content: `curl http://EDGE/readyz` says why.",
        [
          query("{{edge}} {{instance}}", edge.max("meridian_edge_control_silence_seconds", "edge, instance")),
          // One that has reached no node since it started has no silence to tell of.
          query("{{edge}} {{instance}} since its start",
            `time() - ${program.max("process_start_time_seconds", "edge, instance")} ` +
            `and on (instance) ${edge.of("meridian_edge_control_streams_total", 'event="failed"')} > 0 ` +
            `unless on (instance) ${edge.of("meridian_edge_control_silence_seconds")}`),
        ], { limit: 300 }),
    ],
  },
  rows: [
    {
      title: "Is an edge full?",
      panels: [
        lines(10, "Limits that were reached", "ops",
          "How often a limit of the configuration was reached, by its key. `connections`, `fills`, `served_at_once` and `reserve` turn users " +
          "away: raise them if you want to serve the load.",
          [query("{{edge}} {{instance}} {{limit}}", edge.rate("meridian_edge_limit_reached_total", "edge, instance, limit"))]),
        lines(11, "Connections", "short", "Open connections of clients, with upgraded ones (WebSocket).",
          [
            query("{{transport}}", edge.sum("meridian_edge_connections", "transport")),
            query("upgraded", edge.sum("meridian_edge_tunnels", "")),
          ]),
        lines(12, "New connections", "ops", "`refused`: raise `limits.connections`, or `LimitNOFILE` of the service.",
          [
            query("{{transport}}", edge.rate("meridian_edge_connections_accepted_total", "transport")),
            query("refused", edge.rate("meridian_edge_connections_refused_total", "")),
          ]),
        lines(13, "TLS handshakes", "ops",
          "Many that fail: an expired certificate, or clients without TLS 1.2. Few that are resumed cost processor time.",
          [query("{{result}}", edge.rate("meridian_edge_tls_handshakes_total", "result"))]),
        lines(14, "Processors in use", "short", "An edge that uses as many cores as it has workers is full.",
          [
            query("{{edge}} {{instance}}", program.rate("process_cpu_seconds_total", "edge, instance")),
            query("workers of {{edge}} {{instance}}", edge.max("meridian_edge_workers", "edge, instance")),
          ]),
        lines(15, "Memory", "bytes", "Resident memory. If it nears what the machine or the service has, lower `cache.ram`.",
          [query("{{edge}} {{instance}}", program.sum("process_resident_memory_bytes", "edge, instance"))]),
        lines(16, "File descriptors in use", "percentunit", "Above 80 %: raise `LimitNOFILE` of the service.",
          [query("{{edge}} {{instance}}", `${program.sum("process_open_fds", "edge, instance")} / ${program.sum("process_max_fds", "edge, instance")}`)],
          { limit: 0.8 }),
        lines(17, "Certificates of listeners", "s", "Time until each expires. Renew it, then `systemctl reload meridian-edge`.",
          [query("{{edge}} {{instance}} {{listener}}", edge.min("meridian_edge_certificate_left_seconds", "edge, instance, listener"))]),
        lines(18, "Certificates by ACME", "short", "Hosts by the state of their certificate. `meridian certificates` names them, with the last error.",
          [query("{{hosts}} {{state}}", edge.max("meridian_edge_acme_certificates", "hosts, state"))]),
      ],
    },
    {
      title: "Does it refuse requests?",
      panels: [
        lines(70, "Refused for overload", "reqps", "The edge gets more than it can take. docs/operate/capacity.md explains the words.",
          [query("{{edge}} {{instance}} {{shed}} ({{cause}})", edge.rate("meridian_edge_overload_shed_total", "edge, instance, shed, cause"))]),
        lines(71, "Overloaded workers", "short", "A worker first offers fewer streams, then refuses misses, and last hits.",
          [query("{{step}}", edge.sum("meridian_edge_overloaded_workers", "step"))]),
        lines(72, "Lag of the busiest worker", "s", "If the lag stays above `overload.lag`, the edge sheds load: add edges or workers.",
          [query("{{edge}} {{instance}}", edge.max("meridian_edge_loop_lag_seconds", "edge, instance"))], { limit: 0.05 }),
        lines(73, "Memory and descriptors in use", "percentunit", "From 90 % the edge sheds load: lower `cache.ram`, or raise `LimitNOFILE`.",
          [query("{{edge}} {{instance}} {{resource}}", edge.max("meridian_edge_resource_used_ratio", "edge, instance, resource"))], { limit: 0.9 }),
        lines(74, "Requests beyond rate limits", "reqps", "`meridian top --by client --status 429` shows who is refused.",
          [query("{{outcome}}", edge.rate("meridian_edge_rate_limited_total", "outcome"))]),
        lines(75, "Share of limits across the region", "percentunit",
          "Below 100 %, edges do not get each other's counts, and clients get less than their limit. Drain or remove a dead edge.",
          [query("{{edge}} {{instance}}", edge.min("meridian_edge_rate_limit_share_ratio", "edge, instance"))]),
      ],
    },
    {
      title: "What do clients ask for?",
      panels: [
        lines(20, "Requests by result", "reqps", "What the cache did. docs/reference/access-log.md explains the words.",
          [query("{{result}}", edge.rate("meridian_edge_requests_total", "result"))], { stacked: true }),
        lines(21, "Requests by tier", "reqps", "Where the body came from.",
          [query("{{tier}}", edge.rate("meridian_edge_served_total", "tier"))], { stacked: true }),
        lines(22, "Whole responses, 99 % are faster", "s", "The time includes the client's own connection: slow clients are not the edge's fault.",
          [query("{{result}}", edge.quantile(0.99, "meridian_edge_request_duration_seconds", "result"))]),
        lines(23, "Refused requests", "reqps",
          "Malformed, too large or too slow. docs/reference/reasons.md explains the words. Many of one kind are a broken client, or an attack.",
          [
            query("{{reason}}", edge.rate("meridian_edge_bad_requests_total", "reason")),
            query("unknown host", edge.rate("meridian_edge_unknown_host_total", "")),
            query("has been here before (loop)", edge.rate("meridian_edge_loops_total", "")),
          ]),
        lines(24, "Versions of HTTP", "reqps", "For information.",
          [query("HTTP/{{version}} {{transport}}", edge.rate("meridian_edge_requests_by_version_total", "version, transport"))]),
        lines(25, "Received from clients", "Bps", "Requests with their bodies. A jump is an upload, or an attack.",
          [query("{{edge}} {{instance}}", edge.rate("meridian_edge_client_received_bytes_total", "edge, instance"))]),
        lines(28, "Calls of gRPC", "reqps", "`unavailable`: the origin fails, or `upstream.connections` is too low. docs/serve/protocols.md explains the codes.",
          [query("{{code}}", edge.rate("meridian_edge_grpc_calls_total", "code"))], { stacked: true }),
        lines(29, "Early hints", "reqps", "None from the edge: the pages are hits, or name no links. See docs/serve/protocols.md.",
          [query("from the {{source}}", edge.rate("meridian_edge_early_hints_total", "source"))]),
      ],
    },
    {
      title: "Does it work with its neighbours?",
      panels: [
        lines(30, "Requests to other edges", "reqps",
          "`failed` or `refused` for one edge: see it below. docs/internals/peer-protocol.md explains the outcomes.",
          [
            query("{{outcome}}", edge.rate("meridian_edge_peer_requests_total", "outcome")),
            query("damaged body", edge.rate("meridian_edge_peer_digest_failures_total", "")),
          ]),
        lines(31, "Edges that others do not ask", "short", "How many edges have opened the breaker for this one. Look at it first.",
          [query("{{exported_edge}}", edge.sum("meridian_edge_peer_breaker", "exported_edge", 'state="open"'))]),
        lines(32, "Requests of other edges", "reqps", "Requests served for other edges, by the role that this edge has for the key.",
          [
            query("{{role}}", edge.rate("meridian_edge_peer_served_total", "role")),
            query("refused: {{reason}}", edge.rate("meridian_edge_peer_refused_total", "reason")),
            query("waited for a purge", edge.rate("meridian_edge_peer_waited_total", "")),
          ]),
        lines(33, "First sign of other edges, 99 % are faster", "s", "The time should be near the round-trip time between the edges.",
          [query("{{role}}", edge.quantile(0.99, "meridian_edge_peer_first_sign_seconds", "role"))]),
        lines(34, "Second requests", "ops", "Sent because the first edge was slow. Many: find the slow one by its load.",
          [
            query("{{outcome}}", edge.rate("meridian_edge_peer_hedges_total", "outcome")),
            query("passed over: {{reason}}", edge.rate("meridian_edge_peer_passed_over_total", "reason")),
          ]),
        lines(35, "Traffic between edges", "Bps", "Compare it with the bandwidth of the links between regions.",
          [
            query("sent", edge.rate("meridian_edge_peer_served_bytes_total", "")),
            query("received", edge.rate("meridian_edge_peer_received_bytes_total", "")),
          ]),
      ],
    },
    {
      title: "Does it hear the control plane?",
      panels: [
        timeline(40, "Connection", "`alone`: the edge serves from its last state. `curl http://EDGE/readyz` names the nodes that it has tried.",
          [{ name: "alone", color: "red" }, { name: "connected", color: "green" }],
          [query("{{edge}} {{instance}}", edge.max("meridian_edge_control_up", "edge, instance"))]),
        timeline(41, "Trust in the cache",
          "`asks origins`: purges may be missing, so the edge asks the origin before it uses anything stored. This state ends by itself.",
          [{ name: "whole", color: "green" }, { name: "asks origins", color: "orange" }],
          [query("{{edge}} {{instance}}", edge.max("meridian_edge_control_distrust", "edge, instance"))]),
        lines(42, "Failed writes to the journal", "ops", "The edge acknowledges no purge until one succeeds: `df -h /var/lib/meridian`.",
          [query("{{edge}} {{instance}}", edge.rate("meridian_edge_control_journal_failures_total", "edge, instance"))]),
        lines(43, "Event streams", "ops", "Many that end or fail: the network to the nodes is bad, or a proxy cuts connections.",
          [query("{{event}}", edge.rate("meridian_edge_control_streams_total", "event"))]),
        lines(44, "Reports", "ops", "`failed`: the node refused it, or was not there.",
          [query("{{result}}", edge.rate("meridian_edge_control_reports_total", "result"))]),
      ],
    },
    {
      title: "Does it lose logs, traces or data?",
      panels: [
        lines(50, "Lines of the access log", "ops", "`lost`: the disk is full or too slow.",
          [
            query("written", edge.rate("meridian_edge_log_lines_total", "")),
            query("lost", edge.rate("meridian_edge_log_lines_dropped_total", "")),
          ]),
        lines(54, "Spans of traces", "ops", "`lost`: the collector has refused them, or has not answered: docs/operate/tracing.md.",
          [query("{{result}}", edge.rate("meridian_edge_spans_total", "result"))]),
        lines(52, "Age of geo data", "s", "Fetch the database again when it is months old: docs/operate/geoip.md.",
          // 0: the file was never read.
          [query("{{file}}", `time() - min by (file) (${edge.of("meridian_edge_geo_built_timestamp_seconds")} > 0)`)]),
        timeline(53, "Geo files", "`unreadable`: `meridian geo status http://EDGE` says why. The older data stay in use.",
          [{ name: "unreadable", color: "red" }, { name: "in use", color: "green" }],
          [query("{{edge}} {{instance}} {{file}}", edge.min("meridian_edge_geo_file_current", "edge, instance, file"))]),
      ],
    },
  ],
};
