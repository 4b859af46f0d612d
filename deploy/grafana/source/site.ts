import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const site = series('region=~"$region",site="$site"');
const all = series('region=~"$region"');
const cached = 'result=~"hit|stale|revalidated|collapsed"';

// Edges have no series for what has not occurred yet: that is a share of 0, and not an empty panel.
const share = (where: string) => {
  const requests = site.rate("meridian_edge_site_requests_total", "site");
  return `(${site.rate("meridian_edge_site_requests_total", "site", where)} or 0 * ${requests}) / ${requests}`;
};

export const sites: Board = {
  uid: "meridian-site",
  title: "Meridian: site and origins",
  help: "The responses that the users of a site get, and how its origins answer.",
  choices: [
    { name: "site", title: "Site", from: "meridian_edge_site_requests_total", label: "site", single: true },
    { name: "region", title: "Region", from: "meridian_edge_workers", label: "region" },
  ],
  first: {
    title: "Are its users hurt?",
    panels: [
      lines(1, "Responses by status", "reqps",
        "`5xx`: see the origins below. `4xx` alone is what users or robots ask for. `aborted`: the response was cut off.",
        [query("{{status}}", site.rate("meridian_edge_site_requests_total", "status"))], { stacked: true }),
      lines(2, "Share of 5xx", "percentunit", "Open the row of the origins: the edge sends what they send.",
        [query("{{site}}", share('status="5xx"'))]),
      lines(3, "First byte, 95 % are faster", "s",
        "`cache` should stay below 25 ms. `origin` is the site's own speed: see which phase takes the time.",
        [query("{{site}} from {{from}}", site.quantile(0.95, "meridian_edge_site_first_byte_seconds", "site, from"))]),
      lines(4, "Answered from the cache", "percentunit",
        "A fall after a purge or a release is usual, and ends by itself. If not, docs/reference/reasons.md explains `Cache-Status`.",
        [query("{{site}}", share(cached))]),
      lines(5, "Sent to clients", "bps", "The traffic that the site causes.",
        [query("{{site}}", `8 * ${site.rate("meridian_edge_site_sent_bytes_total", "site")}`)]),
      lines(6, "Requests that its origins fail", "percentunit",
        "One origin: the others carry its load. All of them: users get stored pages, and errors for the rest, so tell the owner of the site.",
        [query("{{target}}",
          `${site.rate("meridian_edge_origin_failures_total", "target")} / ${site.rate("meridian_edge_origin_requests_total", "target")}`)]),
    ],
  },
  rows: [
    {
      title: "Are its origins slow?",
      panels: [
        lines(10, "Time by phase, 95 % are faster", "s",
          "`wait`: for a free connection, so raise `connections` of the origin or make it faster. `connect` and `tls`: the way there. " +
          "`first-byte`: the origin itself.",
          [query("{{site}} {{phase}}", site.quantile(0.95, "meridian_edge_origin_phase_seconds", "site, phase"))]),
        lines(11, "First byte of all origins", "s", "With waiting and connecting, of all sites.",
          [
            query("99 % are faster", all.quantile(0.99, "meridian_edge_origin_first_byte_seconds", "")),
            query("half are faster", all.quantile(0.5, "meridian_edge_origin_first_byte_seconds", "")),
          ]),
        lines(12, "Requests at the origin", "short", "`waiting` above 0 for long: the origin cannot keep up with its requests.",
          [
            query("{{target}} running", site.sum("meridian_edge_origin_running", "target")),
            query("{{target}} waiting", site.sum("meridian_edge_origin_waiting", "target")),
          ]),
      ],
    },
    {
      title: "Do its origins fail?",
      panels: [
        lines(20, "Requests to origins", "reqps", "If the rate is twice yesterday's, something is not cached any more, or was purged.",
          [query("{{target}}", site.rate("meridian_edge_origin_requests_total", "target"))]),
        lines(21, "Failed requests", "reqps", "No connection, a timeout or a broken response. `curl http://EDGE/readyz` says which.",
          [
            query("{{target}} failed", site.rate("meridian_edge_origin_failures_total", "target")),
            query("{{target}} retries", site.rate("meridian_edge_origin_retries_total", "target")),
            query("{{target}} not sent", site.rate("meridian_edge_origin_refused_total", "target")),
          ]),
        lines(22, "Edges that do not ask an origin", "short",
          "These edges have opened the origin's breaker or ejected it, because of its errors. They try it again by themselves.",
          [
            query("{{target}} breaker open", site.sum("meridian_edge_origin_breaker", "target", 'state="open"')),
            query("{{target}} out of use", site.sum("meridian_edge_origin_ejected", "target")),
          ]),
        timeline(23, "Health checks", "`down`: no edge that checks it gets a good answer. Only for sites with `health_check`.",
          [{ name: "up", color: "green" }, { name: "down", color: "red" }],
          [query("{{site}} {{target}}", site.min("meridian_edge_origin_health", "site, target", 'state="down"'))]),
        lines(24, "Probes", "ops", "The requests that health checks send to the origin.",
          [query("{{target}} {{result}}", site.rate("meridian_edge_origin_probes_total", "target, result"))]),
        lines(25, "Connections to origins", "ops", "Many new ones for few requests: the origin closes them, so let it keep them open longer.",
          [
            query("{{target}} new", site.rate("meridian_edge_origin_connects_total", "target")),
            query("{{target}} used again", site.rate("meridian_edge_origin_reuses_total", "target")),
          ]),
        lines(26, "Oddities", "ops",
          "`forbidden`: the name leads to an address that `allow_origins` excludes. `bad header lines`: the origin sends invalid " +
          "fields, which are left out. `broken off`: slow clients held connections that others waited for.",
          [
            query("{{target}} forbidden", site.rate("meridian_edge_origin_forbidden_total", "target")),
            query("{{target}} bad header lines", site.rate("meridian_edge_origin_lines_dropped_total", "target")),
            query("{{target}} broken off", site.rate("meridian_edge_origin_yielded_total", "target")),
          ]),
        lines(27, "Names that are out of date", "s",
          "How long name servers have confirmed no address for an origin's name. Try `getent hosts NAME` on the edge.",
          [query("{{instance}}", all.max("meridian_edge_names_out_of_date_seconds", "instance"))]),
        lines(28, "Failed questions to name servers", "ops", "`gone`: the name does not exist. `silent`: check /etc/resolv.conf of the edge.",
          [query("{{reason}}", all.rate("meridian_edge_name_lookup_failures_total", "reason"))]),
      ],
    },
    {
      title: "Which site is it?",
      panels: [
        lines(30, "Most 5xx", "reqps", "The ten sites with the most. Choose one at the top.",
          [query("{{site}}", `topk(10, ${all.rate("meridian_edge_site_requests_total", "site", 'status="5xx"')})`)]),
        lines(31, "Most requests", "reqps", "The ten busiest. `other`: all sites beyond `metrics.sites`.",
          [query("{{site}}", `topk(10, ${all.rate("meridian_edge_site_requests_total", "site")})`)]),
      ],
    },
  ],
};
