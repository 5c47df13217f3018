import type { Tables } from "@/lib/database";
import { consoleOfRun } from "../recording/history-rows";

/** A time in which a console was measuring. */
export type Run = Omit<Tables["runs"], "cluster">;

/** A value that one console measured. It applies until that console's next entry. */
export interface MeasuredValue<Value> {
  /** The name of the run that measured it; `consoleOfRun` gives the console. */
  readonly console: string;
  readonly at: number;
  readonly value: Value;
}

/** One point of a timeline: the value applies from `at` until the next point. */
export interface TimelinePoint<Value> {
  readonly at: number;
  /** Null where no console was running. */
  readonly value: Value | null;
}

/**
 * Merges the measurements of all consoles into one timeline of a range.
 *
 * A console that does not reach a node cannot tell whether others do. So where several were running, the best of their
 * values counts. One console that measured a time twice, because its clock stepped back, saw both values, so the worst
 * counts.
 *
 * @param seen oldest first
 * @param best picks the best of one or more values
 * @param worst picks the worst of one or more values
 */
export function mergeTimelines<Value>(
  runs: readonly Run[],
  seen: readonly MeasuredValue<Value>[],
  { from, to }: { readonly from: number; readonly to: number },
  best: (values: readonly Value[]) => Value,
  worst: (values: readonly Value[]) => Value,
): readonly TimelinePoint<Value>[] {
  const changes = [...runs.flatMap(({ since, until }) => [since, until]), ...seen.map(({ at }) => at)];
  const times = [...new Set([from, ...changes.filter((at) => at > from && at < to)])].toSorted((a, b) => a - b);
  const latest = new Map<string, MeasuredValue<Value>>();
  const found: TimelinePoint<Value>[] = [];
  let next = 0;
  for (const at of times) {
    for (let entry = seen[next]; entry !== undefined && entry.at <= at; entry = seen[next]) {
      latest.set(entry.console, entry);
      next += 1;
    }
    const current = runs.flatMap(({ console, since, until }) => {
      const last = latest.get(console);
      // An entry from before the run may be about a node that has left the configuration since.
      return at >= since && at < until && last !== undefined && last.at >= since ? [last] : [];
    });
    const byConsole = Map.groupBy(current, ({ console }) => consoleOfRun(console));
    const values = [...byConsole.values()].map((entries) => worst(entries.map(({ value }) => value)));
    const value = values.length === 0 ? null : best(values);
    if (found.length === 0 || found.at(-1)?.value !== value) found.push({ at, value });
  }
  return found;
}
