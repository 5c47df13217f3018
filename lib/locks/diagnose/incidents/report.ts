// Describes an overlap as an incident, with its length, cause and timeline. In an overlap, the holder of `second`
// acquired the lock while the holder of `first` may still have relied on it. A hold's `releasedAt` is the time of a
// *late release*, one that came after its keys had gone. An overlap is in one of three states:
// - *proven*: the first holder is known to have been running after the second acquire, most recently at `activeAt`.
// - *possible*: `activeAt` is null, and the first holder may or may not have been running.
// - *ruled out*: `activeAt` is null, and a late release shows that the first holder had finished in time. An incident
//   that was already published is then corrected to a length of 0.

import { type DoubleHolder, formatDuration, type HoldRecord, resourceIdOf } from "@/lib/contract";
import { advisePrevention, describeLoss, isCause, LOSS_WORDS, nameFormerHolder } from "../../holds/ending/loss-words";
import type { Overlap } from "../../holds/overlaps/overlaps";
import { describeAction } from "../../holds/removals/operator-actions";

const CHECK = "Check what both clients did to the resource.";
export const USE_SAME_MASTERS =
  "Give every client the same list of masters. If one has another, let its work finish before you restart it. Add or remove only one master at a time.";
export const SHORTENED_TTL = {
  text: "A holder shortened its TTL, and sent its release after the lock had expired. Either its work outlasted the shorter TTL, or that TTL was a cooldown after the work.",
  nextStep: "Check in its log when the work ended. If that was after the expiry, extend the lock by more.",
} as const;
/** A length that may be wrong by more than this is shown as a bound. */
const MEASURED_WITHIN_MS = 500;
const THROUGH = " through this console";

type Event = { readonly at: number | null; readonly text: string };

/** An overlap as the API returns it. @param epochOffsetMs converts a monotonic time to Unix time */
export function describeOverlap(overlap: Overlap, epochOffsetMs: number): Omit<DoubleHolder, "id"> {
  const { first, second, until, activeAt } = overlap;
  const { resource, expiresAt } = first;
  const toEpoch = (at: number): number => Math.round(at + epochOffsetMs);
  const toAnyEpoch = (at: number | null): number | undefined => (at === null ? undefined : toEpoch(at));
  const describeHold = (hold: HoldRecord): DoubleHolder["second"] => ({
    fingerprint: hold.fingerprint ?? "",
    label: hold.client?.name ?? hold.label,
    client: hold.client ?? undefined,
    heldFrom: toEpoch(hold.startedAt),
    heldUntil: toAnyEpoch(hold.endedAt),
    releasedAt: toAnyEpoch(hold.releasedAt),
  });
  const date = (events: readonly Event[], { fingerprint }: HoldRecord): DoubleHolder["timeline"] =>
    events.flatMap(({ at, text }) => (at === null ? [] : { at: toEpoch(at), text, fingerprint }));
  // How long did the overlap last? `knownMs` is the length by the recorded times: from the second acquire to `until`,
  // the earlier of the times at which the two holders stopped relying on the lock. `longestMs` is the length if each
  // uncertain time is taken at its worst. The result, `overlapMs`, is one of:
  // 1. Measured, if the first holder released late and the overlap is proven or ruled out: `knownMs`. If `mayBeLonger`,
  //    it is marked as a lower bound.
  // 2. Otherwise the larger of the two lengths, or null if that is infinite. It is an upper bound, except with
  //    different lists of masters, where only the observed part of the overlap is known.
  const knownMs = Math.max(0, Math.round(until - second.startedAt));
  const mayBeLonger = (overlap.longestMs ?? 0) > knownMs + MEASURED_WITHIN_MS;
  const isMeasured = first.releasedAt !== null && (activeAt !== null || (knownMs === 0 && !mayBeLonger));
  // `Number(mayBeLonger)` is a minimum of 1 ms for a lower bound, because 0 would mean that there was no overlap.
  const overlapMs = Math.max(knownMs, isMeasured ? Number(mayBeLonger) : Math.ceil(overlap.longestMs ?? 0));
  return {
    kind: "double_holder",
    at: toEpoch(second.startedAt),
    lock: { id: resourceIdOf(resource), resource },
    first: { ...describeHold(first), promisedUntil: toAnyEpoch(expiresAt) ?? null },
    second: describeHold(second),
    overlapMs: Number.isFinite(overlapMs) ? overlapMs : null,
    isLowerBound: (isMeasured && mayBeLonger) || undefined,
    oldHolderActiveAt: toAnyEpoch(activeAt),
    cause: describeCause(overlap),
    nodes: first.loss?.nodes.map((each) => ({ ...each, at: toAnyEpoch(each.at) ?? null })) ?? [],
    timeline: [...date(listFirstEvents(overlap), first), ...date(listSecondEvents(second), second)].sort(
      (a, b) => a.at - b.at,
    ),
  };
}

