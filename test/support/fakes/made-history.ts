import type { Insertable } from "kysely";
import type { Store } from "@/lib/database";
import type { Tables } from "@/lib/database/tables";
import { BUCKET_MS, type Measurement, type MeasurementRecorder } from "@/lib/history";

// Measurements and actions as a console would have written them, without waiting for the time to pass.

const HOUR_MS = 60 * 60 * 1000;
const MINUTE_MS = 60_000;
const ROWS = 1000;
const NODES = ["a", "b", "c", "d", "e"];

/** A failure of some nodes. */
export interface MadeOutage {
  readonly at: number;
  readonly nodes: readonly string[];
  readonly forMs: number;
}

interface MadeHistory {
  readonly from: number;
  readonly to: number;
  readonly outages: readonly MadeOutage[];
  /** Times in which no console was running. */
  readonly gaps?: readonly { readonly at: number; readonly forMs: number }[];
  readonly actionsPerHour?: number;
}

export function writeMeasurement(measurements: MeasurementRecorder, measurement: Measurement): Promise<void> {
  measurements.observe(measurement);
  return measurements.flush();
}

export async function writeHistory(store: Store, made: MadeHistory): Promise<void> {
  await insert(store, "lock_counts", countsOf(store, made));
  await insert(store, "node_states", statesOf(store, made));
  await insert(store, "quorum", votesOf(store, made));
  await insert(store, "actions", actionsOf(store, made));
  await insert(store, "runs", runsOf(store, made));
}

async function insert<Name extends keyof Tables>(
  store: Store,
  table: Name,
  rows: readonly Insertable<Tables[Name]>[],
): Promise<void> {
  for (let first = 0; first < rows.length; first += ROWS) {
    await store.write(async (transaction) => {
      await transaction
        .insertInto(table)
        .values(rows.slice(first, first + ROWS))
        .execute();
    });
  }
}

/** A console writes everything when it starts, so the states at the beginning of each run must be there too. */
function runsOf({ owner }: Store, { from, to, gaps = [] }: MadeHistory) {
  const starts = [from, ...gaps.map(({ at, forMs }) => at + forMs)];
  return starts.map((since, index) => ({ ...owner, since, until: gaps[index]?.at ?? to }));
}

function countsOf({ owner: { cluster } }: Store, { from, to, outages, gaps = [] }: MadeHistory) {
  const rows: Insertable<Tables["lock_counts"]>[] = [];
  for (let at = Math.ceil(from / BUCKET_MS) * BUCKET_MS; at <= to; at += BUCKET_MS) {
    if (gaps.some((gap) => at >= gap.at && at < gap.at + gap.forMs)) continue;
    const held = Math.round(240 + 40 * Math.sin(at / (3 * HOUR_MS)) + 8 * Math.sin(at / (7 * MINUTE_MS)));
    const isOut = outages.some((outage) => outage.nodes.length > 2 && at >= outage.at && at < outage.at + outage.forMs);
    const some = Math.round(held / 5);
    rows.push({
      ...{ at, cluster, held: isOut ? some : held, at_risk: isOut ? some : 0, possibly_held: isOut ? some : 0 },
      ...{ split: 0, leftover: at % (20 * MINUTE_MS) === 0 ? 2 : 0, problems: isOut ? some : 0 },
    });
  }
  return rows;
}

/** Times at which a console starts, or a node fails or returns, with the nodes that are down from then on. */
function changesOf({ from, outages, gaps = [] }: MadeHistory) {
  const starts = gaps.map(({ at, forMs }) => at + forMs);
  const times = [...new Set([from, ...starts, ...outages.flatMap(({ at, forMs }) => [at, at + forMs])])].toSorted(
    (a, b) => a - b,
  );
  return times.map((at) => ({
    at,
    down: new Set(outages.filter((each) => at >= each.at && at < each.at + each.forMs).flatMap(({ nodes }) => nodes)),
  }));
}

function statesOf({ owner }: Store, made: MadeHistory) {
  return changesOf(made).flatMap(({ at, down }) =>
    NODES.map((node) => ({ ...owner, at, node, state: down.has(node) ? "unreachable" : "admitted" })),
  );
}

function votesOf({ owner }: Store, made: MadeHistory) {
  return changesOf(made).map(({ at, down }) => ({ ...owner, at, voting: NODES.length - down.size, n: NODES.length }));
}

function actionsOf({ owner }: Store, { from, to, actionsPerHour = 0 }: MadeHistory) {
  const count = Math.floor(((to - from) / HOUR_MS) * actionsPerHour);
  return Array.from({ length: 2 * count }, (_, index): Insertable<Tables["actions"]> => {
    const action = Math.floor(index / 2);
    const isOutcome = index % 2 === 1;
    return {
      ...{
        ...owner,
        id: `made ${index}`,
        correlation_id: `made action ${action}`,
        phase: isOutcome ? "outcome" : "intent",
      },
      ...{ at: Math.round(from + ((action + 0.5) * (to - from)) / count), person: action % 3 === 0 ? "ann" : "ben" },
      ...{ action: action % 4 === 0 ? "lock.force_expired" : "lock.acquired", target: `orders:${action % 500}` },
      ...{ reason: action % 4 === 0 ? "INC-4711" : null, outcome: isOutcome ? "done" : null, details: "{}" },
    };
  });
}
