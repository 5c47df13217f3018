// Defines how rows are grouped. A row's traits are the values that all rows of its group share, and a group's sample is
// a few of its rows. Families, issues and polls read only groups, so every field that they use must be a trait, or be
// covered by `selectSample`.

import { compareNames, FAMILY_LOCKS_MAX, maySeeLock } from "@/lib/contract";
import { isNamedLikeData, suggestsData } from "@/lib/masters/layouts";
import type { LockRow } from "./row";

/** The most locks that an issue names in lists and alerts. */
export const NAMED_MAX = 12;

/** What the rows of one group have in common. */
export function encodeTraits(row: LockRow): string {
  const { resource, layout, client, lostVotes } = row;
  const { issue, conditions } = row.assessment;
  const traits: unknown[] = [row.confirmedBy, row.verdict, row.votes, row.status, row.purpose, layout?.id];
  traits.push(row.renewals > 0, row.isKeyless, row.isTagged, row.hasActivity, lostVotes?.nodes, lostVotes?.spare);
  traits.push(row.isOlderThanConsole, row.wasNotHeld, row.isExposed);
  for (const each of [client, issue?.loss?.client]) traits.push(each?.id, each?.status, each?.statusSince);
  for (const { kind, explainedBy } of conditions) traits.push(kind, explainedBy);
  if (row.confirmedBy === null)
    traits.push(
      isPublic(row),
      resource.includes("*"),
      suggestsData(resource, layout?.id),
      isNamedLikeData(resource, layout?.id),
    );
  if (issue !== null) {
    for (const { silent } of row.states) traits.push(silent === null);
    traits.push(
      issue.kind,
      issue.severity,
      issue.holderState,
      issue.followsNodes,
      issue.loss?.nodes,
      row.shownWaiters === null,
      issue.groupKey,
    );
  }
  traits.push(row.family);
  return traits.join(" ");
}

/** Whether every reader may see a lock. */
export function isPublic(row: LockRow): boolean {
  return maySeeLock({ role: "viewer", patterns: [] }, row);
}

/** An issue shows the highest of each of these among its locks. */
const MAXIMA: readonly ((row: LockRow) => number)[] = [
  ({ freeAt }) => freeAt,
  ({ assessment }) => -(assessment.issue?.since ?? 0),
  ({ assessment }) => assessment.issue?.past?.lastAt ?? 0,
  ({ assessment }) => assessment.issue?.past?.until ?? 0,
];

/** An issue shows each of these only if all its locks have the same. */
const COMMON: readonly ((row: LockRow) => unknown)[] = [({ holderProcess }) => holderProcess, encodeConnection];

/**
 * Selects the rows that represent a group with equal traits: the oldest, and for an issue or lost votes also the first
 * by name, those that decide `MAXIMA` and `COMMON`, and those with waiters. A sample of several samples is a valid
 * sample of all their rows.
 */
export function selectSample(rows: readonly LockRow[]): readonly LockRow[] {
  const [first] = rows;
  if (first === undefined || rows.length <= NAMED_MAX) return rows;
  const oldest = selectFirst(rows, FAMILY_LOCKS_MAX, compareAges);
  if (first.severity === null && first.lostVotes === null) return oldest;
  const isRefusing = first.evidence.some(({ kind }) => kind === "clients_refused");
  const sample = new Set([
    first,
    ...oldest,
    ...selectFirst(rows, NAMED_MAX, (a, b) => compareNames(a.resource, b.resource)),
    ...MAXIMA.map((read) => rows.reduce((highest, row) => (read(row) > read(highest) ? row : highest))),
    ...COMMON.map((read) => rows.find((row) => read(row) !== read(first)) ?? first),
    // Waiters are added up.
    ...rows.filter(({ shownWaiters }) => isRefusing || shownWaiters),
  ]);
  return [...sample];
}

export function encodeConnection({ connection }: LockRow): string | undefined {
  return connection && `${connection.node} ${connection.address} ${connection.id}`;
}

export function compareAges(a: LockRow, b: LockRow): number {
  return (a.firstSeenAt ?? a.at) - (b.firstSeenAt ?? b.at) || compareNames(a.resource, b.resource);
}

/** The first rows in an order, without sorting the others. */
export function selectFirst(
  rows: readonly LockRow[],
  count: number,
  compare: (a: LockRow, b: LockRow) => number,
): LockRow[] {
  let first: LockRow[] = [];
  let limit: LockRow | undefined;
  for (const row of rows) {
    if (limit === undefined || compare(row, limit) < 0) first.push(row);
    if (first.length < 2 * count) continue;
    first = first.sort(compare).slice(0, count);
    limit = first.at(-1);
  }
  return first.sort(compare).slice(0, count);
}
