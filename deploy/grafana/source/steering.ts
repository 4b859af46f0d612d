import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const region = series('region=~"$region"');
const all = series("");
const verdicts = ["up", "ill", "dead"];

export const steering: Board = {
  uid: "meridian-steering",
  title: "Meridian: steering",
  help: "The health of the regions, and where clients go.",
  choices: [{ name: "region", title: "Region", from: "meridian_control_region_state", label: "region" }],
  first: {
    title: "Do clients reach a region that is well?",
    panels: [
      timeline(1, "Verdict on each region",
        "Clients of `ill` and `dead` regions are sent to others. `meridian why REGION` shows the evidence.",
        [{ name: "up", color: "green" }, { name: "ill", color: "orange" }, { name: "dead", color: "red" }],
        [query("{{region}}", region.state("meridian_control_region_state", "region", verdicts))]),
      lines(2, "Where clients are", "percentunit",
        "The share of all requests that each region gets. A step shows who was moved, and when.",
        [query("{{region}}", `${all.rate("meridian_edge_requests_total", "region")} / scalar(${all.rate("meridian_edge_requests_total", "")})`)],
        { stacked: true }),
      lines(3, "Load of the busiest edge", "percentunit", "Before you drain a region: have the others room? `meridian map show fleet.yaml --drain REGION`.",
        [query("{{region}}", region.max("meridian_control_edges_load", "region"))], { limit: 0.9 }),
      lines(4, "DNS queries", "reqps", "`refused` or `no-such-name` for your own names: the zone is not delegated as it should be.",
        [query("{{result}}", all.rate("meridian_dns_queries_total", "result"))]),
    ],
  },
  rows: [
    {
      title: "Who says so?",
      panels: [
        lines(10, "Votes on each region", "short", "How many regions find it up, ill or dead. With fewer than two votes a single observer may be wrong.",
          [query("{{region}} {{vote}}", region.max("meridian_control_region_votes", "region, vote"))]),
        lines(11, "Regions that cannot reach it", "short", "Above 0 while it is up: the network between them is cut.",
          [query("{{region}}", region.max("meridian_control_region_unreachable_from", "region"))]),
        lines(19, "Addresses without clients", "short", "The region lives, but these addresses are left out. `meridian why REGION` lists them.",
          [query("{{region}} {{fault}}", region.max("meridian_control_region_address_faults", "region, fault"))]),
        lines(12, "Probes between regions", "ops", "One region fails from everywhere: it is ill. All fail from one: that one has no network.",
          [query("{{exported_region}} {{result}}",
            all.rate("meridian_edge_region_probes_total", "exported_region, result", 'exported_region=~"$region"'))]),
        timeline(13, "Origins of the region", "`lost`: no edge there gets answers from any origin. Check the way from there to them.",
          [{ name: "reached", color: "green" }, { name: "lost", color: "red" }],
          [query("{{region}}", region.max("meridian_control_region_origin_lost", "region"))]),
        timeline(14, "Observers that tell each other", "`silent`: UDP does not pass between the two, or one is down.",
          [{ name: "silent", color: "red" }, { name: "tells", color: "green" }],
          [
            query("{{instance}} hears {{neighbour}}", all.min("meridian_control_neighbour_up", "instance, neighbour")),
            query("{{instance}} hears {{neighbour}}", all.min("meridian_dns_neighbour_up", "instance, neighbour")),
          ]),
        lines(15, "Changes of verdicts", "short", "Many: a region is flapping. Give it `weight: 0` until the cause is found.",
          [query("{{state}}", "sum by (state) (increase(meridian_control_verdicts_total[10m]))")]),
      ],
    },
    {
      title: "Who was moved?",
      panels: [
        lines(20, "Edges that drain", "short", "`meridian region list` shows who has drained a region, and until when.",
          [query("{{region}}", region.max("meridian_control_edges", "region", 'state="draining"'))]),
        lines(21, "Sent to another region by redirect", "reqps", "`arrived` should follow `sent`. If not, clients cannot reach the other region.",
          [query("{{event}}", all.rate("meridian_edge_region_redirects_total", "event"))]),
        lines(22, "Filled before clients came", "ops", "Responses that edges have taken over from a region that drains.",
          [query("{{outcome}}", all.rate("meridian_edge_prefetched_total", "outcome"))]),
        lines(23, "Addresses that edges announce", "short", "By BGP. An edge that serves and has `none` is not reached: docs/operate/bgp.md.",
          [query("{{preference}}", all.sum("meridian_edge_announced", "preference"))]),
      ],
    },
    {
      title: "The last drill",
      panels: [
        timeline(30, "Regions that drain",
          "`meridian drill` and `meridian region drain` send a region's clients elsewhere. Choose the time of the drill, and see what users got.",
          [{ name: "serves", color: "green" }, { name: "drains", color: "blue" }],
          [query("{{region}}", region.max("meridian_control_region_draining", "region"))]),
        lines(31, "Errors of all regions", "reqps", "Errors should not rise while a region drains.",
          [query("{{region}}", region.max("meridian_control_edges_errors_per_second", "region"))]),
        lines(32, "Hit ratio of all regions", "percentunit", "The ratio should fall only a little, because the other regions have prefetched.",
          [query("{{region}}", region.max("meridian_control_edges_hit_ratio", "region"))]),
      ],
    },
    {
      title: "Do name servers answer right?",
      panels: [
        timeline(40, "Connection to the control plane", "`alone`: the name server answers from the last document, and leaves out dead regions by itself.",
          [{ name: "alone", color: "orange" }, { name: "connected", color: "green" }],
          [query("{{instance}}", all.max("meridian_dns_control_up", "instance"))]),
        lines(41, "Serial number of the zone", "short", "All name servers should have the same.",
          [query("{{instance}}", all.max("meridian_dns_zone_serial", "instance"))]),
        lines(42, "Lost queries", "ops", "`dropped`: raise `workers`. `not sent`: the network is overloaded.",
          [
            query("dropped", all.rate("meridian_dns_dropped_total", "")),
            query("not sent", all.rate("meridian_dns_unsent_total", "")),
            query("shortened: {{reason}}", all.rate("meridian_dns_truncated_total", "reason")),
          ]),
        lines(43, "Regions that name servers leave out", "short", "These regions are dead, by the votes of the name servers or by the control plane.",
          [query("{{region}}", region.sum("meridian_dns_region_dead", "region"))]),
        lines(45, "Addresses that name servers leave out", "short", "By the votes of the name servers or by the control plane. `site`: for single sites only.",
          [query("{{region}} {{fault}}", region.max("meridian_dns_region_address_faults", "region, fault"))]),
        lines(44, "Zones made", "ops", "`refused`: the old zone stays in use, and the journal of meridian-dns says why.",
          [query("{{result}}", all.rate("meridian_dns_zones_total", "result"))]),
      ],
    },
  ],
};
