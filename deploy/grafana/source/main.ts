// node main.js [--check], in the root of the sources.
// Lints and writes the dashboards, and the alerts for the catalogue of problems. With --check it reports the files that differ instead.

import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { lintAlerts, lintProblems, lintUse } from "./alerts.js";
import { boards } from "./boards.js";
import { asRead } from "./dashboard_json.js";
import { dashboard, serialize } from "./grafana.js";
import { lint, lintSize } from "./lint.js";
import { readMetrics } from "./metrics.js";
import { withProblemRules } from "./problem_rules.js";
import { problemKinds } from "./problems.js";
import { unused } from "./unused.js";

const folder = "deploy/grafana/dashboards";
const edgeRulesFile = "deploy/prometheus/edges.yaml";
const read = (path: string) => readFileSync(path, "utf8");

const metrics = readMetrics(read("lib/stats/metrics.def"), read("lib/stats/labels.def"));
const runbookPages = new Map(["edges.md", "fleet.md"].map((name) => [name, read(`docs/runbooks/${name}`)]));
const runbooks = [...runbookPages.values()].join("\n");
const edgeRules = withProblemRules(read(edgeRulesFile), problemKinds, runbookPages);
const rules = `${edgeRules}\n${read("deploy/prometheus/fleet.yaml")}`;
const made = boards.map((each) => asRead(dashboard(each)));
const dashboardFiles = new Map(made.map((each) => [`${folder}/${each.uid}.json`, serialize(each)]));
const wrong = [
  ...made.flatMap((each) => lint(each, made, metrics)),
  ...lintSize(dashboardFiles),
  ...lintProblems(problemKinds, rules, runbooks),
  ...lintAlerts(rules, runbooks, made, metrics),
  ...lintUse(rules, made, metrics, unused),
];
const files = new Map([...dashboardFiles, [edgeRulesFile, edgeRules]]);
const obsolete = readdirSync(folder).map((name) => `${folder}/${name}`).filter((path) => !files.has(path));

if (process.argv[2] === "--check") {
  for (const path of obsolete) wrong.push(`${path}: no source makes it; run deploy/grafana/build`);
  for (const [path, text] of files) {
    if (!existsSync(path) || read(path) !== text) wrong.push(`${path}: differs from what its source makes; run deploy/grafana/build`);
  }
} else if (wrong.length === 0) {
  for (const path of obsolete) rmSync(path);
  for (const [path, text] of files) writeFileSync(path, text);
}
for (const each of wrong) console.error(each);
process.exitCode = wrong.length === 0 ? 0 : 1;
