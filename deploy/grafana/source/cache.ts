import { lines, query, timeline } from "./board.js";
import type { Board } from "./board.js";
import { series } from "./promql.js";

const edge = series('region=~"$region",instance=~"$instance"');

export const cache: Board = {
  uid: "meridian-cache",
  title: "Meridian: cache",
  help: "Does the cache spare the origins, and would more room help?",
  choices: [
    { name: "region", title: "Region", from: "meridian_edge_workers", label: "region" },
    { name: "instance", title: "Edge", from: 'meridian_edge_workers{region=~"$region"}', label: "instance" },
  ],
  first: {
    title: "Does it spare the origins?",
    panels: [
      lines(1, "Traffic that origins are spared", "percentunit",
        "1 minus the ratio of the bytes from origins to the bytes to clients. A fall after a purge or a new release of a site is usual.",
        [query("spared",
          `clamp_min(1 - ${edge.rate("meridian_edge_origin_received_bytes_total", "")} / ` +
          `${edge.rate("meridian_edge_client_sent_bytes_total", "")}, 0)`)]),
      lines(2, "Requests by tier", "reqps", "`origin` and `shield` are the expensive ones. `none`: the edge itself answered.",
        [query("{{tier}}", edge.rate("meridian_edge_served_total", "tier"))], { stacked: true }),
      lines(3, "Why origins were asked", "reqps", "docs/reference/reasons.md says what to do about each reason.",
        [query("{{reason}}", `topk(10, ${edge.rate("meridian_edge_misses_total", "reason")})`)]),
      lines(4, "Why responses were not stored", "ops",
        "Mostly the site's own header fields: docs/reference/reasons.md has the rule for each, and how a site can change it.",
        [query("{{reason}}", `topk(10, ${edge.rate("meridian_edge_not_stored_total", "reason")})`)]),
    ],
  },
  rows: [
    {
      title: "Would more room help?",
      panels: [
        lines(10, "Misses with more or less room", "percentunit",
          "An estimate: the share of misses if the tier had this many times its size. Where `2` is far below `1`, more memory pays.",
          [query("{{tier}} x {{times}}", `avg by (tier, times) (${edge.of("meridian_edge_cache_miss_ratio_at")})`)]),
        lines(11, "Fill level", "percentunit", "A full cache is normal.",
          [query("{{tier}}", `${edge.sum("meridian_edge_cache_bytes", "tier")} / ${edge.sum("meridian_edge_cache_capacity_bytes", "tier")}`)]),
        lines(12, "Evictions", "ops", "Evictions are normal. The first panel of this row shows whether they cost hits.",
          [
            query("{{tier}} evicted", edge.rate("meridian_edge_cache_evictions_total", "tier")),
            query("{{tier}} stored", edge.rate("meridian_edge_cache_inserts_total", "tier")),
            query("{{tier}} too large", edge.rate("meridian_edge_cache_rejections_total", "tier")),
          ]),
        lines(13, "Hits in each tier", "percentunit", "Share of the lookups that reach the tier.",
          [query("{{tier}}",
            `${edge.rate("meridian_edge_cache_lookups_total", "tier", 'result="hit"')} / ` +
            edge.rate("meridian_edge_cache_lookups_total", "tier"))]),
        lines(14, "Objects", "short", "Stored responses.", [query("{{tier}}", edge.sum("meridian_edge_cache_objects", "tier"))]),
        lines(15, "Size of responses", "bytes", "Sizes of recently stored responses. `max_object_share` limits the largest.",
          [
            query("99 % are smaller", edge.quantile(0.99, "meridian_edge_stored_object_bytes", "")),
            query("half are smaller", edge.quantile(0.5, "meridian_edge_stored_object_bytes", "")),
          ]),
      ],
    },
    {
      title: "Do requests share what is fetched?",
      panels: [
        lines(20, "Fetches that can be stored", "ops", "`broken`: the origin's response ended early.",
          [query("{{outcome}}", edge.rate("meridian_edge_fills_total", "outcome"))]),
        lines(21, "Shared fetches", "ops",
          "`own way`: keys whose responses cannot be shared, so each request goes to the origin. Many: the site should say `Cache-Control`.",
          [
            query("shared", edge.rate("meridian_edge_collapsed_total", "")),
            query("own way", edge.rate("meridian_edge_hit_for_miss_marked_total", "")),
            query("too slow for it", edge.rate("meridian_edge_left_behind_total", "")),
            query("stalled", edge.rate("meridian_edge_stalled_total", "")),
          ]),
        lines(22, "Running at this moment", "short", "Many that wait for few fetches: an origin hangs.",
          [
            query("fetches", edge.sum("meridian_edge_fills_running", "")),
            query("requests that wait", edge.sum("meridian_edge_followers", "")),
          ]),
        lines(23, "Memory of running fetches", "bytes", "`cache.fills` limits this memory. At the limit, fetches are no longer shared.",
          [query("{{edge}} {{instance}}", edge.sum("meridian_edge_fill_memory_bytes", "edge, instance"))]),
        lines(24, "Revalidations", "ops", "`not-modified` is cheap. `served-stale`: the origin fails, and users get the old response.",
          [query("{{outcome}}", edge.rate("meridian_edge_revalidations_total", "outcome"))]),
        lines(25, "Slices of large bodies", "ops", "`changed` or `failed` often: the origin sends other bytes for the same version.",
          [
            query("{{outcome}}", edge.rate("meridian_edge_slice_fetches_total", "outcome")),
            query("from the cache", edge.rate("meridian_edge_slice_lookups_total", "", 'result="hit"')),
            query("cut off", edge.rate("meridian_edge_slice_cuts_total", "")),
          ]),
      ],
    },
    {
      title: "What does compression save?",
      panels: [
        lines(50, "Compressed responses", "ops", "`streamed` ones cost CPU each time: let the app allow storing them.",
          [
            query("{{coding}} {{form}}", edge.rate("meridian_edge_compressed_total", "coding, form")),
            query("skipped: {{reason}}", edge.rate("meridian_edge_compression_skipped_total", "reason")),
          ]),
        lines(51, "Saved traffic", "Bps", "If this is zero, no site has `compress`, or the app compresses although it is not asked to.",
          [query("saved", edge.rate("meridian_edge_compression_saved_bytes_total", ""))]),
        lines(52, "Forms that are made", "ops", "Many while few responses are new: `cache.ram` is too small for the forms.",
          [query("{{coding}} {{level}}", edge.rate("meridian_edge_forms_made_total", "coding, level"))]),
      ],
    },
    {
      title: "Who is refused access?",
      panels: [
        lines(70, "Refused by `require`", "ops", "Many `signature-wrong` or `token-wrong` at once: an app signs with a key that the edges lack.",
          [query("{{reason}}", edge.rate("meridian_edge_access_refused_total", "reason"))]),
        lines(71, "Checked credentials", "ops", "`computed` ones cost CPU: they are new, wrong, or `access.remember` is too small.",
          [query("{{credential}} {{check}}", edge.rate("meridian_edge_access_checks_total", "credential, check"))]),
        lines(72, "Keys and users that cannot be read", "short", "Above 0: the edge's messages name the file or URL.",
          [query("{{instance}}", edge.sum("meridian_edge_access_sources_failing", "instance"))]),
      ],
    },
    {
      title: "Does the SSD keep up?",
      panels: [
        timeline(30, "State", "`off` or `read-only`: `journalctl -u meridian-edge` says why. Hits from memory continue.",
          [{ name: "ok", color: "green" }, { name: "recovering", color: "blue" }, { name: "read-only", color: "orange" }, { name: "off", color: "red" }],
          [query("{{edge}} {{instance}}", edge.state("meridian_edge_ssd_state", "edge, instance", ["ok", "recovering", "read-only", "off"]))]),
        lines(31, "Write budget left", "percentunit", "At 0 the disk gets nothing new for the rest of the hour. Raise `cache.ssd.write_budget` if the disk can bear it.",
          [query("{{edge}} {{instance}}", edge.min("meridian_edge_ssd_write_budget_left_ratio", "edge, instance"))]),
        lines(32, "Traffic of the disk", "Bps", "`written` over `put` is what each stored byte costs the disk.",
          [query("{{direction}}", edge.rate("meridian_edge_ssd_bytes_total", "direction"))]),
        lines(33, "Events", "ops", "`read-error`, `write-error`: look at the disk with `smartctl`. `slow-read`, `shed-write`: with `iostat -x 1`.",
          [query("{{event}}", edge.rate("meridian_edge_ssd_events_total", "event"))]),
        lines(34, "Memory of the tier", "bytes", "This memory is in addition to `cache.ram`.",
          [
            query("index", edge.sum("meridian_edge_ssd_index_bytes", "")),
            query("{{what}}", edge.sum("meridian_edge_ssd_memory_bytes", "what")),
          ]),
      ],
    },
    {
      title: "Does memcached help?",
      panels: [
        lines(40, "Lookups", "ops", "Many that are `late`: the servers are too far away or too busy, and only cost time.",
          [query("{{result}}", edge.rate("meridian_edge_memcached_gets_total", "result"))]),
        lines(41, "Edges that do not use a server", "short", "The breakers of these edges are open: look at that server first.",
          [query("{{server}}", edge.sum("meridian_edge_memcached_breaker", "server", 'state="open"'))]),
        lines(42, "Writes", "ops", "`shed`: the servers take less than the edges store.",
          [query("{{result}}", edge.rate("meridian_edge_memcached_writes_total", "result"))]),
        lines(43, "Requests without an answer", "short", "The number grows while a server hangs.",
          [query("{{server}}", edge.sum("meridian_edge_memcached_waiting", "server"))]),
        lines(44, "Refused connections", "ops", "Start memcached with a larger `-c`.",
          [query("{{server}}", edge.rate("meridian_edge_memcached_connections_refused_total", "server"))]),
      ],
    },
  ],
};
