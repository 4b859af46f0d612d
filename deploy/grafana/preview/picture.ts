// The input of one picture: the panels of a dashboard with their places and query results. Stands in for Grafana's grid and variables.

import type { Dashboard, Panel, Target } from "../source/dashboard_json.js";

/** A series as Prometheus's API returns it: `value` for an instant query, `values` for a range. */
export interface Series {
  metric: Record<string, string>;
  value?: [number, string];
  values?: [number, string][];
}

export interface Result {
  target: Target;
  series: Series[];
}

/** In pixels. */
export interface Box {
  left: number;
  top: number;
  width: number;
  height: number;
}

export interface Picture {
  title: string;
  /** The title and the chosen value of each variable. */
  variables: [string, string][];
  /** In seconds. */
  from: number;
  to: number;
  step: number;
  panels: { panel: Panel; box: Box; results: Result[] }[];
}

export const pageWidth = 1600;
// The cells of Grafana's grid are 30 pixels high, and 8 apart.
const [cellHeight, gap] = [30, 8];

/** Returns the visible panels and row titles, with the first `openRows` rows expanded. */
export function layOut(dashboard: Dashboard, openRows: number): { panel: Panel; box: Box }[] {
  const column = (pageWidth - gap) / 24;
  const placed: { panel: Panel; box: Box }[] = [];
  let [rows, shift] = [0, 0];
  for (const each of dashboard.panels ?? []) {
    const inner = each.type === "row" && rows++ < openRows ? each.panels ?? [] : [];
    let added = 0;
    for (const panel of [each, ...inner]) {
      const { x, y, w, h } = panel.gridPos ?? { x: 0, y: 0, w: 24, h: 1 };
      placed.push({ panel, box: { left: gap + x * column, top: (y + shift) * (cellHeight + gap), width: w * column - gap, height: h * (cellHeight + gap) - gap } });
      if (panel !== each) added = Math.max(added, y + h - (each.gridPos?.y ?? 0) - 1);
    }
    shift += added;
  }
  return placed;
}

/** Replaces `$name` by its value. Like Grafana it leaves other names alone, such as the `$1` of label_replace(). */
export const interpolate = (expr: string, values: Map<string, string>) => expr.replaceAll(/\$(\w+)/g, (whole, name: string) => values.get(name) ?? whole);
