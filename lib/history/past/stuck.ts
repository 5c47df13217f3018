import type { FamilyOf, HistoryEvent, KeyFilter } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { decodeProblem, type RecordedState } from "../problem-rows";
import type { Run } from "./merge-timelines";
import type { Range, runsIn } from "./timelines";

const HOLDS_MAX = 5000;
/** Locks that began to look stuck within this time are one event, milliseconds. */
const TOGETHER_MS = 30_000;
/** How long after an outage its effects can still make a lock look stuck. */
const AFTER_OUTAGE_MS = 30_000;
/** The longest time that a running console takes to record an ongoing problem again. */
const SEEN_MS_MAX = 30_000;

/** One history event about locks that were stuck or had an unusual TTL, with their names. */
export interface StuckLockGroup {
  readonly event: Extract<HistoryEvent, { readonly kind: "stuck" | "ttl" }>;
  readonly resources: readonly string[];
  /** The resources that had not recovered at the end of the range. */
  readonly unresolved: readonly string[];
}

interface Hold extends Range, RecordedState {
  readonly resource: string;
  readonly family: string;
  readonly fingerprint: string;
}

/**
 * Locks that were stuck or had an unusual TTL, newest first.
 *
 * The store has the conditions of the 500 worst locks of each measurement, and of up to 500 that ended in between.
 *
 * @param outages times without a quorum
 */
export async function readStuckLocks(
  store: Store,
  runs: Awaited<ReturnType<typeof runsIn>>,
  range: Range,
  outages: readonly { readonly at: number; readonly until: number | null }[],
  maySee: KeyFilter,
  familyOf: FamilyOf,
  onLimit: () => void,
): Promise<readonly StuckLockGroup[]> {
  const { database, ownRows } = store;
  const rows = await database
    .selectFrom("problem_holds")
    .select([
      "resource",
      "fingerprint",
      "since as from",
      "until as to",
      "verdict",
      "evidence",
      "status",
      "severity",
      "client",
    ])
    .where(ownRows("since"))
    .where("until", ">=", range.from)
    .where("since", "<=", range.to)
    .where("evidence", "!=", "[]")
    .orderBy("since", "desc")
    .limit(HOLDS_MAX)
    .execute();
  if (rows.length === HOLDS_MAX) onLimit();
  // Earlier versions also called a lock stuck that an outage kept from being renewed.
  const isConsequence = ({ from, isInferred }: Hold) =>
    isInferred && outages.some(({ at, until }) => from >= at && from <= (until ?? range.to) + AFTER_OUTAGE_MS);
  const holds: readonly Hold[] = rows
    .filter(({ resource }) => maySee(resource))
    .toReversed()
    .map((row) => ({ ...decodeProblem(row), family: familyOf(row.resource) }));
  const stuck = holds.filter((hold) => hold.status === "stuck" && !isConsequence(hold));
  // Uneven TTLs follow from a node's failure, which is an event already.
  const unusualTtls = holds.filter(
    ({ status, evidence }) => status === "no_expiry" || (status === "expiry" && evidence.join() !== "uneven_expiry"),
  );
  // Each console updates a problem with each of its measurements.
  const lastAt = Math.min(...runs.filter(({ until }) => until >= range.to).map((run) => run.lastAt));
  return [
    ...groupByOnset(mergeRowsOfHolds(stuck, runs)).map((group) => eventOf("stuck", group, range, lastAt)),
    ...groupByOnset(mergeRowsOfHolds(unusualTtls, runs)).map((group) => eventOf("ttl", group, range, lastAt)),
  ].toSorted((a, b) => b.event.at - a.event.at);
}

/**
 * Merges the rows of each hold, oldest hold first. A hold has several rows when several consoles saw it, or when its
 * severity changed or the console was restarted meanwhile.
 */
function mergeRowsOfHolds(holds: readonly Hold[], runs: readonly Run[]): readonly Hold[] {
  const isWatched = (from: number, to: number) => runs.some(({ since, until }) => since < to && until > from);
  const byLock = Map.groupBy(holds, (hold) => JSON.stringify([hold.resource, hold.fingerprint, findAbsence(hold)]));
  const found = [...byLock.values()].flatMap((rows) => {
    const whole: Hold[] = [];
    for (const row of rows) {
      const last = whole.at(-1);
      if (last === undefined || (row.from > last.to + 1 && isWatched(last.to + SEEN_MS_MAX, row.from))) whole.push(row);
      else {
        const severity = findWorstSeverity([last, row]);
        whole.splice(-1, 1, { ...row, severity, from: last.from, to: Math.max(last.to, row.to) });
      }
    }
    return whole;
  });
  return found.toSorted((a, b) => a.from - b.from);
}

/**
 * The evidence that the holder is disconnected or unresponsive, if any. Holds are grouped by it, so a holder that was
 * paused and then died has an event for each.
 */
function findAbsence({ evidence }: Hold): string | undefined {
  return evidence.find((kind) => kind === "holder_disconnected" || kind === "holder_unresponsive");
}

function findWorstSeverity(holds: readonly Hold[]): Hold["severity"] {
  return holds.some(({ severity }) => severity === "critical") ? "critical" : "warning";
}

/** Groups the holds of one family that began to look stuck at about the same time. @param holds oldest first */
function groupByOnset(holds: readonly Hold[]): readonly (readonly Hold[])[] {
  const groups: Hold[][] = [];
  const latest = new Map<string, Hold[]>();
  for (const hold of holds) {
    const name = `${findAbsence(hold)} ${hold.family}`;
    const group = latest.get(name);
    if (group !== undefined && hold.from - (group[0]?.from ?? 0) <= TOGETHER_MS) {
      group.push(hold);
      continue;
    }
    const own = [hold];
    latest.set(name, own);
    groups.push(own);
  }
  return groups;
}

/** @param lastAt last measurement of the consoles that are running */
function eventOf(
  kind: StuckLockGroup["event"]["kind"],
  holds: readonly Hold[],
  { from, to }: Range,
  lastAt: number,
): StuckLockGroup {
  const resources = [...new Set(holds.map(({ resource }) => resource))];
  const [name = ""] = resources;
  const end = Math.max(...holds.map((hold) => hold.to));
  const event = {
    kind,
    at: Math.max(from, Math.min(...holds.map((hold) => hold.from))),
    until: end >= lastAt ? null : end,
    name: resources.length === 1 ? name : (holds[0]?.family ?? name),
    locks: resources.length,
    severity: findWorstSeverity(holds),
    evidence: [...new Set(holds.flatMap(({ evidence }) => evidence))],
    client: holds.every(({ client }) => client?.id === holds[0]?.client?.id) ? holds[0]?.client : undefined,
  };
  const unresolved = holds.flatMap((hold) => (hold.to >= Math.min(lastAt, to) ? hold.resource : []));
  return { event, resources, unresolved };
}
