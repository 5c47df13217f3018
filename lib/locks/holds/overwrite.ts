// Decides whether a write ended a hold, when no reading found the key free in between. The holder may only have updated
// its value, as from `host-1 12:00:00` to `host-1 12:00:30`. Or one client released and another acquired. `seen.fate`
// is what a trace or tracking showed between the readings, such as `ended`, `kept` if a trace proves that the hold went
// on, or `rewritten` if the key may have been gone between writes.

import type { HoldRecord } from "@/lib/contract";
import { isRandomTokenLayout } from "@/lib/masters/layouts";
import type { KeyState, NodeKeyState } from "../observe/mirror/key-state";
import { isHeld, type Reading } from "./observation";
import { type HoldState, isLasting } from "./state";

/**
 * What a reading that does not continue a hold shows about it. The first rule that applies decides.
 *
 * @returns null if the hold has ended; `rewritten` if the same hold probably goes on; `replaced` if nothing tells
 */
export function judgeOverwrite(hold: HoldState, seen: Reading): HoldRecord["overwrite"] {
  const { record } = hold;
  const hasExpired = seen.writtenAt >= (record.expiresAt ?? Number.POSITIVE_INFINITY);
  if (!isLasting(hold) || hasExpired || seen.fate === "ended") return null;
  if (seen.fingerprint === record.fingerprint) return seen.fate === "rewritten" ? "rewritten" : null;

  const [before, after] = [findKey(hold.keys, record.fingerprint), findKey(seen.nodeKeys.states, seen.fingerprint)];
  const isHeldByClients = record.kind === "hold" && isHeld(seen.verdict) && !seen.isRevoked;
  // `releasesByTtl`: the library may release by setting a last TTL, so its next hold needs no deletion.
  if (!before || !after || !isHeldByClients || hold.releasesByTtl || hasOtherRandomId(before, after)) return null;

  if (isSharedCount(before) && isSharedCount(after)) return "rewritten";
  // A trace shows that only `INCR` or `DECR` has changed the value.
  if (seen.isCounted) return "rewritten";
  // These are hashes: of the value with its timestamps masked, and of the random IDs in it.
  const { withoutTimes = null, randomIds = null } = after.valueParts ?? {};
  const hasOnlyNewTime = withoutTimes !== null && withoutTimes === before.valueParts?.withoutTimes;
  // A trace, unchanged random IDs or a single write suggests that the holder is the same.
  const hasStayed = seen.fate === "kept" || randomIds !== null || isSingleWrite(seen);
  return hasOnlyNewTime && hasStayed ? "rewritten" : "replaced";
}

/** Whether the second key names another hold or holder, which only an acquire explains. */
export function hasOtherRandomId(before: KeyState, after: KeyState): boolean {
  // A collection has a fingerprint only where its layout has found the owner's token in it.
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

/** Whether each changed node reported a single write. That rules out a release and an acquire, which are two. */
function isSingleWrite({ nodeKeys: { changes } }: Reading): boolean {
  return changes.length > 0 && changes.every((change) => change.isSingleWrite);
}
