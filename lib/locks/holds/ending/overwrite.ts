// Decides whether a write ended a hold, when no reading found the key free in between. The holder may only have updated
// its value, as from `host-1 12:00:00` to `host-1 12:00:30`. Or one client released and another acquired. `seen.fate`
// is what a trace or tracking showed between the readings, such as `ended`, `kept` if a trace proves that the hold went
// on, or `rewritten` if the key may have been gone between writes.

import { findExactTtl, type HoldRecord } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { isRandomTokenLayout } from "@/lib/masters/layouts";
import {
  EXPIRY_CHANGE_MS_MIN,
  earliestEnd,
  type KeyState,
  latestEnd,
  type NodeKeyState,
} from "../../observe/mirror/key-state";
import { isTtlJump } from "../baselines/usual-ttls";
import { isHeld, type Reading } from "../observation";
import { MERGE_EVENTS_MS } from "../records/timeline";
import { type HoldState, isLasting } from "../state";
import { LONGER_TTL_FACTOR } from "../validity/renewal-times";
import { isProbablySameHold } from "./same-hold";

/** The counts by their fingerprints, since the mirror keeps no values. Zero may mean that the lock is free. */
const COUNTS = new Map<string, number>(
  Array.from({ length: 1000 }, (_, index) => [fingerprintOf(String(index + 1)), index + 1]),
);

/**
 * Whether the write behind a new reading (`seen`) ended the recorded hold. The caller has already found that the
 * reading does not simply continue that hold. The first rule that applies decides.
 *
 * @returns null if the hold counts as ended; `rewritten` if the same hold probably goes on; `replaced` if the value has
 * changed and the evidence fits both
 */
export function judgeOverwrite(hold: HoldState, seen: Reading): HoldRecord["overwrite"] {
  const { record } = hold;
  const hasExpired = seen.writtenAt >= (record.expiresAt ?? Number.POSITIVE_INFINITY);
  // The hold had already ended or was no longer observed, its key was due to expire before the write, or a trace saw it
  // end.
  if (!isLasting(hold) || hasExpired || seen.fate === "ended") return null;
  // The value is the same. If the only sign of a new hold is that the key was written more than once or with another
  // TTL, the holder may have made those writes.
  if (seen.fingerprint === record.fingerprint)
    return seen.fate === "rewritten" || hasOtherTtl(record, seen) ? "rewritten" : null;

  const [before, after] = [findKey(hold.keys, record.fingerprint), findKey(seen.nodeKeys.states, seen.fingerprint)];
  const isHeldByClients = record.kind === "hold" && isHeld(seen.verdict) && !seen.isRevoked;
  // The value has changed. That counts as a new hold if either key is unknown, either side is something other than a
  // client's hold (such as a revoke's marker), or the new value names another holder. It also does if the library may
  // release by setting a last TTL (`releasesByTtl`), since its next hold needs no deletion.
  if (!before || !after || !isHeldByClients || hold.releasesByTtl || hasOtherRandomId(before, after)) return null;

  // The value counts the holders of a shared lock, so it changes while the lock stays held.
  if (isSharedCount(before) && isSharedCount(after)) return "rewritten";
  // A trace shows that only `INCR` or `DECR` has changed the value, or the readings suggest it.
  if (seen.isCounted || looksCounted(before, after, seen)) return "rewritten";
  // Last, the holder may have updated a timestamp in its value. `valueParts` has two hashes: of the value with its
  // timestamps masked, and of the random IDs in it (null without any).
  const { withoutTimes = null, randomIds = null } = after.valueParts ?? {};
  const hasOnlyNewTime = withoutTimes !== null && withoutTimes === before.valueParts?.withoutTimes;
  // A trace, unchanged random IDs or a single write suggests that the holder is the same.
  const hasStayed = seen.fate === "kept" || randomIds !== null || isSingleWrite(seen);
  return hasOnlyNewTime && hasStayed ? "rewritten" : "replaced";
}

/**
 * Whether a value that can repeat was written with another TTL than its renewals have set. That may be a new hold, of
 * which those renewals say nothing. A jump of the TTL is a condition of the same hold, and expects no renewal.
 */
export function hasOtherTtl(record: HoldRecord, { fate, scope, ttl, expiresAt, releasesByTtl }: Reading): boolean {
  if (record.renewals === 0 || fate === "unchanged" || releasesByTtl || isProbablySameHold("gap", scope)) return false;
  if (ttl === null || expiresAt === null || record.ttlMs === null || record.expiresAt === null) return false;
  if (expiresAt <= record.expiresAt - MERGE_EVENTS_MS || LONGER_TTL_FACTOR * ttl.maxMs < record.ttlMs) return true;
  const exactMs = findExactTtl(record);
  return exactMs !== null && ttl.minMs > LONGER_TTL_FACTOR * exactMs && !isTtlJump(exactMs, ttl.minMs, true);
}

/**
 * Whether the second key names another hold or holder, which only an acquire explains. A key whose fingerprint is that
 * of a token always gives true, without a comparison. Other strings are compared by the random IDs in them.
 */
export function hasOtherRandomId(before: KeyState, after: KeyState): boolean {
  // The fingerprint is that of a token in three cases: a collection, in which the layout has found the owner's token; a
  // value of this project's engine (`clientTag`); and a layout whose values are random tokens.
  if (after.type !== "string" || after.clientTag || isRandomTokenLayout(after.recognition?.id ?? "")) return true;
  const randomIds = after.valueParts?.randomIds ?? null;
  return randomIds !== null && randomIds !== before.valueParts?.randomIds;
}

function findKey(states: readonly NodeKeyState[], fingerprint: string | null): KeyState | null | undefined {
  return fingerprint === null ? null : states.find(({ key }) => key?.fingerprint === fingerprint)?.key;
}

/** Whether the key's layout says that its value counts its holders. A count of zero is read as free. */
function isSharedCount({ recognition }: KeyState): boolean {
  return recognition?.usage?.purpose === "shared";
}

/**
 * Whether one write changed a count by one and left the expiry as it was, as `INCR` does. A larger step may be another
 * holder's process ID.
 */
function looksCounted(before: KeyState, after: KeyState, seen: Reading): boolean {
  const [from = Number.NaN, to = Number.NaN] = [before, after].map(({ fingerprint }) => COUNTS.get(fingerprint ?? ""));
  const isExtended = earliestEnd(after) > latestEnd(before) + EXPIRY_CHANGE_MS_MIN;
  return Math.abs(to - from) === 1 && !isExtended && isSingleWrite(seen);
}

/** Whether each changed node reported a single write. That rules out a release and an acquire, which are two. */
function isSingleWrite({ nodeKeys: { changes } }: Reading): boolean {
  return changes.length > 0 && changes.every((change) => change.isSingleWrite);
}
