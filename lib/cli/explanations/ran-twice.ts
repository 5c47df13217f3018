// The part of `why` that looks back: the recorded holds of a name, or of the names that contain it.

import {
  describeFate,
  type HoldList,
  LATEST_HOLDS,
  type LockDetail,
  labelCause,
  OVERLAP_TITLES,
  type OverlapAnswer,
  resourceIdOf,
  suggestPattern,
} from "@/lib/contract";
import type { Output } from "../command";
import { printHolds } from "../output/holds-table";
import { formatMoment, plain } from "../output/text";
import { formatName } from "../resource";
import type { Range, Session } from "../session";
import { findChangeRefusal } from "../suggestions/command-refusal";
import { formatRuleCommand } from "../suggestions/rule-command";

const EXPLAINED_MAX = 3;
const NAMED_MAX = 10;
const PRINTED_HOLDS_MAX = 5;
const DAY_MS = 24 * 60 * 60_000;

export interface Past {
  /** The name itself, or else the best matches. */
  readonly locks: readonly (HoldList & { readonly resource: string })[];
  readonly otherNames: readonly string[];
  readonly notes: readonly string[];
}

/** Whether a recorded hold or an action shows that this is the full name of a lock. */
export function hasRecords({ holds, gaps, serverEvents = [] }: HoldList): boolean {
  if (serverEvents.some((event) => event.holds.length > 0)) return true;
  return holds.length > 0 || gaps.some(({ unfinishedAction }) => unfinishedAction !== undefined);
}

/** Whether the last thing on record is an action without an outcome. */
export function endsUnfinished({ holds, gaps }: HoldList): boolean {
  return gaps.some(({ unfinishedAction, until }) => unfinishedAction && until >= (holds[0]?.startedAt ?? 0));
}

/** @param maySearch whether a name without holds is taken for a part of a name */
export async function readPast(resource: string, range: Range, maySearch: boolean, session: Session): Promise<Past> {
  const own = await readLock(resource, range, session);
  if (hasRecords(own) || !maySearch) return { locks: [own], otherNames: [], notes: [] };
  const { names, notes } = await session.findRecordedNames(resource, range);
  const locks = await Promise.all(names.slice(0, EXPLAINED_MAX).map((name) => readLock(name, range, session)));
  return { locks: locks.length > 0 ? locks : [own], otherNames: names.slice(EXPLAINED_MAX), notes };
}

async function readLock(resource: string, range: Range, session: Session): Promise<Past["locks"][number]> {
  const read = (asked: Range): Promise<HoldList> =>
    session.call("GET /locks/{id}/holds", {
      params: { id: resourceIdOf(resource) },
      query: { ...asked, limit: LATEST_HOLDS },
    });
  const list = await read(range);
  const dayBefore = Math.max(0, (range.to ?? list.readAt) - DAY_MS);
  // The run in question may be one that nobody observed, before the first recorded hold.
  const isShort =
    range.from === undefined && !list.hasMore && (list.holds.at(-1)?.startedAt ?? list.readAt) > dayBefore;
  if (!isShort) return { resource, ...list };
  const day = await read({ ...range, from: dayBefore });
  // It may also be an older one that was deleted, or that an unfinished action removed.
  const older = list.gaps.filter((gap) => gap.deleted || (gap.unfinishedAction && gap.until < dayBefore));
  const gaps = [...older, ...day.gaps.filter(({ deleted }) => !deleted)];
  return { resource, ...day, gaps };
}

export function printPast({ locks, otherNames, notes }: Past, asked: string, output: Output): void {
  for (const list of locks) {
    const { resource, holds, overlaps = [], succession } = list;
    output.print("");
    output.print(`Recorded holds of ${formatName(resource)}${resource === asked ? "" : ", which contains this text"}:`);
    const hasMore = list.hasMore || holds.length > PRINTED_HOLDS_MAX;
    printHolds(
      { ...list, holds: holds.slice(0, PRINTED_HOLDS_MAX), hasMore: false },
      { ...output, note: output.print },
    );
    if (hasMore) output.print("There are older holds: the holds command lists them, and --to goes back in time.");
    if (list.sampled) for (const note of list.notes) output.print(plain(note));
    for (const line of describeOverlaps(succession ? [succession] : overlaps)) output.print(line);
  }
  if (otherNames.length > 0) {
    const more = otherNames.length > NAMED_MAX ? ", and more" : "";
    output.print(`\nAlso recorded: ${otherNames.slice(0, NAMED_MAX).map(formatName).join(", ")}${more}.`);
  }
  for (const note of notes) output.print(plain(note));
}

