// Variables, links and panels that several dashboards have. Links carry variables along, so a name means the same everywhere.

import { query, table } from "./board.js";
import type { LabelColumn, Panel, Step, Variable } from "./board.js";
import { problemKinds } from "./problems.js";

export const regionVariable: Variable = { name: "region", title: "Region", from: "meridian_edge_workers", label: "region" };
export const edgeVariable: Variable = { name: "edge", title: "Edge", from: 'meridian_edge_workers{region=~"$region"}', label: "edge" };

export const toRegion = { uid: "meridian-region", label: "region" };
export const toEdge = { uid: "meridian-region", label: "edge" };
export const toSite = { uid: "meridian-site", label: "site" };

export const statuses = ["1xx", "2xx", "3xx", "4xx", "5xx", "aborted"];
/** The results of requests whose body came from a cache. */
export const cached = 'result=~"hit|stale|revalidated|collapsed"';
/** Leaves out the responses that the edge makes itself, such as redirects and the 421 for an unknown host. */
export const proxied = 'result!="local"';
export const missReasons = ["uri-miss", "stale", "purged", "bypass", "hit-for-miss"];

export const noRequests = "No requests in this period";
export const noControlPlane = "Needs a control plane";
export const noHealth = "Needs a control plane, and health checks in the fleet configuration";

export const availabilitySteps: Step[] = [{ color: "red" }, { from: 0.99, color: "yellow" }, { from: 0.999, color: "green" }];
export const errorSteps: Step[] = [{ color: "text" }, { from: 0.001, color: "yellow" }, { from: 0.01, color: "red" }];
export const loadSteps: Step[] = [{ color: "text" }, { from: 0.7, color: "yellow" }, { from: 0.9, color: "red" }];
/** For the seconds until a certificate expires. */
export const expirySteps: Step[] = [{ color: "red" }, { from: 3 * 86400, color: "yellow" }, { from: 9 * 86400, color: "green" }];

export const siteColumn: LabelColumn = { label: "site", title: "Site", width: 110, opens: toSite };

export const problemTable = (id: number, expr: string, empty: string): Panel => table(id, "Open problems", {
  help: "The same list as in `meridian status` and the console, which also name the next step. Without a control plane: the problems that " +
    "each edge has found itself.",
  empty,
  height: 5,
  columns: [
    { label: "severity", title: "Severity", width: 95, texts: { critical: "critical", warning: "warning", notice: "notice" } },
    { label: "kind", title: "Problem", width: 360, texts: Object.fromEntries(problemKinds.map(({ name, title }) => [name, title])) },
    siteColumn,
    { label: "region", title: "Region", width: 90 },
    { label: "edge", title: "Edge", width: 100 },
    { label: "subject", title: "Subject", width: 200 },
    { label: "cause", title: "Cause", isLong: true },
  ],
  queries: [query("Since", `1000 * (${expr})`, { unit: "dateTimeAsIso" })],
  sortBy: { title: "Severity", descending: false },
});
