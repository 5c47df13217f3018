// Turns a lock's hold records into the events of its timeline: each record's arrival, renewals, changes of verdict and
// end. Only a record of the kind `hold` had a holder. `keys` never had a quorum, `marker` is the value that a revoke
// wrote, and `unseen` is known only from an operator's action. `isHandedOver` means that a record replaced another
// token before any reading found the lock free. The event kind `verdict` also serves for events without a kind of their
// own.

import {
  formatDuration,
  type HoldRecord,
  LOCK_STATUS_LABELS,
  LOSS_LABELS,
  type LockEvent,
  type VerdictChange,
} from "@/lib/contract";
import { describeLoss } from "../ending/loss-words";
import { describeAction } from "../removals/operator-actions";

const EVENTS_MAX = 50;
/**
 * The time within which changes on several nodes count as one event: an acquire reaches all nodes within it. If
 * unreachable nodes change the verdict for less than this time, the timeline omits that change, since replies can be
 * that late on a busy machine.
 */
export const MERGE_EVENTS_MS = 2000;

type Event = Omit<LockEvent, "fingerprint">;

/** The event for each kind of end. A force-expire or a revoke has none here, since its action has an event. */
const ENDS: Partial<Record<NonNullable<HoldRecord["end"]>, Omit<Event, "at">>> = {
  expired: { kind: "expired", text: "Expired." },
  released: { kind: "released", text: "Released or deleted before expiry." },
  unknown: { kind: "verdict", text: "State unknown: how it ended was not observed." },
  lost: {
    kind: "verdict",
    text: "Missing after a failover or restart: released or lost. Its holder may still be running.",
  },
};
const OVERWRITES: Readonly<Record<NonNullable<HoldRecord["overwrite"]>, Omit<Event, "at">>> = {
  rewritten: { kind: "verdict", text: "Rewritten: the key was not seen free, so the hold may go on." },
  replaced: { kind: "handed_over", text: "Replaced by another value: the key was not seen free." },
};
const HIDDEN: Omit<Event, "at"> = { kind: "verdict", text: "No longer listed: a rule marks it as not a lock." };
const ACTION_KINDS = { force_expire: "forced", revoke: "revoked", request_release: "verdict" } as const;

/** The latest events of a lock as text. @param holds oldest first, on the same clock as `now` */
export function describeTimeline(holds: readonly HoldRecord[], now: number): LockEvent[] {
  const tokens = new Set<string | null>();
  const events = holds.slice(-EVENTS_MAX).flatMap((hold, index, shown) => {
    const { fingerprint } = hold;
    // The end event of the previous hold already describes the write.
    const isOverwrite = shown[index - 1]?.overwrite && hold.isHandedOver;
    const arrival = isOverwrite ? [] : describeArrival(hold, fingerprint !== null && tokens.has(fingerprint));
    tokens.add(fingerprint);
    return [...arrival, ...describeCourse(hold, now), ...describeEnd(hold)].map((event) => ({ ...event, fingerprint }));
  });
  return events.sort((a, b) => a.at - b.at).slice(-EVENTS_MAX);
}

/** @param isRepeated some clients write the same value at every acquire */
function describeArrival(hold: HoldRecord, isRepeated: boolean): Event[] {
  if (hold.kind === "unseen") return [];
  const isHeld = hold.firstVerdict === "held" || hold.firstVerdict === "at_risk";
  const kind = isHeld && hold.kind === "hold" && hold.isHandedOver ? "handed_over" : "seen";
  const share = describeShare(hold, hold.firstVotes);
  const state = `${LOCK_STATUS_LABELS[hold.firstVerdict]}${share}`;
  let text = `First seen, ${state}.`;
  if (hold.kind === "marker") text = `Revoke marker${share}${isHeld ? ": blocks other clients" : ""}.`;
  else if (isRepeated && (hold.isHandedOver || !isHeld)) text = `Earlier token seen again, ${state}.`;
  else if (kind === "handed_over") text = `New holder ${hold.fingerprint}${share}.`;
  return [{ at: hold.firstSeenAt, kind, text: hold.client ? `${text} Client: ${hold.client.name}.` : text }];
}

function describeCourse(hold: HoldRecord, now: number): Event[] {
  const events = hold.renewedAt.map(({ at, ttlMs, isTtlLowerBound }): Event => {
    if (ttlMs === null) return { at, kind: "verdict", text: "TTL removed: the key never expires." };
    return { at, kind: "renewed", text: `Renewed, TTL ${isTtlLowerBound ? "at least " : ""}${formatDuration(ttlMs)}.` };
  });
  const hasLasted = ({ at, isOutage }: VerdictChange, index: number): boolean =>
    !isOutage || (hold.verdicts[index + 1]?.at ?? now) - at >= MERGE_EVENTS_MS;
  let was = hold.firstVerdict;
  for (const { at, verdict, votes } of hold.verdicts.filter(hasLasted)) {
    const text = `Changed from ${LOCK_STATUS_LABELS[was]} to ${LOCK_STATUS_LABELS[verdict]}${describeShare(hold, votes)}.`;
    if (verdict !== was && verdict !== "free") events.push({ at, kind: "verdict", text });
    was = verdict;
  }
  return events;
}

function describeEnd(hold: HoldRecord): Event[] {
  const { end, endedAt, releasedAt } = hold;
  // An action is recorded after its effect, when a waiter may have acquired the lock already.
  const endAt = Math.max(hold.firstSeenAt, endedAt ?? 0);
  const isCause = ({ action, at }: HoldRecord["actions"][number]): boolean =>
    action === "force_expire" && end === "force_expired" && at - endAt < MERGE_EVENTS_MS;
  const events = hold.actions.map((action): Event => {
    const at = isCause(action) ? Math.min(action.at, endAt) : action.at;
    return { at, kind: ACTION_KINDS[action.action], text: describeAction(action) };
  });
  const ending = hold.isHidden ? HIDDEN : end && hold.kind !== "unseen" && (describeCause(hold) ?? ENDS[end]);
  if (ending) events.push({ at: Math.max(endAt, end === "unknown" ? (hold.verdicts.at(-1)?.at ?? 0) : 0), ...ending });
  if (releasedAt === null || endedAt === null) return events;
  const text = `Its holder released ${formatDuration(Math.max(0, releasedAt - endedAt))} after the lock had ended.`;
  return [...events, { at: releasedAt, kind: "verdict", text }];
}

function describeCause({ end, loss, mayBeLostBy, overwrite }: HoldRecord): Omit<Event, "at"> | undefined {
  if (overwrite !== null) return OVERWRITES[overwrite];
  if (end === "lost" && loss !== null) return { kind: "verdict", text: `Lost. ${describeLoss(loss)}` };
  if (mayBeLostBy === null) return undefined;
  return { kind: end === "released" ? "released" : "verdict", text: `Released or ${LOSS_LABELS[mayBeLostBy]}.` };
}

function describeShare({ fingerprint, nodeCount }: HoldRecord, votes: number): string {
  return fingerprint === null || nodeCount === 1 ? "" : ` on ${votes} of ${nodeCount} nodes`;
}
