// promtool evaluates the queries of the fleet's first screen in each kind of incident, and the alert for each kind of problem.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { availability, regionState, regionStateNames, status, statusNames } from "../../deploy/grafana/source/fleet.js";
import { edgeProblem, fleetProblem, problemKinds } from "../../deploy/grafana/source/problems.js";

/** For each series: its value, or for a counter its growth per second. */
type Input = Record<string, number>;

const skip = spawnSync("promtool", ["--version"]).error !== undefined && "there is no promtool";

function evaluate(cases: { name: string; input: Input; expr: string; expected: Input }[], ruleFiles: string[] = []) {
  const tests = cases.map(({ name, input, expr, expected }) => ({
    name,
    interval: "1m",
    input_series: Object.entries(input).map(([series, value]) => ({ series, values: series.includes("_total") ? `0+${60 * value}x5` : `${value}x5` })),
    promql_expr_test: [{ expr: `round(1000 * (${expr.replaceAll("$__rate_interval", "2m")})) # ${name}`, eval_time: "4m",
      exp_samples: Object.entries(expected).map(([labels, value]) => ({ labels, value: Math.round(1000 * value) })) }],
  }));
  const folder = mkdtempSync(join(tmpdir(), "meridian-queries-"));
  writeFileSync(join(folder, "test.json"), JSON.stringify({ rule_files: ruleFiles.map((each) => resolve(each)), tests }));
  const ran = spawnSync("promtool", ["test", "rules", join(folder, "test.json")], { encoding: "utf8" });
  rmSync(folder, { recursive: true });
  assert.equal(ran.status, 0, ran.stdout + ran.stderr);
}

const up = 'up{job="meridian-edge",instance="e1",region="eu"}';
const traffic = (ok: number, clientErrors: number, serverErrors: number, unknownHosts: number): Input => ({
  [up]: 1,
  'meridian_edge_requests_total{status="2xx"}': ok,
  'meridian_edge_requests_total{status="4xx"}': clientErrors + unknownHosts,
  'meridian_edge_requests_total{status="5xx"}': serverErrors,
  "meridian_edge_unknown_host_total": unknownHosts,
});
const checks = (region: string, passed: number, failed: number): Input => ({
  [`meridian_edge_outside_checks_total{target_region="${region}",result="passed"}`]: passed,
  [`meridian_edge_outside_checks_total{target_region="${region}",result="failed"}`]: failed,
});
const node = (state: string, instance = "c1"): Input =>
  Object.fromEntries(["ok", "problems", "unknown"].map((each) => [`meridian_control_fleet_status{instance="${instance}",status="${each}"}`, Number(each === state)]));
const problem = (kind: string, severity: string, metric = fleetProblem): Input =>
  ({ [`${metric}{instance="${metric === fleetProblem ? "c1" : "e1"}",kind="${kind}",severity="${severity}"}`]: 100 });
const dead = (region: string): Input => ({ [`meridian_control_region_state{region="${region}",state="dead"}`]: 1 });

test("availability is what users get", { skip }, () => {
  const cases: [string, Input, number?][] = [
    ["bots and 404s", { ...traffic(10, 40, 0, 50), ...checks("eu", 1, 0) }, 1],
    ["the app answers 500", { ...traffic(75, 0, 25, 0), ...checks("eu", 1, 0) }, 0.75],
    ["bots do not dilute errors", traffic(75, 0, 25, 900), 0.75],
    ["errors between edges", { ...traffic(100, 0, 0, 0), 'meridian_edge_error_answers_total{side="origin"}': 50 }, 1],
    ["a lost host", { ...traffic(50, 0, 0, 50), ...problem("host-not-served", "critical") }, 0.5],
    ["a lost host at a single edge", { ...traffic(0, 0, 0, 50), ...problem("host-not-served", "critical", edgeProblem) }, 0],
    ["every handshake fails", { ...traffic(0, 0, 0, 0), ...checks("eu", 0, 1) }, 0],
    ["one of four hosts has no certificate", { ...traffic(100, 0, 0, 0), ...checks("eu", 3, 1) }, 0.75],
    ["all name servers are dead", { ...traffic(5, 0, 0, 0), ...checks("eu", 1, 0), ...problem("name-servers-dead", "critical") }, 0],
    ["users have left a dead region", { ...traffic(100, 0, 0, 0), ...checks("eu", 1, 0), ...checks("us", 0, 1), ...dead("us") }, 1],
    ["no edge answers", { [up]: 0 }, 0],
    ["no evidence", traffic(0, 0, 0, 0)],
  ];
  evaluate(cases.map(([name, input, value]) => ({ name, input, expr: availability, expected: value === undefined ? {} : { "{}": value } })));
});

test("the status is well only with evidence", { skip }, () => {
  const cases: [string, Input, string][] = [
    ["checks pass", node("ok"), "All is well"],
    ["a notice", { ...node("ok"), ...problem("geo-file-old", "notice") }, "All is well"],
    ["no checks", { ...node("unknown"), ...traffic(100, 0, 0, 0) }, "Unknown"],
    ["nothing is scraped", {}, "Unknown"],
    ["the control plane is dead", { meridian_edge_check_requests_total: 1, meridian_edge_control_up: 0 }, "Unknown"],
    ["a warning", { ...node("problems"), ...problem("memcached-dead", "warning") }, "Warning"],
    ["a critical problem", { ...node("problems"), ...problem("app-errors", "critical"), ...problem("memcached-dead", "warning") }, "Critical"],
    ["one of two nodes has lost its store", { ...node("problems"), ...node("ok", "c2"), ...problem("no-commands", "critical") }, "All is well"],
    ["a single edge", { meridian_edge_check_requests_total: 0 }, "No problems"],
    ["a single edge has a problem", { meridian_edge_check_requests_total: 0, ...problem("app-errors", "critical", edgeProblem) }, "Critical"],
    ["no edge answers", { [up]: 0 }, "Critical"],
  ];
  evaluate(cases.map(([name, input, state]) => ({ name, input, expr: status, expected: { "{}": statusNames.indexOf(state) } })));
});

test("a region shows its worst state", { skip }, () => {
  const cases: [Input, string][] = [
    [{ [up]: 1, ...checks("eu", 1, 0) }, "up"],
    [{ [up]: 1, 'meridian_control_region_draining{region="eu"}': 1 }, "draining"],
    [{ [up]: 1, [up.replace("e1", "e2")]: 0 }, "edges missing"],
    [{ [up]: 1, ...checks("eu", 1, 1) }, "checks fail"],
    [{ [up]: 0 }, "unreachable"],
    [{ [up]: 0, ...checks("eu", 0, 1), ...dead("eu") }, "dead"],
  ];
  evaluate(cases.map(([input, name]) => ({ name, input, expr: regionState, expected: { '{region="eu"}': regionStateNames.indexOf(name) } })));
});

test("each kind of problem raises its alert, and only critical ones page", { skip }, () => {
  evaluate([{
    name: "all kinds",
    input: Object.assign(node("problems"), ...problemKinds.map((each) => problem(each.name, each.severity))) as Input,
    expr: 'count by (alertname, kind, severity) (ALERTS{alertstate="firing",severity!="none"})',
    expected: Object.fromEntries(problemKinds.map(({ name, runbook, severity }) =>
      [`{alertname="${runbook}",kind="${name}",severity="${severity === "critical" ? "page" : "ticket"}"}`, 1])),
  }], ["deploy/prometheus/edges.yaml"]);
});
