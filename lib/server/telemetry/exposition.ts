import { maskSessions } from "@/lib/locks";

/** One metric with all its series. Names and units follow the rules of Prometheus: seconds, bytes, `_total` for counters. */
export interface Family {
  readonly name: string;
  readonly type: "gauge" | "counter" | "histogram";
  readonly help: string;
  readonly series: Iterable<Series>;
}

/** Labels are closed lists of words, names of nodes and a bounded set of patterns, never resources or tokens: their number must stay small. */
export interface Series {
  /** For the parts of a histogram, such as `_bucket`. */
  readonly suffix?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The text format of Prometheus, version 0.0.4. Not by a package, since its registry would keep a second copy of nearly every number. */
export function expositionOf(families: readonly Family[]): string {
  return families.map(textOf).join("");
}

function textOf({ name, type, help, series }: Family): string {
  const lines = Array.from(
    series,
    ({ suffix = "", labels, value }) => `${name}${suffix}${labelsOf(labels)} ${value}\n`,
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function labelsOf(labels: Series["labels"]): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(maskSessions(value))}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escaped(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
