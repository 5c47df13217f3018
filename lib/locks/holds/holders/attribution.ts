// Which hold and which writer of a trace belong to the key that a reading saw. Where the two disagree, that is unknown.

import { fingerprintOfBytes } from "@/lib/engine/redis";
import { unescapeBytes } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import { contentOf, earliestEnd, type KeyContent, type KeyState, latestEnd } from "../../observe/mirror/key-state";
import type { TracedKeyView } from "../../observe/traces/traced-key";
import type { HoldState } from "../state";
import type { KeyHolds } from "./key-holds";
import type { TracedHold, Writer } from "./traced-hold";

/** The error of a traced time on the console's clock. */
export const TIME_ERROR_MS = 100;
/** The error of the order of a command and a reading. */
const ORDER_ERROR_MS = 2;
/** A command this soon after the start of a trace may follow one that it missed. */
const START_MS = 300;

/** A string with this value, as the mirror would store it. @param printed as MONITOR prints it */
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

export function hasSameExpiry({ expiresAt }: TracedKeyView, key: KeyState): boolean {
  // Both are infinite without a TTL.
  return (
    expiresAt !== null && expiresAt >= earliestEnd(key) - TIME_ERROR_MS && expiresAt <= latestEnd(key) + TIME_ERROR_MS
  );
}

interface Compared {
  readonly resource: string;
  readonly traced: TracedKeyView;
  readonly key: KeyState;
  readonly layouts: Layouts;
}

function hasValue(values: Iterable<string>, { resource, key, layouts }: Compared): boolean {
  const fingerprint = key.ownFingerprint ?? key.fingerprint;
  return [...values].some(
    (value) =>
      fingerprintOfBytes(unescapeBytes(value)) === fingerprint ||
      describeValue(resource, value, layouts, key.remainingMs).fingerprint === fingerprint,
  );
}

/** The hold that the key was in when it was read. @param known it is not compared again, since that is costly */
export function findTracedHold(
  { latest, recent }: KeyHolds,
  compared: Compared,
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

/** An attempt also looks like an acquire if the model did not know that the key was there. @param isUnique no other hold has its value */
export function isCertainAcquire(
  { wasFree, acquirer }: TracedHold,
  { completeFrom }: TracedKeyView,
  { record, startedAfter }: HoldState,
  isUnique: boolean,
): boolean {
  return acquirer !== null && (wasFree || isUnique || (record.isStartExact && startedAfter >= completeFrom));
}

/** @param isAcquired see `isCertainAcquire` */
export function findWriter({ acquirer, renewer }: TracedHold, compared: Compared, isAcquired: boolean): Writer | null {
  if (renewer?.kind === "renewal" && hasValue(renewer.values, compared)) return renewer;
  if (renewer?.kind === "plain_renewal") return renewer;
  if (acquirer === null)
    return renewer?.kind === "ttl_change" && renewer.at > compared.traced.completeFrom + START_MS ? renewer : null;
  return isAcquired && hasValue(acquirer.values, compared) ? acquirer : null;
}
