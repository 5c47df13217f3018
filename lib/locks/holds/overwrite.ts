// Decides whether a write ended a hold. A key that was never seen free may not have been released at all.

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
  if (!before || !after || !isHeldByClients || hold.releasesByTtl || hasOtherRandomId(before, after)) return null;

  if (isSharedCount(before) && isSharedCount(after)) return "rewritten";
  if (seen.isCounted) return "rewritten";
  const { withoutTimes = null, randomIds = null } = after.valueParts ?? {};
  const hasOnlyNewTime = withoutTimes !== null && withoutTimes === before.valueParts?.withoutTimes;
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
