import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { DASHBOARD, evaluate, interpolate } from "../../support/console/prometheus";

const RULES = "lib/server/deploy/prometheus-rules.yml";
const CASES = "test/support/console/prometheus-cases.yml";

test("Prometheus accepts the rules, and they fire as expected", () => {
  expect(execFileSync("promtool", ["check", "rules", RULES], { encoding: "utf8" })).toContain("SUCCESS");
  expect(execFileSync("promtool", ["test", "rules", CASES], { encoding: "utf8" })).toContain("SUCCESS");
});

test("every rule has a case in which it fires and one in which it does not", () => {
  const rules: { alert?: string }[] = parse(readFileSync(RULES, "utf8")).groups[0].rules;
  const tests: { alert_rule_test: { alertname: string; exp_alerts: unknown[] }[] }[] = parse(
    readFileSync(CASES, "utf8"),
  ).tests;
  const cases = tests.flatMap((each) => each.alert_rule_test);
  for (const { alert } of rules.filter((rule) => "alert" in rule)) {
    const outcomes = cases.filter((each) => each.alertname === alert).map((each) => each.exp_alerts.length > 0);
    expect(new Set(outcomes), alert).toEqual(new Set([true, false]));
  }
});

test("the dashboard keeps a console's clusters apart when the target has its own cluster label", () => {
  const scrape = [
    'redlock_spare_nodes{cluster="kubernetes",exported_cluster="shop"} -1',
    'redlock_spare_nodes{cluster="kubernetes",exported_cluster="mail"} 1',
    'redlock_alerts{cluster="kubernetes",exported_cluster="shop",cause="stuck"} 2',
    'redlock_reading_complete{cluster="kubernetes",exported_cluster="mail"} 1',
  ].join("\n");
  const tiles = DASHBOARD.panels.filter(({ type }) => type === "stat").slice(0, 2);
  const queries = tiles.map(({ targets: [first] }) => interpolate(first?.expr ?? ""));
  const [canLock, stuck] = evaluate({ a: [[5, scrape]] }, 3, queries).map((samples, index) => {
    const texts = tiles[index]?.fieldConfig.defaults.mappings?.[0]?.options;
    return Object.fromEntries(
      samples.map(({ labels, value }) => [labels.exported_cluster, texts?.[value]?.text ?? value]),
    );
  });
  expect(canLock).toEqual({ shop: "No", mail: "Yes" });
  expect(stuck).toEqual({ shop: 2, mail: 0 });
});

test("each graph of a rate has data with one scrape a minute, also when the newest scrape has failed", () => {
  const scrape = (count: number) =>
    [
      "redlock_quorum 1",
      ...["holds", "holds_expired", "wait_seconds", "votes", "actions"].map((name) => `redlock_${name}_total ${count}`),
      ...["1", "+Inf"].map((le) => `redlock_hold_seconds_bucket{le="${le}"} ${count}`),
    ].join("\n");
  const queries = DASHBOARD.panels.flatMap(({ targets }) => targets).filter(({ expr }) => expr.includes("$__rate"));
  const phases = Array.from({ length: 10 }, (_, minute) => [1, scrape(minute)] as const);
  const results = evaluate(
    { a: [...phases, [1, "down"]] },
    10,
    queries.map(({ expr }) => interpolate(expr)),
  );
  expect(results.map(({ length }) => length)).toEqual(Array(7).fill(1));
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
