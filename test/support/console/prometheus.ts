// Evaluates the supplied dashboard and rules with promtool, on what consoles have exported.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "vitest";

export interface Panel {
  readonly title: string;
  readonly type: string;
  readonly targets: readonly {
    readonly expr: string;
    readonly legendFormat: string;
    readonly instant?: boolean;
    readonly interval?: string;
  }[];
  readonly fieldConfig: {
    readonly defaults: {
      readonly thresholds?: { readonly steps: readonly { readonly color: string; readonly value: number | null }[] };
      readonly mappings?: readonly { readonly options: Readonly<Record<string, { readonly text: string }>> }[];
    };
  };
}

/** The text of `/metrics` for some minutes. `down`: scrapes fail. `absent`: service discovery does not list the target. */
type Phase = readonly [minutes: number, scrape: string];

/** The phases of each target, by its instance. A target is absent after its last phase. */
export type Targets = Readonly<Record<string, readonly Phase[]>>;

interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export const DASHBOARD: {
  readonly panels: readonly Panel[];
  readonly templating: {
    readonly list: readonly { readonly query: { readonly query: string }; readonly regex: string }[];
  };
} = JSON.parse(readFileSync("lib/server/deploy/grafana-dashboard.json", "utf8"));

/**
 * Grafana's `$__rate_interval` in seconds, for six hours on 1,080 points. It takes the query's minimum step for the
 * scrape interval, and otherwise assumes 15s.
 */
function findRateInterval(expr: string): number {
  const { interval = "15s" } =
    DASHBOARD.panels.flatMap(({ targets }) => targets).find((each) => each.expr === expr) ?? {};
  const scrape = Number.parseInt(interval, 10) * (interval.endsWith("m") ? 60 : 1);
  return Math.max(Math.max(20, scrape) + scrape, 4 * scrape);
}

/** A query with the values of Grafana's variables. */
export function interpolate(expr: string, cluster: string = ".*"): string {
  return expr
    .replaceAll("$__range", "6h")
    .replaceAll("$__rate_interval", () => `${findRateInterval(expr)}s`)
    .replace(/\$\{cluster:pipe\}/g, cluster);
}

/** The result of each query at one minute, with one scrape and one evaluation of the rules per minute. */
export function evaluate(targets: Targets, minute: number, queries: readonly string[]): Sample[][] {
  // promtool prints a result only if it is unexpected, so each query expects a sample that cannot occur.
  const expected = [{ labels: "impossible", value: 0 }];
  const test = {
    interval: "1m",
    input_series: Object.entries(targets).flatMap(([instance, phases]) => listSeries(instance, phases)),
    promql_expr_test: queries.map((expr) => ({ expr, eval_time: `${minute}m`, exp_samples: expected })),
  };
  const folder = mkdtempSync(join(tmpdir(), "redlock-promtool-"));
  try {
    const file = join(folder, "cases.json");
    const rules = [resolve("lib/server/deploy/prometheus-rules.yml")];
    writeFileSync(file, JSON.stringify({ rule_files: rules, evaluation_interval: "1m", tests: [test] }));
    const { stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
    const results = Array.from((stdout + stderr).matchAll(/^ +got: (.*)$/gm), ([, got = ""]) => parseSamples(got));
    expect(results, stdout + stderr).toHaveLength(queries.length);
    return results;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function parseSamples(text: string): Sample[] {
  return Array.from(text.matchAll(/\{(.*?)\} ([^ ,]+)/g), ([, labels = "", value]) => ({
    labels: Object.fromEntries(Array.from(labels.matchAll(/(\w+)="(.*?)"/g), ([, name, text]) => [name, text])),
    value: Number(value),
  }));
}

/** Prometheus adds the target's labels and `up`, and marks a series as stale when a scrape lacks it. */
function listSeries(instance: string, phases: readonly Phase[]): { series: string; values: string }[] {
  const scrapes = phases.map(([, scrape]) => {
    const text = { absent: "", down: "up 0" }[scrape] ?? `${scrape}\nup 1`;
    const lines = Array.from(text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm), ([, name, labels = "", value]) => [
      `${name}{job="any",instance="${instance}",pod="${instance}",${labels}}`,
      value,
    ]);
    return new Map(lines as [string, string][]);
  });
  return [...new Set(scrapes.flatMap((scrape) => [...scrape.keys()]))].map((series) => {
    const values = phases.flatMap(([minutes], index) => Array(minutes).fill(scrapes[index]?.get(series) ?? "stale"));
    return { series, values: [...values, "stale"].join(" ") };
  });
}
