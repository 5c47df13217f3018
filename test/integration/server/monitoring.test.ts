import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { createFigures } from "@/lib/history/holds/figures";
import { getCluster, metrics } from "@/lib/server";
import { apiConsole } from "../../support/console/api-console";

// The alert rules and the dashboard against what the console really answers.

const RULES = "lib/server/deploy/prometheus-rules.yml";
const DASHBOARD = "lib/server/deploy/grafana-dashboard.json";
/** Labels that Prometheus or `REDLOCK_CLUSTERS` adds. */
const ADDED = ["cluster"];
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

/** Each series of the answer: its name, and its labels with their values. */
async function seriesNow(): Promise<ReadonlyMap<string, readonly Readonly<Record<string, string>>[]>> {
  const text = await (await metrics(new Request("http://127.0.0.1:3000/metrics"))).text();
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
  await acquire("orders:42");
  (await getCluster()).recorder.totals.set("orders:*", { ...createFigures(), waitMs: 0 });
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
