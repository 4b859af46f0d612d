// Finds panels that work but mislead: bad axes, arbitrary colors, crowded legends, and metrics that do not mean what they seem to.

import { colors } from "./colors.js";
import type { Mapping, Panel } from "./dashboard_json.js";
import { readExpression } from "./expression.js";
import type { Metrics } from "./metrics.js";

const propertiesOf = (panel: Panel, id: string) => (panel.fieldConfig?.overrides ?? []).flatMap(({ matcher, properties }) =>
  properties.filter((each) => each.id === id).map(({ value }) => ({ matcher, value })));

function lintAxis(panel: Panel): string[] {
  const { unit, max, custom, thresholds } = panel.fieldConfig?.defaults ?? {};
  const top = max ?? custom?.axisSoftMax;
  const limit = custom?.thresholdsStyle === undefined ? undefined : thresholds?.steps.at(-1)?.value;
  const wrong: string[] = [];
  if (unit === "percentunit" && top === undefined) wrong.push("without a soft maximum its axis runs to 10000 % while all values are 0");
  if (typeof limit === "number" && (top ?? 0) <= limit) wrong.push("its limit line is off the scale while values are low");
  return wrong;
}

function lintLegend(panel: Panel): string[] {
  const hidesZeros = propertiesOf(panel, "custom.hideFrom").some(({ matcher, value }) =>
    (matcher.options as { reducer?: string }).reducer === "allIsZero" && (value as { legend?: boolean }).legend === true);
  const dropsZeros = (panel.targets ?? []).every((each) => each.expr?.endsWith(") > 0"));
  const showsSharesOfPlaces = panel.fieldConfig?.defaults?.unit === "percentunit" &&
    (panel.targets ?? []).every((each) => /^\{\{(edge|region)\}\}$/.test(each.legendFormat ?? ""));
  return hidesZeros || dropsZeros || showsSharesOfPlaces ? [] : ["its legend lists series that are all zero"];
}

function lintSeriesColors(panel: Panel, metrics: Metrics): string[] {
  const wrong = ["shades", "fixed"].includes(panel.fieldConfig?.defaults?.color?.mode ?? "") ? [] : ["its series get their colors by position"];
  const given = new Map(propertiesOf(panel, "color").map(({ matcher, value }) => [matcher.options, (value as { fixedColor?: string }).fixedColor]));
  const names = (panel.targets ?? []).flatMap(({ expr = "", legendFormat = "" }) => {
    const label = /^\{\{(\w+)\}\}$/.exec(legendFormat)?.[1];
    return label === undefined ? [legendFormat] : [...(readExpression(expr, metrics).values.get(label) ?? [])];
  });
  for (const name of new Set([...names, ...given.keys()].map(String))) {
    if (colors.has(name) && given.get(name) !== colors.get(name)) wrong.push(`the series ${name} is not ${colors.get(name)}`);
  }
  return wrong;
}

function lintStateColors(panel: Panel): string[] {
  const mappings = [...(panel.fieldConfig?.defaults?.mappings ?? []), ...propertiesOf(panel, "mappings").flatMap(({ value }) => value as Mapping[])];
  return mappings.filter((each) => each.type === "value").flatMap((each) => Object.values(each.options))
    .filter(({ text = "", color }) => color !== colors.get(text) || (color === undefined && panel.type !== "table"))
    .map(({ text = "" }) => `the state ${text} is not ${colors.get(text) ?? "in colors.ts"}`);
}

function lintMeaning(panel: Panel, metrics: Metrics): string[] {
  const wrong: string[] = [];
  const columns = Object.keys(panel.transformations?.at(-1)?.options.renameByName ?? {});
  for (const { expr = "", legendFormat = "" } of panel.targets ?? []) {
    const used = [...readExpression(expr, metrics).metrics];
    if (used.includes("meridian_edge_error_answers_total")) {
      wrong.push("meridian_edge_error_answers_total omits the origins' own 5xx, and includes requests between edges");
    }
    if (used.some((each) => each.startsWith("meridian_edge_")) && (legendFormat.includes("{{instance}}") || columns.includes("instance"))) {
      wrong.push("shows edges by address, not by name");
    }
    if (panel.type === "timeseries" && used.some((each) => each.endsWith("_serial"))) wrong.push("serial numbers cannot be compared on an axis");
    // The first query makes the rows of a table.
    if (panel.type === "table" && expr === panel.targets?.[0]?.expr && used.some((each) => each === "ALERTS" || each.includes("_problem_"))) {
      const hasTime = propertiesOf(panel, "unit").some(({ value }) => String(value).startsWith("dateTime"));
      if (!hasTime || !columns.includes("site") || !columns.includes("region")) wrong.push("a list of problems needs site, region and start time");
    }
  }
  return wrong;
}

export function lintDisplay(panel: Panel, metrics: Metrics): string[] {
  return [
    ...(panel.fieldConfig?.defaults?.noValue ? [] : ["does not say why it is empty"]),
    ...(panel.type === "timeseries" ? [...lintAxis(panel), ...lintLegend(panel), ...lintSeriesColors(panel, metrics)] : []),
    ...lintStateColors(panel),
    ...lintMeaning(panel, metrics),
  ];
}