/** What restarts and failovers did to a lock's holds, newest first. */
export function describeFates({ serverEvents = [] }: HoldList, includesKept: boolean): string[] {
  return serverEvents
    .flatMap(({ kind, at, holds }) => holds.map((hold) => ({ kind, at, hold })))
    .filter(({ hold: { fate } }) => fate !== undefined && (includesKept || fate !== "kept"))
    .slice(0, EXPLAINED_MAX)
    .map(({ kind, at, hold }) => `Its hold in the ${kind} at ${formatMoment(at)}: ${describeFate(hold)}.`);
}

/**
 * The advice for a lock that needs no action now, by the holds and events that were asked about. Null if the lock's own
 * advice fits, which knows no range.
 */
export function adviseOnPast({ holds, serverEvents = [] }: HoldList, hasRange: boolean): string | null {
  const expiry = holds.find(({ end }) => end === "expired");
  const event = serverEvents.find(
    ({ kind, at, holds: own }) =>
      (kind === "restart" || kind === "failover") &&
      at > (expiry?.endedAt ?? 0) &&
      (own.length === 0 ? hasRange || expiry !== undefined : own.some(({ fate }) => fate !== "kept")),
  );
  if (event === undefined) return hasRange && expiry === undefined ? "Advice: The lock needs no action now." : null;
  return `Advice: If a job ran twice, compare its runs with the ${event.kind} at ${formatMoment(event.at)}, which can lose locks. Fencing tokens protect against that.`;
}

/** Names the rule that would record a name's holds, or let it alert. */
export async function describeRuleOffer(
  { resource, family, confirmedBy, rule }: LockDetail,
  { locks }: Past,
  session: Session,
): Promise<string[]> {
  const { direct } = session;
  const isCycled =
    confirmedBy === "cycles" || (confirmedBy === null && direct?.cluster.inventory.names.isConfirmedByCycles(resource));
  const isRecorded = confirmedBy !== null || locks.some(({ holds }) => holds.length > 0);
  if (rule != null || (isRecorded && !isCycled)) return [];
  const state = isCycled
    ? "Only its behavior confirms this lock."
    : "Holds are not recorded until a lock is confirmed.";
  const refusal = await findChangeRefusal(session, "POST /rules", []);
  if (refusal !== null) return [`${state} You cannot add a rule for it here. ${refusal}`];
  const pattern = suggestPattern(resource, family ?? locks[0]?.pattern ?? resource);
  const command = formatRuleCommand(pattern, session);
  if (command === null) return [`${state} If it is a lock, an admin can mark it as one on its page.`];
  return [
    isCycled
      ? `${state} To enable alerts, run this, or add --not-locks if it is no lock: ${command}`
      : `${state} If this is a lock's full name, an admin can confirm it with: ${command}`,
  ];
}

function describeOverlaps(overlaps: readonly OverlapAnswer[]): string[] {
  const titles = overlaps.map(({ certainty }) => OVERLAP_TITLES[certainty]);
  return overlaps
    .flatMap((answer, index) => [
      "",
      ...(titles[index] === titles[index - 1] ? [] : titles.slice(index, index + 1)),
      `  ${answer.summary}`,
      `  First hold: ${describeHold(answer.first)}`,
      `  Second hold: ${describeHold(answer.second)}`,
      `  ${labelCause(answer)}: ${answer.cause.text}`,
      `  Next step: ${answer.cause.nextStep}`,
    ])
    .map(plain);
}

function describeHold({ holder, from, until, releasedAt }: OverlapAnswer["first"]): string {
  const end = until === null ? "" : ` to ${formatMoment(until)}`;
  return `${holder}, from ${formatMoment(from)}${end}${releasedAt === null ? "" : `, released at ${formatMoment(releasedAt)}`}`;
}
