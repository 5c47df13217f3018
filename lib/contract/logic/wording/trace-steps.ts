import type { Trace } from "../../schemas/holders/trace";

interface StepLine {
  /** Of its first step. */
  readonly index: number;
  /** Since the start of the trace. */
  readonly time: string;
  readonly address: string;
  readonly text: string;
}

/** Steps for reading. Until the key is next acquired or deleted, each connection has one line for its refusals and one for its renewals. */
export function summarizeSteps(steps: Trace["steps"], startedAt: number): StepLine[] {
  const format = (at: number): string => `+${(Math.max(0, at - startedAt) / 1000).toFixed(3)}s`;
  const lines = new Map<string, StepLine & { readonly count: number }>();
  let period = 0;
  for (const [index, { at, address, kind }] of steps.entries()) {
    if (kind === "acquired" || kind === "deleted") period += 1;
    const key = `${period} ${kind} ${address}`;
    const first = lines.get(key) ?? { index, time: format(at), address, count: 0 };
    const count = first.count + 1;
    lines.set(key, { ...first, count, text: count === 1 ? kind : `${kind} ${count} times, until ${format(at)}` });
  }
  return [...lines.values()];
}
