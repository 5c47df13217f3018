// Which overlaps the default guard does not promise to prevent, see docs/guarantees.md.

import { type Interval, intervalsOf, type Overlap } from "@/lib/lab";
import { claimRecords, type FaultRecord } from "./history";
import type { KeyReading } from "./key-watch";

/** A node lost all its data at some moment of this period. The start of a run counts too. */
export interface DataLoss {
  readonly node: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** What the checker saw of the nodes, without asking the clients. */
export interface NodeFacts {
  readonly nodes: number;
  readonly losses: readonly DataLoss[];
  readonly readings: readonly KeyReading[];
}

/** `no_key`: no node that answered had the first holder's key. */
export type Exception = "no_key";

export interface JudgedOverlap extends Overlap {
  /** Null: the overlap breaks the promise. */
  readonly exception: Exception | null;
  /** The nodes that had the first holder's key when the second was granted. */
  readonly keyOn: readonly number[];
  /** The nodes that voted on the second. */
  readonly answered: readonly number[];
}

/** One overlap for each lock that was granted while others held it: one that breaks the promise, if there is any. */
export function judgeOverlaps(records: readonly FaultRecord[], facts: NodeFacts): readonly JudgedOverlap[] {
  const votes = new Map(records.flatMap((record) => (record.kind === "votes" ? [[record.id, record] as const] : [])));
  const nodes = Array.from({ length: facts.nodes }, (_, node) => node);

  const judge = (first: Interval, second: Interval): JudgedOverlap => {
    const overlapMs = Math.min(first.untilMs, second.untilMs) - second.fromMs;
    const overlap = { kind: "overlap", first, second, overlapMs } as const;
    const token = votes.get(first.id)?.token;
    const answered = votes.get(second.id)?.answered;
    // Without the facts, nothing is excepted.
    if (token === undefined || answered === undefined) return { ...overlap, exception: null, keyOn: [], answered: [] };
    const key = { resource: first.resource, token };
    const keyOn = nodes.filter((node) => hadKey(facts, node, key, second.fromMs));
    return { ...overlap, exception: answered.some((node) => keyOn.includes(node)) ? null : "no_key", keyOn, answered };
  };

  const intervals = intervalsOf(claimRecords(records));
  return intervals.flatMap((second, index) => {
    const judged = intervals
      .slice(0, index)
      .filter((first) => first.resource === second.resource && first.untilMs > second.fromMs)
      .map((first) => judge(first, second));
    return judged.find(({ exception }) => exception === null) ?? judged.slice(0, 1);
  });
}

/** True if the next reading shows the key, or if the last one does, and the key has neither expired nor been lost since. */
function hadKey(facts: NodeFacts, node: number, key: Pick<KeyReading, "resource" | "token">, atMs: number): boolean {
  const isOfKey = (reading: KeyReading): boolean => reading.node === node && reading.resource === key.resource;
  if (facts.readings.find((reading) => reading.atMs >= atMs && isOfKey(reading))?.token === key.token) return true;
  const last = facts.readings.findLast((reading) => reading.atMs < atMs && isOfKey(reading));
  return last?.token === key.token && last.expiresMs > atMs && !hasLostData(facts, node, last.atMs, atMs);
}

function hasLostData({ losses }: NodeFacts, node: number, fromMs: number, untilMs: number): boolean {
  return losses.some((loss) => loss.node === node && loss.fromMs <= untilMs && loss.untilMs >= fromMs);
}
