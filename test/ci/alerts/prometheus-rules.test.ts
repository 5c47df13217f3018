import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";

const RULES = "lib/server/deploy/prometheus-rules.yml";
const CASES = "test/support/console/prometheus-cases.yml";

test("Prometheus accepts the rules, and they fire as expected", () => {
  expect(execFileSync("promtool", ["check", "rules", RULES], { encoding: "utf8" })).toContain("SUCCESS");
  expect(execFileSync("promtool", ["test", "rules", CASES], { encoding: "utf8" })).toContain("SUCCESS");
});

test("every rule has a case in which it fires and one in which it does not", () => {
  const rules: { alert: string }[] = parse(readFileSync(RULES, "utf8")).groups[0].rules;
  const tests: { alert_rule_test: { alertname: string; exp_alerts: unknown[] }[] }[] = parse(
    readFileSync(CASES, "utf8"),
  ).tests;
  const cases = tests.flatMap((each) => each.alert_rule_test);
  for (const { alert } of rules) {
    const outcomes = cases.filter((each) => each.alertname === alert).map((each) => each.exp_alerts.length > 0);
    expect(new Set(outcomes), alert).toEqual(new Set([true, false]));
  }
});

test.each([
  ["alertname=RedlockNoQuorum severity=critical", "pagerduty"],
  ["alertname=RedlockStuckLock severity=warning", "opsgenie"],
  ["alertname=RedlockTest severity=info", "email"],
])("the manual's Alertmanager configuration routes %s to %s", (labels, receiver) => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-amtool-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "alertmanager.yml");
  writeFileSync(file, /```yaml\n(.+?)```/s.exec(readFileSync("docs/alerts.md", "utf8"))?.[1] ?? "");
  const amtool = (...args: string[]): string => execFileSync("amtool", args, { encoding: "utf8" }).trim();
  expect(amtool("check-config", file)).toContain("SUCCESS");
  expect(amtool("config", "routes", "test", `--config.file=${file}`, ...labels.split(" "))).toBe(receiver);
});

test("the dashboard's queries are valid, and its variable selects the cluster that has no label", () => {
  const dashboard = readFileSync("lib/server/deploy/grafana-dashboard.json", "utf8").replace(
    /\$__(range|rate_interval)/g,
    "5m",
  );
  const { query, regex } = JSON.parse(dashboard).templating.list[1];
  const option = '{cluster="(default cluster)?"}';
  const selected = new RegExp(regex.slice(1, -1)).exec(option)?.groups?.value ?? "none";
  const panels: { targets: { expr: string }[] }[] = JSON.parse(
    dashboard.replace(/\$\{cluster:pipe\}/g, selected),
  ).panels;
  const expectSeries = (expr: string, series: string[]) => ({
    expr,
    exp_samples: series.map((labels) => ({ labels, value: 1 })),
  });
  const only = {
    interval: "1m",
    input_series: ["redlock_quorum", 'redlock_quorum{cluster="default"}'].map((series) => ({ series, values: "1" })),
    promql_expr_test: [
      expectSeries(query.query.replace("query_result", ""), [option, '{cluster="default"}']),
      ...panels
        .flatMap(({ targets }) => targets)
        .map(({ expr }) => expectSeries(expr, expr.startsWith("redlock_quorum{") ? ["redlock_quorum"] : [])),
    ],
  };
  const folder = mkdtempSync(join(tmpdir(), "redlock-promtool-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "cases.json");
  writeFileSync(file, JSON.stringify({ tests: [only] }));
  expect(execFileSync("promtool", ["test", "rules", file], { encoding: "utf8" })).toContain("SUCCESS");
});
