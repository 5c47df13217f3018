// Lists the holds of one lock, from the database and from memory. The list comes with what may make it incomplete:
// *gaps* (times that no console recorded, deleted holds, unfinished actions, and failovers) and the *coverage* of the
// lock's family, which says whether its holds were only sampled.

import {
  type FamilyOf,
  type HoldList,
  type HoldRecord,
  maskIds,
  mergeHolds,
  type ServerEvent,
  toApiHold,
} from "@/lib/contract";
import { isDatabaseFailure, type Store } from "@/lib/database";
import { mayAffectLock, readDeleted, toGap } from "../past/deleted";
import { readServerEvents } from "../past/server-events";
import { type Range, runsIn } from "../past/timelines";
import { type Period, readUncounted } from "./counted-time";
import { readHoldsOf } from "./hold-rows";
import { findRecordStart, readCoverage } from "./read-stats";
import { findUnfinishedRemovals } from "./unfinished-removals";

/** A console writes its first statistics within this time. If none are stored, only earlier time counts as a gap. */
const FIRST_WRITE_MS = 10_000;
/** A failover is noticed within this time of the start of its gap. */
const NOTICED_MS = 60_000;
const NO_RECORD = "The record no longer shows whether a console was observing.";
const SHARED_NOTE = "Shared holds are not listed or counted: the holders use one key, so short holds would be missed.";

interface HoldReadOptions {
  readonly resource: string;
  readonly pattern: string;
  /** What this process has in memory, oldest first. */
  readonly holds: readonly HoldRecord[];
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly limit: number;
  readonly showsAddresses?: boolean;
}

/** A lock's holds. Without the database, only those in memory. */
export async function readHolds(
  store: Store,
  asked: HoldReadOptions,
  now: number,
  familyOf: FamilyOf = maskIds,
): Promise<HoldList> {
  const { resource, pattern, from = 0, to = now, limit } = asked;
  const select = (stored: readonly HoldRecord[]) => {
    const merged = mergeHolds(stored, asked.holds);
    const exclusive = merged.filter(({ purpose }) => purpose !== "shared");
    const notes = exclusive.length < merged.length ? [SHARED_NOTE] : [];
    const all = exclusive.filter(
      ({ kind, startedAt, seenAt, releasedAt }) => kind === "hold" && startedAt <= to && (releasedAt ?? seenAt) >= from,
    );
    return {
      readAt: now,
      pattern,
      holds: all
        .slice(-limit)
        .reverse()
        .map((hold) => toApiHold(hold, asked.showsAddresses === true)),
      hasMore: all.length > limit,
      notes,
    };
  };
  try {
    const list = select(await readHoldsOf(store, resource, { from, to, limit: limit + 1 }));
    const listedFrom = list.holds.at(-1)?.startedAt;
    const unfinished = await findUnfinishedRemovals(store, resource, {
      from: (list.hasMore ? listedFrom : (asked.from ?? listedFrom)) ?? 0,
      to,
    });
    const oldestAt = listedFrom ?? unfinished[0]?.from ?? to;
    // Server events, gaps and coverage are read for the time that the list spans. It begins at the oldest listed hold
    // if the list was cut off, or if the caller gave no start.
    const range = { from: list.hasMore ? oldestAt : (asked.from ?? oldestAt), to: Math.min(to, now) };
    const events = await readServerEvents(store, { ...range, to: range.to + NOTICED_MS }, (name) => name === resource);
    // Unless the list was cut off, deletions are read from `from`: they can be older than every listed hold.
    const deleted = await readDeleted(
      store,
      { from: list.hasMore ? oldestAt : from, to },
      (each) => each.what === "holds" && mayAffectLock(each, resource, familyOf),
    );
    const gaps = [
      ...deleted.map(toGap),
      ...unfinished,
      ...(await findGaps(store, range, now)),
      ...listFailoverGaps(events, range),
    ];
    const coverage = await readCoverage(store, range, { family: pattern, familyOf });
    return {
      ...list,
      serverEvents: events
        .filter(({ at }) => at <= range.to)
        .map(({ id, kind, nodes, primaries, at, until, holds }) => ({ id, kind, nodes, primaries, at, until, holds })),
      gaps: gaps.sort((a, b) => a.from - b.from),
      ...coverage,
      notes: [...list.notes, ...coverage.notes],
    };
  } catch (error) {
    if (!isDatabaseFailure(error)) throw error;
    const notes = ["The database cannot be read, so only the latest holds that this console has observed are listed."];
    return { ...select([]), gaps: [], sampled: true, notes };
  }
}

/**
 * The parts of a range in which no console recorded holds:
 * - the time before the oldest statistics (`start`), when a console may have run without recording holds;
 * - the time outside all runs;
 * - the periods that the statistics list as uncounted.
 *
 * A gap that overlaps deleted measurements gets the reason `NO_RECORD`, since a console may have been running then.
 */
export async function findGaps(store: Store, range: Range, now: number): Promise<HoldList["gaps"]> {
  const gaps: HoldList["gaps"] = [];
  let { from } = range;
  const start = (await findRecordStart(store)) ?? now - FIRST_WRITE_MS;
  const runs = (await runsIn(store, range, now))
    .flatMap(({ since, until }) => (until < start ? [] : { since: Math.max(since, start), until }))
    .sort((a, b) => a.since - b.since);
  // The empty run at the end adds the gap after the last real run.
  for (const { since, until } of [...runs, { since: range.to, until: range.to }]) {
    if (since > from) gaps.push({ from, until: since });
    from = Math.max(from, until);
  }
  const unobserved = joinPeriods([...gaps, ...(await readUncounted(store))], range);
  const deleted = await readDeleted(store, range, ({ what }) => what === "measurements");
  return unobserved.map((gap) =>
    deleted.some(({ from, until }) => from < gap.until && until > gap.from) ? { ...gap, reason: NO_RECORD } : gap,
  );
}

function listFailoverGaps(events: readonly ServerEvent[], range: Range): HoldList["gaps"] {
  return events.flatMap(({ gap, nodes }) => {
    const reason = `During a failover of ${nodes.join(", ")}, the old and the new master may both have accepted locks. Holds in this time may be missing, and two clients may have held the lock.`;
    return joinPeriods(gap ? [gap] : [], range).map((period) => ({ ...period, reason }));
  });
}

/** The parts of a range that lie in any of the periods, in order. */
function joinPeriods(periods: readonly Period[], range: Range): HoldList["gaps"] {
  const joined: HoldList["gaps"] = [];
  for (const period of periods.toSorted((a, b) => a.from - b.from)) {
    const [from, until] = [Math.max(period.from, range.from), Math.min(period.until, range.to)];
    const last = joined.at(-1);
    if (last !== undefined && from <= last.until) last.until = Math.max(last.until, until);
    else if (from < until) joined.push({ from, until });
  }
  return joined;
}
