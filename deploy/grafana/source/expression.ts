// What is wrong with an expression in PromQL, and which metrics it asks for.

import { parser } from "@prometheus-io/lezer-promql";
import type { SyntaxNode } from "@lezer/common";
import type { Metrics } from "./metrics.js";

export interface Read {
  wrong: string[];
  /** As the table of metrics calls them. */
  metrics: Set<string>;
  /** For each label whose values the tables list: the values that the selectors allow. */
  values: Map<string, Set<string>>;
}

// What Grafana puts in before it asks Prometheus.
const filled = (expr: string) => expr.replaceAll("$__rate_interval", "1m").replaceAll("$__interval", "1m").replaceAll("$__range", "1h");

function readSelector(selector: SyntaxNode, text: (node: SyntaxNode | null) => string, metrics: Metrics, read: Read, labels: Set<string>) {
  const name = text(selector.getChild("Identifier"));
  const metric = metrics.series.get(name);
  if (metric === undefined) {
    read.wrong.push(name === "" ? "a selector names no metric" : `no program has the metric ${name}`);
    return;
  }
  read.metrics.add(metric.name);
  for (const label of metric.labels.keys()) labels.add(label);
  const allowed = new Map([...metric.labels].flatMap(([label, known]) => (known === undefined ? [] : [[label, [...known]] as const])));
  for (const matcher of selector.getChild("LabelMatchers")?.getChildren("UnquotedLabelMatcher") ?? []) {
    const label = text(matcher.getChild("LabelName"));
    if (!metric.labels.has(label)) {
      read.wrong.push(`${name} has no label ${label}`);
      continue;
    }
    const known = metric.labels.get(label);
    const value = text(matcher.getChild("StringLiteral")).slice(1, -1);
    // A variable stands for values that Prometheus has; a regular expression may be a list.
    if (known === undefined || value.includes("$") || !/^[\w|-]+$/.test(value)) continue;
    for (const each of value.split("|")) {
      if (!known.has(each)) read.wrong.push(`${label} of ${name} is never "${each}"`);
    }
    const isNegated = text(matcher.getChild("MatchOp")).startsWith("!");
    allowed.set(label, (allowed.get(label) ?? []).filter((each) => value.split("|").includes(each) !== isNegated));
  }
  for (const [label, values] of allowed) read.values.set(label, new Set([...(read.values.get(label) ?? []), ...values]));
}

export function readExpression(expr: string, metrics: Metrics): Read {
  const read: Read = { wrong: [], metrics: new Set(), values: new Map() };
  const source = filled(expr);
  const text = (node: SyntaxNode | null) => (node === null ? "" : source.slice(node.from, node.to));
  const labels = new Set<string>();
  const grouped: string[] = [];
  let parses = true;
  parser.parse(source).iterate({
    enter: (node) => {
      if (node.type.isError) parses = false;
      if (node.name === "VectorSelector") readSelector(node.node, text, metrics, read, labels);
      if (node.name === "FunctionCall" && text(node.node).startsWith("label_")) {
        labels.add(text(node.node.getChild("FunctionCallBody")?.getChild("StringLiteral") ?? null).slice(1, -1));
      }
      if (node.name === "GroupingLabels") grouped.push(...node.node.getChildren("LabelName").map(text));
    },
  });
  if (!parses) return { ...read, wrong: [`does not parse: ${expr}`] };
  // The labels of an unknown metric are unknown too.
  if (read.wrong.length > 0) return read;
  for (const label of grouped) {
    if (!labels.has(label)) read.wrong.push(`no metric of the expression has the label ${label}`);
  }
  return read;
}
