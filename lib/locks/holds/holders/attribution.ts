// Finds the traced hold, and the connection, that belong to a key as the mirror read it. A *traced hold* is inferred
// from the commands that MONITOR shows, without their replies, so it is checked against the reading's value and expiry.
// Where they disagree, nothing is attributed. `completeFrom` is the time since which the trace has missed no command on
// the key.

import { fingerprintOfBytes } from "@/lib/engine/redis";
import type { Layouts } from "@/lib/masters/layouts";
import { unescapeBytes } from "@/lib/trace/effect";
import { contentOf, earliestEnd, type KeyContent, type KeyState, latestEnd } from "../../observe/mirror/key-state";
import type { TracedKeyView } from "../../observe/traces/traced-key";
import type { HoldState } from "../state";
import type { KeyHolds } from "./key-holds";
import type { TracedHold, Writer } from "./traced-hold";

/** The maximum error of a traced time after its conversion to the console's clock. */
export const TIME_ERROR_MS = 100;
/** A command and a reading that are this close in time may have happened in either order. */
const ORDER_ERROR_MS = 2;
/** A command this soon after the start of a trace may follow a command that the trace missed. */
const START_MS = 300;

/**
 * Describes a string key with this value, as the mirror would store it.
 *
 * @param printed the value as MONITOR prints it
 */
export function describeValue(
  resource: string,
  printed: string,
  layouts: Layouts,
  remainingMs: number | null = 1,
): KeyContent {
  return contentOf(
    { resource, type: "string", value: unescapeBytes(printed), elements: null, remainingMs },
    layouts,
    null,
  );
}

/** Whether the expiry that the traced commands imply agrees with a reading of the key. */
export function hasSameExpiry({ expiresAt }: TracedKeyView, key: KeyState): boolean {
  // Both are infinite without a TTL.
  return (
    expiresAt !== null && expiresAt >= earliestEnd(key) - TIME_ERROR_MS && expiresAt <= latestEnd(key) + TIME_ERROR_MS
  );
}

/** One key as the trace shows it (`traced`) and as the mirror read it (`key`). */
interface ComparedKey {
  readonly resource: string;
  readonly traced: TracedKeyView;
  readonly key: KeyState;
  readonly layouts: Layouts;
}

function hasValue(values: Iterable<string>, { resource, key, layouts }: ComparedKey): boolean {
  const fingerprint = key.ownFingerprint ?? key.fingerprint;
  return [...values].some(
    (value) =>
      fingerprintOfBytes(unescapeBytes(value)) === fingerprint ||
      describeValue(resource, value, layouts, key.remainingMs).fingerprint === fingerprint,
  );
}

/**
 * Finds the traced hold that was under way when the key was read.
 *
 * @param known the hold that was matched before; its value is not compared again, since that is costly
 */
export function findTracedHold(
  { latest, recent }: KeyHolds,
  compared: ComparedKey,
  known: TracedHold | undefined,
): TracedHold | undefined {
  const { traced, key } = compared;
  const fits = (hold: TracedHold): boolean =>
    hold === known || hold.values.length === 0 || hasValue(hold.values, compared);
  if (latest?.end === null && hasSameExpiry(traced, key) && fits(latest)) return latest;
  // The expiry times can differ only if the key was written after the reading.
  if (traced.writtenAt < key.sentAt - ORDER_ERROR_MS) return undefined;
  return recent.findLast(
    (hold) =>
      hold.seenFrom <= key.receivedAt + ORDER_ERROR_MS &&
      (hold.end?.at ?? key.sentAt) >= key.sentAt - ORDER_ERROR_MS &&
      fits(hold),
  );
}

/**
 * Whether the command that began a traced hold certainly acquired the lock. A refused attempt looks the same if the
 * trace did not know that the key existed. It counts as certain if the key was known to be free, if the value is
 * unique, or if the trace was already complete at the earliest possible start of the recorded hold (`startedAfter`).
 *
 * @param isUnique the value probably belongs to this hold alone
 */
export function isCertainAcquire(
  { wasFree, acquirer }: TracedHold,
  { completeFrom }: TracedKeyView,
  { record, startedAfter }: HoldState,
  isUnique: boolean,
): boolean {
  return acquirer !== null && (wasFree || isUnique || (record.isStartExact && startedAfter >= completeFrom));
}

/**
 * Finds the renewal or acquire whose connection is taken as the holder's; null if the trace shows none. In this order:
 * - a `renewal`, which compares a token, if that token is the key's
 * - a `plain_renewal`: a TTL change without a token that its connection has repeated
 * - the acquire, if it is certain and wrote the key's value
 * - a single `ttl_change`, only if the trace saw no acquire and had been complete for `START_MS`
 *
 * @param isAcquired the result of `isCertainAcquire`
 */
export function findWriter(
  { acquirer, renewer }: TracedHold,
  compared: ComparedKey,
  isAcquired: boolean,
): Writer | null {
  if (renewer?.kind === "renewal" && hasValue(renewer.values, compared)) return renewer;
  if (renewer?.kind === "plain_renewal") return renewer;
  if (acquirer === null)
    return renewer?.kind === "ttl_change" && renewer.at > compared.traced.completeFrom + START_MS ? renewer : null;
  return isAcquired && hasValue(acquirer.values, compared) ? acquirer : null;
}
