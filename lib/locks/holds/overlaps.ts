import { type DoubleHolder, describeClient, formatDuration, type HoldRecord, resourceIdOf } from "@/lib/contract";
import { describeAction } from "./operator-actions";

/** A start is never observed too early, and a release never reported too late. This covers clocks that run at different speeds. */
const TIMING_ERROR_MS = 100;

const NEXT_STEP =
  "Check what both clients did to the resource. Use a TTL above the longest work, or renew the lock while the work runs, as `using` does.";

const NEXT_STEP_IF_FORCED =
  "Check what both clients did to the resource. The work must stop when the lock's signal aborts. Until it does, stop the holder's process before removing its lock.";

/** The hold that began before the holder of `first` had released; undefined if there is none, or an intent or a release request explains it. */
export function findOverlapping(first: HoldRecord, holds: readonly HoldRecord[]): HoldRecord | undefined {
  const { releasedAt, end, isExcused, actions } = first;
  const isTakenAway = end === "force_expired" || end === "revoked";
  const isExpired = (end === "expired" || end === "unknown") && actions.length === 0;
  if (releasedAt === null || isExcused || !(isTakenAway || isExpired)) return;
  const later = holds.slice(holds.indexOf(first) + 1);
  return later.find(({ kind, startedAt }) => kind === "hold" && startedAt + TIMING_ERROR_MS < releasedAt);
}

/** @param first, second with Unix times */
export function describeOverlap(first: HoldRecord, second: HoldRecord): DoubleHolder {
  const { resource, ttlMs } = first;
  const releasedAt = first.releasedAt ?? second.startedAt;
  const expiredAt = Math.min(first.expiresAt ?? second.startedAt, second.startedAt);
  const overlapMs = releasedAt - second.startedAt;
  const name = ({ client, label, fingerprint }: HoldRecord): string =>
    client ? describeClient(client) : (label ?? fingerprint ?? "another client");
  const claim = (hold: HoldRecord): DoubleHolder["second"] => ({
    fingerprint: hold.fingerprint ?? "",
    label: hold.client?.name ?? hold.label,
    heldFrom: hold.startedAt,
  });
  const ttl = ttlMs === null || !first.isStartExact ? "" : ` of ${formatDuration(ttlMs)}`;
  const fact = `${name(first)} had not released ${formatDuration(overlapMs)} after ${name(second)} acquired.`;
  const takeAways = first.actions.filter(({ action }) => action !== "request_release");
  const ending = takeAways.map((action) => ({ at: action.at, text: describeAction(action) }));
  const cause: DoubleHolder["cause"] =
    takeAways.length === 0
      ? { kind: "outlasted_ttl", text: `${fact} Its work outlasted the TTL${ttl}.`, nextStep: NEXT_STEP }
      : { kind: "forced", text: [...ending.map(({ text }) => text), fact].join(" "), nextStep: NEXT_STEP_IF_FORCED };
  if (ending.length === 0) ending.push({ at: expiredAt, text: "The lock expired." });
  return {
    id: `${second.startedAt}-${first.fingerprint}`,
    kind: "double_holder",
    at: second.startedAt,
    lock: { id: resourceIdOf(resource), resource },
    first: { ...claim(first), promisedUntil: takeAways.length === 0 ? expiredAt : (first.expiresAt ?? expiredAt) },
    second: claim(second),
    overlapMs,
    oldHolderActiveAt: releasedAt,
    cause,
    nodes: [],
    timeline: [
      { at: first.startedAt, text: `${name(first)} acquired.`, fingerprint: first.fingerprint },
      ...ending.map((event) => ({ ...event, fingerprint: first.fingerprint })),
      { at: second.startedAt, text: `${name(second)} acquired.`, fingerprint: second.fingerprint },
      { at: releasedAt, text: `${name(first)} released.`, fingerprint: first.fingerprint },
    ],
  };
}
