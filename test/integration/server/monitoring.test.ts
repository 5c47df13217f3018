import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { createFigures } from "@/lib/history/holds/figures";
import { getCluster, metrics } from "@/lib/server";
import { metricsOf } from "@/lib/server/telemetry/metrics";
import { apiConsole } from "../../support/console/api-console";
import { withMarkedText } from "../../support/marked-text.mjs";
import { ownName } from "../../support/own-name";

// The alert rules, the dashboard and the manual against what the console really answers.

const RULES = "lib/server/deploy/prometheus-rules.yml";
const DASHBOARD = "lib/server/deploy/grafana-dashboard.json";
const PAGE = resolve("docs/monitoring.md");
/** Labels that Prometheus or `REDLOCK_CLUSTERS` adds. */
const ADDED = ["cluster", "exported_cluster", "job", "instance", "pod"];
const { acquire } = apiConsole(3);

/** The expressions of PromQL in a file. */
function expressionsIn(path: string): readonly string[] {
  const text = readFileSync(path, "utf8");
  if (path.endsWith(".json"))
    return Array.from(text.matchAll(/"expr": ("(?:\\.|[^"\\])*")/g), ([, json = ""]) => JSON.parse(json));
  return Array.from(
    text.matchAll(/^ +expr: (?:>-\n)?([\s\S]+?)\n +(?:for|labels):/gm),
    ([, expression = ""]) => expression,
  );
}

async function scrape(): Promise<string> {
  return (await metrics(new Request("http://127.0.0.1:3000/metrics"))).text();
}

/** Each series of the answer: its name, and its labels with their values. */
async function seriesNow(): Promise<ReadonlyMap<string, readonly Readonly<Record<string, string>>[]>> {
  const text = await scrape();
  const series = new Map<string, Record<string, string>[]>();
  for (const [, name = "", labels = ""] of text.matchAll(/^(\w+)(?:\{(.*)\})? \S+$/gm)) {
    const pairs = Array.from(labels.matchAll(/(\w+)="((?:\\.|[^"\\])*)"/g), ([, label = "", value = ""]) => [
      label,
      value,
    ]);
    series.set(name, [...(series.get(name) ?? []), Object.fromEntries(pairs)]);
  }
  return series;
}

test.each([RULES, DASHBOARD])("%s names only metrics, labels and values that there are", async (path) => {
  await acquire(`orders:${ownName()}`);
  (await getCluster()).recorder.totals.byLabel.set("orders:*", { ...createFigures(), waitMs: 0 });
  const series = await seriesNow();
  const expressions = expressionsIn(path);
  expect(expressions.length).toBeGreaterThan(8);
  const used = expressions.flatMap((expression) => [...expression.matchAll(/\b(redlock_\w+)(?:\{([^}]*)\})?/g)]);
  const unknown = used.flatMap(([whole, name = "", selectors = ""]) => {
    const found = series.get(name) ?? [];
    const wanted = Array.from(selectors.matchAll(/(\w+)(=~?)"([^"]*)"/g)).filter(
      ([, label = ""]) => !ADDED.includes(label),
    );
    const isThere = found.some((labels) =>
      wanted.every(([, label = "", sign, value]) => (sign === "=" ? labels[label] === value : label in labels)),
    );
    return isThere ? [] : [whole];
  });
  expect(unknown).toEqual([]);
  // Labels in `by (…)`, in legends and in texts.
  const text = readFileSync(path, "utf8");
  const labels = new Set([...series.values()].flat().flatMap((each) => Object.keys(each)));
  const grouped = [...text.matchAll(/(?:by|ignoring) ?\(([^)]+)\)/g)].flatMap(([, list = ""]) => list.split(/, ?/));
  const shown = Array.from(text.matchAll(/\{\{ ?(?:\$labels\.)?([a-z]\w+) ?\}\}/g), ([, label = ""]) => label);
  const named = [...grouped, ...shown].filter((label) => label !== "end" && !ADDED.includes(label));
  expect(named.filter((label) => !labels.has(label))).toEqual([]);
});

test("docs/monitoring.md has the current table of metrics; `--update` writes it", async () => {
  await acquire("orders:43");
  (await getCluster()).recorder.totals.byLabel.set("orders:*", { ...createFigures(), waitMs: 0, ttls: [[1000, 1]] });
  const families = Array.from((await scrape()).matchAll(/^# HELP (redlock_\w+) (.+)$/gm), ([, name = "", help]) => ({
    name,
    help,
  }));
  const series = new Map<string, Readonly<Record<string, string>> | undefined>();
  // Labels show only on a series, and a node's round trip and clock have none until they are measured.
  await expect
    .poll(
      async () => {
        const now = await seriesNow();
        for (const { name } of families) series.set(name, (now.get(name) ?? now.get(`${name}_count`))?.[0]);
        // These nodes have no replicas.
        series.set("redlock_replicas_in_sync", { node: "", primary: "" });
        return families.filter(({ name }) => series.get(name) === undefined);
      },
      { timeout: 10_000 },
    )
    .toEqual([]);
  const rows = families.map(({ name, help }) => {
    const labels = Object.keys(series.get(name) ?? {}).join(",");
    return `| \`${name}${labels && `{${labels}}`}\` | ${help} |`;
  });
  const table = ["| Metric | Meaning |", "|---|---|", ...rows].join("\n");
  await expect(withMarkedText(readFileSync(PAGE, "utf8"), "metrics", table)).toMatchFileSnapshot(PAGE);
});

test("a large audit log shows in the metrics", async () => {
  expect(await scrape()).toMatch(/^redlock_audit_log_large 0$/m);
  const cluster = await getCluster();
  const status = () => ({ ...cluster.status(), largeAuditLog: { message: "It takes 600 MB." } });
  expect(metricsOf([{ ...cluster, status }])).toMatch(/^redlock_audit_log_large 1$/m);
});
