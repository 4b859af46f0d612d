// Finds mistakes that Grafana would not report: it would show an empty panel, or none.

import { expressionsOf, panelsOf, queryVariablesOf } from "./dashboard_json.js";
import type { Dashboard, Panel } from "./dashboard_json.js";
import { readExpression } from "./expression.js";
import { lintDisplay } from "./lint_display.js";
import type { Metrics } from "./metrics.js";
import { units } from "./units.js";

const kinds = new Set(["timeseries", "stat", "state-timeline", "table"]);
const mostQueries = 24;
// `kubectl apply` copies an object into an annotation of at most 256 KiB. The rest is a margin for the ConfigMap's other members.
const mostBytes = 240 * 1024;
const chosen = "${datasource}";

function lintPanel(panel: Panel, metrics: Metrics): string[] {
  const wrong: string[] = [];
  if (!kinds.has(panel.type)) wrong.push(`the kind ${panel.type} is not one of ${[...kinds].join(", ")}`);
  if (!panel.title) wrong.push("has no title");
  if (!panel.description) wrong.push("does not say what to do");
  if ((panel.targets ?? []).length === 0) wrong.push("has no query");
  const own = (panel.fieldConfig?.overrides ?? []).flatMap((each) => each.properties).filter((each) => each.id === "unit");
  for (const unit of [panel.fieldConfig?.defaults?.unit, ...own.map((each) => each.value)]) {
    if (typeof unit !== "string" || !units.has(unit)) wrong.push(`Grafana has no unit ${unit}`);
  }
  for (const each of [panel, ...(panel.targets ?? []).filter((target) => target.datasource !== undefined)]) {
    if (each.datasource?.uid !== chosen) wrong.push(`has the fixed data source ${each.datasource?.uid}`);
  }
  return [...wrong, ...lintDisplay(panel, metrics)].map((each) => `"${panel.title}": ${each}`);
}

/** Bounds the load on Prometheus while the dashboard is open. */
function lintQueryCount(dashboard: Dashboard): string[] {
  const wrong = (dashboard.panels ?? []).filter((each) => each.type === "row" && each.collapsed !== true).map((row) => `the row "${row.title}" is not closed`);
  const asked = (dashboard.panels ?? []).flatMap((each) => each.targets ?? []).length +
    (dashboard.annotations?.list ?? []).filter((each) => each.enable === true).length + queryVariablesOf(dashboard).length;
  if (asked > mostQueries) wrong.push(`it opens with ${asked} queries, and ${mostQueries} are allowed`);
  return wrong;
}

function lintNumbers(dashboard: Dashboard): string[] {
  const seen = new Set<number | undefined>();
  return panelsOf(dashboard).flatMap(({ id, title }) => {
    const again = id === undefined || seen.has(id);
    seen.add(id);
    return again ? [`"${title}": its number ${id} is missing or another panel's`] : [];
  });
}

function lintVariables(dashboard: Dashboard, all: Dashboard[]): string[] {
  const wrong: string[] = [];
  const variables = queryVariablesOf(dashboard);
  for (const { name, selector, label, allValue } of variables) {
    // The links between dashboards carry all variables along.
    const differs = (other: Dashboard) => queryVariablesOf(other).some((each) => each.name === name && (each.selector !== selector || each.label !== label));
    for (const other of all.filter(differs)) wrong.push(`the variable ${name} means something else in ${other.uid}`);
    if (label === "instance" && selector.startsWith("meridian_edge_")) wrong.push(`the variable ${name} lists edges by address, not by name`);
    if (allValue !== undefined) continue;
    // The dashboard is about one value of this variable.
    for (const panel of panelsOf(dashboard).filter((each) => each.targets?.some((target) => !target.expr?.includes(`"$${name}"`)))) {
      wrong.push(`"${panel.title}": ignores the variable ${name}`);
    }
  }
  for (const { at, expr } of expressionsOf(dashboard)) {
    for (const [, name] of expr.matchAll(/\$([a-z]\w*)/g)) {
      if (!variables.some((each) => each.name === name)) wrong.push(`${at}: the dashboard has no variable ${name}`);
    }
  }
  return wrong;
}

/** Checks each link to a dashboard within `text`. */
export function lintLinks(text: string, all: Dashboard[]): string[] {
  return [...text.matchAll(/["']\/d\/([\w-]+)([^"]*)/g)].flatMap(([, uid, parameters = ""]) => {
    const target = all.find((each) => each.uid === uid);
    if (target === undefined) return [`a link leads to the dashboard ${uid}, which is not there`];
    return [...parameters.matchAll(/[?&]var-(\w+)/g)].filter(([, name]) => !target.templating?.list?.some((each) => each.name === name))
      .map(([, name]) => `a link sets the variable ${name}, which ${uid} does not have`);
  });
}

/** `files`: the text of each dashboard, by its file name. */
export function lintSize(files: Map<string, string>): string[] {
  // kubectl writes these three characters as \uXXXX.
  const bytes = Buffer.byteLength(JSON.stringify(Object.fromEntries(files)).replaceAll(/[<>&]/g, "\\u0000"));
  return bytes > mostBytes ? [`the dashboards take ${bytes} bytes in a ConfigMap's annotation, and ${mostBytes} are allowed`] : [];
}

/** `all`: the dashboards that links may lead to. */
export function lint(dashboard: Dashboard, all: Dashboard[], metrics: Metrics): string[] {
  const wrong = [
    ...lintQueryCount(dashboard),
    ...lintNumbers(dashboard),
    ...lintVariables(dashboard, all),
    ...lintLinks(JSON.stringify(dashboard), all),
    ...panelsOf(dashboard).flatMap((each) => lintPanel(each, metrics)),
  ];
  for (const { at, expr } of expressionsOf(dashboard)) {
    wrong.push(...readExpression(expr, metrics).wrong.map((each) => `${at}: ${each}`));
  }
  for (const each of [...(dashboard.annotations?.list ?? []), ...(dashboard.templating?.list ?? []).filter((variable) => variable.type !== "datasource")]) {
    if (each.datasource?.uid !== chosen) wrong.push(`${each.name}: has the fixed data source ${each.datasource?.uid}`);
  }
  return wrong.map((each) => `${dashboard.uid}: ${each}`);
}
