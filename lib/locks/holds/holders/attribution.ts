// Whether the writer that a trace inferred is that of the key that a reading saw. Where they disagree, the holder is unknown.

import { fingerprintOfBytes } from "@/lib/engine/redis";
import { unescapeBytes } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import { contentOf, earliestEnd, type KeyContent, type KeyState, latestEnd } from "../../observe/mirror/key-state";
import type { TracedKey, Writer } from "../../observe/traces/traced-key";
import type { HoldState } from "../state";

/** The error of a traced time on the console's clock. */
export const TIME_ERROR_MS = 100;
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

export function hasSameExpiry({ expiresAt }: TracedKey, key: KeyState): boolean {
  // Both are infinite without a TTL.
  return (
    expiresAt !== null && expiresAt >= earliestEnd(key) - TIME_ERROR_MS && expiresAt <= latestEnd(key) + TIME_ERROR_MS
  );
}

interface Compared {
  readonly traced: TracedKey;
  readonly key: KeyState;
  readonly hold: HoldState;
  /** No other hold has its value. */
  readonly isUnique: boolean;
  readonly layouts: Layouts;
}

export function findWriter({ traced, key, hold, isUnique, layouts }: Compared): Writer | null {
  const { acquirer, renewer, completeFrom } = traced;
  const { resource, isStartExact } = hold.record;
  const fingerprint = key.ownFingerprint ?? key.fingerprint;
  const hasValue = ({ values }: Writer): boolean =>
    values.some(
      (value) =>
        fingerprintOfBytes(unescapeBytes(value)) === fingerprint ||
        describeValue(resource, value, layouts, key.remainingMs).fingerprint === fingerprint,
    );
  if (!hasSameExpiry(traced, key)) return null;
  if (renewer?.kind === "renewal" && hasValue(renewer)) return renewer;
  if (renewer?.kind === "plain_renewal") return renewer;
  if (acquirer === null) return renewer?.kind === "ttl_change" && renewer.at > completeFrom + START_MS ? renewer : null;
  // An attempt also looks like an acquire if the model did not know that the key was there.
  const wasFree = acquirer.followsDelete || (isStartExact && hold.startedAfter >= completeFrom) || isUnique;
  return wasFree && hasValue(acquirer) ? acquirer : null;
}
