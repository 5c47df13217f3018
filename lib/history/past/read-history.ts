import { sql } from "kysely";
import { EVERY_KEY, type FamilyOf, type History, type HistoryKind, type KeyFilter, maskIds } from "@/lib/contract";
import type { Store } from "@/lib/database";
import type { ActionFilter } from "../audit/action-filter";
import { BUCKET_MS, PROBLEM_LOCKS_MAX } from "../recording/measurements";
import { countReleaseRequests, readFreedLocks } from "./actions";
import { findDefaultStart } from "./default-range";
import { readDeleted } from "./deleted";
import { readDoubleHolders } from "./double-holders";
import { eventsIn } from "./events";
import { gapsIn, readFailures } from "./outages";
import { readReruns } from "./reruns";
import { readServerEvents } from "./server-events";
import { readStuckLocks } from "./stuck";
import { describeDeletions, summaryOf } from "./summary";
import { type Range, readTimelines } from "./timelines";

/** The approximate maximum number of entries in `History.locks`. */
const STEPS_MAX = 1440;
const CUT = {
  cause: "limit",
  text: "This range has too many events, so older ones may be missing. Choose a shorter one.",
} as const;
const CROWDED = {
  cause: "limit",
  text: `At times, over ${PROBLEM_LOCKS_MAX} locks had an issue, and only the worst were recorded. Others may be missing, or seem to have recovered.`,
} as const;

/** A query of the history. `kind` and the fields of `ActionFilter` filter only the events. */
export interface HistoryReadOptions extends Omit<ActionFilter, keyof Range>, Range {
  readonly kind?: HistoryKind;
  /** Turns the words of an event into what the reader sees, and so may search. */
  readonly showText?: (text: string) => string;
  /** Time zone of the summary. */
  readonly tz: string;
}

/** What the store has measured, and what people did, between two times. */
export async function readHistory(
  store: Store,
  asked: HistoryReadOptions,
  now: number,
  maySee: KeyFilter = EVERY_KEY,
  familyOf: FamilyOf = maskIds,
): Promise<History> {
  const { from, to, tz } = asked;
  const stepMs = Math.max(1, Math.ceil((to - from) / STEPS_MAX / BUCKET_MS)) * BUCKET_MS;
  const { runs, quorum, nodes } = await readTimelines(store, asked, now);
  // The timelines of the range: the states of the quorum and of each node, and the lock counts.
  const lanes = { from, to, stepMs, quorum, nodes, locks: await locksIn(store, asked, stepMs) };
  const { outages, failures } = await readFailures(store, lanes, now);
  const limitedKinds = new Set<HistoryKind>();
  const overlaps = await readDoubleHolders(store, { from, to }, [], () => limitedKinds.add("double_holder"));
  const doubleHolders = overlaps.filter(({ lock }) => maySee(lock.resource));
  const stuck = await readStuckLocks(store, runs, asked, outages, maySee, familyOf, () =>
    limitedKinds.add("stuck").add("ttl"),
  );
  const serverEvents = await readServerEvents(store, asked, maySee, (kind) => limitedKinds.add(kind));
  const allReruns = await readReruns(store, asked, familyOf, () => limitedKinds.add("rerun"));
  const reruns = allReruns.filter(({ lock }) => maySee(lock.resource));
  const deleted = await readDeleted(store, asked);
  const gaps = gapsIn(lanes, now).map((gap) =>
    deleted.some((each) => each.what === "measurements" && each.from < (gap.until ?? to) && each.until > gap.at)
      ? { ...gap, deleted: true }
      : gap,
  );
  const sources = { stepMs, failures, stuck, outages, gaps, doubleHolders, serverEvents, reruns, limitedKinds };
  const { events, isCut } = await eventsIn(store, asked, sources);
  const crowded = (await wasCrowded(store, asked)) ? [CROWDED] : [];
  const omissions = [
    ...(isCut ? [CUT] : []),
    ...crowded,
    ...describeDeletions(asked, deleted, tz).map((text) => ({ cause: "deleted" as const, text })),
  ];
  // This comes from the audit log, which everybody may see, so `maySee` does not apply.
  const freed = await readFreedLocks(store, { from, to });
  const releaseRequests = await countReleaseRequests(store, { from, to });
  const nodeFailures = failures.map((each) =>
    each.until !== null && each.until > to ? { ...each, until: null } : each,
  );
  const defaultFrom = await findDefaultStart(store, now);
  const happened = { outages, gaps, doubleHolders, serverEvents, freed, stuck, releaseRequests, nodeFailures, deleted };
  return {
    ...lanes,
    defaultFrom,
    events,
    summary: [summaryOf(asked, happened, tz), ...crowded.map(({ text }) => text)].join(" "),
    ...(omissions.length > 0 && { omissions }),
  };
}

async function wasCrowded({ database, ownRows }: Store, { from, to }: Range): Promise<boolean> {
  const { rows } = await sql`SELECT 1 FROM ${sql.table("lock_counts")}
    WHERE ${ownRows()} AND at > ${from - BUCKET_MS} AND at <= ${to} AND problems > ${PROBLEM_LOCKS_MAX} LIMIT 1`.execute(
    database,
  );
  return rows.length > 0;
}

async function locksIn({ database, ownRows }: Store, { from, to }: Range, stepMs: number): Promise<History["locks"]> {
  const { rows } = await sql<History["locks"][number]>`
    SELECT (at / ${sql.lit(stepMs)}) * ${sql.lit(stepMs)} AS at, MAX(held) AS held, MAX(at_risk) AS "atRisk",
      MAX(possibly_held) AS "possiblyHeld", MAX(split) AS split, MAX(leftover) AS leftover,
      MAX(held + at_risk) AS "withQuorum"
    FROM ${sql.table("lock_counts")} WHERE ${ownRows()} AND at >= ${from} AND at <= ${to}
    GROUP BY 1 ORDER BY 1`.execute(database);
  return rows;
}
