import { type DoubleHolder, describeClient, formatDuration, type HoldRecord, resourceIdOf } from "@/lib/contract";

/** A start is never observed too early, and a release never reported too late. This covers clocks that run at different speeds. */
const TIMING_ERROR_MS = 100;

const NEXT_STEP =
  "Check what both clients did to the resource. Use a TTL above the longest work, or renew the lock while the work runs, as `using` does.";

/** The hold that began before the holder of `first` had released; undefined if there is none, or an intent or an operator explains it. */
export function findOverlapping(first: HoldRecord, holds: readonly HoldRecord[]): HoldRecord | undefined {
  const { releasedAt, end, isExcused, actions } = first;
  if (releasedAt === null || isExcused || actions.length > 0 || (end !== "expired" && end !== "unknown")) return;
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
  const text = `${name(first)} had not released ${formatDuration(overlapMs)} after ${name(second)} acquired. Its work outlasted the TTL${ttl}.`;
  return {
    id: `${second.startedAt}-${first.fingerprint}`,
    kind: "double_holder",
    at: second.startedAt,
    lock: { id: resourceIdOf(resource), resource },
    first: { ...claim(first), promisedUntil: expiredAt },
    second: claim(second),
    overlapMs,
    oldHolderActiveAt: releasedAt,
    cause: { kind: "outlasted_ttl", text, nextStep: NEXT_STEP },
    nodes: [],
    timeline: [
      { at: first.startedAt, text: `${name(first)} acquired.`, fingerprint: first.fingerprint },
      { at: expiredAt, text: "The lock expired.", fingerprint: first.fingerprint },
      { at: second.startedAt, text: `${name(second)} acquired.`, fingerprint: second.fingerprint },
      { at: releasedAt, text: `${name(first)} released.`, fingerprint: first.fingerprint },
    ],
  };
}