/**
 * Why the second holder could acquire, and what to do about it. The first case that applies decides:
 * 1. The two clients use different lists of masters.
 * 2. The first holder had shortened its TTL.
 * 3. The first hold expired.
 * 4. The first hold's keys were lost, or removed by an operator (`forced`). If its holder had released before the
 *    second acquire, there is nothing to check, and the next step is only the prevention.
 */
function describeCause(overlap: Overlap): DoubleHolder["cause"] {
  const { first, activeAt, actions } = overlap;
  if (overlap.hasOtherMasters)
    return {
      kind: "different_masters",
      text: describeMasterListOverlap(overlap),
      nextStep: `${CHECK} ${USE_SAME_MASTERS}`,
    };
  const activity = activeAt === null ? [] : [describeActivity(overlap)];
  if (overlap.followsLastTtl) return { kind: "shortened", ...SHORTENED_TTL };
  if (first.end === "expired") {
    const ttl =
      first.ttlMs === null || first.isTtlLowerBound || !first.isStartExact ? "" : ` of ${formatDuration(first.ttlMs)}`;
    return {
      kind: "outlasted_ttl",
      text: [
        ...activity,
        `${activeAt === null ? "The first holder's work may have" : "Its work"} outlasted the TTL${ttl}.`,
      ].join(" "),
      nextStep: `${CHECK} Use a TTL above the longest work, or renew the lock while the work runs, as using() does.`,
    };
  }
  // `mayOverlap` accepts a lost hold only with a recorded `loss`, so a hold without one is taken to have been
  // force-expired or revoked.
  const loss = first.loss ?? { cause: "forced", event: null, nodes: [], earlyMs: null };
  const kind = loss.cause;
  const byOperator = kind === "forced" ? actions.map((action) => describeAction(action, THROUGH)).join(" ") : undefined;
  if (first.releasedAt !== null && first.releasedAt <= overlap.second.startedAt) {
    const text = `${describeLoss(loss, byOperator)} The first holder later reported that it had released before the second acquired.`;
    return { kind, text, nextStep: advisePrevention(kind, first) };
  }
  const check =
    activeAt === null ? "If the first holder was still running, check what both clients did to the resource." : CHECK;
  const cure =
    kind === "forced" && activeAt !== null
      ? "The work must stop when its lock is lost. Until it does, remove a lock only after its holder's process has exited."
      : advisePrevention(kind, first);
  return { kind, text: [describeLoss(loss, byOperator), ...activity].join(" "), nextStep: `${check} ${cure}` };
}

/** Describes an overlap in which both holders kept their keys, on different masters. */
export function describeMasterListOverlap({ first, second }: Overlap): string {
  const [one, other] = [nameFormerHolder(first) ?? "another holder", nameFormerHolder(second)];
  return other === null
    ? `A second token kept being renewed on a minority of the nodes while ${one} had a quorum. Its client may use another list of masters, and have a quorum there.`
    : `${one} and ${other} both reported the lock as theirs. They use different lists of masters, and each had a quorum in its own.`;
}

function describeActivity({ first, second, until }: Overlap): string {
  const [one, other] = [nameFormerHolder(first) ?? "The first holder", nameFormerHolder(second) ?? "the second"];
  if (first.releasedAt === null) return `${one} still renewed or reported the lock after ${other} had acquired it.`;
  return `${one} had not released ${formatDuration(until - second.startedAt)} after ${other} acquired.`;
}

function listFirstEvents({ first, actions }: Overlap): Event[] {
  const name = nameFormerHolder(first) ?? "The first holder";
  const { releasedAt, expiresAt, loss } = first;
  const losses = [...new Set(loss?.nodes.map(({ fate }) => fate))].filter(isCause).map((cause) => {
    const nodes = loss?.nodes.filter(({ fate }) => fate === cause) ?? [];
    const text = `Key ${LOSS_WORDS[cause].fate} on ${nodes.map(({ node }) => node).join(", ")}.`;
    return { at: Math.min(...nodes.map(({ at }) => at ?? first.seenAt)), text };
  });
  const isReleasedInTime = releasedAt !== null && releasedAt < (expiresAt ?? releasedAt);
  return [
    describeStart(first, name),
    ...actions.map((action) => ({ at: action.at, text: describeAction(action, THROUGH) })),
    ...losses,
    {
      at: isReleasedInTime ? null : expiresAt,
      text: first.end === "expired" ? "The lock expired." : "The first holder's validity ends.",
    },
    { at: releasedAt, text: `${name} released.` },
  ];
}

function listSecondEvents(second: HoldRecord): Event[] {
  const name = nameFormerHolder(second) ?? "The second holder";
  const releasedAt = second.end === "released" ? second.endedAt : second.releasedAt;
  return [describeStart(second, name), { at: releasedAt, text: `${name} released.` }];
}

function describeStart({ startedAt, isStartExact }: HoldRecord, name: string): Event {
  return { at: startedAt, text: `${name} ${isStartExact ? "acquired" : "was first seen"}.` };
}
